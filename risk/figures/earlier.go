package figures

import (
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// EarlierTotals (期初累计数) holds the payment totals of all institutions for the period between the
// launch of the service and the start of daily reporting. A report adds these totals to the daily
// figures to compute its totals since launch. The hub (the network's clearing house) enters the
// totals once, and submits any correction as a new version.
type EarlierTotals struct {
	Launched string   `json:"launched"` // first day covered, such as 2023-09-01
	Until    string   `json:"until"`    // last day covered
	Version  int      `json:"version"`
	Salt     []byte   `json:"salt"` // random for each version, as in [Day]
	Figures  []Figure `json:"figures"`
}

// maxEarlierSum is the largest count or amount in one figure. Earlier totals cover years, so it
// exceeds maxSum, the limit for a single day.
const maxEarlierSum = 100 * maxSum

// CommitmentText returns the text that the hub hashes and publishes in the ledger; see [Day.CommitmentText].
func (e *EarlierTotals) CommitmentText() []byte {
	return appendFigures(fmt.Appendf(nil, "earlier totals\n%s\n%s\n%d\n%x\n", e.Launched, e.Until, e.Version, e.Salt), e.Figures, true)
}

// Validate checks the dates and figures. Like [Day.Validate], it replaces unknown clearing networks and
// channels with "other".
func (e *EarlierTotals) Validate() error {
	if err := e.ValidateDates(); err != nil {
		return err
	}
	return validateFigures(e.Figures, maxEarlierSum)
}

// ValidateDates checks that Launched and Until form a valid date range.
func (e *EarlierTotals) ValidateDates() error {
	for _, field := range [][2]string{{"launched", e.Launched}, {"until", e.Until}} {
		if _, err := time.Parse(time.DateOnly, field[1]); err != nil {
			return problem.Errorf("%s: %q is not a date; use the format 2026-09-30", field[0], field[1])
		}
	}
	if e.Launched > e.Until {
		return problem.Errorf("launched: %s is after %s, the last day of the totals; correct one of the dates", e.Launched, e.Until)
	}
	return nil
}

// Equal reports whether two versions have the same dates and figures.
func (e *EarlierTotals) Equal(other *EarlierTotals) bool {
	return e.Launched == other.Launched && e.Until == other.Until && slices.Equal(e.Figures, other.Figures)
}

// Launch describes the period covered by a report's totals since launch.
type Launch struct {
	// From is the first day covered. Without earlier totals, it is the first day with reported
	// figures.
	From string `json:"from"`
	// EarlierUntil is the last day of the [EarlierTotals], and EarlierVersion is their version.
	// Both are zero if the report has no earlier totals.
	EarlierUntil   string `json:"earlier_until,omitempty"`
	EarlierVersion int    `json:"earlier_version,omitempty"`
	// EarlierUnreadable is set if earlier totals exist, but cannot be used.
	EarlierUnreadable bool `json:"earlier_unread,omitempty"`
}

// launchNote returns a footnote that explains which period the totals since launch cover.
func (m *Month) launchNote(l Language) string {
	launch := m.Launch
	if launch.EarlierUntil == "" {
		text := l.render(i18n.Textf("{report}Totals since launch begin with the first reported day, %s.", launch.From))
		if launch.EarlierUnreadable {
			text = l.joinSentences(text, i18n.Textf("{report}The hub's earlier totals cannot be read or do not match the ledger, so they are left out."))
		}
		return text
	}
	text := l.render(i18n.Textf("{report}Totals since launch are the sum of the hub's earlier totals (%s to %s) and the daily figures reported after that period.", launch.From, launch.EarlierUntil))
	if launch.EarlierVersion > 1 {
		text = l.joinSentences(text, i18n.Textf("{report}The earlier totals were corrected (version %d).", launch.EarlierVersion))
	}
	return text
}
