package complaint

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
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
	warnedInstitutions              []string // institutions already reported as having no key
	printedAuditorNote              bool
}

func newComplaintOpenCommand() *cobra.Command {
	o := &complaintOpenOptions{}
	cmd := &cobra.Command{
		Use:   "open --decision ID --ground GROUND",
		Short: "Object to the listings that stopped a payment",
		Long: `File a complaint about each listing that stopped a payment. Set --decision to the decision_id that
the check returned. Run the command at the institution that checked the payment, because only its
nodes store the check's answer.

By default, your node encrypts the complaints and sends them to the hub. The hub opens them in its
own name, so that no other institution learns who objected. With --request, the command writes the
complaints to a file instead, and you give that file to the hub. With --own, you open them without
the hub, under your institution's reporting id. You can have up to ` +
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
		"`id` of the answer that stopped the payment, as printed by \"risknet check\" or \"risknet decision list\"")
	flags.StringSliceVar(&o.listings, "listing", nil, "`id` of a listing to object to, instead of --decision; may be repeated")
	flags.StringVar(&o.ground, "ground", "", "reason for the complaint, one of the values listed above (required)")
	flags.StringVar(&o.note, "note", "",
		"statement of the listed person or merchant; readable by you, the hub, the auditor and the listing's reporter")
	flags.StringArrayVar(&o.papers, "paper", nil,
		"a `file` with evidence; only the file's name and hash are sent, not its contents")
	flags.BoolVar(&o.isOwn, "own", false, "open the complaints under your own reporting id, instead of through the hub")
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
		if o.request != "" {
			if len(ids) > maxComplaintsPerBatch {
				return cli.Usagef("request: a file can contain at most %d complaints; specify fewer listings, or omit --request",
					maxComplaintsPerBatch)
			}
			complaints, err := o.newComplaints(cmd, c, ground, ids)
			out := openedComplaintsJSON{Complaints: complaintRows(complaints)}
			if err != nil || len(client.AcceptableComplaints(complaints)) == 0 {
				return errors.Join(err, out.refusalError())
			}
			return o.writeRequest(cmd, c, signer, client.AcceptableComplaints(complaints), out)
		}
		return o.openComplaints(cmd, c, signer, ground, ids)
	})
}

// maxComplaintsPerBatch is how many complaints of maximum length fit in one command or request. The
// factor 3/4 accounts for base64 encoding.
const maxComplaintsPerBatch = client.MaxComplaintRequestBytes * 3 / 4 / (risk.MaxSealedTextBytes + 256)

// openComplaints sends the complaints in batches. After an error, it still prints the receipts of
// earlier batches.
func (o *complaintOpenOptions) openComplaints(
	cmd *cobra.Command, c *client.Client, signer *client.Author, ground risk.Ground, ids []risk.ListingID,
) error {
	if len(ids) > 1 {
		if _, err := c.LookupReporters(cmd.Context(), ids...); err != nil && !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	result := openedComplaintsJSON{}
	var sendErr error
	for batch := range slices.Chunk(ids, maxComplaintsPerBatch) {
		node := ""
		size := uint64(0)
		complaints, err := o.newComplaints(cmd, c, ground, batch)
		if err == nil {
			node, size, err = client.FileComplaints(cmd.Context(), c, signer, complaints, o.isOwn)
		}
		sendErr = err
		if err != nil {
			break
		}
		result.Complaints = append(result.Complaints, complaintRows(complaints)...)
		result.Passed = cmp.Or(node, result.Passed)
		result.Size = max(size, result.Size)
	}
	if sendErr != nil && len(result.Complaints) == 0 {
		return sendErr
	}
	if sendErr == nil && result.Passed == "" && result.Size == 0 {
		return result.refusalError()
	}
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
	return client.DisclosableListings(d)
}

// newComplaints creates the complaints, and encrypts their texts for the institutions that may read
// them. It does not check whether the network will accept the complaints.
func (o *complaintOpenOptions) newComplaints(
	cmd *cobra.Command, c *client.Client, ground risk.Ground, ids []risk.ListingID,
) ([]client.Objection, error) {
	papers, err := hashDocuments(cmd, c, o.papers)
	if err != nil {
		return nil, err
	}
	sealer, err := client.NewSealer(cmd.Context(), c, ids...)
	if err != nil {
		return nil, err
	}
	if !o.printedAuditorNote {
		o.printedAuditorNote = true
		warnAuditorsCanRead(cmd, sealer, client.ComplaintContent{Text: o.note, Papers: papers})
	}
	var keyless []string
	content := client.ComplaintContent{Text: o.note, Papers: papers}
	complaints, err := sealer.PrepareComplaints(ids, ground, content, func(reporter string) {
		if !slices.Contains(o.warnedInstitutions, reporter) {
			o.warnedInstitutions = append(o.warnedInstitutions, reporter)
			keyless = append(keyless, reporter)
		}
	})
	if err == nil { // after an error, there is no text to warn about
		warnAboutMissingKeys(cmd, sealer, keyless)
	}
	return complaints, err
}

// complaintRows converts complaints to output rows. Unsent complaints have no id.
func complaintRows(complaints []client.Objection) (out []openedComplaint) {
	for _, complaint := range complaints {
		row := openedComplaint{Receipt: complaint.Receipt, Listing: complaint.Listing.String(), Refusal: complaint.Refusal}
		if !complaint.Complaint.IsZero() {
			row.ID = complaint.Complaint.String()
		}
		out = append(out, row)
	}
	return out
}

// hashDocuments returns the name and hash of each supporting document. The files themselves are not
// sent.
func hashDocuments(cmd *cobra.Command, c *client.Client, files []string) (papers []client.DocumentInfo, err error) {
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			return nil, fmt.Errorf("paper: %w", err)
		}
		if info, err := f.Stat(); err == nil && info.Size() == 0 {
			cli.Note(cmd, "document %s is empty; check that it is the right file", filepath.Base(file))
		}
		paper, err := client.NewDocumentInfo(filepath.Base(file), f, c.Profile().Institution)
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		papers = append(papers, paper)
	}
	return papers, nil
}

// warnAuditorsCanRead warns the user that auditors can read the text.
func warnAuditorsCanRead(cmd *cobra.Command, sealer *client.Sealer, content client.ComplaintContent) {
	if len(sealer.Auditors) > 0 && (content.Text != "" || len(content.Papers) > 0) {
		cli.Note(cmd, "the auditor (%s) can also read the text", strings.Join(sealer.Auditors, ", "))
	}
}

// warnAboutMissingKeys prints a warning about each institution in keyless. These institutions have no
// encryption (sealing) key, so they cannot read complaint texts.
func warnAboutMissingKeys(cmd *cobra.Command, sealer *client.Sealer, keyless []string) {
	for _, institution := range keyless {
		switch {
		case institution == sealer.Own:
			cli.Note(cmd, "you have no sealing key, so you will not be able to read this text later; see risknet key seal")
		case institution == sealer.Hub:
			cli.Note(cmd, "the hub has no sealing key, so it cannot read the text")
		case sealer.HasKey(sealer.Hub):
			cli.Note(cmd, "institution %s has no sealing key, so it has to ask the hub for the text", institution)
		default:
			cli.Note(cmd, "institution %s has no sealing key, so it cannot read the text", institution)
		}
	}
}

// writeRequest saves the complaints to a file for the user to hand to the hub, as an alternative to
// sending them through nodes.
func (o *complaintOpenOptions) writeRequest(
	cmd *cobra.Command, c *client.Client, signer *client.Author, complaints []client.PreparedComplaint, out openedComplaintsJSON,
) error {
	text, err := json.MarshalIndent(client.NewComplaintRequest(signer.Network, c.Profile().Reporter, complaints), "", "  ")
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
		cli.Printf(w, "give %s to the hub, which opens the complaints with: risknet complaint take %s\n", o.request, o.request)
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
			firstRefused.Listing, explainComplaintRefusal(firstRefused.Refusal))
	}
	return problem.Errorf("failed to open %s of %s; first failure: listing %s: %s",
		cli.FormatCount(refusedCount), i18n.Count(len(j.Complaints), "complaint"),
		firstRefused.Listing, explainComplaintRefusal(firstRefused.Refusal))
}

func (j openedComplaintsJSON) print(w io.Writer) {
	for _, complaint := range j.Complaints {
		if complaint.Refusal != "" {
			cli.Printf(w, "listing %s: not opened: %s\n", complaint.Listing, explainComplaintRefusal(complaint.Refusal))
			continue
		}
		cli.Printf(w, "listing %s: complaint %s\n", complaint.Listing, complaint.ID)
		if complaint.Receipt != "" {
			cli.Printf(w, "  receipt for the subject: %s\n", client.ReceiptText(complaint.Receipt))
		}
	}
}

// explainComplaintRefusal explains why the network refused a complaint.
func explainComplaintRefusal(name string) i18n.Text {
	switch name {
	case risk.AlreadyExists.String():
		return i18n.Textf("a complaint about this listing is already open; see risknet complaint list --listing")
	case risk.TooMany.String():
		return i18n.Textf("either too many of your complaints are open, or the last complaint about this listing ended less than 90 days ago and nothing new was reported")
	case risk.Ended.String():
		return i18n.Textf("it has already ended")
	case risk.NotPermitted.String():
		return i18n.Textf("the listing is either your own (lift it instead) or an authority's (only the authority can change it)")
	case risk.NotFound.String():
		return i18n.Textf("not found in the network")
	case risk.BadField.String():
		return i18n.Textf("the complaint's state does not allow this action; see risknet complaint show")
	case risk.NeedsCosigner.String():
		return i18n.Textf("the complaint is about one of the hub's own listings, so an auditor must also sign")
	default:
		return i18n.Pair(name, client.RefusalInChinese(name))
	}
}
