package payers

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// Sale is a payment at the payee whose payers are counted.
type Sale struct {
	Parties payment.Parties
	AtMs    int64
	IsFraud bool
	// ConfirmedAtMs is when a fraud became known.
	ConfirmedAtMs int64

	isOnlyFinding bool
}

// SaleOf converts a payment. Only a confirmed fraud counts against the payee.
func SaleOf[S any](p *payment.Payment[S]) Sale {
	first := p.First()
	return Sale{
		Parties: p.Parties,
		AtMs:    min(first.PaidAtMs(), first.AtMs), // the terminal's clock may be ahead
		IsFraud: p.Finding().Result == outcome.ConfirmedFraud,

		ConfirmedAtMs: p.Finding().AtMs,
		isOnlyFinding: first.IsOnlyFinding,
	}
}

// Tally counts the distinct payers of sales, and those among them who had a fraud.
func Tally(sales []Sale) blame.Payers { return new(History).tally(sales) }

// Identify returns the payer of each sale, as a number below len(sales). It follows [payment.PayerSet],
// but ignores placeholders.
func Identify(sales []Sale) []int { return identify(sales, findPlaceholders(sales)) }

func identify(sales []Sale, placeholders map[payment.Identifier]bool) []int {
	isPlaceholder := func(id payment.Identifier) bool { return placeholders[id] }
	var set payment.PayerSet
	numbers := make([]int, len(sales))
	for i, sale := range sales {
		parties := sale.Parties
		if slices.ContainsFunc(parties, isPlaceholder) {
			parties = slices.DeleteFunc(slices.Clone(parties), isPlaceholder)
		}
		numbers[i] = set.Add(parties)
	}
	for i, number := range numbers {
		numbers[i] = set.Resolve(number)
	}
	return numbers
}

// minSharers is the number of cards, or of other identifiers of one kind, from which an identifier that
// they share is a placeholder. Ten good cards and a stolen one are the smallest group in which less than
// a tenth had a fraud.
const minSharers = 10

// findPlaceholders recognizes placeholders by their use, because the token of a till's default phone
// number looks like any other. It skips frauds, so that a thief with many stolen cards remains one payer.
func findPlaceholders(sales []Sale) map[payment.Identifier]bool {
	type sharing struct {
		shared payment.Identifier
		by     risk.Kind
	}
	isPayer := func(id payment.Identifier) bool { return id.Role == risk.RolePayer && payment.IdentifiesPayer(id.Kind) }
	sharers := map[sharing][]uint64{}
	placeholders := map[payment.Identifier]bool{}
	for _, sale := range sales {
		for _, id := range sale.Parties {
			if sale.IsFraud || !isPayer(id) || placeholders[id] {
				continue
			}
			for _, other := range sale.Parties {
				key := sharing{id, other.Kind}
				if !isPayer(other) || other.Kind == id.Kind || other.Epoch != id.Epoch || slices.Contains(sharers[key], other.Hash) {
					continue
				}
				sharers[key] = append(sharers[key], other.Hash)
				if len(sharers[key]) == minSharers {
					placeholders[id] = true
				}
			}
		}
	}
	return placeholders
}
