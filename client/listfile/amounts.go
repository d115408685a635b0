package listfile

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/token"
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
			hasColumn, hasAmount = true, hasAmount || cell != ""
		}
	}
	switch {
	case hasAmount:
		r.amounts.hasAny = true
	case hasColumn:
		r.amounts.missing++
	}
}
