package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Warnings returns texts about work that the hub still has to do, according to the replicated state.
func (s *Service) Warnings(ctx context.Context) []string {
	institutions, err := s.state.Institutions()
	if err != nil {
		return []string{err.Error()}
	}
	return append(s.spareKeyWarning(institutions), s.departureWarnings(ctx, institutions)...)
}

// spareKeyWarning warns if the hub has only as many keys as must sign together. If the hub then
// loses a key, it cannot add a new key either, because adding a key needs the same number of
// signatures.
func (s *Service) spareKeyWarning(institutions []*risk.Institution) []string {
	network, err := s.state.Network()
	if err != nil || network == nil {
		return nil
	}
	for _, institution := range institutions {
		if institution.Role == risk.RoleHub && institution.Keys <= network.Threshold {
			return []string{fmt.Sprintf("the hub has %d keys, and %d must sign together. If one is lost, the hub can never again add a key, admit an institution or open an epoch. Add a spare key now: risknet key new, then risknet key add", institution.Keys, network.Threshold)}
		}
	}
	return nil
}

// departures has the ledger positions of events that decide which work is left after an institution has
// left, such as the last revocation of a certificate. The state does not have the order of these events, so
// they are read from the ledger. Each answer reads only the leaves (ledger entries) that are new.
type departures struct {
	mu             sync.Mutex
	from           uint64 // the first leaf that was read
	next           uint64
	suspendedAt    map[risk.ID]uint64    // by reporter id: the leaf that suspended it
	openedAt       map[risk.Epoch]uint64 // the leaf that opened each epoch (the period of a token key)
	lastRevocation uint64                // the last leaf that revoked a certificate
	lastExpiry     map[risk.ID]int64     // by reporter id: latest expiry, also of lifted listings
}

// departuresTimeout limits how long one answer reads the ledger. The next answer continues there.
const departuresTimeout = 500 * time.Millisecond

// departureWarnings returns the work that is left after institutions have left the network. They still
// know the token key, and have certificates.
func (s *Service) departureWarnings(ctx context.Context, institutions []*risk.Institution) (list []string) {
	exited := slices.DeleteFunc(slices.Clone(institutions), func(institution *risk.Institution) bool { return institution.Stage != risk.StageExited })
	if len(exited) == 0 {
		return nil
	}
	d := &s.departures
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.readNewLeaves(ctx, s.state); err != nil {
		return nil // not all leaves are read; a later answer has the warnings
	}
	epochs, err := s.state.Epochs()
	if err != nil {
		return []string{err.Error()}
	}
	for _, institution := range exited {
		if tasks := d.remainingTasks(institution.Reporter, epochs.Live, s.Now()); len(tasks) > 0 {
			list = append(list, fmt.Sprintf("institution %s has left. Still to do: %s", institution.Reporter, strings.Join(tasks, "; ")))
		}
	}
	return list
}

// remainingTasks returns the tasks that the hub still has after a reporter's institution has left the network.
func (d *departures) remainingTasks(reporter risk.ID, openEpochs []risk.OpenEpoch, now time.Time) (tasks []string) {
	suspended, hasLeft := d.suspendedAt[reporter]
	if !hasLeft {
		return nil
	}
	if d.lastRevocation < suspended {
		tasks = append(tasks, "revoke its certificates (risknet ca revoke)")
	}
	var oldEpochs []string
	for _, epoch := range openEpochs {
		if d.openedAt[epoch.Epoch] < suspended {
			oldEpochs = append(oldEpochs, fmt.Sprint(epoch.Epoch))
		}
	}
	switch {
	case len(oldEpochs) == len(openEpochs):
		tasks = append(tasks, "replace the token key, which it knows (risknet epoch new)")
	case len(oldEpochs) > 0:
		condition := "when all lists are imported again"
		if end := d.lastExpiry[reporter]; end > now.UnixMilli() {
			condition += " and its own listings, which nobody else can import, have expired: at the latest at " + apiv1.Moment(end)
		}
		tasks = append(tasks, fmt.Sprintf("close epoch %s, whose key it knows, %s (risknet epoch close)", strings.Join(oldEpochs, " and "), condition))
	}
	return tasks
}

// readNewLeaves reads the leaves that are new since the last call.
func (d *departures) readNewLeaves(ctx context.Context, s *store.Store) error {
	from := s.LedgerFrom()
	if d.suspendedAt == nil || from < d.from {
		d.from, d.next, d.lastRevocation = from, from, 0
		d.suspendedAt, d.openedAt, d.lastExpiry = map[risk.ID]uint64{}, map[risk.Epoch]uint64{}, map[risk.ID]int64{}
	}
	ctx, cancel := context.WithTimeout(ctx, departuresTimeout)
	defer cancel()
	for size := s.Head().Size; d.next < size; d.next++ {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		data, err := s.Leaf(d.next)
		if err != nil {
			return err
		}
		if err := d.recordLeaf(d.next, data); err != nil {
			return err
		}
	}
	return nil
}

// recordLeaf records the leaf at index if it matters for departures.
func (d *departures) recordLeaf(index uint64, data []byte) error {
	leaf, err := risk.DecodeLeaf(data)
	if err != nil || leaf.Refusal != risk.Accepted {
		return err
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return err
	}
	switch p := command.Params.(type) {
	case *risk.Advance:
		if p.To == risk.StageSuspended {
			d.suspendedAt[p.Reporter] = index
		}
	case *risk.OpenEpoch:
		d.openedAt[p.Epoch] = index
	case *risk.RevokeCertificate:
		d.lastRevocation = index
	case *risk.Extend:
		if slices.ContainsFunc(leaf.Outcomes, func(o risk.Outcome) bool { return o.Status != risk.Refused }) {
			d.lastExpiry[command.Author] = max(d.lastExpiry[command.Author], p.Expiry)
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
