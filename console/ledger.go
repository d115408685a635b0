package console

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// maxScannedPerPage and maxScannedPerCSV limit how many ledger entries are scanned for one page and
// for one CSV file.
const maxScannedPerPage, maxScannedPerCSV = 1 << 14, 1 << 17

// ledgerView is the page on which an auditor reads the ledger, newest entries first.
type ledgerView struct {
	Form              []field
	InstitutionFilter field
	CommandFilter     []commandGroup
	Error             *errorView
	Rows              []ledgerTableRow
	Size              uint64
	UnverifiedCount   uint64
	DailyChart        *chart
	IsChartComplete   bool
	OldestSearched    uint64 // number of the oldest entry scanned, if older ones remain
	NextPageURL       string // empty on the last page
	ExportURL         string
}

// entryRow describes one ledger entry in plain words.
type entryRow struct {
	Entry                               uint64
	AtMS                                int64
	Description, Author, Result, Reason string
}

// HasFilter reports whether any field of p.Form is set. If none is, the page collapses the form.
func (p *ledgerView) HasFilter() bool {
	return slices.ContainsFunc(p.Form, func(f field) bool { return f.Value != "" })
}

// ledgerTableRow is an entry in the ledger page's table.
type ledgerTableRow struct {
	entryRow
	IsRefused    bool
	VerifiedAtMS int64 // time of the auditor's last verification; set only in the newest row it covered
}

func ledgerSearchForm() []field {
	return []field{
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
func parseLedgerSearch(query url.Values) (search ledgerSearch, form []field, err error) {
	form = ledgerSearchForm()
	var errs []error
	addError := func(name string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	for i := range form {
		f := &form[i]
		if f.Value = query.Get(f.Name); f.Type == "" || f.Value == "" {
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
		f.Value = t.Format(inputTimeLayout)
	}
	if search.from != 0 && search.to != 0 && search.to <= search.from {
		errs = append(errs, newPageError("to: must be later than the start time; swap the two times"))
	}
	search.filter = audit.Filter{Kind: query.Get("kind"), Refused: query.Get("result") == "refused", Accepted: query.Get("result") == "accepted"}
	if search.group = findCommandGroup(search.filter.Kind); search.group != nil {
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

// normalizeQuery makes a search query suitable for sharing. It drops empty values and adds the time
// zone to times.
func normalizeQuery(query url.Values) url.Values {
	out := url.Values{}
	for name := range query {
		value := strings.TrimSpace(query.Get(name))
		if name == "from" || name == "to" {
			if millis, day, err := client.ParseLocalTime(value); err == nil && day == "" && value != "" {
				value = time.UnixMilli(millis).Format(time.RFC3339)
			}
		}
		if value != "" {
			out.Set(name, value)
		}
	}
	return out
}

// read returns the matching entries, one audit.Line each, and the span of older entries that it did
// not scan.
func (s *ledgerSearch) read(pc *pageContext, ledger auditLedger, checkpoint *audit.SignedCheckpoint, maxMatches, maxScanned int) (lines []*audit.Line, remainingSpan audit.Span, err error) {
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

func (h *auditHandlers) ledgerPage(pc *pageContext) error {
	query := pc.URL.Query()
	if normalized := normalizeQuery(query); normalized.Encode() != query.Encode() {
		return pc.redirect(pageURL("ledger", normalized))
	}
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return err
	}
	page := &ledgerView{InstitutionFilter: field{Name: "institution", Value: query.Get("institution"), Example: pc.translate("All institutions")}, CommandFilter: pc.commandChoices(query.Get("kind"))}
	if page.InstitutionFilter.Institutions, err = pc.reporterChoices(reporterNames); err != nil {
		return err
	}
	reporter, resolveErr := resolveInstitution("institution", page.InstitutionFilter.Institutions, page.InstitutionFilter.Value)
	if resolveErr != nil {
		query.Del("institution")
	} else if reporter != page.InstitutionFilter.Value {
		query.Set("institution", reporter)
		return pc.redirect(pageURL("ledger", query))
	}
	search, form, err := parseLedgerSearch(query)
	page.Form = form
	if err = errors.Join(resolveErr, err); err != nil {
		page.Error = pc.explainError(err)
		return pc.render(http.StatusBadRequest, "ledger.html", "Ledger", "", page)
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
	lines, remainingSpan, err := search.read(pc, ledger, checkpoint, rowsPerPage, maxScannedPerPage)
	if err != nil {
		return err
	}
	for _, line := range lines {
		page.Rows = append(page.Rows, ledgerTableRow{entryRow: pc.newEntryRow(line, reporterNames), IsRefused: line.Refusal != ""})
	}
	page.UnverifiedCount = h.markVerified(page.Rows, checkpoint.Size)
	page.DailyChart, page.IsChartComplete = h.entriesByDayChart(pc, since, checkpoint.Size)
	sharedURL := pageURL("ledger", query)
	query.Del("before")
	page.Size, page.ExportURL = checkpoint.Size, pageURL("ledger.csv", query)
	if remainingSpan.From < remainingSpan.Until {
		page.OldestSearched = remainingSpan.Until
		query.Set("before", strconv.FormatUint(remainingSpan.Until, 10))
		page.NextPageURL = pageURL("ledger", query)
	}
	return pc.render(http.StatusOK, "ledger.html", "Ledger", sharedURL, page)
}

// markVerified marks the newest row that was verified on this machine. It returns the number of
// ledger entries not verified yet.
func (h *auditHandlers) markVerified(rows []ledgerTableRow, size uint64) (unverified uint64) {
	if h.resultsDir == "" {
		return 0
	}
	lastReport, err := loadLastReport(h.resultsDir)
	if err != nil {
		return size
	}
	if unverified = lastReport.countUnverified(size); unverified == size {
		return unverified
	}
	if index := slices.IndexFunc(rows, func(r ledgerTableRow) bool { return r.Entry < lastReport.Size }); index >= 0 {
		rows[index].VerifiedAtMS = lastReport.EndedMS
	}
	return unverified
}

// startCountingDays starts counting the entries of the last 30 days in the background. It returns
// the start of the first day.
func (h *auditHandlers) startCountingDays() (since int64) {
	since = startOfDay(wallclock.Now()).AddDate(0, 0, 1-activityDays).UnixMilli()
	h.dailyCounter.startReading(h.tasks.context, h.tasks.running.Go, since, h.openLedgerReader)
	return since
}

// entriesByDayChart returns a chart of ledger entries per day. since is the result of
// startCountingDays. Counting a long ledger for the first time is slow, so the chart may be
// partial, in which case isComplete is false.
func (h *auditHandlers) entriesByDayChart(pc *pageContext, since int64, ledgerSize uint64) (result *chart, isComplete bool) {
	today, counts := startOfDay(wallclock.Now()), h.dailyCounter.waitForCounts(since, 0)
	if counts.reachedOldest || ledgerSize <= 2*leavesPerBundle {
		counts = h.dailyCounter.waitForCounts(since, slowDataTimeout)
	}
	result = &chart{Label: pc.translate("Entries of the last 30 days"), Height: 56, HasScale: true}
	for i := range activityDays {
		day := today.AddDate(0, 0, i-activityDays+1)
		dayCount := counts.days[day.UnixMilli()]
		label := ""
		if i%7 == 0 {
			label = day.Format(pc.translate("2 Jan"))
		}
		result.Columns = append(result.Columns, column{AxisLabel: label, Tooltip: pc.translate("%s: %d accepted, %d refused", pc.formatDay(day, today), dayCount.Accepted, dayCount.Refused),
			Parts: []columnPart{{"stop", dayCount.Refused}, {"all", dayCount.Accepted}}})
	}
	return result, counts.reachedOldest && counts.reachedNewest || counts.err != nil
}

// reporterIDPattern matches a reporter id.
var reporterIDPattern = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// replaceIDs replaces the reporter ids in text with institution names.
func (n namesByReporter) replaceIDs(text string) string {
	return reporterIDPattern.ReplaceAllStringFunc(text, n.displayName)
}

// newEntryRow describes a ledger entry in the page's language.
func (l locale) newEntryRow(line *audit.Line, reporterNames namesByReporter) entryRow {
	description := l.commandText(line.Kind)
	if details := l.formatPhrase(line.Said, reporterNames); details != "" { // Said is what the command said, such as its parameters
		description = l.translate("%s: %s", description, details)
	}
	reason := line.Why
	if line.Sealed {
		reason = strings.TrimPrefix(reason+"; "+l.termLabel("sealed"), "; ")
	}
	return entryRow{Entry: line.Leaf, AtMS: line.At.UnixMilli(), Description: description, Author: reporterNames.displayName(line.Author.String()),
		Result: l.resultText(line), Reason: reason}
}

// formatPhrase formats p in the page's language, replacing reporter ids with institution names.
func (l locale) formatPhrase(p audit.Phrase, reporterNames namesByReporter) string {
	if p.Format == "" {
		return ""
	}
	args := make([]any, len(p.Args))
	for i, arg := range p.Args {
		switch a := arg.(type) {
		case risk.ID:
			args[i] = reporterNames.displayName(a.String())
		case risk.Stage:
			args[i] = l.stageTitle(a)
		case risk.Purpose:
			args[i] = l.purposesText(a)
		case fmt.Stringer:
			args[i] = l.termLabel(a.String())
		default:
			args[i] = arg
		}
	}
	return i18n.Format(l.translate(p.Format), args)
}

// resultText describes the result of a command.
func (l locale) resultText(line *audit.Line) string {
	if line.Refusal != "" {
		return l.translate("refused: %s", l.termLabel(line.Refusal))
	}
	var parts []string
	for _, c := range line.Counts() {
		parts = append(parts, fmt.Sprint(l.termLabel(c.Status), " ", c.Items))
	}
	if len(parts) == 0 {
		return l.termLabel("accepted")
	}
	return strings.Join(parts, l.translate(", "))
}

func (h *auditHandlers) ledgerCSV(pc *pageContext) error {
	search, _, err := parseLedgerSearch(pc.URL.Query())
	if err != nil {
		return err
	}
	reporterNames, err := h.loadNames(pc)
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
	lines, remainingSpan, err := search.read(pc, ledger, checkpoint, maxCSVRows, maxScannedPerCSV)
	if err != nil {
		return err // a partial file would look complete
	}
	table := [][]string{{pc.translate("Entry"), pc.translate("Time"), pc.translate("Institution"), pc.translate("Command"), pc.translate("Result"), pc.translate("Why"), pc.translate("Command id")}}
	for _, line := range lines {
		r := pc.newEntryRow(line, reporterNames)
		table = append(table, []string{strconv.FormatUint(r.Entry, 10), line.At.Format(time.RFC3339), r.Author, r.Description, r.Result, r.Reason, line.Command.String()})
	}
	name := "ledger"
	if remainingSpan.From < remainingSpan.Until { // flag the truncation in the file name
		name = fmt.Sprintf("ledger-from-entry-%d", remainingSpan.Until)
	}
	return pc.sendCSV(name, table)
}

// entryView is the detail page of one ledger entry.
type entryView struct {
	entryRow
	Command, Proposer string
	Signers           []signerRow
	Items             []itemRow
}

// signerRow is a key that signed an entry.
type signerRow struct{ Institution, Key string }

type itemRow struct {
	Item            int
	Result, Listing string
}

// entryPage shows an entry, such as ledger/41. It also serves the entry's items as ledger/41.csv,
// and its proof as ledger/41.json.
func (h *auditHandlers) entryPage(pc *pageContext) error {
	text := pc.PathValue("entry")
	digits, extension, _ := strings.Cut(text, ".")
	index, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || extension != "" && extension != "csv" && extension != "json" {
		return errPageNotFound
	}
	ledger, err := h.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	if extension == "json" {
		data, err := ledger.Prove(pc.Context(), index)
		if err != nil {
			return err
		}
		return pc.sendFile("proof-of-entry-"+digits+".json", data)
	}
	checkpoint, err := ledger.Checkpoint(pc.Context())
	if err != nil {
		return err
	}
	line, err := ledger.Entry(pc.Context(), checkpoint, index)
	if err != nil {
		return err
	}
	items := pc.newItemRows(line)
	if extension == "csv" {
		table := [][]string{{pc.translate("Item"), pc.translate("Result"), pc.translate("Listing")}}
		for _, i := range items {
			table = append(table, []string{strconv.Itoa(i.Item), i.Result, idCell(i.Listing)})
		}
		return pc.sendCSV("entry-"+digits, table)
	}
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return err
	}
	page := &entryView{entryRow: pc.newEntryRow(line, reporterNames), Command: line.Command.String(), Proposer: h.nodeName(pc, ledger, line.Proposer), Items: items}
	for _, s := range line.Signers {
		page.Signers = append(page.Signers, signerRow{reporterNames.displayName(s.Reporter.String()), s.Key.String()})
	}
	return pc.render(http.StatusOK, "entry.html", "Entry of the ledger", "ledger/"+digits, page)
}

// nodeName returns a node's name, or its id if the name is unknown, for example because the node
// has left.
func (h *auditHandlers) nodeName(pc *pageContext, ledger auditLedger, id risk.ID) string {
	nodes, _ := ledger.Nodes(pc.Context()) // on error, fall back to the id
	for _, n := range nodes {
		if n.Id == id.String() {
			return pc.formatNode(nodeIdentity{Name: n.Name, Institution: n.Institution})
		}
	}
	return id.String()
}

func (l locale) newItemRows(line *audit.Line) (rows []itemRow) {
	for i, listing := range line.Listings() {
		row := itemRow{Item: i, Result: l.termLabel(line.Results[i].Status.String())}
		if line.Results[i].Status == risk.Refused {
			row.Result = l.translate("refused: %s", l.termLabel(line.Results[i].Refusal.String()))
		}
		if listing != (risk.ListingID{}) {
			row.Listing = listing.String()
		}
		rows = append(rows, row)
	}
	return rows
}
