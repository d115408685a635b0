package listfile

import (
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// cellType determines how the cells of a column are read.
type cellType uint8

const (
	keywordCellType   cellType = iota // a code or a word from a fixed list, such as CNY or deny
	textCell                          // free text; full-width characters are kept
	identifierCell                    // a phone number, card number or other identifier
	transactionIDCell                 // the ID of a payment, a purchase order or a decision
	countryCell
	amountCell
	levelCell
	timeCell
	expiryCell // a time, or a period from now
	factCell   // an own fact, for which "none" and "unknown" may be declared words
)

var cellTypes = map[string]cellType{
	"transaction_id": transactionIDCell, "decision_id": transactionIDCell, "order": transactionIDCell, "amount": amountCell, "amount_decimal": amountCell,
	"country": countryCell, "payer_country": countryCell, "level": levelCell, "expires": expiryCell,
	"note": textCell, "note_zh": textCell, "legal_basis": textCell, "exit_how": textCell, "exit_papers": textCell, "exit_whom": textCell,
	"reference": textCell, "category": textCell, "partner": textCell, "merchant_name": textCell,
}

// cellReader holds the column types and the state needed to parse times.
type cellReader struct {
	types           []cellType
	zone            *time.Location // the user's zone; may be nil
	defaultZone     *time.Location // applies without the user's; nil means time.Local
	usedDefaultZone bool           // a time without a zone has been read
	// Indexes of the "transaction_date" and "time" columns, or -1 if absent.
	dateColumn, timeColumn int
}

func (c *cellReader) setTypes(columns []Column) {
	c.types = make([]cellType, len(columns))
	c.dateColumn = -1
	c.timeColumn = -1
	for i, column := range columns {
		c.types[i] = cellTypeForField(column.Field)
		switch column.Field {
		case "transaction_date":
			c.dateColumn = i
		case "time":
			c.timeColumn = i
		}
	}
}

func cellTypeForField(field string) cellType {
	switch t, ok := cellTypes[field]; {
	case ok:
		return t
	case strings.HasPrefix(field, risk.FactPrefix):
		return factCell
	case isSubject(field):
		return identifierCell
	case timeFields[field]:
		return timeCell
	}
	return keywordCellType
}

// normaliseRow normalises each cell according to its column type. It strips quotation marks and
// clears null markers such as N/A. Most invalid cells are left for the caller to reject.
func (r *RowReader) normaliseRow(row *Row) {
	if r.sanctionsList != nil { // rows of a sanctions list are already normalised
		return
	}
	if len(r.cells.types) != len(r.Columns) {
		r.cells.setTypes(r.Columns)
	}
	for i, cell := range row.Cells {
		if r.cells.types[i] != textCell && r.Columns[i].Field != "transaction_id" && isOverflowMarker(cell) {
			row.setError(problem.Errorf("%s: %q is how a spreadsheet shows a number in a narrow column; widen the column and save the table again",
				FieldName(r.Columns[i].Field), cell))
			row.Cells = nil
			return
		}
		if cell != "" && r.cells.types[i] != identifierCell {
			row.Cells[i] = r.cells.types[i].normalise(cell)
		} else if strings.IndexByte(cell, ',') > 0 {
			row.Cells[i] = removeCommas(cell)
		}
	}
	r.clearMissingIdentifiers(row.Cells)
	r.clearMissingAmounts(row.Cells)
}

// clearMissingIdentifiers clears identifier cells that contain a null marker such as N/A. If the
// row has no real identifier, the first marker is kept so that the error message can quote it.
func (r *RowReader) clearMissingIdentifiers(cells []string) {
	firstMarker, hasIdentifier := -1, false
	for i, cell := range cells {
		switch {
		case cell == "" || r.cells.types[i] != identifierCell:
		case stripQuotes(cell) == "":
			cells[i] = ""
		case r.isPayments && isFailedFormula(stripQuotes(cell)): // keep it, so the row is rejected later
		case !token.IsMissingNumber(token.TrimQuotationMarks(cell)):
			hasIdentifier = true
		case firstMarker < 0:
			firstMarker = i
		default:
			cells[i] = ""
		}
	}
	if hasIdentifier && firstMarker >= 0 {
		cells[firstMarker] = ""
	}
}

// maxNormalisePasses limits the passes over a cell. Ordinary cells need one or two.
const maxNormalisePasses = 16

// normalise returns the canonical form of a cell. One step can uncover work for another, such as an
// invisible character inside quotation marks, so the steps are repeated until nothing changes.
func (t cellType) normalise(cell string) string {
	for range maxNormalisePasses {
		next := t.normaliseOnce(cell)
		if next == cell {
			break
		}
		cell = next
	}
	return cell
}

func (t cellType) normaliseOnce(cell string) string {
	if t == textCell {
		cell = stripQuotes(cell)
		if token.IsMissing(cell) {
			return ""
		}
		return cell
	}
	cell = normaliseCell(cell)
	switch {
	case t == factCell && commaGrouped.MatchString(cell) && cell[0] != '0':
		return strings.ReplaceAll(cell, ",", "")
	case t == factCell:
		return RemoveZeroDecimals(cell)
	case t == countryCell && strings.EqualFold(cell, "NA"), // Namibia, rather than "not available"
		t == amountCell && token.IsMissing(cell), t != transactionIDCell && isFailedFormula(cell): // see clearMissingAmounts
		return cell
	case token.IsMissing(cell),
		t == transactionIDCell && (token.IsMissingNumber(cell) || !strings.ContainsFunc(cell, isLetterOrDigit)),
		(t == timeCell || t == expiryCell) && strings.HasPrefix(cell, "0000-00-00"): // MySQL writes this for a missing date
		return ""
	}
	switch t {
	case transactionIDCell:
		return RemoveZeroDecimals(removeCommas(cell))
	case countryCell:
		return normaliseCountry(cell)
	case amountCell:
		return normaliseAmount(cell)
	case levelCell:
		return NormaliseLevel(cell)
	}
	return cell
}

// isOverflowMarker reports whether a cell is ####, which spreadsheets display when a number does not fit
// its column. normaliseRow rejects such cells, except in free text and in the optional transaction
// ID.
func isOverflowMarker(cell string) bool { return len(cell) > 2 && strings.Trim(cell, "#") == "" }

func isLetterOrDigit(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }

// normaliseCell strips quotation marks and invisible characters, and converts full-width characters
// to ASCII.
func normaliseCell(cell string) string {
	for i := range len(cell) {
		if cell[i] >= utf8.RuneSelf {
			cell = strings.Map(dropInvisible, norm.NFKC.String(cell))
			break
		}
	}
	cell = strings.TrimSpace(cell)
	if cell == "" {
		return ""
	}
	return stripQuotes(cell)
}

// stripQuotes strips the quoting around a value, as in ="0042". A cell of nothing but quotes
// becomes empty.
func stripQuotes(cell string) string {
	for previous := ""; cell != previous; {
		previous = cell
		cell = token.TrimQuotationMarks(strings.TrimFunc(cell, isInvisible))
	}
	if strings.Trim(cell, "'\"`=") == "" {
		return ""
	}
	return cell
}

// isInvisible reports whether c is white space or a zero-width character.
func isInvisible(c rune) bool {
	return unicode.IsSpace(c) || c >= utf8.RuneSelf && dropInvisible(c) < 0
}

// dropInvisible returns -1 for format characters and variation selectors, so that strings.Map
// removes them.
func dropInvisible(c rune) rune {
	if unicode.In(c, unicode.Cf, unicode.Variation_Selector) {
		return -1
	}
	return c
}

// removeCommas removes thousands separators from an integer of seven or more digits.
func removeCommas(number string) string {
	digits := token.TrimQuotationMarks(number)
	if len(digits) > len("999,999") && commaGrouped.MatchString(digits) && !strings.Contains(digits, ".") {
		return strings.ReplaceAll(digits, ",", "")
	}
	return number
}

// RemoveZeroDecimals turns 4711.0 into 4711. The suffix appears when a program treats an identifier
// as a float.
func RemoveZeroDecimals(number string) string {
	whole, zeros, hasPoint := strings.Cut(number, ".")
	if hasPoint && whole != "" && strings.Trim(zeros, "0") == "" && strings.Trim(whole, "0123456789") == "" {
		return whole
	}
	return number
}

// NormaliseOrderNumber returns the canonical form of a payment or order number. It returns "" for
// null markers such as null or 0.
func NormaliseOrderNumber(text string) string { return transactionIDCell.normalise(text) }

// NormaliseNumberOrID strips quotation marks and invisible characters from a number or identifier, and
// converts full-width characters to ASCII.
func NormaliseNumberOrID(text string) string { return normaliseCell(text) }

var scientificNotation = regexp.MustCompile(`^[0-9](\.[0-9]+)?[eE]\+[0-9]+$`)

// minRoundedLength is the least number of digits at which zeros after the 15th count as rounding.
const minRoundedLength = 20

// IsRounded reports whether a spreadsheet has rounded a number, as in 4.2E+27 or
// 4200000000000000000000000000.
func IsRounded(number string) bool {
	if strings.Contains(number, "+") {
		return scientificNotation.MatchString(number)
	}
	return len(number) >= minRoundedLength && strings.Trim(number[sheetDigits:], "0") == "" && strings.Trim(number, "0123456789") == ""
}
