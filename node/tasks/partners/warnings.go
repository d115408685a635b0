package partners

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/tasks/messages"
)

// SendWarning warns a partner about orders that look fraudulent. The warning API is used by the
// institution's staff and programs.
func (s *Service) SendWarning(ctx context.Context, req *apiv1.SendWarningRequest) (*apiv1.OrderWarning, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	if err := cmp.Or(s.validatePartner(req.Partner), s.requireLiveInstitution(), validateOrders(req.Orders...), validateRiskType(req.Code)); err != nil {
		return nil, err
	}
	warningID, note := newThreadID(), req.Words
	m := &apiv1.PartnerMessage{About: warningID, From: s.Institution(), To: req.Partner, What: partner.Warn, Orders: req.Orders, Code: req.Code, Words: note}
	s.copyMessagesFromOwnNodes(ctx)
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	maskFreeText(m)
	for _, t := range s.messageStore.ThreadsAfter(0, s.Institution(), func(first *apiv1.PartnerMessage) bool {
		hasSameNote := first.Words == m.Words
		return first.What == partner.Warn && first.From == m.From && first.To == m.To && first.Code == m.Code && hasSameNote && slices.Equal(first.Orders, m.Orders)
	}) {
		if w := s.viewWarning(t); w.EndedAtMs == 0 { // a retry by a client that got no response
			return w, nil
		}
	}
	s.setTime(m, nil)
	if err := s.signAndStore(m); err != nil {
		return nil, err
	}
	return s.viewWarning(s.messageStore.Thread(warningID, s.Institution())), nil
}

func (s *Service) AnswerWarning(ctx context.Context, req *apiv1.AnswerWarningRequest) (*apiv1.OrderWarning, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	s.copyMessagesFromOwnNodes(ctx) // a colleague may have answered at another node
	if err := s.answerWarning(req); err != nil {
		return nil, err
	}
	s.copyMessagesFromOwnNodes(ctx) // a colleague may also have answered at the same moment
	w := s.viewWarning(s.messageStore.Thread(req.Id, s.Institution()))
	if req.Answer != partner.Seen && w.State != req.Answer {
		return nil, rpcerror.Errorf(problem.WrongState, "id: a colleague has just closed the warning as %s", partner.StateLabel(w.State))
	}
	return w, nil
}

func (s *Service) answerWarning(req *apiv1.AnswerWarningRequest) error {
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	t := s.messageStore.Thread(req.Id, s.Institution())
	w := partner.WarningOf(t.Messages, s.Now().UnixMilli())
	if w == nil {
		return warningNotFoundError(req.Id)
	}
	warningID, note := req.Id, req.Words
	m := &apiv1.PartnerMessage{About: warningID, From: s.Institution(), To: w.Sender, What: req.Answer, Code: req.Result, Words: note}
	if repeatsLast(t.Messages, m) {
		return nil
	}
	s.setTime(m, t.Messages)
	if err := w.Apply(m); err != nil {
		return rpcerror.From(err, problem.Invalid)
	}
	return s.signAndStore(m)
}

// viewWarning returns a warning as this institution sees it.
func (s *Service) viewWarning(t messages.Thread) *apiv1.OrderWarning {
	w := partner.WarningOf(t.Messages, s.Now().UnixMilli()).ViewFor(s.Institution())
	w.Cursor, w.Delivered = s.cursorFor(t.Cursor), !t.Waiting
	if delayReason := s.deliveryDelayReason(w.Id, w.Partner, t); delayReason != nil {
		// The field Waits explains why the partner has not received the last message yet.
		w.Waits, w.WaitsInChinese = delayReason.Error(), problem.Chinese(delayReason)
	}
	if t.Waiting && !w.Received && w.State == partner.Delivered {
		w.State = partner.Sent
	}
	return w
}

func (s *Service) ListWarnings(ctx context.Context, req *apiv1.ListWarningsRequest) (*apiv1.ListWarningsResponse, error) {
	if err := cmp.Or(wire.KnownFieldsOnly(req), validateDirection(req.Direction), validateStates(req.States, partner.WarningStates)); err != nil {
		return nil, withInvalidArgument(err)
	}
	response := &apiv1.ListWarningsResponse{}
	return response, s.waitFor(ctx, req.WaitMs, func() bool {
		response.Warnings, response.More = nil, false
		for _, t := range s.threadsFromCursor(req.After, req.NewestFirst, func(first *apiv1.PartnerMessage) bool {
			warningID := first.About
			return first.What == partner.Warn && (req.Id == "" || warningID == req.Id) && matchesPartner(first, s.Institution(), req.Partner, req.Direction)
		}) {
			w := s.viewWarning(t)
			if len(req.States) > 0 && !slices.Contains(req.States, w.State) {
				continue
			}
			if response.More = len(response.Warnings) == responseLimit(req.Limit); response.More {
				break
			}
			response.Warnings = append(response.Warnings, w)
		}
		return len(response.Warnings) > 0 || req.NewestFirst
	})
}

func (s *Service) WatchWarnings(req *apiv1.ListWarningsRequest, stream grpc.ServerStreamingServer[apiv1.OrderWarning]) error {
	req.WaitMs, req.NewestFirst = uint32(MaxWait.Milliseconds()), false
	waitForPage := func(after uint64) ([]*apiv1.OrderWarning, bool, error) {
		req.After = after
		page, err := s.ListWarnings(stream.Context(), req)
		return page.GetWarnings(), true, err // a watch has no last page
	}
	return loop.Items(req.After, (*apiv1.OrderWarning).GetCursor, waitForPage, stream.Send)
}

// waitFor calls find immediately and again after each change, until find returns true or waitMS
// milliseconds have passed.
func (s *Service) waitFor(ctx context.Context, waitMS uint32, find func() (found bool)) error {
	waitCtx, cancel := context.WithTimeout(ctx, min(time.Duration(waitMS)*time.Millisecond, MaxWait))
	defer cancel()
	err := loop.Watch(waitCtx, s.Closing, func() (<-chan struct{}, error) {
		changed := s.messageStore.Changed()
		if find() || waitMS == 0 {
			return nil, nil
		}
		return changed, nil
	})
	switch {
	case errors.Is(err, loop.ErrClosing):
		return rpcerror.Errorf(problem.NotNow, "this node is shutting down; resume after the last cursor")
	case err != nil && ctx.Err() != nil:
		return status.FromContextError(ctx.Err()).Err()
	}
	return nil
}
