package figures

import "time"

// This file keeps the names of earlier releases working.

// Deprecated: Use [RiskStatistic].
type Known = RiskStatistic

// Deprecated: Use [Dimensions].
type Words = Dimensions

// Deprecated: Use [AnsweredInTime].
const AnsweredDue = AnsweredInTime

// Deprecated: Use [MergeRemarks].
func Join(remarks []Remark) []Remark { return MergeRemarks(remarks) }

// Deprecated: Use [Day.CommitmentText].
func (d *Day) Commits() (text []byte) { return d.CommitmentText() }

// Deprecated: Use [Day.Validate].
func (d *Day) Valid() error { return d.Validate() }

// Deprecated: Use [Month.AddLedgerMismatch].
func (m *Month) Differs(d *Day) { m.AddLedgerMismatch(d) }

// Deprecated: Use [Month.AddMissingInstitutions].
func (m *Month) Expect(institutions []string, now time.Time) {
	m.AddMissingInstitutions(institutions, now)
}

// Deprecated: Use [Month.IsUnreadable].
func (m *Month) Sealed() bool { return m.IsUnreadable() }
