package activity

import (
	"cmp"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

const (
	dayMillis = int64(24 * time.Hour / time.Millisecond)
	// maxCompared bounds the work if many payments have one transaction id.
	maxCompared = 20
)

func newestFirst(answers []*apiv1.Decision) []*apiv1.Decision {
	return slices.SortedFunc(slices.Values(answers), func(a, b *apiv1.Decision) int {
		return cmp.Or(cmp.Compare(b.AtMs, a.AtMs), strings.Compare(b.Id, a.Id))
	})
}

// Payments returns an answer for each payment, newest first: its last check before it was paid, with the outcomes
// of all its checks. It leaves out checks for onboarding or an investigation, and may change the answers.
func Payments(answers []*apiv1.Decision) (payments []*apiv1.Decision) {
	placesByID := map[string][]int{}
	for _, d := range newestFirst(answers) {
		if purpose, _ := risk.ParsePurpose(d.Payment.GetPurpose()); purpose&(risk.PurposeOnboarding|risk.PurposeInvestigation) != 0 {
			continue
		}
		id := d.Payment.GetTransactionId()
		places := placesByID[id]
		places = places[max(0, len(places)-maxCompared):]
		if i := slices.IndexFunc(places, func(place int) bool { return AreOnePayment(payments[place], d) }); i >= 0 {
			payments[places[i]] = merge(payments[places[i]], d)
			continue
		}
		if isUsableID(id) {
			placesByID[id] = append(places, len(payments))
		}
		payments = append(payments, d)
	}
	return payments
}

// AreOnePayment reports whether two checks are about one payment. Terminals repeat their transaction ids.
func AreOnePayment(later, earlier *apiv1.Decision) bool {
	if later.AtMs < earlier.AtMs {
		later, earlier = earlier, later
	}
	p, q := later.Payment, earlier.Payment
	if id := p.GetTransactionId(); id != q.GetTransactionId() || !isUsableID(id) {
		return later.Id == earlier.Id
	}
	hasFittingAmount := p.Amount == q.Amount || p.Phase != q.Phase
	isSameRow := p.TimeMs != 0 && p.TimeMs == q.TimeMs // of a file that is checked again
	hasFittingTime := later.AtMs-earlier.AtMs <= dayMillis || isSameRow || isAfterPayment(later)
	return hasFittingAmount && hasFittingTime && !later.IsDifferentPayment(earlier)
}

func isUsableID(id string) bool { return id != "" && !token.IsMissingNumber(id) }

func isAfterPayment(d *apiv1.Decision) bool { return d.Payment.GetPhase() == risk.PhasePost.String() }

func merge(later, earlier *apiv1.Decision) *apiv1.Decision {
	kept := later
	if isAfterPayment(later) {
		kept = earlier
	}
	kept.Outcomes = slices.Concat(earlier.Outcomes, later.Outcomes)
	slices.SortStableFunc(kept.Outcomes, func(a, b *apiv1.PaymentOutcome) int { return cmp.Compare(a.AtMs, b.AtMs) })
	return kept
}

// OutcomeOf returns a payment's latest finding, or else the end of its authorization, or "".
func OutcomeOf(d *apiv1.Decision) string {
	return cmp.Or(d.LastFinding().GetResult(), d.Authorization().GetResult())
}

// IsFraud reports whether an outcome is a fraud or a chargeback.
func IsFraud(outcome string) bool { return outcome == "confirmed_fraud" || outcome == "charged_back" }
