package registry

import (
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/silenced"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// PreviewUndo answers each undo command with the outcomes that it would have, and then sends the
// effect on the reporter's other listings. It changes nothing.
func (s *Service) PreviewUndo(stream grpc.BidiStreamingServer[apiv1.PreviewUndoRequest, apiv1.PreviewUndoResponse]) error {
	if err := s.authorizeExport(stream.Context()); err != nil {
		return err
	}
	preview := &risk.UndoPreview{}
	for {
		req, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return s.sendUndoTotals(stream, preview)
		}
		if err != nil {
			return err
		}
		if err := s.awaitSize(stream.Context(), req.To); err != nil {
			return err
		}
		outcomes, err := s.previewCommand(preview, req)
		if err != nil {
			return err
		}
		if err := stream.Send(&apiv1.PreviewUndoResponse{Outcomes: wire.Outcomes(outcomes, 0)}); err != nil {
			return err
		}
	}
}

func (s *Service) previewCommand(preview *risk.UndoPreview, req *apiv1.PreviewUndoRequest) ([]risk.Outcome, error) {
	undo, err := parseUndo(req)
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if req.LiftReason != "" || req.ComplaintAct != "" {
		return nil, s.previewCorrection(preview, req, &risk.Correction{Reporter: undo.Reporter, Listings: undo.Listings})
	}
	network, err := s.store.Network()
	if err != nil {
		return nil, env.InternalError(err)
	}
	author := undo.Reporter
	if req.ByHub && network != nil {
		author = network.Hub
	}
	outcomes, err := s.store.PreviewUndo(preview, author, undo, s.networkTime())
	return outcomes, previewError(err)
}

func (s *Service) previewCorrection(preview *risk.UndoPreview, req *apiv1.PreviewUndoRequest, correction *risk.Correction) (err error) {
	if req.LiftReason != "" {
		correction.Reason, err = risk.ParseLiftReason(req.LiftReason)
	} else {
		correction.Act, err = risk.ParseComplaintAct(req.ComplaintAct)
	}
	if err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	return previewError(s.store.PreviewCorrection(preview, correction, s.networkTime()))
}

func previewError(err error) error {
	if refusal, isRefusal := errors.AsType[*risk.Error](err); isRefusal {
		return rpcerror.From(refusal, problem.WrongState)
	}
	if err != nil {
		return env.InternalError(err)
	}
	return nil
}

func parseUndo(req *apiv1.PreviewUndoRequest) (undo *risk.Undo, err error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, err
	}
	if len(req.Listings) > risk.MaxItems {
		return nil, problem.Errorf("listings: too many for one command; send them in several requests")
	}
	undo = &risk.Undo{From: req.From, To: req.To, IsAbuse: req.Abuse, Listings: make([]risk.ListingID, len(req.Listings))}
	if undo.Reporter, err = env.ParseReporter(req.Reporter); err != nil {
		return nil, err
	}
	for i, id := range req.Listings {
		if undo.Listings[i], err = risk.ParseItemID(id); err != nil {
			return nil, err
		}
	}
	return undo, nil
}

func (s *Service) sendUndoTotals(stream grpc.BidiStreamingServer[apiv1.PreviewUndoRequest, apiv1.PreviewUndoResponse], preview *risk.UndoPreview) error {
	view, loss := s.checker.Load(), silenced.Loss{Undo: preview}
	loss.Before, loss.After = preview.Reputations()
	count, err := loss.Count(stream.Context(), s.store.Reader(), view, s.networkTime())
	if err != nil {
		return env.InternalError(err)
	}
	return stream.Send(&apiv1.PreviewUndoResponse{
		Precision:      uint32(view.Policy().Precision(loss.Before)),
		PrecisionAfter: uint32(view.Policy().Precision(loss.After)),
		Silenced:       count,
	})
}
