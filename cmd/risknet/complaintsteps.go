package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// complaintStep is an answer to a complaint, a decision, or the sharing of its texts.
type complaintStep struct {
	complaint risk.ID
	act       client.PreparedAct

	// wrongParty is set if the institution may not take the step. Such a step is not sent, because
	// the ledger records the author of a refused command too. That would reveal the institution for
	// which the hub opened the complaint.
	wrongParty error
}

// newComplaintStep returns a step whose act the caller still has to prepare.
func newComplaintStep(c *apiv1.Complaint, act risk.ComplaintAct, id risk.ID, signer *client.Author, hub string) complaintStep {
	return complaintStep{complaint: id, wrongParty: validateComplaintParty(c, act, signer.Reporter.String(), hub)}
}

// validateComplaintParty returns an error if the act belongs to another party of the complaint. own
// and hub are reporting ids.
func validateComplaintParty(c *apiv1.Complaint, act risk.ComplaintAct, own, hub string) error {
	switch act {
	case risk.Concede, risk.ConfirmListing, risk.AskPapers:
		if own != c.Reporter {
			return bilingual.Errorf("仅名单报送机构可答复；如申诉由清算机构代本机构提交，请用 --receipt 加 --send-papers 或 --cancel",
				"only the reporter of the listing can answer; if the hub opened the complaint for you, use --receipt with --send-papers or --cancel")
		}
	case risk.SendPapers, risk.Cancel:
		if own != hub && (c.Filer == "" || c.Filer == hub) { // a member sees no filer if it is the hub
			return bilingual.Errorf("该申诉以清算机构名义提交；如系代本机构提交，请去掉申诉编号，改用 --receipt 填写受理编号",
				"the hub opened this complaint; if it did so for you, use --receipt with the receipt number instead of the ID")
		}
		if own != c.Filer {
			return bilingual.Errorf("仅申诉提交机构可补充材料或撤回申诉，请核对申诉编号", "only the institution that opened the complaint can send papers or cancel it; check the ID")
		}
	case risk.Uphold, risk.Amend, risk.Overturn:
		if own != hub {
			return bilingual.Errorf("仅清算机构可作出裁定，请使用清算机构的配置文件（--profile）", "only the hub can decide; use the hub's --profile")
		}
	case risk.ShareKeys:
		if own != c.Reporter && own != c.Filer && own != hub {
			return bilingual.Errorf("本机构不是名单报送机构，申诉也未以本机构名义提交；请联系清算机构共享内容",
				"you neither reported the listing nor opened the complaint under your own id; ask the hub to share the texts with you")
		}
	}
	return nil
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
	if err := emit(cmd, out, func(w io.Writer) {
		if out.print(w); len(steps) == 0 {
			fmt.Fprintln(w, "your newest key can already decrypt the texts of all open complaints")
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
			return bilingual.Errorf("%[2]d 件中有 %[1]d 件被拒绝；对申诉 %[3]s 的操作未发送：%[4]v", "%d of %d were refused; the step for complaint %s was not sent: %w", refusedCount, len(steps), step.complaint, step.wrongParty)
		}
	}
	if refusedCount > 0 {
		return fmt.Errorf("%d of %d were refused", refusedCount, len(steps))
	}
	return nil
}
