package main

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// listingIDFlags holds the flags of a command that takes listing ids from arguments, a file or a
// pipe.
type listingIDFlags struct{ file string }

// listingIDsHelp is appended to the help of such commands. The %s is an example invocation.
const listingIDsHelp = `
Pass listing ids, such as 41.7, as arguments or in a file with --file. The file can be a plain
list of ids, the output of another risknet command, or an export from the console. Use - to read
the ids from standard input:

  risknet list find -o ndjson … | %s -`

func addListingFlags(cmd *cobra.Command) *listingIDFlags {
	f := &listingIDFlags{}
	cmd.Flags().StringVar(&f.file, "file", "", "read listing ids from this `file`, such as the output of \"risknet list find -o ndjson\"; use - for standard input")
	return f
}

// read returns the listing ids without duplicates.
func (f *listingIDFlags) read(cmd *cobra.Command, arguments []string) (ids []risk.ListingID, err error) {
	inputIDs, err := readIDs(cmd, arguments, f.file, "listing", "listings", "id")
	if err != nil {
		return nil, err
	}
	seen := map[risk.ListingID]bool{}
	for _, entry := range inputIDs {
		id, err := risk.ParseItemID(entry.text)
		if err != nil {
			return nil, entry.lineError(err)
		}
		if !seen[id] {
			seen[id], ids = true, append(ids, id)
		}
	}
	return ids, nil
}

// changedListings is the result of a bulkListingChange. It separates the listings that were changed
// from the listings that had already ended.
type changedListings struct {
	*client.ListingOutcomes
	changed, ended []string
}

// bulkListingChange applies a change, such as a lift or a suspension, to any number of listings.
// It calls send once per batch.
type bulkListingChange struct {
	cmd  *cobra.Command
	c    *client.Client
	verb string
	send func(batch ...risk.ListingID) (*apiv1.Receipt, error)
}

// run applies the change to all ids. If there are several, it first verifies that they all exist.
// With ownOnly, they must also belong to the caller, unless the caller is the hub (the network's
// administrator). A listing that has already ended is an error only if it is the sole id.
func (l *bulkListingChange) run(ids []risk.ListingID, ownOnly bool) (result changedListings, err error) {
	if len(ids) > 1 {
		if err := l.verifyListings(ids, ownOnly); err != nil {
			return result, err
		}
	}
	showProgress, stop := startProgress(l.cmd, l.verb, len(ids))
	defer stop()
	result.ListingOutcomes, err = client.SendInCommands(ids, risk.MaxItems, func(batch []risk.ListingID) (*apiv1.Receipt, error) { return l.send(batch...) }, showProgress)
	if err != nil {
		if n := len(result.Outcomes); len(ids) > risk.MaxItems && n > 0 {
			note(l.cmd, "%s of %s were sent before the interruption; run the command again to continue", formatCount(n), i18n.Count(len(ids), "listing"))
		}
		return result, err
	}
	result.changed = []string{}
	for i, outcome := range result.Outcomes {
		if client.IsRefusedAsEnded(outcome) {
			result.ended = append(result.ended, ids[i].String())
		} else {
			result.changed = append(result.changed, ids[i].String())
		}
	}
	if len(result.ended) > 0 {
		note(l.cmd, "already ended (%s): %s", formatCount(len(result.ended)), abbreviateIDList(result.ended))
	}
	return result, nil
}

func (l *bulkListingChange) verifyListings(ids []risk.ListingID, ownOnly bool) error {
	reporters, err := l.c.LookupReporters(l.cmd.Context(), ids...)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil // older node; sending will reveal unknown listings
	}
	if err != nil {
		return err
	}
	ownReporter := l.c.Profile().Reporter
	for i, reporter := range reporters {
		if ownOnly && reporter != ownReporter && l.c.Profile().Role() != "hub" {
			return problem.Errorf("listing %s: %s: the listing belongs to another institution, so only the hub may do this; nothing was sent", ids[i], risk.NotPermitted)
		}
	}
	return nil
}

// startProgress returns functions that update and finish a progress bar. They do nothing if total
// fits in a single batch.
func startProgress(cmd *cobra.Command, label string, total int) (showProgress func(int), stop func()) {
	if total <= risk.MaxItems {
		return func(int) {}, func() {}
	}
	progress := newMeter(cmd, label, int64(total))
	return progress.update, progress.finish
}

const maxShownIDs = 20

// abbreviateIDList joins the first maxShownIDs ids and counts the rest.
func abbreviateIDList(ids []string) string {
	if omitted := len(ids) - maxShownIDs; omitted > 0 {
		return tr("{ids}%s and %s more", strings.Join(ids[:maxShownIDs], ", "), formatCount(omitted))
	}
	return strings.Join(ids, ", ")
}

// inputID is a record id as the user supplied it.
type inputID struct {
	text       string
	location   i18n.Text // a position in a file; empty for an argument
	isUnquoted bool      // a spreadsheet may have altered an unquoted id
}

func (id inputID) lineError(err error) error {
	if id.location.String() == "" {
		return problem.Usage.Wrap(err)
	}
	if !strings.Contains(id.text, ".") && strings.Trim(id.text, "0123456789") == "" {
		return problem.Errorf("file: %s: %w; a spreadsheet writes 41.0 as 41 and 41.10 as 41.1, so use the original file; nothing was sent", id.location, err)
	}
	return problem.Errorf("file: %s: %w; nothing was sent", id.location, err)
}

// readIDs reads ids from the arguments and from a file. The argument "-" means standard input. For
// JSON objects, the id comes from the first of fields that is present.
func readIDs(cmd *cobra.Command, arguments []string, file string, fields ...string) (ids []inputID, err error) {
	var paths []string
	if file != "" {
		paths = append(paths, file)
	}
	for _, argument := range arguments {
		if argument == "-" {
			paths = append(paths, argument)
			continue
		}
		ids = append(ids, inputID{text: normalizeID(argument)})
	}
	if len(paths) > 1 {
		return nil, usagef("file: more than one input was given; use either one file or standard input")
	}
	if len(paths)+len(ids) == 0 {
		if len(fields) == 1 {
			return nil, usagef("id: no entry was specified; pass an id from \"risknet inbox tail\", or use --file")
		}
		return nil, usagef("listing: no listing was specified; pass an id from \"risknet list get\" or \"risknet list find\", or use --file")
	}
	for _, path := range paths {
		fromFile, err := readIDFile(cmd, path, fields)
		if err != nil {
			return nil, err
		}
		ids = append(ids, fromFile...)
	}
	return ids, nil
}
