package inbox

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// settlementAdvice says whether to pay out a watched merchant's money. The zero value means
// no advice.
type settlementAdvice struct {
	advice risk.Advice
	until  int64 // Unix milliseconds; zero if the advice has no fixed end
}

// subjectSettlement returns the settlement advice for a watched subject with the given listings.
func subjectSettlement(view *check.View, key store.Key, listings []risk.ListingDetail, now int64) (s settlementAdvice) {
	s.advice, s.until = view.Settlement(key.Kind, key.Token, listings, now)
	return s
}

func entrySettlement(e *apiv1.InboxEntry) settlementAdvice {
	advice, _ := risk.ParseAdvice(e.Settlement) // zero if the entry has none
	return settlementAdvice{advice, e.SettlementUntilMs}
}

// exceeds reports whether s is stricter than other, or lasts longer.
func (s settlementAdvice) exceeds(other settlementAdvice) bool {
	if s.advice != other.advice {
		return s.advice > other.advice
	}
	return other.until != 0 && (s.until == 0 || s.until > other.until)
}

// stricter returns whichever of s and other is stricter or lasts longer.
func (s settlementAdvice) stricter(other settlementAdvice) settlementAdvice {
	if other.exceeds(s) {
		return other
	}
	return s
}

// writeTo stores s in e. It reports whether s exceeds e's previous advice.
func (s settlementAdvice) writeTo(e *apiv1.InboxEntry) bool {
	isStricter := s.exceeds(entrySettlement(e))
	if e.Settlement, e.SettlementUntilMs = "", s.until; s.advice != 0 {
		e.Settlement = s.advice.String()
	}
	return isStricter
}
