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
	subjects     []int // and those of all its payments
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
	p.busiestMonth, p.subjects = make([]int, p.institutions), make([]int, p.institutions)
	p.measure(p.history.Payments)
	p.measure(p.history.Refunds)
	p.measure(p.history.Declines)
}

// measure adds the subjects of payments to p.subjects, and those of their busiest month to p.busiestMonth.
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
		p.subjects[institution] += count
		p.busiestMonth[institution] = max(p.busiestMonth[institution], before[institution]+inMonth[institution])
	}
}

// countedSubjects returns for how many subjects of a payment the rules read counters.
func (p *plan) countedSubjects(payment *history.Payment) (count int) {
	p.history.Subjects(payment, func(role risk.Role, id history.ID) {
		if p.neededFacts.Roles[role] || p.neededFacts.Kinds[p.history.Identifiers[id].Lookup.Kind] {
			count++
		}
	})
	return max(count, len(p.neededFacts.Counters))
}

// The counters take their memory as payments arrive, up to these bytes for each subject of the busiest
// month. With ampleBytes, most subjects that are busy get buckets. With leastBytes, the others stay
// exact in their place.
const (
	ampleBytes    = 1024
	leastBytes    = 128
	ampleTotal    = 512 << 20
	smallestBytes = 1 << 20
)

// newCounters returns counters that forget nothing that a rule reads.
func (p *plan) newCounters(institution uint32) *check.VelocityCounters {
	month := int64(p.busiestMonth[institution])
	bytes := int64(smallestBytes)
	if p.neededFacts.Windows != 0 || p.neededFacts.Today || len(p.neededFacts.Counters) > 0 {
		bytes += max(month*leastBytes, min(month*ampleBytes, ampleTotal/int64(p.institutions)))
	}
	habits := 2 * min(p.subjects[institution], 2*len(p.history.Identifiers)) // a subject may pay in several currencies
	const daysOfRepetitions = 4
	return check.NewVelocityCounters(1024+habits, int(1024+month*daysOfRepetitions/countedDays), bytes)
}
