package listfile

import (
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// quoteCutset holds the characters that exporters put around a value to stop spreadsheets from
// reformatting it.
const quoteCutset = " \t\u00a0`'\""

// normaliseRemark trims quotes and converts full-width characters to ASCII, as the patterns below
// expect.
func normaliseRemark(text string) string { return strings.Trim(norm.NFKC.String(text), quoteCutset) }

var (
	// sumWord matches the first cell of a totals row, optionally preceded by a group name.
	sumWord = regexp.MustCompile(`^(?i:(?:.+ )?(?:总计|合计|小计|累计|共计|总共|总数|总额|汇总|计数|(?:本页|本月|本日|当日)(?:合计|小计)|(?:sub|grand )?totals?|sum|count)\s*:?)$`)
	// sumTitle matches the title of a column of sums.
	sumTitle      = regexp.MustCompile(`^(?i:.*[总合共].*[数额量费笔金].*|(?:total|sum|count|number)\b.*)$`)
	numberPattern = regexp.MustCompile(`^[-+]?[¥$]?[0-9][0-9,]*(?:\.[0-9]+)?\s*(?:%|[条笔户台个元]|CNY|RMB)?$`)
	// rowCount matches a row or page count, such as "(2 rows)", "Total: 2" or 共2条.
	rowCount = regexp.MustCompile(`^(?i:\(?(?:以上|本表|本页|总|合)?(?:共计|总计|合计|小计|累计|总共|共有|共|计)\s*:?\s*[0-9][0-9,.]*\s*[条笔户台个行人家张份项件名元页].*` +
		`|\(?[0-9][0-9,]* (?:rows?|records?|lines?|items?|entries)(?: \w+)?\)?\.?` +
		`|(?:(?:sub|grand )?total|sum|count)(?: \w+)?\s*[:=]\s*[0-9][0-9,.]*(?: \w+)?` +
		`|第\s*[0-9]+\s*页.*|page [0-9]+(?: ?(?:of|/) ?[0-9]+)?)$`)
	// endMark matches an end-of-table marker, such as "end of list" or 以下空白.
	endMark = regexp.MustCompile(`^(?i:以下(?:空白|无正文|无内容)|此页无正文|(?:全文|列表|名单|清单|表格?|数据|明细)?(?:结束|完|完毕)|end(?: of (?:the )?\w+)?|eof)$`)
	// remarkStart matches the typical opening words of a remark without a colon.
	remarkStart = regexp.MustCompile(`^(?i:[注*※#]\s*[0-9]*[.、]?\s*\p{Han}.*[^0-9A-Za-z]|备注 .+|[0-9]+[.、]\s*\p{Han}.+|(?:以上|上述|本表|本名单|本清单|此表|仅供|内部资料|请).+` +
		`|(?:generated|exported|printed|prepared|created|downloaded|approved|signed|reviewed|updated) (?:on|by|at|from) .+|(?:the|these|this|all|please|for internal) \w+ .+|confidential)$`)
	// pageAddress matches the beginning of a URL.
	pageAddress = regexp.MustCompile(`^[A-Za-z]+://`)
	// framedText matches text between runs of dashes or similar marks, as in "--- internal ---".
	framedText = regexp.MustCompile(`^#?[-=*_#~—]{2,}[^0-9]+[-=*_#~—]{2,}$`)
	// labelAndText splits a remark at its colon into a label and a text.
	labelAndText = regexp.MustCompile(`^\(?([\p{Han}A-Za-z][\p{Han}A-Za-z /、()]{0,30}?[0-9]?)\s*:\s*(.*)$`)
	// remarkLabel matches labels such as "Note" that introduce a remark rather than an identifier.
	remarkLabel = regexp.MustCompile(`^(?i:注[0-9]?|.*(?:备注|附注|说明|提示|声明|日期|时间|来源|单位|部门|机构|人|员|签字|签名|签章|盖章|范围|口径|版本|密级|依据|标准|电话|合计|总计|小计|条数|笔数|总数|总额)` +
		`|notes?|remarks?|comments?|sources?|disclaimer|date|author|contact|version|(?:(?:last )?updated|generated|exported|printed|prepared|created|approved|signed|reviewed)(?: \w+)?)$`)
	// signatureLabel matches the label of a name or date, such as "Prepared by".
	signatureLabel = regexp.MustCompile(`^(?i:注|备注|说明|(?:制表|填表|填报|审核|复核|审批|经办|报送|导出|打印|统计|更新)(?:人|员|日期|时间|单位|部门|机构)?|负责人|联系人|联系电话|日期|签字|签名|盖章|(?:prepared|approved|reviewed|signed) by|date|notes?|remarks?|source)$`)
)

func isNumber(cell string) bool { return numberPattern.MatchString(cell) }

// isSumRow reports whether a row is a word such as "total" followed only by numbers.
func isSumRow(filledCells []string) bool {
	return sumWord.MatchString(filledCells[0]) && allCells(filledCells[1:], isNumber)
}

// isRemarkRow reports whether a row is a remark: either the first cell is a label such as "Note:",
// or every cell reads like a remark.
func isRemarkRow(filledCells []string, isIdentifierTitle func(string) bool) bool {
	if len(filledCells) == 0 {
		return false
	}
	if labelText, hasColon := strings.CutSuffix(filledCells[0], ":"); hasColon && remarkLabel.MatchString(strings.TrimSpace(labelText)) && !isIdentifierTitle(labelText) {
		return true
	}
	return allCells(filledCells, func(cell string) bool { return isRemarkText(cell, isIdentifierTitle) })
}

// isRemarkText reports whether a cell reads like a remark rather than an identifier.
func isRemarkText(cell string, isIdentifierTitle func(string) bool) bool {
	if isNumberOrID(cell) || prefixedValue.MatchString(cell) || pageAddress.MatchString(cell) {
		return false
	}
	inner := strings.Trim(cell, "-=*_#~—<>()[]【】 ")
	if inner == "" {
		return len(cell) > 2 // a line of dashes
	}
	if rowCount.MatchString(cell) || endMark.MatchString(inner) || remarkStart.MatchString(cell) || framedText.MatchString(cell) {
		return true
	}
	isChinese := strings.ContainsFunc(cell, func(c rune) bool { return unicode.Is(unicode.Han, c) })
	parts := labelAndText.FindStringSubmatch(cell)
	switch {
	case parts == nil:
		return isChinese && strings.ContainsAny(cell, "。;!") // old systems write "?" for a rare character of a name
	case remarkLabel.MatchString(parts[1]):
		return !isIdentifierTitle(parts[1])
	}
	return isChinese && !isIdentifierTitle(parts[1]) && !strings.ContainsAny(parts[2], "0123456789")
}

// skipIfRemarkOrTotal reports whether a line of a plain list is a remark or a total. If so, it
// counts the line as skipped.
func (r *RowReader) skipIfRemarkOrTotal(cells []string) bool {
	if len(cells) == 1 && r.layout.isIDWithColons(cells[0]) {
		return false
	}
	var filledCells []string
	for _, cell := range cells {
		if isNumberOrID(cell) {
			return false
		}
		if cell = normaliseRemark(cell); cell != "" {
			filledCells = append(filledCells, cell)
		}
	}
	if !isRemarkRow(filledCells, r.layout.isIdentifierTitle) && (len(filledCells) == 0 || !isSumRow(filledCells)) {
		return false
	}
	r.countSkippedRemark()
	return true
}

// isIDWithColons quickly recognises identifiers such as "wallet:4711" and "2001:db8::1". It is
// only a shortcut: the regular expressions for remarks would give the same result, but would take a
// third of an import's CPU time.
func (f *tableLayout) isIDWithColons(cell string) bool {
	label, _, hasColon := strings.Cut(cell, ":")
	if !hasColon || strings.ContainsAny(cell, quoteCutset) || !isNumberOrID(strings.ReplaceAll(cell, ":", "")) {
		return false
	}
	if label == f.lastIDLabel || strings.ContainsAny(label, "0123456789") {
		return true
	}
	if remarkLabel.MatchString(label) || sumWord.MatchString(label) {
		return false
	}
	f.lastIDLabel = strings.Clone(label)
	return true
}
