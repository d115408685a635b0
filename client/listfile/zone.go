package listfile

import (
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
func (c *cellReader) addZone(field, text string, declaredZone *time.Location) string {
	zone := declaredZone
	if zone == nil {
		zone = c.location()
	}
	span, err := ParseSpan(text, zone)
	if err != nil || !span.HasNoZone {
		return text
	}
	c.usedDefaultZone = c.usedDefaultZone || declaredZone == nil
	millis := span.First
	switch {
	case !span.IsDay:
	case c.zone != nil && field == "until":
		millis = span.Last + 1
	case c.zone == nil && declaredZone == nil || !slices.Contains(instantFields, field):
		return text
	}
	return time.UnixMilli(millis).In(zone).Format(zonedLayout)
}

// mayBeTime reports whether text has a digit and is at least as long as the shortest date, which is
// a five-digit spreadsheet day number. This excludes periods such as 30d.
func mayBeTime(text string) bool {
	return len(text) >= len("46053") && strings.ContainsAny(text, "0123456789")
}

// timeOnly matches a time of day without a date: 12:00:01, 120001, or a fraction of a day as
// spreadsheets save it.
var timeOnly = regexp.MustCompile(`^([0-9]{1,2}(:[0-9]{2}){1,2}(\.[0-9]+)?|[0-9]{1,6}|0?\.[0-9]+(E-[0-9]+)?)$`)

// fillMissingDate copies "transaction_date" into "time" if the time is empty or lacks a date.
func (r *RowReader) fillMissingDate(cells []string) {
	dateIndex, timeIndex := r.cells.dateColumn, r.cells.timeColumn
	if dateIndex >= 0 && timeIndex >= 0 && dateIndex < len(cells) && timeIndex < len(cells) && cells[dateIndex] != "" && (cells[timeIndex] == "" || timeOnly.MatchString(cells[timeIndex])) {
		cells[timeIndex] = cells[dateIndex]
	}
}
