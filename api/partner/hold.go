package partner

import (
	"bytes"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// HoldState is the state of a hold, under which the merchant's institution withholds the money for
// a purchase order. It is computed from the hold's messages and the current time.
//
// A police or court order can extend a hold. The state of the extension is in Hold.Longer. It is
// [Asked], [Granted] or [Refused], or empty if no extension was requested.
type HoldState struct {
	apiv1.Hold
	// Asker is the institution that wants the money held. Holder is the institution that has the
	// money.
	Asker, Holder string
	// IsReduced means that the holder has lowered or shortened the hold after placing it.
	IsReduced bool

	termsBeforeExtension  terms  // restored if the extension is refused
	refusedTerms          terms  // the terms of the last refused extension
	latestEnd             int64  // latest end time that the holder may still choose
	autoApprovedHours     uint32 // hours approved without a person's review; 0 means none
	orderAmount           int64  // whole amount of the order; 0 until money is held
	isAllowedAfterRefusal bool   // a person has allowed the hold or extension after a refusal
}

// terms records a hold's police or court order, its approver and its end time.
type terms struct {
	reference, allowedBy string
	until                int64
}

// HoldOf computes the state of a hold at the time now from its sorted messages. It returns nil if
// the first message is not a request for a hold.
func HoldOf(messages []Message, now int64) *HoldState {
	if len(messages) == 0 || messages[0].What != Ask {
		return nil
	}
	request := messages[0]
	h := &HoldState{Asker: request.From, Holder: request.To}
	h.Id, h.State, h.Order, h.Amount, h.Currency = request.About, Asked, request.Orders[0], request.Amount, request.Currency
	h.Code, h.Words, h.Hours, h.Reference, h.WantedUntilMs = request.Code, request.Words, request.Hours, request.Reference, request.UntilMs
	h.AskedAtMs, h.AnswerByMs = request.AtMs, request.AtMs+AnswerWithin.Milliseconds()
	h.MerchantTokens, h.Group = request.MerchantTokens, request.group
	if h.Group == "" {
		h.Group = GroupOf(request.PartnerMessage)
	}
	for _, m := range messages[1:] {
		_ = h.Apply(m.PartnerMessage) // ignores messages that break the rules
	}
	h.advance(now)
	if h.State == Asked && h.Withdrawn {
		h.State = Lapsed
	}
	return h
}

// ValidateEffect returns an error if [HoldOf] ignores the encoded message for breaking a rule.
// messages must be sorted and contain the hold's full history, including the encoded message.
func ValidateEffect(messages []Message, encoded []byte) error {
	for i, m := range messages {
		if i > 0 && bytes.Equal(m.Encoded, encoded) {
			return HoldOf(messages[:i], m.AtMs).Apply(m.PartnerMessage)
		}
	}
	return nil
}

// IsOpen reports whether the money is held, or can still be held.
func (h *HoldState) IsOpen() bool { return h.State == Asked || h.isHeld() }

// OpenUntil returns the time at which the hold ends or lapses if there is no further message. It
// returns 0 if the hold has ended already.
func (h *HoldState) OpenUntil() int64 {
	switch {
	case h.isHeld():
		return h.HeldUntilMs
	case h.State == Asked, h.State == Refused && h.isAllowedAfterRefusal:
		return h.AnswerByMs
	}
	return 0
}

func (h *HoldState) isHeld() bool { return h.State == Held || h.State == PartlyHeld }

// ViewFor returns the hold from the point of view of institution, which must be the asker or the holder.
func (h *HoldState) ViewFor(institution string) *apiv1.Hold {
	view := &h.Hold
	view.Received, view.Partner, view.ToDo = h.Holder == institution, h.Holder, ""
	if view.Received {
		view.Partner, view.ToDo = h.Asker, h.NextTask()
		if h.State == Asked && h.autoApprovedHours != 0 {
			view.Hours = min(h.Hours, h.autoApprovedHours)
		}
		if view.ToDo == ToExtend && h.Longer == Refused {
			view.Reference, view.WantedUntilMs = h.refusedTerms.reference, h.refusedTerms.until
		}
	} else {
		view.AllowedBy = ""
	}
	return view
}

// NextTask returns what the holder's settlement system has to do: one of [ToLookUpOrder], [ToHold],
// [ToExtend] and [ToRelease]. It is empty if there is nothing to do.
func (h *HoldState) NextTask() string {
	switch {
	case h.State == Asked && h.AllowedBy != "":
		return ToHold
	case h.State == Refused && h.isAllowedAfterRefusal:
		return ToHold
	case h.State == Asked:
		return ToLookUpOrder
	case h.isHeld() && h.Withdrawn:
		return ToRelease
	case h.WantsLonger() && h.AllowedBy != "", h.isHeld() && h.isAllowedAfterRefusal:
		return ToExtend
	}
	return ""
}

// IsDecision reports whether a message is a person's decision. The other messages are a settlement system's
// responses to its tasks, and corrections that release no funds.
func (h *HoldState) IsDecision(m *apiv1.PartnerMessage) bool {
	switch m.What {
	case Held:
		return h.isReduction(m)
	case Refused:
		return h.isHeld() && h.NextTask() != ToExtend
	case Released:
		return h.NextTask() != ToRelease
	}
	return true
}

// isReduction reports whether a [Held] message lowers or shortens a hold that is already placed.
func (h *HoldState) isReduction(m *apiv1.PartnerMessage) bool {
	return h.isHeld() && (m.Amount < h.Held || m.UntilMs < h.HeldUntilMs)
}

// ValidateHoldAllowed returns an error unless the holder has permission to hold the money from now
// until the given time. The result is meaningful only at the holder, because the asker never sees
// the holder's approvals.
func (h *HoldState) ValidateHoldAllowed(now, until int64) error {
	if h.Withdrawn && !h.isHeld() {
		return h.wrongStateError(h.Holder)
	}
	if h.AllowedBy == "" && (!h.isHeld() || until > h.latestEnd) || h.isHeld() && h.Longer == Refused && until > h.latestEnd && !h.isAllowedAfterRefusal {
		return problem.WrongState.Errorf("id: this hold has not been approved, or was approved and then refused; do not hold the funds until a staff member approves it (risknet hold allow). To approve holds automatically, use risknet partner accept")
	}
	if h.isHeld() && h.autoApprovedHours != 0 && h.autoApprovedHours < h.Hours && until > h.HeldUntilMs {
		return problem.Errorf("until: a hold requested by %s lasts at most %d hours without manual approval; ask a staff member to approve a longer hold", h.Asker, h.autoApprovedHours)
	}
	if limit := now + int64(h.autoApprovedHours)*time.Hour.Milliseconds(); h.State == Asked && h.autoApprovedHours != 0 && until > limit {
		return problem.Errorf("until: a hold requested by %s lasts at most %d hours without manual approval; hold the funds until %s, or ask a staff member to approve a longer hold", h.Asker, h.autoApprovedHours, formatTime(limit))
	}
	return nil
}

// RequestedEnd returns the end time that a police or court order demands, even if the holder has
// refused it. It returns 0 if there is no such order.
func (h *HoldState) RequestedEnd() int64 {
	if h.isHeld() && h.Longer == Refused {
		return h.refusedTerms.until
	}
	return h.WantedUntilMs
}

// IsFullyAllowed reports whether the holder's institution has allowed everything that the asker wants.
func (h *HoldState) IsFullyAllowed() bool {
	return h.IsOpen() && h.AllowedBy != "" && (h.autoApprovedHours == 0 || h.autoApprovedHours >= h.Hours) && (!h.isHeld() || h.Longer != Refused || h.isAllowedAfterRefusal)
}

// WaitsForPerson reports whether the hold is waiting for a decision by the holder's staff.
func (h *HoldState) WaitsForPerson() bool {
	return h.AllowedBy == "" && (h.State == Asked || h.WantsLonger() && !h.Withdrawn)
}

// WantsLonger reports whether the asker has requested an extension and has no answer yet.
func (h *HoldState) WantsLonger() bool { return h.isHeld() && h.Longer == Asked }

// DefaultEnd returns the end time to use if the holder does not choose one. placedAt is when the
// hold is placed.
func (h *HoldState) DefaultEnd(placedAt int64) int64 {
	switch {
	case h.isHeld() && h.NextTask() != ToExtend: // a second Held message only corrects the first, so keep the end time
		return h.HeldUntilMs
	case h.isHeld() && h.Longer == Refused:
		return h.refusedTerms.until
	case h.autoApprovedHours != 0 && h.State == Asked:
		return min(h.latestPermittedEnd(placedAt), placedAt+int64(h.autoApprovedHours)*time.Hour.Milliseconds())
	}
	return h.latestPermittedEnd(placedAt)
}

// latestPermittedEnd returns the latest end that a hold can have if it is placed at the given time.
// It uses only facts that both institutions know, so that both compute the same end.
func (h *HoldState) latestPermittedEnd(placedAt int64) int64 {
	switch {
	case h.isHeld() && h.Longer == Refused && !h.Withdrawn: // the holder can still accept the extension
		return max(h.latestEnd, h.refusedTerms.until)
	case h.isHeld() && (!h.WantsLonger() || h.Withdrawn):
		return h.latestEnd
	case h.WantedUntilMs != 0:
		return h.WantedUntilMs
	}
	return placedAt + int64(h.Hours)*time.Hour.Milliseconds()
}

// advance changes the state if a deadline has passed.
func (h *HoldState) advance(now int64) {
	switch {
	case h.State == Asked && now >= h.AnswerByMs:
		h.State = Lapsed
		if !h.Withdrawn {
			h.EndedAtMs = h.AnswerByMs
		}
	case h.isHeld() && now >= h.HeldUntilMs:
		h.State, h.EndedAtMs = Expired, h.HeldUntilMs
	case h.State == Refused && now >= h.AnswerByMs:
		h.isAllowedAfterRefusal = false
	}
}

// Apply applies a message. If the message breaks the rules, Apply returns an error addressed to its
// sender, and ignores the message. Deadlines that have passed by the time of the message take
// effect either way.
//
// A withdrawal does not end a hold whose money is already held. The holder must then release the
// money.
func (h *HoldState) Apply(m *apiv1.PartnerMessage) error {
	h.advance(m.AtMs)
	switch m.What {
	case Withdraw, Extend:
		if m.From != h.Asker || m.To != h.Holder {
			return problem.Errorf("change: only %s can withdraw or extend the hold, because it requested the hold", h.Asker)
		}
	case Allow, Held, Refused, Released, Returned:
		if m.From != h.Holder || m.To != h.Asker && m.What != Allow {
			return problem.Errorf("answer: only %s can respond, because it has the funds", h.Holder)
		}
	default:
		return problem.Errorf("answer: %q is not a valid answer to a hold request", m.What)
	}
	if h.State == Lapsed {
		return h.wrongStateError(m.From)
	}
	switch m.What {
	case Withdraw:
		return h.recordWithdrawn(m)
	case Extend:
		return h.recordExtension(m)
	case Allow:
		return h.recordAllowed(m)
	case Held:
		return h.recordHeld(m)
	case Refused:
		return h.recordRefused(m)
	}
	return h.recordEnd(m)
}

func (h *HoldState) recordWithdrawn(m *apiv1.PartnerMessage) error {
	if !h.IsOpen() && !h.canReverseRefusal(m.AtMs) || h.Withdrawn {
		return h.wrongStateError(m.From)
	}
	h.isAllowedAfterRefusal = false
	h.Withdrawn, h.EndedAtMs = true, m.AtMs
	if h.isHeld() {
		h.EndedAtMs = 0 // the hold ends when the money is released
	}
	return nil
}

func (h *HoldState) recordExtension(m *apiv1.PartnerMessage) error {
	switch {
	case !h.isHeld():
		return h.wrongStateError(m.From)
	case h.Withdrawn:
		return problem.WrongState.Errorf("id: the hold was withdrawn; ask for a new one")
	case m.UntilMs <= h.HeldUntilMs:
		return problem.Errorf("until: the money is already held until %s; request a later end time", formatTime(h.HeldUntilMs))
	case h.Longer == Asked && m.UntilMs < h.WantedUntilMs:
		return problem.Errorf("until: your request for an extension until %s is still unanswered; you can request a later date or correct the reference", formatTime(h.WantedUntilMs))
	}
	if h.Longer != Asked {
		h.termsBeforeExtension = terms{h.Reference, h.AllowedBy, h.WantedUntilMs}
	}
	h.Reference, h.WantedUntilMs, h.AllowedBy, h.Longer, h.AnswerWords, h.isAllowedAfterRefusal = m.Reference, m.UntilMs, "", Asked, "", false
	return nil
}

func (h *HoldState) recordAllowed(m *apiv1.PartnerMessage) error {
	if !h.IsOpen() && !h.canReverseRefusal(m.AtMs) || h.isHeld() && h.Withdrawn {
		return h.wrongStateError(m.From)
	}
	if h.State == Refused && m.Hours != 0 {
		return problem.WrongState.Errorf("id: the hold was refused, so it now requires manual approval")
	}
	if h.isHeld() && m.UntilMs < h.RequestedEnd() { // the approval is for a superseded request
		return problem.WrongState.Errorf("id: the requesting institution now wants a later end time than the one you approved; review the hold again")
	}
	if h.State == Refused || h.isHeld() && h.Longer == Refused {
		h.AllowedBy, h.isAllowedAfterRefusal = "", true
	}
	if h.AllowedBy == "" || h.autoApprovedHours != 0 && m.Hours == 0 { // a person's permission replaces an automatic one
		h.AllowedBy, h.autoApprovedHours = m.By, m.Hours
	}
	return nil
}

func (h *HoldState) recordHeld(m *apiv1.PartnerMessage) error {
	latest := h.latestPermittedEnd(m.AtMs)
	switch {
	case !h.IsOpen() && (h.State != Refused || m.AtMs >= h.AnswerByMs):
		return h.wrongStateError(m.From)
	case m.PaidBy == "":
		return problem.Errorf("paid_by: is missing; specify the institution whose customer paid for the order")
	case m.OrderAmount <= 0:
		return problem.Errorf("order_amount: is missing; specify the amount that was paid for the order")
	case m.PaidBy != h.Asker:
		return problem.Errorf("paid_by: the order was paid by a customer of %q, but %s requested the hold; refuse the request with not_your_customer, or release any money already held", m.PaidBy, h.Asker)
	case m.Amount <= 0 || m.Amount > h.Amount || m.Amount > m.OrderAmount:
		return problem.Errorf("amount: %s must be more than 0 and must not exceed the requested amount (%s) or the order amount (%s)",
			Amount(m.Amount, h.Currency), Amount(h.Amount, h.Currency), Amount(m.OrderAmount, h.Currency))
	case m.UntilMs <= m.AtMs || m.UntilMs > latest:
		return problem.Errorf("until: the end time must be in the future and no later than %s", formatTime(latest))
	}
	h.IsReduced = h.IsReduced || h.isReduction(m)
	switch {
	case !h.isHeld():
		h.latestEnd = latest
	case h.Longer == Asked && m.UntilMs > h.HeldUntilMs && m.UntilMs < h.WantedUntilMs: // the holder grants an earlier, shorter request
		h.latestEnd, h.termsBeforeExtension.until, h.AllowedBy = max(h.latestEnd, m.UntilMs), m.UntilMs, "" // the newer request is still unanswered
	case (h.Longer == Asked || h.Longer == Refused) && m.UntilMs > h.HeldUntilMs:
		if h.Longer == Refused {
			h.Reference, h.WantedUntilMs = h.refusedTerms.reference, h.refusedTerms.until
		}
		h.Longer, h.latestEnd = Granted, latest
	}
	h.State, h.Held, h.HeldUntilMs, h.AnswerWords, h.Reason, h.isAllowedAfterRefusal, h.EndedAtMs = Held, m.Amount, m.UntilMs, m.Words, "", false, 0
	if h.orderAmount = m.OrderAmount; m.Amount < h.Amount {
		h.State = PartlyHeld
	}
	return nil
}

// canReverseRefusal reports whether the holder has refused the hold, but can still change its mind and
// hold the money.
func (h *HoldState) canReverseRefusal(now int64) bool {
	return h.State == Refused && !h.Withdrawn && now < h.AnswerByMs
}

func (h *HoldState) recordRefused(m *apiv1.PartnerMessage) error {
	if h.WantsLonger() && m.UntilMs != 0 && m.UntilMs < h.WantedUntilMs { // the refusal is for a superseded request
		return problem.WrongState.Errorf("id: the requesting institution now wants a later end time than the one you refused; review the hold again")
	}
	if h.WantsLonger() { // the hold continues with its old end time
		h.Longer, h.AnswerWords, h.refusedTerms = Refused, m.Words, terms{reference: h.Reference, until: h.WantedUntilMs}
		h.Reference, h.AllowedBy, h.WantedUntilMs = h.termsBeforeExtension.reference, h.termsBeforeExtension.allowedBy, h.termsBeforeExtension.until
		return nil
	}
	if h.isHeld() && h.isAllowedAfterRefusal { // the extension stays refused
		h.isAllowedAfterRefusal = false
		return nil
	}
	if h.State != Asked && !h.canReverseRefusal(m.AtMs) {
		return h.wrongStateError(m.From)
	}
	if !slices.Contains(Refusals, m.Reason) {
		return problem.Errorf("reason: %q must be one of %v", m.Reason, Refusals)
	}
	h.State, h.Reason, h.AnswerWords, h.EndedAtMs, h.isAllowedAfterRefusal, h.AllowedBy = Refused, m.Reason, m.Words, m.AtMs, false, ""
	return nil
}

func (h *HoldState) recordEnd(m *apiv1.PartnerMessage) error {
	switch {
	case m.What == Returned && m.Late && WentToMerchant(&h.Hold):
		h.recordLateReturn(m)
		return nil
	case m.What == Returned && h.State == Released && IsPaidBack(&h.Hold):
		return errRefunded
	case !h.isHeld():
		return h.wrongStateError(m.From)
	}
	if m.What == Released && !slices.Contains(Releases, m.Reason) {
		return problem.Errorf("reason: %q must be one of %v", m.Reason, Releases)
	}
	h.State, h.Reason, h.AnswerWords, h.EndedAtMs = m.What, m.Reason, m.Words, m.AtMs
	return nil
}

// wrongStateError returns the error for a message that is not valid in the hold's current state.
// The text is addressed to the message's sender.
func (h *HoldState) wrongStateError(sender string) error {
	isAsker := sender == h.Asker
	switch {
	case h.State == Asked && !h.Withdrawn && isAsker:
		return problem.WrongState.Errorf("id: %s has not responded yet; to change the request, withdraw it and send a new one", h.Holder)
	case h.State == Asked && !h.Withdrawn:
		return problem.WrongState.Errorf("id: no money is held yet; answer with held or refused")
	case h.isHeld():
		return problem.WrongState.Errorf("id: the money is held until %s; release or return it", formatTime(h.HeldUntilMs))
	case h.State != Asked && h.State != Lapsed:
		return problem.WrongState.Errorf("id: the hold has already ended (%s at %s)", StateLabel(h.State), formatTime(h.EndedAtMs))
	case h.Withdrawn && isAsker:
		return problem.WrongState.Errorf("id: you withdrew the request at %s; ask again if you still need the hold", formatTime(h.EndedAtMs))
	case h.Withdrawn:
		return problem.WrongState.Errorf("id: %s withdrew the request at %s; do not hold the money, and release any that is already held", h.Asker, formatTime(h.EndedAtMs))
	case isAsker:
		return problem.WrongState.Errorf("id: the request lapsed at %s without an answer; ask again if you still need the hold", formatTime(h.EndedAtMs))
	}
	return problem.WrongState.Errorf("id: the request lapsed at %s without an answer; do not hold the money, and release any that is already held. %s can ask again", formatTime(h.EndedAtMs), h.Asker)
}

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04 UTC") }
