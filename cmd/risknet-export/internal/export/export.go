// Package export follows the feeds of an institution's nodes, and hands their rows to a target. It saves its
// position only after the target has the rows.
//
// Each node has a goroutine that fetches pages (reader.go). One loop takes them, writes them and saves the
// positions (position.go), so a slow target just slows the readers. The records of a node that is down or removed
// come from another node's copy.
package export

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

// Target stores rows. After an error, it is not used again.
type Target interface {
	// Write may keep the rows in memory.
	Write(context.Context, rows.Batch) error
	// Commit returns when the target has all rows for good.
	Commit(context.Context) error
}

// Source is the nodes of an institution.
type Source interface {
	Nodes(context.Context) ([]*apiv1.Node, error)
	Read(ctx context.Context, address string, req *apiv1.ReadFeedRequest) (*apiv1.ReadFeedResponse, error)
}

// Config describes an export.
type Config struct {
	Source    Source
	Target    Target
	Positions *Positions
	Metrics   *Metrics
	Log       *slog.Logger
	// Every is the time between two commits.
	Every time.Duration
	// UntilNow ends the export when it has all that was recorded before its start.
	UntilNow bool
}

// Result counts what an export has committed.
type Result struct {
	Decisions, Outcomes, Gaps int
}

const (
	// patience is how long an export that has to end waits for a node or the target.
	patience = 30 * time.Second
	// nodesInterval is how soon a new node is followed.
	nodesInterval = time.Minute
)

var errTargetStalls = fmt.Errorf("the target has accepted no rows for %s; the next run sends them again", patience)

type exporter struct {
	Config
	events  chan event
	running sync.WaitGroup
	readers map[string]*reader                // by node
	nodes   atomic.Pointer[map[string]string] // their addresses by name

	positions         map[string]Position // including the uncommitted rows
	isChanged         bool                // since the last commit
	caughtUp          map[string]bool
	written, result   Result
	failedNodes       map[string]error
	targetCtx         context.Context //nolint:containedctx // it outlives the context of Run, for the last commit
	giveUpOnTheTarget context.CancelCauseFunc
}

// Run exports until ctx ends, or as Config.UntilNow says. It then commits what it has read.
func Run(ctx context.Context, c Config) (Result, error) {
	e := &exporter{
		Config: c, events: make(chan event), readers: map[string]*reader{}, positions: c.Positions.All(),
		caughtUp: map[string]bool{}, failedNodes: map[string]error{},
	}
	e.targetCtx, e.giveUpOnTheTarget = context.WithCancelCause(context.WithoutCancel(ctx))
	defer e.giveUpOnTheTarget(nil)
	defer context.AfterFunc(ctx, func() { e.limitWait() })()
	defer e.running.Wait()
	readCtx, stopReading := context.WithCancel(ctx)
	defer stopReading()

	nodes, err := c.Source.Nodes(readCtx)
	if err != nil {
		return Result{}, err
	}
	e.follow(readCtx, nodes)
	if !c.UntilNow {
		e.running.Go(func() { e.watchNodes(readCtx) })
	}
	if err := e.takeEvents(readCtx); err != nil {
		return e.result, err
	}
	if err := e.commit(); err != nil {
		return e.result, err
	}
	return e.result, e.incompleteError()
}

func (e *exporter) takeEvents(ctx context.Context) (err error) {
	commits := time.NewTicker(e.Every)
	defer commits.Stop()
	for err == nil && (len(e.readers) > 0 || !e.UntilNow) {
		select {
		case <-ctx.Done():
			return nil
		case <-commits.C:
			err = e.commit()
		case next := <-e.events:
			err = e.take(ctx, next)
		}
	}
	return err
}

func (e *exporter) take(ctx context.Context, next event) error {
	switch {
	case next.nodes != nil:
		e.follow(ctx, next.nodes)
	case e.readers[next.from.node] != next.from: // it has been stopped
	case next.err != nil:
		e.failedNodes[next.from.node] = next.err
		delete(e.readers, next.from.node)
	default:
		e.followRemoved(ctx, next.page.Origins...)
		return e.takePage(next)
	}
	return nil
}

// follow starts and stops readers, so that there is one for each node.
func (e *exporter) follow(ctx context.Context, list []*apiv1.Node) {
	nodes := map[string]string{}
	for _, n := range list {
		nodes[n.Name] = n.Api
		e.noteID(n.Name, n.Id[:min(len(n.Id), shortIDDigits)])
	}
	e.nodes.Store(&nodes)
	for name, r := range e.readers {
		if nodes[name] != r.address {
			r.stop()
			delete(e.readers, name)
		}
	}
	for name, address := range nodes {
		if e.readers[name] == nil {
			e.Log.Info("following a node", "node", name, "address", address)
			e.Metrics.addNode(name)
			e.readers[name] = e.startReader(ctx, name, address)
		}
	}
	e.followRemoved(ctx, slices.Collect(maps.Keys(e.positions))...)
}

// followRemoved reads the copies of the removed nodes among some, unless the target has them.
func (e *exporter) followRemoved(ctx context.Context, names ...string) {
	for _, name := range names {
		if (*e.nodes.Load())[name] == "" && e.readers[name] == nil && e.failedNodes[name] == nil && !e.positions[name].HasLeft {
			e.readers[name] = e.startReader(ctx, name, "")
		}
	}
}

func (e *exporter) takePage(next event) error {
	name, page := next.from.node, next.page
	e.nameDecidingNodes(next.batch)
	err := e.useTarget(func(ctx context.Context) error { return e.Target.Write(ctx, next.batch) })
	if err != nil {
		return err
	}
	e.written.Decisions += len(page.Decisions)
	e.written.Outcomes += len(page.Outcomes)
	p := e.positions[name]
	p.Cursor = page.Cursor
	if page.CompleteUntilMs != 0 && !next.isCopy {
		p.CompleteUntilMs = page.CompleteUntilMs
	}
	for _, gap := range joinGaps(page.Gaps) {
		e.noteGap(name, &p, gap)
	}
	if p.HasLeft = next.from.address == "" && next.isCaughtUp; p.HasLeft {
		delete(e.readers, name)
	}
	if p.HasLeft && p.CompleteUntilMs != 0 { // the copy may lack the node's last records
		from := max(p.CompleteUntilMs, page.CompleteUntilMs)
		e.noteGap(name, &p, &apiv1.FeedGap{FromMs: from, ToMs: time.Now().UnixMilli(), Cause: nodeLeft, Perhaps: true})
	}
	e.positions[name], e.isChanged = p, true
	if !next.isCaughtUp || e.caughtUp[name] {
		return nil
	}
	e.caughtUp[name] = true
	if e.UntilNow {
		delete(e.readers, name)
		return nil
	}
	return e.commit() // so that the operator sees at once that it works
}

func (e *exporter) noteGap(node string, p *Position, fed *apiv1.FeedGap) {
	gap := gapOf(fed, time.Now())
	message, log := "alarm: the export lacks records", e.Log
	if gap.Perhaps {
		message = "alarm: the export may lack records"
	}
	if gap.Count > 0 {
		log = log.With("count", gap.Count)
	}
	log.Error(message, "node", node, "cause", gap.Cause, "from", gap.From, "to", gap.To)
	p.addGap(gap)
	e.written.Gaps++
	e.Metrics.noteGap(node, gap)
}

func (e *exporter) commit() error {
	if !e.isChanged {
		return nil
	}
	if err := e.useTarget(e.Target.Commit); err != nil {
		return err
	}
	// If we crash here, the next run sends these rows again.
	if err := e.Positions.Save(e.positions); err != nil {
		return err
	}
	e.Metrics.addRows(e.written.Decisions-e.result.Decisions, e.written.Outcomes-e.result.Outcomes)
	e.result, e.isChanged = e.written, false
	return nil
}

// useTarget calls the target. A nightly job must not wait for it for ever, but a service does.
func (e *exporter) useTarget(call func(context.Context) error) error {
	if e.UntilNow {
		defer e.limitWait().Stop()
	}
	err := call(e.targetCtx)
	if err != nil && e.targetCtx.Err() != nil {
		return context.Cause(e.targetCtx)
	}
	return err
}

func (e *exporter) limitWait() *time.Timer {
	return time.AfterFunc(patience, func() { e.giveUpOnTheTarget(errTargetStalls) })
}

// incompleteError says why an export with UntilNow lacks records that the next run may get.
func (e *exporter) incompleteError() error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(e.failedNodes)) {
		errs = append(errs, fmt.Errorf("node %s: %w", name, e.failedNodes[name]))
	}
	if e.UntilNow && len(e.readers) > 0 {
		unfinished := slices.Sorted(maps.Keys(e.readers))
		errs = append(errs, fmt.Errorf("interrupted before the end of %s; the next run resumes from here", strings.Join(unfinished, ", ")))
	}
	return errors.Join(errs...)
}
