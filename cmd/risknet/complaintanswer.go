package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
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

	Holds *concededHoldsJSON `json:"holds,omitempty"`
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
	cmd.Flags().StringVar(&o.note, "note", "", "your reasons; the reporter, the hub, the auditor and the institution that filed the complaint can read it")
	cmd.Flags().StringArrayVar(&o.papers, "paper", nil, "a `file` with evidence; only its name and hash are sent")
}

func (o *complaintAnswerOptions) run(cmd *cobra.Command, args []string) error {
	ids, err := parseComplaintIDs(args)
	if err != nil {
		return err
	}
	return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		papers, err := hashPapers(cmd, c, o.papers)
		if err != nil {
			return err
		}
		sealer, err := client.NewSealer(cmd.Context(), c)
		if err != nil {
			return err
		}
		statement := client.ComplaintContent{Text: o.note, Papers: papers}
		warnAuditorsCanRead(cmd, sealer, statement)
		if o.receipt != "" {
			return o.sendToHub(cmd, c, signer, sealer, statement)
		}
		var answers []client.PreparedAct
		for _, id := range ids {
			complaint, err := c.Complaint(cmd.Context(), id.String(), 0)
			if err != nil {
				return fmt.Errorf("complaint %s: %w", id, err)
			}
			if file, _ := cmd.Flags().GetString("draft"); isNodeDraft(file) && client.NeedsAuditor(complaint, o.answer.Act, sealer.Hub) {
				return usagef("draft: an auditor has to sign a decision about the hub's own listing, and cannot read drafts on the hub's node; write the draft to a file, and give that to the auditor")
			}
			answer, reportersWithoutKey, err := sealer.PrepareAct(signer, complaint, o.answer, statement)
			for _, reporter := range reportersWithoutKey {
				missingKeyWarner(cmd, sealer)(reporter)
			}
			if err != nil {
				return err
			}
			answers = append(answers, answer)
		}
		return sendAnswers(cmd, c, signer, answers)
	})
}

func (j answeredComplaintsJSON) print(w io.Writer) {
	for _, answer := range j.Complaints {
		if answer.Refusal != "" {
			fmt.Fprintf(w, "%s: refused: %s\n", answer.ID, explainAnswerRefusal(answer.Refusal))
			continue
		}
		fmt.Fprintf(w, "%s: %s\n", answer.ID, answer.State)
		answer.Holds.print(w, answer.ID)
	}
}

// explainAnswerRefusal explains why the network refused an answer to a complaint.
func explainAnswerRefusal(name string) string {
	if err := client.ExplainActRefusal(name); err != nil {
		return err.Error()
	}
	return explainComplaintRefusal(name)
}

func newComplaintAnswerCommand() *cobra.Command {
	o := &complaintAnswerOptions{}
	cmd := &cobra.Command{Use: "answer ID...", Short: "Answer complaints about your listings, or continue complaints that you filed",
		Long: `Answer complaints about your institution's listings within 7 days. If you do not, the listing
advises step_up (an identity check) at most, and ends 14 days later. Importing the listing again
does not count as an answer.

  --concede         the listing was wrong, and ends. It counts as one false report, or two if you are late.
                    Your node withdraws your holds on the merchant's orders with the same risk type
  --confirm BASIS   the listing is right, and the hub decides. BASIS is identity_checked, facts_checked,
                    with_police or not_cured (the reason for the listing still exists)
  --ask-papers      you need documents. This stops the clock once, for 7 days at most

If you filed the complaint:

  --send-papers     you send the documents that the reporter has asked for
  --cancel          you withdraw the complaint

If the hub has opened the complaint for you, give its receipt instead of the ID. The hub then
forwards your answer, and nobody else learns that it is yours.`,
		Example: "  risknet complaint answer 5a386e6b68a2007898b5d3ce4845ae65 --confirm facts_checked --note \"Three victims, see case 2026-17.\"\n" +
			"  risknet complaint answer 5a386e6b68a2007898b5d3ce4845ae65 --concede\n" +
			"  risknet complaint answer --receipt 0b6d5c1e-8f2a4d7c-9e3b1a5f-60718293 --send-papers --paper lease.pdf"}
	o.addFlags(cmd)
	cmd.Flags().StringVar(&o.receipt, "receipt", "", "the `receipt` of a complaint that the hub has opened for you")
	actByFlag := map[string]risk.ComplaintAct{"concede": risk.Concede, "ask-papers": risk.AskPapers, "send-papers": risk.SendPapers, "cancel": risk.Cancel}
	usage := map[string]string{"concede": "the listing was wrong, and ends", "ask-papers": "ask for documents", "send-papers": "send the documents", "cancel": "withdraw the complaint"}
	flagNames := []string{"concede", "ask-papers", "send-papers", "cancel"}
	for _, name := range flagNames {
		cmd.Flags().Bool(name, false, usage[name])
	}
	basis := cmd.Flags().String("confirm", "", "the listing is right, on this `basis`")
	cmd.MarkFlagsMutuallyExclusive(append(flagNames, "confirm")...)
	cmd.MarkFlagsOneRequired(append(flagNames, "confirm")...)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if (len(args) == 0) == (o.receipt == "") {
			return bilingualUsage("请填写异议编号，或用 --receipt 填写一个受理编号", "ID: give the ids of complaints, or one receipt with --receipt")
		}
		if *basis != "" {
			parsed, err := risk.ParseBasis(*basis)
			if err != nil {
				return bilingualUsage("--confirm 有误：%v", "confirm: %v", err)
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
	cmd := &cobra.Command{Use: "decide ID...", Short: "Decide complaints as the hub, after the reporter has confirmed the listing",
		Long: `Decide complaints if the reporter has confirmed the listing, or is not allowed to answer. For a
complaint about one of the hub's own listings, an auditor decides with you: write a draft with
--draft FILE, let the auditor sign it (risknet sign FILE), and send it (risknet draft send FILE).

  --uphold          the listing stays as it is
  --at-most ADVICE  the listing stays, and advises no more than this: observe, step_up, limit, …
  --victim          the listing stays, and its subject is a victim, so payments are not stopped for it
  --overturn        the listing ends. This counts most against its reporter`,
		Example: "  risknet --profile hub.yaml complaint decide 5a386e6b68a2007898b5d3ce4845ae65 --overturn --note \"The account was opened after the fraud.\"", Args: cobra.MinimumNArgs(1)}
	o.addFlags(cmd)
	uphold := cmd.Flags().Bool("uphold", false, "the listing stays")
	overturn := cmd.Flags().Bool("overturn", false, "the listing ends")
	cmd.Flags().Bool("victim", false, "the subject is a victim")
	strictestAdvice := cmd.Flags().String("at-most", "", "the listing advises no more than this `advice`")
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
			if o.answer.AtMost, err = risk.ParseAdvice(*strictestAdvice); err != nil || o.answer.AtMost == risk.Deny {
				return bilingualUsage("--at-most 只能是 allow、observe、step_up、limit、delay_settlement 或 hold_funds", "at-most: must be allow, observe, step_up, limit, delay_settlement or hold_funds")
			}
		}
		return o.run(cmd, args)
	}
	return cmd
}
