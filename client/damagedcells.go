package client

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Some cells are well-formed identifiers that no payment will ever have: a link that was copied from
// HTML, or two identifiers in one cell. An import rejects them. It does not repair them, because a
// wrong guess would list somebody else.

var (
	errEscapedLink = problem.Errorf("contains an HTML escape such as &amp;, so it differs from the link that a browser sends; replace &amp; with &, or %s",
		problem.Remedy("add --exact if the link is correct", "select “are genuine” under “Long numbers that end in zeros” if the link is correct"))
	errSeveralInCell = problem.Errorf("contains several identifiers in one cell; put each in its own row, or %s",
		problem.Remedy("add --exact if it is one identifier", "select “are genuine” under “Long numbers that end in zeros” if it is one identifier"))
	errLabel = problem.Errorf("has a name after the merchant's number, so payments with only the number would pass; remove the name, or %s",
		problem.Remedy("add --exact if it is one identifier", "select “are genuine” under “Long numbers that end in zeros” if it is one identifier"))
)

var (
	htmlEscape = regexp.MustCompile(`(?i)&(?:amp|quot|apos|lt|gt|#[0-9]+|#x[0-9a-f]+);`)
	// twoLinks matches a link directly after a host, or after a comma or the like. A link further
	// down in a path or query is usual, as in an archive or a redirection.
	twoLinks = regexp.MustCompile(`(?i)^[a-z]+://(?:[^/?#]+/+|[^?#]+[,;|、])[a-z]+://`)
	// knownDeviceID matches a UUID, a MAC address, an IMEI, a hexadecimal ID or a mini program's ID.
	knownDeviceID = regexp.MustCompile(`(?i)^(?:\{?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?` +
		`|[0-9a-f]{2}(?:[:-][0-9a-f]{2}){5}|(?:wx)?[0-9a-f]{14,}|gh_[0-9a-f]{12})$`)
)

// refuseDamagedCells returns an error if an identifier of a report would match nothing.
func (run *importRun) refuseDamagedCells(rows *RowReader, report *Report) error {
	if run.Exact || rows.IsPublishedList() {
		return nil
	}
	err := refuseDamagedCell(report.Kind, report.Value)
	for _, extra := range report.extraIdentifiers {
		if err == nil {
			err = refuseDamagedCell(extra.kind, extra.value)
		}
	}
	return err
}

func refuseDamagedCell(kind risk.Kind, cell string) error {
	switch {
	case kind == risk.KindURL && strings.Contains(cell, ";") && htmlEscape.MatchString(cell):
		return listfile.AddFieldName(kind.String(), errEscapedLink)
	case hasSeveralIdentifiers(kind, cell):
		return listfile.AddFieldName(kind.String(), errSeveralInCell)
	case kind == risk.KindMerchant && strings.ContainsFunc(cell, unicode.IsSpace):
		s, _ := token.Normalise(kind, cell) // the caller reports an error
		if _, isLabel := s.WithoutLabel(); isLabel {
			return listfile.AddFieldName(kind.String(), errLabel)
		}
	}
	return nil
}

func isListSeparator(c rune) bool { return strings.ContainsRune(" /,;|、", c) }

func splitAtListSeparators(text string) []string { return strings.FieldsFunc(text, isListSeparator) }

// hasSeveralIdentifiers reports whether a cell consists of parts that are each an identifier.
func hasSeveralIdentifiers(kind risk.Kind, cell string) bool {
	switch kind {
	case risk.KindIP, risk.KindDomain, risk.KindEmail, risk.KindPhone, risk.KindCard:
		return false // two of these are never well-formed
	}
	cell = listfile.NormaliseNumberOrID(cell)
	if !strings.ContainsFunc(cell, isListSeparator) {
		return false
	}
	switch kind {
	case risk.KindURL:
		return strings.Count(cell, "://") > 1 && twoLinks.MatchString(cell)
	case risk.KindDevice, risk.KindMiniProgram:
		return areFreeFormIDs(cell)
	case risk.KindMerchant, risk.KindTerminal, risk.KindStore:
		return hasSeveralNumbers(cell, minMerchantNumber)
	case risk.KindAccount:
		mayBeIBANs := !listfile.IsDigits(cell[:1])
		return hasSeveralNumbers(cell, minAccountNumber) || mayBeIBANs && areIdentifiers(kind, cell)
	}
	return !token.Weak(kind, cell) && hasSeveralNumbers(cell, minDocumentNumber) || areIdentifiers(kind, cell)
}

// The least lengths at which a part counts as a number by itself, and not as a group of digits.
const (
	minFreeFormID     = 6
	minMerchantNumber = 8
	minDocumentNumber = 8
	minAccountNumber  = 10
	// minUnprefixedNumber exceeds the length of any code of an institution.
	minUnprefixedNumber = 15
)

// areNumbers reports whether there are several parts, each with a digit and minLength characters.
func areNumbers(parts []string, minLength int) bool {
	return len(parts) > 1 && !slices.ContainsFunc(parts, func(part string) bool {
		return len(part) < minLength || !strings.ContainsAny(part, "0123456789")
	})
}

// hasSeveralNumbers reports whether several numbers follow one prefix, as in 0102/NUMBER NUMBER, or
// whether the prefix is too long for a code and is a number too.
func hasSeveralNumbers(cell string, minLength int) bool {
	prefixEnd := strings.LastIndexAny(cell, "/:")
	numbers := cell[prefixEnd+1:]
	if strings.ContainsFunc(numbers, isListSeparator) && areNumbers(splitAtListSeparators(numbers), minLength) {
		return true
	}
	return prefixEnd >= minUnprefixedNumber && areNumbers(splitAtListSeparators(cell), minUnprefixedNumber)
}

// areFreeFormIDs reports whether a cell has several IDs of a kind that accepts any text. Base64 has
// slashes, so parts between slashes must have a known form or look alike.
func areFreeFormIDs(cell string) bool {
	parts := splitAtListSeparators(cell)
	if len(parts) > 1 && !slices.ContainsFunc(parts, func(part string) bool { return !knownDeviceID.MatchString(part) }) {
		return true
	}
	if !areNumbers(parts, minFreeFormID) {
		return false
	}
	differs := func(part string) bool { return part[:3] != parts[0][:3] }
	return strings.Contains(cell, " ") || !slices.ContainsFunc(parts, differs)
}

// areIdentifiers reports whether a cell can be cut at separators into several valid identifiers.
func areIdentifiers(kind risk.Kind, cell string) bool {
	if len(cell) > token.MaxRawBytes {
		return false
	}
	isValid := func(part string) bool {
		_, err := token.Normalise(kind, strings.TrimFunc(part, isListSeparator))
		return err == nil
	}
	hasValidStart := false
	for i, c := range cell {
		if !isListSeparator(c) {
			continue
		}
		hasValidStart = hasValidStart || isValid(cell[:i])
		if hasValidStart && isValid(cell[i:]) {
			return true
		}
	}
	return false
}

// suggestNameColumn adds the mapping for a column of names to the error for an invalid person,
// company or agent, if the cell may be a name.
func suggestNameColumn(rows *RowReader, report *Report, err error) error {
	isTable := rows.Format() == FormatCSV || rows.Format() == FormatNDJSON
	hasNames := token.Weak(report.Kind, "name/")
	if !isTable || !hasNames || report.Value == "" || strings.ContainsAny(report.Value, "0123456789/*") {
		return err
	}
	for _, c := range rows.Columns {
		if c.Field == report.Kind.String() || c.Field == "value" {
			return problem.Errorf("%w; %s", err,
				problem.Remedy("if the column has names, use --column %s",
					"if the column has names, use %s under “Columns”", problem.Mapping{Title: c.Name, Field: report.Kind.String() + "_name"}))
		}
	}
	return err
}

// Spreadsheets keep 15 digits of a number and replace the rest with zeros. The result may be
// someone else's card number. But real numbers can end in zeros too, so the import looks at the
// first rows as a whole. If other long numbers are intact, the file was probably not rounded.

// sheetDigits is the number of digits that a spreadsheet keeps.
const sheetDigits = 15

// minRoundedToRefuse is how many numbers must look rounded before the whole file can be rejected.
const minRoundedToRefuse = 10

var errRounded = problem.Errorf("ends in zeros after its 15th digit, so a spreadsheet may have rounded it; export the list again with the column as text, or %s",
	problem.Remedy("add --exact if the numbers are correct", "select “are genuine” under “Long numbers that end in zeros” if the numbers are correct"))

// longNumberKinds are the kinds whose identifiers can be numbers with more than fifteen digits.
var longNumberKinds = risk.KindSet(1<<risk.KindCard | 1<<risk.KindAccount | 1<<risk.KindPerson | 1<<risk.KindCompany | 1<<risk.KindAgent |
	1<<risk.KindMerchant | 1<<risk.KindTerminal | 1<<risk.KindStore | 1<<risk.KindDevice | 1<<risk.KindMiniProgram | 1<<risk.KindWallet)

var stripSeparators = strings.NewReplacer(" ", "", "-", "")

// countRoundingZeros returns the length of the number at the end of an identifier. If all
// digits after the 15th are zero, zeros is their count. isIssuedWithZeros reports whether digits 12
// to 15 are also zero, which suggests that the zeros are genuine.
func countRoundingZeros(value string) (length, zeros int, isIssuedWithZeros bool) {
	number := value[strings.LastIndexAny(value, "/:")+1:]
	if len(number) <= sheetDigits || strings.Trim(number, "0123456789") != "" {
		return len(number), 0, false
	}
	if strings.Trim(number[sheetDigits:], "0") != "" {
		return len(number), 0, false
	}
	return len(number), len(number) - sheetDigits, strings.HasSuffix(number[:sheetDigits], "0000")
}

// explainRoundedCard adds the likely cause to the error for a card that fails its check digit and ends in zeros.
func explainRoundedCard(card token.Subject, err error) error {
	if _, zeros, _ := countRoundingZeros(card.Value); zeros > 0 && errors.Is(err, errCardNeedsExact) {
		return problem.Errorf("card: fails its check digit (Luhn) and %w", errRounded)
	}
	return err
}

// maskDamagedNumber masks the long number at the end of a cell. Package mask overlooks one that fails its check digit.
func maskDamagedNumber(cell string) string {
	const minDigits, shownDigits = 12, 2
	value := stripSeparators.Replace(cell)
	start := len(strings.TrimRight(value, "0123456789"))
	if len(value)-start < minDigits {
		return cell
	}
	from, to := start+shownDigits, len(value)-shownDigits
	return value[:from] + strings.Repeat("*", to-from) + value[to:]
}

// refuseSpreadsheetRounding rejects a number that appears to be rounded. A 16-digit number that ends in zero is
// accepted if the file has other long numbers that are intact. So is a card number that passes its check digit,
// unless others in the file fail theirs: one rounded card in ten still passes.
//
// A spreadsheet does not round a cell with a prefix. Only several zeros in a list are still refused, because a
// formula may have added the prefix to a rounded number.
func (run *importRun) refuseSpreadsheetRounding(s token.Subject, row *Row) error {
	if run.Exact || !longNumberKinds.Has(s.Kind) {
		return nil
	}
	length, zeros, isIssuedWithZeros := countRoundingZeros(s.Value)
	if zeros == 0 || isIssuedWithZeros || zeros == 1 && (run.hasExactNumbers || !run.hasRoundedNumbers && isValidCardNumber(s)) {
		return nil
	}
	if (zeros == 1 || run.hasOneRecord) && isWrittenWithPrefix(row, s.Value[len(s.Value)-length:]) {
		return nil
	}
	return listfile.AddFieldName(s.Kind.String(), errRounded)
}

// isWrittenWithPrefix reports whether the file has a number with its prefix in one cell, as in 102/NUMBER. The reader
// also adds prefixes from other columns.
func isWrittenWithPrefix(row *Row, number string) bool {
	squeeze := func(text string) string {
		return strings.ReplaceAll(stripSeparators.Replace(norm.NFKC.String(text)), `\/`, "/") // JSON may escape a slash
	}
	return slices.ContainsFunc(row.Cells, func(cell string) bool {
		cell = squeeze(cell)
		hasPrefix := strings.HasSuffix(cell, "/"+number) || strings.HasSuffix(cell, ":"+number)
		return hasPrefix && strings.Contains(squeeze(row.Text), cell)
	})
}

// refuseRoundedFile examines the long numbers in the first rows. It returns an error if at least
// half of them appear to be rounded, provided that the count reaches minRoundedToRefuse.
func (run *importRun) refuseRoundedFile(rows *RowReader) error {
	longCount, roundedCount := 0, 0
	firstRows := rows.Peek()
	run.hasOneRecord = len(firstRows) == 1
	for _, row := range firstRows {
		for i, c := range rows.Columns {
			if row.Fault != "" || !run.mayBeRounded(c) {
				continue
			}
			value := stripSeparators.Replace(row.Cells[i])
			switch length, zeros, isIssuedWithZeros := countRoundingZeros(value); {
			case zeros > 0:
				card := token.Subject{Kind: risk.KindCard, Value: value[len(value)-length:]}
				run.hasRoundedNumbers = run.hasRoundedNumbers || !isIssuedWithZeros && !isValidCardNumber(card)
				longCount++
				roundedCount++
			case length > sheetDigits:
				longCount++
			}
		}
	}
	run.hasExactNumbers = longCount > roundedCount
	if run.Exact || roundedCount < minRoundedToRefuse || 2*roundedCount < longCount {
		return nil
	}
	return problem.Errorf("file: %d of its first %d long numbers end in zeros after the 15th digit, so a spreadsheet may have rounded them; %s; otherwise export the list again with the column as text", roundedCount, longCount,
		problem.Remedy("if the numbers are correct, add --exact", "if the numbers are correct, select “are genuine” under “Long numbers that end in zeros”"))
}

func (run *importRun) mayBeRounded(c Column) bool {
	kind, err := risk.ParseKind(c.Field)
	if c.Field == "value" {
		kind, err = run.Template.Kind, nil
	}
	return err == nil && longNumberKinds.Has(kind)
}
