package listfile

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"
)

// A column title can be a yes-or-no question about the row, such as is_fraud, blacklisted or 是否涉案.

// wrongdoingWords are question topics that imply wrongdoing, such as "fraud". A row that answers
// "no" to such a question is not imported.
var wrongdoingWords = wordSet("涉案 涉诈 涉赌 涉嫌 涉嫌欺诈 涉嫌诈骗 欺诈 确认欺诈 诈骗 可疑 嫌疑 嫌疑人 上报 报送 属实 确认 核实 查实 风险 高风险 " +
	"fraud fraudulent confirmed_fraud scam suspicious suspect suspected confirmed reported high_risk")

// questionTopic returns the topic of a question: "fraud" for is_fraud, 涉案 for 是否涉案. An English
// title without a question marker such as is_ is returned whole. A Chinese title without a marker
// yields "".
func questionTopic(title string) string {
	name := NormaliseTitle(title)
	for _, prefix := range []string{"是否已经", "是否已", "是否为", "是否被", "是否", "is_", "was_", "has_been_"} {
		if topic, found := strings.CutPrefix(name, prefix); found {
			return removeNoun(topic)
		}
	}
	for _, suffix := range []string{"标志", "标识", "_flag"} {
		if topic, found := strings.CutSuffix(name, suffix); found {
			return removeNoun(topic)
		}
	}
	if name != "" && name[0] < utf8.RuneSelf {
		return name
	}
	return ""
}

// removeNoun removes a trailing noun: "fraud_merchant" becomes "fraud".
func removeNoun(topic string) string {
	for _, noun := range []string{"商户", "账户", "人员", "用户", "客户", "交易", "_merchant", "_account"} {
		if rest, found := strings.CutSuffix(topic, noun); found && rest != "" {
			return rest
		}
	}
	return topic
}

// statusField returns the meaning of a yes-or-no column with the given title. The result is
// helperStatus if "yes" means to import the row, and helperDelisted if "yes" means to skip the row.
// For other titles the result is "".
func statusField(title string) string {
	switch topic := questionTopic(title); {
	case unlistedStatuses[topic] && len(topic) > 1, allowingWords[topic]:
		return helperDelisted
	case listedStatuses[topic] && len(topic) > 1, wrongdoingWords[topic]:
		return helperStatus
	}
	return ""
}

// oppositeResults maps each result to its opposite. If "yes" in a column means one result, "no"
// means the opposite.
var oppositeResults = map[string]string{"approved": "declined", "declined": "approved", "confirmed_fraud": "confirmed_good", "confirmed_good": "confirmed_fraud", "passed": "failed", "failed": "passed"}

// resultForYes returns the result that corresponds to "yes" in a column. For example, the title
// is_fraud yields confirmed_fraud. It returns "" if the title is not a question about the result.
func (o *RowOptions) resultForYes(title string) string {
	topic := questionTopic(title)
	var result string
	switch {
	case topic == "" || !slices.Contains(o.Fields, "result"):
		return ""
	case slices.Contains(o.Fields, "next"): // a table of merchant inspections
		result = ParseInspectionResult(topic)
	case o.isOutcomes():
		result = paymentResults[foldWord(topic)]
	}
	if oppositeResults[result] == "" {
		return ""
	}
	return result
}

func (o *RowOptions) isOutcomes() bool {
	return o.AreOutcomes || slices.Contains(o.Fields, "decision_id")
}

// findYesNoColumns finds the result columns whose cells are yes or no.
func (r *RowReader) findYesNoColumns(o *RowOptions) {
	for i, c := range r.Columns {
		if result := o.resultForYes(c.Name); c.Field == "result" && result != "" {
			r.helperColumns = append(r.helperColumns, auxiliaryColumn{
				Column:  Column{Name: result, Field: helperYesNo},
				index:   r.columnIndexes[i],
				targets: []int{i},
			})
		}
	}
}

// yesNoToResult converts "yes" to yesResult and "no" to its opposite. Other cells are returned
// unchanged.
func yesNoToResult(yesResult, cell string) string {
	isYes, isYesOrNo := ParseYesNo(cell)
	switch {
	case isYes:
		return yesResult
	case isYesOrNo:
		return oppositeResults[yesResult]
	case yesResult == "confirmed_fraud":
		return cmp.Or(ParseLabel(cell), cell)
	}
	return cell
}
