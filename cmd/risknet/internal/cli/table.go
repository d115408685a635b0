package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// TableFlags holds the flags common to all commands that read a table.
type TableFlags struct {
	Columns             []string
	Format, sheet, zone string
	institutionCode     string
	// AcceptsLists is true if the command also accepts a plain list with one identifier per line.
	AcceptsLists bool
	// DefaultFormat applies if the format cannot be detected from the content. Empty means CSV.
	DefaultFormat client.Format
	// MayBeLogged is true if a service runs the command. A dry run then prints rows only at a terminal.
	MayBeLogged bool
}

const (
	columnHelp        = "map a column to a field, written as `name=field`, where name is the column's title; name=- leaves the column out; may be repeated"
	TableFormatsHelp  = "format of the file: csv or ndjson (default: detected from the content)"
	ListFormatsHelp   = "format of the file: csv, ndjson, values (one identifier per line) or ipsum (the IPsum list of IP addresses) (default: detected from the content)"
	ImportFormatsHelp = "format of the file: values (one identifier per line), csv, ndjson, ipsum (the IPsum list of IP addresses), un-xml or ofac-sdn (default: detected from the content)"
)

// AddTableFlags adds the common table flags. The formats string is the usage text of --format.
func AddTableFlags(cmd *cobra.Command, formats string) *TableFlags {
	f := &TableFlags{AcceptsLists: formats != TableFormatsHelp}
	cmd.Flags().StringArrayVar(&f.Columns, "column", nil, columnHelp)
	cmd.Flags().StringVar(&f.Format, "format", "", formats)
	cmd.Flags().StringVar(&f.sheet, "sheet", "",
		"`name` of the spreadsheet's sheet to read, or \"all\" for every sheet (default: the first sheet with a table)")
	cmd.Flags().StringVar(&f.zone, "zone", "", "time `zone` to assume if a time in the file has no zone, such as Asia/Shanghai or +08:00 (default: this machine's zone)")
	return f
}

// AddCodeFlag adds --institution-code.
func (f *TableFlags) AddCodeFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.institutionCode, "institution-code", "",
		"`code` of the acquirer or bank, such as 0102, to use for merchant and account numbers that do not include one")
}

// RefuseUnusedZone rejects --zone if no file is given. The flag applies only to times in a file,
// not to times given in other flags.
func (f *TableFlags) RefuseUnusedZone(path string) error {
	if path == "" && f.zone != "" {
		return Usagef("zone: this flag applies only to times in a --file; elsewhere, append the zone to the time, as in 2026-12-31T10:00:00+08:00")
	}
	return nil
}

// A TableOpener opens a file as a table with the fields that one command expects.
type TableOpener func(io.Reader, client.RowOptions) (*client.RowReader, error)

// Open opens a table and reports on standard error how it is interpreted.
func (f *TableFlags) Open(cmd *cobra.Command, in io.Reader, openRows TableOpener) (*client.RowReader, error) {
	rows, err := f.OpenQuietly(in, openRows)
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
	if f.MayBeLogged && !IsTerminal(os.Stderr) {
		noteLayout(cmd, rows)
	} else {
		NoteTable(cmd, rows)
	}
	return rows, nil
}

// OpenQuietly is like Open but prints nothing. Use it for the first pass over a file that is read
// twice.
func (f *TableFlags) OpenQuietly(in io.Reader, openRows TableOpener) (*client.RowReader, error) {
	o, err := f.Options()
	if err != nil {
		return nil, err
	}
	rows, err := openRows(in, o)
	if err != nil && problem.KindOf(err) != problem.Usage {
		err = problem.Usage.Wrap(err)
	}
	return rows, err
}

// Options converts the flags to reader options.
func (f *TableFlags) Options() (options client.RowOptions, err error) {
	options.Guess = f.Format == ""
	if options.Guess {
		options.Format = cmp.Or(f.DefaultFormat, client.FormatCSV)
	} else if options.Format, err = client.ParseFormat(f.Format); err != nil {
		return options, problem.Usage.Wrap(err)
	}
	if !f.AcceptsLists && options.Format != client.FormatCSV && options.Format != client.FormatNDJSON {
		return options, Usagef("format: %s has no columns, but this command needs several; use csv or ndjson", options.Format)
	}
	options.Sheet, options.InstitutionCode = f.sheet, f.institutionCode
	if f.zone != "" {
		if options.Zone, err = client.ParseZone(f.zone); err != nil {
			return options, Usagef("zone: %v", err)
		}
	}
	for _, text := range f.Columns {
		column, err := client.ParseColumn(text)
		if err != nil {
			return options, problem.Usage.Wrap(err)
		}
		options.Columns = append(options.Columns, column)
	}
	return options, nil
}

// NoteTable prints one line about how the file is interpreted. In a dry run, it also prints the
// first rows.
func NoteTable(cmd *cobra.Command, rows *client.RowReader) {
	noteLayout(cmd, rows)
	dryRun, _ := cmd.Flags().GetBool("dry-run")
	if dryRun && (rows.Format() == client.FormatCSV || rows.Format() == client.FormatNDJSON) {
		for _, line := range client.PreviewRowTexts(rows, previewRowCount) {
			Note(cmd, "%s", line)
		}
	}
}

func noteLayout(cmd *cobra.Command, rows *client.RowReader) {
	var parts []string
	if layout := rows.LayoutText(); layout.String() != "" {
		parts = append(parts, Tr("read as %s", layout))
	}
	if len(rows.OtherSheets) > 0 {
		hint := Tr("use --sheet NAME to read one of them")
		if sheet, _ := cmd.Flags().GetString("sheet"); sheet != listfile.AllSheets {
			hint = Tr("use --sheet NAME to read one of them, or --sheet all to read every sheet with a table")
		}
		parts = append(parts, Tr("skipped sheets: %s; %s", strings.Join(rows.OtherSheets, ", "), hint))
	}
	if n := rows.HiddenRows(); n > 0 {
		parts = append(parts, Tr("hidden rows included: %s", FormatCount(n)))
	}
	for _, c := range rows.Outranked { // columns ignored in favour of a better match for the same field
		index := slices.IndexFunc(rows.Columns, func(other client.Column) bool { return other.Field == c.Field })
		parts = append(parts, Tr("the %s is read from the column %q, and %q is not used; if that is wrong, add --column %s",
			c.Field, rows.Columns[index].Name, c.Name, problem.Mapping{Title: c.Name, Field: c.Field}))
	}
	if len(rows.Unused) > 0 {
		parts = append(parts, unusedColumnsText(rows))
	}
	if len(parts) > 0 {
		Note(cmd, "%s", strings.Join(parts, Tr("{table notes}; ")))
	}
}

// NoteSkippedRows reports the rows that were skipped. Call it after the last row.
func NoteSkippedRows(cmd *cobra.Command, rows *client.RowReader) {
	skipped := rows.SkippedByReason()
	for _, reason := range slices.SortedFunc(maps.Keys(skipped), func(a, b string) int {
		return cmp.Or(skipped[b]-skipped[a], strings.Compare(a, b))
	}) {
		Note(cmd, "left out (%s): %s", FormatCount(skipped[reason]), Tr(reason))
	}
	NoteTableWarnings(cmd, rows.WarningTexts())
}

func NoteTableWarnings(cmd *cobra.Command, warnings []i18n.Text) {
	for _, warning := range warnings {
		Note(cmd, "warning: %s", warning)
	}
}

// NoteUndated warns about rows without a date in a table of payment outcomes or inspection results.
// Such results get the current time, so an older file that is sent later would overwrite newer
// results.
func NoteUndated(cmd *cobra.Command, count int, column string) {
	if count > 0 {
		Note(cmd, "results without a date (%s) are recorded with the current time; send the oldest file first, or add a column named %s",
			FormatCount(count), column)
	}
}

// previewRowCount is the number of rows that a dry run prints.
const previewRowCount = 3

// unusedColumnsText names the unused columns, and the --column flags for the identifier columns that were
// detected automatically. Specifying one identifier column turns off detection of the others, so a user who
// adds a column must pass these flags too.
func unusedColumnsText(rows *client.RowReader) string {
	var flags []string
	for _, c := range rows.ReplaceableColumns() {
		flags = append(flags, fmt.Sprintf("--column %s", problem.Mapping{Title: c.Name, Field: c.Field}))
	}
	unused := listfile.JoinTitles(rows.Unused)
	if len(flags) == 0 {
		return Tr("unused columns: %s; to use one, add --column NAME=FIELD", unused)
	}
	return Tr("unused columns: %s; to use one, add --column NAME=FIELD; if that column holds identifiers, also add %s",
		unused, strings.Join(flags, " "))
}

// NoteZone tells the user which time zone was assumed for a table's times. A nil zone means that no
// assumption was needed.
//
// The assumed zone is usually the local zone, which is wrong if the table comes from elsewhere. If
// the active rules use a different zone, such a mistake is more likely, so the note becomes a
// warning.
func NoteZone(cmd *cobra.Command, c *client.Client, zone *time.Location) {
	if zone == nil {
		return
	}
	now := time.Now()
	rulesZone := cmp.Or(usecase.ZoneOfActiveRules(cmd.Context(), c), zone)
	_, offset := now.In(zone).Zone()
	if _, rulesOffset := now.In(rulesZone).Zone(); rulesOffset == offset {
		Note(cmd, "times without a zone are assumed to be in %s", client.ZoneName(zone))
		return
	}
	offsetText := now.In(rulesZone).Format("-07:00")
	Note(cmd, "warning: times without a zone are assumed to be in %s, but the active rules use UTC%s; if your times use the same offset as the rules, add --zone %s",
		client.ZoneName(zone), offsetText, offsetText)
}
