package check

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// FirstDay is the length of the comparison period that starts when a new rule set is activated. The
// former set keeps running during this period, which reveals the payments that only the new set stops.
const FirstDay = 24 * time.Hour

const firstDay = int64(FirstDay / time.Millisecond)

// activeRules holds the compiled rule sets of a [View]. It is immutable.
//
// If a rule of the new set stops too many payments, it is "braked": the former set's version of the
// rule runs instead. See [Checker.Brake].
type activeRules struct {
	program  *rules.Program // the newest set that compiles; nil if there is none
	rulesOff []RuleOff      // rules of program that are turned off

	activeSince    int64          // activation time in Unix ms; 0 disables the first-day comparison
	stopLimit      uint32         // extra stops allowed per million payments
	formerSet      RuleSet        // the set before program; version 0 for none
	formerRulesOff []RuleOff      // rules of formerSet that are turned off
	formerProgram  *rules.Program // the compiled formerSet; nil while it is not needed
	brakedRules    []string       // ids of braked rules in program
	amountRules    []string       // ids of rules that stop payments because of their amount

	stagedProgram *rules.Program         // a set on trial that does not affect the advice; may be nil
	stagedNames   map[*rules.Rule]string // names in verdicts, such as "id@version"

	counters     *VelocityCounters // may be nil
	olderSets    []RuleSet         // those before formerSet, newest first
	formerBraked []string          // ids of the rules that were braked in formerSet
	waiting      waitingRules

	periods []period // sorted by end; the last period never ends
}

// period holds the programs that run until end, in Unix milliseconds.
type period struct {
	end           int64
	program       *rules.Program    // the active set minus braked and disabled rules; may be nil
	brakeFallback *rules.Program    // former rules that replace braked rules; may be nil
	fallbacks     []*rules.Program  // brakeFallback, and the former versions of waiting rules
	formerProgram *rules.Program    // the former set; nil after the first day
	neededFacts   rules.NeededFacts // facts that these sets and the staged set read

	utcOffset time.Duration // of the active set; decides when a day begins for the counters
}

// noActiveRules is the initial, empty value of a checker's rules.
var noActiveRules = &activeRules{periods: []period{{end: math.MaxInt64}}}

func (a *activeRules) periodAt(now int64) *period {
	i := 0
	for now >= a.periods[i].end && i < len(a.periods)-1 {
		i++
	}
	return &a.periods[i]
}

// nextRules holds the compiled rule sets of a [Batch] of updates that has not taken effect yet.
// Another goroutine may brake rules in the meantime, so brakedRules stays unset until
// [nextRules.replace] is called.
type nextRules struct {
	sets         activeRules  // brakedRules and periods are not set yet
	now          int64        // Unix milliseconds
	cachedOld    *activeRules // the argument of the last call to replace
	cachedResult *activeRules // result of that call
}

// compileRules compiles the rule sets of a batch. It returns nil if the batch has none, in which
// case the current sets remain active.
func (c *Checker) compileRules(old *activeRules, b *Batch) *nextRules {
	if len(b.Rules) == 0 {
		return nil
	}
	program, index := c.compileNewest(old, b.Rules)
	sets := activeRules{program: program, rulesOff: b.Off, counters: c.config.Dynamics, olderSets: b.Rules[index+1:]}
	switch {
	case program == nil:
	case index == 0:
		sets.activeSince, sets.stopLimit, sets.formerSet, sets.formerRulesOff = b.ActiveSince, b.StopLimitPPM, b.FormerSet, b.FormerRulesOff
	case program == old.program: // same program: keep its first-day settings
		sets.activeSince, sets.stopLimit, sets.formerSet, sets.formerRulesOff = old.activeSince, old.stopLimit, old.formerSet, old.formerRulesOff
	case index+1 < len(b.Rules):
		sets.formerSet = b.Rules[index+1]
	}
	if b.StagedSet.Version != 0 {
		staged, err := old.compile(b.StagedSet)
		if err != nil {
			c.reportCompileError(b.StagedSet.Version, program, err)
		} else {
			sets.setStaged(staged)
		}
	}
	if c.config.OnFirstDayPayment == nil {
		sets.activeSince = 0 // nobody would receive the comparison
	}
	return &nextRules{sets: sets, now: max(c.config.Now().UnixMilli(), b.Time)}
}

func (a *activeRules) setStaged(staged *rules.Program) {
	a.stagedProgram, a.stagedNames = staged, map[*rules.Rule]string{}
	for _, r := range staged.Rules() {
		a.stagedNames[r] = fmt.Sprintf("%s@%d", r.ID, staged.Version)
	}
}

// replace returns the rule sets that take the place of old. Braked rules stay braked if the
// program's text is unchanged and its stop limit was not raised. A repeated call with the same
// argument returns the cached result.
func (n *nextRules) replace(old *activeRules) *activeRules {
	if n.cachedResult == nil || n.cachedOld != old {
		next := n.sets
		if old.program != nil && next.program != nil && old.program.Hash() == next.program.Hash() && next.stopLimit <= old.stopLimit {
			next.brakedRules = old.brakedRules
		}
		switch {
		case old.program != nil && old.program.Version == next.formerSet.Version:
			next.formerBraked = old.brakedRules
		case old.formerSet.Version == next.formerSet.Version:
			next.formerBraked = old.formerBraked
		}
		next.prepare(old, n.now)
		n.cachedOld, n.cachedResult = old, &next
	}
	return n.cachedResult
}

// prepare compiles the former set if necessary and computes the periods. A period ends when a
// disabled rule is re-enabled or when the first day is over.
//
// If the former set does not compile, no rule can be braked. The compile error is ignored, because
// it was reported when that set was activated.
func (a *activeRules) prepare(old *activeRules, now int64) {
	a.waiting = a.counters.findWaiting(a.program, a.brakedRules, func() []EarlierSet { return a.earlierSets(old, now) })
	if a.formerProgram = nil; a.formerSet.Version != 0 && (len(a.brakedRules) > 0 || now < a.firstDayStart()+firstDay) {
		a.formerProgram, _ = old.compile(a.formerSet)
	}
	a.amountRules = findAmountRules(a.program, a.formerProgram)
	ends := []int64{math.MaxInt64}
	for _, ruleOff := range a.rulesOff {
		ends = append(ends, ruleOff.Until)
	}
	if a.formerProgram == nil {
		a.brakedRules = nil
	} else {
		ends = append(ends, a.firstDayStart()+firstDay)
		for _, ruleOff := range a.formerRulesOff {
			ends = append(ends, ruleOff.Until)
		}
	}
	slices.Sort(ends)
	a.periods = nil
	for _, until := range slices.Compact(ends) {
		a.periods = append(a.periods, a.newPeriodUntil(until))
	}
}

func (a *activeRules) newPeriodUntil(until int64) period {
	p := period{end: until}
	if a.stagedProgram != nil {
		p.neededFacts.Merge(a.stagedProgram.NeededFacts())
	}
	if a.program == nil {
		return p
	}
	p.utcOffset = a.program.UTCOffset()
	off, formerOff := rulesOffUntil(a.rulesOff, until), rulesOffUntil(a.formerRulesOff, until)
	p.program = a.waiting.running(a.program, slices.Concat(off, a.brakedRules))
	p.neededFacts.Merge(a.program.NeededFacts())
	if a.formerProgram != nil && until <= a.firstDayStart()+firstDay {
		p.formerProgram = removeRules(a.formerProgram, formerOff)
	}
	if len(a.brakedRules) > 0 {
		p.brakeFallback = a.formerProgram.WithOnly(slices.DeleteFunc(replacementIDs(a.program, a.formerProgram, a.brakedRules), func(id string) bool {
			return slices.Contains(off, id) || slices.Contains(formerOff, id)
		})...)
	}
	if p.formerProgram != nil || p.brakeFallback != nil {
		p.neededFacts.Merge(a.formerProgram.NeededFacts())
	}
	for _, fallback := range a.waiting.fallbacks(p.brakeFallback) {
		p.fallbacks = append(p.fallbacks, removeRules(fallback, off))
		p.neededFacts.Merge(fallback.NeededFacts())
	}
	return p
}

// firstDayStart returns when the set's last rule took effect. It is 0 if the set has no first day.
func (a *activeRules) firstDayStart() int64 {
	if a.activeSince == 0 {
		return 0
	}
	return max(a.activeSince, a.waiting.filledAt)
}

// earlierSets returns the sets that were in force before a.program, newest first.
func (a *activeRules) earlierSets(old *activeRules, now int64) (sets []EarlierSet) {
	off := slices.Concat(a.formerBraked, rulesOffUntil(a.formerRulesOff, now))
	for i, set := range append([]RuleSet{a.formerSet}, a.olderSets...) {
		if set.Version == 0 || i > 0 && set.Version == a.formerSet.Version || len(sets) == MaxEarlierSets {
			continue
		}
		if program, err := old.compile(set); err == nil { // an error was reported when that set was activated
			sets, off = append(sets, EarlierSet{program, off}), nil
		}
	}
	return sets
}

// replacementIDs returns the ids of the former set's rules that run in place of the braked rules.
// If a braked rule is new, it may have superseded rules with other ids. Those rules must run
// again, so the result then includes all rules that exist only in the former set.
func replacementIDs(program, former *rules.Program, braked []string) []string {
	ids := slices.Clone(braked)
	if !slices.ContainsFunc(ids, func(id string) bool { return !hasRule(former, id) }) {
		return ids
	}
	for _, r := range former.Rules() {
		if !hasRule(program, r.ID) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

func hasRule(program *rules.Program, id string) bool {
	return slices.ContainsFunc(program.Rules(), func(r *rules.Rule) bool { return r.ID == id })
}

// rulesOffUntil returns the ids of the rules that stay off until the given time or longer.
func rulesOffUntil(off []RuleOff, until int64) (ids []string) {
	for _, ruleOff := range off {
		if ruleOff.Until >= until {
			ids = append(ids, ruleOff.Rule)
		}
	}
	return ids
}

func removeRules(program *rules.Program, ids []string) *rules.Program {
	if len(ids) == 0 {
		return program
	}
	return program.Without(ids...)
}

// compileNewest returns the program and the index of the newest set that compiles. If no set
// compiles, it returns the running program and -1. Version 0 means that there is no rule set; the
// result is nil and 0.
func (c *Checker) compileNewest(old *activeRules, sets []RuleSet) (*rules.Program, int) {
	if sets[0].Version == 0 {
		return nil, 0
	}
	current, index, newestErr := old.program, -1, error(nil)
	for i, set := range sets {
		program, err := old.compile(set)
		if err == nil {
			current, index = program, i
			break
		}
		if i == 0 {
			newestErr = err
		}
	}
	if newestErr != nil {
		c.reportCompileError(sets[0].Version, current, newestErr)
	}
	return current, index
}

// reportCompileError increments the failure counter and raises an alarm for a set that does not
// compile on this node. current is the program that runs instead.
func (c *Checker) reportCompileError(version uint32, current *rules.Program, err error) {
	rulesErr := &RulesError{Version: version, Err: err}
	if current != nil {
		rulesErr.Running = current.Version
	}
	c.counters.rulesFailed.Add(1)
	c.config.Alarm(rulesErr)
}

// compile returns the program for a set, reusing an already compiled program if possible.
func (a *activeRules) compile(set RuleSet) (*rules.Program, error) {
	hash := risk.Hash(sha256.Sum256(set.Text))
	for _, p := range []*rules.Program{a.program, a.formerProgram, a.stagedProgram} {
		if p != nil && p.Version == set.Version && p.Hash() == hash {
			return p, nil
		}
	}
	program, err := rules.Compile(set.Text)
	if err != nil {
		return nil, err
	}
	program.Version = set.Version
	return program, nil
}
