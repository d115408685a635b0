package comparison

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/token"
)

// counter groups answers into payments. Answers are about one payment if they have the same transaction
// id, unless their payers or payees differ, or both their amounts and their days.
type counter struct {
	result      Result
	youngFromMs int64
	byID        map[string][]payment
}

func newCounter(now time.Time) *counter {
	return &counter{
		result:      Result{Card: scorecard.Card{Rows: []*scorecard.Row{}}},
		youngFromMs: now.AddDate(0, 0, -ChargebackDays).UnixMilli(),
		byID:        map[string][]payment{},
	}
}

// addAnswer expects the newest answers first.
func (c *counter) addAnswer(d *apiv1.Decision) {
	if isAboutPendingPayment(d) {
		c.result.Answers++
		c.result.FirstMs = min(cmp.Or(c.result.FirstMs, d.AtMs), d.AtMs)
		c.result.LastMs = max(c.result.LastMs, d.AtMs)
	} else {
		c.result.OtherChecks++
	}
	id := d.Payment.GetTransactionId()
	if id != "" && !token.IsMissingNumber(id) {
		c.findPayment(id, d).add(d)
		return
	}
	var alone payment
	alone.add(d)
	if alone.isChecked {
		c.result.WithoutID++
		c.count(&alone)
	}
}

// findPayment returns the payment that an answer with this id is about, and adds it if it is new.
func (c *counter) findPayment(id string, d *apiv1.Decision) *payment {
	withID, named := c.byID[id], partiesOf(d)
	index := slices.IndexFunc(withID, func(p payment) bool { return !p.parties.contradict(named) && !p.isOtherThan(d) })
	if index < 0 {
		c.byID[id] = append(withID, payment{parties: named})
		return &c.byID[id][len(withID)]
	}
	found := &withID[index]
	found.parties = found.parties.union(named)
	return found
}

func (c *counter) finish() *Result {
	for _, withID := range c.byID {
		for i := range withID {
			if withID[i].isChecked {
				c.count(&withID[i])
			}
		}
	}
	result := c.result // a copy, so that the result does not keep byID in memory
	return &result
}

func (c *counter) count(p *payment) {
	scored := p.score()
	c.result.Add(&scored)
	if scored.Old == scorecard.NotKnown {
		c.result.WithoutOldDecision++
	}
	if p.finding != noFinding {
		return
	}
	if scored.Old == scorecard.NotKnown {
		c.result.WithoutOutcome++
	}
	if scored.Label == scorecard.Good && p.checkedMs >= c.youngFromMs {
		c.result.Young++
	}
	if p.isEnforced {
		c.result.Enforced++
	}
}
