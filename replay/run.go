package replay

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// Options configure a replay.
type Options struct {
	Institutions  uint32        // customer c belongs to institution c % Institutions
	Delay         time.Duration // time from a fraud until it is reported
	Life          time.Duration // how long a report stays in force under the baseline policies
	NoAmountRule  bool          // leave out the rule for large amounts
	RestThreshold uint16        // a listing is paused once this many institutions find no fraud; 0 means never
	WatchPayers   bool          // enable the rule that monitors a payer after a suspicious payment
	Progress      func(payments int)

	customers int // capacity of each institution's payment counters
}

// The policies that a replay compares. A policy decides which payments are stopped. The first three
// are the baseline policies, which use a plain blacklist of terminals.
const (
	Alone           = "alone"            // one report by the payer's own institution is enough
	SharedOne       = "shared_one"       // one report by any institution is enough
	SharedTwo       = "shared_two"       // two institutions must have reported
	Default         = "default"          // the network's default policy and rules
	DefaultUnshared = "default_unshared" // like Default, but institutions do not share reports
)

// Policies returns the names of the policies in display order.
func Policies() []string { return []string{Alone, SharedOne, SharedTwo, Default, DefaultUnshared} }

// baselineRules expresses the three baseline policies as rules. The rules are in shadow mode, so a
// verdict lists the matching rules but ignores their advice. One pass can therefore evaluate all
// three policies.
const baselineRules = `
name: policies-of-old
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: alone, phase: in, when: terminal.own, advice: deny, mode: shadow, reason: {en: Own., zh: 本机构。}}
  - {id: shared-one, phase: in, when: terminal.reporters >= 1, advice: deny, mode: shadow, reason: {en: One., zh: 一家。}}
  - {id: shared-two, phase: in, when: terminal.reporters >= 2, advice: deny, mode: shadow, reason: {en: Two., zh: 两家。}}
`

const amountRule = `
  - id: large-amount
    phase: in
    when: payment.amount > 22000
    advice: step_up
    reason:
      en: An amount that customers here do not pay in one go.
      zh: 单笔金额异常偏大。
`

// watchPayersRuleLine is the first line of the rule that Options.WatchPayers turns on. In the starter rule
// set, that rule is in shadow mode.
const watchPayersRuleLine = "id: unusual-amount-after-sign\n"

// defaultRules returns the starter rule set, adjusted for the options. Unless o.NoAmountRule is
// set, it adds a rule for amounts that are unusually large in the simulated market.
func defaultRules(o *Options) []byte {
	text := strings.TrimRight(string(industry.Source), "\n") + "\n"
	if before, rule, found := strings.Cut(text, watchPayersRuleLine); found && o.WatchPayers {
		text = before + watchPayersRuleLine + strings.Replace(rule, "    mode: shadow\n", "", 1)
	}
	if !o.NoAmountRule {
		text += amountRule
	}
	return []byte(text)
}

// Run replays the payments under each policy and returns the results. The payments must be sorted
// by time.
func Run(ctx context.Context, payments []Payment, o Options) (*Result, error) {
	if o.Institutions == 0 {
		return nil, problem.Errorf("institutions: at least 1 institution is required")
	}
	if o.Delay < 0 || o.Life <= 0 {
		return nil, problem.Errorf("delay: the delay must not be negative, and the report lifetime (life) must be positive")
	}
	if len(payments) == 0 {
		return nil, problem.Errorf("file: the file contains no payments")
	}
	o.customers = 4 * countCustomers(payments) / int(o.Institutions)
	allInstitutions := make([]uint32, o.Institutions)
	for i := range allInstitutions {
		allInstitutions[i] = uint32(i)
	}
	baseline := &simulation{options: &o, rules: []byte(baselineRules), reportFraud: newBaselineReportFunc(o.Life.Milliseconds()), markStopped: stopByShadowRules, policies: Policies()[:3]}
	shared, err := newPolicySimulation(&o, Default)
	if err != nil {
		return nil, err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(2)
	group.Go(func() error { return baseline.run(ctx, payments, allInstitutions) })
	group.Go(func() error { return shared.run(ctx, payments, allInstitutions) })
	simulations := []*simulation{baseline, shared}
	for _, i := range allInstitutions {
		unshared, err := newPolicySimulation(&o, DefaultUnshared)
		if err != nil {
			return nil, err
		}
		simulations = append(simulations, unshared)
		group.Go(func() error { return unshared.run(ctx, payments, []uint32{i}) })
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return mergeResults(payments, simulations), nil
}

// simulation is one pass of the payments through one simulated network.
type simulation struct {
	options       *Options
	rules         []byte
	reportFraud   reportFunc
	fraudReporter *fraudReporter // decides what to report; nil for the baseline policies
	markStopped   func(v *risk.Verdict, stopped map[string]bool)
	policies      []string                                            // the policies that this pass evaluates
	onVerdict     func(n *network, p *Payment, v *risk.Verdict) error // if set, called with each verdict

	tallies map[string]*Tally
	today   int64 // the simulated day, in days since the Unix epoch
}

// newPolicySimulation returns a simulation of the network's default policy and rules. Its results
// are counted under the given name.
func newPolicySimulation(o *Options, name string) (*simulation, error) {
	text := defaultRules(o)
	d, err := newFraudReporter(text)
	if err != nil {
		return nil, err
	}
	return &simulation{options: o, rules: text, reportFraud: d.reportFraud, fraudReporter: d, markStopped: stopByAdvice, policies: []string{name}}, nil
}

// stopByShadowRules marks the payment as stopped under each baseline policy whose rule has matched.
func stopByShadowRules(v *risk.Verdict, stopped map[string]bool) {
	for _, id := range v.Shadow {
		stopped[strings.ReplaceAll(id, "-", "_")] = true
	}
}

// stopByAdvice marks the payment as stopped if the advice is stricter than Observe.
func stopByAdvice(v *risk.Verdict, stopped map[string]bool) {
	for name := range stopped {
		stopped[name] = v.Advice > risk.Observe
	}
}

// cancelCheckInterval is the number of payments between checks for cancellation.
const cancelCheckInterval = 256

func (sim *simulation) run(ctx context.Context, payments []Payment, institutions []uint32) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	n, err := newNetwork(payments[0].At-day, institutions, sim.rules, sim.options.customers)
	if err != nil {
		return err
	}
	if sim.fraudReporter != nil && sim.options.RestThreshold != 0 {
		if err := n.setRestThreshold(sim.options.RestThreshold); err != nil {
			return errors.Join(err, n.close())
		}
	}
	sim.tallies = map[string]*Tally{}
	stopped := map[string]bool{}
	for _, name := range sim.policies {
		sim.tallies[name], stopped[name] = newTally(), false
	}
	err = sim.replayPayments(ctx, n, payments, stopped)
	if closeErr := n.close(); err == nil {
		err = closeErr
	}
	return err
}

func (sim *simulation) replayPayments(ctx context.Context, n *network, payments []Payment, stopped map[string]bool) error {
	delay := sim.options.Delay.Milliseconds()
	var losses []checkedPayment // frauds that are not yet discovered, oldest first
	for i := range payments {
		if i%cancelCheckInterval == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		p := &payments[i]
		m := n.members[p.Customer%sim.options.Institutions]
		if m == nil {
			continue
		}
		for len(losses) > 0 && losses[0].At+delay <= p.At {
			if err := sim.discoverFraud(n, losses[0], delay); err != nil {
				return err
			}
			losses = losses[1:]
		}
		if err := sim.reportCleanTerminalsDaily(n, p.At); err != nil {
			return err
		}
		v, err := n.checkPayment(m, p)
		if err != nil {
			return err
		}
		for name := range stopped {
			stopped[name] = false
		}
		sim.markStopped(v, stopped)
		if sim.onVerdict != nil {
			if err := sim.onVerdict(n, p, v); err != nil {
				return err
			}
		}
		for name, tally := range sim.tallies {
			tally.add(p, stopped[name], earliestReportTime(v))
		}
		if l, known, err := sim.recordOutcome(n, m, p, v); err != nil {
			return err
		} else if p.Fraud && !known {
			losses = append(losses, l)
		}
		if progress := sim.options.Progress; progress != nil && i%16384 == 0 {
			progress(i)
		}
	}
	return nil
}

// reportCleanTerminalsDaily makes the institutions report the listed terminals at which they have
// found no more fraud. It does so before the first payment of each day, and only if
// sim.fraudReporter and RestThreshold are set.
func (sim *simulation) reportCleanTerminalsDaily(n *network, at int64) error {
	if sim.fraudReporter == nil || sim.options.RestThreshold == 0 || at/day == sim.today {
		return nil
	}
	sim.today, n.now = at/day, max(n.now, at)
	return sim.fraudReporter.reportCleanPlaces(n)
}

// recordOutcome passes a verdict to sim.fraudReporter, if it is set. If the institution learns at
// once whether the payment is a fraud, known is true and any fraud is reported here. Otherwise the
// caller must report a fraud after the delay.
func (sim *simulation) recordOutcome(n *network, m *member, p *Payment, v *risk.Verdict) (l checkedPayment, known bool, err error) {
	l.Payment, l.hasPassed = p, v.Advice <= risk.Observe
	if sim.fraudReporter == nil {
		return l, false, nil
	}
	known = v.Advice > risk.Observe && identifiesPayer(p)
	learned := p.At
	if !known {
		learned += sim.options.Delay.Milliseconds()
	}
	sim.fraudReporter.recordStopped(m, p, v, learned)
	if l.stop = stopReasons(m.checker, v); known {
		if err := n.recordOutcome(m, l); err != nil {
			return l, known, err
		}
	}
	if l.unusual, err = sim.fraudReporter.recordAnswer(n, m, p, v, known && !p.Fraud); err == nil && known && p.Fraud {
		err = sim.reportFraud(n, m, l)
	}
	return l, known, err
}

// stopReasons returns why the verdict stopped the payment.
func stopReasons(checker *check.Checker, v *risk.Verdict) (stop blame.Stop) {
	for i := range v.Reasons {
		if r := &v.Reasons[i]; r.Advice > risk.Observe {
			stop.ByListing = stop.ByListing || r.Rule == ""
			stop.ForAmount = stop.ForAmount || checker.IsAmountRule(r.Rule)
		}
	}
	return stop
}

// discoverFraud advances the clock to the time at which the customer's institution learns of a
// fraud, and then reports the fraud.
func (sim *simulation) discoverFraud(n *network, l checkedPayment, delay int64) error {
	n.now = max(n.now, l.At+delay)
	m := n.members[l.Customer%sim.options.Institutions]
	if sim.fraudReporter != nil {
		if err := n.recordOutcome(m, l); err != nil {
			return err
		}
	}
	return sim.reportFraud(n, m, l)
}

// earliestReportTime returns the time of the oldest report among a verdict's reasons, or 0 if there
// is none.
func earliestReportTime(v *risk.Verdict) int64 {
	at := int64(0)
	for i := range v.Reasons {
		if r := &v.Reasons[i]; r.Rule == "" && (at == 0 || r.ReportedAt < at) {
			at = r.ReportedAt
		}
	}
	return at
}

func countCustomers(payments []Payment) int {
	seen := map[uint32]bool{}
	for i := range payments {
		seen[payments[i].Customer] = true
	}
	return len(seen)
}

// mergeResults adds up the tallies of all simulations by policy.
func mergeResults(payments []Payment, simulations []*simulation) *Result {
	r := &Result{Payments: len(payments), Policies: map[string]*Tally{}, Frauds: newTally().Frauds}
	for i := range payments {
		if payments[i].Fraud {
			r.Frauds[payments[i].Scenario]++
		}
	}
	for _, sim := range simulations {
		for _, name := range slices.Sorted(maps.Keys(sim.tallies)) {
			if r.Policies[name] == nil {
				r.Policies[name] = newTally()
			}
			r.Policies[name].join(sim.tallies[name])
		}
	}
	return r
}
