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
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// pageLeaves is the largest number of leaves (entries) of the ledger that are searched for the
// entries of one page, and sheetLeaves for the entries of a CSV file.
const pageLeaves, sheetLeaves = 1 << 14, 1 << 17

// ledgerView is the page on which an auditor reads the ledger, newest entries first.
type ledgerView struct {
	Form           []field
	Who            field // to choose an institution
	What           []commandGroup
	Fault          *fault
	Rows           []ledgerRow
	Size           uint64
	New            uint64 // number of entries that are not verified yet
	Days           *chart
	Whole          bool   // the chart has all entries of its days
	OldestSearched uint64 // oldest entry that was searched, if there are older ones
	Next           string // address of the next page; empty for none
	Sheet          string // address of the same entries as a file
}

// entryRow is one entry in words.
type entryRow struct {
	Entry                     uint64
	AtMS                      int64
	What, Author, Result, Why string
}

// HasFilter reports whether a field of the search has a value. Otherwise, the page folds these
// fields away.
func (p *ledgerView) HasFilter() bool {
	return slices.ContainsFunc(p.Form, func(f field) bool { return f.Value != "" })
}

// ledgerRow is an entry in the table.
type ledgerRow struct {
	entryRow
	Refused  bool
	Verified int64 // time of the verification; only in the newest verified row
}

func ledgerForm() []field {
	return []field{
		{Name: "from", Label: "From", Type: "datetime-local"},
		{Name: "to", Label: "Until", Type: "datetime-local"},
		{Name: "listing", Label: "Listing", Example: "41.7"},
		{Name: "result", Label: "Result", Words: []string{"accepted", "refused"}},
	}
}

// ledgerSearch are the parameters of a search.
type ledgerSearch struct {
	filter   audit.Filter
	group    *commandGroup // nil if the search is for a single kind, or for all
	from, to int64         // period in Unix ms; 0 if it is open
	before   uint64        // finds only entries older than this one; 0 for all
}

// parseLedgerSearch reads a search from the address, and returns the form with its values.
func parseLedgerSearch(query url.Values) (search ledgerSearch, form []field, err error) {
	form = ledgerForm()
	var faults []error
	addFault := func(name string, err error) {
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", name, err))
		}
	}
	for i := range form {
		f := &form[i]
		if f.Value = query.Get(f.Name); f.Type == "" || f.Value == "" {
			continue
		}
		millis, day, err := client.ParseLocalTime(f.Value)
		addFault(f.Name, err)
		if err != nil {
			continue
		}
		at := time.UnixMilli(millis)
		if f.Name == "from" {
			search.from = millis
		} else {
			if day != "" { // the search includes the whole day
				at = at.AddDate(0, 0, 1)
			}
			search.to = at.UnixMilli()
		}
		f.Value = at.Format(inputTime)
	}
	if search.from != 0 && search.to != 0 && search.to <= search.from {
		addFault("to", errors.New("is not after the beginning; exchange them"))
	}
	search.filter = audit.Filter{Kind: query.Get("kind"), Refused: query.Get("result") == "refused", Accepted: query.Get("result") == "accepted"}
	if search.group = commandGroupOf(search.filter.Kind); search.group != nil {
		search.filter.Kind = ""
	}
	if text := query.Get("institution"); text != "" {
		search.filter.Author, err = risk.ParseID(text)
		addFault("institution", err)
	}
	search.filter.Listing, err = parseListingID(query.Get("listing"))
	addFault("listing", err)
	if text := query.Get("before"); text != "" {
		search.before, err = strconv.ParseUint(text, 10, 64)
		addFault("before", err)
	}
	return search, form, errors.Join(faults...)
}

// normalizeQuery returns the parameters of a search for an address that others can open. It drops
// empty values and adds the time zone to times.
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

// read returns the entries that match, and the span of older entries that were not searched.
func (s *ledgerSearch) read(v *visit, ledger auditLedger, checkpoint *audit.Signed, maxLines, maxLeaves int) (lines []*audit.Line, rest audit.Span, err error) {
	span := audit.Span{Until: checkpoint.Size}
	if s.to != 0 {
		if span.Until, err = ledger.SizeAt(v.Context(), checkpoint, time.UnixMilli(s.to)); err != nil {
			return nil, span, err
		}
	}
	if s.from != 0 {
		if span.From, err = ledger.SizeAt(v.Context(), checkpoint, time.UnixMilli(s.from-1)); err != nil {
			return nil, span, err
		}
	}
	if listing := s.filter.Listing; listing != (risk.ListingID{}) {
		span.From = max(span.From, listing.Leaf) // no earlier entry is about the listing
	}
	if s.before != 0 {
		span.Until = min(span.Until, s.before)
	}
	if s.group != nil {
		return s.readGroup(v.Context(), ledger, checkpoint, span, maxLines, maxLeaves)
	}
	return ledger.Back(v.Context(), checkpoint, span, s.filter, maxLines, maxLeaves)
}

func (d *auditDesk) ledgerPage(v *visit) error {
	query := v.URL.Query()
	if normalized := normalizeQuery(query); normalized.Encode() != query.Encode() {
		return v.redirect(address("ledger", normalized))
	}
	reporterNames, err := d.namesOf(v)
	if err != nil {
		return err
	}
	page := &ledgerView{Who: field{Name: "institution", Value: query.Get("institution"), Example: v.either("All institutions", "全部机构")}, What: v.commandChoices(query.Get("kind"))}
	if page.Who.Institutions, err = v.reporterChoices(reporterNames); err != nil {
		return err
	}
	chosen, chooseErr := findChosen("institution", page.Who.Institutions, page.Who.Value)
	if chooseErr != nil {
		query.Del("institution")
	} else if chosen != page.Who.Value {
		query.Set("institution", chosen)
		return v.redirect(address("ledger", query))
	}
	search, form, err := parseLedgerSearch(query)
	page.Form = form
	if err = errors.Join(chooseErr, err); err != nil {
		page.Fault = v.faultOf(err)
		return v.show(http.StatusBadRequest, "ledger.html", "Ledger", "", page)
	}
	ledger, err := d.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	since := d.startCountingDays() // entriesByDay waits for the result
	checkpoint, err := ledger.Checkpoint(v.Context())
	if err != nil {
		return err
	}
	lines, rest, err := search.read(v, ledger, checkpoint, pageRows, pageLeaves)
	if err != nil {
		return err
	}
	for _, line := range lines {
		page.Rows = append(page.Rows, ledgerRow{entryRow: v.entryRowOf(line, reporterNames), Refused: line.Refusal != ""})
	}
	page.New = d.markVerified(page.Rows, checkpoint.Size)
	page.Days, page.Whole = d.entriesByDay(v, since, checkpoint.Size)
	pageAddress := address("ledger", query)
	query.Del("before")
	page.Size, page.Sheet = checkpoint.Size, address("ledger.csv", query)
	if rest.From < rest.Until {
		page.OldestSearched = rest.Until
		query.Set("before", strconv.FormatUint(rest.Until, 10))
		page.Next = address("ledger", query)
	}
	return v.show(http.StatusOK, "ledger.html", "Ledger", pageAddress, page)
}

// markVerified marks the newest row that this machine has verified. It returns the number of
// entries in the ledger that this machine has not verified yet.
func (d *auditDesk) markVerified(rows []ledgerRow, size uint64) (unverified uint64) {
	if d.resultsDir == "" {
		return 0
	}
	lastReport, err := lastVerified(d.resultsDir)
	if err != nil {
		return size
	}
	if unverified = lastReport.countUnverified(size); unverified == size {
		return unverified
	}
	if index := slices.IndexFunc(rows, func(r ledgerRow) bool { return r.Entry < lastReport.Size }); index >= 0 {
		rows[index].Verified = lastReport.EndedMS
	}
	return unverified
}

// startCountingDays starts to count the entries of the last 30 days, unless they are being counted.
// It returns the beginning of the first day.
func (d *auditDesk) startCountingDays() (since int64) {
	since = dayOf(wallclock.Now()).AddDate(0, 0, 1-shownDays).UnixMilli()
	d.days.startReading(d.tasks.context, d.tasks.running.Go, since, d.ledger)
	return since
}

// entriesByDay returns a chart of the ledger's entries since the day that startCountingDays has
// returned. If isComplete is false, the ledger is still being read and the chart lacks some
// entries. It does not wait while the past of a long ledger is counted, because people open the
// page for its rows.
func (d *auditDesk) entriesByDay(v *visit, since int64, ledgerSize uint64) (result *chart, isComplete bool) {
	today, counts := dayOf(wallclock.Now()), d.days.waitForCounts(since, 0)
	if counts.hasOldest || ledgerSize <= 2*bundleLeaves {
		counts = d.days.waitForCounts(since, briefWait)
	}
	result = &chart{Label: v.either("Entries of the last 30 days", "近 30 天每日账本记录数"), Height: 56, Scale: true}
	for i := range shownDays {
		day := today.AddDate(0, 0, i-shownDays+1)
		dayCount := counts.days[day.UnixMilli()]
		below := ""
		if i%7 == 0 {
			below = day.Format(v.either("2 Jan", "1/2"))
		}
		result.Columns = append(result.Columns, column{Below: below, Title: fmt.Sprintf(v.either("%s: %d accepted, %d refused", "%s：接受 %d 条，拒绝 %d 条"), v.day(day, today), dayCount.Accepted, dayCount.Refused),
			Parts: []part{{"stop", dayCount.Refused}, {"all", dayCount.Accepted}}})
	}
	return result, counts.hasOldest && counts.hasNewest || counts.err != nil
}

// hexID matches reporting ids in a text.
var hexID = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// replaceIDs replaces the reporting ids in a text with names.
func (n names) replaceIDs(text string) string { return hexID.ReplaceAllStringFunc(text, n.nameOf) }

// entryRowOf describes a line of the ledger in the language of the page.
func (l locale) entryRowOf(line *audit.Line, reporterNames names) entryRow {
	what := l.commandText(line.Kind)
	if about := l.formatPhrase(line.Said, reporterNames); about != "" {
		what = l.translate("%s: %s", what, about)
	}
	why := line.Why
	if line.Sealed {
		why = strings.TrimPrefix(why+"; "+l.word("sealed"), "; ")
	}
	return entryRow{Entry: line.Leaf, AtMS: line.At.UnixMilli(), What: what, Author: reporterNames.nameOf(line.Author.String()),
		Result: l.resultText(line), Why: why}
}

// formatPhrase formats a text of the ledger in the language of the page, with names in place of
// reporting ids.
func (l locale) formatPhrase(p audit.Phrase, reporterNames names) string {
	if p.Format == "" {
		return ""
	}
	args := make([]any, len(p.Args))
	for i, arg := range p.Args {
		switch a := arg.(type) {
		case risk.ID:
			args[i] = reporterNames.nameOf(a.String())
		case risk.Stage:
			args[i] = l.stageTitle(a)
		case risk.Purpose:
			args[i] = l.purposesText(a)
		case fmt.Stringer:
			args[i] = l.word(a.String())
		default:
			args[i] = arg
		}
	}
	return fmt.Sprintf(l.either(p.Format, chinesePhrases[p.Format]), args...)
}

// resultText describes the result of a command.
func (l locale) resultText(line *audit.Line) string {
	if line.Refusal != "" {
		return l.translate("refused: %s", l.word(line.Refusal))
	}
	var parts []string
	for _, c := range line.Counts() {
		parts = append(parts, fmt.Sprint(l.word(c.Status), " ", c.Items))
	}
	if len(parts) == 0 {
		return l.word("accepted")
	}
	return strings.Join(parts, l.translate(", "))
}

func (d *auditDesk) ledgerSheet(v *visit) error {
	search, _, err := parseLedgerSearch(v.URL.Query())
	if err != nil {
		return err
	}
	reporterNames, err := d.namesOf(v)
	if err != nil {
		return err
	}
	ledger, err := d.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	checkpoint, err := ledger.Checkpoint(v.Context())
	if err != nil {
		return err
	}
	lines, rest, err := search.read(v, ledger, checkpoint, sheetRows, sheetLeaves)
	if err != nil {
		return err // a file with only some of the entries would look complete
	}
	sheet := [][]string{{v.translate("Entry"), v.translate("Time"), v.translate("Institution"), v.translate("Command"), v.translate("Result"), v.translate("Why"), v.translate("Command id")}}
	for _, line := range lines {
		r := v.entryRowOf(line, reporterNames)
		sheet = append(sheet, []string{strconv.FormatUint(r.Entry, 10), line.At.Format(time.RFC3339), r.Author, r.What, r.Result, r.Why, line.Command.String()})
	}
	name := "ledger"
	if rest.From < rest.Until { // the name says that older entries are missing
		name = fmt.Sprintf("ledger-from-entry-%d", rest.Until)
	}
	return v.sendSheet(name, sheet)
}

// entryView is one entry with its details.
type entryView struct {
	entryRow
	Command, Proposer string
	Signers           []signerRow
	Items             []itemRow
}

// signerRow is a key that has signed an entry.
type signerRow struct{ Institution, Key string }

type itemRow struct {
	Item            int
	Result, Listing string
}

// entryPage shows an entry, such as ledger/41. It also serves the entry's items as ledger/41.csv,
// and its proof as ledger/41.json.
func (d *auditDesk) entryPage(v *visit) error {
	text := v.PathValue("entry")
	digits, kind, _ := strings.Cut(text, ".")
	index, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || kind != "" && kind != "csv" && kind != "json" {
		return errNoPage
	}
	ledger, err := d.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	if kind == "json" {
		data, err := ledger.Prove(v.Context(), index)
		if err != nil {
			return err
		}
		return v.sendFile("proof-of-entry-"+digits+".json", data)
	}
	checkpoint, err := ledger.Checkpoint(v.Context())
	if err != nil {
		return err
	}
	line, err := ledger.Entry(v.Context(), checkpoint, index)
	if err != nil {
		return err
	}
	items := v.itemsOf(line)
	if kind == "csv" {
		sheet := [][]string{{v.translate("Item"), v.translate("Result"), v.translate("Listing")}}
		for _, i := range items {
			sheet = append(sheet, []string{strconv.Itoa(i.Item), i.Result, idCell(i.Listing)})
		}
		return v.sendSheet("entry-"+digits, sheet)
	}
	reporterNames, err := d.namesOf(v)
	if err != nil {
		return err
	}
	page := &entryView{entryRow: v.entryRowOf(line, reporterNames), Command: line.Command.String(), Proposer: d.nodeName(v, ledger, line.Proposer), Items: items}
	for _, s := range line.Signers {
		page.Signers = append(page.Signers, signerRow{reporterNames.nameOf(s.Reporter.String()), s.Key.String()})
	}
	return v.show(http.StatusOK, "entry.html", "Entry of the ledger", "ledger/"+digits, page)
}

// nodeName returns the name of a node, or its id if the name is not known, for example because the
// node has left.
func (d *auditDesk) nodeName(v *visit, ledger auditLedger, id risk.ID) string {
	nodes, _ := ledger.Nodes(v.Context()) // without the list of nodes, the id is shown
	for _, n := range nodes {
		if n.Id == id.String() {
			return v.nodeText(namedNode{Name: n.Name, Institution: n.Institution})
		}
	}
	return id.String()
}

func (l locale) itemsOf(line *audit.Line) (rows []itemRow) {
	for i, listing := range line.Listings() {
		row := itemRow{Item: i, Result: l.word(line.Results[i].Status.String())}
		if line.Results[i].Status == risk.Refused {
			row.Result = l.translate("refused: %s", l.word(line.Results[i].Refusal.String()))
		}
		if listing != (risk.ListingID{}) {
			row.Listing = listing.String()
		}
		rows = append(rows, row)
	}
	return rows
}
