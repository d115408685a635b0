package figures

import (
	"cmp"
	"slices"
	"time"
)

// Remark marks a range of an institution's days in a report, for example as missing or late.
type Remark struct {
	Institution string `json:"institution"`
	From        string `json:"from"` // the first day, such as 2026-12-03
	To          string `json:"to"`   // the last day
	Version     int    `json:"version,omitempty"`
}

// MergeRemarks sorts remarks and merges adjacent ranges.
func MergeRemarks(remarks []Remark) []Remark {
	slices.SortFunc(remarks, func(a, b Remark) int {
		return cmp.Or(cmp.Compare(a.Institution, b.Institution), cmp.Compare(a.From, b.From))
	})
	merged := []Remark{}
	for _, r := range remarks {
		if last := len(merged) - 1; last >= 0 && merged[last].Institution == r.Institution && merged[last].Version == r.Version && isNextDay(merged[last].To, r.From) {
			merged[last].To = r.To
			continue
		}
		merged = append(merged, r)
	}
	return merged
}

func isNextDay(day, next string) bool {
	date, err := time.Parse(time.DateOnly, day)
	return err == nil && date.AddDate(0, 0, 1).Format(time.DateOnly) == next
}

// addRemarks records whether a day was corrected or closed late. An institution "closes" a day by
// submitting that day's payment totals.
func (m *Month) addRemarks(d *Day) {
	if d.Version > 1 {
		m.Corrected = append(m.Corrected, Remark{d.Institution, d.Date, d.Date, d.Version})
	}
	closedAt := d.FirstClosed
	if closedAt <= 0 || closedAt > d.ClosedAt {
		closedAt = d.ClosedAt
	}
	if start, err := time.ParseInLocation(time.DateOnly, d.Date, time.Local); err == nil && time.UnixMilli(closedAt).After(start.AddDate(0, 0, 1).Add(LateAfter)) {
		m.Late = append(m.Late, Remark{Institution: d.Institution, From: d.Date, To: d.Date})
	}
}

// findMissing fills in m.Missing with the past days of the month that an institution has not
// closed.
func (m *Month) findMissing(closedByInstitution map[string]map[string]bool, today string) {
	for institution, days := range closedByInstitution {
		for day := range m.Days {
			if date := m.start.AddDate(0, 0, day).Format(time.DateOnly); date < today && !days[date] {
				m.Missing = append(m.Missing, Remark{Institution: institution, From: date, To: date})
			}
		}
	}
	m.Missing, m.Late, m.Corrected = MergeRemarks(m.Missing), MergeRemarks(m.Late), MergeRemarks(m.Corrected)
}

// AddMissingInstitutions records the institutions that should have reported but have not closed any
// day. For each of them, it marks all past days of the month as missing.
func (m *Month) AddMissingInstitutions(institutions []string, now time.Time) {
	closedByInstitution := map[string]map[string]bool{}
	for _, name := range institutions {
		closedByInstitution[sanitizeName(name)] = map[string]bool{}
	}
	for _, remarks := range [][]Remark{m.Missing, m.Unread} { // Unread: days that cannot be decrypted
		for _, r := range remarks {
			delete(closedByInstitution, r.Institution)
		}
	}
	for _, name := range m.Institutions {
		delete(closedByInstitution, name)
	}
	m.findMissing(closedByInstitution, now.Format(time.DateOnly))
}

// IsUnreadable reports whether the month has closed days but none of them could be decrypted.
func (m *Month) IsUnreadable() bool {
	return m.Closed == 0 && slices.ContainsFunc(m.Unread, func(r Remark) bool { return r.From <= m.Name+"-31" && r.To >= m.Name+"-01" })
}

// AddLedgerMismatch records that a day does not match its hash in the ledger. Such days are listed
// in m.Uncommitted.
func (m *Month) AddLedgerMismatch(d *Day) {
	m.Uncommitted = MergeRemarks(append(m.Uncommitted, Remark{Institution: sanitizeName(d.Institution), From: d.Date, To: d.Date}))
}
