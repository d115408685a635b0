package client

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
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

// InspectionFields returns the names of the columns that a file of inspections may have.
func InspectionFields() []string { return RowOptions{}.WithFields(inspectionColumns).Fields }

var inspectionFields = func() map[string]func(*Report, string) error {
	fields := map[string]func(*Report, string) error{"result": (*Report).setResult, "next": (*Report).setNextInspection, "time": (*Report).setInspectionTime}
	for _, field := range []string{"merchant", "note", "note_zh"} {
		fields[field] = reportFields[field]
	}
	return fields
}()

// NewInspectionReport returns the template for an inspection import. note is the reason given when
// a listing is lifted.
func NewInspectionReport(now time.Time, note string) Report {
	r := NewReport(risk.KindMerchant, now)
	r.Item.List, r.Item.Level, r.Item.Code, r.Item.SourceDate = risk.ListWatch, 3, InspectionCode, now.UnixMilli()
	r.Body.Category = "inspection"
	r.Body.Note, r.Body.NoteZH = "The merchant has failed an inspection.", "商户巡检不合格"
	if note == "" {
		note = "The merchant has passed an inspection."
	}
	r.inspections = &inspectionImport{results: map[string]recordedInspection{}, note: note}
	return r
}

// setResult parses a result. The result "passed" marks the record as delisted, so that the import
// lifts the merchant's listing.
func (r *Report) setResult(text string) error {
	if r.result = listfile.ParseInspectionResult(text); r.result == "" {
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
	r.Body.Review, r.Item.Expiry = dayStart, dayEnd+inspectionGrace.Milliseconds()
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
		return problem.Errorf("result: the inspection result is missing; use passed or failed")
	case r.Body.Review == 0:
		return problem.Errorf("next: the next inspection date is missing; enter a date such as 2027-01-15")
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
		return problem.Errorf("result: lines %d and %d contradict each other; add a \"time\" column with the inspection dates, or remove the older line", latest.line, latest.conflictingLine)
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
	if im.Source == "" {
		return problem.Errorf("inspection: inspections require protocol %d, but the network uses an older version; %s", SourcesProtocol,
			problem.Remedy("ask the hub to run risknet cluster protocol --raise", "ask the hub to raise the protocol"))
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
		listings, err := m.client.listingsOf(ctx, m.importer.Keys, merchant.Subject)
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

// InspectionRows returns a reader for a few inspections, as if they came from a file.
func InspectionRows(list []Inspection) (*RowReader, error) {
	var rows bytes.Buffer
	for _, entry := range list {
		record, _ := json.Marshal(entry) // cannot fail for a struct of strings
		rows.Write(append(record, '\n'))
	}
	return OpenInspections(&rows, RowOptions{Format: FormatNDJSON})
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
		problem.Remedy("use risknet attest add --file", "send it under “Inspections of merchants”"))
}

// OpenInspections opens a file of inspections.
func OpenInspections(in io.Reader, o RowOptions) (*RowReader, error) {
	o.RefusesHiddenRows = true
	return NewRowReader(in, o.WithFields(inspectionColumns))
}
