package client

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// If an account's number is a UnionPay card number, an import adds that card to the record's case; see
// [risk.Item.IsAddedCard]. A sync ignores added cards, because they end with their accounts. Otherwise a
// file of accounts would lift the cards that the same source lists in another file.

const (

	// UnionPay's range 81 is left out, because corporate account numbers begin with these digits too.
	unionPayPrefix    = "62"
	minUnionPayDigits = 16
)

// cardOfAccount returns the card with an account's number, if that is a valid UnionPay card number.
func cardOfAccount(account token.Subject) (token.Subject, bool) {
	if account.Kind != risk.KindAccount {
		return token.Subject{}, false
	}
	_, number, _ := strings.Cut(account.Value, "/")
	if len(number) < minUnionPayDigits || !strings.HasPrefix(number, unionPayPrefix) {
		return token.Subject{}, false
	}
	card, err := token.Normalise(risk.KindCard, number)
	return card, err == nil
}

// isValidCardNumber reports whether a card, or an account's card, passes its check digit.
func isValidCardNumber(s token.Subject) bool {
	if s.Kind == risk.KindCard {
		_, err := token.Normalise(s.Kind, s.Value)
		return err == nil
	}
	_, isCard := cardOfAccount(s)
	return isCard
}

// addAccountCard appends the card of a record's account, or counts the reason why it cannot be added.
func (run *importRun) addAccountCard(report *Report, parts []casePart) []casePart {
	account := slices.IndexFunc(parts, func(p casePart) bool { return p.subject.Kind == risk.KindAccount })
	if account < 0 {
		return parts
	}
	card, isCard := cardOfAccount(parts[account].subject)
	named := slices.IndexFunc(parts, func(p casePart) bool { return p.subject.Kind == risk.KindCard })
	switch {
	case !isCard, named >= 0 && parts[named].subject.Value == card.Value:
	case named >= 0:
		run.count(&run.result.WithOtherCard)
	case !run.Cases:
		run.count(&run.result.UnsupportedCards)
	default:
		part := run.newCasePart(report, card)
		part.isAddedCard = true
		return append(parts, part)
	}
	return parts
}

// stageAccountCard lets an own list keep the added card of an account whose row is rejected.
func (run *importRun) stageAccountCard(s token.Subject, lookup risk.TokenLookup) {
	staging, isStaging := run.Standing.(StagingExporter)
	if !isStaging {
		return
	}
	if card, isCard := cardOfAccount(s); isCard {
		staging.RecordAccountCard(lookup.Token, run.tokenOf(card).Token)
	}
}

func hasAddedCard(l *apiv1.Listing) bool {
	return slices.ContainsFunc(l.Identifiers, (*apiv1.CaseListing).GetAddedCard)
}

// IsAddedCard reports whether l lists a card that an import derived from an account.
func IsAddedCard(l *apiv1.Listing) bool { return l.Kind == risk.KindCard.String() && hasAddedCard(l) }

// countNamedIdentifiers returns the size of a listing's case without an added card, or 0 if there is no case.
func countNamedIdentifiers(l *apiv1.Listing) int {
	if hasAddedCard(l) {
		return len(l.Identifiers) - 1
	}
	return len(l.Identifiers)
}

// isSingleAccount reports whether a listing is an account whose case has nothing else but the added card.
func isSingleAccount(l *apiv1.Listing) bool {
	return l.Kind == risk.KindAccount.String() && len(l.Identifiers) == 2 && hasAddedCard(l)
}
