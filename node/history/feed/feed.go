// Package feed gives an institution the decisions and outcomes that one of its nodes has recorded, oldest first,
// from a cursor. The node keeps nothing about a reader between two calls.
//
// A reader therefore cannot delay a check, or the removal of old records. The feed returns only synced
// records. Otherwise a cursor could point past the end of the log after a power failure.
//
// A cursor names a position and a run of the log, from one start of the node to the next stop. After a
// restore, the log does not know that run, and finds the cursor's segment by its number and timestamp. So does a
// sibling that serves its copy.
package feed

import (
	"cmp"
	"context"
	"math"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving/decisions"
)

// pageBytes is how much a call reads of each log. A response then stays below the 4 MiB that gRPC clients accept.
const pageBytes = 384 << 10

// logNames has the order of the logs in a cursor.
var logNames = [...]string{"allowed", "advised", "outcomes"}

const outcomesLog = 2 // in logNames

// errCopying keeps a reader from taking the end of an unfinished copy for the end of the origin's records.
var errCopying = status.Error(codes.Unavailable, "this node is still copying the records of its siblings; try again later")

// Copies fetches the records of the node's siblings.
type Copies interface {
	// IsStarting reports whether the node has yet to learn what they have.
	IsStarting() bool
	Status() []*apiv1.HistoryCopy
}

// Service implements the API of the feed.
type Service struct {
	apiv1.UnimplementedFeedServer
	env      *env.Env
	logs     [len(logNames)]*recordlog.Log
	findings *recordlog.Log
	archive  *decisions.Archive
	copies   Copies
	slot     chan struct{} // one page at a time, so that readers take at most one core
}

// New returns the feed of a node that keeps decisions.
func New(e *env.Env, logs *decisions.Logs, archive *decisions.Archive, copies Copies) *Service {
	s := &Service{env: e, findings: logs.Findings, archive: archive, copies: copies, slot: make(chan struct{}, 1)}
	s.logs = [...]*recordlog.Log{logs.Allowed, logs.Advised, logs.Outcomes}
	return s
}

// ReadFeed returns the next page of each log.
func (s *Service) ReadFeed(ctx context.Context, req *apiv1.ReadFeedRequest) (*apiv1.ReadFeedResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	node := cmp.Or(req.Origin, s.env.Config.Name)
	place, err := parseCursor(req.Cursor, node)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if err := s.requireCopy(node, req.Cursor != ""); err != nil {
		return nil, err
	}
	select {
	case s.slot <- struct{}{}:
		defer func() { <-s.slot }()
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	p := newPage(node, s.env.Caller(ctx).Institution, s.archive)
	response := p.response
	response.NowMs, response.CompleteUntilMs = s.env.Now().UnixMilli(), math.MaxInt64
	response.Origins = s.archive.Origins()[1:]
	switch {
	case s.copies.IsStarting():
		response.CompleteUntilMs = 0
	case place.backfill.isActive():
		err = s.readBackfill(ctx, p, &place.backfill)
	default:
		err = s.readLogs(ctx, p, &place)
	}
	if err != nil {
		return nil, env.InternalError(err)
	}
	for _, c := range place.logs {
		response.CompleteUntilMs = min(response.CompleteUntilMs, c.Time)
	}
	if place.backfill.isActive() {
		response.More = true
		response.CompleteUntilMs = min(response.CompleteUntilMs, place.backfill.From)
	}
	if response.More {
		cores.NoteWork()
	}
	response.Cursor = place.encode(node)
	return p.finish(), nil
}

// requireCopy returns an error if the feed cannot serve an origin. A cursor proves that the origin has existed, even if
// its records have expired since.
func (s *Service) requireCopy(origin string, hasCursor bool) error {
	if origin == s.env.Config.Name {
		return nil
	}
	siblings := s.copies.Status()
	if s.copies.IsStarting() || slices.ContainsFunc(siblings, func(c *apiv1.HistoryCopy) bool { return c.MissingBytes > 0 && !c.Silent }) {
		return errCopying
	}
	isSibling := slices.ContainsFunc(siblings, func(c *apiv1.HistoryCopy) bool { return c.Node == origin })
	if !hasCursor && !isSibling && !slices.Contains(s.archive.Origins(), origin) {
		return rpcerror.Errorf(problem.NotFound, "origin: this node has no records of %q; omit it, and choose among the response's origins", origin)
	}
	return nil
}

func (s *Service) readLogs(ctx context.Context, p *page, place *cursor) error {
	for i, log := range s.logs {
		p.logName = logNames[i]
		read, err := log.Follow(p.response.Node, place.logs[i], pageBytes, func(timeMillis int64, record []byte) error {
			return p.addRecord(ctx, timeMillis, record)
		})
		if err != nil {
			return err
		}
		p.addGaps(read.Gaps...)
		if i == outcomesLog {
			place.backfill = s.backfillAfter(place.logs[i], &read)
		}
		place.logs[i] = read.Cursor
		p.response.More = p.response.More || read.HasMore
	}
	return nil
}

// Off is the feed of a node that keeps no decisions. It refuses every call with Err.
type Off struct {
	apiv1.UnimplementedFeedServer
	Err error
}

// ReadFeed returns o.Err.
func (o Off) ReadFeed(context.Context, *apiv1.ReadFeedRequest) (*apiv1.ReadFeedResponse, error) {
	return nil, o.Err
}
