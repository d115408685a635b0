package payments

import (
	"strings"

	"github.com/risknet/risknet/api/stored"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
)

// Total is a number of payments with their amounts. The zero value is empty.
type Total struct {
	Count        int
	Amounts      map[string]int64 // by currency
	IsLowerBound bool
}

// Add counts a payment and its amount.
func (t *Total) Add(p *stored.Payment) { t.AddAmount(p, p.Amount) }

// AddAmount counts a payment with another amount, such as the one that was refused.
func (t *Total) AddAmount(p *stored.Payment, amount int64) {
	t.Count++
	if amount == 0 {
		return
	}
	if t.Amounts == nil {
		t.Amounts = map[string]int64{}
	}
	t.Amounts[p.First().Currency] += amount
}

// Stat returns the total as a figure for a page.
func (t *Total) Stat(l web.Locale, label string) web.Stat {
	stat := web.Stat{Label: label, Number: explain.FormatNumber(t.Count), Note: strings.Join(l.FormatTotals(t.Amounts), " · ")}
	if t.IsLowerBound {
		stat.Number = "≥ " + stat.Number
	}
	return stat
}
