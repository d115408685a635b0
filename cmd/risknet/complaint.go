package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func newComplaintCommand() *cobra.Command {
	return newCommandGroup("complaint", "Open, answer and decide complaints about listings",
		newComplaintOpenCommand(), newComplaintNoticeCommand(), newComplaintTakeCommand(), newComplaintListCommand(), newComplaintShowCommand(),
		newComplaintAnswerCommand(), newComplaintShareCommand(), withDraftFlag(newComplaintDecideCommand()), withDraftFlag(newComplaintClosedCommand()), withDraftFlag(newComplaintEraseCommand()))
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
}

func newComplaintJSON(c *apiv1.Complaint, names namesByReporterID) complaintJSON {
	out := complaintJSON{ID: c.Id, Listing: c.Listing, Reporter: c.Reporter, Name: names[c.Reporter], Ground: c.Ground, State: c.State, Basis: c.Basis,
		WaitsFor: c.WaitsFor, Due: apiv1.FormatMillis(c.DueMs), Ends: apiv1.FormatMillis(c.EndsMs), IsLate: c.Late, Filer: c.Filer}
	return out
}

// stateText returns the complaint's state. For a confirmed listing, it includes the reporter's
// reason.
func (j *complaintJSON) stateText() string {
	if j.State == risk.Confirmed.String() {
		return j.State + " " + j.Basis
	}
	return j.State
}

// addSteps adds each step with its decrypted text.
func (j *complaintJSON) addSteps(c *apiv1.Complaint, p *client.Profile) {
	for i, decrypted := range p.DecryptSteps(c) {
		step := complaintStepJSON{Act: cmp.Or(c.Steps[i].Act, c.State), At: apiv1.FormatMillis(c.Steps[i].AtMs)}
		switch {
		case decrypted.Err != nil:
			step.DecryptError = decrypted.Err.Error()
		case decrypted.Words != nil:
			step.Text, step.Papers = decrypted.Words.Text, decrypted.Words.Papers
		}
		j.Steps = append(j.Steps, step)
	}
}

func newComplaintListCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List complaints, the most urgent first",
		Long: `List complaints, the most urgent first. By default, only complaints that have not ended are shown.

A member sees the complaints about its own listings, and the complaints that it has sent to the hub.
The hub and the auditor see all complaints.`,
		Example: "  risknet complaint list\n  risknet --profile hub.yaml complaint list --state confirmed,referred", Args: cobra.NoArgs}
	states := cmd.Flags().StringSlice("state", nil, "show only complaints in these states, separated by commas: open, more_papers, confirmed, referred, conceded, upheld, amended, overturned, cancelled, lapsed, void")
	listing := cmd.Flags().String("listing", "", "show only complaints about the listing with this `id`, such as 41.7")
	reporter := cmd.Flags().String("reporter", "", "show only complaints about the listings of one institution; specify its name or reporting `id`, or \"all\" for every institution")
	limit := cmd.Flags().Uint32("limit", 100, "maximum number of complaints to show")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return withNode(cmd, func(c *client.Client) error {
			var err error
			req := &apiv1.ListComplaintsRequest{States: *states, Listing: *listing, Limit: *limit}
			switch {
			case *reporter == "all" || *reporter == "" && (*listing != "" || c.Profile().Role() != "member"):
			case *reporter == "":
				req.Reporter, req.Passed = c.Profile().Reporter, true // also list the complaints that this member passed to the hub
			default:
				if req.Reporter, err = resolveReporterID(cmd, c, *reporter); err != nil {
					return err
				}
			}
			names, err := reporterNames(cmd, c)
			if err != nil {
				return err
			}
			out, total := []complaintJSON{}, uint32(0)
			if _, err := c.Complaints(cmd.Context(), req, func(page *apiv1.ListComplaintsResponse) error {
				total = page.Total
				for _, item := range page.Complaints {
					out = append(out, newComplaintJSON(item, names))
				}
				return nil
			}); err != nil {
				return err
			}
			return emit(cmd, out, func(w io.Writer) { printComplaints(w, out, total) })
		})
	}
	return cmd
}

func printComplaints(w io.Writer, complaints []complaintJSON, total uint32) {
	if len(complaints) == 0 {
		fmt.Fprintln(w, "no matching complaints")
		return
	}
	var rows []table.Row
	for _, c := range complaints {
		due := c.Due
		if c.IsLate {
			due += " (late)"
		}
		rows = append(rows, table.Row{c.ID, c.Listing, c.Ground, c.State, c.WaitsFor, due, cmp.Or(c.Name, c.Reporter)})
	}
	printTable(w, table.Row{"complaint", "listing", "ground", "state", "waits for", "due", "reporter"}, rows)
	if int(total) > len(complaints) {
		fmt.Fprintf(w, "showing %d of %d; raise --limit to see more\n", len(complaints), total)
	}
}

func newComplaintShowCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "show ID", Short: "Show a complaint and its history, or look up its state by receipt number",
		Long: `Show a complaint and its history.

The notes in a complaint are encrypted. Only the institution that reported the listing, the
institution that filed the complaint, the hub and the auditor can read them. To read the notes, your
profile must list your institution's decryption key under "sealing_keys".

The person or merchant who complained has a receipt number. Any institution can pass this number to
--receipt. The command then shows only the ground, the state and the next deadline of the complaint.`,
		Example: "  risknet complaint show 5a386e6b68a2007898b5d3ce4845ae65\n  risknet complaint show --receipt 0b6d5c1e8f2a4d7c9e3b1a5f60718293", Args: cobra.MaximumNArgs(1)}
	receipt := cmd.Flags().String("receipt", "", "look up the complaint by its receipt number (32 hex `digits`) instead of its ID")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if (len(args) == 0) == (*receipt == "") {
			return bilingualUsage("请填写异议编号，或用 --receipt 填写受理编号", "ID: specify either a complaint ID or --receipt")
		}
		return withNode(cmd, func(c *client.Client) error {
			names, err := reporterNames(cmd, c)
			if err != nil {
				return err
			}
			var complaint *apiv1.Complaint
			if *receipt != "" {
				if complaint, err = c.ComplaintByReceipt(cmd.Context(), *receipt); err != nil {
					return err
				}
				out := receiptJSON{complaint.Ground, complaint.State, complaint.WaitsFor, apiv1.FormatMillis(complaint.DueMs), complaint.Late}
				return emit(cmd, out, out.print)
			} else {
				complaint, err = c.Complaint(cmd.Context(), args[0], 0)
			}
			if err != nil {
				return err
			}
			out := newComplaintJSON(complaint, names)
			out.addSteps(complaint, c.Profile())
			return emit(cmd, out, out.print)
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
	fmt.Fprintf(w, "ground:  %s\nstate:   %s\n", j.Ground, j.State)
	if j.WaitsFor != "" {
		fmt.Fprintf(w, "next:    %s, by %s%s\n", j.WaitsFor, j.Due, map[bool]string{true: ", late"}[j.IsLate])
	}
}

func (j *complaintJSON) print(w io.Writer) {
	fmt.Fprintf(w, "complaint %s about listing %s of %s\n", j.ID, j.Listing, cmp.Or(j.Name, j.Reporter))
	fmt.Fprintf(w, "ground:  %s\nstate:   %s\n", j.Ground, j.stateText())
	if j.WaitsFor != "" {
		lateText := ""
		if j.IsLate {
			lateText = ", late"
		}
		fmt.Fprintf(w, "next:    %s, by %s%s\n", j.WaitsFor, j.Due, lateText)
	}
	if j.Ends != "" {
		fmt.Fprintf(w, "listing: ends at %s if its reporter does not answer\n", j.Ends)
	}
	for _, s := range j.Steps {
		fmt.Fprintf(w, "%s  %s", s.At, s.Act)
		if s.Text != "" {
			fmt.Fprintf(w, ": %s", strings.ReplaceAll(s.Text, "\n", "\n    ")) // indent, so that no line looks like a new step
		}
		if s.DecryptError != "" {
			fmt.Fprintf(w, " (%s)", s.DecryptError)
		}
		fmt.Fprintln(w)
		for _, p := range s.Papers {
			fmt.Fprintf(w, "    paper: %s %s %s\n", p.Name, p.SHA256, p.Holder)
		}
	}
}
