package audit

import (
	"time"

	"github.com/risknet/risknet/risk"
)

// ActiveRules describes the network's rules at one point in time.
type ActiveRules struct {
	Version uint32   // of the active rule set; 0 if none was activated yet
	Off     []string // its rules that were turned off
	// StagedVersion replaced Version at the institutions in StagedAt. It is 0 if there was no such set.
	StagedVersion uint32
	StagedAt      []string
}

// ActiveRules returns the rules in the replica's state. As in [Replica.StateAt], a time that is zero
// or precedes the last leaf stands for the time of that leaf.
func (r *Replica) ActiveRules(at time.Time) (*ActiveRules, error) {
	head, err := r.store.RulesHead()
	if err != nil {
		return nil, err
	}
	staged, err := r.store.StagedRules()
	if err != nil {
		return nil, err
	}
	switchedOff, err := r.store.RulesOff()
	if err != nil {
		return nil, err
	}
	active := &ActiveRules{Version: head.Active}
	if staged.Stage == risk.RulesAtSomeInstitutions {
		active.StagedVersion, active.StagedAt = staged.Version, staged.Institutions
	}
	for _, off := range switchedOff {
		if off.Until > at.UnixMilli() {
			active.Off = append(active.Off, off.Rule)
		}
	}
	return active, nil
}
