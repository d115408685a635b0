package list

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
)

func NewAttestCommand() *cobra.Command {
	return cli.NewCommandGroup("attest", "Record an identity check of a payer, or an inspection of a merchant",
		newAttestAddCommand())
}

// attestOptions holds the flags of `risknet attest add`. The identity and inspection fields hold a
// result: "passed" or "failed".
type attestOptions struct {
	identity, inspection string
	subjects             []string
	hours                int
	ledgerSize           uint64
	transaction          string
	amount               int64
	currency             string
	nextInspection, note string
	file, rejects        string
	table                *cli.TableFlags
	strict               bool
}

func newAttestAddCommand() *cobra.Command {
	var o attestOptions
	cmd := &cobra.Command{
		Use:   "add --identity RESULT|--inspection RESULT --subject KIND=VALUE …|--file FILE",
		Short: "Record the result of a payer's identity check, or of merchant inspections",
		Long: `Record the result of a payer's identity check (远程核身), or of a merchant inspection (数字化巡检).

Specify the payment that got the advice step_up (verify the payer) with --transaction-id, --amount
and --currency. Use --subject for the device and every identifier of the payer and the payee. A passed
identity check clears this payment up to this amount. For other payments on the device, it waives only
the payer's own listings, for up to 24 hours. Nodes of other institutions do not learn the result.

A passed identity check does not change advice that is stricter than step_up. A node can also advise
step_up again if a new listing appears, or if the node's data is out of date. If you record a failed
identity check, it cancels all earlier identity checks on that device.

The device is optional. Without a device, as at a terminal or in a store, the
identity check is valid only for this payment. Approving the payment ends its identity check.

A merchant that fails an inspection is put on the network's watch list. This listing expires 30 days
after the date given with --next. It ends earlier if you record a passed inspection. Other listings
of the merchant are not affected. Sending the same result twice changes nothing.

To record many inspections, use --file with a CSV, XLSX or NDJSON file. Its columns are "merchant",
"result", "next" (the day of the next inspection) and "note".`,
		Example: "  risknet attest add --identity passed --subject payer.phone=13800138000 --subject device=a8f5f167f44f4964 --subject payee.merchant=0102/8001 --transaction-id A-1 --amount 800 --currency CNY\n" +
			"  risknet attest add --identity passed --subject payer.card=6222021234567894 --subject payee.terminal=0102/T-1 --transaction-id P-1 --amount 5000 --currency CNY\n" +
			"  risknet attest add --inspection failed --subject merchant=0102/4711 --next DATE --note 'no shop at the address'\n" +
			"  risknet attest add --inspection passed --subject merchant=0102/4711\n" +
			"  risknet attest add --file inspections.csv",
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&o.identity, "identity", "", "`result` of an identity check: passed or failed")
	flags.StringArrayVar(&o.subjects, "subject", nil, "identifier of the payer, device, terminal or merchant, as `kind=value` or role.kind=value, such as payer.phone=…; may be repeated")
	flags.StringVar(&o.transaction, "transaction-id", "",
		"`id` of the payment that the identity check is for; after a failed check, this payment uses up no limit")
	flags.Int64Var(&o.amount, "amount", 0, "amount of the payment in minor units, such as 100 for 1 yuan")
	flags.StringVar(&o.currency, "currency", "", "currency of the payment as an ISO 4217 `code`, such as CNY")
	flags.IntVar(&o.hours, "hours", 24, "how many hours an identity check is valid, at most 24")
	flags.Uint64Var(&o.ledgerSize, "size", 0, "apply the identity check only to listings that existed at this ledger size; copy it from the \"size\" field of the decision that advised step_up (default: the current ledger size)")
	flags.StringVar(&o.inspection, "inspection", "", "`result` of an inspection: passed or failed")
	flags.StringVar(&o.nextInspection, "next", "",
		"`day` of the next inspection, such as 2027-01-15; required with --inspection failed")
	flags.StringVar(&o.note, "note", "", "findings of the inspection, which all institutions can read")
	flags.StringVar(&o.file, "file", "", "read inspections from a csv, xlsx or ndjson `file`; - is standard input")
	o.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	flags.StringVar(&o.rejects, "rejects", "", "write rejected lines to this `file` (default FILE.rejects.csv in the working directory)")
	flags.BoolVar(&o.strict, "strict", false,
		"reject an inspection if its note contains a personal number, such as a phone number, or exceeds 512 bytes (default: mask the number, and cut the note)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := o.validate(cmd); err != nil {
			return err
		}
		if o.identity != "" {
			return addIdentityCheck(cmd, &o)
		}
		return addInspections(cmd, &o)
	}
	return cmd
}

// validate rejects flag combinations in which a flag would have no effect.
func (o *attestOptions) validate(cmd *cobra.Command) error {
	modeCount := 0
	for _, text := range []string{o.identity, o.inspection, o.file} {
		if text != "" {
			modeCount++
		}
	}
	if modeCount != 1 {
		return cli.Usagef("identity: specify exactly one of --identity passed|failed, --inspection passed|failed or --file")
	}
	for _, mode := range []struct{ kind, value, flags string }{
		{"identity", o.identity, "subject hours size transaction-id amount currency"},
		{"inspection", o.inspection, "subject next note zone strict"},
		{"file", o.file, "column format sheet zone rejects strict"},
	} {
		for _, flag := range strings.Fields("subject hours size transaction-id amount currency next note column format sheet zone rejects strict") {
			if mode.value != "" && cmd.Flags().Changed(flag) && !slices.Contains(strings.Fields(mode.flags), flag) {
				return cli.Usagef("%s: cannot be used with --%s; remove this flag", flag, mode.kind)
			}
		}
	}
	return nil
}

// parsePassedOrFailed parses "passed" or "failed".
func parsePassedOrFailed(flag, result string) (passed bool, err error) {
	switch result {
	case "passed", "failed":
		return result == "passed", nil
	}
	return false, cli.Usagef("%s: %q is not a valid result; use passed or failed", flag, result)
}

type identityCheckJSON struct {
	Changed   bool   `json:"changed"`
	ExpiresAt string `json:"expires_at,omitempty"`
}

func addIdentityCheck(cmd *cobra.Command, o *attestOptions) error {
	passed, err := parsePassedOrFailed("identity", o.identity)
	if err != nil {
		return err
	}
	if o.hours < 1 || o.hours > 24 {
		return cli.Usagef("hours: must be 1 to 24, not %d; an identity check is valid for a day at most", o.hours)
	}
	query, err := o.buildQuery(passed)
	if err != nil {
		return err
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		answer, err := c.AddIdentityCheck(cmd.Context(), query, client.IdentityCheck{
			Passed: passed,
			Valid:  time.Duration(o.hours) * time.Hour,
			Size:   o.ledgerSize,
		})
		if err != nil {
			return err
		}
		out := identityCheckJSON{Changed: answer.Changed, ExpiresAt: cli.TimeText(answer.ExpiresAtMs)}
		return cli.Emit(cmd, out, func(w io.Writer) {
			switch {
			case passed:
				cli.Printf(w, "this payer needs no further identity check for this payment until %s\n",
					cli.LocalTime(answer.ExpiresAtMs))
			case answer.Changed:
				fmt.Fprintln(w, cli.Tr("the earlier identity check is no longer valid: this payer needs a new one"))
			case o.transaction != "":
				fmt.Fprintln(w, cli.Tr("recorded: if this payment was waiting for the identity check, it does not count toward any limit"))
			default:
				fmt.Fprintln(w, cli.Tr("nothing has changed: this payer had no valid identity check for this device or payment"))
			}
		})
	})
}

// buildQuery returns the subjects and the payment that an identity check applies to.
func (o *attestOptions) buildQuery(passed bool) (*client.Question, error) {
	if len(o.subjects) == 0 {
		return nil, cli.Usagef("subject: no subject was given; specify the payer and the device, such as --subject payer.phone=13800138000 --subject device=…")
	}
	if passed && o.transaction == "" {
		return nil, cli.Usagef("transaction-id: required for a passed identity check; add the id of the payment that got step_up")
	}
	query := &client.Question{}
	for _, text := range o.subjects {
		field, value, ok := strings.Cut(text, "=")
		if !ok || value == "" || !isSubjectField(field) {
			return nil, cli.Usagef("subject: %q is not KIND=VALUE; use a form such as payer.phone=13800138000", field)
		}
		if err := query.Set(field, value); err != nil {
			return nil, problem.Usage.Wrap(err)
		}
	}
	err := cmp.Or(query.Set("transaction_id", o.transaction),
		query.Set("amount", strconv.FormatInt(o.amount, 10)), query.Set("currency", o.currency))
	if err != nil {
		return nil, problem.Usage.Wrap(err)
	}
	return query, nil
}

// isSubjectField reports whether field has the form KIND or ROLE.KIND, such as "device" or
// "payer.phone".
func isSubjectField(field string) bool {
	role, kind, hasRole := strings.Cut(field, ".")
	if !hasRole {
		return shared.IsKind(field)
	}
	return shared.IsRole(role) && shared.IsKind(kind)
}

type inspectionsJSON struct {
	Read        int    `json:"read"`
	Listed      int    `json:"listed"`
	Changed     int    `json:"changed"`
	Unchanged   int    `json:"unchanged"` // includes passed inspections of unlisted merchants
	Ended       int    `json:"ended"`
	Rejected    int    `json:"rejected"`
	RejectsFile string `json:"rejects_file"`
	Size        uint64 `json:"size"` // ledger size after the import
	shared.ImportUndoJSON
}

// addInspections sends merchant inspection results to the network, for `risknet attest add`.
func addInspections(cmd *cobra.Command, o *attestOptions) error {
	rejects := &shared.RejectsFile{Path: o.rejects}
	if o.file != "" && o.rejects == "" {
		rejects.Path = defaultRejectsPath(o.file)
	}
	if err := verifyRejectsPath(cmd, []string{o.file}, rejects.Path); err != nil {
		return err
	}
	request := usecase.Inspections{Strict: o.strict}
	rowOptions, err := o.table.Options()
	if err != nil {
		return err
	}
	request.File.Options = rowOptions
	if o.file == "" {
		if request.Typed, err = o.inspectionFromFlags(); err != nil {
			return err
		}
	} else {
		file, err := cli.OpenSeekableUpTo(cmd, o.file, cli.MaxBytesInMemory) // each merchant's results are kept
		if err != nil {
			return err
		}
		defer file.Close()
		request.File.Open = func() (io.Reader, error) {
			_, err := file.Seek(0, io.SeekStart)
			return file, err
		}
	}
	plan, err := request.Plan()
	if err != nil {
		return err
	}
	var flagErr error // set if an inspection specified with flags is rejected
	watcher := usecase.ImportWatcher{Reject: func(reject client.Reject) error {
		flagErr = usecase.RejectError(reject)
		return nil
	}}
	if o.file != "" {
		cli.NoteTable(cmd, plan.Rows)
		watcher.Reject = rejects.Add
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		applied, err := plan.Apply(cmd.Context(), c, signer, watcher)
		result := applied.ImportResult
		shared.NoteWarnings(cmd, applied.Warnings)
		cli.NoteZone(cmd, c, plan.Rows.AssumedZone())
		if err := errors.Join(err, rejects.Close(), flagErr); err != nil {
			shared.PrintUndoCommand(cmd.ErrOrStderr(), result)
			return err
		}
		// A passed inspection counts in result.Ended. If it ended a listing, it also counts in result.Lifted.
		out := inspectionsJSON{
			Read:           result.Read,
			Listed:         result.Accepted,
			Changed:        result.Revised + result.Extended,
			Unchanged:      result.Unchanged + result.Ended - result.Lifted,
			Ended:          result.Lifted,
			Rejected:       result.Rejected,
			RejectsFile:    rejects.Name(),
			Size:           result.Size,
			ImportUndoJSON: shared.NewImportUndoJSON(result),
		}
		if err := cli.Emit(cmd, out, func(w io.Writer) {
			printInspections(w, &out, rejects)
			shared.PrintUndoCommand(w, result)
		}); err != nil {
			return err
		}
		return rejectedError(result, 0, rejects)
	})
}

func printInspections(w io.Writer, result *inspectionsJSON, rejects *shared.RejectsFile) {
	cli.Printf(w, "%s read: %s on the watch list now, %s changed, %s unchanged, %s ended, %s rejected\n",
		cli.FormatCount(result.Read), cli.FormatCount(result.Listed), cli.FormatCount(result.Changed),
		cli.FormatCount(result.Unchanged), cli.FormatCount(result.Ended), cli.FormatCount(result.Rejected))
	rejects.Print(w)
}

func (o *attestOptions) inspectionFromFlags() (none client.Inspection, err error) {
	passed, err := parsePassedOrFailed("inspection", o.inspection)
	switch {
	case err != nil:
		return none, err
	case len(o.subjects) != 1:
		return none, cli.Usagef("subject: specify exactly one merchant, such as --subject merchant=0102/4711, or use --file")
	case !passed && o.nextInspection == "":
		return none, cli.Usagef("next: a failed inspection requires the date of the next inspection, such as --next 2027-01-15")
	case passed && o.nextInspection != "":
		return none, cli.Usagef("next: this flag works only with a failed inspection, because passing an inspection ends the listing; omit --next")
	}
	field, value, ok := strings.Cut(o.subjects[0], "=")
	field = strings.TrimPrefix(field, "payee.")
	if !ok || value == "" || field != "merchant" {
		return none, cli.Usagef("subject: only merchants are inspected; use the form --subject merchant=0102/4711")
	}
	return client.Inspection{Merchant: value, Result: o.inspection, Next: o.nextInspection, Note: o.note}, nil
}
