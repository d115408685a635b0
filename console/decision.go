package console

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/rules"
)

// factsView lists the facts about a subject that were used as input to the rules.
type factsView struct{ SubjectName, Facts string }

func (c *Console) decisionPage(pc *pageContext) error { return c.showDecision(pc, "", nil) }

// decisionFromURL fetches the decision whose id is in the request path. A decision is the stored
// result of a payment's risk check.
func (c *Console) decisionFromURL(pc *pageContext) (*apiv1.Decision, error) {
	id := pc.PathValue("id")
	if _, err := hex.DecodeString(id); err != nil {
		return nil, errPageNotFound
	}
	return c.node.Decision(pc.Context(), id)
}

// factsText formats facts with the names used in rules. It omits zero and false values, which rules
// cannot distinguish from unknown facts.
func factsText(facts *apiv1.Facts) string {
	var parts []string
	facts.ProtoReflect().Range(func(descriptor protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		name := string(descriptor.Name())
		switch {
		case name == "about": // identifies the subject and is not a fact
		case name == "codes":
			parts = append(parts, fmt.Sprint("codes ", facts.Codes))
		case descriptor.IsList(): // one value per time window
			for i := range min(value.List().Len(), rules.Windows) {
				if n := value.List().Get(i).Int(); n != 0 {
					parts = append(parts, fmt.Sprintf("%s_%s %d", name, rules.WindowNames[i], n))
				}
			}
		case descriptor.Kind() == protoreflect.BoolKind:
			parts = append(parts, name)
		default:
			parts = append(parts, name+" "+value.String())
		}
		return true
	})
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// recordOutcome handles the form that records how a payment ended. If the payment was checked
// several times, the outcome applies to all of its decisions.
func (c *Console) recordOutcome(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	decision, err := c.node.Decision(pc.Context(), pc.PathValue("id"))
	if err != nil {
		return err
	}
	outcome := &apiv1.PaymentOutcome{}
	note := strings.TrimSpace(pc.PostForm.Get("note"))
	err = errors.Join(client.SetOutcome(outcome, "result", pc.PostForm.Get("result")), client.SetOutcome(outcome, "note", note))
	if err == nil && outcome.Result == "" {
		err = newPageError("result: an outcome is required; select how the payment ended")
	}
	if err == nil {
		err = c.saveOutcome(pc.Context(), decision, outcome)
	}
	if err != nil {
		return c.showDecision(pc, note, err)
	}
	return pc.redirect("decisions/" + decision.Id)
}

// saveOutcome records an outcome for all decisions of one payment. Other payments are not affected,
// even if they have the same transaction id.
func (c *Console) saveOutcome(ctx context.Context, decision *apiv1.Decision, outcome *apiv1.PaymentOutcome) error {
	decisions, err := c.decisionsWithTransactionID(ctx, decision.Payment.GetTransactionId())
	if err != nil {
		return err
	}
	results, err := c.node.ReportOutcomes(ctx, client.OutcomesForPayment(decision, decisions, outcome))
	for _, r := range results {
		if err == nil && r.Error != "" {
			err = errors.New(r.Error)
		}
	}
	return err
}

// decisionsWithTransactionID returns all decisions with the given transaction id.
func (c *Console) decisionsWithTransactionID(ctx context.Context, transactionID string) (decisions []*apiv1.Decision, err error) {
	if transactionID == "" {
		return nil, nil
	}
	_, err = c.node.Decisions(ctx, &apiv1.ListDecisionsRequest{TransactionId: transactionID, Limit: maxCSVRows}, func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.GetDecisions()...)
		return nil
	})
	return decisions, err
}

// recordIdentityCheck records that the payer passed an identity check.
func (c *Console) recordIdentityCheck(pc *pageContext) error {
	decision, err := c.decisionFromURL(pc)
	if err != nil {
		return err
	}
	if _, err := c.node.AddIdentityCheckOf(pc.Context(), decision, client.IdentityCheck{Passed: true}); err != nil {
		return c.showDecision(pc, "", err)
	}
	return pc.redirect("decisions/" + decision.Id + "?identified=yes")
}
