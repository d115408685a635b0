package answers

import (
	"github.com/risknet/risknet/node/internal/owndata"
)

// register declares the stored answers as a kind of own data. They are not copied, because a search
// asks all nodes of the institution.
func (s *Service) register() {
	s.OwnData.Register(owndata.Kind{Name: "answers", Files: []string{"decisions"}})
}
