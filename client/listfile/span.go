package listfile

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/mask"
)

// Span is the interval that a date or time denotes, in Unix milliseconds. First and Last are
// inclusive. A date spans the whole day, and a numeric timestamp in seconds spans one second.
// For other times, First and Last are equal.
type Span struct {
	First, Last int64
	IsDay       bool
	HasNoZone   bool // the default zone was applied
}

// dayLayouts are for dates, and zonelessLayouts for times. See cutZoneSuffix for their zones.
var (
	dayLayouts      = []string{time.DateOnly, "2006-1-2", "2006/1/2", "2006.1.2", "2006年1月2日", "2 Jan 2006", "2 January 2006", "2-Jan-2006", "Jan 2, 2006", "January 2, 2006"}
	zonelessLayouts = []string{time.DateTime, "2006-1-2 15:04:05", "2006-1-2 15:04", "2006/1/2 15:04:05", "2006/1/2 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04",
		"2006年1月2日 15:04:05", "2006年1月2日 15:04", "2006年1月2日15:04:05", "2006年1月2日15:04", "2006年1月2日15时4分5秒", "2006年1月2日 15时4分5秒"}
)

// secondsWithFraction matches a Unix time such as 1527017753.25.
var secondsWithFraction = regexp.MustCompile(`^[0-9]{10}\.[0-9]+$`)

// ParseSpan parses a date or time in any of the common formats. zone is the default time zone. An
// empty string yields the zero Span.
func ParseSpan(text string, zone *time.Location) (Span, error) {
	if text == "" {
		return Span{}, nil
	}
	if s, ok := parseCommonTime(text, zone); ok {
		return s, nil
	}
	if rest, ownZone := cutZoneSuffix(text); ownZone != nil {
		s, err := ParseSpan(rest, ownZone)
		if err != nil || !s.HasNoZone {
			return Span{}, cmp.Or(err, invalidTimeError(text))
		}
		s.HasNoZone = false
		return s, nil
	}
	if secondsWithFraction.MatchString(text) {
		seconds, err := strconv.ParseFloat(text, 64)
		return instantSpan(time.UnixMilli(int64(math.Round(1000 * seconds)))), err
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
		return parseIntegerTime(text, n, zone)
	}
	if days, err := strconv.ParseFloat(text, 64); err == nil &&
		len(text) > 6 &&
		text[5] == '.' &&
		days >= 20_000 &&
		days < 80_000 {
		return parseSheetTime(days, zone), nil
	}
	for _, layout := range dayLayouts {
		if day, err := time.Parse(layout, text); err == nil && day.UnixMilli() >= 0 {
			return daySpan(day, zone), nil
		}
	}
	for _, layout := range zonelessLayouts {
		if t, err := time.ParseInLocation(layout, text, zone); err == nil && t.UnixMilli() >= 0 {
			return spanWithoutZone(t), nil
		}
	}
	for i, c := range text {
		if c != ' ' && !strings.ContainsRune(meridiemInitials, c) {
			continue
		}
		if clock, isClock, err := parseClock(text[i:]); isClock && err == nil {
			day, err := ParseSpan(text[:i], zone)
			if err != nil || !day.IsDay {
				return Span{}, cmp.Or(err, invalidTimeError(text))
			}
			t, err := time.ParseInLocation(
				time.DateTime, time.UnixMilli(day.First).In(zone).Format(time.DateOnly)+" "+clock, zone,
			)
			return spanWithoutZone(t), err
		}
	}
	if day, err := parseDayAndMonth(text); err != nil || !day.IsZero() {
		return daySpan(day, zone), err
	}
	return Span{}, invalidTimeError(text)
}

func invalidTimeError(text string) error {
	return problem.Errorf("%q is not a time; write 2026-01-31, 2026-01-31 12:00 or 2026-01-31T12:00:00+08:00", mask.Text(text))
}

// parseCommonTime is the fast path of ParseSpan. It handles the formats that nearly all payment
// times use.
func parseCommonTime(text string, zone *time.Location) (Span, bool) {
	if len(text) < len(time.DateTime) || text[4] != '-' {
		return Span{}, false
	}
	var t time.Time
	var err error
	layout := time.DateTime
	if text[10] == 'T' {
		layout = "2006-01-02T15:04:05"
	}
	if text[10] == 'T' && strings.ContainsAny(text[len(layout):], "Z+-") {
		t, err = time.Parse(time.RFC3339, text)
		return instantSpan(t), err == nil && t.UnixMilli() >= 0
	}
	t, err = time.ParseInLocation(layout, text, zone)
	return spanWithoutZone(t), err == nil && t.UnixMilli() >= 0
}

func instantSpan(t time.Time) Span { return Span{First: t.UnixMilli(), Last: t.UnixMilli()} }

func spanWithoutZone(t time.Time) Span {
	s := instantSpan(t)
	s.HasNoZone = true
	return s
}

func daySpan(day time.Time, zone *time.Location) Span {
	start := startOfDay(day, zone)
	next := startOfDay(day.AddDate(0, 0, 1), zone)
	return Span{First: max(0, start.UnixMilli()), Last: next.UnixMilli() - 1, IsDay: true, HasNoZone: true}
}

// sheetEpoch is day 0 in spreadsheets.
var sheetEpoch = time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)

// parseIntegerTime interprets an integer by its length: Unix milliseconds (1989 or later), Unix
// seconds (2001 or later), a date or time without separators, or a spreadsheet day number (1954 to 2119).
// Any other number is an error.
func parseIntegerTime(text string, n int64, zone *time.Location) (Span, error) {
	switch {
	case n == 0:
		return Span{}, nil
	case len(text) == 14:
		if t, err := time.ParseInLocation("20060102150405", text, zone); err == nil && t.UnixMilli() >= 0 && t.Year() < 2200 {
			return Span{First: t.UnixMilli(), Last: t.UnixMilli() + 999, HasNoZone: true}, nil
		}
	case len(text) == 12 && text[0] < '6': // as milliseconds, these would be before 1989
		if t, err := time.ParseInLocation("200601021504", text, zone); err == nil && t.UnixMilli() >= 0 && t.Year() < 2200 {
			return spanWithoutZone(t), nil
		}
	case len(text) == 13 || len(text) == 12:
		return Span{First: n, Last: n}, nil
	case len(text) == 10:
		return Span{First: n * 1000, Last: n*1000 + 999}, nil
	case len(text) == 5 && n >= 20_000 && n < 80_000:
		return daySpan(sheetEpoch.AddDate(0, 0, int(n)), zone), nil
	}
	if day, err := time.Parse("20060102", text); err == nil && day.UnixMilli() >= 0 && day.Year() < 2200 {
		return daySpan(day, zone), nil
	}
	return Span{}, problem.Errorf("%q is an ambiguous or invalid time; write a date such as 2026-01-31, or a time such as 2026-01-31 12:00", mask.Text(text))
}

// parseSheetTime converts a fractional spreadsheet day number, rounding to the second.
func parseSheetTime(days float64, zone *time.Location) Span {
	day := sheetEpoch.AddDate(0, 0, int(days))
	seconds := int(math.Round((days - math.Floor(days)) * 24 * 60 * 60))
	return spanWithoutZone(time.Date(day.Year(), day.Month(), day.Day(), 0, 0, seconds, 0, zone))
}

// parseDayAndMonth parses dates such as 31/01/2026 and 01/31/2026. It returns an error if the order
// is ambiguous, and the zero time if text has another format.
func parseDayAndMonth(text string) (time.Time, error) {
	for _, separator := range []string{"/", ".", "-"} {
		asDayMonth, dayMonthErr := time.Parse("2"+separator+"1"+separator+"2006", text)
		asMonthDay, monthDayErr := time.Parse("1"+separator+"2"+separator+"2006", text)
		switch {
		case dayMonthErr == nil && monthDayErr == nil && !asDayMonth.Equal(asMonthDay):
			return time.Time{}, problem.Errorf("%q could be %s or %s; write %s or %s",
				text, asDayMonth.Format("2 January"), asMonthDay.Format("2 January"),
				asDayMonth.Format(time.DateOnly), asMonthDay.Format(time.DateOnly))
		case dayMonthErr == nil:
			return asDayMonth, nil
		case monthDayErr == nil:
			return asMonthDay, nil
		}
	}
	return time.Time{}, nil
}

// startOfDay returns the first instant of a date in zone. Where daylight saving time changes at
// midnight, 00:00 may be skipped or occur twice.
func startOfDay(date time.Time, zone *time.Location) time.Time {
	t := time.Date(date.Year(), date.Month(), date.Day(), 0, 0, 0, 0, zone)
	if t.Day() != date.Day() {
		_, t = t.ZoneBounds()
	}
	if earlier := t.Add(-time.Hour); earlier.Day() == date.Day() {
		return earlier
	}
	return t
}
