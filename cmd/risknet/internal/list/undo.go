package list

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/usecase"
)

type undoOptions struct {
	since, reporter, note                string
	isAbuse, suspend, resume, allSources bool
	dryRun, yes                          bool
}

func newListUndoCommand() *cobra.Command {
	var o undoOptions
	cmd := &cobra.Command{
		Use:   "undo FROM-TO | undo --since TIME",
		Short: "Undo an import, or all changes by one reporter since a given time",
		Long: `Undoes changes that your institution has made to listings. FROM-TO is a range of ledger entries,
such as 51-57. You can copy it from the last line of the output of "risknet list import".

The command lifts the listings that you added. It also restores listings that you changed or lifted
in the last 7 days. An extension is undone only if its earlier date was saved. A listing that was
ended by a complaint, by the hub or by an erasure stays ended.

The command first shows what it will do, and asks for confirmation. If it is interrupted, run it
again. If some changes cannot be undone, it undoes the others, lists what you must report again, and
exits with an error.

The hub can undo another institution's changes with --reporter. The command must be signed with the
required number of hub keys (usually two). In an emergency, the hub can add --suspend, which needs
only one key and suspends the listings at once. The suspension ends with --resume and the same range,
or when the import is undone.`,
		Example: "  risknet list undo 51-57\n" +
			"  risknet list undo here-3fa2c4d1\n" +
			"  risknet list undo --since 2026-12-18T18:00 --dry-run\n" +
			"  risknet --profile hub.yaml list undo 51-57 --reporter member-2 --suspend",
		Args: cobra.MaximumNArgs(1),
	}
	f := cmd.Flags()
	f.StringVar(&o.since, "since", "",
		"undo all changes since this `time`, such as 18:00, 2h (two hours ago), 2026-12-31 or 2026-12-31T18:00")
	f.BoolVar(&o.allSources, "all-sources", false, "undo the imports of all lists in FROM-TO (default: only the first list, so that other imports that ran at the same time are kept)")
	f.StringVar(&o.reporter, "reporter", "", "hub only: undo the changes of this institution, given as a reporter id or a name")
	f.BoolVar(&o.isAbuse, "abuse", false,
		"hub only: mark the changes as deliberate abuse, so that each report counts as a false report")
	f.BoolVar(&o.suspend, "suspend", false, "hub only: suspend the listings instead of undoing the changes; needs only one key")
	f.BoolVar(&o.resume, "resume", false,
		"hub only: resume the listings that were suspended with --suspend and this range")
	f.StringVar(&o.note, "note", "", "with --suspend or --resume: explanation, as free text")
	f.BoolVar(&o.dryRun, "dry-run", false, "show what would be undone, but change nothing")
	f.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return runUndo(cmd, &o, args) }
	return cmd
}

// readAction returns the action that the flags select.
func (o *undoOptions) readAction() (selected usecase.UndoAction, err error) {
	for action, isSet := range map[usecase.UndoAction]bool{
		usecase.UndoAsAbuse: o.isAbuse, usecase.UndoSuspend: o.suspend, usecase.UndoResume: o.resume,
	} {
		if !isSet {
			continue
		}
		if selected != usecase.UndoRevert {
			return 0, cli.Usagef("suspend: use only one of --suspend, --resume and --abuse")
		}
		selected = action
	}
	return selected, nil
}

// readRequest leaves out the reporter, because resolving its name needs a node.
func (o *undoOptions) readRequest(cmd *cobra.Command, args []string) (r usecase.Undo, err error) {
	r = usecase.Undo{AllSources: o.allSources, Note: o.note, ForDraft: cli.WritesDraft(cmd) && !o.dryRun}
	r.Action, err = o.readAction()
	switch {
	case err != nil:
	case o.note != "" && !r.Action.IsSuspension():
		err = cli.Usagef("note: this flag works only with --suspend or --resume; omit --note")
	case (len(args) == 0) == (o.since == ""): // neither or both were given
		err = cli.Usagef("range: specify either --since or the FROM-TO range printed by list import")
	case o.since == "":
		r.From, r.To, err = usecase.ParseUndoRange(args[0])
	case o.allSources:
		err = cli.Usagef("all-sources: --since already undoes the changes from all lists; omit --all-sources")
	default:
		r.Since, err = readSince(cmd, o.since)
	}
	return r, err
}

func readSince(cmd *cobra.Command, text string) (time.Time, error) {
	now := wallclock.Now()
	millis, _, err := cli.ParsePastTime(text, now)
	since := time.UnixMilli(millis)
	switch {
	case err != nil:
		return since, cli.TimeError("since", err)
	case since.After(now):
		return since, cli.Usagef("since: %s is in the future; specify a time in the past", cli.TimeWithZone(since))
	}
	cli.Note(cmd, "since %s, %s ago", cli.TimeWithZone(since), shortDuration(now.Sub(since)))
	return since, nil
}

func runUndo(cmd *cobra.Command, o *undoOptions, args []string) error {
	if len(args) == 1 && strings.HasPrefix(args[0], apiv1.OwnListPrefix) {
		return cli.WithNode(cmd, func(c *client.Client) error { return undoOwnList(cmd, c, o, args[0]) })
	}
	request, err := o.readRequest(cmd, args)
	if err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		if request.Reporter, err = shared.ResolveReporterID(cmd, c, o.reporter); err != nil {
			return err
		}
		progress := cli.NewMeter(cmd, "changes found", 0)
		plan, err := request.Plan(cmd.Context(), c, progress.Update)
		progress.Finish()
		if err != nil {
			return err
		}
		shared.NoteWarnings(cmd, plan.Warnings)
		out := newUndoJSON(plan.UndoPlan)
		if o.dryRun {
			return o.printDryRun(cmd, plan, out)
		}
		o.printPlan(cmd.ErrOrStderr(), plan)
		if plan.Count == 0 {
			out.applyResult(client.UndoResult{Refusals: plan.Refusals})
			err := cli.Emit(cmd, out, func(w io.Writer) { printNothingToUndo(w, plan.UndoPlan) })
			return cmp.Or(err, incompleteUndoError(plan.Refusals, plan.Refusals))
		}
		if err := cli.Confirm(cmd, o.yes, "Apply this to all nodes in the network?"); err != nil {
			return err
		}
		return o.send(cmd, signer, plan, out)
	})
}

func (o *undoOptions) printDryRun(cmd *cobra.Command, plan *usecase.UndoPlan, out *undoJSON) error {
	if plan.Action.IsSuspension() {
		out.applyResult(client.UndoResult{Ended: plan.Count})
	} else if o.isAbuse {
		out.Ended += plan.EndedByEarlierUndo()
	}
	out.addRefusals(plan.Refusals)
	return cli.Emit(cmd, out, func(w io.Writer) {
		o.printPlan(w, plan)
		if plan.Count == 0 {
			printNothingToUndo(w, plan.UndoPlan)
		}
	})
}

func printNothingToUndo(w io.Writer, plan *client.UndoPlan) {
	if incompleteUndoError(plan.Refusals, plan.Refusals) == nil {
		fmt.Fprintln(w, cli.Tr("there is nothing to do"))
	}
	printListingsToReportAgain(w, plan.Refusals)
}

func (o *undoOptions) send(cmd *cobra.Command, signer *client.Author, plan *usecase.UndoPlan, out *undoJSON) error {
	progress := cli.NewMeter(cmd, "undo", int64(plan.Count))
	result, err := plan.Apply(cmd.Context(), signer, progress.Update)
	progress.Finish()
	if _, isDrafted := errors.AsType[*client.AddedToDraftError](err); err != nil && !isDrafted {
		o.noteInterruption(cmd, plan, &result.UndoResult)
	}
	if err != nil {
		return err
	}
	out.applyResult(result.UndoResult)
	err = cli.Emit(cmd, out, func(w io.Writer) { o.printResult(w, &result) })
	return cmp.Or(err, incompleteUndoError(plan.Refusals, result.Refusals))
}

func (o *undoOptions) noteInterruption(cmd *cobra.Command, plan *usecase.UndoPlan, result *client.UndoResult) {
	done, total := cli.FormatCount(result.Done()), cli.FormatCount(plan.Count)
	command := o.continueCommand(plan.UndoPlan)
	if result.Unanswered == 0 {
		cli.Note(cmd, "%s of %s done before the interruption; to continue, run: %s", done, total, command)
		return
	}
	cli.Note(cmd, "%s of %s done before the interruption, and %s more sent but not confirmed; to continue, run: %s",
		done, total, cli.FormatCount(result.Unanswered), command)
}

// continueCommand returns the command line that resumes an interrupted undo.
func (o *undoOptions) continueCommand(plan *client.UndoPlan) string {
	text := client.UndoCommand(plan.From, plan.To)
	if o.reporter != "" {
		text += " --reporter " + plan.Reporter.String()
	}
	for _, flag := range []struct {
		isSet bool
		name  string
	}{
		{o.allSources || o.since != "", "all-sources"},
		{o.isAbuse, "abuse"},
		{o.suspend, "suspend"},
		{o.resume, "resume"},
	} {
		if flag.isSet {
			text += " --" + flag.name
		}
	}
	return text
}

// undoHintsJSON holds information that the user needs before confirming `list undo`, which reverts
// imports of listings.
type undoHintsJSON struct {
	Imports            []undoneImportJSON `json:"imports"`
	ImportsToUndoFirst []string           `json:"first"`              // ledger ranges to undo first, newest first
	RepeatedReports    int                `json:"named_again"`        // listings that another import reported again without changes
	Silenced           int                `json:"silenced,omitempty"` // listings that would stop no payment any more
}

type undoneImportJSON struct {
	Range    string `json:"range"`
	At       string `json:"at"`
	Listings int    `json:"listings"`
}

func newUndoHintsJSON(plan *client.UndoPlan) undoHintsJSON {
	out := undoHintsJSON{
		Imports:            []undoneImportJSON{},
		ImportsToUndoFirst: []string{},
		RepeatedReports:    plan.RepeatedReports,
		Silenced:           plan.Silenced,
	}
	for _, entry := range plan.Imports {
		out.Imports = append(out.Imports, undoneImportJSON{
			fmt.Sprintf("%d-%d", entry.From, entry.To),
			entry.At.UTC().Format(time.RFC3339),
			entry.ChangedReports,
		})
	}
	for _, entry := range plan.ImportsToUndoFirst {
		out.ImportsToUndoFirst = append(out.ImportsToUndoFirst, fmt.Sprintf("%d-%d", entry.From, entry.To))
	}
	return out
}

const maxImportLines = 10

// printImports prints the imports whose changes will be undone.
func printImports(w io.Writer, plan *client.UndoPlan) {
	now := wallclock.Now()
	for i, item := range plan.Imports {
		if remaining := len(plan.Imports) - i; i == maxImportLines-1 && remaining > 1 {
			cli.Printf(w, "and %s more imports and reports, the last one at %s\n",
				cli.FormatCount(remaining), cli.TimeWithZone(plan.Imports[len(plan.Imports)-1].At))
			return
		}
		cli.Printf(w, "%s, %s ago: changed %s\n", cli.TimeWithZone(item.At),
			shortDuration(now.Sub(item.At)), i18n.Count(item.ChangedReports, "listing"))
	}
}

// printHints prints the steps to take before and after the undo. It also shows the effect on the
// reporter's precision, which is the share of its reports that were correct.
func (o *undoOptions) printHints(w io.Writer, plan *client.UndoPlan) {
	for i, item := range plan.ImportsToUndoFirst {
		text := client.UndoCommand(item.From, item.To)
		if o.reporter != "" {
			text += " --reporter " + plan.Reporter.String()
		}
		if i == 0 {
			cli.Printf(w, "first run: %s\n", text)
		} else {
			cli.Printf(w, "{undo}then: %s\n", text)
		}
	}
	switch {
	case plan.RepeatedReports == 1:
		cli.Printf(w, "1 of these listings was reported again by another import, at %s; if that import was correct, repeat it after the undo\n",
			cli.TimeWithZone(plan.LastRepeatedAt))
	case plan.RepeatedReports > 1:
		cli.Printf(w, "%s of these listings were reported again by another import, at %s; if that import was correct, repeat it after the undo\n",
			cli.FormatCount(plan.RepeatedReports), cli.TimeWithZone(plan.LastRepeatedAt))
	}
	if o.isAbuse {
		fmt.Fprintln(w, cli.Tr("counts each new listing as an error by its reporter"))
	}
	if o.isAbuse && plan.IsEstimate { // an estimate knows only the cost of a plain undo
		return
	}
	if plan.PrecisionAfter < plan.Precision {
		cli.Printf(w, "lowers the reporter's precision from %d to %d per mille, so its reports carry less weight\n",
			plan.Precision, plan.PrecisionAfter)
	}
	if plan.PrecisionAfter < plan.Precision && !plan.IsEstimate {
		cli.Printf(w, "%s of the reporter's listings would then no longer stop any payments\n", cli.FormatCount(plan.Silenced))
	}
}

// shortDuration formats a duration as a whole number of seconds, minutes, hours or days.
func shortDuration(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return cli.Tr("%d s", int(d.Seconds()))
	case d < 2*time.Hour:
		return cli.Tr("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return cli.Tr("%d h", int(d.Hours()))
	}
	return cli.Tr("%d days", int(d.Hours()/24))
}
