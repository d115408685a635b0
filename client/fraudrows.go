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
		result := &apiv1.Subject{Kind: field.kind.String(), Role: field.role}
		for _, a := range f.keys.ring.ExactTokens(subject) {
			result.Tokens = append(result.Tokens, &apiv1.AskedToken{Epoch: uint32(a.Epoch), Token: a.Token[:]})
		}
		d.Subjects = append(d.Subjects, result)
	}
	return d
}

// Reasons to skip a row even though its transaction number matches a fraud.
const (
	skippedNoMatch         = "is not among the subjects that the node has checked for this payment; check that the columns are right"
	skippedOtherPayment    = "belongs to another payment with the same number as a fraud"
	skippedSeveralPayments = "has a number that several payments share; name the subject of the fraud with risknet decision outcome --subject"
	skippedUnclear         = "has the same number as another payment in the file, and the reported fraud has no subject; leave the other payment out"
)

// numberedFrauds matches the confirmed frauds and the file rows that share one transaction number.
type numberedFrauds struct {
	all         []*apiv1.Decision // empty if it is unclear which payment is the fraud
	unambiguous []*apiv1.Decision // frauds whose matching rows all belong to one payment
	hasRow      bool              // at least one row matches one of the frauds
}

func newNumberedFrauds(frauds []*apiv1.Decision, rows []*fraudRow) *numberedFrauds {
	if !apiv1.AreOnePayment(frauds) {
		// Nodes of the second release recorded a fraud against every payment that had its
		// transaction number. Such a record may belong to a different payment. It can be recognised
		// because it has no payment time.
		frauds = filterDecisions(frauds, func(d *apiv1.Decision) bool { return d.LastFinding().GetPaidFromMs() != 0 })
	}
	n := &numberedFrauds{all: frauds}
	for _, d := range frauds {
		var matchingRows []*apiv1.Decision
		for _, row := range rows {
			if !d.IsDifferentPayment(row.subjects) {
				matchingRows = append(matchingRows, row.subjects)
			}
		}
		n.hasRow = n.hasRow || len(matchingRows) > 0
		if apiv1.AreOnePayment(matchingRows) {
			n.unambiguous = append(n.unambiguous, d)
		}
	}
	return n
}

// matchRow returns the frauds that match a row, or the reason to skip it.
func (n *numberedFrauds) matchRow(row *fraudRow) (frauds []*apiv1.Decision, skipReason string) {
	matches := func(d *apiv1.Decision) bool { return !d.IsDifferentPayment(row.subjects) }
	switch {
	case len(n.all) == 0:
		return nil, skippedSeveralPayments
	case !slices.ContainsFunc(n.all, matches) && n.hasRow:
		return nil, skippedOtherPayment
	case !n.hasRow:
		return nil, skippedNoMatch
	}
	if frauds = filterDecisions(n.unambiguous, matches); len(frauds) == 0 {
		return nil, skippedUnclear
	}
	return frauds, ""
}

func filterDecisions(decisions []*apiv1.Decision, matches func(*apiv1.Decision) bool) []*apiv1.Decision {
	return slices.DeleteFunc(slices.Clone(decisions), func(d *apiv1.Decision) bool { return !matches(d) })
}
