package main

import (
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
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
	out, refusedCount := answeredComplaintsJSON{Complaints: []answeredComplaint{}, Size: size}, 0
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
		if out.print(w); len(steps) == 0 {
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
			return problem.Errorf("%d of %d were refused; the step for complaint %s was not sent: %w", refusedCount, len(steps), step.complaint, step.wrongParty)
		}
	}
	if refusedCount > 0 {
		return problem.Errorf("%d of %d were refused", refusedCount, len(steps))
	}
	return nil
}
