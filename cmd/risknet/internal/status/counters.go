package status

import (
	"io"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/explain"
)

// countersJSON is an apiv1.CounterMemory in days.
type countersJSON struct {
	Bytes             int64   `json:"bytes"`
	WindowDays        float64 `json:"window_days"`
	NeededBytes       int64   `json:"needed_bytes"`
	TooSmall          bool    `json:"too_small"`
	DeduplicationDays float64 `json:"deduplication_days"`
	HabitDays         float64 `json:"habit_days,omitempty"`

	WaitingRules []string          `json:"waiting_rules,omitempty"` // for their counters
	Fills        []counterFillJSON `json:"fills,omitempty"`
	fills        *apiv1.CounterFills
}

// counterFillJSON is an apiv1.CounterFill in days.
type counterFillJSON struct {
	Name        string  `json:"name"`
	State       string  `json:"state"`
	Percent     uint32  `json:"percent"`
	HistoryDays float64 `json:"history_days"`
	Bytes       int64   `json:"bytes"`
}

func newCountersJSON(c *apiv1.CounterMemory) *countersJSON {
	if c == nil {
		return nil
	}
	var fills []counterFillJSON
	for _, f := range c.Fills.GetCounters() {
		fills = append(fills, counterFillJSON{f.Name, f.State, f.Percent, float64(f.HistoryMs) / dayMillis, f.Bytes})
	}
	return &countersJSON{
		WaitingRules: c.Fills.GetWaitingRules(), Fills: fills, fills: c.Fills,
		Bytes: c.Bytes, WindowDays: float64(c.WindowMs) / dayMillis, NeededBytes: c.NeededBytes, TooSmall: c.TooSmall,
		DeduplicationDays: float64(c.RepeatsMs) / dayMillis, HabitDays: float64(c.HabitsMs) / dayMillis,
	}
}

func (c *countersJSON) print(w io.Writer, node string) {
	if c == nil {
		return
	}
	if c.TooSmall && c.NeededBytes > c.Bytes {
		cli.Printf(w, "%s: at the current rate, keeping velocity counters for %s requires dynamics.bytes: %d instead of %d\n", node, daysText(c.WindowDays), c.NeededBytes, c.Bytes)
	}
	switch {
	case c.DeduplicationDays < 1:
		cli.Printf(w, "%s: repeated checks of a payment are deduplicated for only %s instead of a day; raise dynamics.bytes, or dynamics.payments if you have set it\n",
			node, daysText(c.DeduplicationDays))
	case c.WindowDays > 0:
		cli.Printf(w, "%s: repeated checks of a payment are deduplicated for %s\n", node, daysText(c.DeduplicationDays))
	}
	for _, text := range explain.Fills(c.fills) {
		cli.Printf(w, "%s: %s\n", node, text)
	}
	if c.HabitDays > 0 {
		cli.Printf(w, "%s: habits of inactive customers are kept for about %s; to keep them longer, raise dynamics.habits\n", node, daysText(c.HabitDays))
	}
}
