package client

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// Extend postpones the expiry of one of the author's listings without changing its content. If the
// listing's review date has passed, Extend resets it to the default.
func Extend(ctx context.Context, sender Sender, listing *apiv1.Listing, until time.Time) (*apiv1.Receipt, error) {
	if len(listing.Identifiers) > 0 {
		return nil, problem.Errorf("listing %s: it belongs to a group of %d identifiers, which expire together; to extend it, report all of them again", listing.Id, len(listing.Identifiers))
	}
	now := wallclock.Now().UnixMilli()
	if until.UnixMilli() <= listing.ExpiresAtMs {
		return nil, problem.Errorf("expires: the listing already lasts that long; choose a later date")
	}
	item, content, err := itemAndBody(listing)
	if err != nil {
		return nil, problem.Errorf("listing %s: %w", listing.Id, err)
	}
	item.Expiry, item.SourceDate = until.UnixMilli(), max(now, listing.SourceDateMs+1)
	if content.Review != 0 && content.Review <= now {
		content.Review = 0 // default: halfway to the new expiry
	}
	if err := risk.CheckPublish(&item, now); err != nil {
		return nil, asFieldError(err)
	}
	data, err := content.Encode()
	if err != nil {
		return nil, asFieldError(err)
	}
	body := risk.NewBody(data)
	item.Commitment = body.Commit()
	id, err := risk.ParseItemID(listing.Id)
	if err != nil {
		return nil, err
	}
	receipt, err := sendItems(ctx, sender, []risk.Item{item}, []risk.Body{body})
	return receipt, errors.Join(err, firstRefusal(receipt, []risk.ListingID{id}))
}

// itemAndBody reconstructs the command item and body that would publish the listing.
func itemAndBody(listing *apiv1.Listing) (risk.Item, risk.ListingBody, error) {
	item := risk.Item{Op: risk.ItemPublish, Code: uint16(listing.Code), Level: risk.Level(listing.Level),
		Scope: risk.Scope{Family: risk.Family(listing.Scope.GetFamily()), Length: uint8(listing.Scope.GetLength())}}
	body := risk.ListingBody{Epoch: risk.Epoch(listing.Epoch), Category: listing.Category, LegalBasis: listing.LegalBasis, OccurredFrom: listing.OccurredFromMs, OccurredTo: listing.OccurredToMs,
		Found: listing.FoundMs, Effective: listing.EffectiveMs, Review: listing.ReviewMs, Channel: listing.Channel, Reference: listing.Reference, Tier: risk.Tier(listing.Tier), Handling: uint16(listing.Handling),
		Exit: risk.AppealInstructions{How: listing.Exit.GetHow(), Papers: listing.Exit.GetPapers(), Whom: listing.Exit.GetWhom(), Days: uint16(listing.Exit.GetDays())}, Note: listing.Note, NoteZH: listing.NoteZh}
	errs := []error{parseInto(&item.Kind, listing.Kind, risk.ParseKind), parseInto(&item.List, listing.List, risk.ParseList), parseInto(&item.Origin.Kind, listing.Origin, risk.ParseOriginKind),
		parseInto(&body.Action, listing.Advice, risk.ParseAdvice), parseInto(&body.Part, listing.Role, risk.ParseCaseRole), parseInto(&body.Purposes, listing.Purposes, parsePurposes)}
	if listing.OriginRef != "" {
		errs = append(errs, parseInto(&item.Origin.Ref, listing.OriginRef, risk.ParseID))
	}
	for _, name := range listing.Phases {
		phase, err := risk.ParsePhase(name)
		body.Phases |= 1 << phase
		errs = append(errs, err)
	}
	if copy(body.Token[:], listing.Token) != len(body.Token) {
		errs = append(errs, fmt.Errorf("token: %s is not a valid token", hex.EncodeToString(listing.Token)))
	}
	copy(body.PlainToken[:], listing.PlainToken)
	for _, e := range listing.Evidence {
		evidence := risk.Evidence{Type: e.Type}
		copy(evidence.Hash[:], e.Hash)
		errs = append(errs, parseInto(&evidence.Holder, e.Holder, risk.ParseID))
		body.Evidence = append(body.Evidence, evidence)
	}
	return item, body, errors.Join(errs...)
}

// ListingsOf returns all listings for the given tokens (keyed hashes of identifiers), including
// ended ones. Each listing includes the note on its latest lift, suspension or resumption.
func (c *Client) ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error) {
	var all []*apiv1.Listing
	for batch := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		in := &apiv1.ListingsRequest{Kind: kind}
		for _, t := range batch {
			in.Tokens = append(in.Tokens, &apiv1.AskedListing{Epoch: t.Epoch, Token: t.Token})
		}
		list, err := c.listings(ctx, in)
		if err != nil {
			return nil, err
		}
		all = appendNewListings(all, list)
	}
	return all, nil
}

// ListedSubject returns a subject with the tokens that match an identifier exactly, for use with
// [Client.ListingsOf].
func (c *Client) ListedSubject(ctx context.Context, kind risk.Kind, raw string) (*apiv1.Subject, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	tokens, err := keys.exactTokens(kind, raw)
	if err != nil {
		return nil, err
	}
	s := &apiv1.Subject{Kind: kind.String()}
	for _, t := range tokens {
		s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
	}
	return s, nil
}
