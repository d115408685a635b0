package listfile

import "github.com/risknet/risknet/internal/problem"

// Remedies that several errors share.
var (
	omitSheetRemedy     = problem.Remedy("omit --sheet", "leave “Sheet of the workbook” empty")
	selectColumnsRemedy = problem.Remedy("select the columns with --column NAME=FIELD", "select the columns under “Columns”")
)

// mapColumnRemedy tells the user to map the column with this title to a field.
func mapColumnRemedy(title, field string) problem.Advice {
	return problem.Remedy("use --column '%s=%s'", "enter %s=%s under “Columns”", title, field)
}
