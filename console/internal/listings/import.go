package listings

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/payers"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// maxRejects limits how many rejected lines are kept for a report.
const maxRejects = 100_000

// importResult is the result of an import or of its dry run.
type importResult struct {
	client.ImportResult
	Rejects         []client.Reject // the first maxRejects, sorted by line
	FileFormat      i18n.Text       // detected format
	UnusedColumns   []string
	SkippedByReason map[string]int  // number of rows skipped, for each reason
	Item            risk.Item       // default values from the form
	Tier            risk.Tier       // default strength of evidence
	Columns         []client.Column // mapping of the file's columns to fields
	SkippedSheets   []string
	UnknownStates   []string     // unrecognized values in the state column
	Preview         []string     // the first parsed rows, in the user's language
	Payers          blame.Payers // of a single terminal, store or merchant
}

// previewRowCount is the number of rows that a dry run shows.
const previewRowCount = 3

// importTask returns a task function that imports a report. If isDryRun is set, the task only
// simulates the import.
func (h *Handlers) importTask(r *report, l web.Locale, isDryRun bool) func(context.Context, *web.Task) (any, error) {
	return func(ctx context.Context, t *web.Task) (any, error) {
		result := &importResult{}
		importer, rows, err := h.prepareImport(ctx, r, isDryRun)
		if err != nil {
			return result, err
		}
		importer.Reject = func(reject client.Reject) error {
			if len(result.Rejects) < maxRejects {
				result.Rejects = append(result.Rejects, reject)
			}
			return nil
		}
		total := uint64(0)
		if !isDryRun {
			total = uint64(r.dryRun.Result.(*importResult).Read)
		}
		importer.Progress = func(read int) {
			t.SetProgress(web.Progress{Text: l.Translate("The lines are being read."), Done: uint64(read), Total: total})
		}
		importer.Stage = func(_ string, total int) func(int) {
			return func(done int) {
				t.SetProgress(web.Progress{
					Text:  l.Translate("Earlier listings are being compared."),
					Done:  uint64(done),
					Total: uint64(total),
				})
			}
		}
		if isDryRun && r.file != nil && (rows.Format() == client.FormatCSV || rows.Format() == client.FormatNDJSON) {
			result.Preview = previewRows(l, rows)
		}
		result.ImportResult, err = importer.Run(ctx, rows)
		result.Item = importer.Template.Item
		result.Tier = importer.Template.Body.Tier
		result.recordFormat(rows)
		if isDryRun && err == nil && r.file == nil {
			result.Payers, _ = payers.CountForPerson(ctx, h.Node, importer.Template.Kind, r.values.Get("value"))
		}
		if !isDryRun && err == nil && r.file == nil {
			h.rememberTypedIdentifier(ctx, importer.Template.Kind, r.values.Get("value"))
		}
		return result, err
	}
}

// rememberTypedIdentifier caches an identifier in memory, so that pages can
// show it. If caching fails, they show only the identifier's kind.
func (h *Handlers) rememberTypedIdentifier(ctx context.Context, kind risk.Kind, value string) {
	if s, err := h.Node.ListedSubject(ctx, kind, value); err == nil {
		h.RememberIdentifier(s, value)
	}
}

// recordFormat records how the file was interpreted. Call it after the file has been read.
func (r *importResult) recordFormat(rows *client.RowReader) {
	r.SkippedSheets = rows.OtherSheets
	r.UnknownStates = rows.UnknownStatusValues
	r.FileFormat = rows.LayoutText()
	r.UnusedColumns = rows.Unused
	r.SkippedByReason = rows.SkippedByReason()
	r.Columns = rows.Columns
	slices.SortFunc(r.Rejects, func(a, b client.Reject) int { return cmp.Compare(a.Line, b.Line) })
}

// prepareImport opens the file and sets up the importer, as `risknet list import` does.
func (h *Handlers) prepareImport(ctx context.Context, r *report, isDryRun bool) (*client.Importer, *client.RowReader, error) {
	template, options, err := r.recordDefaults(wallclock.Now())
	if err != nil {
		return nil, nil, err
	}
	input := io.Reader(strings.NewReader(r.values.Get("value")))
	var source string
	if r.file != nil {
		input = r.file.open()
		source = client.SourceOf(r.file.Name)
	} else if h.Desk != nil {
		source = client.SingleReportsSource // so that no program's report replaces it
	}
	rows, err := template.OpenRows(input, time.Time{}, options)
	if err != nil {
		return nil, nil, err
	}
	if template.Kind == 0 && (rows.Format() == client.FormatValues || rows.Format() == client.FormatIPsum) {
		return nil, nil, web.Errorf("kind: no kind was selected; the input contains only identifiers, so choose the kind in the form")
	}
	if err := client.RefuseInspectionFile(rows.Unused); err != nil { // merchant inspection results have their own page
		return nil, nil, err
	}
	hasColumn := func(field string) bool {
		return slices.ContainsFunc(rows.Columns, func(c client.Column) bool { return c.Field == field })
	}
	if !hasColumn("code") && !hasColumn("expires") { // all records share the form's risk type and expiry
		isCustomExpiry := r.values.Get("expires") != r.triedAt.Add(defaultListingPeriod).Format(time.DateOnly)
		if err := h.Node.FitLife(ctx, &template, isCustomExpiry); err != nil { // enforces the maximum lifetime
			return nil, nil, err
		}
	}
	author, err := h.Node.Author(ctx)
	if err != nil {
		return nil, nil, err
	}
	// The importer calls AskCodeTable if it cannot tell whether risk codes refer to merchants or to
	// individuals. A background task cannot prompt the user, so the import fails instead. The user
	// then chooses the code table in the form.
	importer := &client.Importer{Template: template, Source: source, Exact: r.values.Get("exact") != "",
		AskCodeTable: func(ambiguous *client.AmbiguousTypeError) (risk.CodeTable, error) { return 0, ambiguous }}
	if name := r.values.Get("here"); name != "" { // advice for the institution's own nodes only
		advice, err := risk.ParseAdvice(name)
		if err != nil {
			return nil, nil, fmt.Errorf("here: %w", err)
		}
		importer.Own = &client.OwnExceptions{Advice: advice}
	}
	if !isDryRun {
		importer.To = author
	}
	if err := h.Node.PrepareImport(ctx, importer, author.Reporter); err != nil {
		return nil, nil, err
	}
	if rows.HasDelistingDates() {
		// The importer needs the current listings (Standing) to lift those that the file marks as
		// ended. Its source of earlier listings (Past) includes them, so reuse that.
		importer.Standing = importer.Past
	}
	return importer, rows, nil
}

// describeCommonValues lists the form values that apply to all records. It omits values that are
// overridden by a column in the file.
func describeCommonValues(l web.Locale, r *importResult) string {
	var texts []string
	for _, value := range []struct{ field, text string }{
		{"code", l.RiskTypeName(uint32(r.Item.Code))},
		{"level", l.Translate("Risk level") + " " + strconv.Itoa(int(r.Item.Level))},
		{"tier", l.TierText(uint32(r.Tier))},
		{"list", l.TermLabel(r.Item.List.String())},
		{"expires", l.Translate("Ends") + " " + web.FormatTime(r.Item.Expiry)},
	} {
		if !slices.ContainsFunc(r.Columns, func(c client.Column) bool { return c.Field == value.field }) {
			texts = append(texts, value.text)
		}
	}
	return strings.Join(texts, "; ")
}

// importNotes returns remarks on an import, such as which columns were ignored.
func importNotes(l web.Locale, result *importResult) (notes []string) {
	if result.FileFormat.String() != "" {
		notes = append(notes, l.Translate("Read as: %s.", result.FileFormat))
	}
	if len(result.UnusedColumns) > 0 {
		notes = append(notes,
			l.Translate("Columns that are not used: %s. To use one, assign it to a field under “Columns”, such as %s=note.",
				strings.Join(result.UnusedColumns, ", "), result.UnusedColumns[0]))
	}
	if len(result.SkippedSheets) > 0 {
		notes = append(notes,
			l.Translate("Sheets that were not read: %s. To read one, enter its name under “Sheet of the workbook”.",
				strings.Join(result.SkippedSheets, ", ")))
	}
	if len(result.UnknownStates) > 0 {
		notes = append(notes,
			l.Translate("The file has states that were not recognised: %s. Rows with these states are not left out.",
				strings.Join(result.UnknownStates, ", ")))
	}
	if p := result.Payers; p.AreMore {
		notes = append(notes, l.Translate("Of at least %d payers that you have seen there in 28 days, %d had a fraud.", p.All, p.Defrauded))
	} else if p.All > 0 {
		notes = append(notes, l.Translate("Of %d payers that you have seen there in 28 days, %d had a fraud.", p.All, p.Defrauded))
	}
	if len(result.Preview) > 0 {
		notes = append(notes, l.Translate("The first rows are understood as: %s.", strings.Join(result.Preview, l.Translate("; "))))
	}
	if result.Zone != "" {
		notes = append(notes, l.Translate("Dates are read in the time zone %s.", result.Zone))
	}
	if result.Masked > 0 {
		notes = append(notes, l.Translate("Personal numbers are masked in the notes of %d records, because every member can read the notes.", result.Masked))
	}
	if result.Ended+result.Lifted > 0 {
		notes = append(notes,
			l.Translate("Records that the source of the list has withdrawn: %d. Listings that end as a result: %d.", result.Ended, result.Lifted))
	}
	if result.Stale > 0 {
		notes = append(notes, l.Translate("This copy of a list is too old to renew its listings. Download the list again."))
	}
	if result.Unnamed != nil {
		for _, code := range slices.Sorted(maps.Keys(result.Unnamed.Records)) {
			notes = append(notes,
				l.Translate("Code %d, used in %d records, is not a known risk type. The nearest known code is %d.", code,
					result.Unnamed.Records[code], rules.NearestRiskCode(int64(code))))
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(result.SkippedByReason)) {
		notes = append(notes, l.Translate("Left out: %d. %s", result.SkippedByReason[reason], reason))
	}
	return notes
}

// previewRows describes the first rows of a file, and does not consume them.
func previewRows(l web.Locale, rows *client.RowReader) (lines []string) {
	for _, text := range client.PreviewRowTexts(rows, previewRowCount) {
		lines = append(lines, text.In(l.Chinese, nil))
	}
	return lines
}

// Changed returns the number of existing listings that the import revised or extended.
func (r *importResult) Changed() int { return r.Revised + r.Extended }
