package fills

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

// maxSilence is how long a follower waits for a response.
const maxSilence = 5 * heartbeat

// sibling is another node of the institution. Keeper.mu guards its fields.
type sibling struct {
	id   risk.ID
	name string
	stop context.CancelFunc

	// isAwaited is set for one that the node had at its start, until that answers. Only it can have counted payments that
	// the node has missed.
	isAwaited  bool
	wasTried   bool // its first call has failed, or has brought all its records
	wasCurrent bool // a call has brought all its records
	wasOld     bool // it has run a release without a count log, and has not converted its counters yet
	// isOldAccepted takes the place of wasOld once a person has ended the wait.
	isOldAccepted bool
	isRecounted   bool // the counters have its stored decisions, in place of its converted counters

	isUp, isLoading bool
	busyAt          time.Time        // when it came up, or was last loading
	counters        map[uint64]int64 // that it can copy; see apiv1.FollowCountsResponse
	logSince        int64            // likewise
}

// hasUnloggedPayments reports whether the counters lack what the sibling has checked under an earlier release.
func (s *sibling) hasUnloggedPayments() bool { return s.wasOld && !s.isRecounted }

// anySibling needs k.mu, like the other methods down to follow.
func (k *Keeper) anySibling(test func(*sibling) bool) bool {
	for _, s := range k.siblings {
		if test(s) {
			return true
		}
	}
	return false
}

// followSiblings leaves k.siblings nil while the state lacks the node's own record, because it may lack the others too.
func (k *Keeper) followSiblings(ctx context.Context, nodes []*risk.NodeRecord) {
	if !slices.ContainsFunc(nodes, func(n *risk.NodeRecord) bool { return n.Node == k.env.ID }) {
		return
	}
	known := k.siblings
	k.siblings = map[risk.ID]*sibling{}
	for _, n := range nodes {
		if n.Node == k.env.ID || n.Institution != k.env.Institution() {
			continue
		}
		if k.siblings[n.Node] = known[n.Node]; known[n.Node] == nil {
			s := &sibling{id: n.Node, name: n.Name, isAwaited: known == nil, wasTried: known != nil, wasOld: known == nil && k.manifest.HasOldSibling}
			var followCtx context.Context
			followCtx, s.stop = context.WithCancel(ctx)
			k.siblings[n.Node] = s
			k.jobs.Go(func() { k.follow(followCtx, s) })
		}
		delete(known, n.Node)
	}
	for _, removed := range known {
		removed.stop()
	}
}

// lacksSiblings reports whether a sibling has yet to send its records, or to fail.
func (k *Keeper) lacksSiblings() bool {
	return k.siblings == nil || k.anySibling(func(s *sibling) bool { return !s.wasTried })
}

// offerFor returns the sibling with the most complete copy of a counter, or nil if none is as complete as the node's.
func (k *Keeper) offerFor(c *counter) (best *sibling) {
	for _, s := range k.siblings {
		if until, isOffered := s.counters[c.ID]; isOffered && until >= c.unloggedUntil && (best == nil || until > best.counters[c.ID]) {
			best = s
		}
	}
	return best
}

// mustWait reports whether a counter that is behind should not be filled from the decisions yet. A sibling's may reach
// further back.
func (k *Keeper) mustWait(c *counter) bool {
	return k.offerFor(c) == nil && (!k.isCaughtUp() || k.awaitsSibling() || k.anySibling(func(s *sibling) bool { return s.isLoading }))
}

// awaitsSibling reports whether the counters stay behind until a sibling returns, or is upgraded.
func (k *Keeper) awaitsSibling() bool {
	return k.isOwed && k.anySibling(func(s *sibling) bool { return s.hasUnloggedPayments() || s.isAwaited && s.wasTried })
}

// owedPath is a file that exists from a start without counters until the node has them. It cannot tell meanwhile how
// much of a limit is used, so it awaits even a sibling that is down. A person ends the wait by removing the sibling, or
// the file.
func (k *Keeper) owedPath() string { return filepath.Join(k.env.Config.Data, "awaiting-counters") }

func (k *Keeper) owe() {
	k.isOwed = true
	if err := env.WriteFile(k.owedPath(), nil); err != nil {
		k.isOwedUnsaved = true
		k.env.Log.Warn("failed to note that this node has no velocity counters yet", "error", err)
	}
}

func (k *Keeper) isOwedOnDisk() bool {
	_, err := os.Stat(k.owedPath())
	return !errors.Is(err, fs.ErrNotExist) || k.isOwedUnsaved
}

// updateOwed ends the wait once no counter is behind, or a person has removed the file.
func (k *Keeper) updateOwed() {
	isBehind := func(c *check.Counter) bool { return c.Stage() == check.CounterBehind }
	isNeeded := k.isStarting.Load() || k.manifest.HasOldSibling || slices.ContainsFunc(k.velocity.Registry().All(), isBehind)
	if k.isOwed && (!isNeeded || !k.isOwedOnDisk()) {
		k.isOwed = false
		_ = os.Remove(k.owedPath()) // if it stays, the next start waits again
		for _, s := range k.siblings {
			s.wasOld, s.isOldAccepted = false, s.wasOld
		}
	}
	k.manifest.HasOldSibling = k.anySibling(func(s *sibling) bool { return s.wasOld }) || k.manifest.HasOldSibling && k.siblings == nil
	k.velocity.AwaitsSibling.Store(k.isOwed && len(k.siblings) > 0)
}

// follow counts the records of a sibling until ctx is done.
func (k *Keeper) follow(ctx context.Context, s *sibling) {
	for lastWarning := ""; ctx.Err() == nil; {
		began := time.Now()
		err := k.call(ctx, s)
		if errors.Is(err, io.EOF) || ctx.Err() != nil {
			continue
		}
		code := status.Code(err)
		k.mu.Lock()
		if s.isUp, s.isLoading, s.counters, s.wasTried = false, false, nil, true; code == codes.Unimplemented {
			k.noteOldSibling(s)
		} else if code == codes.FailedPrecondition { // see errNoCounters
			s.isAwaited, s.wasOld, s.wasCurrent = false, false, true
		}
		k.mu.Unlock()
		k.wakeUp()
		if code != codes.Unimplemented && code != codes.FailedPrecondition && !siblings.IsNoAnswer(err) && err.Error() != lastWarning {
			lastWarning = err.Error()
			k.env.Log.Warn("failed to copy from another node of this institution", "kind", "payments", "node", s.id, "error", err)
		}
		// After a pause of this process, its callers are about to return, so a long call is repeated at once.
		env.Pause(ctx, heartbeat/2-time.Since(began))
	}
}

// dial reads the sibling's record each time, because the address may change.
func (k *Keeper) dial(s *sibling) (apiv1.SiblingsClient, error) {
	records, _ := k.env.Siblings()
	i := slices.IndexFunc(records, func(n *risk.NodeRecord) bool { return n.Node == s.id })
	if i < 0 {
		return nil, status.Error(codes.Unavailable, "the node's record cannot be read")
	}
	conn, err := k.env.Dial(records[i])
	return apiv1.NewSiblingsClient(conn), err
}

// call returns io.EOF if the sibling has ended the call in good order.
func (k *Keeper) call(ctx context.Context, s *sibling) error {
	client, err := k.dial(s)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	defer silence.Stop()
	stream, err := client.FollowCounts(ctx, k.Request())
	for err == nil {
		var resp *apiv1.FollowCountsResponse
		if resp, err = stream.Recv(); resp.GetCurrent() {
			k.noteCurrent(s, resp)
		} else if err == nil {
			silence.Stop()
			err = k.Receive(resp)
		}
		silence.Reset(maxSilence)
	}
	return err
}

func (k *Keeper) noteCurrent(s *sibling, resp *apiv1.FollowCountsResponse) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !s.isUp || s.isLoading != resp.Loading || len(s.counters) != len(resp.Counters) {
		defer k.wakeUp()
	}
	if !s.isUp || resp.Loading {
		s.busyAt = time.Now()
	}
	s.isAwaited, s.wasTried, s.wasCurrent = false, true, true
	s.isUp, s.isLoading, s.counters, s.logSince = true, resp.Loading, resp.Counters, resp.LogSinceMs
	k.manifest.LogSince = max(k.manifest.LogSince, resp.UnloggedUntilMs)
	if (s.wasOld || s.isOldAccepted) && !s.isLoading {
		k.noteUpgradedSibling(s)
	}
}
