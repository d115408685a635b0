package stored

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/payment"
)

// RulePrecision returns the precision of a rule's matches, both in force and in shadow. It has no
// findings if a member withheld one of the counts, because the share would then be wrong.
func RulePrecision(hits *apiv1.RuleHits) (precision payment.Precision) {
	for _, t := range []*apiv1.Tally{hits.GetLive(), hits.GetShadow()} {
		if t.GetAll().GetPayments() == 0 {
			continue // members also answer "few" for a mode in which the rule never ran
		}
		if t.ConfirmedFraud.GetFew()+t.ChargedBack.GetFew()+t.ConfirmedGood.GetFew() > 0 {
			return payment.Precision{}
		}
		precision.Frauds += t.ConfirmedFraud.GetPayments() + t.ChargedBack.GetPayments()
		precision.Good += t.ConfirmedGood.GetPayments()
	}
	return precision
}
