package client

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// silencePreviewTimeout bounds the preview, because wrong listings stay in force while it runs.
const silencePreviewTimeout = 15 * time.Second

// CountSilenced returns how many of the reporter's other listings would no longer stop payments after a
// correction, because it lowers the reporter's precision. It changes nothing.
func (c *Client) CountSilenced(ctx context.Context, correction risk.Correction) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, silencePreviewTimeout)
	defer cancel()
	var totals *apiv1.PreviewUndoResponse
	_, err := c.attempt(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		totals, err = previewCorrection(ctx, conn, correction)
		return err
	})
	return int(totals.GetSilenced()), err
}

func previewCorrection(ctx context.Context, conn grpc.ClientConnInterface, correction risk.Correction) (*apiv1.PreviewUndoResponse, error) {
	stream, err := apiv1.NewRegistryClient(conn).PreviewUndo(ctx)
	if err != nil {
		return nil, err
	}
	for batch := range slices.Chunk(correction.Listings, risk.MaxItems) {
		request := &apiv1.PreviewUndoRequest{Reporter: correction.Reporter.String()}
		if correction.Reason != 0 {
			request.LiftReason = correction.Reason.String()
		} else {
			request.ComplaintAct = correction.Act.String()
		}
		for _, id := range batch {
			request.Listings = append(request.Listings, id.String())
		}
		if err := stream.Send(request); err != nil && !isEOF(err) { // after EOF, Recv returns the cause
			return nil, err
		}
		if _, err := stream.Recv(); err != nil {
			return nil, err
		}
	}
	if err := stream.CloseSend(); err != nil {
		return nil, err
	}
	return stream.Recv()
}
