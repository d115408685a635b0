package listfile

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/token"
)

var (
	// binaryFraction matches a number with a decimal point and perhaps an exponent, as programs
	// write a float64.
	binaryFraction = regexp.MustCompile(`^-?[0-9]+\.[0-9]+(E-?[0-9]+)?$`)
	// commaGrouped matches a number with commas between its thousands: 1,250.50.
	commaGrouped = regexp.MustCompile(`^-?[0-9]{1,3}(,[0-9]{3})+(\.[0-9]+)?$`)
	// decimalComma matches a number with a comma before one or two decimals, and perhaps points or
	// spaces between its thousands: 1.250,50.
	decimalComma = regexp.MustCompile(`^(-?(?:[0-9]+|[0-9]{1,3}(?:[. ][0-9]{3})+)),([0-9]{1,2})$`)
	// spaceGrouped matches a number with spaces between its thousands: 1 250.50.
	spaceGrouped = regexp.MustCompile(`^-?[0-9]{1,3}( [0-9]{3})+(\.[0-9]+)?$`)
	// exponentForm matches a large number with an exponent: 1.25E7, or 1.2505E+03.
	exponentForm = regexp.MustCompile(`^(-?[0-9])\.([0-9]+)E(\+?)([0-9]{1,2})$`)
)

// maxAmountDecimals is the largest number of decimals in an amount. No currency has more.
const maxAmountDecimals = 4

// RemoveRoundingError removes the rounding error of a binary fraction: a spreadsheet saves 4.35 as
// 4.3499999999999996. An amount that still has more decimals than any currency is returned
// unchanged, because the right amount is not known.
func RemoveRoundingError(amount string) string {
	if len(strings.TrimLeft(amount, "-0.")) <= sheetDigits || !binaryFraction.MatchString(amount) {
		return amount
	}
	if _, decimals, _ := strings.Cut(amount, "."); len(decimals) <= 2 { // a total of years has more digits than a sheet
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

// normaliseAmount removes separators of thousands and rounding errors, and writes a point before
// the decimals. The sign of a currency stays, because a later step compares it with the column of
// currencies.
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

// removeExponent writes an amount without its exponent if the amount has all its digits. An amount
// such as 1.23457E+11, which a spreadsheet has rounded, is returned unchanged, and is refused
// later. The result has at least one decimal. It shows that the amount is in yuan, because a
// program writes a whole number of fen without an exponent.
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

// emptyAmounts empties amounts such as N/A if another column of the row has the amount. Otherwise
// the cell stays, and the row is refused later, because a payment with an unknown amount must not
// be checked as a payment without an amount.
func (r *RowReader) emptyAmounts(cells []string) {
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

// RowsWithoutAmount returns the number of rows with an empty amount that were read so far. In JSON, a row
// may lack the key. If no row has an amount, the file is taken for one without amounts, and the
// result is 0.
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
