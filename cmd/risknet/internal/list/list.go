// Package list has the commands about listings: "risknet list", "override", "link", "protect",
// "attest", "feedback" and "codes".
package list

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

func NewListCommand() *cobra.Command {
	return cli.NewCommandGroup("list", "Add identifiers to the shared lists, and find, lift or export their listings",
		cli.WithDraftFlag(newListAddCommand()),
		cli.WithDraftFlag(newListImportCommand()),
		newListRepublishCommand(),
		newListGetCommand(),
		newListFindCommand(),
		newListLiftCommand(),
		cli.WithDraftFlag(newListUndoCommand()),
		newListExportCommand(),
		newListSuspendOrResumeCommand(risk.ItemSuspend),
		newListSuspendOrResumeCommand(risk.ItemResume),
		cli.WithDraftFlag(newListLifetimesCommand()),
	)
}

// listGetOutputJSON is the output of "list get".
type listGetOutputJSON struct {
	Listed   bool                 `json:"listed"`
	Listings []shared.ListingJSON `json:"listings"`
	Around   []shared.ListingJSON `json:"around,omitempty"` // listings of IP ranges and domains that contain the identifier
	Reach    *reachJSON           `json:"reach,omitempty"`  // set for a search by identifier
	Own      []ownEntryJSON       `json:"own,omitempty"`    // they do not count for Listed
}

func newListGetCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "get --kind KIND VALUE | get LISTING",
		Aliases: []string{"show"},
		Short:   "Show an identifier's listings, private lists and exceptions, or one listing by its id",
		Example: "  risknet list get --kind ip 203.0.113.9 -o json\n  risknet list get 51.0",
		Args:    cobra.ExactArgs(1),
	}
	kindName := cli.KindFlag(cmd, "kind of the identifier")
	minSize := cmd.Flags().Uint64("min-size", 0, "respond only when the node's ledger has at least this many entries; to see the result of an import, pass the \"ledger size\" from its output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if id, err := risk.ParseItemID(args[0]); err == nil && *kindName == "" {
			return showListing(cmd, id)
		}
		kind, err := cli.ParseKind(*kindName)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			listings, err := c.Listings(cmd.Context(), kind, args[0], *minSize)
			if err != nil {
				return err
			}
			names, err := shared.ReporterNames(cmd, c)
			if err != nil {
				return err
			}
			out := listGetOutputJSON{Listings: []shared.ListingJSON{}}
			for _, l := range listings {
				out.Listed = out.Listed || client.InForce(l, wallclock.Now())
				out.Listings = append(out.Listings, names.ToListingJSON(l))
			}
			enclosing, err := c.EnclosingListings(cmd.Context(), kind, args[0])
			if err != nil {
				return err
			}
			for _, l := range enclosing {
				out.Around = append(out.Around, names.ToListingJSON(l))
			}
			out.mergeCases()
			names.AddLabels(cmd, c, out.Listings, out.Around)
			if out.Reach, err = readReach(cmd.Context(), c); err != nil {
				return err
			}
			if out.Own, err = findOwnEntries(cmd, c, kind, args[0]); err != nil {
				return err
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				printListings(w, kind, args[0], out)
				out.Reach.print(cmd.Context(), w, c.Profile(), len(out.Listings) > 0)
			})
		})
	}
	return cmd
}

// showListing prints the listing with the given id. Users get such ids from complaints, the inbox
// and alerts.
func showListing(cmd *cobra.Command, id risk.ListingID) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		profile := c.Profile()
		config, err := profile.TLS()
		if err != nil {
			return err
		}
		log, err := audit.OpenLog(profile.HTTP, profile.LogKey, config)
		if err != nil {
			return err
		}
		defer log.Close()
		l, err := audit.FindListing(cmd.Context(), log, c, id)
		if err != nil {
			return err
		}
		if l == nil {
			return problem.Errorf("listing: there is no listing %s; it may have been undone, erased or replaced by a newer listing from the same reporter, or it may have ended over six months ago; to search by identifier, use list get --kind", id)
		}
		names, err := shared.ReporterNames(cmd, c)
		if err != nil {
			return err
		}
		out := listGetOutputJSON{
			Listed:   client.InForce(l, wallclock.Now()),
			Listings: []shared.ListingJSON{names.ToListingJSON(l)},
		}
		names.AddLabels(cmd, c, out.Listings)
		return cli.Emit(cmd, out, func(w io.Writer) { printListings(w, 0 /* kind */, "" /* value */, out) })
	})
}

func printListings(w io.Writer, kind risk.Kind, value string, out listGetOutputJSON) {
	for _, entry := range out.Own {
		entry.print(w)
	}
	if len(out.Listings) == 0 && len(out.Own) > 0 {
		fmt.Fprintln(w, cli.Tr("it has no shared listing"))
	} else if len(out.Listings) == 0 {
		fmt.Fprintln(w, cli.Tr("not listed"))
	}
	lines := listingRows(out.Listings, cli.Tr("{matched by}itself"))
	for _, l := range out.Around {
		lines = append(lines, listingRows([]shared.ListingJSON{l},
			cmp.Or(matchedRange(kind, value, l.Scope), cli.Tr("{matched by}its %s", l.Kind)))...)
	}
	if len(lines) > 0 {
		cli.PrintTable(w, cli.Columns("id", "code", "level", "list", "advice", "state",
			"origin", "tier", "reporter", "reported", "expires", "taken", "matched by"), lines)
	}
	for _, l := range slices.Concat(out.Listings, out.Around) {
		if l.Why != "" {
			cli.Printf(w, "%s is %s: %s\n", l.ID, cli.ListingStateNames.PlainLabel(l.State), textform.OneLine(l.Why))
		}
		if l.EndedAt != "" {
			cli.Printf(w, "%s ended at %s\n", l.ID, l.EndedAt)
		}
		if risk.IsOnboardingOnly(l.Purposes) {
			cli.Printf(w, "%s: %s\n", l.ID, risk.OnboardingNote(l.Kind))
		}
	}
	printCases(w, out.Listings)
	var codes []uint32
	for _, l := range slices.Concat(out.Listings, out.Around) {
		codes = append(codes, l.Code)
	}
	shared.ExplainCodes(w, codes...)
}

func listingRows(list []shared.ListingJSON, matchedBy string) (lines []table.Row) {
	for _, l := range list {
		lines = append(lines, table.Row{
			l.ID,
			l.Code,
			l.Level,
			cli.GlossedLists.InLocale(l.List),
			cli.AdviceText(l.Advice),
			cli.ListingStateNames.Label(l.State),
			cli.OriginNames.PlainLabel(l.Origin),
			l.Tier,
			cmp.Or(l.Label, l.Name, l.Reporter),
			l.ReportedAt,
			l.ExpiresAt,
			strings.Trim(feedbackCountsText(l.ActionCounts)+", "+feedbackCountsText(l.FindingCounts), ", "),
			matchedBy,
		})
	}
	return lines
}

// feedbackCountsText formats the number of institutions for each action or finding, separated by commas.
func feedbackCountsText(counts map[string]uint32) string {
	var parts []string
	for _, action := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[action], action))
	}
	return strings.Join(parts, ", ")
}

func newListExportCommand() *cobra.Command {
	var o findOptions
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Export listings as JSON, one object per line",
		Long: `Writes all listings in force to standard output, one JSON object per line. To export only some
listings, use the same filter flags as in "risknet list find". If a filtered export is
interrupted, it prints an --after value on standard error. Run the command again with that value
to get the rest.

To keep a copy up to date with --changed-since, add --ended, or the output omits lifted listings.
Expiry is not a change, so remove a listing from your copy once its "expires_at" has passed.

` + reporterHelp,
		Example: "  risknet list export --format ndjson > listings.ndjson\n  risknet list export --kind phone --changed-since 2026-12-01 --ended > phones.ndjson",
		Args:    cobra.NoArgs,
	}
	o.addFlags(cmd)
	cmd.Flags().Uint32Var(&o.limit, "limit", 0, "maximum number of listings to export (default: all)")
	format := cmd.Flags().String("format", "ndjson", "format of the export; only ndjson is supported")
	includeEnded := cmd.Flags().Bool("ended", false, "include listings that have ended, are suspended or are not in force yet")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *format != "ndjson" {
			return cli.Usagef("format: %q is not supported; use ndjson", *format)
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			if slices.ContainsFunc(filterFlags, cmd.Flags().Changed) {
				return o.exportMatchingListings(cmd, c)
			}
			names, err := shared.ReporterNames(cmd, c)
			if err != nil {
				return err
			}
			out := cli.NewRowWriter(cmd)
			err = c.Export(cmd.Context(),
				*includeEnded, func(l *apiv1.Listing) error { return out.Write(names.ToListingJSON(l)) })
			return out.Finish(err)
		})
	}
	return cmd
}

// mergeCases removes duplicate cases from the output. out.Listings holds exact matches, and
// out.Around holds matches of enclosing ranges and domains. A case can appear in both, for example
// if it contains an e-mail address and its domain. The duplicate is then removed from out.Around,
// and its kind is added to the Matched field of the exact match.
func (out *listGetOutputJSON) mergeCases() {
	for i := range out.Listings {
		l := &out.Listings[i]
		if l.CaseID == "" {
			continue
		}
		l.Matched = []string{l.Kind}
		out.Around = slices.DeleteFunc(out.Around, func(around shared.ListingJSON) bool {
			if around.CaseID == l.CaseID && !slices.Contains(l.Matched, around.Kind) {
				l.Matched = append(l.Matched, around.Kind)
			}
			return around.CaseID == l.CaseID
		})
	}
}

// printCases prints the kinds of identifiers in each case, and the kinds that matched.
func printCases(w io.Writer, listings []shared.ListingJSON) {
	for _, l := range listings {
		if l.CaseID == "" {
			continue
		}
		cli.Printf(w, "%s is a case with these identifiers: %s; matched: %s\n",
			l.ID, kindList(identifierKinds(l.Identifiers)), kindList(l.Matched))
	}
}

func identifierKinds(identifiers []shared.IdentifierJSON) (kinds []string) {
	for _, identifier := range identifiers {
		kinds = append(kinds, identifier.Kind)
	}
	return kinds
}

func kindList(names []string) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = shared.KindText(name)
	}
	return strings.Join(texts, cli.Tr("{cases}, "))
}

// matchedRange returns the IP range or parent domain that contains identifier. The scope
// specifies the size: "ipv4/28" is a 28-bit prefix, and "domain/2" is a domain with two labels. If
// identifier cannot be interpreted in that scope, matchedRange returns the scope itself.
func matchedRange(kind risk.Kind, identifier, scope string) string {
	subject, err := token.Normalise(kind, identifier)
	family, lengthText, _ := strings.Cut(scope, "/")
	size, lengthErr := strconv.Atoi(lengthText)
	if err != nil || lengthErr != nil {
		return scope
	}
	if family == "domain" {
		return lastLabels(subject.Value, size)
	}
	address, _, _ := strings.Cut(subject.Value, "/")
	if ip, err := netip.ParseAddr(address); err == nil {
		if prefix, err := ip.Prefix(size); err == nil {
			return prefix.String()
		}
	}
	return scope
}

// lastLabels returns the last n labels of the host name in a domain, an e-mail address or a URL.
func lastLabels(value string, n int) string {
	if _, rest, ok := strings.Cut(value, "://"); ok {
		value, _, _ = strings.Cut(rest, "/")
	}
	host := value[strings.LastIndexByte(value, '@')+1:]
	host, _, _ = strings.Cut(host, ":")
	labels := strings.Split(host, ".")
	return strings.Join(labels[max(0, len(labels)-n):], ".")
}
