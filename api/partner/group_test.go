package partner

import (
	"bytes"
	"math"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func testToken(epoch uint32, merchant byte) *apiv1.AskedToken {
	return &apiv1.AskedToken{Epoch: epoch, Token: bytes.Repeat([]byte{byte(epoch), merchant}, 8)}
}

func TestGroupOfRequiresSameTerms(t *testing.T) {
	groupOf := func(change func(*message)) string {
		m := askMessage()
		m.Group = "g"
		change(m)
		return GroupOf(m)
	}
	group := groupOf(func(*message) {})
	if other := groupOf(func(m *message) { m.Orders, m.Amount = []string{"A-2"}, 7 }); group == "" || other != group {
		t.Errorf("got groups %q and %q for two orders, want the same group", group, other)
	}
	for name, change := range map[string]func(*message){
		"another sender": func(m *message) { m.From = stranger }, "another currency": func(m *message) { m.Currency = "USD" },
		"another code": func(m *message) { m.Code = 9 }, "other hours": func(m *message) { m.Hours = 1 }, "a reference": func(m *message) { m.Reference = "court 7" },
	} {
		if groupOf(change) == group {
			t.Errorf("a request with %s joins the group", name)
		}
	}
}

func TestSumDoesNotOverflow(t *testing.T) {
	huge := &apiv1.Hold{Amount: math.MaxInt64, Currency: "CNY"}
	if sum, _ := Sum([]*apiv1.Hold{huge, huge, {Amount: 5, Currency: "CNY"}}); sum != math.MaxInt64 {
		t.Errorf("got sum %d, want math.MaxInt64", sum)
	}
}

func TestMerchantOfOrderRejectsAmbiguity(t *testing.T) {
	decision := func(role string, tokens ...*apiv1.AskedToken) *apiv1.Decision {
		return &apiv1.Decision{Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payer", Tokens: []*apiv1.AskedToken{testToken(1, 9)}}, {Kind: "merchant", Role: role, Tokens: tokens}}}
	}
	for name, c := range map[string]struct {
		decisions []*apiv1.Decision
		tokens    int
	}{
		"two phases of one payment":          {[]*apiv1.Decision{decision("payee", testToken(1, 1)), decision("other", testToken(1, 1))}, 1},
		"a new key between the phases":       {[]*apiv1.Decision{decision("payee", testToken(1, 1)), decision("payee", testToken(2, 1), testToken(1, 1))}, 2},
		"two payments share an order number": {[]*apiv1.Decision{decision("payee", testToken(1, 1)), decision("payee", testToken(1, 2))}, 0},
		"two keys and no common token":       {[]*apiv1.Decision{decision("payee", testToken(1, 1)), decision("payee", testToken(2, 2))}, 0},
		"the merchant is the payer":          {[]*apiv1.Decision{decision("payer", testToken(1, 1))}, 0},
	} {
		if got := MerchantOfOrder(c.decisions); len(got) != c.tokens {
			t.Errorf("%s: got tokens %v, want %d tokens", name, got, c.tokens)
		}
	}
}

func TestReturnAfterHoldEnded(t *testing.T) {
	late := acquirerMessage(100, Returned, "")
	late.Late = true
	for name, c := range map[string]struct {
		messages       []*message
		state, endedAs string
	}{
		"expired":                    {[]*message{heldMessage(1, 500, 73), late}, Returned, Expired},
		"released":                   {[]*message{heldMessage(1, 500, 73), acquirerMessage(2, Released, "delivered"), late}, Returned, Released},
		"refunded already":           {[]*message{heldMessage(1, 500, 73), acquirerMessage(2, Released, "refunded"), late}, Released, ""},
		"never held":                 {[]*message{acquirerMessage(1, Refused, "no_balance"), late}, Refused, ""},
		"stored by an older release": {[]*message{heldMessage(1, 500, 73), acquirerMessage(100, Returned, "")}, Expired, ""},
	} {
		sorted := encodeSorted(t, append(c.messages, askMessage())...)
		h, before := HoldOf(sorted, late.AtMs), HoldOf(sorted[:len(sorted)-1], late.AtMs)
		if h.State != c.state || h.EndedAs != c.endedAs || h.EndedAtMs != before.EndedAtMs {
			t.Errorf("%s: got hold %v", name, &h.Hold)
		}
		record := &apiv1.PartnerRecord{}
		// Right counts the holds after which the payer got the money back. Wrong counts those
		// after which the money was released to the merchant.
		if CountHold(record, &h.Hold); c.state == Returned && (record.Right != 1 || record.Wrong+record.Expired != 0) {
			t.Errorf("%s: counted as %v", name, record)
		}
	}
}
