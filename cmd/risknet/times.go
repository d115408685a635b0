package main

import (
	"slices"
	"strconv"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
)

// parsePastPeriod parses the start and end of a past period into Unix milliseconds. The period from
// 23:00 to 01:00 spans midnight, and the period from 10:02 to 10:02 lasts one minute. If the end is
// a date, the period includes that day.
func parsePastPeriod(from, to string, now time.Time) (start, end int64, err error) {
	return parsePastPeriodWithEndFlag("to", from, to, now)
}

// parsePastPeriodWithEndFlag is like parsePastPeriod, but errors about the end of the period refer
// to endFlag.
func parsePastPeriodWithEndFlag(endFlag, from, to string, now time.Time) (start, end int64, err error) {
	if start, _, err = parsePastTime(from, now); err != nil {
		return 0, 0, timeError("since", err)
	}
	end, isDay, err := parsePastTime(to, now)
	if err != nil {
		return 0, 0, timeError(endFlag, err)
	}
	_, isTimeOfDay := parseTimeOfDay(to, now)
	switch {
	case isTimeOfDay && end == start:
		end += time.Minute.Milliseconds()
	case isDay || isTimeOfDay && end < start:
		end = time.UnixMilli(end).AddDate(0, 0, 1).UnixMilli()
	}
	if end != 0 && end <= start || isTimeOfDay && end > now.Add(12*time.Hour).UnixMilli() {
		return 0, 0, usagef("%s: %s is before the start, %s; swap them", endFlag, to, from)
	}
	return start, end, nil
}

// timeError returns the usage error for a flag with an invalid time.
func timeError(flag string, err error) error {
	return usagef("{times}%s: %v", flag, err)
}

// parseTimeOfDay parses a time of day such as 18:00 and returns its most recent occurrence.
func parseTimeOfDay(text string, now time.Time) (t time.Time, ok bool) {
	for _, layout := range []string{"15:04", "15:04:05"} {
		if parsed, err := time.Parse(layout, text); err == nil {
			t = time.Date(now.Year(), now.Month(), now.Day(), parsed.Hour(), parsed.Minute(), parsed.Second(), 0, now.Location())
			if t.After(now) {
				t = t.AddDate(0, 0, -1)
			}
			return t, true
		}
	}
	return t, false
}

// parsePastTime parses a time of day, a duration before now, or a date. isDay reports whether the
// text denotes a whole day.
func parsePastTime(text string, now time.Time) (millis int64, isDay bool, err error) {
	millis, zone, err := client.ParseLocalTime(resolvePastTime(text, now))
	if err != nil {
		err = problem.Errorf("%q is not a time; write 10:00, 2h for two hours ago, 2026-12-31 or 2026-12-31 10:00", text)
	}
	return millis, zone != "", err
}

// resolvePastTime converts a time of day, or a duration before now, to an absolute time. Other
// text, such as a date, is returned unchanged. All time flags go through resolvePastTime or
// resolveFutureTime, so they accept the same syntax.
func resolvePastTime(text string, now time.Time) string {
	if t, ok := parseTimeOfDay(text, now); ok {
		return millisText(t)
	}
	if d, ok := parseRelativeDuration(text, now); ok {
		return millisText(now.Add(-d))
	}
	return text
}

// resolveFutureTime is like resolvePastTime for times in the future.
func resolveFutureTime(text string, now time.Time) string {
	if t, ok := parseTimeOfDay(text, now); ok {
		return millisText(t.AddDate(0, 0, 1))
	}
	if _, _, periodErr := listfile.ParsePeriod(text, now); periodErr != nil {
		return text // ambiguous: "1m" could be a month or a minute
	}
	if d, ok := parseRelativeDuration(text, now); ok {
		return millisText(now.Add(d))
	}
	return text
}

// resolveReportTime resolves the value of a `list import` time flag as a past or future time,
// depending on the flag. For any other flag, it returns text unchanged.
func resolveReportTime(flag, text string, now time.Time) string {
	_, isTimeOfDay := parseTimeOfDay(text, now)
	switch {
	case slices.Contains([]string{"occurred-from", "occurred-to", "found", "source-date"}, flag):
		return resolvePastTime(text, now)
	case flag == "effective", flag == "review", flag == "expires" && isTimeOfDay: // the importer parses a duration in --expires itself
		return resolveFutureTime(text, now)
	}
	return text
}

// millisText formats t as Unix milliseconds. Times before March 1973 are clamped, because the time
// parser treats a number as milliseconds only if it has at least 12 digits.
func millisText(t time.Time) string {
	return strconv.FormatInt(max(t.UnixMilli(), 100_000_000_000), 10)
}

// parseRelativeDuration parses a duration such as "2h", "30d" or "3 months".
func parseRelativeDuration(text string, now time.Time) (time.Duration, bool) {
	if d, err := client.ParseDuration(text); err == nil && d > 0 {
		return d, true
	}
	if _, _, err := client.ParseLocalTime(text); err == nil {
		return 0, false
	}
	end, ok, err := listfile.ParsePeriod(text, now)
	return end.Sub(now), ok && err == nil && end.After(now)
}
