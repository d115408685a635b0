package partners

import (
	"github.com/risknet/risknet/node/base/owndata"
)

// register declares the holds and warnings as a kind of own data.
func (s *Service) register() {
	s.copyStep = &owndata.CopyStep{Name: "holds and warnings", Run: s.copyMessagesFromNode}
	s.OwnData.Register(owndata.Kind{
		Name: "holds-and-warnings", Files: []string{"messages"}, Copy: s.copyStep,
		Save: s.snapshot, Restore: s.restore,
	})
}
