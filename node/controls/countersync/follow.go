package countersync

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

const (
	retryPause = siblings.Interval
	// maxSilence is how long a follower waits for a response.
	maxSilence = 3 * heartbeat
)

// Keeper sends this node's payments to its siblings, and counts theirs.
type Keeper struct {
	env       *env.Env
	checker   *check.Checker
	counters  *check.VelocityCounters // nil if the node counts nothing
	onAllowed func(*check.Query)

	// hasRecord is set once the node has found its own record. Only the siblings that it had then can have counted
	// payments that it has missed.
	hasRecord     bool
	isFileMissing bool // the file of owed.go could not be written

	mu       sync.Mutex
	awaited  map[risk.ID]bool // siblings without whose copy the counts are incomplete
	starting map[risk.ID]bool // those whose first call has neither failed nor brought its copy
	isOwed   bool             // see owed.go
	followed map[risk.ID]period
}

// New returns a Keeper. The state must be open, and saved counters must not be loaded yet.
// onAllowed gets a query with the payer of each payment that a sibling has allowed.
func New(e *env.Env, checker *check.Checker, onAllowed func(*check.Query)) *Keeper {
	k := &Keeper{
		env: e, checker: checker, counters: checker.VelocityCounters(), onAllowed: onAllowed,
		awaited: map[risk.ID]bool{}, starting: map[risk.ID]bool{}, followed: map[risk.ID]period{},
	}
	if k.counters == nil {
		return k
	}
	k.loadOwed()
	k.findSiblings()
	return k
}

// findSiblings returns the siblings. ok is false while the node's own record is unknown.
func (k *Keeper) findSiblings() (found []*risk.NodeRecord, ok bool) {
	nodes, err := k.env.Nodes() // an unreadable state raises an alarm elsewhere
	if err != nil || !slices.ContainsFunc(nodes, func(n *risk.NodeRecord) bool { return n.Node == k.env.ID }) {
		return nil, false
	}
	for _, n := range nodes {
		if n.Node != k.env.ID && n.Institution == k.env.Institution() {
			found = append(found, n)
			k.counters.StartFeed()
		}
	}
	if !k.hasRecord {
		k.hasRecord = true
		for _, sibling := range found {
			k.setAwaited(sibling.Node, true)
			k.mu.Lock()
			k.starting[sibling.Node] = true
			k.mu.Unlock()
		}
	}
	return found, true
}

func (k *Keeper) setAwaited(sibling risk.ID, isAwaited bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if isAwaited {
		k.awaited[sibling] = true
	} else {
		delete(k.awaited, sibling)
		delete(k.starting, sibling)
	}
	k.counters.SetIncomplete(len(k.awaited) > 0)
}

// IsStarting reports whether the node is taking its first copy. A rolling restart must wait for that, or both nodes
// would be stale. A sibling that is down does not count.
func (k *Keeper) IsStarting() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.starting) > 0
}

// period is a time in which no payment of a sibling was missed, in Unix milliseconds.
type period struct{ since, until int64 }

// Followed returns the newest period in which all payments of a sibling have arrived. It is zero if there is none.
func (k *Keeper) Followed(sibling risk.ID) (since, until int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.followed[sibling].since, k.followed[sibling].until
}

// noteFollowed extends that period to the present, or begins a new one.
func (f *follower) noteFollowed(isNew bool) {
	now := f.env.Now().UnixMilli()
	f.mu.Lock()
	defer f.mu.Unlock()
	if isNew {
		f.followed[f.sibling] = period{now, now}
	} else {
		f.followed[f.sibling] = period{f.followed[f.sibling].since, now}
	}
}

// Run follows each sibling until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	if k.counters == nil {
		return nil
	}
	var running sync.WaitGroup
	defer running.Wait()
	stops := map[risk.ID]context.CancelFunc{}
	for ctx.Err() == nil {
		size := k.checker.Load().Head.Size
		found, ok := k.findSiblings()
		if !k.hasRecord { // the node answers as soon as it has its record, so do not be late
			soon, cancel := context.WithTimeout(ctx, siblings.Interval)
			_, _ = k.checker.Wait(soon, size+1)
			cancel()
			continue
		}
		for _, sibling := range found {
			if stops[sibling.Node] == nil {
				followCtx, stop := context.WithCancel(ctx)
				stops[sibling.Node] = stop
				f := &follower{Keeper: k, sibling: sibling.Node}
				running.Go(func() { f.run(followCtx) })
			}
		}
		k.updateOwed()
		for id, stop := range stops {
			if ok && !slices.ContainsFunc(found, func(n *risk.NodeRecord) bool { return n.Node == id }) {
				stop()
				delete(stops, id)
				k.setAwaited(id, false)
			}
		}
		env.Pause(ctx, siblings.Interval)
	}
	return nil
}

// follower counts the payments of one sibling.
type follower struct {
	*Keeper
	sibling        risk.ID
	feed, position uint64 // where to continue; zero until a copy is complete
	lastWarning    string
}

func (f *follower) run(ctx context.Context) {
	defer f.setAwaited(f.sibling, false)
	// A payment that arrived before the saved ones are loaded would not be recognised among them.
	for f.counters.IsRestoring() && ctx.Err() == nil {
		env.Pause(ctx, batchPause)
	}
	for ctx.Err() == nil {
		began := time.Now()
		if err := f.follow(ctx); !errors.Is(err, io.EOF) && ctx.Err() == nil {
			f.handleFailure(err)
			// After a pause of this process, its callers are about to return, so a long call is repeated at once.
			env.Pause(ctx, retryPause-time.Since(began))
		}
	}
}

func (f *follower) handleFailure(err error) {
	hasNoPayments := status.Code(err) == codes.Unimplemented // see errNoCounters
	f.mu.Lock()
	mustWait := f.isOwed
	delete(f.starting, f.sibling)
	f.mu.Unlock()
	hasOverflowed := status.Code(err) == codes.Aborted // the next call brings a copy
	if hasNoPayments || !mustWait && !hasOverflowed {
		f.setAwaited(f.sibling, false)
	}
	if !hasNoPayments && !siblings.IsNoAnswer(err) && err.Error() != f.lastWarning {
		f.lastWarning = err.Error()
		f.env.Log.Warn("failed to copy from another node of this institution", "kind", "payments", "node", f.sibling, "error", err)
	}
}

var errNoRecord = status.Error(codes.Unavailable, "the node's record cannot be read")

// follow makes one call. It returns io.EOF if the sibling has ended the call in good order.
func (f *follower) follow(ctx context.Context) error {
	records, _ := f.env.Siblings() // read for each call, because the address may change
	i := slices.IndexFunc(records, func(n *risk.NodeRecord) bool { return n.Node == f.sibling })
	if i < 0 {
		return errNoRecord
	}
	conn, err := f.env.Dial(records[i])
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	defer silence.Stop()
	stream, err := apiv1.NewSiblingsClient(conn).FollowPayments(ctx, &apiv1.FollowPaymentsRequest{Feed: f.feed, Position: f.position, AcceptsBounds: true})
	if err != nil {
		return err
	}
	resp, err := stream.Recv()
	recv := func() (*apiv1.FollowPaymentsResponse, error) {
		silence.Reset(maxSilence)
		return stream.Recv()
	}
	if err == nil && resp.Copying {
		f.noteFollowed(true)
		resp, err = f.takeCopy(resp, recv)
	}
	for ; err == nil; resp, err = recv() {
		if err := f.applyPayments(resp); err != nil {
			return err
		}
		f.feed, f.position = resp.Feed, resp.Position
		f.noteFollowed(false)
		f.setAwaited(f.sibling, false)
		f.updateOwed() // at once, or a restart would wait for a copy that the node has
	}
	return err
}

func (f *follower) applyPayments(resp *apiv1.FollowPaymentsResponse) error {
	now := max(f.env.Now().UnixMilli(), f.checker.Load().Time) // as in a check
	var since int64
	if f.env.Config.Decisions.AreStored() {
		since, _ = f.Followed(f.sibling)
	}
	return f.counters.ApplyFeed(resp.Payments, now, since, f.onAllowed)
}

// takeCopy applies the responses from resp on, and returns the first one after the copy.
func (f *follower) takeCopy(resp *apiv1.FollowPaymentsResponse, recv func() (*apiv1.FollowPaymentsResponse, error)) (_ *apiv1.FollowPaymentsResponse, err error) {
	// If the sibling has started again, it is stale itself, and this node must go on answering as it did without it.
	if resp.Feed == f.feed {
		f.setAwaited(f.sibling, true)
	}
	merged := f.checker.TakeCopy()
	defer merged.Done()
	for resp.Copying {
		if err := f.applyPayments(resp); err != nil {
			return nil, err
		}
		if len(resp.Portion) > 0 {
			if err := merged.Add(resp.Portion, resp.AtMs); err != nil {
				return nil, err
			}
		}
		if resp, err = recv(); err != nil {
			return nil, err
		}
	}
	if !resp.Incomplete { // the copy has the payments of the siblings that are down
		f.settle()
	}
	return resp, nil
}
