package list

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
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

// printPlan prints the planned changes, with the number of listings and their codes.
func (o *undoOptions) printPlan(w io.Writer, planned *usecase.UndoPlan) {
	plan := planned.UndoPlan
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
	printSkips(w, planned.Skips)
	if !planned.Action.IsSuspension() {
		o.printHints(w, plan)
	}
}

func printSkips(w io.Writer, skips usecase.Warnings) {
	for _, skip := range skips {
		if skip.Remedy == nil {
			cli.Printf(w, "%s\n", skip.Text)
		} else {
			cli.Printf(w, "{skip}%s (%s)\n", skip.Text, *skip.Remedy)
		}
	}
}

func printSuspensionPlan(w io.Writer, plan *client.UndoPlan) {
	if n := plan.InForce(); n > 0 {
		cli.Printf(w, "{undo}suspends %s\n", i18n.Count(n, "listing"))
	}
	if n := plan.RevisedListings.Total(); n > 0 {
		cli.Printf(w, "the import revised %s: once suspended, they have no effect at all until the import is undone\n",
			i18n.Count(n, "older listing"))
	}
	if n := plan.LiftedListings.Total(); n > 0 {
		cli.Printf(w, "the import lifted %s: only an undo can restore them\n", i18n.Count(n, "listing"))
	}
}

func (o *undoOptions) printPlannedReversals(w io.Writer, plan *client.UndoPlan) {
	if n := plan.NewListings.Total(); n > 0 {
		cli.Printf(w, "{undo}removes %s%s\n", i18n.Count(n, "new listing"), codesText(plan.NewListings))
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

func (o *undoOptions) printResult(w io.Writer, result *usecase.UndoResult) {
	ended := cli.FormatCount(result.Ended)
	switch {
	case o.suspend:
		cli.Printf(w, "%s suspended (ledger size %d)\n", ended, result.LedgerSize)
	case o.resume:
		cli.Printf(w, "%s in force again (ledger size %d)\n", ended, result.LedgerSize)
	default:
		cli.Printf(w, "%s ended, %s restored, %s in force again (ledger size %d)\n",
			ended, cli.FormatCount(result.Restored), cli.FormatCount(result.Reinstated), result.LedgerSize)
	}
	printSkips(w, result.Skips)
	printListingsToReportAgain(w, result.Refusals)
}

// maxPrintedListings limits the listings to report again that are printed for a person.
const maxPrintedListings = 200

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
	return problem.Errorf("range: %s of its listings could not be changed; see the output for the reasons and next steps", cli.FormatCount(n))
}
