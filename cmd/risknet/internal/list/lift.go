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
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

type liftedListingsJSON struct {
	Lifted []string `json:"lifted"`
	Size   uint64   `json:"size"`            // ledger size after the change
	Ended  []string `json:"ended,omitempty"` // had ended before, or ended with a related listing
	Undo   string   `json:"undo,omitempty"`  // argument for `risknet list undo`
}

// liftOptions holds the flags of `risknet list lift`, which ends listings before they expire.
type liftOptions struct {
	listings            *shared.ListingIDFlags
	kind, reason, note  string
	keepRestOfCase, yes bool
}

func newListLiftCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "lift ID … | lift --kind KIND VALUE",
		Aliases: []string{"remove"},
		Short:   "End listings before they expire",
		Long: `Ends (lifts) listings before they expire. Pass the ids of the listings, or pass --kind and an
identifier to end your own listings of that identifier. Identifiers that were reported together,
on one line of a file, form a case. Ending one listing ends its whole case, unless you add --alone.

At a terminal, the command asks for confirmation in two situations: when it would end more than 20
listings, and when your listings of the identifier come from several imports.

If you end a listing with the default reason, "withdrawn", you can restore it within 7 days: the
output shows the "risknet list undo" command to run. A listing that you end with "--reason error"
cannot be restored, and the network refuses the same report from then on.
` + fmt.Sprintf(shared.ListingIDsHelp, "risknet list lift"),
		Example: "  risknet list lift 41.7 --reason error\n  risknet list lift --kind ip 203.0.113.9\n  risknet list lift --kind phone --alone 13800138000\n" +
			"  risknet list find --reporter member-2 --code 12 --limit 5000 -o ndjson | risknet list lift -",
	}
	o := &liftOptions{listings: shared.AddListingFlags(cmd)}
	kind := cli.KindFlag(cmd, "treat the argument as an identifier of this kind, instead of a listing id")
	cmd.Flags().StringVar(&o.reason, "reason", "withdrawn",
		"why the listing ends: \"error\" if it was wrong, otherwise \"withdrawn\"")
	cmd.Flags().StringVar(&o.note, "note", "", "explanation, as free text")
	cmd.Flags().BoolVar(&o.keepRestOfCase, "alone", false,
		"end only the selected listings, and keep the other listings of the same case")
	cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.kind = *kind
		return o.run(cmd, args)
	}
	return cmd
}

func (o *liftOptions) run(cmd *cobra.Command, args []string) error {
	reason, err := risk.ParseLiftReason(o.reason)
	if err != nil {
		return problem.Usage.Wrap(err)
	}
	if o.keepRestOfCase {
		if reason == risk.LiftWrongReport {
			return cli.Usagef("alone: --reason error always applies to the whole case; leave out --alone or --reason error")
		}
		reason = risk.LiftKeepingCase
	}
	var ids []risk.ListingID
	if o.kind == "" {
		if ids, err = o.listings.Read(cmd, args); err != nil {
			return err
		}
	} else if len(args) != 1 || o.listings.File != "" {
		return cli.Usagef("kind: --kind requires exactly one identifier; to lift several listings, pass their ids instead")
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		var listings []*apiv1.Listing
		if o.kind != "" {
			if listings, ids, err = findOwnListings(cmd, c, o.kind, args[0], signer.Reporter.String()); err != nil {
				return err
			}
		}
		if err := o.confirmLift(cmd, listings, ids, reason); err != nil {
			return err
		}
		bulkLift := &bulkListingChange{cmd, c, "lift", func(batch ...risk.ListingID) (*apiv1.Receipt, error) {
			return client.Lift(cmd.Context(), signer, reason, o.note, batch...)
		}}
		result, err := bulkLift.run(ids, true)
		if err != nil {
			return err
		}
		out := liftedListingsJSON{Lifted: result.changed, Size: result.LedgerSize, Ended: result.ended}
		if reason != risk.LiftWrongReport && len(out.Lifted) > 0 {
			out.Undo = o.undoArgument(cmd, c, result.ListingOutcomes)
			if reason == risk.LiftWithdrawn {
				cli.Note(cmd, "if the subject is still in a list that you import, the next import will report it again; remove the subject from that list too")
			}
		}
		return cli.Emit(cmd, out, func(w io.Writer) {
			if len(out.Lifted) > 0 {
				cli.Printf(w, "{ids}lifted %s\n", abbreviateIDList(out.Lifted))
			}
			if out.Undo != "" {
				cli.Printf(w, "to take this back: %s\n", client.UndoCommand(result.FirstLeaf, result.LedgerSize))
			}
		})
	})
}

// undoArgument returns the argument for `risknet list undo` that restores the listings. It returns
// "" if the network's protocol lacks undo. It also returns "" if the hub (the network's
// administrator) lifted listings by id, because those listings may belong to another institution.
func (o *liftOptions) undoArgument(cmd *cobra.Command, c *client.Client, result *client.ListingOutcomes) string {
	if o.kind == "" && c.Profile().Role() == "hub" {
		return ""
	}
	if network, err := c.Network(cmd.Context()); err != nil || network.Protocol < client.UndoProtocol {
		return ""
	}
	return fmt.Sprintf("%d-%d", result.FirstLeaf, result.LedgerSize)
}

// findOwnListings returns reporter's current listings for an identifier.
func findOwnListings(
	cmd *cobra.Command, c *client.Client, kindName, identifier, reporter string,
) (ownListings []*apiv1.Listing, ids []risk.ListingID, err error) {
	kind, err := cli.ParseKind(kindName)
	if err != nil {
		return nil, nil, err
	}
	listings, err := c.Listings(cmd.Context(), kind, identifier, 0)
	if err != nil {
		return nil, nil, err
	}
	for _, l := range listings {
		if l.Reporter != reporter || l.EndedAtMs != 0 || l.ExpiresAtMs <= wallclock.Now().UnixMilli() {
			continue
		}
		id, err := risk.ParseItemID(l.Id)
		if err != nil {
			return nil, nil, err
		}
		if alone, _ := cmd.Flags().GetBool("alone"); l.CaseId != "" && !alone {
			cli.Note(cmd, "%s is a case with these identifiers: %s; all its listings will end, unless you add --alone",
				l.Id, kindList(identifierKinds(shared.IdentifiersOf(l.Identifiers))))
		}
		ownListings = append(ownListings, l)
		ids = append(ids, id)
	}
	if len(ids) == 0 {
		return nil, nil, problem.Errorf("%s: your institution has no listing in force for this identifier; see list get", kind)
	}
	return ownListings, ids, nil
}

// maxUnconfirmedLifts is how many listings may be lifted (ended early) without confirmation.
const maxUnconfirmedLifts = 20

// confirmLift asks for confirmation if the command might end more listings than the user expects.
// It asks only at a terminal. The listings argument is set only if the user specified an
// identifier, such as a phone number, instead of listing ids.
func (o *liftOptions) confirmLift(
	cmd *cobra.Command, listings []*apiv1.Listing, ids []risk.ListingID, reason risk.LiftReason,
) error {
	if o.yes || !cli.IsTerminal(os.Stdin) || !cli.IsTerminal(os.Stderr) ||
		len(ids) <= maxUnconfirmedLifts && !areFromSeveralImports(listings) {
		return nil
	}
	if w := cmd.ErrOrStderr(); len(listings) > 0 {
		printListingsToLift(w, listings)
	} else {
		fmt.Fprintln(w, abbreviateIDList(listingIDTexts(ids)))
	}
	question := cli.Tr("End all %s?", cli.FormatCount(len(ids)))
	if reason == risk.LiftWrongReport {
		question = cli.Tr("End all %s as false reports? This cannot be undone.", cli.FormatCount(len(ids)))
	}
	return cli.Confirm(cmd, false, "%s", question)
}

func listingIDTexts(ids []risk.ListingID) (texts []string) {
	for _, id := range ids {
		texts = append(texts, id.String())
	}
	return texts
}

// areFromSeveralImports reports whether the listings come from different lists, or were reported
// more than risk.ImportPause apart. A long import that contains an identifier twice can cause a
// false positive, which merely costs a prompt.
func areFromSeveralImports(listings []*apiv1.Listing) bool {
	for i, l := range listings {
		for _, other := range listings[:i] {
			timeBetween := time.Duration(l.ReportedAtMs-other.ReportedAtMs) * time.Millisecond
			if listingSource(l) != listingSource(other) || timeBetween.Abs() > risk.ImportPause {
				return true
			}
		}
	}
	return false
}

func listingSource(l *apiv1.Listing) string { return l.Origin + ":" + l.OriginRef }

// printListingsToLift prints each listing with its date and source list, oldest first. The ledger does not
// store the names of an institution's lists, so printListingsToLift numbers the lists instead.
func printListingsToLift(w io.Writer, listings []*apiv1.Listing) {
	oldestFirst := func(a, b *apiv1.Listing) int { return int(a.ReportedAtMs - b.ReportedAtMs) }
	listings = slices.SortedFunc(slices.Values(listings), oldestFirst)
	var sources []string
	for _, l := range listings {
		source := listingSource(l)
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
		cli.Printf(w, "to end only the newest: %s\n", "risknet list lift "+newest.Id)
	}
}

// listingCodeText formats a listing's code and its name, such as " (code 12 Merchant fraud)".
func listingCodeText(l *apiv1.Listing) string {
	return strings.TrimRight(codesText(map[uint16]int{uint16(l.Code): 1}), " ")
}
