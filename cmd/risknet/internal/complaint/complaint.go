// Package complaint has the commands of "risknet complaint".
package complaint

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/risk"
)

func NewComplaintCommand() *cobra.Command {
	return cli.NewCommandGroup("complaint", "Open, respond to and decide complaints about listings",
		newComplaintOpenCommand(),
		newComplaintNoticeCommand(),
		newComplaintTakeCommand(),
		newComplaintListCommand(),
		newComplaintShowCommand(),
		newComplaintAnswerCommand(),
		newComplaintShareCommand(),
		cli.WithDraftFlag(newComplaintDecideCommand()),
		cli.WithDraftFlag(newComplaintClosedCommand()),
		cli.WithDraftFlag(newComplaintEraseCommand()),
	)
}

type complaintJSON struct {
	ID       string              `json:"id"`
	Listing  string              `json:"listing"`
	Reporter string              `json:"reporter"`
	Name     string              `json:"name,omitempty"` // reporter's name, known only to the hub and the auditor
	Ground   string              `json:"ground"`         // why the complainant objects
	State    string              `json:"state"`
	Basis    string              `json:"basis,omitempty"` // why the reporter confirmed the listing
	WaitsFor string              `json:"waits_for,omitempty"`
	Due      string              `json:"due,omitempty"`
	Ends     string              `json:"ends,omitempty"` // when the listing ends if its reporter never answers
	IsLate   bool                `json:"late"`
	Filer    string              `json:"filer,omitempty"`
	Steps    []complaintStepJSON `json:"steps,omitempty"`
}

type complaintStepJSON struct {
	Act          string                `json:"act"`
	At           string                `json:"at"`
	Text         string                `json:"text,omitempty"`
	Papers       []client.DocumentInfo `json:"papers,omitempty"`
	DecryptError string                `json:"sealed,omitempty"`

	decryptCause error
}

func newComplaintJSON(c *apiv1.Complaint, names shared.NamesByReporterID) complaintJSON {
	out := complaintJSON{
		ID:       c.Id,
		Listing:  c.Listing,
		Reporter: c.Reporter,
		Name:     names[c.Reporter],
		Ground:   c.Ground,
		State:    c.State,
		Basis:    c.Basis,
		WaitsFor: c.WaitsFor,
		Due:      apiv1.FormatMillis(c.DueMs),
		Ends:     apiv1.FormatMillis(c.EndsMs),
		IsLate:   c.Late,
		Filer:    c.Filer,
	}
	return out
}

// stateText returns the complaint's state. For a confirmed listing, it includes the reporter's
// reason.
func (j *complaintJSON) stateText() string {
	if j.State == risk.Confirmed.String() {
		return cli.TermFromTable(complaintStateTerms, j.State) + " " + cli.TermFromTable(complaintBasisTerms, j.Basis)
	}
	return cli.TermFromTable(complaintStateTerms, j.State)
}

// addSteps adds each step with its decrypted text.
func (j *complaintJSON) addSteps(c *apiv1.Complaint, p *client.Profile) {
	for i, decrypted := range p.DecryptSteps(c) {
		step := complaintStepJSON{Act: cmp.Or(c.Steps[i].Act, c.State), At: apiv1.FormatMillis(c.Steps[i].AtMs)}
		switch {
		case decrypted.Err != nil:
			step.DecryptError = decrypted.Err.Error()
			step.decryptCause = decrypted.Err
		case decrypted.Words != nil:
			step.Text = decrypted.Words.Text
			step.Papers = decrypted.Words.Papers
		}
		j.Steps = append(j.Steps, step)
	}
}

func newComplaintListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List complaints, the most urgent first",
		Long: `List complaints, the most urgent first. By default, only complaints that are not closed are shown.

A member sees the complaints about its own listings, and the complaints that it has sent to the hub.
The hub and the auditor see all complaints.`,
		Example: "  risknet complaint list\n  risknet --profile hub.yaml complaint list --state confirmed,referred",
		Args:    cobra.NoArgs,
	}
	states := cmd.Flags().StringSlice("state", nil, "show only complaints in these states, separated by commas: open, more_papers, confirmed, referred, conceded, upheld, amended, overturned, cancelled, lapsed, void")
	listing := cmd.Flags().String("listing", "", "show only complaints about the listing with this `id`, such as 41.7")
	reporter := cmd.Flags().String("reporter", "", "show only complaints about the listings of one institution; specify its name or reporter `id`, or \"all\" for every institution")
	limit := cmd.Flags().Uint32("limit", 100, "maximum number of complaints to show")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			var err error
			req := &apiv1.ListComplaintsRequest{States: *states, Listing: *listing, Limit: *limit}
			switch {
			case *reporter == "all" || *reporter == "" && (*listing != "" || c.Profile().Role() != "member"):
			case *reporter == "":
				req.Reporter = c.Profile().Reporter
				req.Passed = true // also list the complaints that this member passed to the hub
			default:
				if req.Reporter, err = shared.ResolveReporterID(cmd, c, *reporter); err != nil {
					return err
				}
			}
			names, err := shared.ReporterNames(cmd, c)
			if err != nil {
				return err
			}
			out := []complaintJSON{}
			total := uint32(0)
			if _, err := c.Complaints(cmd.Context(), req, func(page *apiv1.ListComplaintsResponse) error {
				total = page.Total
				for _, item := range page.Complaints {
					out = append(out, newComplaintJSON(item, names))
				}
				return nil
			}); err != nil {
				return err
			}
			return cli.Emit(cmd, out, func(w io.Writer) { printComplaints(w, out, total) })
		})
	}
	return cmd
}

func printComplaints(w io.Writer, complaints []complaintJSON, total uint32) {
	if len(complaints) == 0 {
		cli.Printf(w, "no matching complaints\n")
		return
	}
	var rows []table.Row
	for _, c := range complaints {
		due := c.Due
		if c.IsLate {
			due = cli.Tr("{complaint}%s (late)", due)
		}
		rows = append(rows, table.Row{
			c.ID,
			c.Listing,
			cli.TermFromTable(complaintGroundTerms, c.Ground),
			cli.TermFromTable(complaintStateTerms, c.State),
			cli.TermFromTable(complaintPartyTerms, c.WaitsFor),
			due,
			cmp.Or(c.Name, c.Reporter),
		})
	}
	cli.PrintTable(w, cli.Columns("complaint", "listing", "ground", "state", "waits for", "due", "reporter"), rows)
	if int(total) > len(complaints) {
		cli.Printf(w, "showing %d of %d; raise --limit to see more\n", len(complaints), total)
	}
}

func newComplaintShowCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: "Show a complaint and its history, or look up its state by receipt number",
		Long: `Show a complaint and its history.

The notes in a complaint are encrypted. Only the institution that reported the listing, the
institution that filed the complaint, the hub and the auditor can read them. To read the notes, your
profile must list your institution's decryption key under "sealing_keys".

The person or merchant who appealed has a receipt number. Any institution can pass this number to
--receipt. The command then shows only the ground, the state and the next deadline of the complaint.`,
		Example: "  risknet complaint show 5a386e6b68a2007898b5d3ce4845ae65\n  risknet complaint show --receipt 0b6d5c1e8f2a4d7c9e3b1a5f60718293",
		Args:    cobra.MaximumNArgs(1),
	}
	receipt := cmd.Flags().String("receipt", "",
		"look up the complaint by its receipt number (32 hex `digits`) instead of its ID")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if (len(args) == 0) == (*receipt == "") {
			return cli.Usagef("ID: specify either a complaint ID or --receipt")
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			names, err := shared.ReporterNames(cmd, c)
			if err != nil {
				return err
			}
			var complaint *apiv1.Complaint
			if *receipt != "" {
				if complaint, err = c.ComplaintByReceipt(cmd.Context(), *receipt); err != nil {
					return err
				}
				out := receiptJSON{
					complaint.Ground, complaint.State, complaint.WaitsFor, apiv1.FormatMillis(complaint.DueMs),
					complaint.Late,
				}
				return cli.Emit(cmd, out, out.print)
			} else {
				complaint, err = c.Complaint(cmd.Context(), args[0], 0)
			}
			if err != nil {
				return err
			}
			out := newComplaintJSON(complaint, names)
			out.addSteps(complaint, c.Profile())
			return cli.Emit(cmd, out, out.print)
		})
	}
	return cmd
}

// receiptJSON is the part of a complaint that may be shown to anyone who presents its receipt
// number.
type receiptJSON struct {
	Ground   string `json:"ground"`
	State    string `json:"state"`
	WaitsFor string `json:"waits_for,omitempty"`
	Due      string `json:"due,omitempty"`
	IsLate   bool   `json:"late"`
}

func (j receiptJSON) print(w io.Writer) {
	cli.Printf(w, "ground:  %s\nstate:   %s\n",
		cli.TermFromTable(complaintGroundTerms, j.Ground), cli.TermFromTable(complaintStateTerms, j.State))
	printComplaintDeadline(w, j.WaitsFor, j.Due, j.IsLate)
}

func (j *complaintJSON) print(w io.Writer) {
	cli.Printf(w, "complaint %s about listing %s, reported by %s\n", j.ID, j.Listing, cmp.Or(j.Name, j.Reporter))
	cli.Printf(w, "ground:  %s\nstate:   %s\n", cli.TermFromTable(complaintGroundTerms, j.Ground), j.stateText())
	printComplaintDeadline(w, j.WaitsFor, j.Due, j.IsLate)
	if j.Ends != "" {
		cli.Printf(w, "listing: ends at %s unless the reporter responds\n", j.Ends)
	}
	for _, s := range j.Steps {
		fmt.Fprintf(w, "%s  %s", s.At, complaintStepText(s.Act))
		if s.Text != "" {
			fmt.Fprintf(w, ": %s", strings.ReplaceAll(s.Text, "\n", "\n    ")) // indent, so that no line looks like a new step
		}
		if s.DecryptError != "" {
			cli.Printf(w, " (%v)", s.decryptCause)
		}
		fmt.Fprintln(w)
		for _, p := range s.Papers {
			cli.Printf(w, "    document: %s %s\n", p.Name, p.SHA256)
		}
	}
}

// The Chinese names of the terms of complaints.
var (
	complaintGroundTerms = map[string]string{
		"not_me": "非本人", "identity_stolen": "身份被冒用", "wrong_facts": "事实有误", "cured": "情形已消除",
		"no_reason_given": "未告知理由",
	}
	complaintBasisTerms = map[string]string{
		"identity_checked": "已核实身份", "facts_checked": "已核实事实", "with_police": "公安机关办理中",
		"not_cured": "情形未消除",
	}
	complaintStateTerms = map[string]string{
		"open": "待答复", "more_papers": "待补充材料", "confirmed": "已维持原报送", "referred": "已转清算机构",
		"conceded": "已认可申诉", "upheld": "已维持名单记录", "amended": "已减轻措施", "overturned": "已解除名单记录",
		"cancelled": "已取消", "lapsed": "逾期失效", "void": "已失效",
	}
	complaintActTerms = map[string]string{
		"open": "提出申诉", "concede": "认可申诉", "confirm": "维持原报送", "ask_papers": "要求补充材料",
		"send_papers": "材料已补充", "cancel": "取消申诉", "uphold": "维持名单记录", "amend": "减轻措施",
		"overturn": "解除名单记录", "share": "开放内容查看",
	}
	complaintPartyTerms = map[string]string{"reporter": "报送机构", "filer": "申诉提交机构", "hub": "清算机构"}
)

// complaintStepText names a step by its act, or by the state that it led to.
func complaintStepText(name string) string {
	return cli.TermBeside(name, cmp.Or(complaintActTerms[name], complaintStateTerms[name]))
}

// printComplaintDeadline prints the party that must act next, if there is one.
func printComplaintDeadline(w io.Writer, waitsFor, due string, isLate bool) {
	switch party := cli.TermFromTable(complaintPartyTerms, waitsFor); {
	case waitsFor == "":
	case isLate:
		cli.Printf(w, "next:    %s, by %s (overdue)\n", party, due)
	default:
		cli.Printf(w, "next:    %s, by %s\n", party, due)
	}
}
