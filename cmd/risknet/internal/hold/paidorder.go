package hold

import (
	"cmp"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// paidOrderJSON is an order found in the stored answers. Its JSON form is a valid input line for
// `hold ask --file`.
type paidOrderJSON struct {
	Order    string `json:"order"`
	Amount   string `json:"amount"` // in major units, as in a table
	Currency string `json:"currency"`

	minor, paidAt int64 // amount in minor units; Unix time in milliseconds
	isApproved    bool  // the institution has reported that the payment went through
}

// paidOrderOf adds up the money that was paid on one order and not returned. It counts the payments that
// it skips in leftOut, and returns the zero value if no money remains.
func paidOrderOf(payments []*stored.Payment, leftOut map[holdSkipReason]int) (order paidOrderJSON) {
	charged := chargedPayments(payments)
	included, hasSeveralCurrencies := 0, false
	for _, p := range payments {
		amount, currency := amountOf(p)
		remaining := amount - p.Refunded()
		if reason := skipReasonOf(p, charged[p]); reason != "" {
			leftOut[reason]++
			order.minor += min(0, remaining) // one refund can cover several payments
			continue
		}
		included++
		order.minor += remaining
		order.Currency = cmp.Or(order.Currency, currency)
		order.paidAt = cmp.Or(order.paidAt, p.First().PaidAtMs())
		order.isApproved = p.Authorization() == outcome.Approved
		hasSeveralCurrencies = hasSeveralCurrencies || currency != order.Currency
	}
	switch {
	case included == 0:
	case hasSeveralCurrencies:
		leftOut["%s skipped: the order was paid in several currencies"] += included
	case order.minor <= 0:
		leftOut["%s skipped: refunded"] += included
	default:
		order.Amount = strings.ReplaceAll(figures.Money(order.minor, order.Currency), ",", "")
		return order
	}
	return paidOrderJSON{}
}

func skipReasonOf(p *stored.Payment, isCharged bool) holdSkipReason {
	switch {
	case !hasAmount(p):
		return "%s skipped: no amount"
	case p.Authorization() == outcome.Declined:
		return "%s skipped: declined"
	case p.Authorization() == outcome.Reversed:
		return "%s skipped: reversed"
	case p.Finding().Result == outcome.ConfirmedGood:
		return "%s skipped: confirmed as legitimate"
	case p.Dispute() == outcome.ChargedBack:
		return "%s skipped: charged back"
	case !p.IsPaid():
		return "%s skipped: denied"
	case !isCharged:
		return "%s skipped: apparently replaced by another attempt on the same order"
	}
	return ""
}

// amountOf falls back to a check in phase post if the earlier checks had no amount.
func amountOf(p *stored.Payment) (amount int64, currency string) {
	amount, currency = p.Amount, p.First().Currency
	for _, c := range p.Others {
		if amount == 0 || currency == "" {
			amount, currency = c.Amount, c.Currency
		}
	}
	return amount, currency
}

func hasAmount(p *stored.Payment) bool {
	amount, currency := amountOf(p)
	return amount > 0 && currency != ""
}

// chargedPayments returns the payments of an order that moved money. Without outcomes, every attempt
// looks paid, so it assumes that only one was.
func chargedPayments(payments []*stored.Payment) map[*stored.Payment]bool {
	charged := map[*stored.Payment]bool{}
	var likeliest *stored.Payment
	for i, p := range payments {
		switch {
		case p.WasChargedBack():
			charged[p] = true
		case !hasAmount(p):
		case p.Authorization() == outcome.Approved:
			charged[p] = !slices.ContainsFunc(payments[i+1:], func(later *stored.Payment) bool { return sharesApproval(p, later) })
		case likeliest != nil && hasRefundOrFinding(likeliest) && !hasRefundOrFinding(p):
		case p.IsPaid():
			likeliest = p
		case likeliest != nil && !likeliest.Parties.Differ(p.Parties): // the payer changed the amount, and failed
			likeliest = nil
		}
	}
	if len(charged) == 0 && likeliest != nil {
		charged[likeliest] = true
	}
	return charged
}

func hasRefundOrFinding(p *stored.Payment) bool {
	return p.IsPaid() && (len(p.Refunds) > 0 || p.Finding().Result != outcome.None)
}

// sharesApproval reports whether p's approval may belong to a later attempt. Nodes up to v0.5.0 stored
// an approval with all of a customer's attempts, including those that were abandoned.
func sharesApproval(p, later *stored.Payment) bool {
	if later.Authorization() != outcome.Approved || !hasAmount(later) || !isSameCustomer(p, later) {
		return false
	}
	own, other := firstApproval(p), firstApproval(later)
	return own == other || own.IsCopyOf(other) && own.AtMs > later.First().AtMs
}

func firstApproval(p *stored.Payment) payment.Outcome {
	return p.Outcomes[slices.IndexFunc(p.Outcomes, func(o payment.Outcome) bool { return o.Result == outcome.Approved })]
}

func isSameCustomer(a, b *stored.Payment) bool {
	return !a.Parties.Differ(b.Parties) || slices.ContainsFunc(a.Parties, func(id payment.Identifier) bool {
		return id.Role == risk.RolePayer && payment.IdentifiesPayer(id.Kind) && slices.Contains(b.Parties, id)
	})
}

func countUnmatchedRefunds(decisions []*apiv1.Decision, payments []*stored.Payment) (count int) {
	for _, d := range decisions {
		if d.Payment.GetRefund() {
			count++
		}
	}
	for _, p := range payments {
		count -= len(p.Refunds)
	}
	return count
}
