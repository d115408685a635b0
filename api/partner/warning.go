package partner

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// WarningState is the state of a warning (a message about suspicious purchase orders). It is
// computed from the warning's messages and the current time.
type WarningState struct {
	apiv1.OrderWarning
	Sender, Receiver string
}

// WarningOf computes the state of a warning at the time now from its sorted messages. It returns
// nil if the first message is not a warning.
func WarningOf(messages []Message, now int64) *WarningState {
	if len(messages) == 0 || messages[0].What != Warn {
		return nil
	}
	first := messages[0]
	w := &WarningState{Sender: first.From, Receiver: first.To}
	w.Id, w.State, w.Orders, w.Code, w.Words, w.SentAtMs = first.About, Delivered, first.Orders, first.Code, first.Words, first.AtMs
	for _, m := range messages[1:] {
		_ = w.Apply(m.PartnerMessage) // ignores messages that break the rules
	}
	if until := w.OpenUntil(); w.EndedAtMs == 0 && now >= until {
		w.EndedAtMs = until
	}
	return w
}

// OpenUntil returns the time up to which the warning can be answered.
func (w *WarningState) OpenUntil() int64 { return w.SentAtMs + WarningAnswerPeriod.Milliseconds() }

// ViewFor returns the warning from the point of view of institution, which must be the sender or the receiver.
func (w *WarningState) ViewFor(institution string) *apiv1.OrderWarning {
	view := &w.OrderWarning
	view.Received, view.Partner = w.Receiver == institution, w.Receiver
	if view.Received {
		view.Partner = w.Sender
	}
	return view
}

// Apply applies a message. If the message breaks the rules, Apply returns an error addressed to its
// sender, and the warning does not change.
func (w *WarningState) Apply(m *apiv1.PartnerMessage) error {
	switch {
	case m.From != w.Receiver || m.To != w.Sender:
		return problem.Errorf("answer: only %s can respond, because it received the warning", w.Receiver)
	case !slices.Contains([]string{Seen, Confirmed, NotConfirmed}, m.What):
		return problem.Errorf("answer: %q must be seen, done or not_confirmed", m.What)
	case w.State == Confirmed || w.State == NotConfirmed:
		return problem.WrongState.Errorf("id: the warning was closed as %s at %s, so it cannot be answered again", StateLabel(w.State), formatTime(w.EndedAtMs))
	case m.AtMs >= w.OpenUntil():
		return problem.WrongState.Errorf("id: the response deadline passed at %s", formatTime(w.OpenUntil()))
	case m.What == Confirmed && !isHandlingResult(m.Code):
		return problem.Errorf("result: %d must be the number of a handling result (see risknet codes)", m.Code)
	case m.What == Seen && w.State == Seen:
		return problem.WrongState.Errorf("id: the warning is already marked as seen")
	}
	w.State, w.AnswerWords = m.What, m.Words
	if m.What != Seen {
		w.Result, w.EndedAtMs = m.Code, m.AtMs
	}
	return nil
}

func isHandlingResult(code uint32) bool {
	return slices.ContainsFunc(risk.HandlingResults(), func(r risk.CodeName) bool { return uint32(r.Code) == code })
}
