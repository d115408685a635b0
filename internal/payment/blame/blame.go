// Package blame decides what an institution should report about a place (a terminal or shop) or an
// online merchant where its customers' cards were misused. Either the payee is to blame, or the cards
// were stolen elsewhere.
//
// The decision uses only the institution's own payment records and the existing reports about the
// place.
package blame

import (
	"cmp"
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

// PlaceCode is the risk code (the category of a report) for a place where many counterfeit cards
// are used without the merchant's consent.
const PlaceCode uint16 = 44

// Window is how far before and after a fraud to look for the card's other payments, in
// milliseconds.
const Window = int64(14 * 24 * time.Hour / time.Millisecond)

// Fraud is a confirmed fraudulent payment at the place.
type Fraud struct {
	At int64 // time of the payment, in Unix milliseconds
	// HasUnusualAmount is set if the amount was unusual for the payer; see [UnusualAmount] and [IsAmountRule].
	HasUnusualAmount bool
	// OtherFrauds holds the times of the payer's suspicious payments at other places. A payment is
	// suspicious if it was fraudulent, or if it had an unusual amount and is not known to be
	// legitimate.
	OtherFrauds []int64
	// HasIncompleteHistory is set if the node has deleted the records of some of the payer's
	// payments within [Window].
	HasIncompleteHistory bool
}

// Finding is the content of a report about a place, with the reason for it.
type Finding struct {
	Reason Reason
	// Code is the risk code. It is zero if every fraud had an unusual amount, because such a fraud
	// points to a stolen card and says nothing about the place.
	Code uint16
	// EvidenceTier is the strength of the evidence, from 0 for a suspicion to 3 for a court
	// judgment or a confession.
	EvidenceTier risk.Tier
	// From and To are the times of the first and the last fraud, in Unix milliseconds.
	From, To int64
}

// Find decides what to report about a place. frauds must not be empty. Pass true for
// isReportedByOthers if another institution has reported card misuse there; see [IsPlaceCode].
//
// Frauds at one place are grouped into a case, which ends caseLifetime milliseconds after its first fraud.
// A later fraud starts a new case. If caseLifetime is zero, cases never end.
//
// The result may change as more becomes known about the cards, so call Find again for places
// already reported.
func Find(frauds []Fraud, isReportedByOthers bool, caseLifetime int64) Finding {
	frauds = slices.SortedFunc(slices.Values(frauds), func(a, b Fraud) int { return cmp.Compare(a.At, b.At) })
	newest := frauds[len(frauds)-1].At
	isCaseOver := func(start int64) bool { return caseLifetime != 0 && newest >= start+caseLifetime }
	placeFinding := Finding{}
	cardFinding := Finding{Reason: AmountUnusual, From: newest, To: newest}
	for _, f := range frauds {
		reason := f.reason(isReportedByOthers)
		switch {
		case reason == AmountUnusual:
		case reason == MisusedElsewhere:
			if !isCaseOver(f.At) {
				cardFinding = Finding{Reason: reason, Code: PlaceCode, From: f.At, To: f.At}
			}
		case placeFinding.From == 0 || caseLifetime != 0 && f.At >= placeFinding.From+caseLifetime:
			placeFinding = Finding{Reason: reason, Code: PlaceCode, EvidenceTier: reason.tier(), From: f.At, To: f.At}
		default:
			placeFinding.To = f.At
			if reason.tier() > placeFinding.EvidenceTier {
				placeFinding.Reason, placeFinding.EvidenceTier = reason, reason.tier()
			}
		}
	}
	if placeFinding.From == 0 || isCaseOver(placeFinding.From) {
		return cardFinding
	}
	return placeFinding
}

// reason decides from one fraud whether the card or the place is to blame.
func (f *Fraud) reason(isReportedByOthers bool) Reason {
	isMisusedElsewhere := slices.ContainsFunc(f.OtherFrauds, func(at int64) bool { return max(at-f.At, f.At-at) < Window })
	switch {
	case f.HasUnusualAmount:
		return AmountUnusual
	case isMisusedElsewhere && !isReportedByOthers:
		return MisusedElsewhere
	case isReportedByOthers:
		return ReportedByOthers
	case f.HasIncompleteHistory:
		return RecordsDeleted
	}
	return MisusedOnlyHere
}

// CaseLifetime returns how long a case about a place lasts under the policy, in milliseconds. Zero
// means forever.
func CaseLifetime(p *risk.Policy) int64 {
	for _, c := range p.Cases {
		if c.Code == PlaceCode {
			return int64(c.Days) * (24 * time.Hour).Milliseconds()
		}
	}
	return 0
}

// IsPlaceCode reports whether a risk code describes a place where cards are copied or where
// counterfeit cards are used.
func IsPlaceCode(code uint16) bool { return code == 6 || code == 7 || code == 28 || code == PlaceCode }
