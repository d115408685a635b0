package frauds

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/risk/token"
)

// fraudRow is a payment row whose transaction number matches a confirmed fraud.
type fraudRow struct {
	client.Row
	number   string
	subjects []*apiv1.Subject
	parties  payment.Parties
	reported payment.Parties // the identifiers in the columns of [FraudFinder.Subjects]
}

func (f *FraudFinder) newFraudRow(columns []client.Column, row client.Row, number string) *fraudRow {
	var all, reported []*apiv1.Subject
	for i, column := range columns {
		field, ok := listfile.SubjectFields[column.Field]
		if !ok || row.Cells[i] == "" {
			continue
		}
		subject, err := token.Normalise(field.Kind, row.Cells[i])
		if err != nil || listfile.IsPayerPlaceholder(column.Field, row.Cells[i]) {
			continue
		}
		hashed := f.hashField(field, subject)
		hashed.NameOnly, hashed.Placeholder = subject.Weak(), token.LacksID(subject.Kind, subject.Value)
		all = append(all, hashed)
		if slices.Contains(f.Subjects, column.Field) {
			reported = append(reported, hashed)
		}
	}
	return &fraudRow{Row: row, number: number, subjects: all, parties: stored.PartiesOf(all), reported: stored.PartiesOf(reported)}
}

// hashField returns the tokens of an identifier under all open keys.
func (f *FraudFinder) hashField(field listfile.SubjectField, s token.Subject) *apiv1.Subject {
	hashed := &apiv1.Subject{Kind: field.Kind.String(), Role: field.Role}
	for _, lookup := range f.keys.Ring().ExactTokens(s) {
		hashed.Tokens = append(hashed.Tokens, &apiv1.AskedToken{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	return hashed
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
	all         []*stored.Payment // empty if it is unclear which payment is the fraud
	unambiguous []*stored.Payment // frauds whose matching rows do not conflict
	hasRow      bool              // at least one row matches one of the frauds
}

func newFraudMatcher(frauds []*stored.Payment, rows []*fraudRow) *fraudMatcher {
	if containsPair(frauds, func(a, b *stored.Payment) bool { return a.Parties.Differ(b.Parties) }) {
		// If several payments shared a transaction number, older nodes marked all of them as fraud.
		// Such records have no payment time. Drop them, because they may belong to a different
		// payment.
		frauds = slices.DeleteFunc(slices.Clone(frauds), findingLacksPaymentTime)
	}
	m := &fraudMatcher{all: frauds}
	for _, p := range frauds {
		var matching []*fraudRow
		for _, row := range rows {
			isRepeat := func(other *fraudRow) bool { return slices.Equal(row.parties, other.parties) }
			if row.matches(p) && !slices.ContainsFunc(matching, isRepeat) {
				matching = append(matching, row)
			}
		}
		m.hasRow = m.hasRow || len(matching) > 0
		if !containsPair(matching, (*fraudRow).conflictsWith) {
			m.unambiguous = append(m.unambiguous, p)
		}
	}
	return m
}

// matchRow returns the fraud that matches a row, or the reason to skip it.
func (m *fraudMatcher) matchRow(row *fraudRow) (fraud *stored.Payment, skipReason string) {
	switch {
	case len(m.all) == 0:
		return nil, skippedSeveralPayments
	case !m.hasRow:
		return nil, skippedNoMatch
	case !slices.ContainsFunc(m.all, row.matches):
		return nil, skippedOtherPayment
	}
	frauds := slices.DeleteFunc(slices.Clone(m.unambiguous), func(p *stored.Payment) bool { return !row.matches(p) })
	if len(frauds) == 0 {
		return nil, skippedUnclear
	}
	return lastConfirmed(frauds), ""
}

func (r *fraudRow) matches(p *stored.Payment) bool { return !p.Parties.Differ(r.parties) }

// conflictsWith reports whether two rows are different payments that would lead to different reports.
func (r *fraudRow) conflictsWith(other *fraudRow) bool {
	return r.parties.Differ(other.parties) && !slices.Equal(r.reported, other.reported)
}

func findingLacksPaymentTime(p *stored.Payment) bool {
	return !slices.ContainsFunc(stored.Decisions(p.Checks, p.Others), func(d *apiv1.Decision) bool {
		return d.LastFinding().GetPaidFromMs() != 0
	})
}

func lastConfirmed(frauds []*stored.Payment) *stored.Payment {
	return slices.MaxFunc(frauds, func(a, b *stored.Payment) int { return cmp.Compare(a.Finding().AtMs, b.Finding().AtMs) })
}

func containsPair[T any](list []T, matches func(a, b T) bool) bool {
	for i, a := range list {
		if slices.ContainsFunc(list[:i], func(b T) bool { return matches(a, b) }) {
			return true
		}
	}
	return false
}
