package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// tableFlags holds the flags common to all commands that read a table.
type tableFlags struct {
	columns             []string
	format, sheet, zone string
	// acceptsLists is true if the command also accepts a plain list with one identifier per line.
	acceptsLists bool
	// defaultFormat applies if the format cannot be detected from the content. Empty means CSV.
	defaultFormat client.Format
}

const (
	columnHelp        = "map a column to a field, written as `name=field`, where name is the column's title; name=- leaves the column out; may be repeated"
	tableFormatsHelp  = "format of the file: csv or ndjson (default: detected from the content)"
	listFormatsHelp   = "format of the file: csv, ndjson, values (one identifier per line) or ipsum (the IPsum list of IP addresses) (default: detected from the content)"
	importFormatsHelp = "format of the file: values (one identifier per line), csv, ndjson, ipsum (the IPsum list of IP addresses), un-xml or ofac-sdn (default: detected from the content)"
)

// addTableFlags adds the common table flags. The formats string is the usage text of --format.
func addTableFlags(cmd *cobra.Command, formats string) *tableFlags {
	f := &tableFlags{acceptsLists: formats != tableFormatsHelp}
	cmd.Flags().StringArrayVar(&f.columns, "column", nil, columnHelp)
	cmd.Flags().StringVar(&f.format, "format", "", formats)
	cmd.Flags().StringVar(&f.sheet, "sheet", "", "`name` of the spreadsheet's sheet to read, or \"all\" for every sheet (default: the first sheet with a table)")
	cmd.Flags().StringVar(&f.zone, "zone", "", "time `zone` to assume if a time in the file has no zone, such as Asia/Shanghai or +08:00 (default: this machine's zone)")
	return f
}

// refuseUnusedZone rejects --zone if no file is given. The flag applies only to times in a file,
// not to times given in other flags.
func (f *tableFlags) refuseUnusedZone(path string) error {
	if path == "" && f.zone != "" {
		return usagef("zone: this flag applies only to times in a --file; elsewhere, append the zone to the time, as in 2026-12-31T10:00:00+08:00")
	}
	return nil
}

// A tableOpener opens a file as a table with the fields that one command expects.
type tableOpener func(io.Reader, client.RowOptions) (*client.RowReader, error)

// open opens a table and reports on standard error how it is interpreted.
func (f *tableFlags) open(cmd *cobra.Command, in io.Reader, openRows tableOpener) (*client.RowReader, error) {
	rows, err := f.openQuietly(in, openRows)
	if err != nil {
		return nil, err
	}
	if flag := cmd.Flags().Lookup("currency"); flag != nil && flag.Changed {
		if code, ok := risk.Currencies.Canonical(strings.TrimSpace(flag.Value.String())); ok {
			if err := rows.RefuseOtherCurrency(code); err != nil {
				return nil, problem.Usage.Wrap(err)
			}
		}
	}
	noteTable(cmd, rows)
	return rows, nil
}

// openQuietly is like open but prints nothing. Use it for the first pass over a file that is read
// twice.
func (f *tableFlags) openQuietly(in io.Reader, openRows tableOpener) (*client.RowReader, error) {
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	rows, err := openRows(in, o)
	if err != nil && problem.KindOf(err) != problem.Usage {
		err = problem.Usage.Wrap(err)
	}
	return rows, err
}

// options converts the flags to reader options.
func (f *tableFlags) options() (options client.RowOptions, err error) {
	if options.Guess = f.format == ""; options.Guess {
		options.Format = cmp.Or(f.defaultFormat, client.FormatCSV)
	} else if options.Format, err = client.ParseFormat(f.format); err != nil {
		return options, problem.Usage.Wrap(err)
	}
	if !f.acceptsLists && options.Format != client.FormatCSV && options.Format != client.FormatNDJSON {
		return options, usagef("format: %s has no columns, but this command needs several; use csv or ndjson", options.Format)
	}
	if options.Sheet = f.sheet; f.zone != "" {
		if options.Zone, err = client.ParseZone(f.zone); err != nil {
			return options, usagef("zone: %v", err)
		}
	}
	for _, text := range f.columns {
		column, err := client.ParseColumn(text)
		if err != nil {
			return options, problem.Usage.Wrap(err)
		}
		options.Columns = append(options.Columns, column)
	}
	return options, nil
}

// noteTable prints one line about how the file is interpreted. In a dry run, it also prints the
// first rows.
func noteTable(cmd *cobra.Command, rows *client.RowReader) {
	var parts []string
	if layout := rows.LayoutText(); layout.String() != "" {
		parts = append(parts, tr("read as %s", layout))
	}
	if len(rows.OtherSheets) > 0 {
		hint := tr("use --sheet NAME to read one of them")
		if sheet, _ := cmd.Flags().GetString("sheet"); sheet != listfile.AllSheets {
			hint = tr("use --sheet NAME to read one of them, or --sheet all to read every sheet with a table")
		}
		parts = append(parts, tr("skipped sheets: %s; %s", strings.Join(rows.OtherSheets, ", "), hint))
	}
	if n := rows.HiddenRows(); n > 0 {
		parts = append(parts, tr("hidden rows included: %s", formatCount(n)))
	}
	for _, c := range rows.Outranked { // columns ignored in favour of a better match for the same field
		index := slices.IndexFunc(rows.Columns, func(other client.Column) bool { return other.Field == c.Field })
		parts = append(parts, tr("the %s is read from the column %q, and %q is not used; if that is wrong, add --column '%s=%s'", c.Field, rows.Columns[index].Name, c.Name, c.Name, c.Field))
	}
	if len(rows.Unused) > 0 {
		parts = append(parts, tr("columns that are not used: %s; to use one, add --column NAME=FIELD", strings.Join(rows.Unused, ", "))+identifierColumnsHint(rows))
	}
	if len(parts) > 0 {
		note(cmd, "%s", strings.Join(parts, tr("{table notes}; ")))
	}
	if dryRun, _ := cmd.Flags().GetBool("dry-run"); dryRun && (rows.Format() == client.FormatCSV || rows.Format() == client.FormatNDJSON) {
		for _, line := range client.PreviewRowTexts(rows, previewRowCount) {
			note(cmd, "%s", line)
		}
	}
}

// noteSkippedRows reports the rows that were skipped. Call it after the last row.
func noteSkippedRows(cmd *cobra.Command, rows *client.RowReader) {
	skipped := rows.SkippedByReason()
	for _, reason := range slices.SortedFunc(maps.Keys(skipped), func(a, b string) int { return cmp.Or(skipped[b]-skipped[a], strings.Compare(a, b)) }) {
		note(cmd, "left out (%s): %s", formatCount(skipped[reason]), tr(reason))
	}
	noteTableWarnings(cmd, rows.WarningTexts())
}

func noteTableWarnings[T string | i18n.Text](cmd *cobra.Command, warnings []T) {
	for _, warning := range warnings {
		note(cmd, "warning: %s", warning)
	}
}

// noteUndated warns about rows without a date in a table of payment outcomes or inspection results.
// Such results get the current time, so an older file that is sent later would overwrite newer
// results.
func noteUndated(cmd *cobra.Command, count int, column string) {
	if count > 0 {
		note(cmd, "results without a date (%s) are recorded with the current time; send the oldest file first, or add a column named %s", formatCount(count), column)
	}
}

// previewRowCount is the number of rows that a dry run prints.
const previewRowCount = 3

// identifierColumnsHint lists the --column flags for the identifier columns that were detected
// automatically. Specifying one identifier column turns off detection of the others, so a user who
// adds a column must pass these flags too.
func identifierColumnsHint(rows *client.RowReader) string {
	var flags []string
	for _, c := range rows.ReplaceableColumns() {
		flags = append(flags, fmt.Sprintf("--column '%s=%s'", c.Name, c.Field))
	}
	if len(flags) == 0 {
		return ""
	}
	return tr("; if that column holds identifiers, also add %s", strings.Join(flags, " "))
}
