package client

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/token"
)

// fraudRow is a payment row whose transaction number matches a confirmed fraud.
type fraudRow struct {
	Row
	number   string
	subjects *apiv1.Decision // the row's identifiers, in a form that IsDifferentPayment accepts
}

// hashSubjects returns a Decision that contains only the hashed identifiers of a row.
func (f *FraudFinder) hashSubjects(columns []Column, row *Row) *apiv1.Decision {
	d := &apiv1.Decision{}
	for i, column := range columns {
		field, ok := subjectFields[column.Field]
		if !ok || row.Cells[i] == "" {
			continue
		}
		subject, err := token.Normalise(field.kind, row.Cells[i])
		if err != nil {
			continue
		}
		hashedSubject := &apiv1.Subject{Kind: field.kind.String(), Role: field.role}
		for _, lookup := range f.keys.ring.ExactTokens(subject) {
			hashedSubject.Tokens = append(hashedSubject.Tokens, &apiv1.AskedToken{
				Epoch: uint32(lookup.Epoch),
				Token: lookup.Token[:],
			})
		}
		d.Subjects = append(d.Subjects, hashedSubject)
	}
	return d
}

// Reasons to skip a row even though its transaction number matches a fraud.
const (
	skippedNoMatch         = "the node did not check this subject for this payment; make sure that the columns are correct"
	skippedOtherPayment    = "this is a different payment that has the same transaction number as a fraud"
	skippedSeveralPayments = "several payments share this transaction number; specify the subject of the fraud with risknet decision outcome --subject"
	skippedUnclear         = "another payment in the file has the same transaction number, and the reported fraud has no subject; remove the other payment from the file"
)

// fraudMatcher matches file rows to confirmed frauds for a single transaction number.
type fraudMatcher struct {
	all         []*apiv1.Decision // empty if it is unclear which payment is the fraud
	unambiguous []*apiv1.Decision // frauds whose matching rows all belong to one payment
	hasRow      bool              // at least one row matches one of the frauds
}

func newFraudMatcher(frauds []*apiv1.Decision, rows []*fraudRow) *fraudMatcher {
	if !apiv1.AreOnePayment(frauds) {
		// If several payments shared a transaction number, older nodes marked all of them as fraud.
		// Such records have no payment time. Drop them, because they may belong to a different
		// payment.
		frauds = filterDecisions(frauds, func(d *apiv1.Decision) bool { return d.LastFinding().GetPaidFromMs() != 0 })
	}
	m := &fraudMatcher{all: frauds}
	for _, d := range frauds {
		var matchingRows []*apiv1.Decision
		for _, row := range rows {
			if !d.IsDifferentPayment(row.subjects) {
				matchingRows = append(matchingRows, row.subjects)
			}
		}
		m.hasRow = m.hasRow || len(matchingRows) > 0
		if apiv1.AreOnePayment(matchingRows) {
			m.unambiguous = append(m.unambiguous, d)
		}
	}
	return m
}

// matchRow returns the frauds that match a row, or the reason to skip it.
func (m *fraudMatcher) matchRow(row *fraudRow) (frauds []*apiv1.Decision, skipReason string) {
	matches := func(d *apiv1.Decision) bool { return !d.IsDifferentPayment(row.subjects) }
	switch {
	case len(m.all) == 0:
		return nil, skippedSeveralPayments
	case !slices.ContainsFunc(m.all, matches) && m.hasRow:
		return nil, skippedOtherPayment
	case !m.hasRow:
		return nil, skippedNoMatch
	}
	frauds = filterDecisions(m.unambiguous, matches)
	if len(frauds) == 0 {
		return nil, skippedUnclear
	}
	return frauds, ""
}

func filterDecisions(decisions []*apiv1.Decision, matches func(*apiv1.Decision) bool) []*apiv1.Decision {
	return slices.DeleteFunc(slices.Clone(decisions), func(d *apiv1.Decision) bool { return !matches(d) })
}
