package web

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// FormatMoney formats an amount as in "18,000.00 CNY". The amount is given in minor units.
func (l Locale) FormatMoney(minor int64, currency string) string {
	unit := currency
	if l.Chinese && currency == "CNY" {
		unit = "元"
	}
	return figures.Money(minor, currency) + " " + unit
}

// FormatKnownMoney formats an amount, omitting the currency code if it is not a known one.
func (l Locale) FormatKnownMoney(minor int64, currency string) string {
	if _, ok := risk.Currencies.Canonical(currency); !ok {
		currency = ""
	}
	return strings.TrimSpace(l.FormatMoney(minor, currency))
}

// FormatTotals formats the total for each currency, largest first.
func (l Locale) FormatTotals(sums map[string]int64) (texts []string) {
	for _, currency := range slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
	}) {
		texts = append(texts, l.FormatKnownMoney(sums[currency], currency))
	}
	return texts
}

// FormatSums formats the total for each currency, largest first.
func (l Locale) FormatSums(amounts map[string]int64) (texts []string) {
	for _, currency := range slices.SortedFunc(maps.Keys(amounts), func(a, b string) int {
		return cmp.Or(cmp.Compare(amounts[b], amounts[a]), strings.Compare(a, b))
	}) {
		texts = append(texts, l.FormatMoney(amounts[currency], currency))
	}
	return texts
}
