package frauds

import (
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/client/listfile"
)

// exportDelayMs is how far a payments file may lag, because many are exported nightly.
const exportDelayMs = int64(24 * time.Hour / time.Millisecond)

// exportEnd finds the latest time in a payments file.
type exportEnd struct {
	nowMs  int64
	lastMs int64 // zero if the file has no times
}

// addRow ignores placeholders for the future, such as 9999-12-31.
func (e *exportEnd) addRow(timeCell string) {
	if timeCell == "" {
		return
	}
	if at, err := listfile.ParseSpan(timeCell, time.Local); err == nil && at.First < e.nowMs+exportDelayMs {
		e.lastMs = max(e.lastMs, at.Last)
	}
}

// fraudMissedByExport returns the transaction id of a recent fraud that shows the file to be outdated or to use
// other ids. It returns "" if there is none.
func (f *FraudFinder) fraudMissedByExport() (missed string) {
	hasRecentFraud := false
	for _, id := range slices.Sorted(maps.Keys(f.frauds)) {
		fraud := payers.SaleOf(lastConfirmed(f.frauds[id]))
		switch age := f.export.nowMs - fraud.ConfirmedAtMs; {
		case age > recentFraud.Milliseconds():
		case f.foundInFile[id]:
			hasRecentFraud = true
		case age < exportDelayMs:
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
