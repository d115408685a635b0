package client

import (
	"cmp"
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// ListingEdit changes some fields of one of the author's listings, and keeps the others. It needs no
// identifier. It is for this module's use.
type ListingEdit struct {
	Changes []FieldChange
	// IsExtension is set if the listing ends later, and the user has changed nothing else.
	IsExtension bool

	id       risk.ListingID
	versions []listingContent // to report, in this order
}

// NewListingEdit takes the new values by the names of [ListingFields]. An empty text clears its field.
func NewListingEdit(l *apiv1.Listing, values map[string]string) (*ListingEdit, error) {
	if len(l.Identifiers) > 0 && !isSingleAccount(l) {
		return nil, problem.Errorf("listing %s: it belongs to a group of %d identifiers, which change together; report all of them again",
			l.Id, len(l.Identifiers))
	}
	id, idErr := risk.ParseItemID(l.Id)
	_, _, err := itemAndBody(l)
	if err = cmp.Or(idErr, err); err != nil {
		return nil, problem.Errorf("listing %s: %w", l.Id, err)
	}
	before, now := contentOf(l), wallclock.Now().UnixMilli()
	after, err := before.with(values)
	if err != nil {
		return nil, err
	}
	edit := &ListingEdit{id: id}
	isContent := func(c FieldChange) bool { return c.Field != "expires" }
	edit.IsExtension = after.item.Expiry > l.ExpiresAtMs && !slices.ContainsFunc(after.changesFrom(before), isContent)
	maskListing(&after.body) // an older program may have masked less
	after.item.SourceDate = max(now, l.SourceDateMs+1)
	switch {
	case after.item.Expiry < l.ExpiresAtMs: // the network shortens a listing only along with its content
		interim := after
		interim.body.Review = (now + after.item.Expiry) / 2
		edit.versions = append(edit.versions, interim)
	case after.item.Expiry == l.ExpiresAtMs:
		after.item.SourceDate = l.SourceDateMs
	case after.body.Review <= now:
		after.body.Review = 0 // default: halfway to the new expiry
	}
	edit.versions, edit.Changes = append(edit.versions, after), after.changesFrom(before)
	if len(edit.Changes) == 0 && !edit.IsExtension {
		return edit, nil
	}
	_, err = after.body.Encode()
	if err = cmp.Or(err, risk.CheckPublish(&after.item, now)); err != nil {
		return nil, AsFieldError(err)
	}
	return edit, nil
}

// with masks new texts like the note of a lift, because the listing's identifier is not known.
func (c listingContent) with(values map[string]string) (listingContent, error) {
	report := Report{Item: c.item, Body: c.body, now: wallclock.Now()}
	for _, present := range c.fields() {
		text, isGiven := values[present.name]
		if !isGiven || text == present.text {
			continue
		}
		switch present.name {
		case "note", "note_zh":
			text = maskNote(text)
		case "reference":
			text = maskCaseNumber(text)
		}
		if err := reportFields[present.name](&report, text); err != nil {
			return c, listfile.AddFieldName(present.name, err)
		}
	}
	return listingContent{report.Item, report.Body}, nil
}

// Send returns the range of the ledger that an undo must cover. For savesDates, see [risk.Listings].
func (e *ListingEdit) Send(ctx context.Context, to Sender, savesDates bool) (leaves risk.LeafRange, err error) {
	for _, version := range e.versions {
		data, err := version.body.Encode()
		if err != nil {
			return leaves, AsFieldError(err)
		}
		body := risk.NewBody(data)
		version.item.Commitment = body.Commit()
		receipt, err := to.Do(ctx, &risk.Listings{SavesDates: savesDates}, []risk.Item{version.item}, []risk.Body{body})
		if err = cmp.Or(err, firstRefusal(receipt, []risk.ListingID{e.id})); err != nil {
			return leaves, err
		}
		leaves = risk.LeafRange{From: cmp.Or(leaves.From, receipt.Leaf), To: receipt.Leaf + 1}
	}
	return leaves, nil
}
