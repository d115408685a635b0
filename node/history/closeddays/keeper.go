// Package closeddays stores closed days. A closed day holds an institution's final payment totals
// for one day. Member nodes store their own institution's days. The nodes of the hub, the network's
// clearing house, store the days of all institutions. The totals are encrypted, so the nodes cannot
// read them.
//
//   - keeper.go: serves the RPCs
//   - exchange.go: replicates days to the institution's other nodes and to the hub
//   - files.go: stores days on disk
package closeddays

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// State is the part of the replicated state that this package needs. The store implements it.
type State interface {
	Network() (*risk.Network, error)
	DayCommitments(visit func(*risk.ClosedDay)) error
}

// Keeper stores closed days and serves the API for them. That API is named Figures.
type Keeper struct {
	apiv1.UnimplementedFiguresServer
	*env.Env
	state       State
	days        *dayFiles
	submitLock  sync.Mutex    // serializes submissions from users
	wakeSignal  chan struct{} // capacity 1; wakes Run
	submissions atomic.Uint64 // counts the requests in which users have closed days here
	exchanges   sync.Map      // an *exchangeState by node id
	copyStep    *owndata.CopyStep
}

// New returns a Keeper that stores days in the node's data directory.
func New(e *env.Env, state State) *Keeper {
	k := &Keeper{Env: e, state: state, days: &dayFiles{Env: e}, wakeSignal: make(chan struct{}, 1)}
	k.register()
	return k
}

const (
	maxDaysPerRequest = 800
	// maxDayBytes is the maximum size of a day. It is enough for 5,000 totals, and is below the
	// lowest configurable message limit.
	maxDayBytes = 1 << 20
	maxDaySpan  = 800 // widest date range of a request, in days
	// maxResponseBytes is the page size of ListDays. It is below the clients' lowest message limit.
	maxResponseBytes = 2 << 20
)

// KeepDays stores days of the caller's institution. Only the hub's nodes store days of other
// institutions.
//
// Another node may offer a day without its content. The response's Wanted field then lists the days
// whose content this node still needs.
func (k *Keeper) KeepDays(ctx context.Context, req *apiv1.KeepDaysRequest) (*apiv1.KeepDaysResponse, error) {
	localInstitution, caller := k.Institution(), k.Caller(ctx)
	if caller.Institution != localInstitution && !k.IsHubNode() {
		return nil, rpcerror.Errorf(problem.WrongState, "this node stores only its own institution's closed days")
	}
	if len(req.Days) > maxDaysPerRequest {
		return nil, rpcerror.Errorf(problem.Invalid, "days: the request contains %d days; at most %d are allowed at a time", len(req.Days), maxDaysPerRequest)
	}
	for i, day := range req.Days {
		if err := k.validateDay(i, day); err != nil {
			return nil, err
		}
	}
	if caller.Role != identity.RoleNode {
		k.submitLock.Lock() // two users may close the same day concurrently
		defer k.submitLock.Unlock()
		if err := k.days.validateNew(caller.Institution, req.Days); err != nil {
			return nil, err
		}
	}
	resp := &apiv1.KeepDaysResponse{}
	for i, day := range req.Days {
		day.Institution = caller.Institution
		needsContent, err := k.days.put(day)
		if err != nil {
			return nil, err
		}
		if needsContent {
			resp.Wanted = append(resp.Wanted, uint32(i))
		}
	}
	if caller.Institution == localInstitution && caller.Role != identity.RoleNode {
		k.submissions.Add(1)
		select {
		case k.wakeSignal <- struct{}{}:
		default: // a signal is pending
		}
	}
	return resp, nil
}

// maxUTCOffset is the offset of the time zone furthest ahead of UTC. A day cannot be closed before
// it has ended in that zone.
const maxUTCOffset = 14 * time.Hour

func (k *Keeper) validateDay(i int, day *apiv1.ClosedDay) error {
	date, err := time.Parse(time.DateOnly, day.Date)
	switch {
	case err != nil:
		return rpcerror.Errorf(problem.Invalid, "days[%d].date: %q is not a date such as 2026-12-03", i, day.Date)
	case day.Version == 0 || day.Version > maxDayVersion:
		return rpcerror.Errorf(problem.Invalid, "days[%d].version: must be from 1 to %d", i, maxDayVersion)
	case day.ClosedAtMs <= 0 || day.ClosedAtMs > k.Now().UnixMilli()+risk.MaxAheadMillis:
		return rpcerror.Errorf(problem.Invalid, "days[%d].closed_at_ms: the time is missing or in the future; check the clocks on your computer and on this node", i)
	case date.AddDate(0, 0, 1).Add(-maxUTCOffset).UnixMilli() > day.ClosedAtMs:
		return rpcerror.Errorf(problem.Invalid, "days[%d].date: %s was closed before the day ended; close it after it ends", i, day.Date)
	case len(day.Sealed) > maxDayBytes:
		return rpcerror.Errorf(problem.Invalid, "days[%d].sealed: the encrypted totals take %d bytes; at most %d are allowed", i, len(day.Sealed), maxDayBytes)
	}
	return nil
}

// IsHubNode reports whether the node belongs to the hub.
func (k *Keeper) IsHubNode() bool {
	network, err := k.state.Network()
	return err == nil && network != nil && k.Config.Reporter == network.Hub.String()
}

// ListCommitments returns the hashes of closed days that institutions have published in the ledger.
func (k *Keeper) ListCommitments(_ context.Context, req *apiv1.ListCommitmentsRequest) (*apiv1.ListCommitmentsResponse, error) {
	from, to := risk.DayNumber(req.From), risk.DayNumber(req.To)
	if from == 0 || to < from {
		return nil, rpcerror.Errorf(problem.Invalid, "from: invalid range %q to %q; use dates such as 2026-12-03, with the earlier date first", req.From, req.To)
	}
	resp := &apiv1.ListCommitmentsResponse{}
	if err := k.state.DayCommitments(func(d *risk.ClosedDay) {
		if d.Day >= from && d.Day <= to {
			resp.Hashes = append(resp.Hashes, d.Hash[:])
		}
	}); err != nil {
		return nil, env.InternalError(err)
	}
	return resp, nil
}

// ListDays returns the newest version of each day in a period. Most callers get only their own
// institution's days. The hub, auditors and this institution's other nodes get all stored days,
// unless req.Own is set.
func (k *Keeper) ListDays(ctx context.Context, req *apiv1.ListDaysRequest) (*apiv1.ListDaysResponse, error) {
	from, err := time.Parse(time.DateOnly, req.From)
	if err != nil {
		return nil, rpcerror.Errorf(problem.Invalid, "from: %q is not a date such as 2026-12-03", req.From)
	}
	to, err := time.Parse(time.DateOnly, req.To)
	if err != nil || to.Before(from) || to.Sub(from) > maxDaySpan*24*time.Hour {
		return nil, rpcerror.Errorf(problem.Invalid, "to: invalid end date %q; use a date such as 2026-12-03, from 0 to %d days after the start date", req.To, maxDaySpan)
	}
	caller := k.Caller(ctx)
	institution := caller.Institution
	if !req.Own && (caller.Role == identity.RoleHub || caller.Role == identity.RoleAuditor || caller.Role == identity.RoleNode && caller.Institution == k.Institution()) {
		institution = ""
	}
	if caller.Role == identity.RoleAuditor && !k.IsHubNode() && caller.Institution != k.Institution() {
		return nil, rpcerror.Errorf(problem.WrongState, "this node stores only its own institution's closed days; set the profile's endpoint to a hub node")
	}
	files, err := k.days.latestVersions(req.From, req.To, institution)
	if err != nil {
		return nil, env.InternalError(err)
	}
	resp, size := &apiv1.ListDaysResponse{}, 0
	for _, file := range files {
		if file.sortKey() <= req.After {
			continue
		}
		if size > maxResponseBytes {
			return resp, nil
		}
		if day := k.days.read(file); day != nil {
			resp.Days, size = append(resp.Days, day), size+len(day.Sealed)
		}
		resp.Next = file.sortKey()
	}
	resp.Next = ""
	return resp, nil
}
