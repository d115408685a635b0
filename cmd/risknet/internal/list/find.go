package list

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// findOptions holds the filter flags of `risknet list find` and `risknet list export`.
type findOptions struct {
	reporter, kind, code, list string
	states                     []string
	endsBefore, changedSince   string
	after                      string
	limit, epoch               uint32
}

// filterFlags are the flags that select listings. Without these flags, `risknet list export` exports
// all listings.
var filterFlags = []string{
	"reporter", "kind", "code", "list", "state", "ends-before", "changed-since", "epoch", "after",
	"limit",
}

func (o *findOptions) addFlags(cmd *cobra.Command) {
	var states []string
	for s := range risk.Undone + 1 {
		if s != risk.Submitted && s != risk.Disputed && s != risk.Amended && s > 0 { // no listing has these states yet
			states = append(states, s.String())
		}
	}
	var kinds []string
	for _, kind := range risk.AllKinds() {
		kinds = append(kinds, kind.String())
	}
	f := cmd.Flags()
	f.StringVar(&o.reporter, "reporter", "", "only listings reported by this institution, given as a reporter id or a name")
	f.StringVar(&o.kind, "kind", "", "only listings of this kind of identifier: "+strings.Join(kinds, ", "))
	f.StringVar(&o.code, "code", "", "only listings with this risk type, as a number or a name from \"risknet codes\"")
	f.StringVar(&o.list, "list", "", "only listings on this list: black, hint or watch")
	f.StringSliceVar(&o.states, "state", nil, "only listings in this state: "+strings.Join(states, ", ")+"; may be repeated")
	f.StringVar(&o.endsBefore, "ends-before", "", "only listings that end (expire or were lifted) before this `time`, such as 2026-12-31 10:00, 2026-12-31 (the start of that day) or 7d (seven days from now)")
	f.StringVar(&o.changedSince, "changed-since", "", "only listings that were reported, revised, suspended, resumed or lifted since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or 2026-12-31 10:00")
	f.Uint32Var(&o.epoch, "epoch", 0,
		"only listings from this epoch (a period with one key for hashing identifiers); see \"risknet epoch list\"")
	f.StringVar(&o.after, "after", "",
		"get the next listings: pass the cursor that the previous run printed, and keep the other flags the same")
	for name, values := range map[string][]string{"kind": kinds, "state": states, "list": {"black", "hint", "watch"}} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
}

const reporterHelp = `--reporter takes a reporter id: an institution's pseudonym, as shown by
"risknet institution list". You can also pass the name of your own institution. The hub can pass
any institution's name, because it keeps the names in the file openings.txt next to its profile.
Members see other institutions under labels such as "institution C", and can pass such a label:
--reporter "institution C".`

// buildRequest converts the flags to a request.
func (o *findOptions) buildRequest(cmd *cobra.Command, c *client.Client) (*apiv1.FindListingsRequest, error) {
	req := &apiv1.FindListingsRequest{
		Kind:   o.kind,
		List:   o.list,
		States: o.states,
		After:  o.after,
		Limit:  o.limit,
		Epoch:  o.epoch,
	}
	req.Ended, _ = cmd.Flags().GetBool("ended")
	if o.code != "" {
		riskType, err := risk.ParseRiskType(o.code, 0)
		if err != nil {
			return nil, cli.Usagef("code: %q must be the name or number of a risk type: 0 to %d for merchants, or %d to %d for persons; see risknet codes",
				o.code, risk.MaxCode, risk.PersonCodeOffset+1, risk.MaxPersonCode)
		}
		req.Code = new(uint32(riskType.Code))
	}
	zone := ""
	now := wallclock.Now()
	if _, _, err := cli.ParsePastTime(o.changedSince, now); err != nil { // parsed early, because this error lists the accepted formats
		return nil, cli.TimeError("changed-since", err)
	}
	for _, t := range []struct {
		name, text string
		target     *int64
	}{
		{"ends-before", cli.ResolveFutureTime(o.endsBefore, now), &req.EndsBeforeMs},
		{"changed-since", cli.ResolvePastTime(o.changedSince, now), &req.ChangedSinceMs},
	} {
		millis, usedZone, err := client.ParseLocalTime(t.text)
		if err != nil {
			return nil, cli.TimeError(t.name, err)
		}
		*t.target = millis
		if usedZone != "" {
			zone = usedZone
		}
	}
	if zone != "" {
		cli.Note(cmd, "dates are read in the time zone %s", zone)
	}
	var err error
	req.Reporter, err = shared.ResolveReporterID(cmd, c, o.reporter)
	return req, err
}

// emptyFilters returns the filter flags that were passed without a value, as from an unset shell variable. An empty
// --after is not among them, because it asks for the first page.
func (o *findOptions) emptyFilters(cmd *cobra.Command) (names []string) {
	for _, name := range filterFlags {
		value := cmd.Flags().Lookup(name).Value.String()
		if name == "state" {
			value = strings.Join(o.states, "")
		}
		if name != "after" && cmd.Flags().Changed(name) && strings.TrimSpace(value) == "" {
			names = append(names, name)
		}
	}
	return names
}

// find calls handle for each matching listing. It returns a cursor for resuming the search, even
// after an error.
func (o *findOptions) find(cmd *cobra.Command, c *client.Client, names shared.NamesByReporterID, handle func(shared.ListingJSON) error) (next string, err error) {
	req, err := o.buildRequest(cmd, c)
	if err != nil {
		return "", err
	}
	emptyFilters := o.emptyFilters(cmd)
	for _, name := range emptyFilters {
		cli.Note(cmd, "warning: --%s is empty, so it filters nothing; commands that change listings will refuse this output", name)
	}
	var progress *cli.ProgressMeter // shown from the second page on
	recordsRead := 0
	next, err = c.Find(cmd.Context(), req, func(page *apiv1.FindListingsResponse) error {
		if recordsRead > 0 && progress == nil {
			progress = cli.NewMeter(cmd, "records read", 0)
		}
		recordsRead += int(page.Read)
		if progress != nil {
			progress.Update(recordsRead)
		}
		for _, l := range page.Listings {
			listing := names.ToListingJSON(l)
			listing.EmptyFilters = emptyFilters
			if err := handle(listing); err != nil {
				return err
			}
		}
		return nil
	})
	if progress != nil {
		progress.Finish()
	}
	if callErr, ok := errors.AsType[*client.CallError](err); ok && callErr.IsInvalidRequest() {
		err = problem.Usage.Wrap(callErr)
	}
	return next, err
}

type listingPageJSON struct {
	Listings []shared.ListingJSON `json:"listings"`
	Next     string               `json:"next"` // cursor for --after; empty on the last page
}

func newListFindCommand() *cobra.Command {
	var o findOptions
	cmd := &cobra.Command{
		Use:   "find",
		Short: "Search listings by reporter, state, risk type, date and more",
		Long: `Finds the listings that match all the filter flags that you pass. Without --state or --ended, it
finds only listings in force.

Results come one page at a time. If there are more results, the page ends with a cursor. To get
the next page, run the same command again with "--after CURSOR". The cursor works on every node.
No listing appears twice, but a listing that changes between two pages may be missed.

` + reporterHelp + `

JSON: {"listings":[…],"next"}. "next" is the cursor, and is empty on the last page. Listings have
the same fields as in "risknet list get". With -o ndjson, the cursor is printed on standard error.`,
		Example: "  risknet list find --reporter member-2 --code 12 --ends-before 2026-12-25\n  risknet list find --state suspended,review_due --kind merchant -o json",
		Args:    cobra.NoArgs,
	}
	o.addFlags(cmd)
	cmd.Flags().Uint32Var(&o.limit, "limit", 50, "maximum number of listings per page")
	cmd.Flags().Bool("ended", false, "include listings that have ended, are suspended or are not in force yet")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if o.limit < 1 || o.limit > cli.MaxPageSize {
			return cli.Usagef("limit: must be 1 to %s; to get more listings at once, use \"risknet list export\"",
				cli.FormatCount(cli.MaxPageSize))
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			names, err := shared.ReporterNames(cmd, c)
			if err != nil {
				return err
			}
			out := listingPageJSON{Listings: []shared.ListingJSON{}}
			out.Next, err = o.find(cmd, c, names, func(l shared.ListingJSON) error {
				out.Listings = append(out.Listings, l)
				return nil
			})
			if err != nil && out.Next == o.after {
				return err
			}
			names.AddLabels(cmd, c, out.Listings)
			return errors.Join(emitListingPage(cmd, out), err) // after an error, print the listings found so far
		})
	}
	return cmd
}

func emitListingPage(cmd *cobra.Command, out listingPageJSON) error {
	if format, _ := cli.FormatOf(cmd); format == "ndjson" {
		cli.NoteNextCursor(cmd, out.Next)
		return cli.Emit(cmd, out.Listings, nil)
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		var rows []table.Row
		for _, l := range out.Listings {
			rows = append(rows, table.Row{
				l.ID,
				cli.GlossedKind(l.Kind),
				l.Code,
				l.Level,
				cli.GlossedLists.InLocale(l.List),
				cli.AdviceText(l.Advice),
				cli.ListingStateNames.Label(l.State),
				cli.OriginNames.PlainLabel(l.Origin),
				cmp.Or(l.Label, l.Name, l.Reporter),
				l.ReportedAt,
				l.ExpiresAt,
			})
		}
		if len(rows) > 0 {
			cli.PrintTable(w, cli.Columns("id", "kind", "code", "level",
				"list", "advice", "state", "origin", "reporter", "reported", "expires"), rows)
		}
		cli.Printf(w, "%s\n", i18n.Count(len(rows), "listing"))
		if out.Next != "" {
			cli.Printf(w, "for the next page, add: --after %s\n", out.Next)
		}
	})
}

// exportMatchingListings exports the matching listings. If --limit, an interruption or a node error ends the
// search early, it prints a cursor for resuming. It prints no cursor after a write error, because
// earlier listings may then be missing.
func (o *findOptions) exportMatchingListings(cmd *cobra.Command, c *client.Client) error {
	names, err := shared.ReporterNames(cmd, c)
	if err != nil {
		return err
	}
	out := cli.NewRowWriter(cmd)
	next, err := o.find(cmd, c, names, func(l shared.ListingJSON) error { return out.Write(l) })
	err = out.Finish(err)
	_, isCallError := errors.AsType[*client.CallError](err)
	if next != o.after && (err == nil || isCallError || errors.Is(err, context.Canceled)) {
		cli.NoteNextCursor(cmd, next)
	}
	return err
}
