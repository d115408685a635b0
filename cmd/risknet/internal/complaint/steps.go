package complaint

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// complaintStep is an answer to a complaint, a decision, or the sharing of its texts.
type complaintStep struct {
	complaint risk.ID
	act       client.PreparedAct

	// wrongParty is set if the institution may not take the step. Such a step is not sent.
	wrongParty error
}

// newComplaintStep returns a step whose act the caller still has to prepare.
func newComplaintStep(c *apiv1.Complaint, act risk.ComplaintAct, id risk.ID, signer *client.Author, hub string) complaintStep {
	return complaintStep{complaint: id, wrongParty: client.ValidateComplaintParty(c, act, signer.Reporter.String(), hub)}
}

// sendComplaintSteps submits the steps that the institution may take, and prints the result for each
// complaint. If the institution concedes a merchant's complaint, sendComplaintSteps also withdraws
// the institution's holds on that merchant's payouts.
func sendComplaintSteps(cmd *cobra.Command, c *client.Client, sender client.Sender, steps []complaintStep) error {
	var acts []client.PreparedAct
	for _, step := range steps {
		if step.wrongParty == nil {
			acts = append(acts, step.act)
		}
	}
	results, size, err := client.SendActs(cmd.Context(), sender, acts...)
	if err != nil {
		return err
	}
	refusals := map[risk.ID]string{}
	for _, result := range results {
		refusals[result.Complaint] = result.Refusal
	}
	out := answeredComplaintsJSON{Complaints: []answeredComplaint{}, Size: size}
	refusedCount := 0
	var holdsErr error // after an error, no further holds are withdrawn
	for _, step := range steps {
		answer := answeredComplaint{ID: step.complaint.String(), Refusal: refusals[step.complaint]}
		if step.wrongParty != nil {
			answer.Refusal = risk.NotPermitted.String()
		}
		if answer.Refusal != "" {
			refusedCount++
		} else if current, err := c.Complaint(cmd.Context(), answer.ID, size); err == nil {
			answer.State = current.State
		}
		if answer.State == risk.Conceded.String() && holdsErr == nil && step.act.Act == risk.Concede {
			answer.Holds, holdsErr = withdrawConcededHolds(cmd, c, answer.ID)
		}
		out.Complaints = append(out.Complaints, answer)
	}
	if err := cli.Emit(cmd, out, func(w io.Writer) {
		out.print(w)
		if len(steps) == 0 {
			cli.Printf(w, "your newest key can already decrypt the texts of all open complaints\n")
		}
	}); err != nil {
		return err
	}
	return refusedStepsError(steps, refusedCount)
}

// refusedStepsError returns an error if any step was refused. It explains the first step that was not
// sent.
func refusedStepsError(steps []complaintStep, refusedCount int) error {
	for _, step := range steps {
		if step.wrongParty != nil {
			return problem.Errorf("%d of %d were refused; the step for complaint %s was not sent: %w",
				refusedCount, len(steps), step.complaint, step.wrongParty)
		}
	}
	if refusedCount > 0 {
		return problem.Errorf("%d of %d were refused", refusedCount, len(steps))
	}
	return nil
}

// affectedHoldsJSON lists the ids of the holds (requests to delay a payout) that a conceded
// complaint affects. An institution concedes a merchant's complaint by admitting that its fraud
// report was wrong.
type affectedHoldsJSON struct {
	Withdrawn []string `json:"withdrawn,omitempty"`
	Kept      []string `json:"kept,omitempty"`      // backed by a police or court order
	Unmatched []string `json:"unmatched,omitempty"` // holds whose merchant is unknown
}

// withdrawConcededHolds asks the node to withdraw the holds on the orders of a merchant whose
// complaint was conceded. It returns the affected holds, or nil if there are none. On failure, it
// prints a note and returns the error. A failure does not undo the concession.
func withdrawConcededHolds(cmd *cobra.Command, c *client.Client, complaint string) (*affectedHoldsJSON, error) {
	out, err := c.WithdrawConcededHolds(cmd.Context(), complaint)
	if err != nil {
		cli.Note(cmd, "cannot tell whether the holds on the merchant's orders were withdrawn: %s; see risknet inbox tail",
			cli.CauseForNote(err))
		return nil, err
	}
	if len(out.Withdrawn)+len(out.Kept)+len(out.Unmatched) == 0 {
		return nil, nil
	}
	idsOf := func(holds []*apiv1.Hold) (ids []string) {
		for _, h := range holds {
			ids = append(ids, h.Id)
		}
		return ids
	}
	return &affectedHoldsJSON{idsOf(out.Withdrawn), idsOf(out.Kept), idsOf(out.Unmatched)}, nil
}

func (j *affectedHoldsJSON) print(w io.Writer, complaint string) {
	if j == nil {
		return
	}
	printCount := func(kind string, ids []string) {
		if text := explain.ComplaintHolds(kind, len(ids)); len(ids) > 0 {
			cli.Printf(w, "  %s\n", text)
		}
	}
	printCount("holds_conceded", j.Withdrawn)
	printCount("holds_kept", j.Kept)
	printCount("holds_unmatched", j.Unmatched)
	fmt.Fprintln(w, " ", cli.Tr("see risknet hold list --complaint %s", complaint))
}
