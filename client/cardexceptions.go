package client

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// The card with an account's number shares the account's exception. It gets a copy, because a node cannot
// tell that the two tokens stand for one number. If the card has a different exception, that one stays, so
// that allowing an account never unblocks a stolen card.

// makeCardOverrides returns the copies of an exception for the account's card, if there is one.
func (c *Client) makeCardOverrides(ctx context.Context, e Exception) ([]*apiv1.Override, error) {
	account, err := e.normalise()
	card, isCard := cardOfAccount(account)
	if err != nil || !isCard {
		return nil, err
	}
	if _, hasOwn, err := c.findCardOverrides(ctx, account, card); err != nil || hasOwn {
		return nil, err
	}
	e.Kind, e.Value = card.Kind, card.Value
	return c.makeOverrides(ctx, e)
}

// removeCardOverrides removes the copies of an account's exception. It must run while that exception exists.
func (c *Client) removeCardOverrides(ctx context.Context, kind risk.Kind, raw string) error {
	account, _ := token.Normalise(kind, raw) // the caller reports an invalid identifier
	card, isCard := cardOfAccount(account)
	if !isCard {
		return nil
	}
	copies, _, err := c.findCardOverrides(ctx, account, card)
	if err != nil {
		return err
	}
	_, err = c.RemoveOverrides(ctx, copies)
	return err
}

// findCardOverrides returns the card's exceptions that equal the account's, and whether it has another.
func (c *Client) findCardOverrides(ctx context.Context, account, card token.Subject) (copies []*apiv1.Override, hasOwn bool, err error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, false, err
	}
	all, err := c.Overrides(ctx)
	if err != nil {
		return nil, false, err
	}
	originals := overridesWithTokens(all, keys.ring.ExactTokens(account))
	for _, o := range overridesWithTokens(all, keys.ring.ExactTokens(card)) {
		isOriginal := func(other *apiv1.Override) bool {
			return other.Advice == o.Advice && other.ExpiresAtMs == o.ExpiresAtMs && other.Comment == o.Comment
		}
		if slices.ContainsFunc(originals, isOriginal) {
			copies = append(copies, o)
		} else {
			hasOwn = true
		}
	}
	return copies, hasOwn, nil
}

func overridesWithTokens(all []*apiv1.Override, lookups []risk.TokenLookup) (found []*apiv1.Override) {
	isWanted := func(t *apiv1.AskedListing) bool {
		return slices.ContainsFunc(lookups, func(l risk.TokenLookup) bool { return string(l.Token[:]) == string(t.Token) })
	}
	for _, o := range all {
		if slices.ContainsFunc(o.Tokens, isWanted) {
			found = append(found, o)
		}
	}
	return found
}
