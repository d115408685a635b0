package client

import (
	"slices"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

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
	merchants, subjects := map[string][]inspectedRow{}, map[string]token.Subject{}
	for {
		row, err := rows.Next()
		if isEOF(err) {
			break
		}
		if err != nil {
			return problem.Errorf("read line %d: %w", rows.LineOf(Row{}), err)
		}
		if s, inspected := readInspection(rows, &row); s.Value != "" {
			merchants[s.Value], subjects[s.Value] = append(merchants[s.Value], inspected), s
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
		if allHaveTimes && inspected.time > latest.time || (!allHaveTimes || inspected.time == latest.time) && inspected.nextInspection >= latest.nextInspection {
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
