package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Warnings lists pending tasks for the hub, the institution that administers the network.
func (s *Service) Warnings(ctx context.Context) (texts []string) {
	for _, alarm := range s.Alarms(ctx) {
		texts = append(texts, alarm.Error())
	}
	return texts
}

// Alarms is like Warnings, but each error has its kind of alarm.
func (s *Service) Alarms(ctx context.Context) []error {
	institutions, err := s.state.Institutions()
	if err != nil {
		return []error{err}
	}
	return append(s.spareKeyWarning(institutions), s.departureWarnings(ctx, institutions)...)
}

// spareKeyWarning warns if the hub needs all of its keys to sign a command. After losing one key,
// the hub could never replace it, because adding a key is itself a signed command.
func (s *Service) spareKeyWarning(institutions []*risk.Institution) []error {
	network, err := s.state.Network()
	if err != nil || network == nil {
		return nil
	}
	for _, institution := range institutions {
		if institution.Role == risk.RoleHub && institution.Keys <= network.Threshold {
			return []error{alarmkind.HubKeys.Errorf("the hub has %d keys, and %d must sign together. If one is lost, the hub can never again add a key, admit an institution or open an epoch. Add a spare key now: run risknet key new, then risknet key add", institution.Keys, network.Threshold)}
		}
	}
	return nil
}

// departureIndex records the order of the events that matter after an institution leaves, such as
// its suspension and the last certificate revocation. The state does not preserve this order, so it
// is read incrementally from the ledger. Positions are leaf indexes in the ledger.
type departureIndex struct {
	mu               sync.Mutex
	firstLeaf        uint64
	nextLeaf         uint64
	suspensionLeaves map[risk.ID]uint64 // by the institution's reporter ID
	lastRevocation   uint64
}

// ledgerScanTimeout limits how long one call scans the ledger. The next call resumes the scan.
const ledgerScanTimeout = 500 * time.Millisecond

// departureWarnings names the institutions that have left, but may still hold valid certificates.
func (s *Service) departureWarnings(ctx context.Context, institutions []*risk.Institution) (warnings []error) {
	exited := slices.DeleteFunc(slices.Clone(institutions), func(institution *risk.Institution) bool { return institution.Stage != risk.StageExited })
	if len(exited) == 0 {
		return nil
	}
	d := &s.departures
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.readNewLeaves(ctx, s.state); err != nil {
		return nil // the scan is incomplete; a later call finishes it
	}
	for _, institution := range exited {
		if suspendedLeaf, hasLeft := d.suspensionLeaves[institution.Reporter]; hasLeft && d.lastRevocation < suspendedLeaf {
			warnings = append(warnings, alarmkind.Departure.Errorf("institution %s has left. Still to do: revoke its certificates (risknet ca revoke)", institution.Reporter))
		}
	}
	return warnings
}

// readNewLeaves indexes the leaves added since the last call.
func (d *departureIndex) readNewLeaves(ctx context.Context, state *store.Store) error {
	from := state.LedgerFrom()
	if d.suspensionLeaves == nil || from < d.firstLeaf {
		d.firstLeaf, d.nextLeaf, d.lastRevocation = from, from, 0
		d.suspensionLeaves = map[risk.ID]uint64{}
	}
	ctx, cancel := context.WithTimeout(ctx, ledgerScanTimeout)
	defer cancel()
	for size := state.Head().Size; d.nextLeaf < size; d.nextLeaf++ {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		data, err := state.Leaf(d.nextLeaf)
		if err != nil {
			return err
		}
		if err := d.recordLeaf(d.nextLeaf, data); err != nil {
			return err
		}
	}
	return nil
}

func (d *departureIndex) recordLeaf(index uint64, data []byte) error {
	leaf, err := risk.DecodeLeaf(data)
	if err != nil || leaf.Refusal != risk.Accepted {
		return err
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return err
	}
	switch params := command.Params.(type) {
	case *risk.ChangeStage:
		if params.To == risk.StageSuspended {
			d.suspensionLeaves[params.Reporter] = index
		}
	case *risk.RevokeCertificate:
		d.lastRevocation = index
	}
	return nil
}
