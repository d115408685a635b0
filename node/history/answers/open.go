// Package answers records a node's answers to payment checks and their outcomes, and searches those of all nodes of
// the institution. Package decisions defines the records, and package copies fetches those of the other nodes.
//
// The files are:
//
//	open.go        opens the logs in which answers are recorded
//	service.go     searches for callers
//	searches.go    searches for the node's other features
//	closedkeys.go  makes the tokens of closed token keys for a search
//	outcomes.go    records outcomes
//	owndata.go     puts the logs into a backup, and restores them
package answers

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/system"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/history/feed"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
)

// Service implements the API for decisions, which are the stored answers to checks. A node can
// serve several institutions, and each sees only its own decisions.
type Service struct {
	apiv1.UnimplementedDecisionsServer
	*env.Env
	Recorder *decisions.Recorder
	Archive  *decisions.Archive // nil if this node keeps no decisions
	Checks   *checklog.Log      // nil if the journal is off
	Copies   *copies.Keeper

	// These may be nil, and must be set before Run.
	// AwaitCounters waits until the velocity counters know the recent payments.
	AwaitCounters func(context.Context) error
	// RequireCaller returns an error if the caller has given up during a pause of this process.
	RequireCaller func(context.Context) error
	// OnUnmatched is told of an outcome that has waited, and fits no payment. The transaction id of a guest is empty.
	OnUnmatched func(transactionID string) error
	// LostAt returns when the node has started without its data, or zero.
	LostAt func() int64

	logs    *decisions.Logs // nil if both Archive and Checks are
	options *decisions.Options
	keys    *serving.Keys
	feed    apiv1.FeedServer
}

// The checks that await an outcome get a part of the memory. The largest part holds at least 60,000 checks.
const (
	unfinishedMemoryDivisor = 256
	maxUnfinishedBytes      = 64 << 20
)

// Open opens the logs in the node's data directory. checkWritable returns an error while the node must not
// write, for example because the disk is nearly full.
func Open(e *env.Env, checkWritable func() error, keys *serving.Keys) (*Service, error) {
	s, c := &Service{Env: e, keys: keys}, &e.Config.Decisions
	if journal := &e.Config.Journal; journal.Keep != 0 && journal.Bytes != 0 {
		s.Checks = &checklog.Log{Institution: e.Institution(), Keep: journal.Keep, Bytes: journal.Bytes}
	}
	s.options = &decisions.Options{Logger: e.Log, Now: e.Now, TrustedTime: e.TrustedTime, Hold: checkWritable, Journal: s.Checks}
	s.options.FreeBytes, s.options.Reserve = e.FreeBytes, e.Config.Disk.Reserve
	s.options.Life, s.options.Node = e.Life, e.Config.Name
	s.options.UnfinishedBytes = int(min(system.Memory()/unfinishedMemoryDivisor, maxUnfinishedBytes))
	keepsDecisions := c.AreStored()
	if keepsDecisions {
		s.options.Keep, s.options.KeepAllowed, s.options.Bytes = c.Keep, c.KeepAllowed, c.Bytes
		if isTestNetwork := e.Config.FaultControl != ""; c.MayGrow() && !isTestNetwork { // a load test must not fill the disk
			s.options.DiskSpace = func() (free, size uint64, err error) { return system.DiskSpace(e.Config.Data) }
		}
	}
	if keepsDecisions || s.Checks != nil {
		s.register(keepsDecisions)
		var err error
		if s.logs, err = decisions.Open(s.path(""), *s.options); err != nil {
			return nil, err
		}
	}
	s.Copies = copies.New(e, s.copiedLogs()...)
	s.feed = feed.Off{Err: ErrDecisionsOff}
	if keepsDecisions {
		s.Archive = decisions.NewArchive(s.logs, e.Config.Name, func() int64 { return e.Now().UnixMilli() }, serving.ContainsPersonalIdentifier)
		s.Archive.Siblings = s.Copies
		s.feed = feed.New(e, s.logs, s.Archive, s.Copies)
	}
	// c.Allowed is the maximum number of "allow" answers that are stored per second.
	s.Recorder = decisions.NewRecorder(decisions.NodeIDPrefixOf(e.ID), s.logs, c.Allowed)
	return s, nil
}

func (s *Service) copiedLogs() []copies.Log {
	if s.logs == nil {
		return nil
	}
	logs := []copies.Log{
		{Name: "allowed", Log: s.logs.Allowed}, {Name: "advised", Log: s.logs.Advised},
		{Name: "outcomes", Log: s.logs.Outcomes}, {Name: "findings", Log: s.logs.Findings},
	}
	return slices.DeleteFunc(logs, func(log copies.Log) bool { return log.Log == nil })
}

// Run writes new answers to disk, and copies those of the siblings, until the context ends.
func (s *Service) Run(ctx context.Context) error {
	if s.logs == nil {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return s.logs.Run(ctx) })
	group.Go(func() error { return s.Recorder.RecordGaps(ctx, s.Now) })
	group.Go(func() error { return s.Copies.Run(ctx) })
	if s.Archive != nil {
		group.Go(func() error { return s.applyOutcomes(ctx) })
	}
	return group.Wait()
}

// Feed returns the service that gives the stored decisions and outcomes oldest first.
func (s *Service) Feed() apiv1.FeedServer { return s.feed }

// Stats describes the stored decisions.
func (s *Service) Stats() decisions.Stats { return s.Recorder.Stats(s.Now()) }

// Close closes the logs.
func (s *Service) Close() error {
	if s.logs == nil {
		return nil
	}
	return s.logs.Close()
}
