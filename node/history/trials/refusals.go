package trials

import (
	"cmp"
	"crypto/sha256"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// refusalGroup identifies refusals that have the same deciding reason.
//
// A refusal is an answer with the advice step_up or stricter. An answer lists several reasons, and
// the first one with the same advice as the answer is the deciding reason. Refusals decided by a rule
// are grouped by rule and condition, and refusals decided by a listing are grouped by risk code.
// Other reasons, such as stale data, belong to no group.
type refusalGroup struct {
	rule      string // empty for listings
	condition string // see hashCondition
	code      uint32 // risk code; zero for rules
}

// ruleConditions returns the condition hashes of a rule set, by rule ID. The result is empty if the
// set cannot be read.
type ruleConditions func(version uint32) map[string]string

func hashCondition(when string) string {
	hash := sha256.Sum256([]byte(when))
	return string(hash[:8])
}

// classifyRefusal returns the group of an answer. ok is false if the answer is not a refusal or
// belongs to no group.
func classifyRefusal(answer *apiv1.CheckResponse, conditions ruleConditions) (group refusalGroup, ok bool) {
	answer = answer.NetworkPart()
	if !payment.Stops(parseAdvice(answer.GetAdvice())) {
		return group, false
	}
	index := slices.IndexFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Advice == answer.Advice })
	if index < 0 {
		return group, false
	}
	switch r := answer.Reasons[index]; {
	case r.Rule == "":
		return refusalGroup{code: r.Code}, r.Listing != ""
	case slices.Contains(answer.BrakedRules, r.Rule):
		return group, false // the node had reverted this rule for stopping too many payments
	default:
		condition, exists := conditions(answer.RulesVersion)[r.Rule]
		return refusalGroup{rule: r.Rule, condition: condition}, exists
	}
}

// refusalTally counts refused payments by group. It is not safe for concurrent use.
type refusalTally struct {
	paymentSet
	conditions ruleConditions
	groups     []refusalGroup
	groupIndex map[refusalGroup]uint16
}

func newRefusalTally(conditions ruleConditions) *refusalTally {
	return &refusalTally{paymentSet: newPaymentSet(), conditions: conditions, groupIndex: map[refusalGroup]uint16{}}
}

// maxRefusalGroups is limited by the uint16 indexes in groupIndex.
const maxRefusalGroups = 1 << 16

// Add counts an answer if it is a refusal.
func (r *refusalTally) Add(d *apiv1.Decision) error {
	group, ok := classifyRefusal(d.Answer, r.conditions)
	if !ok {
		return nil
	}
	index, ok := r.groupIndex[group]
	if !ok {
		if len(r.groups) == maxRefusalGroups {
			return nil
		}
		index = uint16(len(r.groups))
		r.groups, r.groupIndex[group] = append(r.groups, group), index
	}
	// Here, a payment's rule list holds the indexes of its refusal groups.
	r.addCheck(d, marks{ruleListIndex: r.addRules(0, []uint16{index})}, true)
	return nil
}

// addVerifiedAnswer processes an answer given after the payer's identity was verified. If the payment
// was refused earlier and passes now, it counts as legitimate.
func (r *refusalTally) addVerifiedAnswer(d *apiv1.Decision) error {
	key := decisions.IdentifyingTransactionKey(d.Payment.GetTransactionId())
	answer := d.Answer.NetworkPart()
	if key == 0 || payment.Stops(parseAdvice(answer.GetAdvice())) || !isPayerVerified(answer) {
		return nil
	}
	if _, hasRefusal := r.orders.find(key); hasRefusal {
		r.addCheck(d, marks{passedVerification: true}, true)
	}
	return nil
}

// result returns the counts of each group.
func (r *refusalTally) result() *apiv1.RefusalsResult {
	result := &apiv1.RefusalsResult{Reach: &apiv1.Reach{Payments: &apiv1.Count{}}} // Reach describes what the result covers
	for _, g := range r.groups {
		result.Refusals = append(result.Refusals, &apiv1.Refusals{Rule: g.rule, Code: g.code, Condition: []byte(g.condition), Payments: &apiv1.Count{}, Fraud: &apiv1.Count{}, Good: &apiv1.Count{}})
	}
	r.visitPayments(func(p *markedPayment) {
		// Allowed checks are not read, so a check in phase post is assumed to follow one.
		if p.ruleListIndex == 0 || !p.isCounted && !p.hasPost {
			return
		}
		addPayment(result.Reach.Payments, p.key, p.payeeGroup)
		for _, index := range r.ruleLists[p.ruleListIndex] {
			group := result.Refusals[index]
			addPayment(group.Payments, p.key, p.payeeGroup)
			switch {
			case p.finding.IsFraud():
				addPayment(group.Fraud, p.key, p.payeeGroup)
			case p.finding == outcome.ConfirmedGood || p.passedVerification:
				addPayment(group.Good, p.key, p.payeeGroup)
			}
		}
	})
	result.Refusals = slices.DeleteFunc(result.Refusals, func(row *apiv1.Refusals) bool { return row.Payments.Payments == 0 })
	return result
}

func matchesGroup(row *apiv1.Refusals, group refusalGroup) bool {
	return row.Rule == group.rule && row.Code == group.code && string(row.Condition) == group.condition
}

// mergeRefusals adds the counts in src to dst.
func mergeRefusals(dst, src *apiv1.RefusalsResult) {
	mergeReach(&dst.Reach, src.Reach)
	for _, row := range src.Refusals {
		group := refusalGroup{row.Rule, string(row.Condition), row.Code}
		index := slices.IndexFunc(dst.Refusals, func(o *apiv1.Refusals) bool { return matchesGroup(o, group) })
		if index < 0 {
			index = len(dst.Refusals)
			dst.Refusals = append(dst.Refusals, &apiv1.Refusals{Rule: row.Rule, Code: row.Code, Condition: row.Condition})
		}
		sum := dst.Refusals[index]
		mergeCount(&sum.Payments, row.Payments)
		mergeCount(&sum.Fraud, row.Fraud)
		mergeCount(&sum.Good, row.Good)
	}
}

// formatRefusalsForUsers removes the fields that are needed only for merging the results of several nodes.
// It also sorts the largest rows first.
func formatRefusalsForUsers(r *apiv1.RefusalsResult) {
	stripCount(r.Reach.Payments)
	for _, row := range r.Refusals {
		row.Condition = nil
		stripCount(row.Payments)
		stripCount(row.Fraud)
		stripCount(row.Good)
	}
	slices.SortStableFunc(r.Refusals, func(a, b *apiv1.Refusals) int {
		return cmp.Or(cmp.Compare(b.Payments.GetPayments(), a.Payments.GetPayments()), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Code, b.Code))
	})
}
