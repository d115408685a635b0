package node

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/node/trials"
	"github.com/risknet/risknet/risk"
)

// newFindingRecorder returns a function that is called with the last answer about a payment and a new finding about it,
// such as confirmed_fraud. The finding may make the payment a sign that the payer's card is stolen, or end such a sign.
// Rules read the number of signs in payer.signs_7d. The amount of a fraud is also removed from the payer's usual amounts.
func newFindingRecorder(checker *check.Checker) func(d *apiv1.Decision, result string) {
	return func(d *apiv1.Decision, result string) {
		dynamics := checker.Dynamics()
		if dynamics == nil {
			return
		}
		stop, before, now := stopOf(checker, d.Answer), endOf(d.Found().GetResult()), endOf(result)
		isSign, isFraud := blame.IsSign(stop, now), now == blame.EndedAsFraud
		hasPassed := !stopsPayment(d.Answer.GetAdvice()) && d.Payment.GetPhase() != risk.PhasePost.String()
		subjects, _ := trials.AppendSubjects(nil, d)
		for i := range subjects {
			if isSign != blame.IsSign(stop, before) {
				dynamics.ChangeSign(&subjects[i], d.AtMs, isSign)
			}
			if hasPassed && isFraud != (before == blame.EndedAsFraud) {
				dynamics.ChangeFraud(&subjects[i], check.PassedPayment{At: d.AtMs, Amount: d.Payment.GetAmount(), Currency: d.Payment.GetCurrency()}, isFraud)
			}
		}
	}
}

// stopOf returns why an answer has stopped its payment. After an identity check, the answer still has the reasons, but
// the payment is not stopped for its amount any more.
func stopOf(checker *check.Checker, answer *apiv1.CheckResponse) (stop blame.Stop) {
	for _, r := range answer.GetReasons() {
		if stopsPayment(r.Advice) {
			stop.ByListing = stop.ByListing || r.Listing != ""
			stop.ForAmount = stop.ForAmount || stopsPayment(answer.Advice) && checker.IsAmountRule(r.Rule)
		}
	}
	return stop
}

func stopsPayment(adviceName string) bool {
	advice, err := risk.ParseAdvice(adviceName)
	return err == nil && advice > risk.Observe
}

func endOf(finding string) blame.End {
	switch finding {
	case "confirmed_good":
		return blame.EndedWell
	case "confirmed_fraud":
		return blame.EndedAsFraud
	}
	return blame.EndUnknown
}
