package inbox

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

const maxEntriesPerResponse = 1_000

var entryStates = []string{StateNew, StateClaimed, StateDone}

func (k *Keeper) ListInbox(ctx context.Context, req *apiv1.ListInboxRequest) (*apiv1.ListInboxResponse, error) {
	if err := validateStates(req.States); err != nil {
		return nil, err
	}
	k.shared.Refresh(ctx)
	limit := int(min(req.Limit, maxEntriesPerResponse))
	if limit == 0 {
		limit = maxEntriesPerResponse
	}
	response := &apiv1.ListInboxResponse{}
	response.Entries, response.More = k.After(k.positionOf(req.After), limit, req.States)
	tag := k.cursorTag()
	for i, e := range response.Entries {
		response.Entries[i] = withCursorTag(e, tag)
	}
	return response, nil
}

func validateStates(states []string) error {
	for _, state := range states {
		if !slices.Contains(entryStates, state) {
			return rpcerror.Errorf(problem.Invalid, "state: %q must be new, taken or done", state)
		}
	}
	return nil
}

func (k *Keeper) WatchInbox(req *apiv1.ListInboxRequest, stream grpc.ServerStreamingServer[apiv1.InboxEntry]) error {
	if err := validateStates(req.States); err != nil {
		return err
	}
	lastSent := k.positionOf(req.After)
	read := func(after uint64) ([]*apiv1.InboxEntry, bool, error) {
		entries, hasMore := k.After(after, maxEntriesPerResponse, req.States)
		return entries, hasMore, nil
	}
	send := func(e *apiv1.InboxEntry) error {
		lastSent = e.Cursor
		return stream.Send(withCursorTag(e, k.cursorTag()))
	}
	err := loop.Watch(stream.Context(), k.Closing, func() (<-chan struct{}, error) {
		changed := k.Changed()
		return changed, loop.Items(lastSent, (*apiv1.InboxEntry).GetCursor, read, send)
	})
	if errors.Is(err, loop.ErrClosing) {
		return rpcerror.Errorf(problem.NotNow, "this node is shutting down; reconnect and resume from the last cursor")
	}
	return err
}

func (k *Keeper) HandleEntry(ctx context.Context, req *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	if err := validateStates([]string{req.State}); err != nil {
		return nil, err
	}
	if len(req.By) > risk.MaxNameBytes {
		return nil, rpcerror.Errorf(problem.Invalid, "by: the name is %d bytes long; the limit is %d", len(req.By), risk.MaxNameBytes)
	}
	req.By = mask.Text(req.By)
	if err := validateResult(req); err != nil {
		return nil, err
	}
	k.shared.Refresh(ctx)
	if previous := k.Get(req.Id); req.State == StateDone && partner.WaitsForAnswer(previous) && previous.State != StateDone {
		return nil, rpcerror.Errorf(problem.WrongState, "id: %s is waiting for your response; to close this entry, respond with risknet hold or risknet warning, or in the console", previous.Partner)
	}
	if previous := k.Get(req.Id); req.State == StateDone && escrow.WaitsForDecision(previous) && previous.State != StateDone {
		return nil, rpcerror.Errorf(problem.WrongState, "id: the orders in escrow are waiting for your decision; to close this entry, use risknet escrow decide")
	}
	if previous := k.Get(req.Id); req.State == StateDone && previous.AwaitsComplaintResponse() && previous.State != StateDone {
		return nil, rpcerror.Errorf(problem.WrongState, "id: the complaint is waiting for your response; to close this entry, respond with risknet complaint, or in the console")
	}
	if link := k.Get(req.Id).GetMerchantLink(); req.State == StateDone && link.WaitsForDecision() {
		return nil, rpcerror.Errorf(problem.WrongState, "id: only a decision closes this entry; use risknet link or the console to decide")
	}
	e, err := k.HandleRequest(req)
	// A ColleagueConflictError means that another person has already taken or closed the entry.
	if conflict, isConflict := errors.AsType[*ColleagueConflictError](err); isConflict {
		return nil, rpcerror.From(conflict.withRemedy(), problem.Exists)
	}
	if errors.Is(err, ErrNoEntry) {
		return nil, rpcerror.From(err, problem.NotFound)
	}
	if err != nil {
		return nil, env.InternalError(err)
	}
	return withCursorTag(e, k.cursorTag()), nil
}

// validateResult validates req.Result and replaces it with its canonical name. Valid results are
// "confirmed", "wrong", and the handling results defined by the Payment & Clearing Association of
// China.
func validateResult(req *apiv1.HandleEntryRequest) error {
	if req.Result == "" {
		return nil
	}
	result, err := risk.ParseFindingResult(req.Result)
	isValid := result == risk.FoundCorrect || result == risk.FoundWrong ||
		slices.ContainsFunc(risk.HandlingResults(), func(r risk.CodeName) bool { return r.Code == uint16(result) })
	if err != nil || !isValid || req.State != StateDone {
		return rpcerror.Errorf(problem.Invalid, "result: %q must be confirmed, wrong or the number of a handling result (see risknet codes); a result also requires the state done", req.Result)
	}
	req.Result = result.String()
	return nil
}

// WatchSubjects registers the institution's merchants or other customers, given as tokens. The
// inbox gets an entry when one of them is blacklisted.
func (k *Keeper) WatchSubjects(ctx context.Context, req *apiv1.WatchSubjectsRequest) (*apiv1.WatchSubjectsResponse, error) {
	kind, err := risk.ParseKind(req.Kind)
	if err != nil && (req.Kind != "" || len(req.Tokens) > 0) {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	for i, t := range req.Tokens {
		if len(t.Token) != len(risk.Token{}) {
			return nil, rpcerror.Errorf(problem.Invalid, "tokens[%d]: a token must be 16 bytes long", i)
		}
	}
	for i, t := range req.Related {
		if len(t.Token) != len(risk.Token{}) || len(t.Subject) != len(t.Token) || risk.RelatedKind(kind) == 0 {
			return nil, rpcerror.Errorf(problem.Invalid, "related[%d]: must have two tokens of 16 bytes, for a watched account, company or agent", i)
		}
	}
	k.watchedSet.Refresh(ctx)
	n, err := k.watch(req, kind)
	if err != nil {
		return nil, err
	}
	return &apiv1.WatchSubjectsResponse{Watched: uint64(n)}, nil
}
