package partners

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk/mask"
)

// AskHold asks a partner to hold (not yet pay out) the money for a purchase order. The hold API is
// used by the institution's staff and its settlement system.
func (s *Service) AskHold(ctx context.Context, req *apiv1.AskHoldRequest) (*apiv1.Hold, error) {
	response, err := s.AskHolds(ctx, &apiv1.AskHoldsRequest{Holds: []*apiv1.AskHoldRequest{req}})
	if err != nil {
		return nil, err
	}
	return response.Holds[0], nil
}

// parseHoldRequest validates a request for a hold, and returns its message.
func (s *Service) parseHoldRequest(ctx context.Context, req *apiv1.AskHoldRequest) (m *apiv1.PartnerMessage, err error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if err := cmp.Or(s.validatePartner(req.Partner), s.requireLiveInstitution(), validateOrders(req.Order), validateRiskType(req.Code)); err != nil {
		return nil, err
	}
	m = partner.NewHoldRequest(req)
	m.From, m.Words = s.Institution(), mask.Identifiers(m.Words, req.Merchant)
	maskFreeText(m) // before any comparison, because stored messages are masked
	m.MerchantTokens, err = s.requestedMerchant(ctx, req)
	return m, err
}

func (s *Service) ChangeHold(ctx context.Context, req *apiv1.ChangeHoldRequest) (*apiv1.Hold, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if req.Change != partner.Withdraw && req.Change != partner.Extend {
		return nil, rpcerror.Errorf(problem.Invalid, "change: %q must be withdraw or extend", req.Change)
	}
	return s.addToHold(ctx, req.Id, 0, &apiv1.PartnerMessage{What: req.Change, Reference: req.Reference, UntilMs: req.UntilMs})
}

func (s *Service) AnswerHold(ctx context.Context, req *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if !slices.Contains([]string{partner.Allow, partner.Held, partner.Refused, partner.Released, partner.Returned}, req.Answer) {
		return nil, rpcerror.Errorf(problem.Invalid, "answer: %q must be allow, held, refused, released or returned", req.Answer)
	}
	// The field Said counts the messages about the hold that the caller has seen.
	return s.addToHold(ctx, req.Id, req.Said, &apiv1.PartnerMessage{What: req.Answer, Amount: req.Amount, PaidBy: req.PaidBy, OrderAmount: req.OrderAmount, UntilMs: req.UntilMs, Reason: req.Reason, Words: req.Words})
}

// addToHold adds a message to a known hold. seenMessages is the number of messages about the hold
// that the caller has seen. If the hold now has more messages, the caller's view is outdated and
// addToHold refuses the new message. A seenMessages of zero disables this check.
func (s *Service) addToHold(ctx context.Context, id string, seenMessages uint32, m *apiv1.PartnerMessage) (*apiv1.Hold, error) {
	s.copyMessagesFromOwnNodes(ctx) // a colleague may have answered at another node
	if h, err := s.addUnlessRepeated(ctx, id, seenMessages, m); h != nil || err != nil {
		return h, err
	}
	s.copyMessagesFromOwnNodes(ctx) // a colleague may also have answered at the same moment
	encoded, err := m.MarshalVT()
	if err != nil {
		return nil, env.InternalError(err)
	}
	t := s.messageStore.Thread(id, s.Institution())
	if err := partner.ValidateEffect(t.Messages, encoded); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	return s.viewHold(t), nil
}

// addUnlessRepeated adds a message to a hold, and returns nil, nil on success. If the message
// repeats an earlier one, it adds nothing and returns the hold.
func (s *Service) addUnlessRepeated(ctx context.Context, id string, seenMessages uint32, message *apiv1.PartnerMessage) (*apiv1.Hold, error) {
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	t := s.messageStore.Thread(id, s.Institution())
	hold := partner.HoldOf(t.Messages, s.Now().UnixMilli())
	editorErr := s.RequireEditor(s.Caller(ctx))
	if lacksTask(hold, message, editorErr == nil) && s.isSiblingDown() {
		return nil, errMayBeOutdated
	}
	if hold == nil {
		return nil, holdNotFoundError(id)
	}
	s.addressMessage(ctx, message, hold)
	if err := s.normalizePayer(message, hold); err != nil {
		return nil, err
	}
	s.setTime(message, t.Messages)
	if message.What == partner.Held && message.UntilMs == 0 {
		message.UntilMs = hold.DefaultEnd(message.AtMs)
		if editorErr == nil && hold.NextTask() == partner.ToExtend && message.Amount != hold.Held {
			message.UntilMs = hold.HeldUntilMs // a correction leaves the extension to the settlement system
		}
	}
	// A return to the payer is late if the hold has already ended in the merchant's favor.
	message.Late = message.What == partner.Returned && partner.WentToMerchant(&hold.Hold)
	maskFreeText(message) // before any comparison, because stored messages are masked
	if message.What == partner.Held && editorErr != nil {
		if isOvertaken(hold, t.Messages, message) {
			return s.viewHold(t), nil
		}
		if hold.IsReduced { // an approved extension changes only the end time
			message.Amount = hold.Held
		}
	}
	if isRepeated(hold, t.Messages, message) {
		return s.viewHold(t), nil
	}
	if seenMessages != 0 && int(seenMessages) != len(t.Messages) {
		state := hold.State
		if state == partner.Asked && hold.AllowedBy != "" {
			state = "allowed"
		}
		return nil, rpcerror.Errorf(problem.WrongState, "id: a colleague or %s has just changed the hold; its state is now %s, so review it again", s.viewHold(t).Partner, partner.StateLabel(state))
	}
	isDecision := hold.IsDecision(message) // before the validation applies the message
	if err := s.validateHoldMessage(hold, message, len(t.Messages)); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	// This comes last, so that a program whose answer is merely late is not told to become an editor.
	if isDecision && editorErr != nil {
		return nil, rpcerror.WrongCertificate(editorErr)
	}
	return nil, s.signAndStore(message)
}

var errMayBeOutdated = rpcerror.Errorf(problem.NotNow, "id: this node has no such task for the hold, and cannot reach another node of your institution that may have it; keep the funds, and retry later. A staff member can also decide at this node")

// lacksTask reports whether a message responds to a task that this node does not know. h is nil for an unknown hold.
func lacksTask(h *partner.HoldState, m *apiv1.PartnerMessage, isEditor bool) bool {
	switch {
	case m.What == partner.Released:
		return !isEditor && (h == nil || h.IsOpen() && h.IsDecision(m))
	case m.What != partner.Held:
		return false
	case h == nil:
		return true
	case h.State == partner.Asked || h.State == partner.Refused:
		return h.NextTask() != partner.ToHold
	}
	return h.IsOpen() && m.UntilMs > h.HeldUntilMs && h.NextTask() != partner.ToExtend
}

// isOvertaken reports whether a program's [partner.Held] message comes after an editor's reduction, or repeats an
// earlier amount. It must change nothing and get no error, because the program would release the funds.
func isOvertaken(h *partner.HoldState, list []partner.Message, m *apiv1.PartnerMessage) bool {
	if task := h.NextTask(); task == partner.ToHold || task == partner.ToExtend && m.UntilMs > h.HeldUntilMs {
		return false
	}
	return h.IsReduced && h.IsOpen() || slices.ContainsFunc(list, func(earlier partner.Message) bool {
		return earlier.What == partner.Held && earlier.Amount == m.Amount && (m.Amount != h.Held || h.State == partner.Returned)
	})
}

// addressMessage sets the hold id, sender and receiver of a message. For a refusal or permission,
// it also records the requested end time that is being refused or permitted.
//
// A permission is a person's approval of the hold. It is an internal note that the partner does not
// see, so it is addressed to this institution.
func (s *Service) addressMessage(ctx context.Context, m *apiv1.PartnerMessage, h *partner.HoldState) {
	m.About, m.From, m.To = h.Id, s.Institution(), h.Holder
	if h.Holder == s.Institution() {
		m.To = h.Asker
	}
	if m.What == partner.Refused {
		m.UntilMs = 0
		if h.WantsLonger() {
			m.UntilMs = h.WantedUntilMs
		}
	}
	if m.What == partner.Allow {
		m.To, m.By, m.UntilMs = s.Institution(), s.Caller(ctx).Name, h.RequestedEnd()
	}
}

// normalizePayer corrects the spelling of the payer's institution, and refuses an unknown name.
// Otherwise a typo would make the payer look like another institution's customer.
func (s *Service) normalizePayer(m *apiv1.PartnerMessage, h *partner.HoldState) error {
	if m.What != partner.Held || m.PaidBy == "" {
		return nil
	}
	names, err := s.partnerNames()
	if err != nil {
		return env.InternalError(err)
	}
	for _, name := range append(names, h.Asker, s.Institution()) {
		if strings.EqualFold(name, strings.TrimSpace(m.PaidBy)) {
			m.PaidBy = name
			return nil
		}
	}
	return rpcerror.Errorf(problem.Invalid, "paid_by: %q has no node in this network. If the payer is a customer of %s, specify %s; otherwise refuse the hold with the reason not_your_customer", m.PaidBy, h.Asker, h.Asker)
}

// validateHoldMessage refuses a message that is invalid in the hold's current state.
func (s *Service) validateHoldMessage(hold *partner.HoldState, message *apiv1.PartnerMessage, messageCount int) error {
	switch {
	case !partner.CanAddMessage(message, messageCount):
		return problem.WrongState.Errorf("id: this hold has reached the limit of %d messages; end it, and request a new one", partner.MaxMessages)
	case hold.State == partner.Refused && (message.What == partner.Allow || message.What == partner.Held):
		if newer := s.newerRequest(hold); newer != "" {
			return problem.WrongState.Errorf("id: %s has asked again about this order; answer that request: %s", hold.Asker, newer)
		}
	}
	if message.What == partner.Held {
		if err := cmp.Or(hold.ValidateHoldAllowed(message.AtMs, message.UntilMs), s.validateAutomaticHold(hold), s.validateHeldMoney(hold, message)); err != nil {
			return err
		}
	}
	if message.Late {
		if err := s.validateLateReturn(hold); err != nil {
			return err
		}
	}
	return hold.Apply(message)
}

// validateLateReturn validates a return of money to the payer after the hold h has ended. It
// returns an error if the same money is held or was returned under another request, because the
// money would then be counted twice.
func (s *Service) validateLateReturn(h *partner.HoldState) error {
	remaining := h.OrderAmount() - h.Held
	for _, other := range s.otherRequests(h) {
		if other.Partner != h.Asker || other.Held == 0 || partner.WentToMerchant(other) {
			continue
		}
		if remaining -= other.Held; remaining < 0 {
			return problem.WrongState.Errorf("id: the money for order %s is already held or was returned under another request; record the return only under request %s", h.Order, other.Id)
		}
	}
	return nil
}

// newerRequest returns the id of a newer open request about the same order, or an empty string.
func (s *Service) newerRequest(h *partner.HoldState) string {
	for _, t := range s.messageStore.ThreadsOfOrder(h.Order, s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && first.From == h.Asker && first.To == h.Holder && first.AtMs > h.AskedAtMs
	}) {
		if newer := partner.HoldOf(t.Messages, s.Now().UnixMilli()); newer.IsOpen() {
			return newer.Id
		}
	}
	return ""
}

// validateHeldMoney refuses to hold more than the order's remaining amount, or to hold money for a
// duplicate request. It also refuses to hold one order's money for two institutions, because the
// payer can be a customer of only one of them.
func (s *Service) validateHeldMoney(h *partner.HoldState, m *apiv1.PartnerMessage) error {
	heldAmount := int64(0)
	for _, other := range s.otherRequests(h) {
		if !partner.IsPaidBack(other) && other.State != partner.Held && other.State != partner.PartlyHeld {
			continue
		}
		if other.Partner != h.Asker {
			return problem.Errorf("paid_by: the money for order %s is already held for %s, whose customer you recorded as the payer; if that was wrong, release that hold first", h.Order, other.Partner)
		}
		if other.Currency != h.Currency {
			return problem.Errorf("currency: order %s was paid in %s according to an earlier hold, but this request is in %s; refuse the request", h.Order, other.Currency, h.Currency)
		}
		if !other.Withdrawn && other.EndedAtMs == 0 && other.Amount == h.Amount && other.Code == h.Code && other.Words == h.Words {
			return problem.WrongState.Errorf("id: money is already held under an identical request (%s); refuse this duplicate", other.Id)
		}
		heldAmount += other.Held
	}
	if heldAmount > 0 && m.Amount > m.OrderAmount-heldAmount {
		return problem.Errorf("amount: %s of order %s is already held under another request or was returned to the payer; hold no more than the remainder", partner.Amount(heldAmount, h.Currency), h.Order)
	}
	return nil
}

// otherRequests returns the other hold requests that h's holder has received for the same order.
func (s *Service) otherRequests(h *partner.HoldState) (list []*apiv1.Hold) {
	for _, t := range s.messageStore.ThreadsOfOrder(h.Order, s.Institution(), func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && first.To == h.Holder && first.About != h.Id
	}) {
		list = append(list, s.viewHold(t))
	}
	return list
}

// isRepeated reports whether m repeats an earlier message that is still in effect. That happens
// when a client retries because it got no response.
func isRepeated(h *partner.HoldState, list []partner.Message, m *apiv1.PartnerMessage) bool {
	switch m.What {
	case partner.Allow:
		return h.IsFullyAllowed()
	case partner.Extend:
		return h.WantsLonger() && repeatsLast(list, m)
	case partner.Withdraw:
		return h.Withdrawn
	case partner.Held:
		return h.IsOpen() && m.Amount == h.Held && m.UntilMs == h.HeldUntilMs && repeatsLast(list, m)
	}
	return !h.WantsLonger() && repeatsLast(list, m)
}

// repeatsLast reports whether a message repeats the last message of the same sender. An empty
// m.Words matches any text.
func repeatsLast(list []partner.Message, m *apiv1.PartnerMessage) bool {
	for _, previous := range slices.Backward(list) {
		if previous.From != m.From {
			continue
		}
		return previous.What == m.What && previous.Amount == m.Amount && previous.Reason == m.Reason && isSameReference(previous.PartnerMessage, m) && previous.Code == m.Code && previous.PaidBy == m.PaidBy && previous.OrderAmount == m.OrderAmount && (m.Words == "" || previous.Words == m.Words) &&
			(m.What != partner.Extend || previous.UntilMs == m.UntilMs)
	}
	return false
}

func (s *Service) findHold(id string) (*apiv1.Hold, error) {
	t := s.messageStore.Thread(id, s.Institution())
	if partner.HoldOf(t.Messages, 0) == nil {
		return nil, holdNotFoundError(id)
	}
	return s.viewHold(t), nil
}

// viewHold returns a hold as this institution sees it.
func (s *Service) viewHold(t messages.Thread) *apiv1.Hold {
	h := partner.HoldOf(t.Messages, s.Now().UnixMilli()).ViewFor(s.Institution())
	h.Cursor, h.Delivered, h.Said = s.cursorFor(t.Cursor), !t.Waiting, uint32(len(t.Messages))
	if h.Received && h.Group != "" && h.Held == 0 && s.wasHeldBefore(t.Messages[0].PartnerMessage) {
		h.Group = "" // a repeated hold on an order must be answered separately from its group
	}
	if reason := s.deliveryDelayReason(h.Id, h.Partner, t); reason != nil {
		h.Waits, h.WaitsInChinese = reason.Error(), problem.Chinese(reason)
	}
	return h
}

const (
	maxPerResponse = 1_000
	// MaxWait is the maximum time that a call waits for a new message.
	MaxWait = 30 * time.Second
)

// responseLimit returns the maximum number of holds or warnings in a response. limit is the number that
// the caller asked for, or zero.
func responseLimit(limit uint32) int {
	if limit == 0 {
		return maxPerResponse
	}
	return int(min(limit, maxPerResponse))
}

func validateDirection(direction string) error {
	if direction != "" && direction != "sent" && direction != "received" {
		return problem.Errorf("direction: %q must be sent or received", direction)
	}
	return nil
}

func validateStates(states, validStates []string) error {
	for _, state := range states {
		if !slices.Contains(validStates, state) {
			return problem.Errorf("states: %q must be one of %s", state, strings.Join(validStates, ", "))
		}
	}
	return nil
}

func (s *Service) ListHolds(ctx context.Context, req *apiv1.ListHoldsRequest) (*apiv1.ListHoldsResponse, error) {
	if err := cmp.Or(wire.KnownFieldsOnly(req), validateDirection(req.Direction), validateStates(req.States, partner.HoldStates)); err != nil {
		return nil, withInvalidArgument(err)
	}
	var response *apiv1.ListHoldsResponse
	var complaintHoldIDs map[string]bool
	if req.Complaint != "" {
		var err error
		if complaintHoldIDs, err = s.holdIDsOfComplaint(ctx, req.Complaint); err != nil {
			return nil, err
		}
	}
	err := s.waitFor(ctx, req.WaitMs, func() bool {
		response = s.listHolds(req, complaintHoldIDs)
		return len(response.Holds) > 0 || req.NewestFirst
	})
	return response, err
}

// listHolds returns the holds that match a request. If the request filters by complaint,
// complaintHoldIDs contains the ids of the holds that the complaint affects.
func (s *Service) listHolds(req *apiv1.ListHoldsRequest, complaintHoldIDs map[string]bool) *apiv1.ListHoldsResponse {
	ownName, limit := s.Institution(), responseLimit(req.Limit)
	response := &apiv1.ListHoldsResponse{}
	for _, t := range s.threadsFromCursor(req.After, req.NewestFirst, func(first *apiv1.PartnerMessage) bool {
		return first.What == partner.Ask && (req.Id == "" || first.About == req.Id) && (req.Order == "" || first.Orders[0] == req.Order) && matchesPartner(first, ownName, req.Partner, req.Direction) &&
			(req.Group == "" || first.Group != "") && (req.Complaint == "" || complaintHoldIDs[first.About])
	}) {
		h := s.viewHold(t)
		if len(req.States) > 0 && !slices.Contains(req.States, h.State) || req.ToDo && h.ToDo == "" || req.Group != "" && h.Group != req.Group {
			continue
		}
		if len(response.Holds) == limit {
			response.More = true
			break
		}
		response.Holds = append(response.Holds, h)
	}
	return response
}

// threadsFromCursor returns the threads that changed after cursor. A thread consists of all messages about
// one hold or warning. If newestFirst is set, it instead returns the threads that changed before
// cursor, newest first.
func (s *Service) threadsFromCursor(cursor uint64, newestFirst bool, isWanted func(first *apiv1.PartnerMessage) bool) []messages.Thread {
	position := s.positionOf(cursor)
	if !newestFirst {
		return s.messageStore.ThreadsAfter(position, s.Institution(), isWanted)
	}
	list := slices.DeleteFunc(s.messageStore.ThreadsAfter(0, s.Institution(), isWanted), func(t messages.Thread) bool { return position != 0 && t.Cursor >= position })
	slices.Reverse(list)
	return list
}

// matchesPartner reports whether a thread's first message was exchanged with partner in the given
// direction. An empty partner or direction matches any. ownName is the name of this institution.
func matchesPartner(first *apiv1.PartnerMessage, ownName, partner, direction string) bool {
	partnerName, isReceived := first.To, first.To == ownName
	if isReceived {
		partnerName = first.From
	}
	return (partner == "" || partner == partnerName) && (direction == "" || (direction == "received") == isReceived)
}

func (s *Service) WatchHolds(req *apiv1.ListHoldsRequest, stream grpc.ServerStreamingServer[apiv1.Hold]) error {
	req.WaitMs, req.NewestFirst = uint32(MaxWait.Milliseconds()), false
	waitForPage := func(after uint64) ([]*apiv1.Hold, bool, error) {
		req.After = after
		page, err := s.ListHolds(stream.Context(), req)
		return page.GetHolds(), true, err // a watch has no last page
	}
	return loop.Items(req.After, (*apiv1.Hold).GetCursor, waitForPage, stream.Send)
}

func (s *Service) GetHoldNotice(_ context.Context, req *apiv1.GetHoldNoticeRequest) (*apiv1.HoldNotice, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	if req.Language != "" && req.Language != "en" && req.Language != "zh" {
		return nil, withInvalidArgument(problem.Errorf("language: %q must be zh or en", req.Language))
	}
	h := partner.HoldOf(s.messageStore.Thread(req.Id, s.Institution()).Messages, s.Now().UnixMilli())
	if h == nil {
		return nil, holdNotFoundError(req.Id)
	}
	text, err := partner.Notice(h, s.Institution(), req.Contact, s.Now(), req.Language == "zh")
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	return &apiv1.HoldNotice{Text: text}, nil
}

// withInvalidArgument adds the status code InvalidArgument to an error that has no code.
func withInvalidArgument(err error) error {
	if _, ok := status.FromError(err); ok {
		return err
	}
	return rpcerror.From(err, problem.Invalid)
}
