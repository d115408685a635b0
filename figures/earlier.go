package figures

import (
	"fmt"
	"slices"
	"time"
)

// EarlierTotals are the payments of all institutions from the launch of the service until the time
// when institutions began to close days (期初累计数). The hub enters them once, and reports add them
// to the totals since launch. A correction is a new version.
type EarlierTotals struct {
	Launched string   `json:"launched"` // first day that the totals include, such as 2023-09-01
	Until    string   `json:"until"`    // last day that they include
	Version  int      `json:"version"`
	Salt     []byte   `json:"salt"` // random for each version, as in [Day]
	Figures  []Figure `json:"figures"`
}

// maxEarlierSum is the largest count or amount of one figure in earlier totals. They cover years, so
// it is larger than maxSum.
const maxEarlierSum = 100 * maxSum

// Commits returns the text whose hash the hub publishes in the ledger; see [Day.Commits].
func (e *EarlierTotals) Commits() []byte {
	return appendFigures(fmt.Appendf(nil, "earlier totals\n%s\n%s\n%d\n%x\n", e.Launched, e.Until, e.Version, e.Salt), e.Figures, true)
}

// Valid validates the totals. Like [Day.Valid], it replaces words that this version does not know.
func (e *EarlierTotals) Valid() error {
	if err := e.ValidDates(); err != nil {
		return err
	}
	return validateFigures(e.Figures, maxEarlierSum)
}

// ValidDates validates the first and the last day of the totals.
func (e *EarlierTotals) ValidDates() error {
	for _, day := range [][2]string{{"launched", e.Launched}, {"until", e.Until}} {
		if _, err := time.Parse(time.DateOnly, day[1]); err != nil {
			return fmt.Errorf("%s: %q is not a date; write it like 2026-09-30", day[0], day[1])
		}
	}
	if e.Launched > e.Until {
		return fmt.Errorf("launched: %s is after %s, the last day of the totals; correct one of the dates", e.Launched, e.Until)
	}
	return nil
}

// Equal reports whether two versions have the same dates and figures.
func (e *EarlierTotals) Equal(o *EarlierTotals) bool {
	return e.Launched == o.Launched && e.Until == o.Until && slices.Equal(e.Figures, o.Figures)
}

// Launch says which payments are in the totals since launch.
type Launch struct {
	// From is the first day in the totals. Without earlier totals, it is the first closed day.
	From string `json:"from"`
	// EarlierUntil is the last day of the [EarlierTotals], and EarlierVersion their version. Both are
	// zero if the report has none.
	EarlierUntil   string `json:"earlier_until,omitempty"`
	EarlierVersion int    `json:"earlier_version,omitempty"`
	// EarlierUnread means that the hub has entered earlier totals, but they cannot be read.
	EarlierUnread bool `json:"earlier_unread,omitempty"`
}

// launchNote returns the sentences that say which payments are in the totals since launch.
func (m *Month) launchNote(l Language) string {
	launch := m.Launch
	if launch.EarlierUntil == "" {
		text := l.format("Totals since launch begin with the first closed day, %s.", "上线以来累计数自首个报送日 %s 起计算，不含此前的交易。", launch.From)
		if launch.EarlierUnread {
			text += l.format(" The hub's earlier totals cannot be read, or are not as in the ledger, so they are left out.", "清算机构录入的期初累计数无法读取或与账本不一致，未计入。")
		}
		return text
	}
	text := l.format("Totals since launch are the hub's earlier totals for %s to %s, and the closed days after that.",
		"上线以来累计数为清算机构录入的期初累计数（%s 至 %s）与此后各报送日之和。", launch.From, launch.EarlierUntil)
	if launch.EarlierVersion > 1 {
		text += l.format(" The earlier totals were corrected (version %d).", "期初累计数已更正（第 %d 版）。", launch.EarlierVersion)
	}
	return text
}
