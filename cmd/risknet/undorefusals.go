package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// undoRefusals explains, in English and Chinese, why the network refuses to undo the change to a listing.
var undoRefusals = map[risk.Refusal][2]string{
	risk.Ended:         {"they were ended by a complaint, the hub or an erasure", "因异议申诉、清算机构终止或内容销毁而不能恢复"},
	risk.NotFound:      {"their records expired and were deleted", "记录已过期删除"},
	risk.TooOld:        {"their earlier versions are not stored or have expired; versions are kept for 7 days, and only of changes made since protocol 8", "原内容未保存或已到期：原内容只保留 7 天，且仅限协议 8 启用后的变更"},
	risk.AlreadyExists: {"the reporter later reported or changed these listings again; undo the later change first", "报送机构此后又报送或变更过；请先撤回后来的变更"},
	risk.NotPermitted:  {"a complaint about them is open, or their reporter is quarantined", "有未办结的异议申诉，或报送机构处于隔离状态"},
	risk.TooMany:       {"their cases have too many identifiers for one command; run the same command again", "案件涉及的标识过多；请再次运行同一命令"},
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
		texts, ok := undoRefusals[reason]
		if !ok {
			texts = [2]string{reason.String(), reason.String()}
		}
		fmt.Fprintf(w, format, formatCount(counts[reason]), inLocale(texts[0], texts[1]))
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
	fmt.Fprintln(w, inLocale("report these listings again, for example by importing the previous file:", "请重新报送以下名单记录（例如重新导入此前的文件）："))
	for line := range slices.Chunk(ids[:min(len(ids), maxPrintedListings)], 10) {
		fmt.Fprintln(w, " ", strings.Join(line, " "))
	}
	if more := len(ids) - maxPrintedListings; more > 0 {
		fmt.Fprintf(w, inLocale("  and %s more; -o json lists all\n", "  另有 %s 条；完整列表见 -o json\n"), formatCount(more))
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
	return bilingual.Errorf("有 %s 条名单记录未能处理，原因和处理办法见输出", "range: %s of its listings stay as they are; the output says why, and what to do", formatCount(n))
}
