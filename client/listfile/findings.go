package listfile

import (
	"regexp"
	"slices"

	"github.com/risknet/risknet/internal/payment/outcome"
)

// A file of frauds or chargebacks is often an export of payments. Its column 交易结果 then says only that the
// payments succeeded, and another column may say which rows are meant. See [RowOptions.Finding].

// findingColumns holds indexes into a record.
type findingColumns struct {
	options     *RowOptions // nil if the caller has no finding
	results     []int       // result columns besides the one that fills the field
	chargebacks []int       // yes-or-no columns, such as 是否拒付
}

const skipReasonNoChargeback = "rows that are not marked as a chargeback"

var (
	chargebackQuestion = regexp.MustCompile(`^(?:(?:is|was|has|has_been)_?)?(?:charged?_?back|cbk|disputed?)(?:_?(?:flag|ind|indicator|yn))?\??$` +
		`|^(?:是否|有无).*(?:拒付|退单|争议)|^已?(?:拒付|退单)(?:标志|标识|标记|与否)?$`)
	noChargebackWords = wordSet("未拒付 无拒付 非拒付 未退单 不是 正常")
)

func (o *RowOptions) asksAboutChargeback(title string) bool {
	return outcome.Parse(o.Finding) == outcome.ChargedBack && chargebackQuestion.MatchString(NormaliseTitle(title))
}

func (r *RowReader) findFindingColumns(titles []string, o *RowOptions) {
	if o.Finding == "" {
		return
	}
	r.findings = findingColumns{options: o}
	for _, col := range r.unreviewedColumns {
		switch {
		case o.field(titles[col]) == "result":
			r.findings.results = append(r.findings.results, col)
		case o.asksAboutChargeback(titles[col]):
			r.findings.chargebacks = append(r.findings.chargebacks, col)
		default:
			continue
		}
		r.Unused = slices.DeleteFunc(r.Unused, func(title string) bool { return title == titles[col] })
	}
}

func (r *RowReader) resultIndex() int {
	return slices.IndexFunc(r.Columns, func(c Column) bool { return c.Field == "result" })
}

// chooseFinding fills the result with the first cell that is not an authorization result, or else empties it.
func (r *RowReader) chooseFinding(row *Row, cellAt func(col int) string) {
	if r.findings.options == nil || !r.hasField("result") {
		return
	}
	result := &row.Cells[r.resultIndex()]
	*result = omitAuthorization(*result)
	for _, col := range r.findings.results {
		if *result != "" {
			return
		}
		cell := cellAt(col)
		if yesResult := r.findings.options.resultForYes(r.layout.titles[col]); yesResult != "" {
			cell = yesNoToResult(yesResult, cell)
		}
		*result = omitAuthorization(cell)
	}
}

func omitAuthorization(cell string) string {
	cell = keywordCellType.normalise(cell)
	if outcome.Parse(ParsePaymentResult(cell)).IsAuthorization() {
		return ""
	}
	return cell
}

// skipIfNoChargeback reports whether a row has no finding of its own, and has a no or a blank in a column such
// as 是否拒付. If so, it counts the row as skipped: a payment without a chargeback is not known to be good.
func (r *RowReader) skipIfNoChargeback(row *Row, cellAt func(col int) string) bool {
	saysNo := func(col int) bool {
		word := cellWord(keywordCellType.normalise(cellAt(col)))
		return word == "" || word == "-1" || noWords[word] || noChargebackWords[word]
	}
	if !slices.ContainsFunc(r.findings.chargebacks, saysNo) || r.hasField("result") && row.Cells[r.resultIndex()] != "" {
		return false
	}
	r.countSkipped(skipReasonNoChargeback)
	return true
}
