package brake

import (
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/internal/owndata"
)

// register declares the known payers as a kind of own data.
func (p *payers) register(e *env.Env) {
	e.OwnData.Register(owndata.Kind{Name: "payers", Files: []string{"payers"}})
}
