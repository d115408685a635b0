package check

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	startTime = int64(1_767_225_600_000) // midnight in UTC
	dayMillis = int64(24 * time.Hour / time.Millisecond)
)

var windowLengths = [rules.Windows]time.Duration{time.Minute, 10 * time.Minute, time.Hour, 24 * time.Hour, 7 * 24 * time.Hour, 30 * 24 * time.Hour}

// readingRules returns a shadow rule for each subject that reads some facts. A name that ends in _ stands for all windows.
func readingRules(subjects, facts string) (text string) {
	for subject := range strings.FieldsSeq(subjects) {
		var names []string
		for fact := range strings.FieldsSeq(facts) {
			for i := 0; i < rules.Windows && strings.HasSuffix(fact, "_"); i++ {
				names = append(names, subject+"."+fact+rules.WindowNames[i])
			}
			if !strings.HasSuffix(fact, "_") {
				names = append(names, subject+"."+fact)
			}
		}
		text += fmt.Sprintf("  - {id: %s-%d, phase: in, advice: observe, mode: shadow, reason: {en: a, zh: 一}, when: %s < 0}\n", subject, len(names), strings.Join(names, " + "))
	}
	return text
}

// newLoggedCounters returns counters with a log, as in a node.
func newLoggedCounters(subjects int, bytes int64) *VelocityCounters {
	d := NewVelocityCounters(subjects, 0, bytes)
	d.UseLog(countlog.New(0))
	return d
}

// trimLog frees the memory of the log, as a node does every second.
func (d *VelocityCounters) trimLog() { _ = d.log.Trim(0, 0, nil) }

// payers is a node whose rules read the counts, habits and signs of payers.
type payers struct {
	*cluster
	clock int64
	ids   int
}

func newPayers(t *testing.T) *payers {
	p := &payers{clock: startTime}
	p.cluster = newCluster(t, &p.clock, 1, func() *Checker {
		return newCountingChecker(t, NewVelocityCounters(1000, 0, 0), verdictRules+readingRules("payer", "count_ habit_payments signs_7d"), &p.clock)
	})
	return p
}

// pay checks a new payment, whose category decides its advice.
func (p *payers) pay(payer int, amount int64, mcc string) *Query {
	p.ids++
	q := paymentBy(p.ids, payer, amount)
	return p.repeat(q, mcc)
}

func (p *payers) repeat(q *Query, mcc string) *Query {
	q.Now, q.Payment.MCC = time.UnixMilli(p.clock), mcc
	mustCheck(p.t, p.nodes[0], q)
	return q
}

func (p *payers) correct(q *Query, correction Correction) {
	p.nodes[0].Correct(q, risk.Allow, correction)
}

// read returns the facts for a payment.
func (p *payers) read(payer int, amount int64, currency string) rules.Velocity {
	q := paymentBy(-1, payer, amount)
	q.IsLookUp, q.Payment.Currency = true, currency
	mustCheck(p.t, p.nodes[0], q)
	return q.Facts().ByRole[risk.RolePayer].Moves
}

func (p *payers) facts(payer int) rules.Velocity { return p.read(payer, 1, "CNY") }
