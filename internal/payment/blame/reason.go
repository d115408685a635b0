package blame

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Reason explains why a fraud is blamed on the card or on the place (the shop or terminal).
type Reason uint8

const (
	// AmountUnusual blames the card: the amount was far above the cardholder's usual amounts.
	AmountUnusual Reason = iota
	// MisusedElsewhere blames the card: it was also misused at another place, and no other
	// institution has reported this place.
	MisusedElsewhere
	// RecordsDeleted blames the place, with less certainty. The node has deleted the records of
	// some of the card's other payments.
	RecordsDeleted
	// MisusedOnlyHere blames the place: the card had no fraudulent or unusual payment anywhere
	// else.
	MisusedOnlyHere
	// ReportedByOthers blames the place, because another institution reports it too.
	ReportedByOthers
	// FewVictims blames nobody: less than a tenth of the payers had a fraud.
	FewVictims
	// OneVictim blames nobody: only one payer of an online merchant had a fraud.
	OneVictim
	// ManyVictims blames an online merchant: a tenth of its payers had a fraud, and at least two.
	ManyVictims
)

// tier returns the strength of the evidence for a report with this reason, from 0 (suspicion) to 2
// (established).
func (r Reason) tier() risk.Tier {
	switch r {
	case MisusedOnlyHere, ReportedByOthers, ManyVictims:
		return 2
	case RecordsDeleted:
		return 1
	}
	return 0
}

var reasons = [...]i18n.Text{
	AmountUnusual:    i18n.Textf("the card is to blame: the amount was unusual for the payer"),
	MisusedElsewhere: i18n.Textf("the card is to blame: it was misused elsewhere too, and no other institution has reported this place"),
	RecordsDeleted:   i18n.Textf("the place is probably to blame: no other misuse of the card is known, but some of its payment records were deleted"),
	MisusedOnlyHere:  i18n.Textf("the place is to blame: no other misuse of the card is known"),
	ReportedByOthers: i18n.Textf("the place is to blame: another institution has also reported it"),
	FewVictims:       i18n.Textf("only a suspicion: less than a tenth of the payers had a fraud"),
	OneVictim:        i18n.Textf("only a suspicion: a single payer had a fraud"),
	ManyVictims:      i18n.Textf("the merchant is to blame: at least a tenth of its payers had a fraud"),
}

// String returns the reason in English.
func (r Reason) String() string { return reasons[r].String() }

// Chinese returns the reason in Chinese.
func (r Reason) Chinese() string { return reasons[r].Chinese() }
