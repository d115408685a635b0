package partner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const (
	wallet, acquirer, stranger = "Wallet", "Acquirer", "Third"
	askedAt                    = int64(1_790_000_000_000)
	holdID                     = "00112233445566778899aabbccddeeff"
)

// In a message, What is its kind, and About is the ID of the hold or warning that it concerns. The
// kind Ask is a request for a hold.
type message = apiv1.PartnerMessage

// stampAtHour makes m a message about the test's hold. It dates m the given number of hours after
// the hold request.
func stampAtHour(hours float64, m *message) *message {
	m.About, m.AtMs = holdID, askedAt+int64(hours*float64(time.Hour.Milliseconds()))
	return m
}

func askMessage() *message {
	return stampAtHour(0, &message{From: wallet, To: acquirer, What: Ask, Orders: []string{"A-1"}, Amount: 500, Currency: "CNY", Code: 12, Hours: 72})
}

func walletMessage(hours float64, kind string) *message {
	return stampAtHour(hours, &message{From: wallet, To: acquirer, What: kind})
}

func acquirerMessage(hours float64, kind, reason string) *message {
	return stampAtHour(hours, &message{From: acquirer, To: wallet, What: kind, Reason: reason})
}

func allowMessage(hours float64, by string) *message {
	return stampAtHour(hours, &message{From: acquirer, To: acquirer, What: Allow, By: by, UntilMs: extendMessage(0, 5_000).UntilMs})
}

// heldMessage returns a Held message. Its time (hours) and the end of the hold (until) are in hours
// after the request.
func heldMessage(hours float64, amount int64, until float64) *message {
	m := acquirerMessage(hours, Held, "")
	m.Amount, m.PaidBy, m.OrderAmount, m.UntilMs = amount, wallet, 600, stampAtHour(until, &message{}).AtMs
	return m
}

func extendMessage(hours, until float64) *message {
	m := walletMessage(hours, Extend)
	m.Reference, m.UntilMs = "court 7", stampAtHour(until, &message{}).AtMs
	return m
}

// encodeSorted encodes and sorts messages. The test fails if a message is not valid.
func encodeSorted(t testing.TB, messages ...*message) []Message {
	t.Helper()
	out := make([]Message, len(messages))
	for i, m := range messages {
		data, err := m.MarshalVT()
		if err == nil {
			_, err = Read(data)
		}
		if err != nil {
			t.Fatalf("%v: %v", m, err)
		}
		out[i] = NewMessage(m, data)
	}
	slices.SortStableFunc(out, Compare)
	return out
}

func hoursOf(ms int64) float64 {
	return time.Duration((ms - askedAt) * int64(time.Millisecond)).Hours()
}

// describe summarizes the state of a hold and the acquirer's next task.
func describe(h *HoldState) string {
	s := strings.TrimSpace(h.State + " " + h.Reason)
	if h.Held != 0 {
		s += fmt.Sprintf(", %d held until %vh", h.Held, hoursOf(h.HeldUntilMs))
	}
	if h.EndedAtMs != 0 {
		s += fmt.Sprintf(", ended %vh", hoursOf(h.EndedAtMs))
	}
	if toDo := h.ViewFor(acquirer).ToDo; toDo != "" {
		s += ", to do: " + toDo
	}
	return s
}

func TestHoldStateFollowsMessages(t *testing.T) {
	for name, c := range map[string]struct {
		messages []*message
		now      float64 // hours after the request
		want     string
	}{
		"nobody has answered":                    {nil, 1.9, "asked, to do: look_up"},
		"nobody has answered in time":            {nil, 2, "lapsed, ended 2h"},
		"a person has allowed it":                {[]*message{allowMessage(1, "Li")}, 1, "asked, to do: hold"},
		"it is held":                             {[]*message{heldMessage(1, 500, 73)}, 2, "held, 500 held until 73h"},
		"a part is held":                         {[]*message{heldMessage(1, 80, 73)}, 2, "partly_held, 80 held until 73h"},
		"the hold expires":                       {[]*message{heldMessage(1, 500, 73)}, 73, "expired, 500 held until 73h, ended 73h"},
		"it is refused":                          {[]*message{acquirerMessage(1, Refused, "no_balance")}, 2, "refused no_balance, ended 1h"},
		"it is refused, withdrawn and then held": {[]*message{acquirerMessage(1, Refused, "no_balance"), walletMessage(1.2, Withdraw), heldMessage(1.5, 500, 73)}, 2, "held, 500 held until 73h, to do: release"},
		"it was refused by mistake":              {[]*message{acquirerMessage(1, Refused, "unknown_order"), heldMessage(1.9, 500, 73)}, 2, "held, 500 held until 73h"},
		"it is refused, and allowed after that":  {[]*message{allowMessage(0.5, "Li"), acquirerMessage(1, Refused, "no_balance"), allowMessage(1.5, "Wang")}, 1.6, "refused no_balance, ended 1h, to do: hold"},
		"the amount is corrected":                {[]*message{heldMessage(1, 50, 73), heldMessage(2, 500, 73)}, 3, "held, 500 held until 73h"},
		"a refusal is reversed too late":         {[]*message{acquirerMessage(1, Refused, "unknown_order"), heldMessage(2, 500, 73)}, 2, "refused unknown_order, ended 1h"},
		"it is released":                         {[]*message{heldMessage(1, 500, 73), acquirerMessage(5, Released, "delivered")}, 99, "released delivered, 500 held until 73h, ended 5h"},
		"it is returned":                         {[]*message{heldMessage(1, 500, 73), acquirerMessage(5, Returned, "")}, 99, "returned, 500 held until 73h, ended 5h"},
		"it is withdrawn":                        {[]*message{walletMessage(1, Withdraw)}, 99, "lapsed, ended 1h"},
		"it is withdrawn while it is held":       {[]*message{heldMessage(1, 500, 73), walletMessage(3, Withdraw)}, 3, "held, 500 held until 73h, to do: release"},
		"it is withdrawn and then held":          {[]*message{walletMessage(1, Withdraw), heldMessage(1.5, 500, 73)}, 3, "held, 500 held until 73h, to do: release"},
		"a court requests an extension":          {[]*message{heldMessage(1, 500, 73), extendMessage(9, 200)}, 9, "held, 500 held until 73h"},
		"the extension is approved":              {[]*message{heldMessage(1, 500, 73), extendMessage(9, 200), allowMessage(10, "Li")}, 10, "held, 500 held until 73h, to do: extend"},
		"the extension is granted":               {[]*message{heldMessage(1, 500, 73), extendMessage(9, 200), heldMessage(10, 500, 200)}, 99, "held, 500 held until 200h"},
		"the extension is refused":               {[]*message{heldMessage(1, 500, 73), extendMessage(9, 200), acquirerMessage(10, Refused, "")}, 20, "held, 500 held until 73h"},
		"the extension is not answered":          {[]*message{heldMessage(1, 500, 73), extendMessage(9, 200)}, 73, "expired, 500 held until 73h, ended 73h"},
		"an answer is dated before the request":  {[]*message{acquirerMessage(-1, Refused, "no_balance")}, 1, "refused no_balance, ended -1h"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := describe(HoldOf(encodeSorted(t, append(c.messages, askMessage())...), stampAtHour(c.now, &message{}).AtMs)); got != c.want {
				t.Errorf("got %s; want %s", got, c.want)
			}
		})
	}
}

func editMessage(m *message, change func(m *message)) *message {
	change(m)
	return m
}

func TestInvalidAnswersDoNotChangeHold(t *testing.T) {
	held := []*message{heldMessage(1, 500, 73)}
	for name, c := range map[string]struct {
		messages []*message
		next     *message
		want     string
	}{
		"a larger amount than requested":              {nil, heldMessage(1, 501, 73), "amount: 5.01 CNY "},
		"a larger amount than was paid":               {nil, editMessage(heldMessage(1, 500, 73), func(m *message) { m.OrderAmount = 499 }), "amount: 5.00 CNY "},
		"an amount of zero":                           {nil, heldMessage(1, 0, 73), "amount: 0.00 CNY "},
		"an order of another institution's customer":  {nil, editMessage(heldMessage(1, 500, 73), func(m *message) { m.PaidBy = stranger }), "paid_by: "},
		"a later end than requested":                  {nil, heldMessage(1, 500, 73.1), "until: "},
		"an end at the time of the answer":            {nil, heldMessage(1, 500, 1), "until: "},
		"an answer after two hours":                   {nil, heldMessage(2, 500, 73), "id: the request lapsed "},
		"an answer from the asker":                    {nil, editMessage(heldMessage(1, 500, 73), func(m *message) { m.From, m.To = wallet, acquirer }), "answer: only Acquirer "},
		"an answer from a third institution":          {nil, editMessage(heldMessage(1, 500, 73), func(m *message) { m.From = stranger }), "answer: only Acquirer "},
		"an answer to a third institution":            {nil, editMessage(heldMessage(1, 500, 73), func(m *message) { m.To = stranger }), "answer: only Acquirer "},
		"an unknown reason":                           {nil, acquirerMessage(1, Refused, "tired"), "reason: "},
		"a release before anything is held":           {nil, acquirerMessage(1, Released, "cleared"), "id: no money is held yet"},
		"an extension before anything is held":        {nil, extendMessage(1, 200), "id: Acquirer has not responded yet"},
		"the answer to a warning":                     {nil, acquirerMessage(1, Seen, ""), "answer: \"seen\""},
		"a withdrawal by the holder":                  {nil, acquirerMessage(1, Withdraw, ""), "change: only Wallet "},
		"a later end that nobody asked for":           {held, heldMessage(2, 400, 74), "until: "},
		"a refusal after it is held":                  {held, acquirerMessage(2, Refused, "no_balance"), "id: the money is held until "},
		"a release without a reason":                  {held, acquirerMessage(2, Released, ""), "reason: "},
		"a court order with an earlier end":           {held, extendMessage(2, 72), "until: the money is already held "},
		"a release after a return":                    {append(held, acquirerMessage(2, Returned, "")), acquirerMessage(3, Released, "cleared"), "id: the hold has already ended (returned at "},
		"a release after the last day":                {held, acquirerMessage(73, Released, "cleared"), "id: the hold has already ended (expired at "},
		"an extension after a withdrawal":             {append(held, walletMessage(2, Withdraw)), extendMessage(3, 200), "id: the hold was withdrawn"},
		"an answer after a withdrawal":                {[]*message{walletMessage(1, Withdraw)}, heldMessage(1.5, 500, 73), "id: Wallet withdrew the request "},
		"a larger amount after a court order":         {append(held, extendMessage(2, 200)), heldMessage(3, 501, 200), "amount: 5.01 CNY "},
		"a later end than the court has ordered":      {append(held, extendMessage(2, 200)), heldMessage(3, 500, 201), "until: "},
		"permission after the deadline for an answer": {[]*message{acquirerMessage(1, Refused, "no_balance")}, allowMessage(2, "Li"), "id: the hold has already ended (refused at "},
	} {
		t.Run(name, func(t *testing.T) {
			h := HoldOf(encodeSorted(t, append(slices.Clone(c.messages), askMessage())...), c.next.AtMs)
			before := describe(h)
			if err := h.Apply(c.next); err == nil || !strings.HasPrefix(err.Error(), c.want) {
				t.Errorf("got error %v, want %q", err, c.want)
			}
			if describe(h) != before {
				t.Errorf("the hold changed from %s to %s", before, describe(h))
			}
		})
	}
}

// withHours limits a permission to holds of this number of hours.
func withHours(m *message, hours uint32) *message {
	m.Hours = hours
	return m
}

func TestHoldNeedsPermission(t *testing.T) {
	refused := acquirerMessage(1, Refused, "unknown_order")
	extension := []*message{allowMessage(0.5, "Li"), heldMessage(1, 500, 73), extendMessage(2, 200)}
	for name, c := range map[string]struct {
		messages  []*message
		canHold   bool
		allowedBy string
	}{
		"without permission":                      {nil, false, ""},
		"two people have allowed it":              {[]*message{allowMessage(1, "Li"), allowMessage(1.5, "Wang")}, true, "Li"},
		"refused, without permission":             {[]*message{refused}, false, ""},
		"refused, then allowed":                   {[]*message{refused, allowMessage(1.5, "Li")}, true, "Li"},
		"allowed automatically for fewer hours":   {[]*message{withHours(allowMessage(1, "acceptance"), 24)}, false, "acceptance"},
		"allowed automatically, then by a person": {[]*message{withHours(allowMessage(1, "acceptance"), 24), allowMessage(1.2, "Li")}, true, "Li"},
		"an extension without permission":         {extension, false, ""},
		"an approved extension":                   {append(extension, allowMessage(3, "Wang")), true, "Wang"},
		"a refused extension":                     {append(extension, acquirerMessage(3, Refused, "")), true, "Li"},
	} {
		t.Run(name, func(t *testing.T) {
			h := HoldOf(encodeSorted(t, append(slices.Clone(c.messages), askMessage())...), stampAtHour(1.5, &message{}).AtMs)
			until := cmp.Or(h.WantedUntilMs, askedAt+72*3_600_000)
			if err := h.ValidateHoldAllowed(askedAt, until); (err == nil) != c.canHold || h.AllowedBy != c.allowedBy {
				t.Errorf("got AllowedBy %q and error %v", h.AllowedBy, err)
			}
			if view := h.ViewFor(wallet); view.AllowedBy != "" || view.ToDo != "" {
				t.Errorf("the wallet sees the acquirer's internal fields: %v", view)
			}
		})
	}
}

func TestHoldWithinLimitsIsApprovedAutomatically(t *testing.T) {
	accepted := &message{What: AllowInAdvance, Currency: "CNY", Amount: 500, Hours: 72}
	for name, c := range map[string]struct {
		ask  *message
		want bool
	}{
		"the accepted amount": {askMessage(), true},
		"a larger amount":     {editMessage(askMessage(), func(m *message) { m.Amount++ }), false},
		"fewer hours":         {editMessage(askMessage(), func(m *message) { m.Hours = 1 }), true},
		"another currency":    {editMessage(askMessage(), func(m *message) { m.Currency = "USD" }), false},
		"a court order":       {editMessage(askMessage(), func(m *message) { m.Reference, m.UntilMs = "court 7", m.AtMs+1 }), false},
	} {
		if got := Accepts(accepted, HoldOf(encodeSorted(t, c.ask), askedAt)); got != c.want {
			t.Errorf("%s: Accepts = %v, want %v", name, got, c.want)
		}
	}
	if Accepts(nil, HoldOf(encodeSorted(t, askMessage()), askedAt)) {
		t.Error("Accepts(nil, hold) = true, want false")
	}
}

func TestWarningStateFollowsMessages(t *testing.T) {
	warnMessage := func() *message {
		return stampAtHour(0, &message{From: wallet, To: acquirer, What: Warn, Orders: []string{"A-1", "A-2"}, Code: 12})
	}
	done := func(hours float64, code uint32) *message {
		return editMessage(acquirerMessage(hours, Confirmed, ""), func(m *message) { m.Code = code })
	}
	const month = 30 * 24
	for name, c := range map[string]struct {
		messages []*message
		now      float64
		want     string
	}{
		"no answer":                          {nil, 1, "delivered 0"},
		"a person looks at it":               {[]*message{acquirerMessage(1, Seen, "")}, 2, "seen 0"},
		"an answer with a result":            {[]*message{acquirerMessage(1, Seen, ""), done(2, 1)}, 3, "done 2"},
		"an answer without a finding":        {[]*message{acquirerMessage(2, NotConfirmed, "")}, 3, "not_confirmed 2"},
		"an unknown result":                  {[]*message{done(2, 999)}, 3, "delivered 0"},
		"an answer after the final one":      {[]*message{done(2, 1), acquirerMessage(3, NotConfirmed, "")}, 4, "done 2"},
		"an answer from the sender":          {[]*message{walletMessage(1, Seen)}, 2, "delivered 0"},
		"an answer from a third institution": {[]*message{editMessage(acquirerMessage(1, Seen, ""), func(m *message) { m.From = stranger })}, 2, "delivered 0"},
		"no answer for a month":              {nil, month, "delivered 720"},
		"an answer after a month":            {[]*message{done(month, 1)}, month, "delivered 720"},
	} {
		t.Run(name, func(t *testing.T) {
			w := WarningOf(encodeSorted(t, append(c.messages, warnMessage())...), stampAtHour(c.now, &message{}).AtMs)
			ended := 0.0
			if w.EndedAtMs != 0 {
				ended = hoursOf(w.EndedAtMs)
			}
			if got := fmt.Sprint(w.State, " ", ended); got != c.want {
				t.Errorf("got %s; want %s", got, c.want)
			}
		})
	}
}

// The holder must answer a request for an extension separately: correcting the held amount does not
// accept the extension. After refusing the extension, the holder can still accept it.
func TestExtensionNeedsSeparateAnswer(t *testing.T) {
	held := []*message{allowMessage(0.5, "Li"), heldMessage(1, 500, 73), extendMessage(2, 200)}
	refused := append(slices.Clone(held), acquirerMessage(3, Refused, ""))
	for name, c := range map[string]struct {
		messages []*message
		want     string
	}{
		"no answer yet":                           {held, "asked, until 73h, to do: "},
		"only the amount is corrected":            {append(slices.Clone(held), heldMessage(3, 90, 73)), "asked, until 73h, to do: "},
		"granted":                                 {append(slices.Clone(held), allowMessage(3, "Wang"), heldMessage(4, 500, 200)), "granted, until 200h, to do: "},
		"it is refused":                           {refused, "refused, until 73h, to do: "},
		"refused, then allowed":                   {append(slices.Clone(refused), allowMessage(4, "Wang")), "refused, until 73h, to do: extend"},
		"refused, then granted":                   {append(slices.Clone(refused), allowMessage(4, "Wang"), heldMessage(5, 500, 200)), "granted, until 200h, to do: "},
		"withdrawn by the wallet":                 {append(slices.Clone(held), walletMessage(3, Withdraw), allowMessage(4, "Wang"), heldMessage(5, 500, 200)), "asked, until 73h, to do: release"},
		"an extension within the requested hours": {[]*message{allowMessage(0.5, "Li"), heldMessage(1, 500, 20), extendMessage(2, 60), allowMessage(3, "Wang"), heldMessage(4, 500, 60)}, "granted, until 60h, to do: "},
		"a corrected end without a request":       {[]*message{allowMessage(0.5, "Li"), heldMessage(1, 500, 20), heldMessage(2, 500, 73)}, ", until 73h, to do: "},
	} {
		t.Run(name, func(t *testing.T) {
			h := HoldOf(encodeSorted(t, append(slices.Clone(c.messages), askMessage())...), stampAtHour(6, &message{}).AtMs)
			// Longer is the state of the extension.
			if got := fmt.Sprintf("%s, until %vh, to do: %s", h.Longer, hoursOf(h.HeldUntilMs), h.ViewFor(acquirer).ToDo); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
