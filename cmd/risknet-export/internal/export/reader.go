package export

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/internal/sys/loop"
)

const (
	// pollInterval is the pause after the end of a feed, or after an error.
	pollInterval = time.Second
	// warningInterval is the time between two warnings about one node.
	warningInterval = time.Minute
)

// event is a page of a node, the error with which its reader has given up, or the list of nodes.
type event struct {
	from   *reader
	page   *apiv1.ReadFeedResponse
	batch  rows.Batch
	isCopy bool // another node has served the page
	// isCaughtUp is true once the reader has all that the node had recorded at the reader's start.
	isCaughtUp bool
	err        error
	nodes      []*apiv1.Node
}

// reader fetches the pages of one node.
type reader struct {
	node, address string // a removed node has no address
	stop          context.CancelFunc
	standIn       string // the address of the node that has served the last page in its place, or ""
	hasMore       bool
}

func (e *exporter) startReader(ctx context.Context, node, address string) *reader {
	r := &reader{node: node, address: address}
	ctx, r.stop = context.WithCancel(ctx)
	cursor := e.positions[node].Cursor
	e.running.Go(func() { e.read(ctx, r, cursor) })
	return r
}

func (e *exporter) read(ctx context.Context, r *reader, cursor string) {
	var startedAt int64 // by the node's clock
	for {
		page, err := e.fetch(ctx, r, cursor)
		if err != nil {
			e.send(ctx, event{from: r, err: err})
			return
		}
		if startedAt == 0 || page.NowMs < startedAt { // the clock may have been set back
			startedAt = page.NowMs
		}
		// A record from the future, which a wrong clock has left, proves nothing.
		isCaughtUp := page.CompleteUntilMs > startedAt && (!page.More || page.CompleteUntilMs <= page.NowMs)
		if r.standIn != "" {
			isCaughtUp = !page.More
		}
		e.send(ctx, event{from: r, page: page, batch: rows.Of(page), isCopy: r.standIn != "", isCaughtUp: isCaughtUp})
		cursor = page.Cursor
		if isCaughtUp && (e.UntilNow || r.address == "") || !page.More && !loop.Pause(ctx, pollInterval) {
			return
		}
	}
}

// fetch tries until it has a page. Only with UntilNow does it give up.
func (e *exporter) fetch(ctx context.Context, r *reader, cursor string) (*apiv1.ReadFeedResponse, error) {
	began, warnedAt := time.Now(), time.Time{}
	for {
		page, err := e.readAnywhere(ctx, r, cursor)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err == nil && !warnedAt.IsZero():
			e.Log.Info("the node can be read again", "node", r.node)
			return page, nil
		case err == nil:
			return page, nil
		case e.UntilNow && (isRefusal(err) || time.Since(began) > patience):
			return nil, err
		case time.Since(warnedAt) > warningInterval:
			e.Log.Warn("cannot read a node, and will try again", "node", r.node, "error", err)
			warnedAt = time.Now()
		}
		loop.Pause(ctx, pollInterval)
	}
}

// readAnywhere reads a node's records from the node itself, or else from another node's copy.
func (e *exporter) readAnywhere(ctx context.Context, r *reader, cursor string) (page *apiv1.ReadFeedResponse, err error) {
	defer func() { r.hasMore = page.GetMore() }()
	if mayWait := r.standIn == "" || !r.hasMore; r.address != "" && mayWait { // a node that hangs would delay each page
		page, err = e.Source.Read(ctx, r.address, &apiv1.ReadFeedRequest{Cursor: cursor})
		if err == nil || isRefusal(err) {
			r.standIn = ""
			return page, err
		}
	}
	for _, address := range slices.Sorted(maps.Values(*e.nodes.Load())) {
		if address == r.address {
			continue
		}
		page, copyErr := e.Source.Read(ctx, address, &apiv1.ReadFeedRequest{Cursor: cursor, Origin: r.node})
		if copyErr == nil && (r.address == "" || slices.Contains(page.Origins, r.node)) {
			if r.standIn == "" {
				e.Log.Warn("reading a node's records from another node's copy", "node", r.node, "address", address)
			}
			r.standIn = address
			return page, nil
		}
		err = cmp.Or(err, copyErr)
	}
	return nil, cmp.Or(err, errNoCopy)
}

var errNoCopy = errors.New("no other node has a copy of its records")

func (e *exporter) watchNodes(ctx context.Context) {
	schedule := loop.Schedule{Every: nodesInterval, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		nodes, err := e.Source.Nodes(ctx)
		if err == nil {
			e.send(ctx, event{nodes: nodes})
		} else if ctx.Err() == nil {
			e.Log.Warn("cannot ask for new nodes", "error", err)
		}
	}
}

func (e *exporter) send(ctx context.Context, next event) {
	if ctx.Err() != nil {
		return
	}
	select {
	case e.events <- next:
	case <-ctx.Done():
	}
}
