package explain

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// complaintFinder finds a complaint and the listings of an identifier.
// [client.Client] implements it.
type complaintFinder interface {
	Complaint(ctx context.Context, id string, size uint64) (*apiv1.Complaint, error)
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)
}

// explainComplaints explains commands that answer complaints, pause complaint deadlines, erase
// texts, or undo changes to listings.
func (e *Explainer) explainComplaints(ctx context.Context, effect *Effect, params risk.Params, bodies []risk.Body) error {
	switch p := params.(type) {
	case *risk.SetHolidays:
		effect.addEffect("replaces the periods during which complaint deadlines are paused; number of periods: %d", "取代原有设定，申诉期限在以下时段内不计：%d 个", len(p.Periods))
		for _, period := range p.Periods {
			effect.addEffect("from %s until %s", "%s 至 %s", formatUTC(period.From), formatUTC(period.To-time.Second.Milliseconds()))
		}
	case *risk.Erase:
		effect.addEffect("destroys the texts of %d listings and %d complaints on every node; they cannot be restored", "在所有节点上销毁内容且无法恢复：名单记录 %d 条，申诉 %d 件", len(p.Listings), len(p.Complaints))
		for _, id := range p.Listings {
			effect.addEffect("listing %s", "名单记录 %s", id)
		}
		for _, id := range p.Complaints {
			effect.addEffect("complaint %s", "申诉 %s", id)
		}
	case *risk.Undo:
		effect.addEffect("undoes the changes that %[1]s made to listings in leaves %[2]d to %[3]d of the ledger: new listings end, and changed listings revert to their previous version; listings in this command: %[4]d",
			"撤回%[1]s在账本第 %[2]d 至 %[3]d 条中对名单所做的变更：新增的记录终止，其余恢复原状；本命令涉及名单记录 %[4]d 条", e.NameInstitution(p.Reporter), p.From, p.To-1, len(p.Listings))
		if p.IsAbuse {
			effect.addEffect("marks these reports as abuse: each one counts as an error, and is refused if it is sent again", "认定为滥用：每条报送均计为误报，再次报送将被拒绝")
		}
	case *risk.AnswerComplaints:
		effect.addEffect("answers complaints: %d", "答复申诉：%d 件", len(p.Answers))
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
	complaint := Textf("complaint %s", "申诉 %s", answer.Complaint)
	if node, ok := e.node.(complaintFinder); ok {
		c, err := node.Complaint(ctx, answer.Complaint.String(), 0)
		if err != nil {
			return err
		}
		reporter, err := risk.ParseID(c.Reporter)
		if err != nil {
			return err
		}
		complaint = Textf("complaint %s about listing %s reported by %s (ground: %s)", "申诉 %s，名单记录 %s（报送机构：%s），理由：%s", answer.Complaint, c.Listing, e.NameInstitution(reporter), Keyword(c.Ground))
		if err := e.markSubjectsFound(ctx, node, c.Listing); err != nil {
			return err
		}
	}
	switch {
	case answer.Act == risk.Amend && answer.AtMost == 0:
		effect.addEffect("%s: the subject is a victim", "%s：认定该主体为受害人", complaint)
	case answer.Act == risk.Amend:
		effect.addEffect("%s: the listing advises %s at most", "%s：该名单记录最多建议 %s", complaint, Keyword(answer.AtMost.String()))
	default:
		effect.addEffect("%s: %s", "%s：%s", complaint, Keyword(answer.Act.String()))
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
		effect.Warnings = append(effect.Warnings, Textf("the answer contains text that your profile's keys cannot decrypt", "附有说明，但本机构的密钥无法查看"))
		return
	}
	if content.Text != "" {
		effect.addEffect("with the text: %s", "说明：%s", oneLine(content.Text))
	}
	for _, p := range content.Papers {
		effect.addEffect("with the attachment %s", "材料：%s", oneLine(p.Name))
	}
}

// markSubjectsFound sets isFound on each of e.subjects that the listing refers to. e.subjects are
// the identifiers that the signer expects in the command.
func (e *Explainer) markSubjectsFound(ctx context.Context, node complaintFinder, listingID string) error {
	for _, s := range e.subjects {
		listings, err := node.ListingsOf(ctx, s.Asked.Kind.String(), []*apiv1.AskedToken{{Epoch: uint32(s.Asked.Epoch), Token: s.Asked.Token[:]}})
		if err != nil {
			return err
		}
		s.isFound = s.isFound || slices.ContainsFunc(listings, func(l *apiv1.Listing) bool { return l.Id == listingID })
	}
	return nil
}
