package client

import (
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Spreadsheets keep 15 digits of a number and replace the rest with zeros. The result may be
// someone else's card number. But real numbers can end in zeros too, so the import looks at the
// first rows as a whole. If other long numbers are intact, the file was probably not rounded.

// sheetDigits is the number of digits that a spreadsheet keeps.
const sheetDigits = 15

// minRoundedToRefuse is how many numbers must look rounded before the whole file can be rejected.
const minRoundedToRefuse = 10

var errRounded = problem.Errorf("ends in zeros after its 15th digit, so a spreadsheet may have rounded it; export the list again with the column as text, or %s",
	problem.Remedy("say --exact if the numbers are correct", "say so under “Long numbers that end in zeros” if the numbers are correct"))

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

// refuseSpreadsheetRounding rejects a number that appears to be rounded. A 16-digit number that ends in zero is
// accepted if the file has other long numbers that are intact.
func (run *importRun) refuseSpreadsheetRounding(s token.Subject) error {
	if run.Exact || !longNumberKinds.Has(s.Kind) {
		return nil
	}
	_, zeros, isIssuedWithZeros := countRoundingZeros(s.Value)
	if zeros == 0 || isIssuedWithZeros || zeros == 1 && run.hasExactNumbers {
		return nil
	}
	return listfile.AddFieldName(s.Kind.String(), errRounded)
}

// refuseRoundedFile examines the long numbers in the first rows. It returns an error if at least
// half of them appear to be rounded, provided that the count reaches minRoundedToRefuse.
func (run *importRun) refuseRoundedFile(rows *RowReader) error {
	longCount, roundedCount := 0, 0
	for _, row := range rows.Peek() {
		for i, c := range rows.Columns {
			if row.Fault != "" || !run.mayBeRounded(c) {
				continue
			}
			switch length, zeros, _ := countRoundingZeros(stripSeparators.Replace(row.Cells[i])); {
			case zeros > 0:
				longCount, roundedCount = longCount+1, roundedCount+1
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
		problem.Remedy("if the numbers are correct, say --exact", "if the numbers are correct, say so under “Long numbers that end in zeros”"))
}

func (run *importRun) mayBeRounded(c Column) bool {
	kind, err := risk.ParseKind(c.Field)
	if c.Field == "value" {
		kind, err = run.Template.Kind, nil
	}
	return err == nil && longNumberKinds.Has(kind)
}
