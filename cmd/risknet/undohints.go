package main

import (
	"fmt"
	"io"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/wallclock"
)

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
	out := undoHintsJSON{Imports: []undoneImportJSON{}, ImportsToUndoFirst: []string{}, RepeatedReports: plan.RepeatedReports, Silenced: plan.Silenced}
	for _, entry := range plan.Imports {
		out.Imports = append(out.Imports, undoneImportJSON{fmt.Sprintf("%d-%d", entry.From, entry.To), entry.At.UTC().Format(time.RFC3339), entry.ChangedReports})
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
			cli.Printf(w, "and %s more imports and reports, the last one at %s\n", cli.FormatCount(remaining), cli.TimeWithZone(plan.Imports[len(plan.Imports)-1].At))
			return
		}
		cli.Printf(w, "%s, %s ago: changed %s\n", cli.TimeWithZone(item.At), shortDuration(now.Sub(item.At)), i18n.Count(item.ChangedReports, "listing"))
	}
}

// printHints prints the steps to take before and after the undo. It also shows the effect on the
// reporter's precision, which is the share of its reports that were correct.
func (o *undoOptions) printHints(w io.Writer, plan *client.UndoPlan) {
	for i, item := range plan.ImportsToUndoFirst {
		if o.shouldEndAsErrors { // the protocol cannot undo the later imports
			break
		}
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
		cli.Printf(w, "1 of these listings was reported again by another import, at %s; if that import was correct, repeat it after the undo\n", cli.TimeWithZone(plan.LastRepeatedAt))
	case plan.RepeatedReports > 1:
		cli.Printf(w, "%s of these listings were reported again by another import, at %s; if that import was correct, repeat it after the undo\n", cli.FormatCount(plan.RepeatedReports), cli.TimeWithZone(plan.LastRepeatedAt))
	}
	if o.shouldEndAsErrors || o.isAbuse {
		fmt.Fprintln(w, cli.Tr("counts each of the new listings as an error of its reporter"))
	}
	if o.shouldEndAsErrors || o.isAbuse && plan.IsEstimate { // an estimate knows only the cost of a plain undo
		return
	}
	if plan.PrecisionAfter < plan.Precision {
		cli.Printf(w, "lowers the reporter's precision from %d to %d per mille, so its reports carry less weight\n", plan.Precision, plan.PrecisionAfter)
	}
	if plan.PrecisionAfter < plan.Precision && !plan.IsEstimate {
		cli.Printf(w, "%s of the reporter's listings would then stop no payment any more\n", cli.FormatCount(plan.Silenced))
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

// unansweredText describes n changes that were sent, but were still unacknowledged when the command
// was interrupted.
func unansweredText(n int) string {
	if n == 0 {
		return ""
	}
	return cli.Tr(", and %s more sent but not confirmed", cli.FormatCount(n))
}
