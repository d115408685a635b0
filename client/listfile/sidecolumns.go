package listfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// sideColumn is a remark or an unused column that the user has not mapped. Its cells never list or lift a subject,
// but they may contradict their row.
type sideColumn struct {
	title         string
	index         int
	isRemovalDate bool
	isApproval    bool // an empty cell may mean that a removal is still open
}

var (
	approvalTitle = regexp.MustCompile(`审批|审核|复核|批准|批复|核准|通过|同意|决定|approv|decision|decided|reviewed`)
	// otherEndTitle matches a date that ends something other than a listing, or only asks for its end.
	otherEndTitle = regexp.MustCompile(`合作|合同|协议|登记|申请|request`)
)

func (r *RowReader) findSideColumns(titles []string) {
	for col, title := range titles {
		i := slices.Index(r.columnIndexes, col)
		isRemark := i >= r.mappedCount && (r.Columns[i].Field == "note" || r.Columns[i].Field == "note_zh")
		if !isRemark && (strings.TrimSpace(title) == "" || r.isUsedColumn(col)) {
			continue
		}
		name := NormaliseTitle(title)
		r.sideColumns = append(r.sideColumns, sideColumn{
			title:         title,
			index:         col,
			isRemovalDate: dateTitle.MatchString(name) && removalTitle.MatchString(name) && !otherEndTitle.MatchString(name),
			isApproval:    approvalTitle.MatchString(name),
		})
	}
}

// clearingWordIn returns the clearing word that is a whole cell or a whole Chinese clause of it, or "". So
// 已解除合作 (partnership ended) has none.
func clearingWordIn(cell string) string {
	const longestWord = 20
	if len(cell) <= longestWord {
		if word := risk.FoldWord(strings.Trim(cell, quoteCutset+".")); clearingWords[word] {
			return word
		}
	}
	for clause := range strings.FieldsFuncSeq(cell, func(c rune) bool { return !unicode.Is(unicode.Han, c) }) {
		if clearingWords[clause] {
			return clause
		}
	}
	return ""
}

// applySideColumns records the doubts that the side columns raise about a row of a list or a notice.
func (r *RowReader) applySideColumns(row *Row, cellAt func(col int) string) {
	isRemoval := r.onlyRemoved || r.hasEndDate(row.Cells)
	var emptyApprovals []string
	for _, c := range r.sideColumns {
		cell := cellAt(c.index)
		if isRemoval && c.isApproval && (strings.TrimSpace(cell) == "" || token.IsMissing(cell)) {
			emptyApprovals = append(emptyApprovals, c.title)
		}
		if isRemoval {
			row.doubts.NewListing = cmp.Or(row.doubts.NewListing, r.refuseClearedCell(c, cell))
		} else {
			row.doubts.Listing = cmp.Or(row.doubts.Listing, r.refuseClearedCell(c, cell))
		}
	}
	r.removals.addVerdictTitles(emptyApprovals, func(string) bool { return true })
}

func (r *RowReader) refuseClearedCell(c sideColumn, cell string) error {
	field := helperStatus
	switch {
	case c.isRemovalDate && !isNoDate(cell) && r.isPastDate(cell):
		field = helperDelisted
	case clearingWordIn(cell) == "":
		return nil
	}
	return problem.Errorf("column: %q says that the subject was cleared; %s", c.title, problem.Remedy(
		"add --column %s to skip such rows, or --column %s to list them too",
		"enter %s under “Columns” to skip such rows, or %s to list them too",
		problem.Mapping{Title: c.title, Field: field}, problem.Mapping{Title: c.title, Field: noField}))
}

// rejectClearedOutcome rejects a row that would be recorded as fraud although a side column clears it.
func (r *RowReader) rejectClearedOutcome(row *Row, cellAt func(col int) string) {
	for _, c := range r.sideColumns {
		if word := clearingWordIn(cellAt(c.index)); word != "" {
			row.setError(problem.Errorf("result: %q in the column %q says that the payment is no fraud; delete the row, or ignore the column with --column %s",
				word, c.title, problem.Mapping{Title: c.title, Field: noField}))
			return
		}
	}
}
