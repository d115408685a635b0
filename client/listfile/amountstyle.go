package listfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A workbook stores both 60,000.00 and ¥60,000 as 60000, and keeps the decimals and the currency
// sign in the cell style. We need the decimals and the sign to tell yuan from fen (cents), so the
// reader restores them. The amount then looks as it would in a CSV export.

// amountStyle is the formatting that a cell style adds to an amount.
type amountStyle struct {
	column               int
	decimals             int
	currencySymbol, unit string // prefix and suffix, such as ¥ and 元
}

var (
	decimalsPattern       = regexp.MustCompile(`0\.([0?#]+)`)
	currencySymbolPattern = regexp.MustCompile(`^[^0#?]*?([¥￥€£$])`)
	unitSuffixPattern     = regexp.MustCompile(`[0#?][^0#?]*?(元|圆|分)`)
	// localeSymbolPattern matches a currency sign with a locale code: [$¥-804].
	localeSymbolPattern = regexp.MustCompile(`\[\$([^\]-]*)(?:-[^\]]*)?\]`)
	styleEscape         = strings.NewReplacer(`"`, "", `\`, "")
)

// parseAmountStyle parses a number format such as ¥#,##0.00.
func parseAmountStyle(code string) (s amountStyle) {
	code, _, _ = strings.Cut(code, ";")
	if strings.Contains(code, "%") || !strings.ContainsAny(code, "0#?") {
		return s
	}
	code = styleEscape.Replace(localeSymbolPattern.ReplaceAllString(code, "$1 "))
	if match := decimalsPattern.FindStringSubmatch(code); match != nil {
		s.decimals = strings.Count(match[1], "0")
	}
	if match := currencySymbolPattern.FindStringSubmatch(code); match != nil {
		s.currencySymbol = match[1]
	}
	if match := unitSuffixPattern.FindStringSubmatch(code); match != nil {
		s.unit = strings.Replace(match[1], "圆", "元", 1)
	}
	return s
}

func (b *workbook) cellAmountStyle(cell element) amountStyle {
	style, err := strconv.Atoi(cell.attribute("s"))
	if kind := cell.attribute("t"); err != nil || kind != "" && kind != "n" || style < 0 || style >= len(b.styles) {
		return amountStyle{}
	}
	return b.styles[style].amount
}

// formatAsShown formats the value in column col as the spreadsheet displays it. It affects only the
// "amount" field, which may be in yuan or fen. The "amount_decimal" field is always in major units.
func (r *RowReader) formatAsShown(rec *record, col int, text string) string {
	if len(rec.amountStyles) == 0 || text == "" || strings.Trim(text, "-.0123456789") != "" {
		return text
	}
	i := slices.IndexFunc(rec.amountStyles, func(style amountStyle) bool { return style.column == col })
	amountIndex := slices.IndexFunc(r.Columns, func(column Column) bool { return column.Field == "amount" })
	if i < 0 || amountIndex < 0 || r.columnIndexes[amountIndex] != col {
		return text
	}
	style := rec.amountStyles[i]
	number, isNegative := strings.CutPrefix(text, "-")
	result, decimals, _ := strings.Cut(number, ".")
	if decimals += strings.Repeat("0", max(0, style.decimals-len(decimals))); decimals != "" {
		result += "." + decimals
	}
	if result = style.currencySymbol + result + style.unit; isNegative {
		return "-" + result
	}
	return result
}
