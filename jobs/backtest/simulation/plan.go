package simulation

import (
	"cmp"
	"slices"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// DefaultLife is the usual value of Options.Life.
const DefaultLife = 28 * 24 * time.Hour

// Options configure a replay.
type Options struct {
	// Institutions is how many are made up: payer number p belongs to institution p % Institutions. Zero
	// takes those that the history names.
	Institutions  uint32
	Delay         time.Duration // time from a fraud until it is known, unless the history has that time
	Life          time.Duration // how long a report stays in force on a plain list
	RestThreshold uint16        // a listing is paused once this many institutions find no fraud; 0 means never
	Code          uint16        // the risk type of all reports; 0 lets the institutions choose
	// Since is the time from which payments are counted and answered, in Unix milliseconds. Earlier ones
	// still fill the counters and the lists.
	Since int64

	Rules        []byte // the network's set; nil for the starter rules
	OwnRules     []byte // the own set of each institution; may be nil
	NoAmountRule bool   // leave out [AmountRule]
	WatchPayers  bool   // enforce the starter rules on a payer's unusual amounts

	NamedLists map[string][]check.ExceptionChange // that OwnRules read; the same at each institution

	// Progress, if set, is called with a number of payments that grows with the work of all policies.
	Progress func(payments int)
	// Answer, if set, is called with each answer under the policy Default, in the order of time.
	Answer func(*Answer) error
}

// plan is what all passes of a replay share. They do not change it.
type plan struct {
	history      *history.History
	options      Options
	institutions uint32

	networkRules  []byte
	network       *rules.Program
	ownRules      *rules.Program // may be nil
	hasAmountRule bool
	neededFacts   rules.NeededFacts // by both sets

	// busiestMonth has, for each institution, the most subjects that it counts within countedDays.
	busiestMonth []int
}

// countedDays covers the longest window of a counter, with its blur.
const countedDays = 35

func newPlan(h *history.History, o Options) (*plan, error) {
	p := &plan{history: h, options: o, institutions: cmp.Or(o.Institutions, uint32(h.Institutions))}
	switch {
	case p.institutions == 0:
		return nil, problem.Errorf("institutions: at least 1 institution is required")
	case o.Delay < 0 || o.Life <= 0:
		return nil, problem.Errorf("delay: the delay must not be negative, and the report lifetime (life) must be positive")
	case len(h.Payments) == 0:
		return nil, problem.Errorf("file: the file contains no payments")
	case risk.IsVictimType(o.Code):
		return nil, problem.Errorf("code: %d describes a victim, but a replay reports the payee; choose another risk type", o.Code)
	}
	if err := p.compileRules(); err != nil {
		return nil, err
	}
	p.measureInstitutions()
	return p, nil
}

func (p *plan) institutionOf(payment *history.Payment) uint32 {
	if p.options.Institutions == 0 {
		return uint32(payment.Institution)
	}
	return payment.PayerNumber % p.institutions
}

func (p *plan) allInstitutions() []uint32 {
	all := make([]uint32, p.institutions)
	for i := range all {
		all[i] = uint32(i)
	}
	return all
}

func (p *plan) measureInstitutions() {
	p.busiestMonth = make([]int, p.institutions)
	p.measure(p.history.Payments)
	p.measure(p.history.Refunds)
	p.measure(p.history.Declines)
}

// measure adds the subjects of the busiest month of some payments to p.busiestMonth.
func (p *plan) measure(payments []history.Payment) {
	before := slices.Clone(p.busiestMonth)
	inMonth := make([]int, p.institutions)
	oldest := 0
	for i := range payments {
		for ; payments[oldest].At < payments[i].At-countedDays*day; oldest++ {
			inMonth[p.institutionOf(&payments[oldest])] -= p.countedSubjects(&payments[oldest])
		}
		institution, count := p.institutionOf(&payments[i]), p.countedSubjects(&payments[i])
		inMonth[institution] += count
		p.busiestMonth[institution] = max(p.busiestMonth[institution], before[institution]+inMonth[institution])
	}
}

// countedSubjects returns about how many subjects a payment has in all counters.
func (p *plan) countedSubjects(payment *history.Payment) (count int) {
	p.history.Subjects(payment, func(role risk.Role, id history.ID) {
		kind := p.history.Identifiers[id].Lookup.Kind
		for _, c := range p.neededFacts.Counters {
			if cmp.Or(c.By.Role, role) == role && cmp.Or(c.By.Kind, kind) == kind {
				count++
			}
		}
	})
	return count
}

// newCounters returns counters that forget nothing that a rule reads. They take their memory as payments arrive.
func (p *plan) newCounters(institution uint32) *check.VelocityCounters {
	const bytesPerSubject, smallestBytes = 1024, 1 << 20
	return check.NewVelocityCounters(0, 0, smallestBytes+int64(p.busiestMonth[institution])*bytesPerSubject)
}
