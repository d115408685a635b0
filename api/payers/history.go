package payers

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// History is what an institution knows beyond one payee. The nightly run, the backtest and the demo all count
// payers with it.
type History struct {
	// FromMs is the time from which the institution's payments are known.
	FromMs int64
	// OnlyFraudsBeforeMs is the start of the stored decisions, if no earlier undisputed payment is known.
	OnlyFraudsBeforeMs int64

	frauds map[payment.Identifier][]Sale // by the payer's identifiers, oldest first
}

// AddFraud records a confirmed fraud at any payee.
func (h *History) AddFraud(fraud Sale) {
	if h.frauds == nil {
		h.frauds = map[payment.Identifier][]Sale{}
	}
	payerKind := fraud.Parties.Payer().Kind
	for _, id := range fraud.Parties {
		if id.Role == risk.RolePayer && (payment.IdentifiesPayer(id.Kind) || id.Kind == payerKind) {
			h.frauds[id] = slices.Insert(h.frauds[id], indexAfter(h.frauds[id], fraud.AtMs), fraud)
		}
	}
}

// Count counts the payers of one payee in [blame.Period], as of a time. sales must be in the order of time.
func (h *History) Count(sales []Sale, now int64) blame.Payers {
	from, to := periodOf(sales, now)
	sales = sales[indexAfter(sales, from):indexAfter(sales, to)]
	count := h.tally(sales)
	count.IsNew = len(sales) > 0 && blame.IsNewPayee(sales[0].AtMs, h.FromMs, now)
	return count
}

func periodOf(sales []Sale, now int64) (from, to int64) {
	for _, sale := range slices.Backward(sales[:indexAfter(sales, now)]) {
		if sale.IsFraud {
			return blame.Period(sale.AtMs, now)
		}
	}
	return blame.Period(now, now)
}

func (h *History) tally(sales []Sale) (count blame.Payers) {
	payers := make([]struct{ isSeen, isDefrauded, isDefraudedElsewhere bool }, len(sales))
	placeholders := findPlaceholders(sales)
	for i, number := range identify(sales, placeholders) {
		payer := &payers[number]
		if !payer.isSeen {
			payer.isSeen = true
			count.All++
		}
		if sales[i].IsFraud && !payer.isDefrauded {
			payer.isDefrauded = true
			count.Defrauded++
		}
		if sales[i].IsFraud && !payer.isDefraudedElsewhere && h.hasFraudElsewhere(sales[i], placeholders) {
			payer.isDefraudedElsewhere = true
			count.Elsewhere++
		}
	}
	return count
}

// hasFraudElsewhere reports whether the payer had a fraud at another payee within [blame.Window] of a sale.
func (h *History) hasFraudElsewhere(sale Sale, placeholders map[payment.Identifier]bool) bool {
	isElsewhere := func(other Sale) bool { return !sharePayee(sale.Parties, other.Parties) }
	return slices.ContainsFunc(sale.Parties, func(id payment.Identifier) bool {
		frauds := h.frauds[id]
		frauds = frauds[indexAfter(frauds, sale.AtMs-blame.Window):indexAfter(frauds, sale.AtMs+blame.Window-1)]
		return !placeholders[id] && slices.ContainsFunc(frauds, isElsewhere)
	})
}

// sharePayee reports whether two payments have the same payee. Two terminals of one merchant do.
func sharePayee(a, b payment.Parties) bool {
	return slices.ContainsFunc(a, func(id payment.Identifier) bool { return id.Role == risk.RolePayee && slices.Contains(b, id) })
}

// indexAfter returns the index of the first sale after a time.
func indexAfter(sales []Sale, atMs int64) int {
	i, _ := slices.BinarySearchFunc(sales, atMs+1, func(s Sale, atMs int64) int { return cmp.Compare(s.AtMs, atMs) })
	return i
}
