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
// The rule variable payer.signs_7d counts a payer's payments that suggest a stolen card. A finding
// can add a payment to that count or remove it. The amount of a confirmed fraud is also removed from
// the payer's usual amounts.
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

// stopReason reports whether an answer stopped its payment because of the amount or a listing.
//
// An answer may list reasons to stop a payment and still allow it, because the payer has proven
// their identity. In that case stop.ForAmount is false. But a listing still sets stop.ByListing, so
// that a later fraud is blamed on the listed identifier and not on a stolen card.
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
