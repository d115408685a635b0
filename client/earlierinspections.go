package client

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// An older file must not undo a later inspection. The day of a failed inspection is in the field
// Found of its listing. The day of a passed inspection is in the note with which the listing ends.
// A result without a date counts from the moment at which it is sent.

// earlierResults has the latest results of one merchant in the ledger, in milliseconds since 1970.
// Zero means that there is no such result.
type earlierResults struct {
	failedAt       int64 // time of the failed inspection with a current listing
	isUndated      bool  // the inspection has no date; failedAt is when it was sent
	nextInspection int64 // day of the next inspection, from the failed inspection
	liftedAt       int64 // time of the last failed inspection whose listing was lifted
	passedAt       int64 // day of the passed inspection, or else of the lift
}

// passedOn finds the day of a passed inspection at the end of a note.
var passedOn = regexp.MustCompile(` \(inspected on ([0-9]{4}-[0-9]{2}-[0-9]{2})\)$`)

// noteOf returns the note for listings that a passed inspection ends. It has the day of the
// inspection if there is enough space.
func (i *inspections) noteOf(day string) string {
	if withDay := fmt.Sprintf("%s (inspected on %s)", i.note, day); day != "" && len(withDay) <= risk.MaxTextBytes {
		return withDay
	}
	return i.note
}

// add updates the results from a listing of a failed inspection.
func (b *earlierResults) add(l *apiv1.Listing, zone *time.Location) {
	inspectedAt := cmp.Or(l.FoundMs, l.SourceDateMs)
	switch {
	case l.State == risk.Withdrawn.String():
		at := l.EndedAtMs
		if parts := passedOn.FindStringSubmatch(l.Why); parts != nil {
			if s, err := parseSpan(parts[1], zone); err == nil {
				at = s.first
			}
		}
		b.liftedAt, b.passedAt = max(b.liftedAt, inspectedAt), max(b.passedAt, at)
	case l.EndedAtMs == 0 && l.ExpiresAtMs > wallclock.Now().UnixMilli() && inspectedAt > b.failedAt:
		b.failedAt, b.isUndated, b.nextInspection = inspectedAt, l.FoundMs == 0, l.ReviewMs
	}
}

// validate returns an error if a result is older than the latest result in the ledger.
func (b *earlierResults) validate(r *Report) error {
	inspectedAt := r.inspectedOn
	if b == nil || inspectedAt.first == 0 {
		return nil
	}
	day := func(ms int64) string { return time.UnixMilli(ms).In(r.now.Location()).Format(time.DateOnly) }
	isRepeated := b.isUndated && b.nextInspection == r.Body.Review
	switch {
	case b.failedAt > inspectedAt.last && !isRepeated:
		return bilingual.Errorf("时间：该商户此后（%s）另有不合格的巡检结果，以该结果为准；如本条更新，请更正日期",
			"time: the merchant has failed a later inspection, on %s, which counts; if this one is newer, correct its day", day(b.failedAt))
	case r.result == "failed" && (b.passedAt > inspectedAt.last || b.liftedAt >= inspectedAt.first):
		return bilingual.Errorf("时间：该商户此后（%s）巡检已合格，以该结果为准；如本条更新，请更正日期",
			"time: the merchant has passed a later inspection, on %s, which counts; if this one is newer, correct its day", day(b.passedAt))
	}
	return nil
}

// maxLookups is the number of merchants that are looked up at the same time.
const maxLookups = 8

// findEarlierResults finds the earlier results of each merchant that has a dated result in the file.
func (m *inspectedMerchants) findEarlierResults(ctx context.Context) error {
	results := m.importer.Template.inspections
	var merchants []token.Subject
	for _, result := range results.latest {
		if result.hasTime {
			merchants = append(merchants, result.merchant)
		}
	}
	if len(merchants) > maxSingleLookups {
		listed := map[risk.Token]bool{}
		if err := m.client.ExportOf(ctx, m.importer.Reporter, true, func(l *apiv1.Listing) error {
			if l.Code == InspectionCode {
				listed[risk.Token(l.Token)] = true
			}
			return nil
		}); err != nil {
			return err
		}
		merchants = slices.DeleteFunc(merchants, func(s token.Subject) bool {
			return !slices.ContainsFunc(m.importer.Keys.ring.Itself(s), func(a risk.Asked) bool { return listed[a.Token] })
		})
	}
	results.earlier = map[string]*earlierResults{}
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxLookups)
	for _, merchant := range merchants {
		group.Go(func() error {
			listings, err := m.client.listingsOf(ctx, m.importer.Keys, merchant)
			found := &earlierResults{}
			for _, l := range listings {
				if l.Reporter == m.importer.Reporter.String() && l.Code == InspectionCode {
					found.add(l, m.importer.Template.now.Location())
				}
			}
			mu.Lock()
			defer mu.Unlock()
			results.earlier[merchant.Value] = found
			return err
		})
	}
	return group.Wait()
}

// liftPassed ends the listings of merchants that have passed. The note of each listing has the day
// of the inspection.
func (run *importRun) liftPassed(ctx context.Context, ids []risk.ListingID) error {
	results, byNote := run.Template.inspections, map[string][]risk.ListingID{}
	for _, id := range ids {
		note := results.noteOf(results.days[id.String()])
		byNote[note] = append(byNote[note], id)
	}
	for note, part := range byNote {
		if err := run.liftWithdrawn(ctx, part, note); err != nil {
			return err
		}
	}
	return nil
}
