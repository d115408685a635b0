package serving

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// tally counts the answers given during one request. It is flushed to the metrics at the end of the
// request, to avoid contention on the shared counters.
type tally struct {
	answers [risk.Phases][risk.Deny + 1]uint32
	stale   uint32
	causes  [len(causeNames)]uint32
	rules   map[string]uint32 // answers per rule id
}

// causeNames lists the possible causes of any advice stricter than "allow".
var causeNames = [...]string{"listing", "rule", risk.ReasonOverride, risk.ReasonStale, risk.ReasonDamage, risk.ReasonError, risk.ReasonInput}

const (
	causeListing = iota
	causeRule
)

func (t *tally) add(phase risk.Phase, v *risk.Verdict) {
	if !phase.Valid() {
		phase = risk.PhaseIn // the rules use the same default
	}
	if v.Advice.Valid() {
		t.answers[phase][v.Advice]++
	}
	if v.Stale {
		t.stale++
	}
	if v.Advice > risk.Allow {
		t.countCause(v)
	}
	for _, id := range v.Shadow { // rules that matched without affecting the answer
		t.countRule(id)
	}
}

// countCause counts the reason that decided the verdict. This is the first reason that has the same
// advice as the verdict.
func (t *tally) countCause(v *risk.Verdict) {
	for i := range v.Reasons {
		if v.Reasons[i].Advice != v.Advice || v.Reasons[i].IsSatisfied {
			continue
		}
		cause := causeIndex(v.Reasons[i].Rule)
		if t.causes[cause]++; cause == causeRule {
			t.countRule(v.Reasons[i].Rule)
		}
		return
	}
}

// causeIndex returns the index in causeNames for a reason's Rule field. That field is empty for a
// listing, and is otherwise a name from causeNames or a rule id.
func causeIndex(rule string) int {
	if rule == "" {
		return causeListing
	}
	for i, name := range causeNames[causeRule+1:] {
		if name == rule {
			return causeRule + 1 + i
		}
	}
	return causeRule
}

func (t *tally) countRule(id string) {
	if t.rules == nil {
		t.rules = map[string]uint32{}
	}
	t.rules[id]++
}

// addTally adds t to the metrics and resets t.
func (m *Metrics) addTally(t *tally, checker *check.Checker) {
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		for advice, n := range t.answers[phase] {
			if n > 0 {
				m.answersByAdvice[advice].Add(float64(n))
				m.answersByPhase[phase][advice].Add(float64(n))
				t.answers[phase][advice] = 0
			}
		}
	}
	if t.stale > 0 {
		m.stale.Add(float64(t.stale))
		t.stale = 0
	}
	for cause, n := range t.causes {
		if n > 0 {
			m.answersByCause[cause].Add(float64(n))
			t.causes[cause] = 0
		}
	}
	if len(t.rules) == 0 {
		return
	}
	counts := m.currentRuleCounts(checker.Load())
	for id, n := range t.rules {
		if counts != nil && counts.byID[id] != nil { // nil if the rule set was just replaced
			counts.byID[id].answers.Add(uint64(n))
		}
	}
	clear(t.rules)
}
