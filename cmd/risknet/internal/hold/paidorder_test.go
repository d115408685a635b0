package hold

import (
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// decisionsOfOrder parses checks that are separated by commas. Each starts with its phase and amount.
func decisionsOfOrder(text string) (decisions []*apiv1.Decision) {
	const startMs = 1_790_000_000_001
	for i, check := range strings.Split(text, ",") {
		words := strings.Fields(check)
		amount, _ := strconv.ParseInt(words[1], 10, 64)
		d := &apiv1.Decision{
			AtMs:    startMs + int64(i)*10_000,
			Payment: &apiv1.Payment{TransactionId: "T", Phase: words[0], Amount: amount, Currency: "CNY"},
			Answer:  &apiv1.CheckResponse{Advice: "allow"},
		}
		for j, word := range words[2:] {
			switch key, value, _ := strings.Cut(word, "="); key {
			case "card", "phone":
				d.Subjects = append(d.Subjects, &apiv1.Subject{Role: "payer", Kind: key, Tokens: []*apiv1.AskedToken{{Token: []byte(value)}}})
			case "deny":
				d.Answer.Advice = key
			case "unenforced":
				d.Answer.Unenforced = true
			case "refund":
				d.Payment.Refund = true
			case "EUR":
				d.Payment.Currency = key
			case "approved-at-end", "declined-at-end":
				d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: strings.TrimSuffix(key, "-at-end"), AtMs: startMs + 100_000})
			default:
				d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: key, AtMs: d.AtMs + int64(j) + 1})
			}
		}
		decisions = append(decisions, d)
	}
	return decisions
}

func TestHoldCoversMoneyPaidAndNotReturned(t *testing.T) {
	for _, c := range []struct {
		name, checks string
		want         int64
	}{
		{"coupon", "pre 520, in 500 approved", 500},
		{"clicked twice", "pre 500 approved, pre 500 declined", 500},
		{"notified twice", "pre 500, in 500 approved, in 500 approved", 500},
		{"charged twice", "pre 500 approved, pre 500 approved", 1000},
		{"retry", "pre 500 declined, pre 500 approved", 500},
		{"two cards", "pre 500 card=a phone=p approved, pre 300 card=b phone=p approved", 800},
		{"two cards reported together", "pre 500 card=a approved-at-end, pre 300 card=b approved-at-end", 800},
		{"abandoned card", "pre 500 card=a, pre 500 card=b approved", 500},
		{"approval copied to another amount", "pre 520 approved-at-end, pre 500 approved-at-end", 500},
		{"approval copied to another card", "pre 500 card=a phone=p approved-at-end, pre 500 card=b phone=p approved-at-end", 500},
		{"full refund", "pre 500 approved, post 500 refund", 0},
		{"partial refunds, one repeated", "pre 500 approved, post 100 refund, post 100 refund, post 50 refund", 350},
		{"declined refund", "pre 500 approved declined-at-end, post 500 refund", 500},
		{"declined refund without an approval", "pre 500 declined-at-end, post 500 refund, post 500 refund", 500},
		{"second refund declined", "pre 500 approved declined-at-end, post 100 refund, post 50 refund", 400},
		{"declined before a refund", "pre 500 declined, post 500 refund", 0},
		{"denied refund", "pre 500 approved, post 500 refund deny", 500},
		{"denied refund that passes later", "pre 500 approved, post 200 refund deny, post 200 refund", 300},
		{"refund denied before going live", "pre 500 approved, post 200 refund deny unenforced", 300},
		{"dispute won", "pre 500 approved charged_back dispute_won", 500},
		{"second chargeback", "pre 500 approved charged_back dispute_won charged_back", 0},
		{"one refund for two cards", "pre 500 card=a approved, pre 500 card=b approved, post 700 refund", 300},
		{"fraud that was charged back", "pre 500 approved charged_back confirmed_fraud", 0},
		{"one card charged back", "pre 500 card=a approved charged_back, pre 300 card=b approved", 300},
		{"good", "pre 500 confirmed_good", 0},
		{"denied", "pre 500 deny", 0},
		{"denied fraud", "pre 500 deny confirmed_fraud", 0},
		{"denied but approved", "pre 500 deny approved", 500},
		{"denied before going live", "pre 500 deny unenforced", 500},
		{"new amount declined", "pre 520, pre 500 declined", 0},
		{"two currencies", "pre 500 approved, pre 60 EUR approved", 0},
		{"no outcomes, all phases", "pre 500, in 500, post 500 deny", 500},
		{"no outcomes, two cards", "pre 500 card=a, pre 500 card=b", 500},
		{"no outcomes, second card denied", "pre 500 card=a, pre 500 card=b deny", 500},
		{"no outcomes, new amount", "pre 520, pre 500", 500},
		{"no outcomes, first card refunded", "pre 500 card=a, pre 500 card=b, post 200 card=a refund", 300},
		{"only a chargeback", "pre 500 card=a charged_back, pre 500 card=b", 0},
		{"only post", "post 500, post 500 deny", 500},
		{"only post, refunded", "post 500, post 200 refund", 300},
		{"amount only in post", "pre 0, post 500", 500},
	} {
		leftOut := map[holdSkipReason]int{}
		order := paidOrderOf(stored.GroupAll(decisionsOfOrder(c.checks)), leftOut)
		if order.minor != c.want || c.want == 0 && len(leftOut) == 0 {
			t.Errorf("%s: got %d, want %d; left out: %v", c.name, order.minor, c.want, leftOut)
		}
	}
}
