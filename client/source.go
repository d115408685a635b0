package client

import (
	"context"
	"path/filepath"
	"strings"
	"unicode"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// An institution may maintain several lists of its own. Each report carries a mark, which is a
// keyed hash of the list's name. An import ends only listings with its own list's mark. Reports
// from older programs are unmarked, and any import can end them.

// SourceOf derives a list name from the letters of a file name, so that fraud-2026-12-22.csv and
// fraud_20261223 (1).xlsx count as the same list.
func SourceOf(path string) string {
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	return strings.ToLower(strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) {
			return r
		}
		return -1
	}, name))
}

// unnamedOrigin is the origin of our unmarked reports.
var unnamedOrigin = risk.Origin{Kind: risk.OriginOwn}

// currentOriginByFormer maps a list's former origins to its current origin.
type currentOriginByFormer map[risk.Origin]risk.Origin

// markSource sets the list's mark as the origin of its reports, unless the user specified an
// origin. Marks are keyed hashes and change when the key is rotated, so older marks are recorded in
// run.sources.
func (run *importRun) markSource() {
	if run.Source == "" || run.Keys == nil || run.Template.Item.Origin != unnamedOrigin {
		return
	}
	run.sources = currentOriginByFormer{}
	marks := run.Keys.ring.Marks(run.Reporter.String() + "/" + run.Source)
	current := risk.Origin{Kind: risk.OriginOwn, Ref: marks[0]}
	for _, mark := range marks[1:] {
		run.sources[risk.Origin{Kind: risk.OriginOwn, Ref: mark}] = current
	}
	// An import of merchant inspections must not end unmarked reports, which come from other lists.
	if run.Template.inspections == nil {
		run.sources[unnamedOrigin] = current
	}
	run.Template.Item.Origin = current
}

// claimAndKey returns a listing's claim and key. The claim consists of the kind, list, risk code
// and origin. The key is the claim plus the subject's token. Older marks are replaced by the list's
// current mark.
func (run *importRun) claimAndKey(l *apiv1.Listing) (c claim, key listingKey, err error) {
	c, key, err = claimAndKey(l)
	if current, isFormer := run.sources[c.origin]; isFormer {
		c.origin, key.origin = current, current
	}
	return c, key, err
}

// isReplacedByCopy reports whether the import of a public list replaces l. Older programs imported
// a public list as the institution's own reports. This version names the public list as the origin.
func (run *importRun) isReplacedByCopy(l *apiv1.Listing, c claim, key listingKey) bool {
	if !run.isPublicList || !hasUnnamedOrigin(l) || l.Reference != "" || l.Note != "" || l.OccurredFromMs != 0 {
		return false
	}
	c.origin = run.Template.Item.Origin
	isListed, _ := run.subjects.find(c, key.token)
	return isListed
}

// liftReplaced ends the listings found by isReplacedByCopy. Each has a replacement, so the result
// counts them in Moved rather than Lifted.
func (run *importRun) liftReplaced(ctx context.Context, ids []string) error {
	listings := make([]risk.ListingID, len(ids))
	for i, id := range ids {
		var err error
		if listings[i], err = risk.ParseItemID(id); err != nil {
			return err
		}
	}
	liftedBefore := run.result.Lifted
	err := run.liftWithdrawn(ctx, listings, "It was replaced by a listing of the same public list.")
	run.result.Moved, run.result.Lifted = run.result.Moved+run.result.Lifted-liftedBefore, liftedBefore
	return err
}

func hasUnnamedOrigin(l *apiv1.Listing) bool {
	return l.Origin == risk.OriginOwn.String() && l.OriginRef == ""
}
