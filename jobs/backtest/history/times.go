package history

import (
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
)

// Databases write times such as 1970-01-01 00:00:01 and 9999-12-31 for "not set". The first two days
// of 1970 cover each time zone, and the day that the simulation starts before the first payment.
var (
	earliestTime = time.Date(1970, time.January, 3, 0, 0, 0, 0, time.UTC).UnixMilli()
	latestTime   = time.Date(2099, time.January, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
)

func isPlausible(span listfile.Span) bool {
	return span.First >= earliestTime && span.First < latestTime
}

// parsePaymentTime returns when a payment was made. isMidnight is set if the text has no time of day, or 00:00:00.
func parsePaymentTime(text string, zone *time.Location) (at int64, isMidnight bool, err error) {
	span, err := listfile.ParseSpan(text, zone)
	switch {
	case err != nil:
		return 0, false, listfile.AddFieldName(fieldTime, err)
	case span.First == 0:
		return 0, false, problem.Errorf("time: required; enter the payment time, or remove the row")
	case !isPlausible(span):
		return 0, false, problem.Errorf("time: %s looks like a database's default value; enter the actual payment time, or remove the row",
			time.UnixMilli(span.First).In(zone).Format(time.DateOnly))
	}
	return span.First, span.IsDay || strings.Contains(text, "00:00:00"), nil
}

// parseReportTime returns the time from which a report may act, or 0 for an empty cell or a database's
// default value. With only a date, that is the end of the day, so that it cannot act before it was made.
func parseReportTime(text string, zone *time.Location) (int64, error) {
	span, err := listfile.ParseSpan(text, zone)
	switch {
	case err != nil:
		return 0, listfile.AddFieldName(fieldReported, err)
	case !isPlausible(span):
		return 0, nil
	case span.IsDay:
		return span.Last, nil
	}
	return span.First, nil
}

// noteZone records the zone that was assumed for a table that has been read.
func (r *Reader) noteZone(rows *listfile.RowReader) {
	if zone := rows.AssumedZone(); zone != nil {
		r.remarks.Zones = appendOnce(r.remarks.Zones, client.ZoneName(zone))
	}
}

// isZoneGuessed reports whether a table's times were read as UTC only for want of a zone. That is the
// default for a mapped column, and on most servers.
func (r *Reader) isZoneGuessed(rows *listfile.RowReader) bool {
	zone := rows.AssumedZone()
	if zone == nil || r.hasUserZone {
		return false
	}
	_, winter := time.Date(2026, time.January, 1, 0, 0, 0, 0, zone).Zone()
	_, summer := time.Date(2026, time.July, 1, 0, 0, 0, 0, zone).Zone()
	return winter == 0 && summer == 0
}
