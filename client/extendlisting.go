package client

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// Extend sets a later end for one of the author's listings, and keeps its content. If a review of
// the listing was due, the review counts as done.
func Extend(ctx context.Context, to Sender, l *apiv1.Listing, until time.Time) (*apiv1.Receipt, error) {
	if len(l.Identifiers) > 0 {
		return nil, bilingual.Errorf("名单记录 %s 属于包含 %d 个标识的案件，请将全部标识重新报送以延期",
			"listing %s: is one case of %d identifiers, which end together; report the record again with all of them", l.Id, len(l.Identifiers))
	}
	now := wallclock.Now().UnixMilli()
	if until.UnixMilli() <= l.ExpiresAtMs {
		return nil, bilingual.Errorf("截止日：名单记录已有更晚的到期日，请选择更晚的日期", "expires: the listing lasts that long already; give a later day")
	}
	item, content, err := itemAndBody(l)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", l.Id, err)
	}
	item.Expiry, item.SourceDate = until.UnixMilli(), max(now, l.SourceDateMs+1)
	if content.Review != 0 && content.Review <= now {
		content.Review = 0 // the next review is then half way to the new end
	}
	if err := risk.CheckPublish(&item, now); err != nil {
		return nil, withoutKind(err)
	}
	data, err := content.Encode()
	if err != nil {
		return nil, withoutKind(err)
	}
	body := risk.NewBody(data)
	item.Commitment = body.Commit()
	id, err := risk.ParseItemID(l.Id)
	if err != nil {
		return nil, err
	}
	receipt, err := sendItems(ctx, to, []risk.Item{item}, []risk.Body{body})
	return receipt, errors.Join(err, refusedOf(receipt, []risk.ListingID{id}))
}

// itemAndBody returns the item of a command, and its body, from which a listing was made.
func itemAndBody(l *apiv1.Listing) (risk.Item, risk.ListingBody, error) {
	item := risk.Item{Op: risk.ItemPublish, Code: uint16(l.Code), Level: risk.Level(l.Level),
		Scope: risk.Scope{Family: risk.Family(l.Scope.GetFamily()), Length: uint8(l.Scope.GetLength())}}
	b := risk.ListingBody{Epoch: risk.Epoch(l.Epoch), Category: l.Category, LegalBasis: l.LegalBasis, OccurredFrom: l.OccurredFromMs, OccurredTo: l.OccurredToMs,
		Found: l.FoundMs, Effective: l.EffectiveMs, Review: l.ReviewMs, Channel: l.Channel, Reference: l.Reference, Tier: risk.Tier(l.Tier), Handling: uint16(l.Handling),
		Exit: risk.Exit{How: l.Exit.GetHow(), Papers: l.Exit.GetPapers(), Whom: l.Exit.GetWhom(), Days: uint16(l.Exit.GetDays())}, Note: l.Note, NoteZH: l.NoteZh}
	errs := []error{parseInto(&item.Kind, l.Kind, risk.ParseKind), parseInto(&item.List, l.List, risk.ParseList), parseInto(&item.Origin.Kind, l.Origin, risk.ParseOriginKind),
		parseInto(&b.Action, l.Advice, risk.ParseAdvice), parseInto(&b.Part, l.Role, risk.ParsePart), parseInto(&b.Purposes, l.Purposes, parsePurposes)}
	if l.OriginRef != "" {
		errs = append(errs, parseInto(&item.Origin.Ref, l.OriginRef, risk.ParseID))
	}
	for _, name := range l.Phases {
		phase, err := risk.ParsePhase(name)
		b.Phases |= 1 << phase
		errs = append(errs, err)
	}
	if copy(b.Token[:], l.Token) != len(b.Token) {
		errs = append(errs, fmt.Errorf("token: %s is none", hex.EncodeToString(l.Token)))
	}
	for _, e := range l.Evidence {
		evidence := risk.Evidence{Type: e.Type}
		copy(evidence.Hash[:], e.Hash)
		errs = append(errs, parseInto(&evidence.Holder, e.Holder, risk.ParseID))
		b.Evidence = append(b.Evidence, evidence)
	}
	return item, b, errors.Join(errs...)
}

// ListingsOf returns all listings under some tokens (keyed hashes of identifiers), including ended listings. Each
// listing has the note of the hub or the reporter about the last time that it was lifted, suspended or resumed.
func (c *Client) ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error) {
	var all []*apiv1.Listing
	for part := range slices.Chunk(tokens, risk.MaxLiveEpochs) {
		in := &apiv1.ListingsRequest{Kind: kind}
		for _, t := range part {
			in.Tokens = append(in.Tokens, &apiv1.AskedListing{Epoch: t.Epoch, Token: t.Token})
		}
		list, err := c.listings(ctx, in)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}

// ListedSubject returns the tokens under which exactly this identifier is listed, for [Client.ListingsOf].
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
