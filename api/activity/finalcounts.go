package activity

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
)

// HourlyCounts are an institution's hourly counts as its own screens show them: by the advice that
// the callers received. An hour without final counts keeps the counts of the network's advice.
type HourlyCounts struct {
	*apiv1.CountPaymentsResponse
	// IncompleteUntilMs is the end of the last hour without final counts, or zero if all hours have them.
	IncompleteUntilMs int64
}

// FinalCounts selects the final counts of each hour. counts may be nil.
func FinalCounts(counts *apiv1.CountPaymentsResponse) HourlyCounts {
	final := HourlyCounts{CountPaymentsResponse: &apiv1.CountPaymentsResponse{SinceMs: counts.GetSinceMs()}}
	for _, hour := range counts.GetHours() {
		if hour.Final == nil {
			final.IncompleteUntilMs = hour.AtMs + time.Hour.Milliseconds()
		} else {
			hour = hour.Final
		}
		final.Hours = append(final.Hours, hour)
	}
	return final
}

// Caveat explains the hours without final counts. formatTime formats Unix milliseconds.
func (c HourlyCounts) Caveat(formatTime func(int64) string) i18n.Text {
	return i18n.Textf("Some hours before %s were counted by an earlier version, so their counts exclude your own rules.",
		formatTime(c.IncompleteUntilMs))
}
