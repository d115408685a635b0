package lookback

import (
	"github.com/risknet/risknet/node/internal/owndata"
)

// register declares the journal as a kind of own data.
func (k *Keeper) register() {
	k.OwnData.Register(owndata.Kind{Name: "alerts", Files: []string{"journal"}})
}
