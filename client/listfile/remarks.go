package listfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
)

// quoteCutset holds the characters that exporters put around a value to stop spreadsheets from
// reformatting it.
const quoteCutset = " \t\u00a0`'\""

// normaliseRemark trims quotes and converts full-width characters to ASCII, as the patterns below
// expect.
func normaliseRemark(text string) string { return strings.Trim(norm.NFKC.String(text), quoteCutset) }

var (
	// sumWord matches the first cell of a totals row, optionally preceded by a group name, or followed by a currency.
	// A Chinese group without a space must be a known one, because 王小计 is a name.
	sumWord = regexp.MustCompile(`^(?i:(?:.+ |(?:本[页月日期年]|当[日月]|[借贷]方|收入|支出|[收付退]款|交易|金额|\p{Han}{1,3}[币元镑])+)?` +
		`(?:总计|合计|小计|累计|共计|总共|总数|总额|汇总|计数|(?:sub|grand )?totals?|sum|count)(?:金额|\s*\((?:\p{Han}{0,3}[币元镑]|(?-i:[A-Z]{3}))\)| (?-i:[A-Z]{3}))?\s*:?)$`)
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
	return sumWord.MatchString(filledCells[0]) && allCells(filledCells[1:], isNumberOrCount)
}

func isNumberOrCount(cell string) bool { return isNumber(cell) || rowCount.MatchString(cell) }

// isCountRow reports whether a row is a count such as 共3笔 followed only by sums. A row with an identifier is not.
func (f *tableLayout) isCountRow(fields []string) bool {
	hasIdentifier := func(col int) bool { return col > 0 && col < len(fields) && fields[col] != "" }
	if len(fields) == 0 || len(f.identifierIndexes) == 0 || slices.ContainsFunc(f.identifierIndexes, hasIdentifier) || isNumberOrID(fields[0]) {
		return false
	}
	isSum := func(cell string) bool { return cell == "" || isNumber(normaliseRemark(cell)) }
	return rowCount.MatchString(normaliseRemark(fields[0])) && allCells(fields[1:], isSum)
}

// isRemarkRow reports whether a row is a remark: either the first cell is a label such as "Note:",
// or every cell reads like a remark.
func isRemarkRow(filledCells []string, isIdentifierTitle func(string) bool) bool {
	if len(filledCells) == 0 {
		return false
	}
	labelText, hasColon := strings.CutSuffix(filledCells[0], ":")
	if hasColon && remarkLabel.MatchString(strings.TrimSpace(labelText)) && !isIdentifierTitle(labelText) {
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
	if rowCount.MatchString(cell) ||
		endMark.MatchString(inner) ||
		remarkStart.MatchString(cell) ||
		framedText.MatchString(cell) {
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
	if len(cells) == 1 && (isDottedName(cells[0]) || r.layout.isIDWithColons(cells[0])) {
		return false
	}
	var filledCells []string
	for _, cell := range cells {
		if isNumberOrID(cell) {
			return false
		}
		cell = normaliseRemark(cell)
		if cell != "" {
			filledCells = append(filledCells, cell)
		}
	}
	if !isRemarkRow(filledCells, r.layout.isIdentifierTitle) && (len(filledCells) == 0 || !isSumRow(filledCells)) {
		return false
	}
	r.countSkipped(skipReasonRemark)
	return true
}

// isDottedName quickly recognises domains and mailboxes. Like isIDWithColons, it is only a shortcut.
func isDottedName(cell string) bool {
	for i := range len(cell) {
		c := cell[i]
		isLetter := 'a' <= c|0x20 && c|0x20 <= 'z'
		if !isLetter && (i == 0 || c != '.' && c != '-' && c != '_' && c != '@') {
			return false
		}
	}
	return strings.Contains(cell, ".")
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

// Tables often contain totals, remarks, signatures and repeated headers between or below the data
// rows. In a column that accepts any text, such as device IDs, they would be imported as
// identifiers. A keyword such as "note" does not prove that a row is a remark, because Note12-88213
// could be a real device ID. A row is skipped only if the whole row matches a pattern in this file.

// skipReasonRemark is the reason under which [RowReader.SkippedByReason] counts such rows.
const skipReasonRemark = "sums, remarks and signatures beside the rows of the table"

// tableLayout describes the header of a table. Its methods recognise rows that are not data.
type tableLayout struct {
	// isKnownTitle reports whether the reader recognises a column title.
	isKnownTitle func(title string) bool
	// isIdentifierTitle reports whether a title refers to an identifier column of this file. If so,
	// a cell such as "phone: 13800138000" is data, not a remark.
	isIdentifierTitle func(title string) bool
	// titles is the header row. Printed tables repeat it on each page.
	titles []string
	// identifierIndexes are the indexes of the columns that have identifiers or row numbers.
	identifierIndexes []int
	// isAfterTotalsHeader is set after a row of titles such as "total count". The numbers that follow
	// are totals.
	isAfterTotalsHeader bool
	// otherTableLine is the line where a second table with different columns starts, or 0.
	otherTableLine int
	// lastIDLabel caches the prefix that isIDWithColons last accepted, such as "wallet".
	lastIDLabel string
}

type rowKind uint8

const (
	dataRow rowKind = iota
	titleRow
	remarkRow
	otherTableRow
)

// nextRow returns the next record that is a data row of the table.
func (r *RowReader) nextRow() (record, error) {
	for {
		rec, err := nextRecord(r.lines)
		if err == nil && r.isCommentRow(&rec) {
			if err := r.refuseCommentRow(&rec); err != nil {
				return rec, err
			}
			r.countSkipped(skipReasonRemark)
			continue
		}
		if err != nil || rec.err != nil {
			return rec, err
		}
		if len(rec.uncalculated) > 0 && countFilled(rec.fields) == 0 {
			if !slices.ContainsFunc(rec.uncalculated, r.isUsedColumn) {
				continue
			}
			rec.fields = nil // so that the row is rejected, and not skipped as empty
		}
		if r.isBlacklist && countFilled(rec.fields) == 1 && mayBeWhiteList(rec.text) && isRemarkOnly(rec.fields) {
			if err := r.refuseWhiteList(rec.line, rec.text); err != nil {
				return rec, err
			}
		}
		if r.onlyRemoved && countFilled(rec.fields) == 1 {
			r.watchCaptions(rec.text)
		}
		kind := r.layout.classify(&rec)
		// A remark such as "amounts in yuan" declares the unit of the amounts.
		if isRemark, err := r.checkAmountUnitRemark(&rec); err != nil {
			return rec, err
		} else if isRemark {
			kind = remarkRow
		}
		switch kind {
		case titleRow:
		case remarkRow:
			r.countSkipped(skipReasonRemark)
		case otherTableRow:
			rec.err = problem.Errorf("a second table with different columns begins on line %d; save that table as a separate file", r.layout.otherTableLine)
			return rec, nil
		default:
			return rec, r.refuseAllowedRecord(&rec)
		}
	}
}

// refuseCommentRow returns an error if a comment changes the meaning of the rows.
func (r *RowReader) refuseCommentRow(rec *record) error {
	if _, err := r.checkAmountUnitRemark(rec); err != nil {
		return err
	}
	return r.refuseWhiteListLine(rec.line, rec.text)
}

// isCommentRow reports whether a record is a comment such as "# END". A row may begin with #1001, so in a
// file of payments, a record with all its fields is never a comment.
func (r *RowReader) isCommentRow(rec *record) bool {
	rest, hasSign := strings.CutPrefix(rec.text, "#")
	if !hasSign || r.lines.rows != nil {
		return false
	}
	isSetApart := rest == "" || strings.ContainsAny(rest[:1], " #-=")
	if r.isBlacklist {
		return isSetApart || len(rec.fields) == 1 && r.width > 1
	}
	return isSetApart && len(rec.fields) != r.width
}

func (r *RowReader) countSkipped(reason string) {
	if r.skipCounts == nil {
		r.skipCounts = map[string]int{}
	}
	r.skipCounts[reason]++
}

func (f *tableLayout) classify(rec *record) rowKind {
	if f.isCountRow(rec.fields) {
		return remarkRow
	}
	if f.otherTableLine == 0 && !f.isAfterTotalsHeader && f.isClearlyData(rec.fields) {
		return dataRow
	}
	cells := make([]string, len(rec.fields))
	var filledCells []string
	first := -1
	for i, field := range rec.fields {
		cells[i] = normaliseRemark(field)
		if cells[i] == "" {
			continue
		}
		filledCells = append(filledCells, cells[i])
		if first < 0 {
			first = i
		}
	}
	switch {
	case len(filledCells) == 0:
		return dataRow // an empty row does not end the current table
	case f.repeatsTitles(cells, len(filledCells)):
		f.otherTableLine, f.isAfterTotalsHeader = 0, false
		return titleRow
	case isSumRow(filledCells),
		isRemarkRow(filledCells, f.isIdentifierTitle),
		slices.Contains(f.identifierIndexes, first) && signatureLabel.MatchString(filledCells[0]):
		return remarkRow
	case f.isAfterTotalsHeader && allCells(filledCells, isNumber):
		return remarkRow
	case len(filledCells) > 1 && allCells(filledCells, sumTitle.MatchString):
		f.isAfterTotalsHeader = true
		return remarkRow
	case f.beginsOtherTable(filledCells):
		f.otherTableLine = rec.line
	}
	f.isAfterTotalsHeader = false
	if f.otherTableLine > 0 {
		return otherTableRow
	}
	return dataRow
}

// repeatsTitles reports whether a row repeats the table's header, possibly in another language.
func (f *tableLayout) repeatsTitles(cells []string, filledCount int) bool {
	matches := 0
	for col, cell := range cells {
		switch {
		case cell == "":
		case col < len(f.titles) && f.titles[col] != "" && sameTitle(cell, f.titles[col]):
			matches++
		case !f.isKnownTitle(cell):
			return false
		}
	}
	return matches*2 > filledCount
}

// beginsOtherTable reports whether a row is the header of another table: most of its cells are
// known titles, and the rest neither have digits nor look like values.
func (f *tableLayout) beginsOtherTable(filledCells []string) bool {
	if len(filledCells) == 1 && len(f.titles) > 1 {
		return false
	}
	mayBeTitle := func(cell string) bool {
		return f.isKnownTitle(cell) || !strings.ContainsAny(cell, "0123456789") && !looksLikeValue(cell)
	}
	return countCells(filledCells, f.isKnownTitle)*2 > len(filledCells) && allCells(filledCells, mayBeTitle)
}

// isClearlyData is the fast path of classify. It reports whether the first non-empty cell is a
// number or ID. A number or ID in a later cell also counts, unless the first non-empty cell looks
// like a label, total, signature or column title.
func (f *tableLayout) isClearlyData(fields []string) bool {
	for col, field := range fields {
		first := strings.Trim(field, quoteCutset)
		if first == "" {
			continue
		}
		if isNumberOrID(first) {
			return true
		}
		if col < len(f.titles) && first == f.titles[col] || strings.HasSuffix(first, ":") || strings.HasSuffix(first, "：") {
			return false
		}
		first = normaliseRemark(first)
		return slices.ContainsFunc(fields[col+1:], isNumberOrID) &&
			!sumWord.MatchString(first) &&
			!signatureLabel.MatchString(first)
	}
	return false
}

// isNumberOrID reports whether text looks like data: it contains a digit, and no spaces, non-ASCII
// characters, colons, opening parentheses or hash signs.
func isNumberOrID(text string) bool {
	hasDigits := false
	for i := range len(text) {
		c := text[i]
		if c <= ' ' || c > '~' || c == ':' || c == '(' || c == '#' {
			return false
		}
		hasDigits = hasDigits || isDigit(c)
	}
	return hasDigits
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func allCells(cells []string, match func(string) bool) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool { return !match(cell) })
}
