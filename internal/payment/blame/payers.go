package blame

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Stolen cards are used at every large merchant. So the number of frauds says little about a merchant,
// and the share of its payers who had a fraud says more.

// Payers counts the payers of a terminal, store or merchant in a [Period].
type Payers struct {
	Defrauded int
	All       int  // includes the defrauded payers
	AreMore   bool // the count has ended early, and All is a lower limit
}

// payersPerVictim is the most payers for each defrauded one at which a payee is still to blame.
const payersPerVictim = 10

// maxTinyAmount is in minor units: one yuan or one euro.
const maxTinyAmount = 100

// HasPayers reports whether the share of defrauded payers decides about payees of a kind.
func HasPayers(kind risk.Kind) bool {
	return kind == risk.KindTerminal || kind == risk.KindStore || kind == risk.KindMerchant
}

// IsTiny reports whether a payment is too small to make a payer. With such payments, a fraudster could
// cheaply look large, and a thief who tests cards could get a merchant listed.
func IsTiny(amount int64) bool { return amount <= maxTinyAmount }

// Period returns the 28 days whose payers count, as from < time <= to. They end now, or [Window] after the
// newest fraud if that is earlier, because a chargeback can take months.
func Period(newestFraud, now int64) (from, to int64) {
	to = min(now, newestFraud+Window)
	return to - 2*Window, to
}

// AreTooMany reports whether less than a tenth of the payers had a fraud. Further payers cannot change that.
func (p Payers) AreTooMany() bool { return p.Defrauded*payersPerVictim < p.All }

// HoldBack lowers a finding about a place to a suspicion, if too few of its payers had a fraud.
func (f Finding) HoldBack(p Payers) Finding {
	if f.EvidenceTier > 0 && (p.Defrauded == 0 || p.AreTooMany()) {
		f.Reason, f.EvidenceTier = FewVictims, FewVictims.tier()
	}
	return f
}

// JudgeOnlineMerchant decides whether a merchant that is no place is to blame for its frauds.
func JudgeOnlineMerchant(p Payers) (Reason, risk.Tier) {
	reason := ManyVictims
	switch {
	case p.Defrauded == 0 || p.AreTooMany():
		reason = FewVictims
	case p.Defrauded == 1:
		reason = OneVictim
	}
	return reason, reason.tier()
}

// Text states both numbers.
func (p Payers) Text() i18n.Text {
	if p.AreMore {
		return i18n.Textf("payers of 28 days with a fraud: %d of at least %d", p.Defrauded, p.All)
	}
	return i18n.Textf("payers of 28 days with a fraud: %d of %d", p.Defrauded, p.All)
}
