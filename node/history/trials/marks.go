package trials

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/payment"
)

// marks holds what a trial or a count found out about one check, or about all checks of a payment.
type marks struct {
	ruleListIndex                 uint32      // index in ruleLists: the active rules that stop the payment
	candidateRuleListIndex        uint32      // likewise, the candidate rules that add a duty
	untestable                    uint32      // position in Trial.untestable, from 1; zero for none
	example                       uint16      // position in Trial.examples, from 1; zero for none
	activeAdvice, candidateAdvice risk.Advice // strictest advice under the active and the candidate rule set
	activeDuties, candidateDuties duty.Set
	hasUnknownListings            bool // the answer's listings cannot be reconstructed
	isLeftOut                     bool // the check lacks a fact or a list that own rules need
	passedVerification            bool // allowed after the payer's identity was verified
}

// gainedDuties returns the duties that only the candidate imposes.
func (m *marks) gainedDuties() duty.Set { return m.candidateDuties &^ m.activeDuties }

// isReleased reports whether only the active set stops the payment.
func (m *marks) isReleased() bool {
	return payment.Stops(m.activeAdvice) && !payment.Stops(m.candidateAdvice)
}

// ruleListTable interns sets of rule indexes. Index 0 is the empty set.
type ruleListTable struct {
	ruleLists       [][]uint16
	ruleListIndexes map[string]uint32
}

func newRuleListTable() ruleListTable {
	return ruleListTable{ruleLists: [][]uint16{nil}, ruleListIndexes: map[string]uint32{"": 0}}
}

// mergeMarks adds the marks of a payment's next check to m.
func (p *ruleListTable) mergeMarks(m, next *marks) {
	m.ruleListIndex = p.union(m.ruleListIndex, next.ruleListIndex)
	m.candidateRuleListIndex = p.union(m.candidateRuleListIndex, next.candidateRuleListIndex)
	m.untestable = cmp.Or(next.untestable, m.untestable)
	m.example = cmp.Or(next.example, m.example)
	m.activeAdvice = max(m.activeAdvice, next.activeAdvice)
	m.candidateAdvice = max(m.candidateAdvice, next.candidateAdvice)
	m.activeDuties |= next.activeDuties
	m.candidateDuties |= next.candidateDuties
	m.hasUnknownListings = m.hasUnknownListings || next.hasUnknownListings
	m.isLeftOut = m.isLeftOut || next.isLeftOut
	m.passedVerification = m.passedVerification || next.passedVerification
}

func (p *ruleListTable) union(a, b uint32) uint32 {
	if a == 0 || a == b {
		return b
	}
	return p.addRules(a, p.ruleLists[b])
}

// addRules adds the rule indexes in extra to the set p.ruleLists[listIndex], and returns the
// index of the resulting set.
func (p *ruleListTable) addRules(listIndex uint32, extra []uint16) uint32 {
	if len(extra) == 0 {
		return listIndex
	}
	rules := slices.Concat(p.ruleLists[listIndex], extra)
	slices.Sort(rules)
	rules = slices.Compact(rules)
	key := make([]byte, 0, 2*len(rules))
	for _, rule := range rules {
		key = append(key, byte(rule), byte(rule>>8))
	}
	index, ok := p.ruleListIndexes[string(key)]
	if !ok {
		index = uint32(len(p.ruleLists))
		p.ruleLists, p.ruleListIndexes[string(key)] = append(p.ruleLists, rules), index
	}
	return index
}
