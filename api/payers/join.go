package payers

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// storedSale is a payment that a node has stored.
type storedSale struct {
	Sale
	makesPayer bool
	isDisputed bool // it has or had a fraud or a chargeback
	hasFinding bool // even confirmed_good, which a file of disputes would include
}

// join matches a file's rows with the stored payments at one payee. The node knows the advice and the outcomes,
// so its payment decides whether a matching row counts. Only a payment without an outcome yields to an unpaid row.
type join struct {
	search  *Search
	stored  []*storedSale // in the order of time
	byOrder map[Order][]*storedSale
}

func (p *Payee) newJoin() *join {
	j := &join{search: p.search, byOrder: map[Order][]*storedSale{}}
	isDispute := func(o payment.Outcome) bool { return o.Result.IsFraud() }
	// The ids give the order within a millisecond.
	slices.SortFunc(p.checks, func(a, b *payment.Check[decisionID]) int { return cmp.Compare(a.Source, b.Source) })
	payments := payment.GroupAll(p.checks)
	recordsApprovals := slices.ContainsFunc(payments, func(paid *payment.Payment[decisionID]) bool { return paid.Authorization() == outcome.Approved })
	for _, paid := range payments {
		order := OrderOf(paid.First().TransactionID)
		sale := &storedSale{Sale: SaleOf(paid), makesPayer: makesPayer(paid) && !p.unpaid[order].overrides(paid, recordsApprovals)}
		sale.isDisputed = slices.ContainsFunc(paid.Outcomes, isDispute) || p.search.isDisputed(order, paid.Parties)
		sale.hasFinding = paid.Finding().Result.IsFinding()
		j.stored = append(j.stored, sale)
		if order != 0 {
			j.byOrder[order] = append(j.byOrder[order], sale)
		}
	}
	slices.SortStableFunc(j.stored, func(a, b *storedSale) int { return cmp.Compare(a.AtMs, b.AtMs) })
	return j
}

// sales returns the stored payments that make a payer, in the order of time.
func (j *join) sales() (sales []Sale) {
	for _, sale := range j.stored {
		if sale.makesPayer {
			sales = append(sales, sale.Sale)
		}
	}
	return sales
}

// merge returns the payment of a row. If that is stored, it gains the row's identifiers, so a payer counts once even
// if the checks name a card and the file names a phone. Otherwise, the result shares the row's memory.
func (j *join) merge(row *Row) (sale storedSale, isStored bool) {
	if known := j.find(row); known != nil {
		known.isDisputed = known.isDisputed || row.isDisputed
		for _, id := range row.Payer {
			if !slices.Contains(known.Parties, id) {
				known.Parties = append(slices.Clip(known.Parties), id)
			}
		}
		return *known, true
	}
	isDisputed := row.isDisputed || j.search.isDisputed(row.Order, row.Payer)
	return storedSale{Sale: Sale{Parties: row.Payer, AtMs: row.AtMs}, makesPayer: row.Status == Paid, isDisputed: isDisputed}, false
}

func (j *join) find(row *Row) *storedSale {
	for _, known := range j.byOrder[row.Order] {
		if known.matches(row) {
			return known
		}
	}
	return nil
}

// matches reports whether a row with the payment's transaction id is that payment. Terminals reuse their ids.
func (s *storedSale) matches(row *Row) bool {
	isShared := func(id payment.Identifier) bool { return slices.Contains(s.Parties, id) }
	isNear := max(s.AtMs-row.AtMs, row.AtMs-s.AtMs) < payment.RepeatWindowMillis
	return !s.Parties.Differ(row.Payer) && (isNear || s.isDisputed || s.hasFinding || slices.ContainsFunc(row.Payer, isShared))
}
