package list

import (
	"errors"
	"fmt"
	"io"
	"maps"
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

type undoJSON struct {
	Reporter         string         `json:"reporter"`
	Range            string         `json:"range"`
	Ended            int            `json:"ended"`                  // new listings ended, or listings suspended or resumed
	ContentsRestored int            `json:"restored"`               // listings reverted to their earlier contents
	Reinstated       int            `json:"returned"`               // lifted listings that the undo puts back in force
	Unchanged        int            `json:"unchanged"`              // already handled by an earlier undo
	SkippedByReason  map[string]int `json:"left"`                   // listings that cannot be undone, by reason
	Codes            map[string]int `json:"codes"`                  // changed listings, by code
	ReportAgain      []string       `json:"report_again,omitempty"` // listings whose earlier versions are gone
	undoHintsJSON
	Size uint64 `json:"size"`
}

// newUndoJSON returns the counts that the plan predicts. A dry run prints them.
func newUndoJSON(plan *client.UndoPlan) *undoJSON {
	out := &undoJSON{
		Reporter:         plan.Reporter.String(),
		Range:            fmt.Sprintf("%d-%d", plan.From, plan.To),
		Ended:            plan.NewListings.Total(),
		ContentsRestored: plan.RevisedListings.Total(),
		Reinstated:       plan.LiftedListings.Total(),
		Unchanged:        plan.AlreadyUndone,
		SkippedByReason:  maps.Clone(plan.UnchangedByReason),
		Codes:            map[string]int{},
		undoHintsJSON:    newUndoHintsJSON(plan),
	}
	for _, counts := range []client.CodeCount{plan.NewListings, plan.RevisedListings, plan.LiftedListings} {
		for code, n := range counts {
			out.Codes[fmt.Sprintf("%02d", code)] += n
		}
	}
	return out
}

// applyResult replaces the predicted counts with the actual result.
func (out *undoJSON) applyResult(result client.UndoResult) {
	out.Ended = result.Ended
	out.ContentsRestored = result.Restored
	out.Reinstated = result.Reinstated
	out.Size = result.LedgerSize
	out.Unchanged += result.Unchanged
	out.addRefusals(result.Refusals)
}

func (out *undoJSON) addRefusals(refusals []client.UndoRefusal) {
	out.ReportAgain = listingsToReportAgain(refusals)
	for _, refusal := range refusals {
		out.SkippedByReason[refusal.Reason.String()]++
	}
}

// unchangedReasons describes each reason why an undo skips listings; see
// [client.UndoPlan.UnchangedByReason].
var unchangedReasons = []struct{ reason, format string }{
	{"hub", "skips %s that the hub has ended"},
	{"complaint", "skips %s that a complaint has ended"},
	{"reporter", "skips %s that the reporter has lifted as an error"},
	{"time", "skips %s that expired in the meantime"},
	{"changed", "skips %s that the reporter has since changed again"},
	{"source", "skips %s that came from another list (add --all-sources to undo that list too)"},
}

// printPlan prints the planned changes, with the number of listings and their codes.
func (o *undoOptions) printPlan(w io.Writer, plan *client.UndoPlan) {
	printImports(w, plan)
	switch {
	case o.suspend:
		printSuspensionPlan(w, plan)
	case o.resume:
		if n := plan.Suspended(); n > 0 {
			cli.Printf(w, "brings %s back into force\n", i18n.Count(n, "suspended listing"))
		}
		if n := plan.SuspendedOtherwise(); n > 0 {
			cli.Printf(w, "skips %s that this range did not suspend (see risknet inbox tail, and risknet list resume)\n",
				i18n.Count(n, "listing"))
		}
	default:
		o.printPlannedReversals(w, plan)
	}
	if n := plan.AlreadyUndone; n > 0 {
		cli.Printf(w, "skips %s that an earlier undo already reverted\n", i18n.Count(n, "listing"))
	}
	for _, row := range unchangedReasons {
		if n := plan.UnchangedByReason[row.reason]; n > 0 {
			fmt.Fprintln(w, cli.Tr(row.format, i18n.Count(n, "listing")))
		}
	}
	printRefusals(w, cli.Tr("cannot undo %s: %s\n"), plan.Refusals)
	if !o.suspend && !o.resume {
		o.printHints(w, plan)
	}
}

func printSuspensionPlan(w io.Writer, plan *client.UndoPlan) {
	if n := plan.InForce(); n > 0 {
		cli.Printf(w, "{undo}suspends %s\n", i18n.Count(n, "listing"))
	}
	if n := plan.RevisedListings.Total(); n > 0 {
		cli.Printf(w, "the import has revised %s: a suspension takes all their effect until the import is undone\n",
			i18n.Count(n, "older listing"))
	}
	if n := plan.LiftedListings.Total(); n > 0 {
		cli.Printf(w, "the import has lifted %s: only an undo puts them back\n", i18n.Count(n, "listing"))
	}
}

func (o *undoOptions) printPlannedReversals(w io.Writer, plan *client.UndoPlan) {
	if n := plan.NewListings.Total(); n > 0 {
		cli.Printf(w, "{undo}ends %s%s\n", i18n.Count(n, "new listing"), codesText(plan.NewListings))
	}
	if o.shouldEndAsErrors {
		return
	}
	if n := plan.RevisedListings.Total(); n > 0 {
		cli.Printf(w, "restores the earlier contents of %s%s\n", i18n.Count(n, "listing"), codesText(plan.RevisedListings))
	}
	if n := plan.LiftedListings.Total(); n > 0 {
		cli.Printf(w, "puts %s back in force%s\n", i18n.Count(n, "lifted listing"), codesText(plan.LiftedListings))
	}
	if n := plan.EndedByEarlierUndo(); o.isAbuse && n > 0 {
		cli.Printf(w, "marks %s from an earlier undo as abuse\n", i18n.Count(n, "listing"))
	}
}

// codesText formats listing counts by risk code, such as " (2,990 code 12 Merchant fraud, 10 code
// 03 …)".
func codesText(counts client.CodeCount) string {
	var parts i18n.List
	codes := slices.SortedFunc(maps.Keys(counts), func(a, b uint16) int {
		if counts[a] != counts[b] {
			return counts[b] - counts[a]
		}
		return int(a) - int(b)
	})
	for _, code := range codes {
		name, _ := risk.RiskTypeOf(code)
		text := strings.TrimSpace(cli.Tr("code %02d %s", code, cli.InLocale(name.English, name.Chinese)))
		if len(counts) > 1 {
			text = cli.FormatCount(counts[code]) + " " + text
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return ""
	}
	return cli.Tr("{undo codes} (%s)", parts)
}

func (o *undoOptions) printResult(w io.Writer, result *client.UndoResult) {
	switch {
	case o.suspend:
		cli.Printf(w, "%s suspended", cli.FormatCount(result.Ended))
	case o.resume:
		cli.Printf(w, "%s in force again", cli.FormatCount(result.Ended))
	default:
		cli.Printf(w, "%s ended, %s restored, %s in force again",
			cli.FormatCount(result.Ended), cli.FormatCount(result.Restored), cli.FormatCount(result.Reinstated))
	}
	cli.Printf(w, " (ledger size %d)\n", result.LedgerSize)
	printRefusals(w, cli.Tr("%s skipped: %s\n"), result.Refusals)
	printListingsToReportAgain(w, result.Refusals)
}

// translateUndoError adds a Chinese translation to a NothingChangedError. Other errors are returned
// unchanged.
func translateUndoError(err error) error {
	unchangedErr, ok := errors.AsType[*client.NothingChangedError](err)
	switch {
	case !ok:
		return err
	case !unchangedErr.Since.IsZero():
		return problem.Errorf("{nothing changed since}%[1]w", err, unchangedErr.Reporter, cli.TimeWithZone(unchangedErr.Since))
	case !unchangedErr.OtherReporter.IsZero():
		return problem.Errorf("{changed by another reporter}%[1]w",
			err, unchangedErr.From, unchangedErr.To, unchangedErr.OtherReporter)
	}
	return problem.Errorf("{nothing changed in range}%[1]w", err, unchangedErr.Reporter, unchangedErr.From, unchangedErr.To)
}

// noteUndoCommand is like shared.PrintUndoCommand, but writes to standard error. It is used after an
// interrupted import.
func noteUndoCommand(cmd *cobra.Command, result client.ImportResult) {
	noteListedBefore(cmd, result)
	if result.UndoCommand() != "" && !result.CoversInterruptedRuns {
		cli.Note(cmd, "keep the following command, because the undo command of the next run will not cover this run")
	}
	shared.PrintUndoCommand(cmd.ErrOrStderr(), result)
}

// undoRefusals explains why the network refuses to undo the change to a listing.
var undoRefusals = map[risk.Refusal]i18n.Text{
	risk.Ended:         i18n.Textf("they were ended by a complaint, the hub or an erasure"),
	risk.NotFound:      i18n.Textf("their records expired and were deleted"),
	risk.TooOld:        i18n.Textf("their earlier versions are not stored or have expired; versions are kept for 7 days, and only of changes made since protocol 8"),
	risk.AlreadyExists: i18n.Textf("the reporter later reported or changed these listings again; undo the later change first"),
	risk.NotPermitted:  i18n.Textf("a complaint about them is open, or their reporter is quarantined"),
	risk.TooMany:       i18n.Textf("their cases have too many identifiers for one command; run the same command again"),
}

// maxPrintedListings limits the listings to report again that are printed for a person.
const maxPrintedListings = 200

// printRefusals prints one line for each reason.
func printRefusals(w io.Writer, format string, refusals []client.UndoRefusal) {
	counts := map[risk.Refusal]int{}
	for _, refusal := range refusals {
		counts[refusal.Reason]++
	}
	for _, reason := range slices.Sorted(maps.Keys(counts)) {
		text, ok := undoRefusals[reason]
		if !ok {
			text = i18n.Textf("%s", reason.String())
		}
		fmt.Fprintf(w, format, cli.FormatCount(counts[reason]), cli.Tr("%s", text))
	}
}

// listingsToReportAgain returns the ids of the listings whose earlier versions are gone.
func listingsToReportAgain(refusals []client.UndoRefusal) (ids []string) {
	for _, refusal := range refusals {
		if refusal.Reason == risk.TooOld {
			ids = append(ids, refusal.Listing.String())
		}
	}
	return ids
}

func printListingsToReportAgain(w io.Writer, refusals []client.UndoRefusal) {
	ids := listingsToReportAgain(refusals)
	if len(ids) == 0 {
		return
	}
	fmt.Fprintln(w, cli.Tr("report these listings again, for example by importing the previous file:"))
	for line := range slices.Chunk(ids[:min(len(ids), maxPrintedListings)], 10) {
		fmt.Fprintln(w, " ", strings.Join(line, " "))
	}
	if more := len(ids) - maxPrintedListings; more > 0 {
		cli.Printf(w, "  and %s more; -o json lists all\n", cli.FormatCount(more))
	}
}

// incompleteUndoError returns an error if the command has left changes in place. A listing that had
// ended for good before the preview does not count, because no command can bring it back.
func incompleteUndoError(predicted, all []client.UndoRefusal) error {
	n := len(all)
	for _, refusal := range predicted {
		if refusal.Reason == risk.Ended {
			n--
		}
	}
	if n <= 0 {
		return nil
	}
	return problem.Errorf("range: %s of its listings stay as they are; the output says why, and what to do", cli.FormatCount(n))
}
