package trials

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// Trial compares a candidate rule set with the active set by applying both to recorded payments.
// Advice from listings or exceptions (local overrides) is kept as recorded. A Trial is not safe for
// concurrent use.
//
// A Trial can also compare two policies. A policy determines how much weight each listing carries.
type Trial struct {
	paymentSet
	active, candidate      evaluator
	lookupRecordedCounters func(version uint32) *rules.NeededFacts
	facts                  rules.Facts
	untestable             [][]*rules.Rule // each list reads counters that were not recorded at some time
	lackingRules           map[knownFacts]lackingRules
	lacksCounters          bool // a changed rule lacked counters for some check
	changes                ruleChanges
	examples               []*apiv1.TrialExample // checks that may be shown in the result
	maxExamples            int
	policies               *policyComparison // nil unless a policy is being tried
	own                    *ownComparison    // nil unless an own set is being tried

	braked, stillBraked []string // ids of the active and the candidate rules that do not run
	brakeFallback       evaluator
}

// evaluator applies a rule set to payments.
type evaluator struct {
	program   *rules.Program // nil if no rule set is active
	ruleIndex map[*rules.Rule]uint16
	decision  rules.Decision
	stoppedBy []uint16 // scratch space for rulesImposing
}

// New returns a trial of a candidate rule set. active may be nil. lookupRecordedCounters returns
// the counters used by a rule set version, or nil if that version is no longer stored.
func New(active, candidate *rules.Program, examples int, lookupRecordedCounters func(version uint32) *rules.NeededFacts) *Trial {
	return &Trial{
		paymentSet: newPaymentSet(), active: newEvaluator(active), candidate: newEvaluator(candidate), changes: newRuleChanges(active, candidate),
		lookupRecordedCounters: lookupRecordedCounters, lackingRules: map[knownFacts]lackingRules{}, maxExamples: examples,
	}
}

func newEvaluator(p *rules.Program) evaluator {
	e := evaluator{program: p, ruleIndex: map[*rules.Rule]uint16{}}
	if p != nil {
		for i, r := range p.Rules() {
			e.ruleIndex[r] = uint16(i)
		}
	}
	return e
}

// decide returns fold with the duties of the rules added.
func (e *evaluator) decide(f *rules.Facts, fold duty.Fold) duty.Fold {
	if e.program == nil {
		return fold
	}
	e.program.Decide(f, &e.decision)
	return e.addEffects(fold)
}

func (e *evaluator) addEffects(fold duty.Fold) duty.Fold {
	for _, effect := range e.decision.Effects {
		fold.Add(effect.Advice, effect.Limit)
	}
	return fold
}

// rulesImposing returns the rules that imposed one of the duties on the last payment.
func (e *evaluator) rulesImposing(duties duty.Set, amount int64) []uint16 {
	e.stoppedBy = e.stoppedBy[:0]
	for _, effect := range e.decision.Effects {
		if duty.OfReason(effect.Advice, effect.Limit, amount)&duties != 0 {
			e.stoppedBy = append(e.stoppedBy, e.ruleIndex[effect.Rule])
		}
	}
	return e.stoppedBy
}

func isPayerVerified(answer *apiv1.CheckResponse) bool {
	if answer.GetAdvice() == risk.StepUp.String() { // the payer's listings may be waived while an own rule still asks
		return false
	}
	return slices.ContainsFunc(answer.GetReasons(), func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonIdentity })
}

// Add processes one recorded decision.
func (t *Trial) Add(decision *apiv1.Decision) error {
	readFacts(decision, &t.facts)
	if counters := t.recounter(); counters != nil {
		counters.count(decision, &t.facts)
	}
	answer := decision.Answer
	if t.own == nil {
		decision.Answer = decision.Answer.NetworkPart()
	} else if t.own.needed.areMissingFrom(decision) {
		t.addCheck(decision, marks{isLeftOut: true}, false)
		return nil
	}
	m := t.compare(decision)
	if t.policies == nil {
		m.untestable = t.findUntestable(setsOf(decision.Answer))
		t.dropUncertainEffects(&m)
	}
	if len(t.examples) < maxExampleCandidates && m.gainedDuties() != 0 {
		t.examples = append(t.examples, &apiv1.TrialExample{DecisionId: decision.Id, TransactionId: decision.Payment.GetTransactionId(),
			AtMs: decision.AtMs, Amount: decision.Payment.GetAmount(), Currency: decision.Payment.GetCurrency()})
		m.example = uint16(len(t.examples))
	}
	decision.Answer = answer // whether a later check is a retry depends on the advice that was given
	t.addCheck(decision, m, m.gainedDuties() != 0 || m.isReleased())
	return nil
}

// compare decides a check, whose facts are in t.facts, under the active and the candidate set or policy.
func (t *Trial) compare(decision *apiv1.Decision) (m marks) {
	var base, active, candidate duty.Fold
	if t.policies != nil {
		var listingsKnown bool
		active, candidate, listingsKnown = t.decideUnderPolicies(decision)
		m.hasUnknownListings = !listingsKnown
	} else {
		if t.own != nil {
			base = t.prepareOwnSets(decision)
		} else {
			base = foldWithoutRules(decision.Answer)
		}
		active, candidate = t.decide(&t.active, base), t.decide(&t.candidate, base)
	}
	amount, isVerified := t.facts.Payment.Amount, isPayerVerified(decision.Answer)
	resolve := func(fold duty.Fold) (risk.Advice, duty.Set) {
		if isVerified {
			fold.SatisfyVerification()
		}
		return fold.Advice(), fold.Duties(amount)
	}
	m.activeAdvice, m.activeDuties = resolve(active)
	m.candidateAdvice, m.candidateDuties = resolve(candidate)
	m.ruleListIndex = t.addRules(0, t.active.rulesImposing(m.activeDuties, amount))
	if len(t.braked) > 0 {
		active, candidate = t.foldsUnderBrake(base)
		_, m.activeDuties = resolve(active)
		_, m.candidateDuties = resolve(candidate)
	}
	m.candidateRuleListIndex = t.addRules(0, t.candidate.rulesImposing(m.gainedDuties(), amount))
	return m
}

// decide runs a set on t.facts, with the own facts as that set declares them.
func (t *Trial) decide(e *evaluator, base duty.Fold) duty.Fold {
	if t.own == nil || e.program == nil {
		return e.decide(&t.facts, base)
	}
	e.program.ReadFacts(t.own.stored, t.facts.Own)
	e.program.Decide(&t.facts, &e.decision)
	t.own.dropEffectsWithoutInputs(e)
	return e.addEffects(base)
}

// maxExampleCandidates limits the pool from which examples are chosen. The pool holds the first
// checks that are added.
const maxExampleCandidates = 1_000

// Full reports whether the memory limit has been reached. The caller should then stop calling Add.
func (t *Trial) Full() bool { return t.isFull() }

// Result returns the counts, broken down by rule, channel, amount and advice. The caller fills in
// the time range covered.
func (t *Trial) Result() *apiv1.TrialResult {
	result := &apiv1.TrialResult{Reach: &apiv1.Reach{Payments: &apiv1.Count{}}, Passing: &apiv1.Count{},
		Stopped: newChange(t.candidate.program), Released: newChange(t.active.program)}
	if t.policies != nil {
		result.Unknown = &apiv1.Count{}
	} else {
		hash := t.candidate.program.Hash()
		result.Hash = hash[:]
	}
	if t.active.program != nil {
		result.Version = t.active.program.Version
	}
	untestable := make([]apiv1.Count, len(t.untestable))
	t.visitPayments(func(p *markedPayment) {
		if p.isLeftOut {
			result.BeforeFacts++
			return
		}
		if p.untestable != 0 {
			addPayment(&untestable[p.untestable-1], p.key, p.payeeGroup)
		}
		t.addToResult(result, p)
	})
	result.Blind = t.untestableTallies(untestable)
	if len(result.Blind) > 0 {
		markIncomplete(result.Stopped)
	}
	if t.lacksCounters && t.changes.removed != nil {
		markIncomplete(result.Released)
	}
	result.Examples = ChooseExamples(result.Examples, t.maxExamples)
	return result
}

func (t *Trial) addToResult(result *apiv1.TrialResult, p *markedPayment) {
	addPayment(result.Reach.Payments, p.key, p.payeeGroup)
	if !payment.Stops(p.activeAdvice) {
		addPayment(result.Passing, p.key, p.payeeGroup)
	}
	switch {
	case p.hasUnknownListings:
		addPayment(result.Unknown, p.key, p.payeeGroup)
	case p.isReleased():
		p.addToChange(result.Released, p.activeAdvice, t.ruleLists[p.ruleListIndex])
	case p.gainedDuties() != 0:
		p.addToChange(result.Stopped, p.gainedDuties().Advice(), t.ruleLists[p.candidateRuleListIndex])
		if p.example != 0 {
			result.Examples = append(result.Examples, t.completeExample(p))
		}
	}
}

// stoppingAdviceNames lists the advice values that stop a payment, mildest first.
var stoppingAdviceNames = func() (names []string) {
	for a := risk.Observe + 1; a <= risk.Deny; a++ {
		names = append(names, a.String())
	}
	return names
}()

func newChange(p *rules.Program) *apiv1.Change {
	var ids []string
	if p != nil {
		for _, r := range p.Rules() {
			ids = append(ids, r.ID)
		}
	}
	return &apiv1.Change{All: newTally(""), ByAdvice: newTallies(stoppingAdviceNames), ByRule: newTallies(ids), ByChannel: newTallies(channelNames), ByAmount: newTallies(amountBands)}
}

// addToChange adds the payment to each breakdown in c. stoppedBy lists the rules that caused
// advice.
func (p *markedPayment) addToChange(c *apiv1.Change, advice risk.Advice, stoppedBy []uint16) {
	p.addTo(c.All)
	p.addTo(c.ByAdvice[advice-risk.Observe-1])
	p.addTo(c.ByChannel[p.channel])
	p.addTo(c.ByAmount[amountBand(p.amount, p.currency)])
	for _, rule := range stoppedBy {
		p.addTo(c.ByRule[rule])
	}
}

func (t *Trial) untestableTallies(counts []apiv1.Count) (tallies []*apiv1.Tally) {
	for i, untestable := range t.untestable {
		for _, r := range untestable {
			mergeTallies(&tallies, []*apiv1.Tally{{Name: r.ID, All: &counts[i]}})
		}
	}
	slices.SortFunc(tallies, func(a, b *apiv1.Tally) int { return cmp.Compare(a.Name, b.Name) })
	return tallies
}

// completeExample returns the example of a newly stopped payment.
func (t *Trial) completeExample(p *markedPayment) *apiv1.TrialExample {
	e := t.examples[p.example-1]
	e.Advice, e.Outcome, e.Rules = p.gainedDuties().Advice().String(), cmp.Or(p.finding, p.authorization).String(), nil
	for _, rule := range t.ruleLists[p.candidateRuleListIndex] {
		e.Rules = append(e.Rules, t.candidate.program.Rules()[rule].ID)
	}
	return e
}

// ChooseExamples sorts examples by usefulness and returns at most limit of them. Legitimate payments
// come first, because they expose mistakes in the rule set.
func ChooseExamples(examples []*apiv1.TrialExample, limit int) []*apiv1.TrialExample {
	order := []string{"confirmed_good", "approved", "", "reversed", "declined", "charged_back", "confirmed_fraud"}
	slices.SortStableFunc(examples, func(a, b *apiv1.TrialExample) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a.Outcome), slices.Index(order, b.Outcome)), cmp.Compare(b.AtMs, a.AtMs))
	})
	return examples[:min(len(examples), limit)]
}
