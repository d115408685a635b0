package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

func newListCommand() *cobra.Command {
	return newCommandGroup("list", "Add identifiers to the shared lists, and find, end or export their listings",
		withDraftFlag(newListImportCommand()), newListRepublishCommand(), newListGetCommand(), newListFindCommand(), newListLiftCommand(), withDraftFlag(newListUndoCommand()), newListExportCommand(),
		newListSuspendOrResumeCommand(risk.ItemSuspend), newListSuspendOrResumeCommand(risk.ItemResume), withDraftFlag(newListLifetimesCommand()))
}

// kindFlag adds the flag --kind, with shell completion. A kind is a type of identifier, such as
// card or phone.
func kindFlag(cmd *cobra.Command, usage string) *string {
	var names []string
	for _, kind := range risk.AllKinds() {
		names = append(names, kind.String())
	}
	value := cmd.Flags().String("kind", "", usage+": "+strings.Join(names, ", "))
	_ = cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	return value
}

func parseKind(text string) (risk.Kind, error) {
	if text == "" {
		return 0, usagef("kind: is missing; name it with --kind")
	}
	kind, err := risk.ParseKind(text)
	if err != nil {
		return 0, problem.Usage.Wrap(err)
	}
	return kind, nil
}

// listingJSON is the output for one listing. A listing is one institution's entry about one
// identifier in the shared lists. docs/glossary.md explains the terms in the field names.
type listingJSON struct {
	ID           string            `json:"id"`
	Kind         string            `json:"kind"`
	Code         uint32            `json:"code"`
	Level        uint32            `json:"level"`
	List         string            `json:"list"`
	Advice       string            `json:"advice"`
	Reporter     string            `json:"reporter"`
	Name         string            `json:"reporter_name,omitempty"` // see namesByReporterID
	ReportedAt   string            `json:"reported_at"`
	ExpiresAt    string            `json:"expires_at"`
	State        string            `json:"state"`
	Scope        string            `json:"scope,omitempty"`
	Origin       string            `json:"origin"`
	OriginRef    string            `json:"origin_ref,omitempty"`
	Role         string            `json:"role,omitempty"`
	Category     string            `json:"category,omitempty"`
	Channel      string            `json:"channel,omitempty"`
	Reference    string            `json:"reference,omitempty"`
	OccurredFrom string            `json:"occurred_from,omitempty"`
	Tier         uint32            `json:"tier"`
	Purposes     string            `json:"purposes,omitempty"`
	EffectiveAt  string            `json:"effective_at,omitempty"`
	EndedAt      string            `json:"ended_at,omitempty"`
	SourceDate   string            `json:"source_date,omitempty"`
	Note         string            `json:"note,omitempty"`
	NoteZH       string            `json:"note_zh,omitempty"`
	Exit         *apiv1.AnswerExit `json:"exit,omitempty"` // appeal instructions
	Why          string            `json:"why,omitempty"`  // reason for the last lift, suspension or resumption
	Revisions    uint32            `json:"revisions"`
	Epoch        uint32            `json:"epoch"`
	Token        string            `json:"token,omitempty"`

	ActionCounts  map[string]uint32 `json:"taken,omitempty"` // number of institutions that took each action
	FindingCounts map[string]uint32 `json:"found,omitempty"` // number of institutions with each finding
	// Complaint is the id of the newest complaint against the listing. VerifiesFrom is set while
	// that complaint is open. From that time on, the listing's advice is at most step_up (verify
	// the person again).
	Complaint    string `json:"complaint,omitempty"`
	VerifiesFrom string `json:"verifies_from,omitempty"`

	// These fields are set only for a case, which is a report with several identifiers. The
	// Identifiers field contains all listings of the case. Matched contains the kinds of identifier
	// that "list get" searched for.
	CaseID      string           `json:"case_id,omitempty"`
	Identifiers []identifierJSON `json:"identifiers,omitempty"`
	Matched     []string         `json:"matched,omitempty"`

	label string // the reporter's name in tables; see namesByReporterID
}

func listingOf(l *apiv1.Listing) listingJSON {
	scope := ""
	if s := l.GetScope(); s.GetFamily() != 0 {
		scope = risk.Scope{Family: risk.Family(s.Family), Length: uint8(s.Length)}.String()
	}
	findings := map[string]uint32{}
	for _, f := range l.Findings {
		findings[f.Result] = f.Institutions
	}
	return listingJSON{FindingCounts: findings, Complaint: l.Complaint, VerifiesFrom: timeText(l.VerifiesFromMs), ID: l.Id, Kind: l.Kind, Code: l.Code, Level: l.Level, List: l.List, Advice: l.Advice,
		Reporter: l.Reporter, ReportedAt: timeText(l.ReportedAtMs), ExpiresAt: timeText(l.ExpiresAtMs), State: l.State,
		Scope: scope, Origin: l.Origin, OriginRef: l.OriginRef, Role: l.Role, Category: l.Category, Channel: l.Channel, Reference: l.Reference,
		OccurredFrom: timeText(l.OccurredFromMs), Tier: l.Tier,
		Purposes: l.Purposes, EffectiveAt: timeText(l.EffectiveMs), EndedAt: timeText(l.EndedAtMs),
		SourceDate: timeText(l.SourceDateMs), Note: l.Note, NoteZH: l.NoteZh, Exit: apiv1.ExitOf(l.Exit), Why: l.Why,
		Revisions: l.Revisions, Epoch: l.Epoch, Token: fmt.Sprintf("%x", l.Token), ActionCounts: apiv1.TakenOf(l.Taken),
		CaseID: l.CaseId, Identifiers: identifiersOf(l.Identifiers)}
}

// listGetOutputJSON is the output of "list get".
type listGetOutputJSON struct {
	Listed   bool          `json:"listed"`
	Listings []listingJSON `json:"listings"`
	Around   []listingJSON `json:"around,omitempty"` // listings of IP ranges and domains that contain the identifier
}

func newListGetCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "get --kind KIND VALUE | get LISTING", Short: "Show all listings of one identifier, including ended ones, or one listing by its id",
		Example: "  risknet list get --kind ip 203.0.113.9 -o json\n  risknet list get 51.0", Args: cobra.ExactArgs(1)}
	kindName := kindFlag(cmd, "kind of the identifier")
	minSize := cmd.Flags().Uint64("min-size", 0, "answer only when the node's ledger has at least this many entries; to see the result of an import, pass the \"ledger size\" from its output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if id, err := risk.ParseItemID(args[0]); err == nil && *kindName == "" {
			return showListing(cmd, id)
		}
		kind, err := parseKind(*kindName)
		if err != nil {
			return err
		}
		return withNode(cmd, func(c *client.Client) error {
			listings, err := c.Listings(cmd.Context(), kind, args[0], *minSize)
			if err != nil {
				return err
			}
			names, err := reporterNames(cmd, c)
			if err != nil {
				return err
			}
			out := listGetOutputJSON{Listings: []listingJSON{}}
			for _, l := range listings {
				out.Listed = out.Listed || client.InForce(l, wallclock.Now())
				out.Listings = append(out.Listings, names.toListingJSON(l))
			}
			enclosing, err := c.EnclosingListings(cmd.Context(), kind, args[0])
			if err != nil {
				return err
			}
			for _, l := range enclosing {
				out.Around = append(out.Around, names.toListingJSON(l))
			}
			out.mergeCases()
			names.addLabels(cmd, c, out.Listings, out.Around)
			return emit(cmd, out, func(w io.Writer) { printListings(w, kind, args[0], out) })
		})
	}
	return cmd
}

// showListing prints the listing with the given id. Users get such ids from complaints, the inbox
// and alerts.
func showListing(cmd *cobra.Command, id risk.ListingID) error {
	return withNode(cmd, func(c *client.Client) error {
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
		names, err := reporterNames(cmd, c)
		if err != nil {
			return err
		}
		out := listGetOutputJSON{Listed: client.InForce(l, wallclock.Now()), Listings: []listingJSON{names.toListingJSON(l)}}
		names.addLabels(cmd, c, out.Listings)
		return emit(cmd, out, func(w io.Writer) { printListings(w, 0 /* kind */, "" /* value */, out) })
	})
}

func printListings(w io.Writer, kind risk.Kind, value string, out listGetOutputJSON) {
	if len(out.Listings) == 0 {
		fmt.Fprintln(w, tr("not listed"))
	}
	lines := listingRows(out.Listings, tr("{matched by}itself"))
	for _, l := range out.Around {
		lines = append(lines, listingRows([]listingJSON{l}, cmp.Or(matchedRange(kind, value, l.Scope), tr("{matched by}its %s", l.Kind)))...)
	}
	if len(lines) > 0 {
		printTable(w, columns("id", "code", "level", "list", "advice", "state", "origin", "tier", "reporter", "reported", "expires", "taken", "matched by"), lines)
	}
	for _, l := range slices.Concat(out.Listings, out.Around) {
		if l.Why != "" {
			printf(w, "%s is %s: %s\n", l.ID, listingStateNames.plainLabel(l.State), oneLine(l.Why))
		}
	}
	printCases(w, out.Listings)
	var codes []uint32
	for _, l := range slices.Concat(out.Listings, out.Around) {
		codes = append(codes, l.Code)
	}
	explainCodes(w, codes...)
}

func listingRows(list []listingJSON, matchedBy string) (lines []table.Row) {
	for _, l := range list {
		lines = append(lines, table.Row{l.ID, l.Code, l.Level, glossedLists.inLocale(l.List), adviceText(l.Advice), listingStateNames.label(l.State), l.Origin, l.Tier, cmp.Or(l.label, l.Name, l.Reporter), l.ReportedAt, l.ExpiresAt, strings.Trim(feedbackCountsText(l.ActionCounts)+", "+feedbackCountsText(l.FindingCounts), ", "), matchedBy})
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
	cmd := &cobra.Command{Use: "export", Short: "Export listings as JSON, one object per line",
		Long: `Writes all listings in force to standard output, one JSON object per line. To export only some
listings, use the same filter flags as in "risknet list find". If a filtered export is
interrupted, it prints an --after value on standard error. Run the command again with that value
to get the rest.

` + reporterHelp,
		Example: "  risknet list export --format ndjson > listings.ndjson\n  risknet list export --kind phone --changed-since 2026-12-01 > phones.ndjson", Args: cobra.NoArgs}
	o.addFlags(cmd)
	cmd.Flags().Uint32Var(&o.limit, "limit", 0, "maximum number of listings to export (default: all)")
	format := cmd.Flags().String("format", "ndjson", "format of the export; only ndjson is supported")
	includeEnded := cmd.Flags().Bool("ended", false, "include listings that have ended, are suspended or are not in force yet")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *format != "ndjson" {
			return usagef("format: %q is not supported; use ndjson", *format)
		}
		return withNode(cmd, func(c *client.Client) error {
			if slices.ContainsFunc(filterFlags, cmd.Flags().Changed) {
				return o.exportMatchingListings(cmd, c)
			}
			names, err := reporterNames(cmd, c)
			if err != nil {
				return err
			}
			out := newRowWriter(cmd)
			err = c.Export(cmd.Context(), *includeEnded, func(l *apiv1.Listing) error { return out.write(names.toListingJSON(l)) })
			return out.finish(err)
		})
	}
	return cmd
}
