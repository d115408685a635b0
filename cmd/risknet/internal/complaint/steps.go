package complaint

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
)

// applyComplaintSteps applies a plan, and prints its warnings and the result for each complaint.
func applyComplaintSteps(cmd *cobra.Command, signer *client.Author, plan *usecase.ComplaintStepsPlan) error {
	if err := shared.NoteAndConfirmSilence(cmd, false, plan.Warnings); err != nil {
		return err
	}
	result, err := plan.Apply(cmd.Context(), signer)
	shared.NoteWarnings(cmd, result.Warnings)
	if err != nil {
		return err
	}
	if result.HubNode != "" {
		return cli.Emit(cmd, answerSentToHubJSON{plan.Steps[0].Complaint.Id, result.HubNode}, func(w io.Writer) {
			cli.Printf(w, "hub node %s received the response; the hub will forward it\n", result.HubNode)
		})
	}
	out := answeredComplaintsJSON{Complaints: []answeredComplaint{}, Size: result.LedgerSize}
	refusedCount := 0
	for _, o := range result.Outcomes {
		out.Complaints = append(out.Complaints, answeredComplaint{o.Complaint, o.State, o.Refusal, newAffectedHoldsJSON(o.Holds)})
		if o.Refusal != "" {
			refusedCount++
		}
	}
	if err := cli.Emit(cmd, out, func(w io.Writer) {
		out.print(w)
		if len(plan.Steps) == 0 {
			cli.Printf(w, "your newest key can already decrypt the texts of all open complaints\n")
		}
	}); err != nil {
		return err
	}
	return refusedStepsError(plan.Steps, refusedCount)
}

// refusedStepsError returns an error if any step was refused. It explains the first step that was not
// sent.
func refusedStepsError(steps []usecase.ComplaintStep, refusedCount int) error {
	for _, step := range steps {
		if step.WrongParty != nil {
			return problem.Errorf("%d of %d were rejected; the step for complaint %s was not sent: %w",
				refusedCount, len(steps), step.Complaint.Id, step.WrongParty)
		}
	}
	if refusedCount > 0 {
		return problem.Errorf("%d of %d were rejected", refusedCount, len(steps))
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

// newAffectedHoldsJSON returns nil if no hold is affected.
func newAffectedHoldsJSON(holds *apiv1.WithdrawConcededHoldsResponse) *affectedHoldsJSON {
	if len(holds.GetWithdrawn())+len(holds.GetKept())+len(holds.GetUnmatched()) == 0 {
		return nil
	}
	idsOf := func(holds []*apiv1.Hold) (ids []string) {
		for _, h := range holds {
			ids = append(ids, h.Id)
		}
		return ids
	}
	return &affectedHoldsJSON{idsOf(holds.Withdrawn), idsOf(holds.Kept), idsOf(holds.Unmatched)}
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
