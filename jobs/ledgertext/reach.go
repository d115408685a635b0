package ledgertext

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// RetentionDays is the number of days for which nodes keep a listing after it has ended.
const RetentionDays = int(risk.RetentionMillis / int64(24*time.Hour/time.Millisecond))

// RetentionLimit says how far back a search for an identifier finds ended listings.
func RetentionLimit() i18n.Text {
	return i18n.Textf("this search finds listings up to %d days after they ended, or %d days if they were errors",
		RetentionDays, risk.ClearedTokenRetentionDays)
}

// EpochLimit says that a search for an identifier misses the listings of closed epochs. oldestOpen must
// be above 1. closedAt is when the preceding epoch was closed, or zero if that is unknown.
func EpochLimit(oldestOpen uint32, closedAt time.Time) i18n.Text {
	if closedAt.IsZero() {
		return i18n.Textf("this search is complete only back to when epoch %d was closed, because it cannot find listings from closed epochs",
			oldestOpen-1)
	}
	return i18n.Textf("this search is complete only back to %s, when epoch %d was closed, because it cannot find listings of closed epochs",
		apiv1.FormatMillis(closedAt.UnixMilli()), oldestOpen-1)
}
