package frauds

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/client/listfile"
)

// exportDelayMs is how far a payments file may lag, because many are exported nightly.
const exportDelayMs = int64(24 * time.Hour / time.Millisecond)

// exportPeriod finds the earliest and the latest time in a payments file.
type exportPeriod struct {
	nowMs           int64
	firstMs, lastMs int64 // zero if the file has no times
}

// addRow ignores placeholders for the future, such as 9999-12-31.
func (e *exportPeriod) addRow(timeCell string) {
	if timeCell == "" {
		return
	}
	if at, err := listfile.ParseSpan(timeCell, time.Local); err == nil && at.First < e.nowMs+exportDelayMs {
		e.firstMs, e.lastMs = min(cmp.Or(e.firstMs, at.First), at.First), max(e.lastMs, at.Last)
	}
}

// fraudMissedByExport returns the transaction id of a recent fraud that shows the file to be outdated or to use
// other ids. It returns "" if there is none. A file that begins after a fraud may merely be short, so that
// counts only with isStrict.
func (f *FraudFinder) fraudMissedByExport(isStrict bool) (missed string) {
	hasRecentFraud := false
	for _, id := range slices.Sorted(maps.Keys(f.frauds)) {
		fraud := payers.SaleOf(lastConfirmed(f.frauds[id]))
		switch age := f.export.nowMs - fraud.ConfirmedAtMs; {
		case age > recentFraud.Milliseconds():
		case f.foundInFile[id]:
			hasRecentFraud = true
		case age < exportDelayMs, !isStrict && f.export.firstMs > fraud.AtMs:
		case f.export.lastMs != 0 && f.export.lastMs < fraud.AtMs-exportDelayMs:
			return id
		default:
			missed = id
		}
	}
	if hasRecentFraud {
		return ""
	}
	return missed
}
