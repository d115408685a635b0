package complaint

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type openedComplaintsJSON struct {
	Complaints []openedComplaint `json:"complaints"`
	Request    string            `json:"request,omitempty"` // file written by --request
	Passed     string            `json:"passed,omitempty"`  // name of the hub node that received the complaints
	Size       uint64            `json:"size,omitempty"`    // ledger size; zero if nothing entered the ledger
}

type openedComplaint struct {
	ID      string `json:"id"`
	Receipt string `json:"receipt,omitempty"`
	Listing string `json:"listing"`
	Refusal string `json:"refusal,omitempty"`
}

type complaintOpenOptions struct {
	decision, ground, note, request string
	listings, papers                []string
	isOwn                           bool
	ids                             *shared.ListingIDFlags
}

func newComplaintOpenCommand() *cobra.Command {
	o := &complaintOpenOptions{}
	cmd := &cobra.Command{
		Use:   "open --decision ID --ground GROUND",
		Short: "File complaints about the listings that stopped a payment",
		Long: `File a complaint about each listing that stopped a payment. Set --decision to the decision_id that
the check returned. Run the command at the institution that checked the payment, because only its
nodes store the decision.

By default, your node encrypts the complaints and sends them to the hub. The hub opens them in its
own name, so that no other institution learns who filed them. With --request, the command writes the
complaints to a file instead, and you give that file to the hub. With --own, you open them without
the hub, under your institution's reporter id. You can have up to ` +
			fmt.Sprint(risk.MaxOpenComplaints) + ` such complaints open at once.

The command prints a receipt number for each complaint. Give the number to the listed person or
merchant. Any institution can use it to look up the complaint's state and deadline, but not
its notes.
` + fmt.Sprintf(shared.ListingIDsHelp, "risknet complaint open --ground wrong_facts") + `

Values for --ground:
  not_me           the listed identifier, such as a phone number, belongs to somebody else
  identity_stolen  somebody else used the identity of the listed person or merchant
  wrong_facts      the report is wrong
  cured            the report was right, but the reason for it no longer exists
  no_reason_given  the person or merchant was not told the reason for the listing`,
		Example: "  risknet complaint open --decision 0b6d5c1e8f2a4d7c9e3b1a5f60718293 --ground not_me --note \"The number changed hands in March.\" --request for-the-hub.json\n" +
			"  risknet complaint open --listing 41.7 --ground wrong_facts --own",
	}
	flags := cmd.Flags()
	o.ids = shared.AddListingFlags(cmd)
	flags.StringVar(&o.decision, "decision", "",
		"`id` of the decision that stopped the payment, as printed by \"risknet check\" or \"risknet decision list\"")
	flags.StringSliceVar(&o.listings, "listing", nil, "`id` of a listing to file a complaint about, instead of --decision; may be repeated")
	flags.StringVar(&o.ground, "ground", "", "reason for the complaint, one of the values listed above (required)")
	flags.StringVar(&o.note, "note", "",
		"statement of the listed person or merchant; readable by you, the hub, the auditor and the listing's reporter")
	flags.StringArrayVar(&o.papers, "paper", nil,
		"a `file` with evidence; only the file's name and hash are sent, not its contents")
	flags.BoolVar(&o.isOwn, "own", false, "open the complaints under your own reporter id, instead of through the hub")
	flags.StringVar(&o.request, "request", "", "write the complaints to this `file` for the hub, instead of sending them")
	_ = cmd.MarkFlagRequired("ground")
	cmd.MarkFlagsMutuallyExclusive("decision", "listing", "file")
	cmd.MarkFlagsMutuallyExclusive("own", "request")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if o.decision != "" && len(args) > 0 {
			return cli.Usagef("decision: cannot be combined with listing ids; use either --decision or listing ids")
		}
		o.listings = append(o.listings, args...)
		return o.run(cmd)
	}
	return cmd
}

func (o *complaintOpenOptions) run(cmd *cobra.Command) error {
	ground, err := risk.ParseGround(o.ground)
	if err != nil {
		return problem.Usage.Wrap(err)
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		ids, err := o.listingIDs(cmd, c)
		if err != nil {
			return err
		}
		request := usecase.ComplaintOpening{Listings: ids, Ground: ground, Route: o.route()}
		if request.Content, err = readContent(o.note, o.papers); err != nil {
			return err
		}
		plan, err := request.Plan(cmd.Context(), c)
		if err != nil {
			return err
		}
		shared.NoteWarnings(cmd, plan.Warnings)
		planned := openedComplaintsJSON{Complaints: complaintRows(plan.Complaints)}
		acceptable := complaints.AcceptableComplaints(plan.Complaints)
		switch {
		case len(acceptable) == 0:
			return planned.refusalError()
		case request.Route == usecase.ComplaintInFile:
			return o.writeRequest(cmd, c, signer, acceptable, planned)
		}
		return openComplaints(cmd, signer, plan)
	})
}

func (o *complaintOpenOptions) route() usecase.ComplaintRoute {
	switch {
	case o.request != "":
		return usecase.ComplaintInFile
	case o.isOwn:
		return usecase.ComplaintUnderOwnID
	}
	return usecase.ComplaintThroughHub
}

// openComplaints prints the receipts of the complaints that were sent, also after an error.
func openComplaints(cmd *cobra.Command, signer *client.Author, plan *usecase.ComplaintOpeningPlan) error {
	opened, sendErr := plan.Apply(cmd.Context(), signer)
	if len(opened.Complaints) == 0 {
		return sendErr
	}
	result := openedComplaintsJSON{Complaints: complaintRows(opened.Complaints), Passed: opened.HubNode, Size: opened.LedgerSize}
	printErr := cli.Emit(cmd, result, func(w io.Writer) {
		result.print(w)
		if result.Passed != "" {
			cli.Printf(w, "hub node %s received the complaints; the hub will open them\n", result.Passed)
		}
	})
	if err := errors.Join(sendErr, printErr); err != nil {
		return err
	}
	return result.refusalError()
}

// listingIDs returns the listings that the complaints are about.
func (o *complaintOpenOptions) listingIDs(cmd *cobra.Command, c *client.Client) ([]risk.ListingID, error) {
	if o.decision == "" {
		return o.ids.Read(cmd, o.listings)
	}
	d, err := c.Decision(cmd.Context(), o.decision)
	if err != nil {
		return nil, err
	}
	return complaints.DisclosableListings(d)
}

// complaintRows converts complaints to output rows. Unsent complaints have no id.
func complaintRows(objections []complaints.Objection) (out []openedComplaint) {
	for _, complaint := range objections {
		row := openedComplaint{Receipt: complaint.Receipt, Listing: complaint.Listing.String(), Refusal: complaint.Refusal}
		if !complaint.Complaint.IsZero() {
			row.ID = complaint.Complaint.String()
		}
		out = append(out, row)
	}
	return out
}

// readContent returns the note, with the name and hash of each supporting document. The files themselves
// are not sent.
func readContent(note string, files []string) (client.ComplaintContent, error) {
	content := client.ComplaintContent{Text: note}
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			return content, fmt.Errorf("paper: %w", err)
		}
		paper, err := complaints.NewDocumentInfo(filepath.Base(file), f)
		if err = errors.Join(err, f.Close()); err != nil {
			return content, err
		}
		content.Papers = append(content.Papers, paper)
	}
	return content, nil
}

// writeRequest saves the complaints to a file for the user to hand to the hub, as an alternative to
// sending them through nodes.
func (o *complaintOpenOptions) writeRequest(
	cmd *cobra.Command, c *client.Client, signer *client.Author, prepared []complaints.PreparedComplaint, out openedComplaintsJSON,
) error {
	text, err := json.MarshalIndent(complaints.NewComplaintRequest(signer.Network, c.Profile().Reporter, prepared), "", "  ")
	if err != nil {
		return err
	}
	f, err := os.OpenFile(o.request, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return problem.Errorf("request: %w; choose another file name", err)
	}
	_, err = f.Write(append(text, '\n'))
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("request: %w", err)
	}
	out.Request = o.request
	return cli.Emit(cmd, out, func(w io.Writer) {
		out.print(w)
		cli.Printf(w, "send %s to the hub, which opens the complaints with: risknet complaint take %s\n", o.request, o.request)
	})
}

// refusalError returns an error if the network refused any complaint.
func (j *openedComplaintsJSON) refusalError() error {
	refusedCount := 0
	firstRefused := openedComplaint{}
	for _, complaint := range j.Complaints {
		if complaint.Refusal == "" {
			continue
		}
		refusedCount++
		if refusedCount == 1 {
			firstRefused = complaint
		}
	}
	switch refusedCount {
	case 0:
		return nil
	case len(j.Complaints):
		return problem.Errorf("no complaint was opened: listing %s: %s",
			firstRefused.Listing, usecase.ComplaintRefusal(firstRefused.Refusal).ForCommandLine())
	}
	return problem.Errorf("failed to open %s of %s; first failure: listing %s: %s",
		cli.FormatCount(refusedCount), i18n.Count(len(j.Complaints), "complaint"),
		firstRefused.Listing, usecase.ComplaintRefusal(firstRefused.Refusal).ForCommandLine())
}

func (j openedComplaintsJSON) print(w io.Writer) {
	for _, complaint := range j.Complaints {
		if complaint.Refusal != "" {
			cli.Printf(w, "listing %s: not opened: %s\n", complaint.Listing, usecase.ComplaintRefusal(complaint.Refusal).ForCommandLine())
			continue
		}
		cli.Printf(w, "listing %s: complaint %s\n", complaint.Listing, complaint.ID)
		if complaint.Receipt != "" {
			cli.Printf(w, "  receipt for the subject: %s\n", complaints.ReceiptText(complaint.Receipt))
		}
	}
}
