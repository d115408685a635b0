package node

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/node/trials"
	"github.com/risknet/risknet/risk"
)

// newFindingRecorder returns a callback that updates the payment counters when an institution
// reports a finding about a payment, such as confirmed_fraud. The callback receives the node's last
// decision about the payment and the new finding.
//
// Rules can count a payer's payments that suggest a stolen card (payer.signs_7d). A finding can add
// a payment to that count or remove it. The amount of a confirmed fraud is also removed from the
// payer's usual amounts.
func newFindingRecorder(checker *check.Checker) func(d *apiv1.Decision, result string) {
	return func(d *apiv1.Decision, result string) {
		counters := checker.VelocityCounters()
		if counters == nil {
			return
		}
		stop, oldFinding, newFinding := stopReason(checker, d.Answer), parseFinding(d.LastFinding().GetResult()), parseFinding(result)
		suggestsTheft, isFraud := blame.SuggestsStolenCard(stop, newFinding), newFinding == blame.OutcomeFraud
		wasAllowed := !stopsPayment(d.Answer.GetAdvice()) && d.Payment.GetPhase() != risk.PhasePost.String()
		subjects, _ := trials.AppendSubjects(nil, d)
		for i := range subjects {
			if suggestsTheft != blame.SuggestsStolenCard(stop, oldFinding) {
				counters.SetStolenCardSign(&subjects[i], d.AtMs, suggestsTheft)
			}
			if wasAllowed && isFraud != (oldFinding == blame.OutcomeFraud) {
				counters.SetFraud(&subjects[i], check.PassedPayment{At: d.AtMs, Amount: d.Payment.GetAmount(), Currency: d.Payment.GetCurrency()}, isFraud)
			}
		}
	}
}

// stopReason returns why an answer stopped its payment. An amount rule is a rule that stops a
// payment because of its amount.
//
// If the payer has proven their identity, an answer may allow the payment but still list the original
// reasons for stopping it. ForAmount is set only if the final advice stops the payment. ByListing is
// set regardless of the final advice, because a fraud is then attributed to the listed identifier
// rather than to a stolen card.
func stopReason(checker *check.Checker, answer *apiv1.CheckResponse) (stop blame.Stop) {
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

func parseFinding(finding string) blame.Outcome {
	switch finding {
	case "confirmed_good":
		return blame.OutcomeGood
	case "confirmed_fraud":
		return blame.OutcomeFraud
	}
	return blame.OutcomeUnknown
}
