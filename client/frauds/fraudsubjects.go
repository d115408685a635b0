package frauds

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

const skippedRepeated = "the subject also appears in another fraud in the file"

// fraudLine is a line of the preview. That of a withdrawn fraud is shown only if it affects a report.
type fraudLine struct {
	Fraud
	payment *stored.Payment
	isShown bool
}

// fraudSubject is an identifier with the lines that name it. Each subject is reported separately, because a
// joint report would claim that they all belong to one person.
type fraudSubject struct {
	listfile.SubjectField
	identifier token.Subject
	value      string // as in the file
	lines      []*fraudLine
}

// newestLine returns the line of the latest confirmed or withdrawn fraud, or else of the other sort.
func (s *fraudSubject) newestLine(isConfirmed bool) *fraudLine {
	lines := slices.DeleteFunc(slices.Clone(s.lines), func(l *fraudLine) bool { return isConfirmedFraud(l.payment) != isConfirmed })
	if len(lines) == 0 {
		lines = s.lines
	}
	return slices.MaxFunc(lines, func(a, b *fraudLine) int { return cmp.Compare(a.Confirmed, b.Confirmed) })
}

func (s *fraudSubject) leaveOut(reason i18n.Text) {
	for _, line := range s.lines {
		line.leaveOut(reason)
	}
}

// reportOn marks one line as reported.
func (s *fraudSubject) reportOn(line *fraudLine) {
	s.leaveOut(i18n.Textf(skippedRepeated))
	line.Left, line.LeftInChinese, line.isShown = "", "", true
}

// fraudSubjects collects the subjects of a file's frauds, in the order of the file.
type fraudSubjects struct {
	finder  *FraudFinder
	columns []client.Column
	lines   []*fraudLine
	all     []*fraudSubject
	byToken map[risk.Token]*fraudSubject
}

// addRow adds the subjects of one fraud. If skipReason is set, they only get a line.
func (c *fraudSubjects) addRow(row *client.Row, p *stored.Payment, skipReason string) {
	for i, column := range c.columns {
		if !slices.Contains(c.finder.Subjects, column.Field) || row.Cells[i] == "" {
			continue
		}
		line := &fraudLine{payment: p, isShown: isConfirmedFraud(p), Fraud: Fraud{
			Line: row.Line, Transaction: p.First().TransactionID, Confirmed: p.Finding().AtMs, Field: column.Field,
		}}
		c.lines = append(c.lines, line)
		if skipReason == "" {
			c.addSubject(line, row.Cells[i])
			continue
		}
		line.leaveOut(i18n.Textf(skipReason))
		if skipReason != skippedOtherPayment {
			c.finder.unsent.add(line)
		}
	}
}

func (c *fraudSubjects) addSubject(line *fraudLine, value string) {
	f, field := c.finder, listfile.SubjectFields[line.Field]
	identifier, err := token.Normalise(field.Kind, value)
	if err == nil {
		err = client.RefuseBroadIdentifier(identifier)
	} else {
		f.unsent.add(line)
	}
	if err != nil {
		err = client.AsFieldError(err)
		line.leaveOut(i18n.Pair(err.Error(), problem.Chinese(err)))
		return
	}
	if field.Kind == risk.KindMerchant || field.Kind == risk.KindStore || field.Kind == risk.KindTerminal {
		line.ShopNumber = identifier.Value
	}
	field = withCheckedRole(field, stored.PartiesOf([]*apiv1.Subject{f.hashField(field, identifier)}), line.payment.Parties)
	protection, checked := f.whyProtected(field, line.payment.Parties), identifier
	if merchant, isLabel := identifier.WithoutLabel(); isLabel { // a check of the label finds this listing too
		identifier, value = merchant, merchant.Value
	}
	switch key := f.keys.Ring().ListSubject(identifier).Token; {
	case protection != "":
		line.leaveOut(i18n.Textf(protection))
	case f.reported[key]: // from an earlier file
		line.leaveOut(i18n.Textf(skippedRepeated))
	case f.differsFromCheck(field, checked, line.payment):
		line.leaveOut(i18n.Textf(skippedNoMatch))
		f.unsent.add(line)
	case c.byToken[key] == nil:
		c.byToken[key] = &fraudSubject{SubjectField: field, identifier: identifier, value: value, lines: []*fraudLine{line}}
		c.all = append(c.all, c.byToken[key])
	default:
		c.byToken[key].lines = append(c.byToken[key].lines, line)
	}
}

// isCardPresent reports whether a payment was made at a terminal or in a shop.
func isCardPresent(p *stored.Payment) bool {
	return slices.ContainsFunc(stored.Decisions(p.Checks, p.Others), func(d *apiv1.Decision) bool {
		return d.Payment.GetChannel() == "pos" || slices.ContainsFunc(d.Subjects, func(s *apiv1.Subject) bool {
			return s.Kind == risk.KindTerminal.String() || s.Kind == risk.KindStore.String()
		})
	})
}

// differsFromCheck reports whether the payment's original check had a subject other than s in this
// field. It ignores tokens made with retired keys.
func (f *FraudFinder) differsFromCheck(field listfile.SubjectField, s token.Subject, p *stored.Payment) bool {
	subjectTokens := f.keys.Ring().ExactTokens(s)
	var hasOther bool
	if s.Kind == risk.KindIP || s.Kind == risk.KindDomain {
		return false // stored only as ranges, so a mismatch proves nothing
	}
	for _, d := range stored.Decisions(p.Checks, p.Others) {
		for _, checkedSubject := range d.Subjects {
			if checkedSubject.Kind != field.Kind.String() || field.Role != "" && checkedSubject.Role != field.Role {
				continue
			}
			for _, t := range checkedSubject.Tokens {
				// A token with a Kind stands for only a part of the identifier, such as an e-mail
				// domain.
				if t.Kind != "" || !slices.Contains(f.keys.Ring().Epochs(), risk.Epoch(t.Epoch)) {
					continue
				}
				if slices.ContainsFunc(subjectTokens, func(a risk.TokenLookup) bool { return bytes.Equal(a.Token[:], t.Token) }) {
					return false
				}
				hasOther = true
			}
		}
	}
	return hasOther
}
