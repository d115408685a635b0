package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/token"
)

// A file of frauds or chargebacks is often an export of payments. Its column 交易结果 then says only how the
// payments ended, and a yes-or-no column may say which rows are meant. See [RowOptions.Finding].

// findingColumns are the columns that decide whether a row gets the caller's finding.
type findingColumns struct {
	finding   outcome.Result // zero if the caller has none
	results   []resultColumn
	questions []questionColumn
	selectors []questionColumn // the questions that select the rows
	indexes   []int            // of all these columns in a record
}

// resultColumn has results in words.
type resultColumn struct {
	index int
	// isPaymentStatus is set for a title such as 交易结果. Under 核查结论, a word such as 正常 may deny the fraud.
	isPaymentStatus bool
}

// questionColumn is a yes-or-no column, such as 是否拒付.
type questionColumn struct {
	index int
	title string
	topic outcome.Result // what yes means
}

const (
	skipReasonNoChargeback = "rows that are not marked as a chargeback"
	skipReasonNoFinding    = "rows that are not marked with the result that you passed"
)

var (
	chargebackQuestion = regexp.MustCompile(`^(?:(?:is|was|has|has_been)_?)?(?:charged?_?back|cbk?|disputed?)(?:_?(?:flag|ind|indicator|yn|y/n))?\??$` +
		`|^(?:charge_?back|cbk?)_?status$|^(?:是否|有无).*(?:拒付|退单|争议)|^已?(?:拒付|退单)(?:标志|标识|标记|与否|状态|情况)?$`)
	paymentStatusTitle = regexp.MustCompile(`^(?:交易|支付|付款|订单|授权|transaction|payment|trade|order|auth)`)

	chargebackWords   = wordSet("有 有拒付 退单 已退单 已发生 lost")
	noChargebackWords = wordSet("未拒付 无拒付 非拒付 未退单 不是")
)

func (o *RowOptions) asksAboutChargeback(title string) bool {
	return o.Finding != "" && chargebackQuestion.MatchString(NormaliseTitle(title))
}

func (r *RowReader) findFindingColumns(titles []string, o *RowOptions) {
	if o.Finding == "" {
		return
	}
	f := findingColumns{finding: outcome.Parse(o.Finding)}
	if i := r.resultIndex(); i >= 0 {
		f.add(r.columnIndexes[i], titles[r.columnIndexes[i]], o)
	}
	for _, col := range r.unreviewedColumns {
		if o.field(titles[col]) == "result" || o.asksAboutChargeback(titles[col]) {
			f.add(col, titles[col], o)
			r.Unused = slices.DeleteFunc(r.Unused, func(title string) bool { return title == titles[col] })
		}
	}
	// A fraud need not be charged back, nor the reverse. So the other question counts only if it is the only one.
	f.selectors = slices.DeleteFunc(slices.Clone(f.questions), func(q questionColumn) bool {
		return (q.topic == outcome.ChargedBack) != (f.finding == outcome.ChargedBack)
	})
	if len(f.selectors) == 0 {
		f.selectors = f.questions
	}
	r.findings = f
}

func (f *findingColumns) add(col int, title string, o *RowOptions) {
	f.indexes = append(f.indexes, col)
	topic := outcome.Parse(o.resultForYes(title))
	if o.asksAboutChargeback(title) {
		topic = outcome.ChargedBack
	}
	switch {
	case topic.IsFinding():
		f.questions = append(f.questions, questionColumn{index: col, title: title, topic: topic})
	case !topic.IsAuthorization():
		f.results = append(f.results, resultColumn{index: col, isPaymentStatus: paymentStatusTitle.MatchString(NormaliseTitle(title))})
	}
}

func (r *RowReader) resultIndex() int {
	return slices.IndexFunc(r.Columns, func(c Column) bool { return c.Field == "result" })
}

// chooseFinding sets a row's result to its own finding, or empties it. It returns false, and counts the row as
// skipped, if a yes-or-no column excludes the row.
func (r *RowReader) chooseFinding(row *Row, cellAt func(col int) string) bool {
	f := &r.findings
	if !f.finding.IsFinding() {
		return true
	}
	own := f.ownFinding(cellAt)
	if i := r.resultIndex(); i >= 0 {
		row.Cells[i] = own
	}
	if own != "" {
		return true
	}
	for _, q := range f.selectors {
		switch isSelected, err := q.supports(f.finding, cellAt(q.index)); {
		case err != nil:
			row.setError(err)
			return true
		case isSelected:
		case q.topic == outcome.ChargedBack && f.finding.IsFraud():
			r.countSkipped(skipReasonNoChargeback)
			return false
		default:
			r.countSkipped(skipReasonNoFinding)
			return false
		}
	}
	if f.finding.IsFraud() {
		r.rejectClearedOutcome(row, cellAt)
	}
	return true
}

// ownFinding returns the first result that is not a payment's status, or else confirmed_fraud for a yes under
// a title such as 是否欺诈. An unknown word is returned as it is, for the caller to reject.
func (f *findingColumns) ownFinding(cellAt func(col int) string) string {
	for _, c := range f.results {
		cell := keywordCellType.normalise(cellAt(c.index))
		result := ParsePaymentResult(cell)
		isUnknown := cell != "" && result == ""
		if outcome.Parse(result).IsFinding() || isUnknown && (!c.isPaymentStatus || noChargebackWords[cell]) {
			return cell
		}
	}
	if f.finding.IsFraud() && f.isMarkedAsFraud(cellAt) {
		return outcome.ConfirmedFraud.String()
	}
	return ""
}

// isMarkedAsFraud reports whether a column such as 是否欺诈 says yes, and none such as 是否误报 disagrees.
func (f *findingColumns) isMarkedAsFraud(cellAt func(col int) string) (isMarked bool) {
	for _, q := range f.questions {
		if q.topic == outcome.ChargedBack {
			continue
		}
		if isFraud, _ := q.supports(outcome.ConfirmedFraud, cellAt(q.index)); !isFraud {
			return false
		}
		isMarked = isMarked || q.topic == outcome.ConfirmedFraud
	}
	return isMarked
}

// supports reports whether a cell clearly agrees with a finding. A blank agrees with none.
func (q questionColumn) supports(finding outcome.Result, cell string) (bool, error) {
	cell = normaliseCell(cell)
	word := cellWord(cell)
	isAboutChargeback := q.topic == outcome.ChargedBack
	yesAgrees := q.topic.IsFraud() == finding.IsFraud()
	switch {
	case yesWords[word] || isAboutChargeback && chargebackWords[word]:
		return yesAgrees, nil
	case noWords[word] || isAboutChargeback && noChargebackWords[word]:
		return !yesAgrees, nil
	case word == "" || word == "-1" || token.IsMissing(cell) && !strings.HasPrefix(cell, "#"): // #N/A is a failed formula
		return false, nil
	}
	if label := outcome.Parse(ParseLabel(cell)); label.IsFinding() {
		return label.IsFraud() == finding.IsFraud(), nil
	}
	return false, problem.Errorf("result: %q in the column %q is neither yes nor no; correct it, or ignore the column with --column %s",
		mask.Text(cell), q.title, problem.Mapping{Title: q.title, Field: "-"})
}
