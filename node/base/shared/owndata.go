package shared

import (
	"context"

	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// newCopyStep returns the step that copies all sets in one call.
func (s *Store) newCopyStep() *owndata.CopyStep {
	return &owndata.CopyStep{Name: "shared records", Run: func(ctx context.Context, sibling *risk.NodeRecord) error {
		return s.copyFrom(ctx, sibling, s.allSets()...)
	}}
}

// register declares the set as a kind of own data.
func (s *Set) register() {
	name := s.kind.Name
	s.store.OwnData.Register(owndata.Kind{
		Name: name, Files: []string{"shared/" + name}, Copy: s.store.copyStep, Save: s.snapshot, Restore: s.restore,
	})
}
