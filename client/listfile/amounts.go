package listfile

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/risk/token"
)

var (
	// floatPattern matches a formatted float64: a decimal point and an optional exponent.
	floatPattern = regexp.MustCompile(`^-?[0-9]+\.[0-9]+(E-?[0-9]+)?$`)
	// commaGrouped matches commas as thousands separators: 1,250.50.
	commaGrouped = regexp.MustCompile(`^-?[0-9]{1,3}(,[0-9]{3})+(\.[0-9]+)?$`)
	// decimalComma matches a decimal comma, with optional points or spaces as thousands separators:
	// 1.250,50.
	decimalComma = regexp.MustCompile(`^(-?(?:[0-9]+|[0-9]{1,3}(?:[. ][0-9]{3})+)),([0-9]{1,2})$`)
	// spaceGrouped matches spaces as thousands separators: 1 250.50.
	spaceGrouped = regexp.MustCompile(`^-?[0-9]{1,3}( [0-9]{3})+(\.[0-9]+)?$`)
	// exponentForm matches a large number with an exponent: 1.25E7, or 1.2505E+03.
	exponentForm = regexp.MustCompile(`^(-?[0-9])\.([0-9]+)E(\+?)([0-9]{1,2})$`)
)

// maxAmountDecimals is the most decimal places that any currency uses.
const maxAmountDecimals = 4

// RemoveRoundingError removes floating-point noise: a spreadsheet saves 4.35 as 4.3499999999999996.
// If rounding still leaves too many decimal places for any currency, the amount is returned
// unchanged.
func RemoveRoundingError(amount string) string {
	if len(strings.TrimLeft(amount, "-0.")) <= sheetDigits || !floatPattern.MatchString(amount) {
		return amount
	}
	if _, decimals, _ := strings.Cut(amount, "."); len(decimals) <= 2 { // a large exact total, not noise
		return amount
	}
	number, err := strconv.ParseFloat(amount, 64)
	if err != nil {
		return amount
	}
	rounded := roundLikeSheet(number)
	if _, decimals, _ := strings.Cut(rounded, "."); len(decimals) > maxAmountDecimals {
		return amount
	}
	return rounded
}

// normaliseAmount removes thousands separators and rounding errors, and converts a decimal comma to
// a point. It keeps a currency sign, which is later compared with the currency column.
func normaliseAmount(amount string) string {
	switch {
	case !strings.ContainsAny(amount, ", E"): // most amounts, which need no pattern
	case commaGrouped.MatchString(amount), spaceGrouped.MatchString(amount):
		amount = strings.NewReplacer(",", "", " ", "").Replace(amount)
	case decimalComma.MatchString(amount):
		amount = strings.NewReplacer(".", "", " ", "", ",", ".").Replace(amount)
	default:
		amount = removeExponent(amount)
	}
	return RemoveRoundingError(amount)
}

// removeExponent converts an amount from exponent notation to plain digits. An amount that lost
// digits, such as 1.23457E+11, is returned unchanged and rejected later.
//
// An amount with an exponent is in major units, because programs never write cents that way. To
// show this, a converted amount always has a decimal point.
func removeExponent(amount string) string {
	parts := exponentForm.FindStringSubmatch(amount)
	if parts == nil {
		return amount
	}
	first, digits := parts[1], parts[2]
	exponent, _ := strconv.Atoi(parts[4])
	if parts[3] != "" && len(digits)-exponent < 2 || exponent > sheetDigits {
		return amount
	}
	digits += strings.Repeat("0", max(0, exponent-len(digits)))
	decimals := strings.TrimRight(digits[exponent:], "0")
	return first + digits[:exponent] + "." + cmp.Or(decimals, "0")
}

// clearMissingAmounts clears amount cells such as N/A if another column supplies the amount.
// Otherwise it keeps the cell, so that the row is rejected later instead of being processed without
// an amount.
func (r *RowReader) clearMissingAmounts(cells []string) {
	hasAmount := false
	for i, cell := range cells {
		hasAmount = hasAmount || r.cells.types[i] == amountCell && cell != "" && !token.IsMissing(cell)
	}
	for i, cell := range cells {
		if hasAmount && r.cells.types[i] == amountCell && token.IsMissing(cell) {
			cells[i] = ""
		}
	}
}

// isFailedFormula reports whether a cell is #N/A, which a formula such as VLOOKUP returns if it
// finds no value.
func isFailedFormula(cell string) bool { return strings.EqualFold(cell, "#N/A") }

// RowsWithoutAmount returns how many of the rows read so far have no amount. It returns 0 for a
// JSON file in which no row has an amount, since such a file simply does not use amounts.
func (r *RowReader) RowsWithoutAmount() int {
	if r.format == FormatNDJSON && !r.amounts.hasAny {
		return 0
	}
	return r.amounts.missing
}

// countAmount records whether a row has an amount.
func (r *RowReader) countAmount(row *Row) {
	hasColumn, hasAmount := false, false
	for i, cell := range row.Cells {
		if r.cells.types[i] == amountCell {
			hasColumn = true
			hasAmount = hasAmount || cell != ""
		}
	}
	switch {
	case hasAmount:
		r.amounts.hasAny = true
	case hasColumn:
		r.amounts.missing++
	}
}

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
	decimals += strings.Repeat("0", max(0, style.decimals-len(decimals)))
	if decimals != "" {
		result += "." + decimals
	}
	result = style.currencySymbol + result + style.unit
	if isNegative {
		return "-" + result
	}
	return result
}
