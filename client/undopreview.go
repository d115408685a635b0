package client

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A preview is an [UndoRun] whose commands a node applies to a copy of the state. So the preview and
// the undo share all code, at the client and at the node.

type previewStream = grpc.BidiStreamingClient[apiv1.PreviewUndoRequest, apiv1.PreviewUndoResponse]

// previewSender is a [Sender] that takes only [risk.Undo] commands, one at a time.
type previewSender struct {
	stream previewStream
	byHub  bool
}

func (s previewSender) Do(_ context.Context, params risk.Params, _ []risk.Item, _ []risk.Body) (*apiv1.Receipt, error) {
	undo, isUndo := params.(*risk.Undo)
	if !isUndo {
		return nil, errors.New("only an undo can be previewed")
	}
	request := &apiv1.PreviewUndoRequest{Reporter: undo.Reporter.String(), ByHub: s.byHub, From: undo.From, To: undo.To, Abuse: undo.IsAbuse}
	for _, id := range undo.Listings {
		request.Listings = append(request.Listings, id.String())
	}
	if err := s.stream.Send(request); err != nil && !isEOF(err) { // after EOF, Recv returns the cause
		return nil, err
	}
	response, err := s.stream.Recv()
	return &apiv1.Receipt{Outcomes: response.GetOutcomes()}, err
}

// finishedPreview is the result of a preview.
type finishedPreview struct {
	run    *UndoRun
	totals *apiv1.PreviewUndoResponse
}

// previewUndo corrects the collector's plan by a preview. If the preview fails, for example at an
// older node, the plan stays an estimate, because nothing may keep a wrong list in force.
func (c *Client) previewUndo(ctx context.Context, collector *changeCollector, r UndoRange) error {
	var preview *finishedPreview
	// The call has no deadline, because a preview takes about as long as its undo.
	_, err := c.attempt(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		preview, err = runPreview(ctx, conn, &collector.plan, r)
		return err
	})
	if err == nil {
		collector.applyPreview(preview)
	}
	return ctx.Err()
}

func runPreview(ctx context.Context, conn grpc.ClientConnInterface, plan *UndoPlan, r UndoRange) (*finishedPreview, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := apiv1.NewRegistryClient(conn).PreviewUndo(ctx)
	if err != nil {
		return nil, err
	}
	run := &UndoRun{Sender: previewSender{stream, r.ByHub || r.IsAbuse}, InFlight: 1, unchanged: map[risk.ListingID]bool{}}
	if _, err := run.Undo(ctx, plan, r.IsAbuse); err != nil {
		return nil, err
	}
	if err := stream.CloseSend(); err != nil {
		return nil, err
	}
	totals, err := stream.Recv()
	return &finishedPreview{run, totals}, err
}

// applyPreview removes the reports from the plan that the undo would not change.
func (c *changeCollector) applyPreview(preview *finishedPreview) {
	p, totals := &c.plan, preview.totals
	p.IsEstimate, p.Refusals, p.Silenced = false, preview.run.result.Refusals, int(totals.Silenced)
	p.Precision, p.PrecisionAfter = 0, 0
	if totals.Precision != totals.PrecisionAfter {
		p.Precision, p.PrecisionAfter = int(totals.Precision), int(totals.PrecisionAfter)
	}
	isRefused, isUnchanged := map[risk.ListingID]bool{}, preview.run.unchanged
	for _, refusal := range p.Refusals {
		isRefused[refusal.Listing] = true
	}
	hasExpired := map[risk.ListingID]bool{}
	codeOfSkipped := map[risk.ListingID]uint16{}
	for _, report := range c.reports {
		if !isRefused[report.id] && !isUnchanged[report.id] {
			continue
		}
		codeOfSkipped[report.id], hasExpired[report.id] = report.code, report.endedBy == "time"
		if report.id.Leaf >= p.From && report.isWithdrawn() {
			p.AlreadyWithdrawn--
		}
	}
	p.Refusals = slices.DeleteFunc(p.Refusals, func(refusal UndoRefusal) bool {
		isExpired := refusal.Reason == risk.Ended && hasExpired[refusal.Listing]
		if isExpired {
			p.UnchangedByReason["time"]++
		}
		return isExpired
	})
	withoutSkipped := func(ids []risk.ListingID, counts CodeCount) []risk.ListingID {
		return slices.DeleteFunc(ids, func(id risk.ListingID) bool {
			code, isSkipped := codeOfSkipped[id]
			if isSkipped && counts != nil {
				counts.subtract(code)
			}
			if isUnchanged[id] && counts != nil {
				p.AlreadyUndone++
			}
			return isSkipped
		})
	}
	p.toEnd = withoutSkipped(p.toEnd, p.NewListings)
	p.toRestore = withoutSkipped(p.toRestore, p.RevisedListings)
	p.toReinstate = withoutSkipped(p.toReinstate, p.LiftedListings)
	p.endedEarlier = withoutSkipped(p.endedEarlier, nil)
}

func (c CodeCount) subtract(code uint16) {
	if c[code]--; c[code] == 0 {
		delete(c, code)
	}
}
