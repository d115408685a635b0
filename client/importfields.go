package client

import (
	"context"
	"hash/maphash"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// FieldChanges says what an import would change in the existing listings.
type FieldChanges struct {
	Fields []FieldChange
	// Overwritten is a hash of the values that would be lost, or zero. It is comparable within one process.
	Overwritten uint64
	// Expiry is the end that the listing of the only record would have. It is zero if that listing is new.
	Expiry int64
}

// listingUpdate is a record about an existing listing.
type listingUpdate struct {
	status risk.Status
	parts  []casePart
}

// noteUpdate merely counts the extensions of a file, because a nightly import extends every listing.
func (p *preview) noteUpdate(command *pendingCommand, d *risk.Difference) {
	isOnlyRecord := reportEnd(command.items, 0) == len(command.items)
	switch {
	case d.Listing == risk.ListingID{}:
	case d.Status == risk.Revised || isOnlyRecord:
		p.updates[d.Listing.String()] = listingUpdate{d.Status, command.parts(d.Index, reportEnd(command.items, d.Index))}
	case d.Status == risk.Extended:
		p.extensions++
	}
}

// compareFields sets the [FieldChanges] of a preview whose commands have all been compared.
func (run *importRun) compareFields(ctx context.Context) {
	if run.preview == nil {
		return
	}
	run.ctx = ctx // that of the commands has ended
	if n := run.preview.extensions; n > 0 {
		run.Effects.Fields = []FieldChange{{Field: "expires", Listings: n}}
	}
	var err error
	if len(run.preview.updates) > maxExpiryLookups {
		err = run.exportOwn(ctx, run.node, true, run.compareFieldsOf)
	} else {
		for _, update := range run.preview.updates {
			if err == nil {
				err = run.lookupOwnListings(update.parts, keyTokens(update.parts), run.compareFieldsOf)
			}
		}
	}
	if err != nil {
		run.preview.uncompared++
	}
	slices.SortFunc(run.Effects.Fields, func(a, b FieldChange) int { return fieldIndex(a.Field) - fieldIndex(b.Field) })
}

func (run *importRun) compareFieldsOf(l *apiv1.Listing) error {
	update, isUpdated := run.preview.updates[l.Id]
	if !isUpdated {
		return nil
	}
	delete(run.preview.updates, l.Id)
	after, err := update.applyTo(l)
	if err != nil {
		return err
	}
	effects := run.Effects
	if run.result.Read == 1 {
		effects.Expiry = after.item.Expiry
	}
	for _, change := range after.changesFrom(contentOf(l)) {
		if update.status == risk.Revised {
			effects.Overwritten += maphash.Comparable(contentSeed, [...]string{l.Id, change.Field, change.Before})
		}
		if run.result.Read > 1 {
			change.Before, change.After = "", ""
		}
		if i := slices.IndexFunc(effects.Fields, func(c FieldChange) bool { return c.Field == change.Field }); i >= 0 {
			effects.Fields[i].Listings++
		} else {
			effects.Fields = append(effects.Fields, change)
		}
	}
	return nil
}

// applyTo returns the content that the network would give the listing.
func (u listingUpdate) applyTo(l *apiv1.Listing) (listingContent, error) {
	body, err := risk.DecodeListingBody(u.parts[0].body.Data)
	if err != nil {
		return listingContent{}, err
	}
	after := listingContent{u.parts[0].item, *body}
	isEarlier := after.item.Expiry < l.ExpiresAtMs
	switch {
	case u.status == risk.Unchanged, !isEarlier && after.item.SourceDate <= l.SourceDateMs:
		after.item.Expiry = l.ExpiresAtMs
	case isEarlier && u.parts[0].expirySource.IsExplicit: // see sendShortening
		after.body.Review = l.ReviewMs
	}
	return after, nil
}
