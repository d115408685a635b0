// Package copies gives each node of an institution the decisions, outcomes and findings of its siblings.
//
// A node asks each sibling several times a second for the segments that it lacks, whichever node wrote them. So it also
// gets those of a node that is down or removed, and its own after the loss of its disk. Package recordlog has the
// exchange, and stores the copies. Nothing about the exchange is saved, because the length of each file says where to
// continue.
//
//   - copies.go: follows the list of siblings, and answers them
//   - follower.go: the rounds with one sibling
//   - coverage.go: waits for the newest records, and says which are missing
package copies

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/risk"
)

// Log is a log with the name under which the siblings know it.
type Log struct {
	*recordlog.Log
	Name string
}

// CountLog is the log of the counters. It has its own stream, but a round brings what that has not brought yet. So a node
// knows how a payment has counted when it gets the payment's decisions, and can apply an outcome to it.
type CountLog interface {
	Request() *apiv1.FollowCountsRequest
	NextParts(*apiv1.FollowCountsRequest) []*apiv1.FollowCountsResponse
	Receive(*apiv1.FollowCountsResponse) error
}

// Keeper copies the logs of a node's siblings, and serves its own.
type Keeper struct {
	// Copied gets a signal after each round.
	Copied chan struct{}
	// Counts, if not nil, must be set before Run.
	Counts CountLog

	env  *env.Env
	logs []Log
	wake chan struct{} // of Run

	mu        sync.Mutex
	followers map[risk.ID]*follower
	replaced  map[string]int64 // since when a removed node was followed, by its name
}

// New returns a Keeper. A log must come after those that its records refer to. Without logs, it copies nothing.
func New(e *env.Env, logs ...Log) *Keeper {
	return &Keeper{
		Copied: make(chan struct{}, 1), env: e, logs: logs, wake: make(chan struct{}, 1),
		followers: map[risk.ID]*follower{}, replaced: map[string]int64{},
	}
}

// Run follows each sibling until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for len(k.logs) > 0 && ctx.Err() == nil {
		k.current()
		k.mu.Lock()
		for _, f := range k.followers {
			if f.stop == nil {
				var followCtx context.Context
				followCtx, f.stop = context.WithCancel(ctx)
				running.Go(func() { f.run(followCtx) })
			}
		}
		k.mu.Unlock()
		select {
		case <-k.wake:
		case <-time.After(siblings.Interval):
		case <-ctx.Done():
		}
	}
	return nil
}

// current returns a follower for each sibling, sorted by name. areKnown is false while the node's state lacks its own
// record, because it may then lack the others too.
func (k *Keeper) current() (followers []*follower, areKnown bool) {
	if len(k.logs) == 0 {
		return nil, true
	}
	nodes, err := k.env.Nodes() // an unreadable state raises an alarm elsewhere
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, n := range nodes {
		if n.Node == k.env.ID {
			areKnown = true
		} else if n.Institution == k.env.Institution() {
			followers = append(followers, k.followerOf(n))
		}
	}
	maps.DeleteFunc(k.followers, func(_ risk.ID, f *follower) bool {
		isRemoved := err == nil && !slices.Contains(followers, f)
		if isRemoved {
			k.end(f)
		}
		return isRemoved
	})
	slices.SortFunc(followers, func(a, b *follower) int { return strings.Compare(a.name, b.name) })
	return followers, areKnown
}

// end stops following a removed node. If that was silent, it may have been cut off and have gone on answering checks.
// The caller holds k.mu.
func (k *Keeper) end(f *follower) {
	if f.stop != nil {
		f.stop()
	}
	p, now := f.progress(), k.env.Now().UnixMilli()
	if from := cmp.Or(p.untilMs, k.newestRecordOf(f.name)); from != 0 && now-from > 2*maxSilence.Milliseconds() {
		k.logs[0].NoteUncopied(from, now)
	}
	k.replaced[f.name] = p.followedMs
}

// followerOf requires k.mu.
func (k *Keeper) followerOf(n *risk.NodeRecord) *follower {
	if k.followers[n.Node] == nil {
		first := progress{completeAt: time.Now(), changed: make(chan struct{})}
		k.followers[n.Node] = &follower{Keeper: k, id: n.Node, name: n.Name, wake: make(chan struct{}, 1), last: first}
		signal(k.wake)
	}
	return k.followers[n.Node]
}

// CopyLogs answers a sibling.
func (k *Keeper) CopyLogs(_ context.Context, req *apiv1.CopyLogsRequest) (resp *apiv1.CopyLogsResponse, err error) {
	resp = &apiv1.CopyLogsResponse{Logs: map[string]*apiv1.LogResponse{}}
	for _, log := range slices.Backward(k.logs) { // so that an outcome never comes before its check
		if part := req.Logs[log.Name]; part != nil {
			if resp.Logs[log.Name], err = log.Serve(part); err != nil {
				return nil, env.InternalError(err)
			}
		}
	}
	if k.Counts != nil {
		resp.Counts = k.Counts.NextParts(req.Counts)
	}
	if f := k.find(req.Node); f != nil {
		p := f.progress()
		k.mu.Lock()
		resp.FollowedSinceMs = cmp.Or(k.replaced[f.name], p.followedMs)
		k.mu.Unlock()
		if siblings.IsNoAnswer(p.err) {
			signal(f.wake) // it is back
		}
	}
	return resp, nil
}

// find returns the follower of the sibling with a name, or nil.
func (k *Keeper) find(name string) *follower {
	followers, _ := k.current()
	if i := slices.IndexFunc(followers, func(f *follower) bool { return f.name == name }); i >= 0 {
		return followers[i]
	}
	return nil
}
