package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// silencePreviewTimeout bounds the preview, because wrong listings stay in force while it runs.
const silencePreviewTimeout = 15 * time.Second

// CountSilenced returns how many of the reporter's other listings would no longer stop payments after a
// correction, because it lowers the reporter's precision. It changes nothing. The error is
// [errors.ErrUnsupported] if the node is too old to tell.
func (c *Client) CountSilenced(ctx context.Context, correction risk.Correction) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, silencePreviewTimeout)
	defer cancel()
	var totals *apiv1.PreviewUndoResponse
	isOlderNode := false
	_, err := c.attempt(ctx, !c.pinned, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		totals, err = previewCorrection(ctx, conn, correction)
		code := status.Code(err)
		isOlderNode = code == codes.Unimplemented || code == codes.InvalidArgument // it rejects unknown fields
		return err
	})
	if isOlderNode {
		return 0, errors.ErrUnsupported
	}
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
