package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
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
	out := &undoJSON{Reporter: plan.Reporter.String(), Range: fmt.Sprintf("%d-%d", plan.From, plan.To), Ended: plan.NewListings.Total(), ContentsRestored: plan.RevisedListings.Total(), Reinstated: plan.LiftedListings.Total(),
		Unchanged: plan.AlreadyUndone, SkippedByReason: maps.Clone(plan.UnchangedByReason), Codes: map[string]int{}, undoHintsJSON: newUndoHintsJSON(plan)}
	for _, counts := range []client.CodeCount{plan.NewListings, plan.RevisedListings, plan.LiftedListings} {
		for code, n := range counts {
			out.Codes[fmt.Sprintf("%02d", code)] += n
		}
	}
	return out
}

// applyResult replaces the predicted counts with the actual result.
func (out *undoJSON) applyResult(result client.UndoResult) {
	out.Ended, out.ContentsRestored, out.Reinstated, out.Size = result.Ended, result.Restored, result.Reinstated, result.LedgerSize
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
var unchangedReasons = []struct{ reason, english, chinese string }{
	{"hub", "the hub has ended", "清算机构已终止"},
	{"complaint", "a complaint has ended", "因异议申诉已终止"},
	{"reporter", "the reporter has lifted as an error", "报送机构已作误报撤销"},
	{"time", "expired in the meantime", "其间已到期"},
	{"changed", "the reporter has since changed again", "报送机构此后又作了变更"},
	{"source", "came from another list (add --all-sources to undo that list too)", "来自其他名单（--all-sources 可一并撤回）"},
}

// printPlan prints the planned changes, with the number of listings and their codes.
func (o *undoOptions) printPlan(w io.Writer, plan *client.UndoPlan) {
	printLine := func(n int, noun, english, chinese string, counts client.CodeCount) {
		if n > 0 {
			fmt.Fprintf(w, "%s%s\n", inLocale(fmt.Sprintf(english, countText(n, noun)), fmt.Sprintf(chinese, formatCount(n))), codesText(counts))
		}
	}
	printImports(w, plan)
	switch {
	case o.suspend:
		printLine(plan.InForce(), "listing", "suspends %s", "暂停 %s 条名单记录", nil)
		printLine(plan.RevisedListings.Total(), "older listing", "the import has revised %s: a suspension takes all their effect until the import is undone", "该导入修改了 %s 条原有记录：暂停后、导入撤回前，这些记录完全不生效", nil)
		printLine(plan.LiftedListings.Total(), "listing", "the import has lifted %s: only an undo puts them back", "该导入撤销了 %s 条记录：只有撤回导入才能恢复", nil)
	case o.resume:
		printLine(plan.Suspended(), "suspended listing", "brings %s back into force", "恢复 %s 条已暂停的名单记录", nil)
		printLine(plan.SuspendedOtherwise(), "listing", "skips %s that this range did not suspend (see risknet inbox tail, and risknet list resume)", "保留 %s 条：并非随本范围暂停（见 risknet inbox tail 和 risknet list resume）", nil)
	default:
		printLine(plan.NewListings.Total(), "new listing", "ends %s", "终止 %s 条新增名单记录", plan.NewListings)
		if o.shouldEndAsErrors {
			break
		}
		printLine(plan.RevisedListings.Total(), "listing", "restores the earlier contents of %s", "恢复 %s 条记录的原内容", plan.RevisedListings)
		printLine(plan.LiftedListings.Total(), "lifted listing", "puts %s back in force", "使 %s 条已撤销的记录重新生效", plan.LiftedListings)
		if o.isAbuse {
			printLine(plan.EndedByEarlierUndo(), "listing", "marks %s from an earlier undo as abuse", "将 %s 条已撤回的记录认定为滥用", nil)
		}
	}
	printLine(plan.AlreadyUndone, "listing", "skips %s that an earlier undo already reverted", "此前已撤回 %s 条", nil)
	for _, row := range unchangedReasons {
		printLine(plan.UnchangedByReason[row.reason], "listing", "skips %s that "+row.english, "保留 %s 条："+row.chinese, nil)
	}
	printRefusals(w, inLocale("cannot undo %s: %s\n", "%s 条无法撤回：%s\n"), plan.Refusals)
	if !o.suspend && !o.resume {
		o.printHints(w, plan)
	}
}

// codesText formats listing counts by risk code, such as " (2,990 code 12 Merchant fraud, 10 code
// 03 …)".
func codesText(counts client.CodeCount) string {
	var parts []string
	codes := slices.SortedFunc(maps.Keys(counts), func(a, b uint16) int {
		if counts[a] != counts[b] {
			return counts[b] - counts[a]
		}
		return int(a) - int(b)
	})
	for _, code := range codes {
		name, _ := risk.RiskTypeOf(code)
		text := strings.TrimSpace(fmt.Sprintf(inLocale("code %02d %s", "类型 %02d %s"), code, inLocale(name.English, name.Chinese)))
		if len(counts) > 1 {
			text = formatCount(counts[code]) + " " + text
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

func (o *undoOptions) printResult(w io.Writer, result *client.UndoResult) {
	switch {
	case o.suspend:
		fmt.Fprintf(w, inLocale("%s suspended", "已暂停 %s 条"), formatCount(result.Ended))
	case o.resume:
		fmt.Fprintf(w, inLocale("%s in force again", "已恢复 %s 条"), formatCount(result.Ended))
	default:
		fmt.Fprintf(w, inLocale("%s ended, %s restored, %s in force again", "已终止 %s 条，恢复原内容 %s 条，重新生效 %s 条"), formatCount(result.Ended), formatCount(result.Restored), formatCount(result.Reinstated))
	}
	fmt.Fprintf(w, inLocale(" (ledger size %d)\n", "（账本大小 %d）\n"), result.LedgerSize)
	printRefusals(w, inLocale("%s skipped: %s\n", "%s 条未处理：%s\n"), result.Refusals)
	printListingsToReportAgain(w, result.Refusals)
}

// translateUndoError adds a Chinese translation to a NothingChangedError. Other errors are returned
// unchanged.
func translateUndoError(err error) error {
	unchangedErr, ok := errors.AsType[*client.NothingChangedError](err)
	switch {
	case ok && !unchangedErr.OtherReporter.IsZero():
		return bilingual.Errorf("该范围内的变更属于其他机构：请由该机构自行撤回，或联系清算机构", "%w", err)
	case ok:
		return bilingual.Errorf("该范围内本机构没有变更任何名单记录：请使用 list import 结束时给出的范围，或用 --since 指定时间", "%w", err)
	}
	return err
}

// importUndoJSON has the ledger range of an import, under the key of the command that works.
type importUndoJSON struct {
	Undo         string `json:"undo,omitempty"`           // argument for `risknet list undo`
	UndoAsErrors string `json:"undo_as_errors,omitempty"` // the same, if it needs --as-errors
}

func newImportUndoJSON(result client.ImportResult) importUndoJSON {
	switch {
	case result.UndoCommand() == "":
		return importUndoJSON{}
	case result.LacksUndo:
		return importUndoJSON{UndoAsErrors: result.LedgerRange()}
	}
	return importUndoJSON{Undo: result.LedgerRange()}
}

// printUndoCommand prints the command that undoes an import, as far as the protocol allows.
func printUndoCommand(w io.Writer, result client.ImportResult) {
	command := result.UndoCommand()
	switch {
	case !result.CanUndo:
	case !result.LacksUndo:
		fmt.Fprintf(w, inLocale("to take this back: %s\n", "如需撤回：%s\n"), command)
	case command == "":
		fmt.Fprintf(w, inLocale("this cannot be undone, because the network's protocol is below %d; to correct it, import the right data\n", "网络协议低于 %d，无法撤回；如需更正，请导入正确的数据\n"), client.UndoProtocol)
	default:
		fmt.Fprintf(w, inLocale("this cannot be undone, because the network's protocol is below %d; to end only the new listings, each as a false report: %s\n", "网络协议低于 %d，无法撤回；如需终止新增的名单记录（每条计为一次误报）：%s\n"), client.UndoProtocol, command)
	}
}

// noteUndoCommand is like printUndoCommand, but writes to standard error. It is used after an
// interrupted import.
func noteUndoCommand(cmd *cobra.Command, result client.ImportResult) {
	noteListedBefore(cmd, result)
	if result.UndoCommand() != "" && !result.CoversInterruptedRuns {
		note(cmd, "%s", inLocale("keep the following command, because the undo command of the next run will not cover this run", "请保存下面的命令：再次运行时给出的撤回命令不包含本次导入"))
	}
	printUndoCommand(cmd.ErrOrStderr(), result)
}
