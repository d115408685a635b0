package list

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type liftedListingsJSON struct {
	Lifted []string `json:"lifted"`
	Size   uint64   `json:"size"`            // ledger size after the change
	Ended  []string `json:"ended,omitempty"` // had ended before, or ended with a related listing
	Undo   string   `json:"undo,omitempty"`  // argument for `risknet list undo`

	Skipped []skippedRemovalJSON `json:"skipped,omitempty"`
}

// liftOptions holds the flags of `risknet list lift`, which ends listings before they expire.
type liftOptions struct {
	listings            *shared.ListingIDFlags
	table               *cli.TableFlags
	kind, reason, note  string
	keepRestOfCase, yes bool
}

func newListLiftCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "lift ID … | lift --kind KIND VALUE | lift --kind KIND --file FILE",
		Aliases: []string{"remove"},
		Short:   "Lift listings before they expire",
		Long: `Lifts listings before they expire. Pass the ids of the listings, or pass --kind and an identifier to
lift your own listings of that identifier. Identifiers that were reported together, on one line of a
file, form a case. Lifting one listing lifts its whole case, unless you add --alone.
If the identifier has other listings, its terminations stay in force.

With --kind, --file takes one identifier per line, or a table such as a notice of removal. If the
table has a status or a date of removal, only its removed rows count. The command skips subjects
that are under a complaint or on several of your lists, terminations, and listings that are newer
than the removal. It shows a preview, and needs a confirmation or --yes. With --yes, it refuses a
table with a column that could hold a verdict, such as a remark, until --column accounts for it.

When run interactively, the command asks for confirmation if it would lift more than 20 listings, if
your listings of the identifier come from several imports, or if your other listings would then no
longer stop payments.

If you lift a listing with the default reason, "withdrawn", you can restore it within 7 days: the
output shows the "risknet list undo" command to run. A listing that you lift with "--reason error"
cannot be restored, and the network rejects the same report from then on.
` + fmt.Sprintf(shared.ListingIDsHelp, "risknet list lift"),
		Example: "  risknet list lift 41.7 --reason error\n  risknet list lift --kind ip 203.0.113.9\n  risknet list lift --kind phone --alone 13800138000\n" +
			"  risknet list lift --kind merchant --file removals.csv\n" +
			"  risknet list find --reporter member-2 --code 12 --limit 5000 -o ndjson | risknet list lift -",
	}
	o := &liftOptions{listings: shared.AddListingFlags(cmd)}
	kind := cli.KindFlag(cmd, "treat the argument as an identifier of this kind, instead of a listing id")
	o.table = cli.AddTableFlags(cmd, cli.ListFormatsHelp)
	o.table.DefaultFormat = client.FormatValues
	o.table.AddCodeFlag(cmd)
	cmd.Flags().StringVar(&o.reason, "reason", "withdrawn",
		"why the listing is lifted: \"error\" if it was wrong, otherwise \"withdrawn\"")
	cmd.Flags().StringVar(&o.note, "note", "", "explanation, as free text")
	cmd.Flags().BoolVar(&o.keepRestOfCase, "alone", false,
		"lift only the selected listings, and keep the other listings of the same case")
	cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.kind = *kind
		return o.run(cmd, args)
	}
	return cmd
}

func (o *liftOptions) readRequest(cmd *cobra.Command, args []string) (request usecase.Lift, err error) {
	request = usecase.Lift{Alone: o.keepRestOfCase, Note: o.note, IsAttended: isAttended(o.yes)}
	if request.Reason, err = risk.ParseLiftReason(o.reason); err != nil {
		return request, problem.Usage.Wrap(err)
	}
	if err := request.Validate(); err != nil {
		return request, err
	}
	switch {
	case o.kind == "":
		request.IDs, err = o.listings.Read(cmd, args)
		return request, err
	case len(args) == 0 && o.listings.File != "":
		request.File, err = o.readRemovalFile(cmd)
	case len(args) != 1 || o.listings.File != "":
		err = cli.Usagef("kind: --kind requires exactly one identifier; to lift several, put them in a file and pass it with --file")
	default:
		request.Identifier = args[0]
	}
	if err == nil {
		request.Kind, err = cli.ParseKind(o.kind)
	}
	return request, err
}

func (o *liftOptions) run(cmd *cobra.Command, args []string) error {
	request, err := o.readRequest(cmd, args)
	if err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		if request.Identifier != "" {
			defer noteOwnEntries(cmd, c, request.Kind, request.Identifier, nil)
		}
		plan, err := request.Plan(cmd.Context(), c)
		if err != nil {
			return err
		}
		defer noteRemainingEntries(cmd, c, plan.Removed)
		if err := shared.NoteAndConfirmSilence(cmd, o.yes, plan.Warnings); err != nil {
			return err
		}
		if err := o.confirm(cmd, plan); err != nil {
			return err
		}
		result, err := trackListingChange(cmd, "lift", plan.IDs, func(progress func(int)) (*client.ListingOutcomes, error) {
			return plan.Apply(cmd.Context(), signer, progress)
		})
		if err != nil {
			return err
		}
		return emitLift(cmd, plan, result)
	})
}

func emitLift(cmd *cobra.Command, plan *usecase.LiftPlan, result changedListings) error {
	out := liftedListingsJSON{Lifted: result.changed, Size: result.LedgerSize, Ended: result.ended}
	for _, s := range plan.Skipped {
		out.Skipped = append(out.Skipped, skippedRemovalJSON{s.Line, s.Subject, s.Reason.String(), s.Listings})
	}
	if len(out.Lifted) == 0 {
		return cli.Emit(cmd, out, func(io.Writer) {})
	}
	shared.NoteWarnings(cmd, plan.Afterwards)
	if plan.CanUndo {
		out.Undo = fmt.Sprintf("%d-%d", result.FirstLeaf, result.LedgerSize)
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.Printf(w, "{ids}lifted %s\n", abbreviateIDList(out.Lifted))
		if plan.CanUndo {
			cli.Printf(w, "to undo this: %s\n", client.UndoCommand(result.FirstLeaf, result.LedgerSize))
		}
	})
}

// confirm asks only a person at a terminal, unless the listings were selected by a file of identifiers.
func (o *liftOptions) confirm(cmd *cobra.Command, plan *usecase.LiftPlan) error {
	if o.kind != "" && o.listings.File != "" {
		return o.confirmRemovals(cmd, plan)
	}
	if o.yes || !plan.NeedsConfirmation || !cli.IsTerminal(os.Stdin) || !cli.IsTerminal(os.Stderr) {
		return nil
	}
	if w := cmd.ErrOrStderr(); len(plan.Listings) > 0 {
		printListingsToLift(w, plan.Listings)
	} else {
		fmt.Fprintln(w, abbreviateIDList(listingIDTexts(plan.IDs)))
	}
	return askToLift(cmd, false, plan)
}

func askToLift(cmd *cobra.Command, yes bool, plan *usecase.LiftPlan) error {
	count := cli.FormatCount(len(plan.IDs))
	if plan.Reason == risk.LiftWrongReport {
		return cli.Confirm(cmd, yes, "Lift all %s as reported in error? This cannot be undone.", count)
	}
	return cli.Confirm(cmd, yes, "Lift all %s?", count)
}

func listingIDTexts(ids []risk.ListingID) (texts []string) {
	for _, id := range ids {
		texts = append(texts, id.String())
	}
	return texts
}

// printListingsToLift prints each listing with its date and source list, oldest first. The ledger does not
// store the names of an institution's lists, so printListingsToLift numbers the lists instead.
func printListingsToLift(w io.Writer, listings []*apiv1.Listing) {
	oldestFirst := func(a, b *apiv1.Listing) int { return int(a.ReportedAtMs - b.ReportedAtMs) }
	listings = slices.SortedFunc(slices.Values(listings), oldestFirst)
	var sources []string
	for _, l := range listings {
		source := l.Origin + ":" + l.OriginRef
		index := slices.Index(sources, source)
		if index < 0 {
			index = len(sources)
			sources = append(sources, source)
		}
		name := cli.Tr("list %d", index+1)
		if l.Origin != risk.OriginOwn.String() {
			name = source
		}
		cli.Printf(w, "%s, reported %s, from %s%s\n", l.Id,
			time.UnixMilli(l.ReportedAtMs).Format("2006-01-02 15:04"), name, listingCodeText(l))
	}
	if newest := listings[len(listings)-1]; len(listings) > 1 {
		cli.Printf(w, "to lift only the newest: %s\n", "risknet list lift "+newest.Id)
	}
}

// listingCodeText formats a listing's code and its name, such as " (code 12 Merchant fraud)".
func listingCodeText(l *apiv1.Listing) string {
	return strings.TrimRight(codesText(map[uint16]int{uint16(l.Code): 1}), " ")
}
