package explain

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// explainComplaints explains commands that answer complaints, pause complaint deadlines, erase
// texts, or undo changes to listings.
func (e *Explainer) explainComplaints(ctx context.Context, effect *Effect, params risk.Params, bodies []risk.Body) error {
	switch p := params.(type) {
	case *risk.SetHolidays:
		effect.addEffect("replaces the periods during which complaint deadlines are paused; number of periods: %d", len(p.Periods))
		for _, period := range p.Periods {
			effect.addEffect("from %s until %s", formatUTC(period.From), formatUTC(period.To-time.Second.Milliseconds()))
		}
	case *risk.Erase:
		effect.addEffect("destroys the texts of %d listings and %d complaints on every node; they cannot be restored", len(p.Listings), len(p.Complaints))
		for _, id := range p.Listings {
			effect.addEffect("listing %s", id)
		}
		for _, id := range p.Complaints {
			effect.addEffect("complaint %s", id)
		}
	case *risk.Undo:
		effect.addEffect("undoes the changes that %[1]s made to listings in leaves %[2]d to %[3]d of the ledger: new listings end, and changed listings revert to their previous version; listings in this command: %[4]d", e.NameInstitution(p.Reporter), p.From, p.To-1, len(p.Listings))
		if p.IsAbuse {
			effect.addEffect("marks these reports as abuse: each one counts as an error, and is rejected if resubmitted")
		}
	case *risk.AnswerComplaints:
		effect.addEffect("responds to complaints: %d", len(p.Answers))
		for i, a := range p.Answers {
			if err := e.explainAnswer(ctx, effect, a); err != nil {
				return err
			}
			if i < len(bodies) {
				e.explainAnswerText(effect, bodies[i].Data)
			}
		}
	}
	return nil
}

func (e *Explainer) explainAnswer(ctx context.Context, effect *Effect, answer risk.ComplaintAnswer) error {
	c, err := e.node.Complaint(ctx, answer.Complaint.String(), 0)
	if err != nil {
		return err
	}
	reporter, err := risk.ParseID(c.Reporter)
	if err != nil {
		return err
	}
	complaint := i18n.Textf("complaint %s about listing %s reported by %s (ground: %s)", answer.Complaint, c.Listing, e.NameInstitution(reporter), Keyword(c.Ground))
	if err := e.markSubjectsFound(ctx, c.Listing); err != nil {
		return err
	}
	switch {
	case answer.Act == risk.Amend && answer.AtMost == 0:
		effect.addEffect("%s: the subject is a victim", complaint)
	case answer.Act == risk.Amend:
		effect.addEffect("%s: the listing advises %s at most", complaint, Keyword(answer.AtMost.String()))
	default:
		effect.addEffect("%s: %s", complaint, Keyword(answer.Act.String()))
	}
	return nil
}

// explainAnswerText decrypts the answer to a complaint. It adds the answer's text and the names of its
// attachments to the effect, so that the signer can read them.
func (e *Explainer) explainAnswerText(effect *Effect, sealed []byte) {
	if e.ReaderProfile == nil || len(sealed) == 0 {
		return
	}
	content, err := e.ReaderProfile.DecryptContent(sealed)
	if err != nil {
		effect.Warnings = append(effect.Warnings, i18n.Textf("the response contains text that your profile's keys cannot decrypt"))
		return
	}
	if content.Text != "" {
		effect.addEffect("with the text: %s", textform.OneLine(content.Text))
	}
	for _, p := range content.Papers {
		effect.addEffect("with the attachment %s", textform.OneLine(p.Name))
	}
}

// markSubjectsFound sets isFound on each of e.subjects that the listing refers to. e.subjects are
// the identifiers that the signer expects in the command.
func (e *Explainer) markSubjectsFound(ctx context.Context, listingID string) error {
	for _, s := range e.subjects {
		listings, err := e.node.ListingsOf(ctx, s.Asked.Kind.String(), []*apiv1.AskedToken{{Epoch: uint32(s.Asked.Epoch), Token: s.Asked.Token[:]}})
		if err != nil {
			return err
		}
		s.isFound = s.isFound || slices.ContainsFunc(listings, func(l *apiv1.Listing) bool { return l.Id == listingID })
	}
	return nil
}
