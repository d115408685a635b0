package auditor

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

// maxScannedPerPage and maxScannedPerCSV limit how many ledger entries are scanned for one page and
// for one CSV file.
const maxScannedPerPage, maxScannedPerCSV = 1 << 14, 1 << 17

// ledgerView is the page on which an auditor reads the ledger, newest entries first.
type ledgerView struct {
	web.Table[ledgerTableRow]
	Form              []web.Field
	InstitutionFilter web.Field
	CommandFilter     []commandGroup
	Error             *web.ErrorView
	Size              uint64
	UnverifiedCount   uint64
	DailyChart        *columnchart.Chart
	IsChartComplete   bool
	ListingsURL       string // the listings of the selected institution, if the user may see them
	OldestSearched    uint64 // number of the oldest entry scanned, if older ones remain
}

// entryRow describes one ledger entry in plain words.
type entryRow struct {
	Entry                               uint64
	AtMS                                int64
	Description, Author, Result, Reason string
}

// HasFilter reports whether any field of p.Form is set. If none is, the page collapses the form.
func (p *ledgerView) HasFilter() bool {
	return slices.ContainsFunc(p.Form, func(f web.Field) bool { return f.Value != "" })
}

// ledgerTableRow is an entry in the ledger page's table.
type ledgerTableRow struct {
	entryRow
	IsRefused    bool
	VerifiedAtMS int64 // time of the auditor's last verification; set only in the newest row it covered
}

func ledgerSearchForm() []web.Field {
	return []web.Field{
		{Name: "from", Label: "From", Type: "datetime-local"},
		{Name: "to", Label: "Until", Type: "datetime-local"},
		{Name: "listing", Label: "Listing", Example: "41.7"},
		{Name: "result", Label: "Result", Terms: []string{"accepted", "refused"}},
	}
}

// ledgerSearch holds the parameters of a search.
type ledgerSearch struct {
	filter   audit.Filter
	group    *commandGroup // nil unless filtering by a group of command kinds
	from, to int64         // in Unix ms; 0 means unbounded
	before   uint64        // exclusive upper bound on the entry number, or 0
}

// parseLedgerSearch parses a search from query. It also returns the form filled with the parsed
// values.
func parseLedgerSearch(query url.Values) (search ledgerSearch, form []web.Field, err error) {
	form = ledgerSearchForm()
	var errs []error
	addError := func(name string, err error) {
		if err != nil {
			errs = append(errs, problem.InField(name, err))
		}
	}
	for i := range form {
		f := &form[i]
		f.Value = query.Get(f.Name)
		if f.Type == "" || f.Value == "" {
			continue
		}
		millis, day, err := client.ParseLocalTime(f.Value)
		addError(f.Name, err)
		if err != nil {
			continue
		}
		t := time.UnixMilli(millis)
		if f.Name == "from" {
			search.from = millis
		} else {
			if day != "" { // the search includes the whole day
				t = t.AddDate(0, 0, 1)
			}
			search.to = t.UnixMilli()
		}
		f.Value = t.Format(web.InputTimeLayout)
	}
	if search.from != 0 && search.to != 0 && search.to <= search.from {
		errs = append(errs, web.Errorf("to: must be later than the start time; swap the two times"))
	}
	search.filter = audit.Filter{
		Kind:     query.Get("kind"),
		Refused:  query.Get("result") == "refused",
		Accepted: query.Get("result") == "accepted",
	}
	search.group = findCommandGroup(search.filter.Kind)
	if search.group != nil {
		search.filter.Kind = ""
	}
	if text := query.Get("institution"); text != "" {
		search.filter.Author, err = risk.ParseID(text)
		addError("institution", err)
	}
	search.filter.Listing, err = parseListingID(query.Get("listing"))
	addError("listing", err)
	if text := query.Get("before"); text != "" {
		search.before, err = strconv.ParseUint(text, 10, 64)
		addError("before", err)
	}
	return search, form, errors.Join(errs...)
}

// read returns the matching entries, one audit.Line each, and the span of older entries that it did
// not scan.
func (s *ledgerSearch) read(
	pc *web.Page, ledger Ledger, checkpoint *audit.SignedCheckpoint, maxMatches, maxScanned int,
) (lines []*audit.Line, remainingSpan audit.Span, err error) {
	span := audit.Span{Until: checkpoint.Size}
	if s.to != 0 {
		if span.Until, err = ledger.SizeAt(pc.Context(), checkpoint, time.UnixMilli(s.to)); err != nil {
			return nil, span, err
		}
	}
	if s.from != 0 {
		if span.From, err = ledger.SizeAt(pc.Context(), checkpoint, time.UnixMilli(s.from-1)); err != nil {
			return nil, span, err
		}
	}
	if listing := s.filter.Listing; listing != (risk.ListingID{}) {
		span.From = max(span.From, listing.Leaf) // the listing cannot appear before the entry that created it
	}
	if s.before != 0 {
		span.Until = min(span.Until, s.before)
	}
	if s.group != nil {
		return s.readGroup(pc.Context(), ledger, checkpoint, span, maxMatches, maxScanned)
	}
	return ledger.ReadBackwards(pc.Context(), checkpoint, span, s.filter, maxMatches, maxScanned)
}

func (h *Handlers) ledgerPage(pc *web.Page) error {
	query := pc.URL.Query()
	if normalized := web.NormalizeQuery(query); normalized.Encode() != query.Encode() {
		return pc.Redirect(web.URL("ledger", normalized))
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	page := &ledgerView{
		InstitutionFilter: web.Field{
			Name:    "institution",
			Value:   query.Get("institution"),
			Example: pc.Translate("All institutions"),
		},
		CommandFilter: commandChoices(pc.Locale, query.Get("kind")),
	}
	if page.InstitutionFilter.Institutions, err = pc.ReporterChoices(reporterNames); err != nil {
		return err
	}
	reporter, resolveErr := web.ResolveInstitution("institution", page.InstitutionFilter.Institutions,
		page.InstitutionFilter.Value)
	if resolveErr != nil {
		query.Del("institution")
	} else if reporter != page.InstitutionFilter.Value {
		query.Set("institution", reporter)
		return pc.Redirect(web.URL("ledger", query))
	}
	search, form, err := parseLedgerSearch(query)
	page.Form = form
	if err = errors.Join(resolveErr, err); err != nil {
		page.Error = pc.ExplainError(err)
		return pc.Render(http.StatusBadRequest, "ledger.html", "Ledger", "", page)
	}
	ledger, err := h.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	since := h.startCountingDays() // entriesByDayChart waits for the result
	checkpoint, err := ledger.Checkpoint(pc.Context())
	if err != nil {
		return err
	}
	lines, remainingSpan, err := search.read(pc, ledger, checkpoint, web.RowsPerPage, maxScannedPerPage)
	if err != nil {
		return err
	}
	narrator := h.newNarrator(pc.Locale, reporterNames)
	page.Table = web.MapRows(web.NewTable(pc, "ledger", lines), func(line *audit.Line) ledgerTableRow {
		return ledgerTableRow{entryRow: newEntryRow(pc, line, narrator), IsRefused: line.Refusal != ""}
	})
	page.UnverifiedCount = h.markVerified(page.Rows, checkpoint.Size)
	page.DailyChart, page.IsChartComplete = h.entriesByDayChart(pc, since, checkpoint.Size)
	page.Size = checkpoint.Size
	if reporter != "" && h.Role != web.RoleMember {
		page.ListingsURL = web.URL("listings", url.Values{"reporter": {reporter}})
	}
	var cursor string
	if remainingSpan.From < remainingSpan.Until {
		page.OldestSearched = remainingSpan.Until
		cursor = strconv.FormatUint(remainingSpan.Until, 10)
	}
	page.ContinueAt("before", cursor)
	return pc.Render(http.StatusOK, "ledger.html", "Ledger", web.URL("ledger", query), page)
}

// markVerified marks the newest row that was verified on this machine. It returns the number of
// ledger entries not verified yet.
func (h *Handlers) markVerified(rows []ledgerTableRow, size uint64) (unverified uint64) {
	if h.resultsDir == "" {
		return 0
	}
	lastReport, err := loadLastReport(h.resultsDir)
	if err != nil {
		return size
	}
	unverified = lastReport.countUnverified(size)
	if unverified == size {
		return unverified
	}
	if index := slices.IndexFunc(rows, func(r ledgerTableRow) bool { return r.Entry < lastReport.Size }); index >= 0 {
		rows[index].VerifiedAtMS = lastReport.EndedMS
	}
	return unverified
}

// startCountingDays starts counting the entries of the last 30 days in the background. It returns
// the start of the first day.
func (h *Handlers) startCountingDays() (since int64) {
	since = web.StartOfDay(wallclock.Now()).AddDate(0, 0, 1-web.ActivityDays).UnixMilli()
	h.dailyCounter.StartReading(h.Tasks.Context, h.Tasks.Running.Go, since, h.OpenLedgerReader)
	return since
}

// entriesByDayChart returns a chart of ledger entries per day. since is the result of
// startCountingDays. Counting a long ledger for the first time is slow, so the chart may be
// partial, in which case isComplete is false.
func (h *Handlers) entriesByDayChart(pc *web.Page, since int64, ledgerSize uint64) (result *columnchart.Chart, isComplete bool) {
	today := web.StartOfDay(wallclock.Now())
	counts := h.dailyCounter.WaitForCounts(since, 0)
	if counts.ReachedOldest || ledgerSize <= 2*ledgercount.LeavesPerBundle {
		counts = h.dailyCounter.WaitForCounts(since, web.SlowDataTimeout)
	}
	result = &columnchart.Chart{Label: pc.Translate("Entries in the last 30 days"), Height: 56, HasScale: true}
	for i := range web.ActivityDays {
		day := today.AddDate(0, 0, i-web.ActivityDays+1)
		dayCount := counts.Days[day.UnixMilli()]
		label := ""
		if i%7 == 0 {
			label = day.Format(pc.Translate("2 Jan"))
		}
		result.Columns = append(result.Columns, columnchart.Column{
			AxisLabel: label,
			Tooltip:   pc.Translate("%s: %d accepted, %d rejected", pc.FormatDay(day, today), dayCount.Accepted, dayCount.Refused),
			Parts:     []columnchart.ColumnPart{{Class: "stop", Count: dayCount.Refused}, {Class: "all", Count: dayCount.Accepted}},
		})
	}
	return result, counts.ReachedOldest && counts.ReachedNewest || counts.Err != nil
}

// newNarrator returns a narrator that uses the page's words for protocol terms.
func (h *Handlers) newNarrator(l web.Locale, reporterNames web.NamesByReporter) *ledgertext.Narrator {
	return &ledgertext.Narrator{
		Institution: reporterNames.DisplayName,
		Keys:        ledgertext.KeyNames(h.ProfilePath),
		Node:        h.Node,
		Term: func(term fmt.Stringer) string {
			switch term := term.(type) {
			case risk.Stage:
				return l.StageTitle(term)
			case risk.Purpose:
				return l.PurposesText(term)
			}
			return l.TermLabel(term.String())
		},
	}
}

// newEntryRow describes a ledger entry in the page's language.
func newEntryRow(pc *web.Page, line *audit.Line, narrator *ledgertext.Narrator) entryRow {
	l := pc.Locale
	reason := line.Why
	if line.Sealed && reason == "" {
		reason = l.TermLabel("sealed")
	} else if line.Sealed {
		reason = l.Translate("%s; %s", reason, l.TermLabel("sealed"))
	}
	return entryRow{
		Entry:       line.Leaf,
		AtMS:        line.At.UnixMilli(),
		Description: l.Format(narrator.Sentence(pc.Context(), line)),
		Author:      narrator.Institution(line.Author.String()),
		Result:      resultText(l, line),
		Reason:      reason,
	}
}

// resultText describes the result of a command.
func resultText(l web.Locale, line *audit.Line) string {
	if line.Refusal != "" {
		return l.Translate("refused: %s", l.TermLabel(line.Refusal))
	}
	var parts []string
	for _, c := range line.Counts() {
		parts = append(parts, fmt.Sprint(l.TermLabel(c.Status), " ", c.Items))
	}
	if len(parts) == 0 {
		return l.TermLabel("accepted")
	}
	return strings.Join(parts, l.Translate(", "))
}

func (h *Handlers) ledgerCSV(pc *web.Page) error {
	search, _, err := parseLedgerSearch(pc.URL.Query())
	if err != nil {
		return err
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	ledger, err := h.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(pc.Context())
	if err != nil {
		return err
	}
	lines, remainingSpan, err := search.read(pc, ledger, checkpoint, web.MaxCSVRows, maxScannedPerCSV)
	if err != nil {
		return err // a partial file would look complete
	}
	type csvRow struct {
		entryRow
		at        time.Time
		commandID string
		keys      []string
	}
	var rows []csvRow
	narrator := h.newNarrator(pc.Locale, reporterNames)
	for _, line := range lines {
		row := csvRow{entryRow: newEntryRow(pc, line, narrator), at: line.At, commandID: line.Command.String()}
		for _, signer := range line.Signers {
			row.keys = append(row.keys, signer.Key.String())
		}
		rows = append(rows, row)
	}
	table := web.NewTable(pc, "ledger", rows)
	table.AddColumn("Entry", func(r csvRow) string { return web.NumberCell(r.Entry) })
	table.AddColumn("Time", func(r csvRow) string { return r.at.Format(time.RFC3339) })
	table.AddColumn("Institution", func(r csvRow) string { return r.Author })
	table.AddColumn("Command", func(r csvRow) string { return r.Description })
	table.AddColumn("Result", func(r csvRow) string { return r.Result })
	table.AddColumn("Why", func(r csvRow) string { return r.Reason })
	table.AddColumn("Command id", func(r csvRow) string { return r.commandID })
	table.AddColumn("{ledger}Signing keys", func(r csvRow) string { return strings.Join(r.keys, " ") })
	name := "ledger"
	if remainingSpan.From < remainingSpan.Until { // flag the truncation in the file name
		name = fmt.Sprintf("ledger-from-entry-%d", remainingSpan.Until)
	}
	return table.SendCSV(name)
}
