package partner

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestInvalidMessagesAreRefused(t *testing.T) {
	longText := strings.Repeat("风", MaxNoteBytes)
	acceptMessage := func() *message {
		return &message{About: AcceptanceID(wallet, "CNY"), AtMs: askedAt, From: acquirer, To: acquirer, What: AllowInAdvance, Partner: wallet, Currency: "CNY", Amount: 500, Hours: 72}
	}
	warnMessage := func() *message {
		return stampAtHour(0, &message{From: wallet, To: acquirer, What: Warn, Orders: []string{"A-1"}, Code: 12})
	}
	for want, messages := range map[string][]*message{
		"id: ": { // the id is in the field About
			editMessage(askMessage(), func(m *message) { m.About = "" }),
			editMessage(askMessage(), func(m *message) { m.About = strings.ToUpper(holdID) }),
			editMessage(askMessage(), func(m *message) { m.About = AcceptanceID(wallet, "CNY") }), // this form of id is valid only for [AllowInAdvance]
			editMessage(acceptMessage(), func(m *message) { m.About = holdID }),
		},
		"at_ms: ": {editMessage(askMessage(), func(m *message) { m.AtMs = 0 }), editMessage(askMessage(), func(m *message) { m.AtMs = 1 << 60 })},
		"to: ": {
			editMessage(askMessage(), func(m *message) { m.To = wallet }),
			editMessage(allowMessage(1, "Li"), func(m *message) { m.To = wallet }),
			editMessage(acceptMessage(), func(m *message) { m.From = wallet }),
		},
		"words: ":  {editMessage(askMessage(), func(m *message) { m.Words = longText }), editMessage(askMessage(), func(m *message) { m.Words = "\xff" })},
		"answer: ": {editMessage(askMessage(), func(m *message) { m.What = "hold" })},
		"order: ": {
			editMessage(askMessage(), func(m *message) { m.Orders = nil }),
			editMessage(askMessage(), func(m *message) { m.Orders = []string{"A-1", "A-2"} }),
			editMessage(askMessage(), func(m *message) { m.Orders[0] = "A\n1" }),
			editMessage(warnMessage(), func(m *message) { m.Orders[0] = longText }),
		},
		"orders: ":    {editMessage(warnMessage(), func(m *message) { m.Orders = nil }), editMessage(warnMessage(), func(m *message) { m.Orders = []string{"A-1", "A-1"} })},
		"currency: ":  {editMessage(askMessage(), func(m *message) { m.Currency = "RMB" }), editMessage(acceptMessage(), func(m *message) { m.Currency, m.About = "RMB", AcceptanceID(wallet, "RMB") })},
		"amount: ":    {editMessage(askMessage(), func(m *message) { m.Amount = 0 }), editMessage(acceptMessage(), func(m *message) { m.Amount = -1 })},
		"code: ":      {editMessage(askMessage(), func(m *message) { m.Code = 0 }), editMessage(askMessage(), func(m *message) { m.Code = 1004 }), editMessage(warnMessage(), func(m *message) { m.Code = 1 << 16 })},
		"hours: ":     {editMessage(askMessage(), func(m *message) { m.Hours = 73 }), editMessage(acceptMessage(), func(m *message) { m.Hours = 73 })},
		"reference: ": {editMessage(askMessage(), func(m *message) { m.UntilMs = m.AtMs + 1 }), editMessage(extendMessage(1, 2), func(m *message) { m.Reference = " " })},
		"until: ":     {extendMessage(1, 1), extendMessage(1, 367*24+1.5)},
		"partner: ":   {editMessage(acceptMessage(), func(m *message) { m.Partner = "" })},
	} {
		for _, m := range messages {
			if err := Validate(m); err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%.200v\ngot error %v, want %q", m, err, want)
			}
		}
	}
	for _, m := range []*message{askMessage(), warnMessage(), acceptMessage(), allowMessage(1, "Li"), extendMessage(1, 366*24)} {
		if err := Validate(m); err != nil {
			t.Errorf("%v: %v", m, err)
		}
	}
}

func TestNoticeContent(t *testing.T) {
	noticeOf := func(chinese, received bool, change func(h *apiv1.Hold)) (string, error) {
		h := HoldOf(encodeSorted(t, askMessage(), heldMessage(1, 80, 73)), askedAt+1)
		change(&h.Hold)
		institution := wallet
		if received {
			institution = acquirer
		}
		return Notice(h, institution, "400-1", time.UnixMilli(askedAt).UTC(), chinese)
	}
	withCode := func(code uint32, reference string) func(*apiv1.Hold) {
		return func(h *apiv1.Hold) { h.Code, h.Reference = code, reference }
	}
	for _, c := range []struct {
		name                     string
		chinese                  bool
		change                   func(*apiv1.Hold)
		wantedParts, absentParts string
	}{
		{"the held amount", false, withCode(12, ""), "order A-1:|0.80 CNY from this order is on hold until|Reported as: |400-1|" + acquirer, wallet + "|police"},
		{"the held amount", true, withCode(12, ""), "订单 A-1 的资金 0.80 CNY|风险类型：|北京时间|400-1|" + acquirer, wallet + "|公安"},
		{"the reference of a court", false, withCode(12, "court 7"), "police or court document: court 7", wallet},
		{"the reference of a court", true, withCode(12, "court 7"), "法院文书：court 7", wallet},
		// Longer is the state of a request to extend the hold.
		{"a court order that was not accepted yet", true, func(h *apiv1.Hold) { h.Reference, h.Longer = "court 7", Asked }, "止付", "court 7"},
		{"a confidential risk type is omitted", false, withCode(29, ""), "the order risky.\n", "Reported"},
		{"a confidential risk type is omitted", true, withCode(41, ""), "存在风险。\n", "风险类型"},
	} {
		text, err := noticeOf(c.chinese, true, c.change)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		for present := range strings.SplitSeq(c.wantedParts, "|") {
			if !strings.Contains(text, present) {
				t.Errorf("%s: want %q in\n%s", c.name, present, text)
			}
		}
		for absent := range strings.SplitSeq(c.absentParts, "|") {
			if strings.Contains(text, absent) {
				t.Errorf("%s: want no %q in\n%s", c.name, absent, text)
			}
		}
	}
	h := HoldOf(encodeSorted(t, askMessage(), extendMessage(0.5, 200), heldMessage(1, 80, 73), extendMessage(2, 200), allowMessage(2.1, "Li"), heldMessage(2.2, 80, 200), stampAtHour(3, &message{From: wallet, To: acquirer, What: Extend, Reference: "court 8", UntilMs: extendMessage(0, 300).UntilMs})), extendMessage(4, 0).AtMs)
	if text, err := Notice(h, acquirer, "", time.UnixMilli(askedAt).UTC(), false); err != nil || !strings.Contains(text, "court 7") || strings.Contains(text, "court 8") {
		t.Errorf("pending second extension: want only the first court order; got error %v and notice\n%s", err, text)
	}
	if _, err := noticeOf(false, false, withCode(12, "")); err == nil {
		t.Error("got a notice at the requesting institution, want an error")
	}
	if _, err := noticeOf(false, true, func(h *apiv1.Hold) { h.State = Released }); err == nil {
		t.Error("got a notice for a released hold, want an error")
	}
}

func TestStatisticsCountHoldsAndWarnings(t *testing.T) {
	got := &apiv1.PartnerRecord{}
	for _, h := range []*apiv1.Hold{
		{State: Asked}, {State: Held}, {State: PartlyHeld}, {State: Returned}, {State: Released, Reason: "refunded"}, {State: Released, Reason: "cleared"},
		{State: Refused, Reason: "unknown_order"}, {State: Refused, Reason: "not_your_customer"}, {State: Refused, Reason: "no_balance"}, {State: Lapsed}, {State: Lapsed, Withdrawn: true}, {State: Expired},
	} {
		CountHold(got, h)
	}
	for _, state := range WarningStates {
		CountWarning(got, &apiv1.OrderWarning{State: state})
	}
	// Right counts the holds after which the payer got the money back, and Wrong those released to
	// the merchant. NotTheirs counts the holds that were refused because the order is unknown or the
	// payer is not the requester's customer.
	want := &apiv1.PartnerRecord{Holds: 12, Open: 3, Right: 2, Wrong: 1, NotTheirs: 2, TooLate: 1, Expired: 1, Warnings: 5, Confirmed: 1, NotConfirmed: 1, Unanswered: 1, Withdrawn: 1}
	if !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
