package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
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
	mu                 sync.Mutex
	firstLeaf          uint64
	nextLeaf           uint64
	suspensionLeaves   map[risk.ID]uint64    // by the institution's reporter ID
	epochOpeningLeaves map[risk.Epoch]uint64 // by epoch (one generation of the key that hashes identifiers)
	lastRevocation     uint64
	lastExpiry         map[risk.ID]int64 // when each reporter's last listing expires, even if it was lifted early
}

// ledgerScanTimeout limits how long one call scans the ledger. The next call resumes the scan.
const ledgerScanTimeout = 500 * time.Millisecond

// departureWarnings lists the cleanup still needed for institutions that have left. Until the
// cleanup is done, those institutions still hold valid certificates and know the key with which
// identifiers are hashed.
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
	epochs, err := s.state.Epochs()
	if err != nil {
		return []error{err}
	}
	for _, institution := range exited {
		if tasks := d.remainingTasks(institution.Reporter, epochs.Live, s.Now()); len(tasks) > 0 {
			warnings = append(warnings, alarmkind.Departure.Errorf("institution %s has left. Still to do: %s", institution.Reporter, strings.Join(tasks, "; ")))
		}
	}
	return warnings
}

// remainingTasks returns the cleanup still needed for one departed institution.
func (d *departureIndex) remainingTasks(reporter risk.ID, openEpochs []risk.OpenEpoch, now time.Time) (tasks []string) {
	suspendedLeaf, hasLeft := d.suspensionLeaves[reporter]
	if !hasLeft {
		return nil
	}
	if d.lastRevocation < suspendedLeaf {
		tasks = append(tasks, "revoke its certificates (risknet ca revoke)")
	}
	var oldEpochs []string
	for _, epoch := range openEpochs {
		if d.epochOpeningLeaves[epoch.Epoch] < suspendedLeaf {
			oldEpochs = append(oldEpochs, fmt.Sprint(epoch.Epoch))
		}
	}
	switch {
	case len(oldEpochs) == len(openEpochs):
		tasks = append(tasks, "replace the token key, which the institution knows (risknet epoch new)")
	case len(oldEpochs) > 0:
		when := "Wait until all lists have been imported again"
		if expiry := d.lastExpiry[reporter]; expiry > now.UnixMilli() {
			when += ". Nobody else can import the institution's listings, so also wait until they have expired. They expire no later than " + apiv1.FormatMillis(expiry)
		}
		tasks = append(tasks, fmt.Sprintf("close epoch %s (risknet epoch close), because the institution knows its key. %s", strings.Join(oldEpochs, " and "), when))
	}
	return tasks
}

// readNewLeaves indexes the leaves added since the last call.
func (d *departureIndex) readNewLeaves(ctx context.Context, state *store.Store) error {
	from := state.LedgerFrom()
	if d.suspensionLeaves == nil || from < d.firstLeaf {
		d.firstLeaf, d.nextLeaf, d.lastRevocation = from, from, 0
		d.suspensionLeaves, d.epochOpeningLeaves, d.lastExpiry = map[risk.ID]uint64{}, map[risk.Epoch]uint64{}, map[risk.ID]int64{}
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
	case *risk.OpenEpoch:
		d.epochOpeningLeaves[params.Epoch] = index
	case *risk.RevokeCertificate:
		d.lastRevocation = index
	case *risk.Extend:
		if slices.ContainsFunc(leaf.Outcomes, func(o risk.Outcome) bool { return o.Status != risk.Refused }) {
			d.lastExpiry[command.Author] = max(d.lastExpiry[command.Author], params.Expiry)
		}
	case *risk.Listings:
		for i, item := range command.Items {
			if item.Op == risk.ItemPublish && leaf.Outcomes[i].Status != risk.Refused {
				d.lastExpiry[command.Author] = max(d.lastExpiry[command.Author], item.Expiry)
			}
		}
	}
	return nil
}
