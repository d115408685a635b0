package main

import (
	"fmt"
	"io"
	"time"

	"github.com/risknet/risknet/client"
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
			fmt.Fprintf(w, inLocale("and %s more imports and reports, the last one at %s\n", "另有 %s 次导入或报送，最后一次在 %s\n"), formatCount(remaining), timeWithZone(plan.Imports[len(plan.Imports)-1].At))
			return
		}
		fmt.Fprintf(w, inLocale("%s, %s ago: changed %s\n", "%s（%s前）：变更 %s 条名单记录\n"), timeWithZone(item.At), shortDuration(now.Sub(item.At)), inLocale(countText(item.ChangedReports, "listing"), formatCount(item.ChangedReports)))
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
		fmt.Fprintf(w, "%s%s\n", inLocale([]string{"first run: ", "then: "}[min(i, 1)], []string{"请先执行：", "然后执行："}[min(i, 1)]), text)
	}
	if plan.RepeatedReports > 0 {
		verb := "were"
		if plan.RepeatedReports == 1 {
			verb = "was"
		}
		fmt.Fprintf(w, inLocale("%s of these listings "+verb+" reported again by another import, at %s; if that import was correct, repeat it after the undo\n", "其中 %s 条在 %s 又被另一次导入报送；如果那份名单无误，请在撤回后重新导入\n"), formatCount(plan.RepeatedReports), timeWithZone(plan.LastRepeatedAt))
	}
	if o.shouldEndAsErrors || o.isAbuse {
		fmt.Fprintln(w, inLocale("counts each of the new listings as an error of its reporter", "每条新增名单记录均计为报送机构的一次误报"))
	}
	if o.shouldEndAsErrors || o.isAbuse && plan.IsEstimate { // an estimate knows only the cost of a plain undo
		return
	}
	if plan.PrecisionAfter < plan.Precision {
		fmt.Fprintf(w, inLocale("lowers the reporter's precision from %d to %d per mille, so its reports carry less weight\n", "报送机构的准确率将从千分之 %d 降至千分之 %d，其报送的权重随之降低\n"), plan.Precision, plan.PrecisionAfter)
	}
	if plan.PrecisionAfter < plan.Precision && !plan.IsEstimate {
		fmt.Fprintf(w, inLocale("%s of the reporter's listings would then stop no payment any more\n", "届时该机构有 %s 条名单记录不再拦截任何交易\n"), formatCount(plan.Silenced))
	}
}

// timeWithZone formats a time with its zone, in a form that --since accepts.
func timeWithZone(t time.Time) string { return t.Format("2006-01-02 15:04:05-07:00") }

// shortDuration formats a duration as a whole number of seconds, minutes, hours or days.
func shortDuration(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf(inLocale("%d s", "%d 秒"), int(d.Seconds()))
	case d < 2*time.Hour:
		return fmt.Sprintf(inLocale("%d min", "%d 分钟"), int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf(inLocale("%d h", "%d 小时"), int(d.Hours()))
	}
	return fmt.Sprintf(inLocale("%d days", "%d 天"), int(d.Hours()/24))
}

// unansweredText describes n changes that were sent, but were still unacknowledged when the command
// was interrupted.
func unansweredText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(", and %s more sent but not confirmed", formatCount(n))
}
