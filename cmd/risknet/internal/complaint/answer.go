package complaint

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type answeredComplaintsJSON struct {
	Complaints []answeredComplaint `json:"complaints"`
	Size       uint64              `json:"size"`
}

type answeredComplaint struct {
	ID      string `json:"id"`
	State   string `json:"state"`
	Refusal string `json:"refusal,omitempty"`

	Holds *affectedHoldsJSON `json:"holds,omitempty"`
}

// complaintAnswerOptions holds the flags of `complaint answer` and `complaint decide`. The same
// answer is sent for every complaint.
type complaintAnswerOptions struct {
	note    string
	papers  []string
	receipt string // receipt of a complaint filed through the hub
	answer  risk.ComplaintAnswer
}

func (o *complaintAnswerOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.note, "note", "", "your reasons; they can be read by the hub, the auditor, and the institutions that reported the listing and filed the complaint")
	cmd.Flags().StringArrayVar(&o.papers, "paper", nil,
		"a `file` with evidence; only the file's name and hash are sent, not its contents")
}

func (o *complaintAnswerOptions) run(cmd *cobra.Command, args []string) error {
	ids, err := parseComplaintIDs(args)
	if err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		request := usecase.ComplaintAnswer{Complaints: ids, Answer: o.answer, ThroughHub: o.receipt != "", Receipt: o.receipt}
		if request.Content, err = readContent(o.note, o.papers); err != nil {
			return err
		}
		if request.ThroughHub {
			if request.Complaints, err = findByReceipt(cmd, c, o.receipt); err != nil {
				return err
			}
		}
		plan, err := request.Plan(cmd.Context(), c)
		if err != nil {
			return err
		}
		if file, _ := cmd.Flags().GetString("draft"); plan.NeedsAuditor && cli.IsNodeDraft(file) {
			return cli.Usagef("draft: a decision about the hub's own listing needs an auditor's signature, but auditors cannot read drafts on the hub's node; save the draft to a file and send it to the auditor")
		}
		return applyComplaintSteps(cmd, signer, plan)
	})
}

func findByReceipt(cmd *cobra.Command, c *client.Client, receipt string) ([]risk.ID, error) {
	complaint, err := c.ComplaintByReceipt(cmd.Context(), receipt)
	if err != nil {
		return nil, err
	}
	return parseComplaintIDs([]string{complaint.Id})
}

func (j answeredComplaintsJSON) print(w io.Writer) {
	for _, answer := range j.Complaints {
		if answer.Refusal != "" {
			cli.Printf(w, "%s: rejected: %s\n", answer.ID, usecase.ComplaintStepRefusal(answer.Refusal).ForCommandLine())
			continue
		}
		fmt.Fprintf(w, "%s: %s\n", answer.ID,
			cli.TermBeside(answer.State, cmp.Or(complaintStateTerms[answer.State], complaintActTerms[answer.State])))
		answer.Holds.print(w, answer.ID)
	}
}

func newComplaintAnswerCommand() *cobra.Command {
	o := &complaintAnswerOptions{}
	cmd := &cobra.Command{
		Use:   "answer ID...",
		Short: "Respond to complaints about your listings, or follow up on complaints that you filed",
		Long: `Respond to complaints about listings that your institution has reported. You have 7 days to respond.
If you miss this deadline, the strictest advice for the listing is step_up (verify the person's
identity). After 14 more days without a response, the listing ends. Importing the listing again is
not a response.

  --concede         Admit that the listing is wrong, which ends it. This counts against you as one
                    false report, or two if you are late. It counts as one fewer if the complaint's
                    ground is "cured", which means that the problem was real but has been fixed.
                    If the listing is about a merchant, your node also withdraws your holds of the
                    same risk type on that merchant's orders.
  --confirm BASIS   State that the listing is right. The hub then decides the complaint. BASIS is
                    identity_checked, facts_checked, with_police (the police or a court has an open
                    case) or not_cured (the reason for the listing still exists).
  --ask-papers      Ask the institution that filed the complaint for documents. Your deadline is
                    paused while you wait, for up to 7 days. You can ask only once.

If your institution filed the complaint, use one of these flags:

  --send-papers     Reply to a request for documents. Specify each document with --paper.
  --cancel          Withdraw the complaint.

If the hub opened the complaint for you, use --receipt instead of an ID. The hub then forwards your
response, so that no other institution learns that the response came from you.`,
		Example: "  risknet complaint answer 5a386e6b68a2007898b5d3ce4845ae65 --confirm facts_checked --note \"Three victims, see case 2026-17.\"\n" +
			"  risknet complaint answer 5a386e6b68a2007898b5d3ce4845ae65 --concede\n" +
			"  risknet complaint answer --receipt 0b6d5c1e-8f2a4d7c-9e3b1a5f-60718293 --send-papers --paper lease.pdf",
	}
	o.addFlags(cmd)
	cmd.Flags().StringVar(&o.receipt, "receipt", "",
		"`receipt` number of a complaint that the hub opened for you; use it instead of an ID")
	actByFlag := map[string]risk.ComplaintAct{
		"concede":     risk.Concede,
		"ask-papers":  risk.AskPapers,
		"send-papers": risk.SendPapers,
		"cancel":      risk.Cancel,
	}
	usage := map[string]string{
		"concede":     "admit that the listing is wrong, and lift it",
		"ask-papers":  "ask the institution that filed the complaint for documents",
		"send-papers": "reply to a request for documents",
		"cancel":      "withdraw a complaint that you filed",
	}
	flagNames := []string{"concede", "ask-papers", "send-papers", "cancel"}
	for _, name := range flagNames {
		cmd.Flags().Bool(name, false, usage[name])
	}
	basis := cmd.Flags().String("confirm", "",
		"state that the listing is right; the `basis` is identity_checked, facts_checked, with_police or not_cured")
	cmd.MarkFlagsMutuallyExclusive(append(flagNames, "confirm")...)
	cmd.MarkFlagsOneRequired(append(flagNames, "confirm")...)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if (len(args) == 0) == (o.receipt == "") {
			return cli.Usagef("ID: specify either complaint IDs or a single --receipt")
		}
		if *basis != "" {
			parsed, err := risk.ParseBasis(*basis)
			if err != nil {
				return cli.Usagef("confirm: %v", err)
			}
			o.answer.Act, o.answer.Basis = risk.ConfirmListing, parsed
		}
		for name, act := range actByFlag {
			if isSet, _ := cmd.Flags().GetBool(name); isSet {
				o.answer.Act = act
			}
		}
		return o.run(cmd, args)
	}
	return cmd
}

func newComplaintDecideCommand() *cobra.Command {
	o := &complaintAnswerOptions{}
	cmd := &cobra.Command{
		Use:   "decide ID...",
		Short: "Decide complaints as the hub, after the reporter has confirmed the listing",
		Long: `Decide complaints as the hub. You can decide a complaint after the reporter (the institution that
reported the listing) has confirmed the listing. You can also decide when the reporter is not
allowed to respond, for example because it is suspended or has left the network.

  --uphold          Keep the listing unchanged.
  --at-most ADVICE  Keep the listing, but limit the advice that it can cause. From mild to strict,
                    ADVICE is allow, observe, step_up, limit, delay_settlement or hold_funds.
  --victim          Keep the listing, but mark the listed person or merchant as a victim. The listing
                    then no longer stops payments.
  --overturn        Lift the listing. Of all decisions, this one counts most against the reporter.

If the hub itself reported the listing, an auditor must also sign the decision. Add --draft FILE to
save the decision in a file. The auditor signs the file with "risknet sign FILE". Then send it with
"risknet draft send FILE".`,
		Example: "  risknet --profile hub.yaml complaint decide 5a386e6b68a2007898b5d3ce4845ae65 --overturn --note \"The account was opened after the fraud.\"",
		Args:    cobra.MinimumNArgs(1),
	}
	o.addFlags(cmd)
	uphold := cmd.Flags().Bool("uphold", false, "keep the listing unchanged")
	overturn := cmd.Flags().Bool("overturn", false, "lift the listing")
	cmd.Flags().Bool("victim", false, "keep the listing, but mark the listed person or merchant as a victim")
	strictestAdvice := cmd.Flags().String("at-most", "",
		"keep the listing, but make this the strictest `advice` that it can cause, such as step_up")
	cmd.MarkFlagsMutuallyExclusive("uphold", "overturn", "victim", "at-most")
	cmd.MarkFlagsOneRequired("uphold", "overturn", "victim", "at-most")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case *uphold:
			o.answer.Act = risk.Uphold
		case *overturn:
			o.answer.Act = risk.Overturn
		default:
			o.answer.Act = risk.Amend
		}
		if *strictestAdvice != "" {
			var err error
			o.answer.AtMost, err = risk.ParseAdvice(*strictestAdvice)
			if err != nil || o.answer.AtMost == risk.Deny {
				return cli.Usagef("at-most: must be allow, observe, step_up, limit, delay_settlement or hold_funds")
			}
		}
		return o.run(cmd, args)
	}
	return cmd
}

// parseComplaintIDs parses the ids of complaints, and drops duplicates.
func parseComplaintIDs(args []string) (ids []risk.ID, err error) {
	for _, arg := range args {
		id, err := risk.ParseID(arg)
		if err != nil {
			return nil, cli.Usagef("ID: %v; see complaint list", err)
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

type answerSentToHubJSON struct {
	Complaint string `json:"complaint"`
	Passed    string `json:"passed"` // name of the hub's node that stores the answer
}

// forwardedComplaintsJSON holds the results of the complaints and answers that the hub filed on
// behalf of other institutions.
type forwardedComplaintsJSON struct {
	openedComplaintsJSON
	Answers []answeredComplaint `json:"answers,omitempty"`
}

// submitRequestContents signs and submits, as the hub, the complaints and answers in an institution's request.
func (t *forwardedComplaintsJSON) submitRequestContents(cmd *cobra.Command, signer *client.Author, text []byte) error {
	result, err := complaints.HandleRequest(cmd.Context(), signer, text)
	t.Complaints = append(t.Complaints, complaintRows(result.Opened)...)
	t.Size = max(t.Size, result.LedgerSize)
	for _, answer := range result.Acts {
		t.Answers = append(t.Answers, answeredComplaint{
			ID:      answer.Complaint.String(),
			State:   answer.Act.String(),
			Refusal: answer.Refusal,
		})
	}
	return err
}

func (t *forwardedComplaintsJSON) print(w io.Writer) {
	t.openedComplaintsJSON.print(w)
	answeredComplaintsJSON{Complaints: t.Answers}.print(w)
}
