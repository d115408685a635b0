package client

import (
	"fmt"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Each report has a source date, and only a report with a later source date renews a listing.
// Importing a file should renew its listings even if the file has not changed. So the source date
// starts at the file's timestamp and advances in fixed steps as time passes. A second import within
// the same step changes nothing, and an import in a later step renews the listings.

// maxRenewalStep is just under a day, in milliseconds. It is prime so that different files rarely
// get the same source date. That happens if their timestamps are a whole number of steps apart,
// which would be common with a step of exactly one day.
const maxRenewalStep = 86_399_993

// renewalStepFor returns the step for listings with the given lifetime, in milliseconds. It halves
// maxRenewalStep until the step is at most an eighth of the lifetime. Simply using lifetime/8 would
// change the step whenever the lifetime varies slightly between imports.
func renewalStepFor(lifetime int64) int64 {
	step := int64(maxRenewalStep)
	for step > 1 && step > lifetime/8 {
		step /= 2
	}
	return step
}

func (r *Report) renewalStep() int64 { return renewalStepFor(r.Item.Expiry - r.now.UnixMilli()) }

// hasFileDate reports whether the source date defaulted to the file's timestamp.
func (r *Report) hasFileDate() bool { return r.isUndated && r.Item.SourceDate == r.fileTime }

// sourceDate returns the date that the user specified. The default is the file's timestamp,
// advanced by as many whole steps as have elapsed. A timestamp more than [risk.MaxAheadMillis] in
// the future is ignored as a clock error.
func (r *Report) sourceDate() int64 {
	if !r.hasFileDate() || r.isStale() {
		return r.Item.SourceDate
	}
	now, fileTime, step := r.now.UnixMilli(), r.fileTime, r.renewalStep()
	if fileTime > now+risk.MaxAheadMillis {
		fileTime = 0
	}
	return fileTime + max(0, now-fileTime)/step*step
}

// fileIsAtLeastAsNewAs reports whether the file is at least as new as a listing with this source date. A file
// must not end listings that came from a newer file. If date is a whole number of steps after the
// file's timestamp, the listing came from an import of this same file.
func (r *Report) fileIsAtLeastAsNewAs(date int64) bool {
	fileDate := r.Item.SourceDate
	return fileDate == 0 || date <= fileDate || r.hasFileDate() && (date-fileDate)%r.renewalStep() == 0
}

// isStale reports whether the file is a copy of someone else's list and is older than the lifetime
// of its listings. The original may have changed since, so a stale copy renews nothing.
func (r *Report) isStale() bool {
	now := r.now.UnixMilli()
	return r.hasFileDate() && r.fileTime != 0 && r.Item.Origin.Kind == risk.OriginCopy && now-r.fileTime > r.Item.Expiry-now
}

var errStale = problem.Errorf("expires: the listing has ended, and this copy of the list is older than the lifetime of its listings; %s",
	problem.Remedy("fetch the list again, or use --source-date if this copy is up to date", "fetch the list again"))

// hasEnded reports whether a listing was imported earlier and has since ended. Only imports of this
// copy or a newer copy count. A stale copy must not revive such a listing.
func (run *importRun) hasEnded(report *Report, key listingKey) (bool, error) {
	if run.Past == nil { // no source of earlier listings
		return false, nil
	}
	if run.ended == nil {
		ended, err := run.readEnded(report)
		if err != nil {
			return false, fmt.Errorf("read the ended listings: %w", err)
		}
		run.ended = ended
	}
	return run.ended[key], nil
}

// readEnded returns a map that is true for each key whose listings have all ended. A key identifies
// the subject, list, risk code and origin. The map covers only the reporter's listings that were
// copied from another list and are at least as new as this file.
func (run *importRun) readEnded(report *Report) (map[listingKey]bool, error) {
	ended := map[listingKey]bool{}
	now := report.now.UnixMilli()
	err := run.exportOwn(run.ctx, run.Past, true, func(l *apiv1.Listing) error {
		if l.Origin != risk.OriginCopy.String() || l.SourceDateMs < report.fileTime {
			return nil
		}
		_, key, err := run.claimAndKey(l)
		if err != nil {
			return err
		}
		allEnded, wasSeen := ended[key]
		ended[key] = (allEnded || !wasSeen) && (l.EndedAtMs != 0 || l.ExpiresAtMs <= now)
		return nil
	})
	return ended, err
}
