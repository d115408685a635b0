package blame

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Stolen cards are used at every large merchant. So the number of frauds says little about a merchant,
// and the share of its payers who had a fraud says more.

// Payers counts the payers of a payee in a [Period].
type Payers struct {
	Defrauded int
	Elsewhere int  // the defrauded payers who also had a fraud at another payee within [Window]
	All       int  // includes the defrauded payers
	IsNew     bool // see [IsNewPayee]
	AreMore   bool // the count has ended early, and All is a lower limit
}

const (
	// payersPerVictim is the most payers for each defrauded one at which a payee is still to blame.
	payersPerVictim = 10
	// chanceVictims is the number of victims that any payee can have through bad luck. Without this margin,
	// small institutions reach a tenth by chance, and their reports then confirm each other.
	chanceVictims = 2
)

// maxTinyAmount is in minor units: one yuan or one euro.
const maxTinyAmount = 100

// HasPayers reports whether identifiers of a kind always name a business that takes payments. Other kinds have
// payers only in the role of the payee.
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

// MissingVictims returns how many more victims any report needs at least.
func (p Payers) MissingVictims() int { return max(0, p.All/payersPerVictim-p.Defrauded) }

// IsNewPayee reports whether all of a payee's payers came in the last week. Every payee looks new to an
// institution without history, so its payments must be known from a week before the first payer.
func IsNewPayee(firstPayerAt, historyFrom, now int64) bool {
	return firstPayerAt > now-week && historyFrom <= firstPayerAt-week
}

// Judge applies the reporting thresholds in docs/desk/frauds.md. A victim with a fraud elsewhere counts
// half, because the account may be stolen.
func (p Payers) Judge() Reason {
	switch halves := 2*p.Defrauded - p.Elsewhere; {
	case p.Defrauded == 0:
		return FewVictims
	case (halves-2*chanceVictims)*payersPerVictim >= 2*p.All:
		return ManyVictims
	case p.IsNew && p.Defrauded >= 2 && !p.AreTooMany():
		return NewPayee
	case 3*halves >= 2*p.All:
		return SomeVictims
	}
	return FewVictims
}

// Text states the numbers.
func (p Payers) Text() i18n.Text {
	text := i18n.Textf("payers defrauded in 28 days: %d of %d", p.Defrauded, p.All)
	if p.AreMore {
		text = i18n.Textf("payers defrauded in 28 days: %d of at least %d", p.Defrauded, p.All)
	}
	if p.Elsewhere == 0 {
		return text
	}
	return i18n.Textf("%s (%d also defrauded elsewhere, counted half in rows 1 and 3)", text, p.Elsewhere)
}
