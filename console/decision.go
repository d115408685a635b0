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

// factsView has the facts that rules have read about some subjects, with their names in rules.
type factsView struct{ About, Facts string }

func (c *Console) decisionPage(v *visit) error { return c.showDecision(v, "", nil) }

// decisionFromURL reads the decision (the record of an answer) that the address names.
func (c *Console) decisionFromURL(v *visit) (*apiv1.Decision, error) {
	id := v.PathValue("id")
	if _, err := hex.DecodeString(id); err != nil {
		return nil, errNoPage
	}
	return c.node.Decision(v.Context(), id)
}

// factsText lists facts with their names in rules. It leaves out facts that are zero or false,
// because rules see these values also if nothing is known.
func factsText(f *apiv1.Facts) string {
	var parts []string
	f.ProtoReflect().Range(func(d protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		name := string(d.Name())
		switch {
		case name == "about":
		case name == "codes":
			parts = append(parts, fmt.Sprint("codes ", f.Codes))
		case d.IsList(): // one value for each time window
			for i := range min(value.List().Len(), rules.Windows) {
				if n := value.List().Get(i).Int(); n != 0 {
					parts = append(parts, fmt.Sprintf("%s_%s %d", name, rules.WindowNames[i], n))
				}
			}
		case d.Kind() == protoreflect.BoolKind:
			parts = append(parts, name)
		default:
			parts = append(parts, name+" "+value.String())
		}
		return true
	})
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// recordOutcome records how a payment ended. If the payment has a transaction id, the outcome
// counts for all answers about the payment.
func (c *Console) recordOutcome(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	decision, err := c.node.Decision(v.Context(), v.PathValue("id"))
	if err != nil {
		return err
	}
	outcome := &apiv1.PaymentOutcome{}
	note := strings.TrimSpace(v.PostForm.Get("note"))
	err = errors.Join(client.SetOutcome(outcome, "result", v.PostForm.Get("result")), client.SetOutcome(outcome, "note", note))
	if err == nil && outcome.Result == "" {
		err = newPageError("请选择交易结果", "result: is missing; choose how the payment ended")
	}
	if err == nil {
		err = c.recordOutcomeOf(v.Context(), decision, outcome)
	}
	if err != nil {
		return c.showDecision(v, note, err)
	}
	return v.redirect("decisions/" + decision.Id)
}

// recordOutcomeOf records an outcome for the payment of a decision, and not for other payments with
// the same transaction id.
func (c *Console) recordOutcomeOf(ctx context.Context, decision *apiv1.Decision, outcome *apiv1.PaymentOutcome) error {
	answers, err := c.decisionsWithTransactionID(ctx, decision.Payment.GetTransactionId())
	if err != nil {
		return err
	}
	results, err := c.node.ReportOutcomes(ctx, client.OutcomesForPayment(decision, answers, outcome))
	for _, r := range results {
		if err == nil && r.Error != "" {
			err = errors.New(r.Error)
		}
	}
	return err
}

// decisionsWithTransactionID finds all answers about payments with this transaction id.
func (c *Console) decisionsWithTransactionID(ctx context.Context, transactionID string) (answers []*apiv1.Decision, err error) {
	if transactionID == "" {
		return nil, nil
	}
	_, err = c.node.Decisions(ctx, &apiv1.ListDecisionsRequest{TransactionId: transactionID, Limit: maxCSVRows}, func(page *apiv1.ListDecisionsResponse) error {
		answers = append(answers, page.GetDecisions()...)
		return nil
	})
	return answers, err
}

// recordIdentityCheck records that the payer was identified, as the advice step_up asks.
func (c *Console) recordIdentityCheck(v *visit) error {
	d, err := c.decisionFromURL(v)
	if err != nil {
		return err
	}
	if _, err := c.node.AddIdentityCheckOf(v.Context(), d, client.IdentityCheck{Passed: true}); err != nil {
		return c.showDecision(v, "", err)
	}
	return v.redirect("decisions/" + d.Id + "?identified=yes")
}
