package partner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// drawMessage draws a message about a hold, which is a request to withhold the money for an order.
// Most of these messages fit the state of the hold.
func drawMessage(t *rapid.T) *message {
	pick := func(name string, from ...string) string { return rapid.SampledFrom(from).Draw(t, name) }
	hours := rapid.SampledFrom([]float64{-1, 0, 0.5, 1, 1.9, 2, 3, 10, 72, 73, 74, 100, 200}).Draw(t, "hours")
	// Words is a free-text note.
	m := stampAtHour(hours, &message{What: pick("what", Withdraw, Extend, Allow, Held, Held, Refused, Released, Returned, Seen), Words: pick("words", "", "again"), By: pick("by", "Li", "Wang")})
	m.From, m.To = acquirer, wallet
	if m.What == Withdraw || m.What == Extend {
		m.From, m.To = wallet, acquirer
	}
	if rapid.IntRange(0, 9).Draw(t, "wrong sender") == 0 {
		m.From, m.To = pick("from", wallet, acquirer, stranger), pick("to", wallet, acquirer, stranger)
	}
	if m.What == Allow {
		m.To = m.From
	}
	m.Reason = pick("reason", append(append([]string{""}, Refusals...), Releases...)...)
	m.Reference = "court 7"
	m.UntilMs = m.AtMs + rapid.SampledFrom([]int64{1, 10, 72, 73, 100, 8_000}).Draw(t, "duration")*3_600_000
	m.Amount, m.OrderAmount = rapid.Int64Range(0, 600).Draw(t, "amount"), rapid.SampledFrom([]int64{0, 400, 600}).Draw(t, "order amount")
	m.PaidBy = pick("paid by", wallet, wallet, wallet, stranger)
	return m
}

// messagesSeenBy returns the messages that one institution sent or received. It duplicates some,
// shuffles them, and sorts them again.
func messagesSeenBy(t *rapid.T, institution string, sorted []Message) []Message {
	var received []Message
	for _, m := range sorted {
		if m.From == institution || m.To == institution {
			received = append(received, m)
		}
	}
	if len(received) > 0 {
		received = append(received, rapid.SliceOfN(rapid.SampledFrom(received), 0, 3).Draw(t, institution+" duplicates")...)
	}
	received = rapid.Permutation(received).Draw(t, institution+" arrival order")
	slices.SortStableFunc(received, Compare)
	return received
}

// sharedState describes the part of a hold that both institutions see.
func sharedState(h *HoldState) string {
	// Longer is the state of a request to extend the hold.
	return fmt.Sprint(h.State, h.Reason, h.Held, h.HeldUntilMs, h.EndedAtMs, h.Withdrawn, h.Reference, h.WantedUntilMs, h.AnswerWords, h.Longer)
}

func hasEnded(h *HoldState, now int64) bool {
	switch h.State {
	case Released, Returned, Expired:
		return true
	case Refused, Lapsed: // the holder can still hold the money until AnswerByMs
		return now >= h.AnswerByMs
	}
	return false
}

// The test draws messages of any kind and sender, in any order. Both institutions must compute the
// same hold from them. No more money may be held than was requested and paid, and not for longer
// than allowed. A hold that has ended must not change.
func TestBothInstitutionsComputeSameHold(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		messages := rapid.SliceOfN(rapid.Custom(drawMessage), 0, 12).Draw(r, "messages")
		messages = slices.DeleteFunc(messages, func(m *message) bool { return Validate(m) != nil })
		sorted := encodeSorted(t, append(messages, askMessage())...)
		now := sorted[len(sorted)-1].AtMs + rapid.SampledFrom([]int64{0, 1, 2, 74, 500}).Draw(r, "hours later")*3_600_000
		walletHold, acquirerHold := HoldOf(messagesSeenBy(r, wallet, sorted), now), HoldOf(messagesSeenBy(r, acquirer, sorted), now)
		if sharedState(walletHold) != sharedState(acquirerHold) {
			r.Fatalf("the wallet sees %s, the acquirer %s", sharedState(walletHold), sharedState(acquirerHold))
		}

		latestEnd := askedAt + (AnswerWithin.Milliseconds() + MaxHoldHours*3_600_000)
		endState := ""
		for i, m := range sorted {
			if m.What == Extend {
				latestEnd = max(latestEnd, m.UntilMs)
			}
			h := HoldOf(sorted[:i+1], m.AtMs)
			if h.Held > h.Amount || h.HeldUntilMs > latestEnd {
				r.Fatalf("got %d held until %vh, which exceeds the request", h.Held, hoursOf(h.HeldUntilMs))
			}
			if endState != "" && sharedState(h) != endState {
				r.Fatalf("an ended hold changed from %s to %s", endState, sharedState(h))
			}
			if hasEnded(h, m.AtMs) {
				endState = sharedState(h)
			}
		}
	})
}

// FuzzRead passes arbitrary bytes as a message from a partner. The input must be rejected, or handled like any
// other message.
func FuzzRead(f *testing.F) {
	for _, m := range []*message{askMessage(), heldMessage(1, 500, 73), extendMessage(2, 200), stampAtHour(0, &message{From: wallet, To: acquirer, What: Warn, Orders: []string{"A-1"}, Code: 12}), acquirerMessage(2, Confirmed, "")} {
		data, err := m.MarshalVT()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := Read(data)
		if err != nil {
			return
		}
		fuzzed := NewMessage(m, data)
		for _, sorted := range [][]Message{{fuzzed}, append(encodeSorted(t, askMessage(), heldMessage(1, 500, 73)), fuzzed), append(encodeSorted(t, stampAtHour(0, &message{From: wallet, To: acquirer, What: Warn, Orders: []string{"A-1"}, Code: 12})), fuzzed)} {
			slices.SortStableFunc(sorted, Compare)
			if h := HoldOf(sorted, askedAt); h != nil {
				if h.Held > h.Amount {
					t.Errorf("got %d held, want at most %d", h.Held, h.Amount)
				}
				_, _ = Notice(h, h.Holder, "", time.UnixMilli(askedAt), true)
				CountHold(&apiv1.PartnerRecord{}, &h.Hold)
			}
			if w := WarningOf(sorted, askedAt); w != nil {
				CountWarning(&apiv1.PartnerRecord{}, w.ViewFor(wallet))
			}
		}
	})
}
