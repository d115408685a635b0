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
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Importing an old file of merchant inspections must not undo a later inspection, so each result is
// compared with the ledger. When a merchant fails an inspection, it is listed, and the inspection
// date goes in the listing's Found field. When it passes, the listing is lifted, and the date goes
// in the note. An undated result uses the time at which it was sent.

// earlierResults holds a merchant's latest inspection results from the ledger. Times are Unix
// milliseconds, or zero if there is no such result.
type earlierResults struct {
	failedAt        int64 // time of the failed inspection whose listing is in force
	isUndated       bool  // that inspection had no date, so failedAt is when it was sent
	nextInspection  int64 // follow-up date set by the failed inspection
	liftedFailureAt int64 // latest failed inspection whose listing was lifted
	passedAt        int64 // time of the passed inspection; if undated, time of the lift
}

// passedDatePattern matches the date that passedInspectionNote appends.
var passedDatePattern = regexp.MustCompile(` \(inspected on ([0-9]{4}-[0-9]{2}-[0-9]{2})\)$`)

// passedInspectionNote returns the note to record when a passed inspection ends a listing. It
// appends the date if there is room.
func (i *inspectionImport) passedInspectionNote(date string) string {
	if noteWithDate := fmt.Sprintf("%s (inspected on %s)", i.note, date); date != "" && len(noteWithDate) <= risk.MaxTextBytes {
		return noteWithDate
	}
	return i.note
}

// add updates e from a listing that a failed inspection created.
func (e *earlierResults) add(l *apiv1.Listing, zone *time.Location) {
	inspectedAt := cmp.Or(l.FoundMs, l.SourceDateMs)
	switch {
	case l.State == risk.Withdrawn.String():
		passedAt := l.EndedAtMs
		if parts := passedDatePattern.FindStringSubmatch(l.Why); parts != nil {
			if s, err := parseSpan(parts[1], zone); err == nil {
				passedAt = s.first
			}
		}
		e.liftedFailureAt, e.passedAt = max(e.liftedFailureAt, inspectedAt), max(e.passedAt, passedAt)
	case l.EndedAtMs == 0 && l.ExpiresAtMs > wallclock.Now().UnixMilli() && inspectedAt > e.failedAt:
		e.failedAt, e.isUndated, e.nextInspection = inspectedAt, l.FoundMs == 0, l.ReviewMs
	}
}

// validate returns an error if a result is older than the latest result in the ledger.
func (e *earlierResults) validate(r *Report) error {
	inspectedAt := r.inspectedOn
	if e == nil || inspectedAt.first == 0 {
		return nil
	}
	date := func(ms int64) string { return time.UnixMilli(ms).In(r.now.Location()).Format(time.DateOnly) }
	isRepeated := e.isUndated && e.nextInspection == r.Body.Review
	switch {
	case e.failedAt > inspectedAt.last && !isRepeated:
		return problem.Errorf("time: the merchant has failed a later inspection, on %s, which takes precedence; if this record is newer, correct its date", date(e.failedAt))
	case r.result == "failed" && (e.passedAt > inspectedAt.last || e.liftedFailureAt >= inspectedAt.first):
		return problem.Errorf("time: the merchant has passed a later inspection, on %s, which takes precedence; if this record is newer, correct its date", date(e.passedAt))
	}
	return nil
}

// maxLookups limits concurrent merchant lookups.
const maxLookups = 8

// findEarlierResults loads the ledger's results for each merchant with a dated result in the file.
func (m *passedMerchantExporter) findEarlierResults(ctx context.Context) error {
	results := m.importer.Template.inspections
	var merchants []token.Subject
	for _, result := range results.latest {
		if result.hasTime {
			merchants = append(merchants, result.merchant)
		}
	}
	if len(merchants) > maxSingleLookups {
		listed := map[risk.Token]bool{}
		if err := m.client.ExportByReporter(ctx, m.importer.Reporter, true, func(l *apiv1.Listing) error {
			if l.Code == InspectionCode {
				listed[risk.Token(l.Token)] = true
			}
			return nil
		}); err != nil {
			return err
		}
		merchants = slices.DeleteFunc(merchants, func(s token.Subject) bool {
			return !slices.ContainsFunc(m.importer.Keys.ring.ExactTokens(s), func(a risk.TokenLookup) bool { return listed[a.Token] })
		})
	}
	results.earlier = map[string]*earlierResults{}
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxLookups)
	for _, merchant := range merchants {
		group.Go(func() error {
			listings, err := m.client.listingsOf(ctx, m.importer.Keys, merchant)
			earlier := &earlierResults{}
			for _, l := range listings {
				if l.Reporter == m.importer.Reporter.String() && l.Code == InspectionCode {
					earlier.add(l, m.importer.Template.now.Location())
				}
			}
			mu.Lock()
			defer mu.Unlock()
			results.earlier[merchant.Value] = earlier
			return err
		})
	}
	return group.Wait()
}

// liftPassed lifts the listings of merchants that passed, recording the inspection date in each
// note.
func (run *importRun) liftPassed(ctx context.Context, ids []risk.ListingID) error {
	results, byNote := run.Template.inspections, map[string][]risk.ListingID{}
	for _, id := range ids {
		note := results.passedInspectionNote(results.passDates[id.String()])
		byNote[note] = append(byNote[note], id)
	}
	for note, noteIDs := range byNote {
		if err := run.liftWithdrawn(ctx, noteIDs, note); err != nil {
			return err
		}
	}
	return nil
}
