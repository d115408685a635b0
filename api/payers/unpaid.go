package payers

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Status is what a [Row] says about the money.
type Status uint8

const (
	// Paid includes an unknown status.
	Paid Status = iota
	// Closed is Alipay's status both for an unpaid order and after a full refund.
	Closed
	// Unpaid means that the order was declined, has expired or is pending.
	Unpaid
)

// UnpaidStatus returns the status of a row whose status cell has one of the words for a declined or unpaid order.
func UnpaidStatus(text string) Status {
	if word := risk.FoldWord(strings.TrimSpace(norm.NFKC.String(text))); word == "trade_closed" || word == "交易关闭" {
		return Closed
	}
	return Unpaid
}

// unpaidOrders returns the status of each order at a payee that has rows, but no paid one.
func (f *File) unpaidOrders(payee payment.Parties) (map[Order]Status, error) {
	if f == nil || !f.hasUnpaid {
		return nil, nil
	}
	orders := map[Order]Status{}
	err := f.visitRows(payee, func(row *Row) bool {
		if row.Status != Paid && row.Order != 0 && orders[row.Order] != Closed {
			orders[row.Order] = row.Status
		}
		return true
	})
	if err != nil || len(orders) == 0 {
		return nil, err
	}
	return orders, f.visitRows(payee, func(row *Row) bool {
		if row.Status == Paid {
			delete(orders, row.Order)
		}
		return true
	})
}

// overrides reports whether the status shows that a stored order was never paid. Where approvals are recorded,
// a refunded order would have one, unless it was deleted.
func (s Status) overrides(stored *payment.Payment[decisionID], recordsApprovals bool) bool {
	return len(stored.Outcomes) == 0 && (s == Unpaid || s == Closed && recordsApprovals && !stored.HasLostOutcomes())
}
