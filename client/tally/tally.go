// Package tally counts the cells of a file that were not understood, and describes them for a
// warning.
package tally

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk/figures"
	"github.com/risknet/risknet/risk/mask"
)

const (
	// maxShown is the number of values that are described for each column.
	maxShown = 10
	// maxValues limits the memory for a column in which each row has another value.
	maxValues = 10_000
)

// Values counts values by column. The zero value is ready to use.
type Values struct{ columns map[string]*column }

type column struct {
	values map[string]*total
	rest   total // the values beyond maxValues
}

type total struct {
	count int64
	sums  map[string]int64 // minor units by currency
}

// Add records that count rows have a value in the column with this title. amount is their sum in
// minor units. currency is empty if the rows have no amounts.
func (v *Values) Add(title, value string, count int64, currency string, amount int64) {
	if v.columns == nil {
		v.columns = map[string]*column{}
	}
	c := v.columns[title]
	if c == nil {
		c = &column{values: map[string]*total{}}
		v.columns[title] = c
	}
	if c.values[value] == nil && len(c.values) < maxValues {
		c.values[strings.Clone(value)] = &total{}
	}
	t := cmp.Or(c.values[value], &c.rest)
	t.count += count
	t.addAmount(currency, amount)
}

func (t *total) addAmount(currency string, amount int64) {
	if currency == "" {
		return
	}
	if t.sums == nil {
		t.sums = map[string]int64{}
	}
	t.sums[currency] += min(amount, math.MaxInt64-t.sums[currency])
}

func (t *total) String() string {
	parts := []string{fmt.Sprint(t.count)}
	for _, currency := range slices.Sorted(maps.Keys(t.sums)) {
		parts = append(parts, figures.Sum{Currency: currency, Amount: t.sums[currency]}.Text())
	}
	return strings.Join(parts, ", ")
}

// Texts returns a text for each column. It has the title, and the most frequent values with
// personal numbers masked.
func (v *Values) Texts() (texts []i18n.Text) {
	for _, title := range slices.Sorted(maps.Keys(v.columns)) {
		texts = append(texts, i18n.Textf("{unknown values}%s: %s", title, v.columns[title].describe()))
	}
	return texts
}

// Describe returns the [Values.Texts], each behind effect, which says what happened to the rows.
func (v *Values) Describe(effect i18n.Text) (texts []i18n.Text) {
	for _, column := range v.Texts() {
		texts = append(texts, i18n.Textf("{unknown values}%s: %s", effect, column))
	}
	return texts
}

func (c *column) describe() i18n.List {
	values := slices.SortedFunc(maps.Keys(c.values), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.values[b].count, c.values[a].count), cmp.Compare(a, b))
	})
	var parts i18n.List
	rest := total{count: c.rest.count, sums: maps.Clone(c.rest.sums)}
	for i, value := range values {
		t := c.values[value]
		if i < maxShown {
			parts = append(parts, fmt.Sprintf("%.60q (%s)", mask.Text(value), t))
			continue
		}
		rest.count += t.count
		for currency, amount := range t.sums {
			rest.addAmount(currency, amount)
		}
	}
	if rest.count > 0 {
		parts = append(parts, i18n.Textf("other values (%s)", &rest))
	}
	return parts
}
