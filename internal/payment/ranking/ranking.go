// Package ranking ranks an institution's merchants by their disputed or flagged payments. It runs in the command
// line and the console, and uses only searches that nodes already offer.
package ranking

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/activity"
	"github.com/risknet/risknet/internal/payment/payers"
	"github.com/risknet/risknet/internal/payment/stored"
	"github.com/risknet/risknet/risk"
)

const (
	// Days is the length of the period.
	Days = 28
	// maxDecisions bounds the work of a node for one table.
	maxDecisions = 100_000
	// tallyInterval is the resolution of the payment counts in the token index.
	tallyInterval = 15 * time.Minute
)

// Order says how the rows of a table are sorted.
type Order string

const (
	// ByShare puts the merchants with at least minPayers first, by disputes per payment. The others follow by payers.
	ByShare Order = "share"
	// ByPayers replaces ByShare if the payments cannot be counted.
	ByPayers Order = "payers"
	// ByCount sorts by the number of flagged payments.
	ByCount Order = "count"
)

// Table is one view of the ranking.
type Table struct {
	FromMs, ToMs int64
	Order        Order
	Rows         []*Row
	Gaps
}

// Row describes the disputed or flagged payments of one merchant.
type Row struct {
	Merchant      *apiv1.Subject
	Count, Payers int
	Amounts       map[string]int64 // in minor units, by currency
	TransactionID string           // of the newest such payment that has one
	Reason        *apiv1.Reason    // the most common one; only in the flagged view
	Total         *Total           // only in the disputed view; nil if the payments were not counted

	payments []*rankedPayment
}

// source is the part of a decision that its check lacks.
type source struct {
	merchant *apiv1.Subject // nil if the payee is not a merchant
	reason   *apiv1.Reason
}

type (
	rankedCheck   = payment.Check[source]
	rankedPayment = payment.Payment[source]
)

func newTable(now time.Time, order Order) *Table {
	from := now.Add(-Days * 24 * time.Hour).Truncate(tallyInterval)
	return &Table{FromMs: from.UnixMilli(), ToMs: now.UnixMilli(), Order: order}
}

// readChecks adds the checks that a search finds to byID, and records where a search with too many results ended.
func (t *Table) readChecks(ctx context.Context, node stored.Searcher, request *apiv1.ListDecisionsRequest, byID map[string]*rankedCheck) error {
	var oldestMs int64
	next, err := node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		t.addUnreachable(page.Unreachable)
		for _, d := range page.Decisions {
			byID[d.Id] = stored.CheckOf(d, source{merchantOf(d), mainReason(d.Answer)})
			oldestMs = d.AtMs
		}
		return nil
	})
	if next != "" {
		t.ReadFromMs = max(t.ReadFromMs, oldestMs)
	}
	return err
}

func merchantOf(d *apiv1.Decision) *apiv1.Subject {
	if payee := activity.PayeeOf(d); payee.GetKind() == risk.KindMerchant.String() {
		return payee
	}
	return nil
}

// addRows groups checks into payments, and adds a row for each merchant with a wanted payment.
func (t *Table) addRows(byID map[string]*rankedCheck, isWanted func(*rankedPayment) bool) {
	var checks []*rankedCheck
	for _, id := range slices.Sorted(maps.Keys(byID)) { // the ids give the order within a millisecond
		checks = append(checks, byID[id])
	}
	byToken := map[string]*Row{}
	for _, p := range payment.GroupAll(checks) {
		if !isWanted(p) {
			continue
		}
		all := p.AllChecks()
		i := slices.IndexFunc(all, func(c *rankedCheck) bool { return c.Source.merchant != nil })
		if i < 0 {
			t.WithoutMerchant++
			continue
		}
		t.findOrAddRow(byToken, all[i].Source.merchant).add(p)
	}
	for _, row := range t.Rows {
		row.Payers = countPayers(row.payments)
	}
}

// findOrAddRow keeps a merchant in one row across a key rotation, if one of its payments has tokens of both keys.
func (t *Table) findOrAddRow(byToken map[string]*Row, merchant *apiv1.Subject) (row *Row) {
	for _, token := range merchant.Tokens {
		row = cmp.Or(row, byToken[string(token.Token)])
	}
	if row == nil {
		row = &Row{Merchant: &apiv1.Subject{Kind: merchant.Kind}, Amounts: map[string]int64{}}
		t.Rows = append(t.Rows, row)
	}
	for _, token := range merchant.Tokens {
		if byToken[string(token.Token)] == nil && len(row.Merchant.Tokens) < risk.MaxTokenLookups {
			byToken[string(token.Token)] = row
			row.Merchant.Tokens = append(row.Merchant.Tokens, token)
		}
	}
	return row
}

func (r *Row) add(p *rankedPayment) {
	r.payments = append(r.payments, p)
	r.Count++
	r.TransactionID = cmp.Or(p.First().TransactionID, r.TransactionID)
	if p.Amount != 0 {
		r.Amounts[p.First().Currency] += p.Amount
	}
}

func countPayers(payments []*rankedPayment) int {
	var sales []payers.Sale
	for _, p := range payments {
		sales = append(sales, payers.SaleOf(p))
	}
	return payers.Tally(sales).All
}

// finish sorts the rows, and releases their payments because the console caches the table.
func (t *Table) finish(compare func(a, b *Row) int) *Table {
	slices.SortStableFunc(t.Rows, compare)
	for _, row := range t.Rows {
		row.payments = nil
	}
	return t
}

func byPayers(a, b *Row) int {
	return cmp.Or(cmp.Compare(b.Payers, a.Payers), cmp.Compare(b.Count, a.Count))
}
