package listfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

// AssumedZone returns the default zone if it has been applied to any time so far, and nil
// otherwise.
func (r *RowReader) AssumedZone() *time.Location {
	if !r.cells.usedDefaultZone {
		return nil
	}
	return r.Zone()
}

// Zone returns the default time zone, which applies to times that do not specify one.
func (r *RowReader) Zone() *time.Location { return r.cells.location() }

func (c *cellReader) location() *time.Location {
	if c.zone == nil {
		return time.Local
	}
	return c.zone
}

// zonedLayout is RFC 3339 with optional fractional seconds.
const zonedLayout = "2006-01-02T15:04:05.999Z07:00"

// instantFields are the fields in which a bare date means the start of that day.
var instantFields = []string{"time", "transaction_date"}

// addZone adds a zone to a time that lacks one. It uses declaredZone, or the default zone if
// declaredZone is nil.
//
// A date without a time is left unchanged, with two exceptions. In instantFields it becomes the
// start of the day, if the user or the table specified a zone. In the field "until" it becomes the
// end of the day, if the user specified a zone.
func (c *cellReader) addZone(field, text string, declaredZone *time.Location) (zoned string, usesDefault bool) {
	zone := declaredZone
	if zone == nil {
		zone = c.location()
	}
	span, err := ParseSpan(text, zone)
	if err != nil || !span.HasNoZone {
		return text, false
	}
	usesDefault = declaredZone == nil
	millis := span.First
	switch {
	case !span.IsDay:
	case c.zone != nil && field == "until":
		millis = span.Last + 1
	case c.zone == nil && declaredZone == nil || !slices.Contains(instantFields, field):
		return text, usesDefault
	}
	return time.UnixMilli(millis).In(zone).Format(zonedLayout), usesDefault
}

// mayBeTime reports whether text has a digit and is at least as long as the shortest date, which is
// a five-digit spreadsheet day number. This excludes periods such as 30d.
func mayBeTime(text string) bool {
	return len(text) >= len("46053") && strings.ContainsAny(text, "0123456789")
}

// timeOnly matches a time of day without a date: 12:00:01, 120001, or a fraction of a day as
// spreadsheets save it.
var timeOnly = regexp.MustCompile(`^([0-9]{1,2}(:[0-9]{2}){1,2}(\.[0-9]+)?|[0-9]{1,6}|0?\.[0-9]+(E-[0-9]+)?)$`)

// fillMissingDate completes "time" from "transaction_date" if the time is empty or lacks a date.
func (r *RowReader) fillMissingDate(row *Row) {
	dateIndex, timeIndex := r.cells.dateColumn, r.cells.timeColumn
	if min(dateIndex, timeIndex) < 0 || row.Cells == nil || row.Cells[dateIndex] == "" {
		return
	}
	date, text := row.Cells[dateIndex], row.Cells[timeIndex]
	if len(text) >= len(time.DateTime) && text[4] == '-' { // the usual case: a whole timestamp
		return
	}
	clock, isClock, err := parseClock(text)
	switch {
	case isClock:
		row.Cells[timeIndex] = addClock(date, clock)
	case text != "" && !timeOnly.MatchString(text):
	case text != "" && cmp.Or(row.zone, r.tableZone.zone) != nil: // the day may depend on the time of day
		row.setError(AddFieldName("time", cmp.Or(err, invalidTimeError(text))))
		row.Cells = nil
	default:
		row.Cells[timeIndex] = date
	}
}

// addClock appends a time of day to a date. It returns the date unchanged if the date is invalid or
// has its own time of day. Midnight does not count, because databases write it after each date.
func addClock(date, clock string) string {
	span, err := ParseSpan(date, time.UTC)
	start := time.UnixMilli(span.First).UTC()
	if err != nil || !span.HasNoZone || !start.Equal(start.Truncate(24*time.Hour)) {
		return date
	}
	return start.Format(time.DateOnly) + " " + clock
}

// HasOwnZone reports whether the file specifies the zone of the row's time, so that the default
// zone was not applied.
func (row *Row) HasOwnZone() bool { return row.hasOwnZone }

// addZones adds a zone to each time of a row that lacks one.
func (r *RowReader) addZones(row *Row) {
	mainColumn := r.cells.timeColumn
	if mainColumn < 0 {
		mainColumn = r.cells.dateColumn
	}
	declaredZone := cmp.Or(row.zone, r.tableZone.zone)
	for i, cell := range row.Cells {
		if t := r.cells.types[i]; t != timeCell && t != expiryCell || !mayBeTime(cell) {
			continue
		}
		text, usesDefault := r.cells.addZone(r.Columns[i].Field, cell, declaredZone)
		row.Cells[i] = text
		r.cells.usedDefaultZone = r.cells.usedDefaultZone || usesDefault
		if i == mainColumn {
			row.hasOwnZone = !usesDefault
		}
	}
}
