package shared

import (
	"errors"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// ReportFlags are the fields of a listing that can be set for a whole import.
var ReportFlags = []struct{ Name, Value, Usage string }{
	{"code-table", "", cli.CodeTableHelp},
	{"code", "99", "risk type, as a number or a name from \"risknet codes\"; applies to any kind of identifier"},
	{"level", "2", "severity of the risk: 1 (most severe), 2 or 3"},
	{"list", "black", "list to put the identifiers on: black, hint or watch"},
	{
		"expires",
		"720h",
		"when the listings expire: after a duration such as 30d, at a given time, or at the end of a day such as 2026-12-31",
	},
	{
		"advice",
		"",
		"action that you recommend: allow, observe, step_up, limit, delay_settlement, hold_funds or deny (default: observe for the watch list, step_up for the hint list and for level 3 of the black list, otherwise deny)",
	},
	{
		"origin",
		"own",
		"where the information comes from: own or own:NAME (your own cases), authority:NAME, or copy:NAME (somebody else's list); for un-xml and ofac-sdn, the default is the authority that publishes the list",
	},
	{"tier", "2", "strength of the evidence: 0 suspicion, 1 probable, 2 established by an inquiry, 3 judged or confessed"},
	{"role", "suspect", "role of the listed party in the case: suspect, victim or linked"},
	{"category", "", "category of the risk, as short free text"},
	{
		"purposes",
		"all",
		"purposes for which others may use the listings: all, or any of onboarding, transaction_screening, aml and investigation, joined with +",
	},
	{
		"phases",
		"",
		"use the listings only in checks before (pre), during (in) or after (post) a payment; join several with +, such as pre+in (default: all phases)",
	},
	{"legal-basis", "", "legal basis for the report, as free text"},
	{"channel", "", "how you learned of the risk, as a source channel from \"risknet codes\""},
	{"reference", "", "case or reference number, such as a case number assigned by an authority"},
	{"handling", "0", "action that your institution took, as the number of a handling result from \"risknet codes\""},
	{"occurred-from", "", "when the reported incident began"},
	{"occurred-to", "", "when the reported incident ended"},
	{"found", "", "when the reported incident was discovered"},
	{"effective", "", "when the listing comes into force"},
	{"review", "", "when the listing is due for review (default: halfway to its expiry)"},
	{"source-date", "", "date of the source data (default: the day of the import)"},
	{"note", "", "note in English, which every member can read"},
	{"note-zh", "", "note in Chinese, which every member can read"},
	{"exit-how", "", "how the listed party can appeal"},
	{"exit-papers", "", "documents that the listed party needs for an appeal"},
	{"exit-whom", "", "whom the listed party should contact to appeal"},
	{"exit-days", "7", "number of days within which an appeal is answered"},
}

// ImportMode says how reports are sent to the network.
type ImportMode struct {
	Source    string
	OwnAdvice string
	Format    client.Format // format used to read the file
	DryRun    bool
	Yes       bool
	Sync      bool
}

// PrepareImport connects to the node. At a terminal it first asks for confirmation.
func PrepareImport(cmd *cobra.Command, o ImportMode, path string, im *client.Importer) (*client.Client, error) {
	if cli.WritesDraft(cmd) && (o.Sync || o.OwnAdvice != "") {
		return nil, cli.Usagef("draft: --draft cannot be used with --sync or --here, which depend on the results of the reports; omit --sync and --here")
	}
	if path != "-" && !o.DryRun && cli.IsTerminal(os.Stdin) && cli.IsTerminal(os.Stderr) {
		err := cli.Confirm(cmd, o.Yes, "Add the identifiers in %s to the network's shared %s list?",
			path, cli.GlossedLists.Text(im.Template.Item.List.String()))
		if err != nil {
			return nil, err
		}
	}
	c, signer, err := cli.DialWithSigner(cmd)
	if err != nil {
		return nil, err
	}
	if o.Format != client.FormatCSV && o.Format != client.FormatNDJSON { // in CSV and NDJSON, each row may have its own code and expiry
		if err := capExpiryAtNetworkLimit(cmd, c, &im.Template); err != nil {
			c.Close()
			return nil, err
		}
	}
	if err := verifySeparateListsSupported(cmd, c, o, im.Template.Item.Origin); err != nil {
		c.Close()
		return nil, err
	}
	im.Source = o.SourceOf(path)
	im.KeepsUnnamed = path == "-" && o.Source != "" // the unnamed listings may be those of other pipes
	if !o.DryRun {
		im.To = signer
	}
	if err := c.PrepareImport(cmd.Context(), im, signer.Reporter); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// SourceOf returns the name of the list, or "" if it has none.
func (o *ImportMode) SourceOf(path string) string {
	if o.Source == "" && path != "-" {
		return client.SourceOf(path)
	}
	return o.Source
}

// capExpiryAtNetworkLimit shortens the default expiry to the network's maximum listing lifetime. If the user set
// --expires beyond that limit, it returns a usage error instead.
func capExpiryAtNetworkLimit(cmd *cobra.Command, c *client.Client, template *client.Report) error {
	err := c.FitLife(cmd.Context(), template, cmd.Flags().Changed("expires"))
	if lifeErr, ok := errors.AsType[*client.LifetimeError](err); ok {
		return cli.Usagef("expires: a listing with code %d can last at most %d days in this network; use --expires %dd or less",
			lifeErr.Code, lifeErr.Days, lifeErr.Days)
	}
	return err
}

func ReportTemplate(cmd *cobra.Command, kindName string) (client.Report, error) {
	var kind risk.Kind
	name, _ := cmd.Flags().GetString("format")
	format := client.Format(name)
	if isSet := cmd.Flags().Changed("format"); isSet && IsOnePerLine(format) || kindName != "" {
		var err error
		if kind, err = cli.ParseKind(kindName); err != nil {
			return client.Report{}, err
		}
	}
	template := client.NewReport(kind, wallclock.Now())
	var err error
	if template.CodeTable, err = cli.ReadCodeTableFlag(cmd); err != nil {
		return template, err
	}
	for _, f := range ReportFlags {
		value, _ := cmd.Flags().GetString(f.Name)
		if f.Name == "code-table" || !cmd.Flags().Changed(f.Name) && (f.Name == "code" || f.Name == "role") {
			continue // code-table was set above; skip the defaults, since a risk type can imply the victim role
		}
		if f.Name == "origin" && !cmd.Flags().Changed(f.Name) {
			value = client.OriginOf(format)
		}
		err := template.Set(strings.ReplaceAll(f.Name, "-", "_"), cli.ResolveReportTime(f.Name, value, wallclock.Now()))
		if err != nil {
			return client.Report{}, problem.Usage.Wrap(err)
		}
	}
	return template, cli.ChooseCodeTable(cmd, &template)
}

// IsOnePerLine reports whether the format has one identifier per line. Such formats require --kind.
func IsOnePerLine(format client.Format) bool {
	return format == client.FormatValues || format == client.FormatIPsum
}

type ImportJSON struct {
	Read        int     `json:"read"`
	Accepted    int     `json:"accepted"`
	Unchanged   int     `json:"unchanged"`
	Revised     int     `json:"revised"`
	Extended    int     `json:"extended"`
	Suspended   int     `json:"suspended,omitempty"` // listings that remain suspended by the hub
	Rejected    int     `json:"rejected"`
	RejectsFile string  `json:"rejects_file"`
	Seconds     float64 `json:"seconds"`
	Size        uint64  `json:"size"`
	Ended       int     `json:"ended"`
	Lifted      int     `json:"lifted"`
	Here        int     `json:"here,omitempty"`   // own exceptions set by --here
	Moved       int     `json:"moved,omitempty"`  // listings replaced because their token changed
	Masked      int     `json:"masked,omitempty"` // records in which a personal number was masked

	LeftOut map[string]int         `json:"left_out,omitempty"` // skipped records of a published list, by reason
	Paid    *PaymentComparisonJSON `json:"paid,omitempty"`     // comparison of the list with earlier payments
	ImportUndoJSON
}

func NewImportJSON(r client.ImportResult, rejects *RejectsFile, duration time.Duration) ImportJSON {
	return ImportJSON{
		ImportUndoJSON: NewImportUndoJSON(r),
		Read:           r.Read,
		Accepted:       r.Accepted,
		Unchanged:      r.Unchanged,
		Revised:        r.Revised,
		Extended:       r.Extended,
		Suspended:      r.Suspended,
		Rejected:       r.Rejected,
		RejectsFile:    rejects.Name(),
		Seconds:        duration.Seconds(),
		Size:           r.Size,
		Ended:          r.Ended,
		Lifted:         r.Lifted,
		Moved:          r.Moved,
		Here:           r.Own,
		Masked:         r.Masked,
	}
}

func PrintImport(w io.Writer, r client.ImportResult, rejects *RejectsFile, dry bool) {
	counts := []any{
		cli.FormatCount(r.Read),
		cli.FormatCount(r.Accepted),
		cli.FormatCount(r.Unchanged),
		cli.FormatCount(r.Revised),
		cli.FormatCount(r.Extended),
		cli.FormatCount(r.Rejected),
	}
	if dry {
		cli.Printf(w, "%s read: %s would be accepted, %s unchanged, %s revised, %s extended, %s rejected\n", counts...)
	} else {
		cli.Printf(w, "%s read: %s accepted, %s unchanged, %s revised, %s extended, %s rejected\n", counts...)
	}
	switch lifted := i18n.Count(r.Lifted, "standing listing"); {
	case r.Ended+r.Lifted == 0:
	case dry:
		cli.Printf(w, "%s had ended at the source; %s would be lifted\n", cli.FormatCount(r.Ended), lifted)
	default:
		cli.Printf(w, "%s had ended at the source; %s lifted\n", cli.FormatCount(r.Ended), lifted)
	}
	if r.Own > 0 {
		cli.Printf(w, "your nodes keep %s for as long as the listings are in force; the first one ends at %s\n",
			i18n.Count(r.Own, "exception"), cli.LocalTime(r.OwnEndsAt))
	}
	if r.Masked > 0 {
		cli.Printf(w, "personal numbers masked in the notes of %s, because every member can read the notes\n",
			i18n.Count(r.Masked, "record"))
	}
	if r.Moved > 0 {
		cli.Printf(w, "ended %s under the old token key; the identifiers were reported again with the new key\n",
			i18n.Count(r.Moved, "listing"))
	}
	rejects.Print(w)
	if r.Size > 0 {
		cli.Printf(w, "done (ledger size %d)\n", r.Size)
	}
	PrintUndoCommand(w, r)
}

// RejectedRecordError is the error for a rejected record that is not written to a rejects file.
type RejectedRecordError client.Reject

func (e RejectedRecordError) Error() string { return e.Reason }

// Chinese returns the reason in Chinese, or "" if there is no translation.
func (e RejectedRecordError) Chinese() string { return e.InChinese }

// firstProtocolWithSources is the first protocol version in which an institution can report the
// same identifier and risk code in several of its lists.
const firstProtocolWithSources = 3

// verifySeparateListsSupported checks that the network's protocol can keep this list apart from the institution's
// other lists. If the protocol is too old and the user has named the list, it returns an error,
// because the network would refuse every line. For a public list, it only warns that a later import
// may replace the listings.
func verifySeparateListsSupported(cmd *cobra.Command, c *client.Client, o ImportMode, origin risk.Origin) error {
	hasName := origin.Kind == risk.OriginOwn && !origin.Ref.IsZero()
	if o.Source != "" && (hasName || origin.Kind != risk.OriginOwn) {
		return cli.Usagef("source: --source is for lists of your own cases, and --origin is for other lists; use only one of these flags")
	}
	hasName = hasName || o.Source != ""
	if !hasName && (o.Format.Source() == "" || cmd.Flags().Changed("code")) {
		return nil
	}
	network, err := c.Network(cmd.Context())
	if err != nil || network.Protocol >= firstProtocolWithSources {
		return err
	}
	if o.Source == client.SingleReportsSource {
		return cli.RequireProtocol(cmd, c, firstProtocolWithSources, "use risknet list import")
	}
	if hasName {
		return cli.Usagef("origin: the network uses protocol %d, but naming your own lists requires protocol %d; use --origin own without a name, or ask the hub to raise the protocol with risknet cluster protocol",
			network.Protocol, firstProtocolWithSources)
	}
	cli.Note(cmd, "the network uses protocol %d: if two lists contain the same subject with the same code, the later import replaces the earlier listing; give each list its own code (--code) until the hub raises the protocol to %d",
		network.Protocol, firstProtocolWithSources)
	return nil
}

// PaymentComparisonJSON is the JSON form of a paymentComparison.
type PaymentComparisonJSON struct {
	Subjects uint64 `json:"subjects"` // size of the list
	Paid     uint64 `json:"paid"`
	Since    string `json:"since"`
	Unusual  bool   `json:"unusual"`         // unusually many subjects received payments
	Entry    string `json:"entry,omitempty"` // id of the inbox entry
}

// ImportUndoJSON has the ledger range of an import, under the key of the command that works.
type ImportUndoJSON struct {
	Undo         string `json:"undo,omitempty"`           // argument for `risknet list undo`
	UndoAsErrors string `json:"undo_as_errors,omitempty"` // the same, if it needs --as-errors
}

func NewImportUndoJSON(result client.ImportResult) ImportUndoJSON {
	switch {
	case result.UndoCommand() == "":
		return ImportUndoJSON{}
	case result.LacksUndo:
		return ImportUndoJSON{UndoAsErrors: result.LedgerRange()}
	}
	return ImportUndoJSON{Undo: result.LedgerRange()}
}

// PrintUndoCommand prints the command that undoes an import, as far as the protocol allows.
func PrintUndoCommand(w io.Writer, result client.ImportResult) {
	command := result.UndoCommand()
	switch {
	case !result.CanUndo:
	case !result.LacksUndo:
		cli.Printf(w, "to take this back: %s\n", command)
	case command == "":
		cli.Printf(w, "this cannot be undone, because the network's protocol is below %d; to correct it, import the right data\n", client.UndoProtocol)
	default:
		cli.Printf(w, "this cannot be undone, because the network's protocol is below %d; to end only the new listings, each as a false report: %s\n",
			client.UndoProtocol, command)
	}
}
