package listfile

import (
	"maps"
	"slices"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/outcome"
)

// A file of outcomes without results is a list of frauds. If it has results under a title that the reader
// does not know, its good rows would become frauds too. So the reader watches the unused columns.

// labelEvidence summarises the cells of an unused column.
type labelEvidence struct {
	isLabelColumn               bool // by its title
	deniesFraud                 bool
	hasFraud, hasGood, hasOther bool
}

// watchUnusedCell records a cell of a column that no field reads.
func (r *RowReader) watchUnusedCell(title, cell string) {
	e := r.unusedLabels[title]
	if e == nil {
		if len(r.unusedLabels) == maxLateKeys {
			return
		}
		e = &labelEvidence{isLabelColumn: isLabelTitle(title)}
		r.unusedLabels[title] = e
	}
	const longestLabel = 32
	if len(cell) > longestLabel {
		e.hasOther = true
		return
	}
	cell = keywordCellType.normalise(cell)
	word := cellWord(cell)
	e.deniesFraud = e.deniesFraud || deniesFraud(word, e.isLabelColumn)
	if cell == "" || e.hasOther {
		return
	}
	switch label := ParseLabel(cell); {
	case outcome.Parse(label).IsFraud():
		e.hasFraud = true
	case label != "" || word == "-1":
		e.hasGood = true
	default:
		e.hasOther = true
	}
}

// RefuseUnusedLabels returns an error if an unused column of outcomes marks some rows as not fraud. If
// isStrict is set, any column that has only labels of both kinds counts, such as ones and zeros. Call it
// after the last row, if all rows would otherwise be taken for frauds.
func (r *RowReader) RefuseUnusedLabels(isStrict bool) error {
	for _, title := range slices.Sorted(maps.Keys(r.unusedLabels)) {
		e := r.unusedLabels[title]
		if !e.deniesFraud && (!isStrict || !e.hasFraud || !e.hasGood || e.hasOther) {
			continue
		}
		if slices.Contains(r.fields, "fraud") {
			return problem.Errorf("column: %q seems to mark some rows as not fraud; add --column %s to read its labels, or --column %s if every row is a fraud",
				title, problem.Mapping{Title: title, Field: "fraud"}, problem.Mapping{Title: title, Field: "-"})
		}
		return problem.Errorf("column: %q seems to mark some rows as not fraud; rename it to is_fraud and omit the result argument, or add --column %s if every row is a fraud",
			title, problem.Mapping{Title: title, Field: "-"})
	}
	return nil
}
