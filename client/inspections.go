package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/token"
)

// Merchant inspection results (数字化巡检) are imported as ordinary reports. A merchant that fails goes
// on the watch list until shortly after its next inspection. If the merchant later passes, that
// listing is lifted.
//
// These reports use a dedicated source name. An inspection import therefore lifts only inspection
// listings, including those imported from other machines.

// InspectionCode is the risk code for a failed inspection. It lies outside the standard codes of
// the Payment & Clearing Association of China, so these listings never replace other listings.
const InspectionCode = 801

const (
	// inspectionSource is the source name of all inspection reports. It cannot collide with a
	// source derived from a file name; see SourceOf.
	inspectionSource = "inspections/merchants"
	// inspectionGrace is how long a merchant stays listed after its next inspection is due.
	inspectionGrace = 30 * 24 * time.Hour
	// maxSingleLookups is the maximum number of merchants to look up individually. For more
	// merchants, the import fetches all our listings instead.
	maxSingleLookups = 1000
)

// inspectionImport is the state shared by all reports of one inspection import.
type inspectionImport struct {
	results   map[string]recordedInspection // by normalised merchant identifier
	latest    map[string]latestRow          // set by Report.ScanLatestInspections
	earlier   map[string]*earlierResults    // results from earlier imports
	passed    []passedMerchant
	passDates map[string]string // date on which the merchant passed, by listing ID
	note      string            // the reason given when lifting
}

type passedMerchant struct {
	token.Subject
	day string // date of the inspection, if known
}

// recordedInspection is a result and its line in the file.
type recordedInspection struct {
	hasPassed bool
	line      int
}

// Inspection is the result of one inspection.
type Inspection struct {
	Merchant string `json:"merchant"`
	Result   string `json:"result"` // passed or failed
	Next     string `json:"next,omitempty"`
	Note     string `json:"note,omitempty"`
}

var inspectionColumns = []listfile.Field{
	{Name: "merchant", Required: true}, {Name: "result", Required: true}, {Name: "next"}, {Name: "note"}, {Name: "note_zh"},
	{Name: "time", Titles: "巡检日期 巡检时间 检查日期 检查时间 本次巡检日期 日期 inspected inspected_on inspection_date inspection_time date"},
}

var inspectionFields = func() map[string]func(*Report, string) error {
	fields := map[string]func(*Report, string) error{
		"result": (*Report).setResult,
		"next":   (*Report).setNextInspection,
		"time":   (*Report).setInspectionTime,
	}
	for _, field := range []string{"merchant", "note", "note_zh"} {
		fields[field] = reportFields[field]
	}
	return fields
}()

// NewInspectionReport returns the template for an inspection import. note is the reason given when
// a listing is lifted.
func NewInspectionReport(now time.Time, note string) Report {
	r := NewReport(risk.KindMerchant, now)
	r.Item.List = risk.ListWatch
	r.Item.Level = 3
	r.Item.Code = InspectionCode
	r.Item.SourceDate = now.UnixMilli()
	r.Body.Category = "inspection"
	r.Body.Note = "The merchant has failed an inspection."
	r.Body.NoteZH = "商户巡检不合格"
	if note == "" {
		note = "The merchant has passed an inspection."
	}
	r.inspections = &inspectionImport{results: map[string]recordedInspection{}, note: note}
	return r
}

// setResult parses a result. The result "passed" marks the record as delisted, so that the import
// lifts the merchant's listing.
func (r *Report) setResult(text string) error {
	r.result = listfile.ParseInspectionResult(text)
	if r.result == "" {
		return problem.Errorf("%q is not a result; use passed or failed (合格 or 不合格)", text)
	}
	if r.result == "passed" {
		r.Delisted = r.now.UnixMilli()
	}
	return nil
}

// setNextInspection parses the date of the next inspection, which also becomes the listing's review
// date.
func (r *Report) setNextInspection(text string) error {
	dayStart, err := r.parseStart(text)
	if err != nil {
		return err
	}
	dayEnd, _ := r.parseEnd(text)
	r.Body.Review = dayStart
	r.Item.Expiry = dayEnd + inspectionGrace.Milliseconds()
	// The date gives each inspection its own Reference. Without a new Reference, the merchant could
	// not be listed again after a successful complaint.
	r.Body.Reference = "next inspection " + time.UnixMilli(dayStart).In(r.now.Location()).Format(time.DateOnly)
	return nil
}

// validateInspection returns an error if a required field of an inspection is missing or out of range.
func (r *Report) validateInspection() error {
	switch {
	case r.inspections == nil || r.result == "passed":
		return nil
	case r.result == "":
		return problem.Errorf("result: required; use passed or failed")
	case r.Body.Review == 0:
		return problem.Errorf("next: required; enter the next inspection date, such as 2027-01-15")
	case r.Item.Expiry-inspectionGrace.Milliseconds() <= r.now.UnixMilli():
		return problem.Errorf("next: the date is in the past; enter the date of the next inspection")
	case r.Item.Expiry > r.now.UnixMilli()+risk.MaxListingMillis:
		return problem.Errorf("next: the date is more than five years away; check for a typo")
	}
	return nil
}

// addResult records a result. It returns an error if another result for the merchant conflicts with
// it or supersedes it.
func (i *inspectionImport) addResult(r *Report, s token.Subject, line int) error {
	previous, hasResult := i.results[s.Value]
	hasPassed := r.isDelisted() // a pass delists the merchant
	switch latest := i.latest[s.Value]; {
	case latest.conflictingLine != 0:
		return problem.Errorf("result: lines %d and %d contradict each other; add a \"time\" column with the inspection dates, or remove the older line",
			latest.line, latest.conflictingLine)
	case latest.line != 0 && latest.line != line:
		return problem.Errorf("merchant: line %d has a later result for the same merchant, which takes precedence", latest.line)
	case hasResult && previous.hasPassed != hasPassed:
		return problem.Errorf("result: line %d has the opposite result for the same merchant; remove the older result", previous.line)
	}
	if err := i.earlier[s.Value].validate(r); err != nil {
		return err
	}
	if !hasResult && hasPassed {
		merchant := passedMerchant{Subject: s}
		if r.inspectedOn.first != 0 {
			merchant.day = time.UnixMilli(r.inspectedOn.first).In(r.now.Location()).Format(time.DateOnly)
		}
		i.passed = append(i.passed, merchant)
		i.note = mask.Identifiers(mask.Text(i.note), s.Value)
	}
	if !hasResult {
		i.results[s.Value] = recordedInspection{hasPassed, line}
	}
	return nil
}

// PrepareInspections is like [Client.PrepareImport], but for a template from [NewInspectionReport].
func (c *Client) PrepareInspections(ctx context.Context, im *Importer, reporter risk.ID) error {
	im.Source = inspectionSource
	if err := c.PrepareImport(ctx, im, reporter); err != nil {
		return err
	}
	m := &passedMerchantExporter{c, im}
	im.Standing = m // supplies the current listings
	return m.findEarlierResults(ctx)
}

// passedMerchantExporter finds the listings to lift: the current listings of merchants that passed.
type passedMerchantExporter struct {
	client   *Client
	importer *Importer
}

func (m *passedMerchantExporter) Export(ctx context.Context, ended bool, visit func(*apiv1.Listing) error) error {
	results := m.importer.Template.inspections
	results.passDates = map[string]string{}
	if len(results.passed) > maxSingleLookups {
		dateByToken := map[risk.Token]string{}
		for _, merchant := range results.passed {
			for _, lookup := range m.importer.Keys.ring.ExactTokens(merchant.Subject) {
				dateByToken[lookup.Token] = merchant.day
			}
		}
		return m.client.ExportByReporter(ctx, m.importer.Reporter, ended, func(l *apiv1.Listing) error {
			if date := dateByToken[risk.Token(l.Token)]; date != "" {
				results.passDates[l.Id] = date
			}
			return visit(l)
		})
	}
	for _, merchant := range results.passed {
		listings, err := m.client.ListingsOfSubject(ctx, m.importer.Keys, merchant.Subject)
		if err != nil {
			return err
		}
		for _, l := range listings {
			if l.EndedAtMs != 0 || l.ExpiresAtMs <= wallclock.Now().UnixMilli() {
				continue
			}
			results.passDates[l.Id] = merchant.day
			if err := visit(l); err != nil {
				return err
			}
		}
	}
	return nil
}

// RefuseInspectionFile returns an error if a file's unused column titles suggest that it contains
// inspection results. Importing it as a blacklist would also blacklist the merchants that passed.
func RefuseInspectionFile(unusedTitles []string) error {
	score := 0
	for _, title := range unusedTitles {
		title = strings.ToLower(strings.TrimSpace(title))
		if strings.Contains(title, "巡检结果") || strings.Contains(title, "inspection") {
			score = 2
		}
		if title == "result" || title == "next" || strings.Contains(title, "下次巡检") {
			score++
		}
	}
	if score < 2 {
		return nil
	}
	return problem.Errorf("file: the file contains inspection results, so importing it would also list the merchants that passed; %s",
		problem.Remedy("use risknet attest add --file", "send it under “Merchant inspections”"))
}

// OpenInspections opens a file of inspections.
func OpenInspections(in io.Reader, o RowOptions) (*RowReader, error) {
	o.RefusesHiddenRows = true
	return NewRowReader(in, o.WithFields(inspectionColumns))
}

// inspectedRow is one inspection result, as read by [Report.ScanLatestInspections].
type inspectedRow struct {
	line           int
	time           int64 // Unix milliseconds; 0 if missing
	nextInspection int64
	result         string
}

// latestRow identifies the line with a merchant's latest result. If two results conflict, line and
// conflictingLine are their line numbers.
type latestRow struct {
	line, conflictingLine int
	hasTime               bool // the line includes an inspection time
	merchant              token.Subject
}

// ScanLatestInspections scans a file of inspections before the import to find each merchant's
// latest result, which need not be on the last line. The import accepts only that result. If it is
// unclear which result is the latest, the import rejects all of the merchant's results.
func (r *Report) ScanLatestInspections(rows *RowReader) error {
	if zone := rows.Zone(); zone != time.Local {
		r.now = r.now.In(zone) // dates in the file use this zone
	}
	merchants := map[string][]inspectedRow{}
	subjects := map[string]token.Subject{}
	for {
		row, err := rows.Next()
		if isEOF(err) {
			break
		}
		if err != nil {
			return problem.Errorf("read line %d: %w", rows.LineOf(Row{}), err)
		}
		if s, inspected := readInspection(rows, &row); s.Value != "" {
			merchants[s.Value] = append(merchants[s.Value], inspected)
			subjects[s.Value] = s
		}
	}
	r.inspections.latest = map[string]latestRow{}
	for merchant, list := range merchants {
		latest := findLatest(list)
		latest.merchant = subjects[merchant]
		r.inspections.latest[merchant] = latest
	}
	return nil
}

// readInspection parses a row, ignoring invalid fields. The import reports those later.
func readInspection(rows *RowReader, row *Row) (merchant token.Subject, inspected inspectedRow) {
	inspected.line = row.Line
	for i, cell := range row.Cells {
		switch rows.Columns[i].Field {
		case "merchant":
			merchant, _ = token.Normalise(risk.KindMerchant, cell)
		case "result":
			inspected.result = listfile.ParseInspectionResult(cell)
		case "time":
			s, _ := parseSpan(cell, rows.Zone())
			inspected.time = s.first
		case "next":
			s, _ := parseSpan(cell, rows.Zone())
			inspected.nextInspection = s.first
		}
	}
	return merchant, inspected
}

// findLatest picks the latest of a merchant's rows. Rows without a result are ignored.
func findLatest(list []inspectedRow) latestRow {
	list = slices.DeleteFunc(list, func(inspected inspectedRow) bool { return inspected.result == "" })
	if len(list) == 0 {
		return latestRow{}
	}
	allHaveTimes := !slices.ContainsFunc(list, func(inspected inspectedRow) bool { return inspected.time == 0 })
	latest := list[0]
	for _, inspected := range list[1:] {
		if allHaveTimes && inspected.time > latest.time ||
			(!allHaveTimes || inspected.time == latest.time) && inspected.nextInspection >= latest.nextInspection {
			latest = inspected
		}
	}
	for _, inspected := range list {
		if inspected.result != latest.result && (!allHaveTimes || inspected.time == latest.time) {
			return latestRow{line: min(inspected.line, latest.line), conflictingLine: max(inspected.line, latest.line)}
		}
	}
	return latestRow{line: latest.line, hasTime: latest.time != 0}
}

// setInspectionTime parses the inspection time. A time of midnight stands for the whole day,
// because spreadsheets store a plain date as midnight.
func (r *Report) setInspectionTime(text string) error {
	s, err := parseSpan(text, r.now.Location())
	if err != nil {
		return err
	}
	if s.first > r.now.Add(24*time.Hour).UnixMilli() {
		return problem.Errorf("%s is in the future; enter the date of this inspection here, and put the next inspection date in the \"next\" column", text)
	}
	if start := time.UnixMilli(s.first).In(r.now.Location()); !s.day && start.Format(time.TimeOnly) == "00:00:00" {
		s.last = start.AddDate(0, 0, 1).UnixMilli() - 1
	}
	r.usedTimeZone = r.usedTimeZone || s.day
	r.inspectedOn, r.Body.Found = s, s.first // Found is the time of discovery
	return nil
}

// Importing an old file of merchant inspections must not undo a later inspection, so each result is
// compared with the ledger. When a merchant fails an inspection, it is listed, and the inspection
// date goes in the listing's Found field. When it passes, the listing is lifted, and the date goes
// in the note. An undated result uses the time at which it was sent.

// earlierResults holds a merchant's latest inspection results from the ledger. Times are Unix
// milliseconds, or zero if there is no such result.
type earlierResults struct {
	failedAt        int64 // time of the failed inspection whose listing is in force
	isUndated       bool  // that inspection had no date, so failedAt is when it was sent
	nextInspection  int64 // follow-up date set by the failed inspection
	liftedFailureAt int64 // latest failed inspection whose listing was lifted
	passedAt        int64 // time of the passed inspection; if undated, time of the lift
}

// passedDatePattern matches the date that passedInspectionNote appends.
var passedDatePattern = regexp.MustCompile(` \(inspected on ([0-9]{4}-[0-9]{2}-[0-9]{2})\)$`)

// passedInspectionNote returns the note to record when a passed inspection ends a listing. It
// appends the date if there is room.
func (i *inspectionImport) passedInspectionNote(date string) string {
	noteWithDate := fmt.Sprintf("%s (inspected on %s)", i.note, date)
	if date != "" && len(noteWithDate) <= risk.MaxTextBytes {
		return noteWithDate
	}
	return i.note
}

// add updates e from a listing that a failed inspection created.
func (e *earlierResults) add(l *apiv1.Listing, zone *time.Location) {
	inspectedAt := cmp.Or(l.FoundMs, l.SourceDateMs)
	switch {
	case l.State == risk.Withdrawn.String():
		passedAt := l.EndedAtMs
		if parts := passedDatePattern.FindStringSubmatch(l.Why); parts != nil {
			if s, err := parseSpan(parts[1], zone); err == nil {
				passedAt = s.first
			}
		}
		e.liftedFailureAt = max(e.liftedFailureAt, inspectedAt)
		e.passedAt = max(e.passedAt, passedAt)
	case l.EndedAtMs == 0 && l.ExpiresAtMs > wallclock.Now().UnixMilli() && inspectedAt > e.failedAt:
		e.failedAt = inspectedAt
		e.isUndated = l.FoundMs == 0
		e.nextInspection = l.ReviewMs
	}
}

// validate returns an error if a result is older than the latest result in the ledger.
func (e *earlierResults) validate(r *Report) error {
	inspectedAt := r.inspectedOn
	if e == nil || inspectedAt.first == 0 {
		return nil
	}
	date := func(ms int64) string { return time.UnixMilli(ms).In(r.now.Location()).Format(time.DateOnly) }
	isRepeated := e.isUndated && e.nextInspection == r.Body.Review
	switch {
	case e.failedAt > inspectedAt.last && !isRepeated:
		return problem.Errorf("time: the merchant has failed a later inspection, on %s, which takes precedence; if this record is newer, correct its date", date(e.failedAt))
	case r.result == "failed" && (e.passedAt > inspectedAt.last || e.liftedFailureAt >= inspectedAt.first):
		return problem.Errorf("time: the merchant has passed a later inspection, on %s, which takes precedence; if this record is newer, correct its date", date(e.passedAt))
	}
	return nil
}

// maxLookups limits concurrent merchant lookups.
const maxLookups = 8

// findEarlierResults loads the ledger's results for each merchant with a dated result in the file.
func (m *passedMerchantExporter) findEarlierResults(ctx context.Context) error {
	results := m.importer.Template.inspections
	var merchants []token.Subject
	for _, result := range results.latest {
		if result.hasTime {
			merchants = append(merchants, result.merchant)
		}
	}
	if len(merchants) > maxSingleLookups {
		listed := map[risk.Token]bool{}
		if err := m.client.ExportByReporter(ctx, m.importer.Reporter, true, func(l *apiv1.Listing) error {
			if l.Code == InspectionCode {
				listed[risk.Token(l.Token)] = true
			}
			return nil
		}); err != nil {
			return err
		}
		merchants = slices.DeleteFunc(merchants, func(s token.Subject) bool {
			return !slices.ContainsFunc(m.importer.Keys.ring.ExactTokens(s), func(a risk.TokenLookup) bool {
				return listed[a.Token]
			})
		})
	}
	results.earlier = map[string]*earlierResults{}
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxLookups)
	for _, merchant := range merchants {
		group.Go(func() error {
			listings, err := m.client.ListingsOfSubject(ctx, m.importer.Keys, merchant)
			earlier := &earlierResults{}
			for _, l := range listings {
				if l.Reporter == m.importer.Reporter.String() && l.Code == InspectionCode {
					earlier.add(l, m.importer.Template.now.Location())
				}
			}
			mu.Lock()
			defer mu.Unlock()
			results.earlier[merchant.Value] = earlier
			return err
		})
	}
	return group.Wait()
}

// liftPassed lifts the listings of merchants that passed, recording the inspection date in each
// note.
func (run *importRun) liftPassed(ctx context.Context, ids []risk.ListingID) error {
	results := run.Template.inspections
	byNote := map[string][]risk.ListingID{}
	for _, id := range ids {
		note := results.passedInspectionNote(results.passDates[id.String()])
		byNote[note] = append(byNote[note], id)
	}
	for note, noteIDs := range byNote {
		if err := run.liftWithdrawn(ctx, noteIDs, note); err != nil {
			return err
		}
	}
	return nil
}
