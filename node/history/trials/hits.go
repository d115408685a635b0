package trials

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// RuleHitCounter counts how many recorded payments each rule of a set has matched. It is not safe for
// concurrent use.
type RuleHitCounter struct {
	paymentSet
	program         *rules.Program
	unchangedRules  func(answeringSets) map[string]bool // see NewHits
	unchangedBySets map[answeringSets]map[string]bool   // cached results of unchangedRules
	ruleIndex       map[string]uint16                   // maps a rule ID to its index in the rules field
	rules           []ruleRow
	hitCodes        []uint16 // scratch space for Add; see hitCodesPerRule

	stagedVersion   uint32            // the set being rolled out to some institutions
	stagedRuleIndex map[string]uint16 // like ruleIndex, but keyed by both ID and ID@VERSION
}

// ruleRow identifies the rule in one row of the result.
type ruleRow struct {
	name string
	mode rules.Mode
}

// NewHits returns a [RuleHitCounter] for the rules of program. An answer from an earlier rule set
// version is counted only for rules whose condition has not changed since. unchanged returns the IDs
// of those rules for a given version.
func NewHits(program *rules.Program, unchanged func(version uint32) map[string]bool) *RuleHitCounter {
	h := &RuleHitCounter{paymentSet: newPaymentSet(), program: program, unchangedBySets: map[answeringSets]map[string]bool{}, ruleIndex: map[string]uint16{}}
	h.unchangedRules = func(sets answeringSets) map[string]bool { return unchanged(sets.version) }
	for i, r := range program.Rules() {
		h.ruleIndex[r.ID] = uint16(i)
		h.rules = append(h.rules, ruleRow{r.ID, r.Mode})
	}
	return h
}

// A hit code packs a rule index and the rule's effect as index*hitCodesPerRule + advice. Advice 0
// means that the rule matched in shadow mode, without affecting the answer.
const hitCodesPerRule = uint16(risk.Deny) + 1

// Add counts one recorded answer.
func (h *RuleHitCounter) Add(decision *apiv1.Decision) error {
	sets := setsOf(decision.Answer)
	unchanged, cached := h.unchangedBySets[sets]
	if !cached {
		unchanged = h.unchangedRules(sets)
		h.unchangedBySets[sets] = unchanged
	}
	h.hitCodes = h.hitCodes[:0]
	for _, r := range decision.Answer.GetReasons() {
		if slices.Contains(decision.Answer.BrakedRules, r.Rule) {
			continue // a braked rule is one that the node reverted for stopping too many payments
		}
		if index, ok := h.ruleIndex[r.Rule]; ok && unchanged[r.Rule] {
			h.hitCodes = append(h.hitCodes, index*hitCodesPerRule+uint16(parseAdvice(r.AdviceBeforeVerification())))
		}
		if index, ok := h.stagedRuleIndex[r.Rule]; ok && sets.version == h.stagedVersion {
			h.hitCodes = append(h.hitCodes, index*hitCodesPerRule+uint16(parseAdvice(r.AdviceBeforeVerification())))
		}
	}
	for _, id := range decision.Answer.GetShadow() {
		if slices.Contains(decision.Answer.BrakedRules, id) {
			continue
		}
		if index, ok := h.ruleIndex[id]; ok && unchanged[id] {
			h.hitCodes = append(h.hitCodes, index*hitCodesPerRule)
		}
		if index, ok := h.stagedRuleIndex[id]; ok && (sets.version == h.stagedVersion || strings.Contains(id, "@")) {
			h.hitCodes = append(h.hitCodes, index*hitCodesPerRule)
		}
	}
	// Store hit codes where a Trial would store rule indexes. Result decodes them.
	h.addCheck(decision, marks{ruleListIndex: h.addRules(0, h.hitCodes)}, len(h.hitCodes) > 0)
	return nil
}

// Full reports whether the memory limit has been reached. The caller should then stop calling Add.
func (h *RuleHitCounter) Full() bool { return h.isFull() }

// Result returns the counts, with a row for each rule.
func (h *RuleHitCounter) Result() *apiv1.HitsResult {
	result := &apiv1.HitsResult{Reach: &apiv1.Reach{Payments: &apiv1.Count{}}, Version: h.program.Version}
	var names []string
	for a := risk.Allow; a <= risk.Deny; a++ {
		names = append(names, a.String())
	}
	for _, r := range h.rules {
		result.Rules = append(result.Rules, &apiv1.RuleHits{Rule: r.name, Mode: r.mode.String(), Live: newTally(""), Shadow: newTally(""), ByAdvice: newTallies(names)})
	}
	h.visitPayments(func(payment *markedPayment) {
		if payment.isCounted {
			addPayment(result.Reach.Payments, payment.key, payment.payeeGroup)
		}
		lastRule := -1
		for _, hitCode := range slices.Backward(h.ruleLists[payment.ruleListIndex]) { // each rule's strictest advice comes first
			rule, advice := int(hitCode/hitCodesPerRule), hitCode%hitCodesPerRule
			switch hits := result.Rules[rule]; {
			case advice == 0:
				payment.addTo(hits.Shadow)
			case rule != lastRule:
				payment.addTo(hits.Live)
				payment.addTo(hits.ByAdvice[advice-1])
				lastRule = rule
			}
		}
	})
	return result
}
