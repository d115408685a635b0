package client

import (
	"errors"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Some UnionPay cards have no Luhn digit; see [token.CardWithoutLuhn]. An import lists such a number if it is
// told that its identifiers are exact. A check sends the number's tokens together with the reason why it is
// unreadable, and the node treats it as readable if it is listed.

// cardsWithoutLuhnProtocol is the first protocol in which all nodes look up such a card.
const cardsWithoutLuhnProtocol = 9

// normaliseListed is like [token.Normalise], for an identifier whose listings are wanted.
func normaliseListed(kind risk.Kind, raw string) (token.Subject, error) {
	s, err := token.Normalise(kind, raw)
	if card, isCard := cardWithoutLuhn(kind, raw, err); isCard {
		return card, nil
	}
	return s, err
}

// cardWithoutLuhn returns the card for an identifier that [token.Normalise] has refused with err.
func cardWithoutLuhn(kind risk.Kind, raw string, err error) (token.Subject, bool) {
	if err == nil || kind != risk.KindCard {
		return token.Subject{}, false
	}
	return token.CardWithoutLuhn(raw)
}

var errCardsNeedProtocol = problem.Errorf("card: fails its check digit (Luhn); to list such a card, ask the hub to raise the network's protocol to 9")

// refusalOfCardsWithoutLuhn returns the error for a card without a Luhn digit, or nil if the import lists it.
func (run *importRun) refusalOfCardsWithoutLuhn() error {
	switch {
	case !run.Exact:
		return errCardNeedsExact
	case run.Keys != nil && !run.Keys.hasCardsWithoutLuhn:
		return errCardsNeedProtocol
	}
	return nil
}

var errCardNeedsExact = problem.Errorf("card: fails its check digit (Luhn); %s",
	problem.Remedy("check the digits, or add --exact if this UnionPay card has no check digit",
		"check the digits; if this UnionPay card has no check digit, say so under “Long numbers that end in zeros”"))

// mayBeListed reports whether a node can look up the subject.
func (s *questionSubject) mayBeListed() bool { return s.subject.Value != "" }

// sendsTokens reports whether a request has the subject's tokens.
func (k *Keyring) sendsTokens(s *questionSubject) bool {
	return s.invalidReason == "" || s.mayBeListed() && k.hasCardsWithoutLuhn
}

// unreadableError returns the error of the first subject if none is readable, and otherwise nil.
func (q *Question) unreadableError() error {
	isReadable := func(s questionSubject) bool { return s.invalidReason == "" }
	if len(q.subjects) == 0 || slices.ContainsFunc(q.subjects, isReadable) {
		return nil
	}
	return q.subjects[0].parseError()
}

// explainRefusal replaces a node's refusal of a card that is not listed with the error that
// [Question.Validate] returns for other unreadable identifiers.
func (q *Question) explainRefusal(err error) error {
	if err == nil || status.Code(err) != codes.InvalidArgument {
		return err
	}
	if unreadable, ok := errors.AsType[*invalidFieldError](q.unreadableError()); ok {
		return unlistedCardError{unreadable}
	}
	return err
}

// unlistedCardError wraps a [risk.Error], so that a caller can tell it from a failed call.
type unlistedCardError struct{ *invalidFieldError }

func (e unlistedCardError) Unwrap() error { return e.refusal }
