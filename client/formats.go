package client

import (
	"io"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
)

// Aliases for the types of package listfile.
type (
	// Format is the format of an input file.
	Format = listfile.Format
	// Column maps a column of a CSV header, or a key of a JSON object, to a field.
	Column = listfile.Column
	// Row is one record of an input file.
	Row = listfile.Row
	// RowReader reads records in order.
	RowReader = listfile.RowReader
	// RowOptions configures a RowReader.
	RowOptions = listfile.RowOptions
)

// The formats; see package listfile.
const (
	FormatValues = listfile.FormatValues
	FormatCSV    = listfile.FormatCSV
	FormatNDJSON = listfile.FormatNDJSON
	FormatIPsum  = listfile.FormatIPsum
	FormatUN     = listfile.FormatUN
	FormatOFAC   = listfile.FormatOFAC
)

// ParseFormat returns the format with this name.
func ParseFormat(name string) (Format, error) { return listfile.ParseFormat(name) }

// ParseColumn parses a mapping of the form NAME=FIELD.
func ParseColumn(text string) (Column, error) { return listfile.ParseColumn(text) }

// NewRowReader returns a reader for a file. It reads a table's header immediately.
func NewRowReader(in io.Reader, o RowOptions) (*RowReader, error) {
	return listfile.NewRowReader(in, o)
}

// configureSanctionsSync adjusts which listings an import of a sanctions list may remove.
//
// A sanctions list marks some aliases as weak (uncertain). These are imported into the watch list,
// so the import may remove listings there too. Some sanctions lists keep their aliases in a separate
// file. If that file was not read, the import keeps any name that could have come from it.
func (run *importRun) configureSanctionsSync(rows *RowReader) {
	if run.subjects == nil {
		return
	}
	watchListItem := run.Template.Item
	watchListItem.List = risk.ListWatch
	for _, kind := range rows.WeakAliasKinds() {
		run.subjects.registerClaim(claimOf(kind, &watchListItem))
	}
	run.isInOtherFile = func(l *apiv1.Listing) bool { return l.Category == risk.CategoryName && rows.LacksAliases(l.Reference) }
}
