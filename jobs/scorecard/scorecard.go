// Package scorecard adds up what advice has done to frauds and to good payments: in all, by rule, and
// beside the decisions of an old system. A replay and the stored answers of a node fill the same card.
package scorecard

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/rules"
)

// Label says how a payment turned out.
type Label uint8

// The labels. Only Good and Fraud count in shares.
const (
	// Neither is the label of an attempt that was refused, so that nobody learned what it was.
	Neither Label = iota
	Good
	Fraud
)

// LabelOf returns the label of a payment, given its finding or else its authorization result.
func LabelOf(result outcome.Result) Label {
	switch {
	case result.IsFraud():
		return Fraud
	case result == outcome.Declined, result == outcome.Reversed:
		return Neither
	}
	return Good
}

// OldDecision is what the institution's old system did with a payment.
type OldDecision uint8

// The decisions of an old system.
const (
	NotKnown OldDecision = iota
	Approved
	Declined
)

// Listings names the row of all listings of the shared list. No rule can have this id.
const Listings = "listing"

// Mode says whether a row stops the payments that it matches.
type Mode string

// The modes of a row, in the order of the table.
const (
	Stops    Mode = "stops"
	Observes Mode = "observes" // its advice lets the payment go on
	Shadow   Mode = "shadow"
)

// Cause names a row: a rule, [Listings], or another reason of an answer. The ids of own rules begin
// with "own/". A rule whose mode has changed has a row for each mode.
type Cause struct {
	Rule string `json:"rule"`
	Mode Mode   `json:"mode"`
}

// Payment is one payment with its final advice.
type Payment struct {
	Amount    int64 // in minor units
	Currency  string
	Label     Label
	Old       OldDecision
	IsStopped bool    // the advice is stricter than observe
	Causes    []Cause // each once

	PassedAfterStop bool // it was stopped, but went through after verification
}

// Sum counts payments, and adds up their amounts.
type Sum struct {
	Payments int              `json:"payments"`
	Amounts  map[string]int64 `json:"amounts,omitempty"` // minor units, by currency
}

// Split divides payments by their label.
type Split struct {
	Frauds  Sum `json:"frauds"`
	Good    Sum `json:"good"`
	Neither Sum `json:"neither"`
}

// Row has the payments of one cause.
type Row struct {
	Cause
	Matched Split `json:"matched"`
	// Alone has the matched payments that no other cause stops. For a row that stops nothing, that is
	// what it would add.
	Alone Split `json:"alone"`
}

// Comparison divides the payments with an [OldDecision] by who stops them.
type Comparison struct {
	Both        Split `json:"both"`
	OnlyOld     Split `json:"only_old"`
	OnlyRisknet Split `json:"only_risknet"`
	None        Split `json:"none"`
}

// Card has the sums. Its zero value is ready for use.
type Card struct {
	All     Split       `json:"all"`
	Stopped Split       `json:"stopped"`
	Rows    []*Row      `json:"by_rule"`
	Old     *Comparison `json:"old_system,omitempty"` // nil if no payment has an OldDecision
	// Passed is the part of Stopped that went through after verification.
	Passed Split `json:"passed_after_verification,omitzero"`
	// AddedByOwnShadow has the payments that nothing stops, and that at least one own rule in shadow mode matches.
	AddedByOwnShadow Split `json:"added_by_own_shadow_rules,omitzero"`
}

// NetStopped returns Stopped without the amounts of Passed, because that money was paid. The numbers of
// payments are unchanged.
func (c *Card) NetStopped() Split {
	return Split{
		Frauds:  c.Stopped.Frauds.minusAmounts(c.Passed.Frauds),
		Good:    c.Stopped.Good.minusAmounts(c.Passed.Good),
		Neither: c.Stopped.Neither, // a declined payment did not go through
	}
}

func (s Sum) minusAmounts(part Sum) Sum {
	s.Amounts = maps.Clone(s.Amounts)
	for currency, amount := range part.Amounts {
		s.Amounts[currency] -= amount
	}
	return s
}

// Add counts a payment. It does not keep p.
func (c *Card) Add(p *Payment) {
	c.All.Add(p)
	if p.IsStopped {
		c.Stopped.Add(p)
	}
	if p.PassedAfterStop {
		c.Passed.Add(p)
	}
	isOwnShadow := func(cause Cause) bool { return cause.Mode == Shadow && strings.HasPrefix(cause.Rule, rules.OwnPrefix) }
	if !p.IsStopped && slices.ContainsFunc(p.Causes, isOwnShadow) {
		c.AddedByOwnShadow.Add(p)
	}
	stoppers := 0
	for _, cause := range p.Causes {
		if cause.Mode == Stops {
			stoppers++
		}
	}
	for _, cause := range p.Causes {
		row := c.Row(cause)
		row.Matched.Add(p)
		isAlone := !p.IsStopped
		if cause.Mode == Stops {
			isAlone = p.IsStopped && stoppers == 1
		}
		if isAlone {
			row.Alone.Add(p)
		}
	}
	c.compare(p)
}

// Row returns the row of a cause, and adds an empty one if there is none.
func (c *Card) Row(cause Cause) *Row {
	for _, row := range c.Rows {
		if row.Cause == cause {
			return row
		}
	}
	row := &Row{Cause: cause}
	c.Rows = append(c.Rows, row)
	return row
}

// Sort orders the rows by mode, and then by the payments that they match. Rows without any come last.
func (c *Card) Sort() {
	modes := []Mode{Stops, Observes, Shadow}
	slices.SortFunc(c.Rows, func(a, b *Row) int {
		return cmp.Or(
			min(1, b.Matched.Payments())-min(1, a.Matched.Payments()),
			slices.Index(modes, a.Mode)-slices.Index(modes, b.Mode),
			b.Matched.Payments()-a.Matched.Payments(),
			cmp.Compare(a.Rule, b.Rule),
		)
	})
}

func (c *Card) compare(p *Payment) {
	if p.Old == NotKnown {
		return
	}
	if c.Old == nil {
		c.Old = &Comparison{}
	}
	switch {
	case p.Old == Declined && p.IsStopped:
		c.Old.Both.Add(p)
	case p.Old == Declined:
		c.Old.OnlyOld.Add(p)
	case p.IsStopped:
		c.Old.OnlyRisknet.Add(p)
	default:
		c.Old.None.Add(p)
	}
}

// Add counts a payment under its label.
func (s *Split) Add(p *Payment) {
	sum := &s.Neither
	switch p.Label {
	case Fraud:
		sum = &s.Frauds
	case Good:
		sum = &s.Good
	}
	sum.Payments++
	if p.Amount == 0 {
		return
	}
	if sum.Amounts == nil {
		sum.Amounts = map[string]int64{}
	}
	total := sum.Amounts[p.Currency]
	sum.Amounts[p.Currency] = total + min(p.Amount, maxTotal-total)
}

// maxTotal is where a sum of amounts stays, instead of overflowing.
const maxTotal = 1<<63 - 1

// Payments counts the payments of all labels.
func (s *Split) Payments() int { return s.Frauds.Payments + s.Good.Payments + s.Neither.Payments }
