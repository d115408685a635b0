package listfile

import (
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// A list of referrals has rows to block and rows to trust in one table. In an export of frauds, "allow"
// is only the old system's decision. The reader cannot tell these apart, so the user must.

var (
	allowingWords = wordSet("trust trusted allow allowed permit 放行 信任 可信 允许 whitelist whitelisted allowlist 白名单 " +
		"allow_always always_allow benign safe 加白 不拦截")
	// passingWords are ambiguous outside a status column, as in spf=pass.
	passingWords = wordSet("pass accept")
)

// findUnreviewedColumns returns the columns whose meaning neither a field nor the user gives.
func (r *RowReader) findUnreviewedColumns(titles []string, o *RowOptions) (columns []int) {
	for col, title := range titles {
		isMapped := slices.ContainsFunc(r.helperColumns, func(h auxiliaryColumn) bool { return h.index == col && h.isMapped })
		i := slices.Index(r.columnIndexes, col)
		isRead := i >= 0 && (r.Columns[i].Field != "advice" || !o.OverridesAdvice)
		if strings.TrimSpace(title) != "" && !isMapped && !isRead {
			columns = append(columns, col)
		}
	}
	return columns
}

func (r *RowReader) refuseAllowedRecord(rec *record) error {
	if !r.isBlacklist || r.onlyRemoved {
		return nil
	}
	for _, col := range r.unreviewedColumns {
		if col < len(rec.fields) && r.allowsRow(col, r.isLabelColumn[col], rec.fields[col]) {
			return allowedRowError(rec.line, r.layout.titles[col], rec.fields[col])
		}
	}
	return nil
}

// noKeyColumn stands for a key of a JSON object that has no column.
const noKeyColumn = -1

func (r *RowReader) refuseAllowedObject(line int, text string) error {
	if !r.isBlacklist || r.format != FormatNDJSON || !mayHaveAllowingWord(text) {
		return nil
	}
	object, _ := r.decodeObject(strings.TrimSuffix(text, ",")) // readObject rejects an invalid line
	for _, key := range slices.Sorted(maps.Keys(object)) {
		col, hasColumn := r.keyIndexes[key]
		if !hasColumn {
			col = noKeyColumn
		}
		isUnreviewed := slices.Contains(r.unreviewedColumns, col) || !hasColumn && !r.options.isLeftOut(key)
		if cell, _ := scalarText(object[key]); isUnreviewed && r.allowsRow(col, isLabelTitle(key), cell) {
			return allowedRowError(line, key, cell)
		}
	}
	return nil
}

func mayHaveAllowingWord(text string) bool {
	text = risk.FoldWord(text)
	for _, words := range []map[string]bool{allowingWords, goodWords, labelTitles} {
		for word := range words {
			if strings.Contains(text, word) {
				return true
			}
		}
	}
	return strings.Contains(text, `\u`) || strings.Contains(text, "pass") || strings.Contains(text, "accept")
}

// allowsRow reports whether a cell says that its row is good, and no status column skips the row for it.
func (r *RowReader) allowsRow(col int, isLabelColumn bool, cell string) bool {
	const longestWord = 20
	if len(cell) > longestWord {
		return false
	}
	word := strings.ToLower(strings.TrimSpace(cell))
	if slices.ContainsFunc(r.helperColumns, func(h auxiliaryColumn) bool { return h.index == col }) {
		return (allowingWords[word] || passingWords[word]) && !unlistedStatuses[word]
	}
	if isLabelColumn {
		word = cellWord(cell)
	}
	return allowingWords[word] || goodWords[risk.FoldWord(word)] || deniesFraud(word, isLabelColumn)
}

func allowedRowError(line int, title, cell string) error {
	return problem.Errorf("file: line %d contains %q in column %q, so it may not belong on a blacklist; %s",
		line, strings.TrimSpace(cell), title, problem.Remedy(
			"add --column %s to skip such rows, or --column %s to list them too",
			"enter %s under “Columns” to skip such rows, or %s to list them too",
			problem.Mapping{Title: title, Field: "state"}, problem.Mapping{Title: title, Field: "-"}))
}
