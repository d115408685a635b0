package cli

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// ParsePastPeriod parses the start and end of a past period into Unix milliseconds. The period from
// 23:00 to 01:00 spans midnight, and the period from 10:02 to 10:02 lasts one minute. If the end is
// a date, the period includes that day.
func ParsePastPeriod(from, to string, now time.Time) (start, end int64, err error) {
	return ParsePastPeriodWithEndFlag("to", from, to, now)
}

// ParsePastPeriodWithEndFlag is like ParsePastPeriod, but errors about the end of the period refer
// to endFlag.
func ParsePastPeriodWithEndFlag(endFlag, from, to string, now time.Time) (start, end int64, err error) {
	if start, _, err = ParsePastTime(from, now); err != nil {
		return 0, 0, TimeError("since", err)
	}
	end, isDay, err := ParsePastTime(to, now)
	if err != nil {
		return 0, 0, TimeError(endFlag, err)
	}
	_, isTimeOfDay := parseTimeOfDay(to, now)
	switch {
	case isTimeOfDay && end == start:
		end += time.Minute.Milliseconds()
	case isDay || isTimeOfDay && end < start:
		end = time.UnixMilli(end).AddDate(0, 0, 1).UnixMilli()
	}
	if end != 0 && end <= start || isTimeOfDay && end > now.Add(12*time.Hour).UnixMilli() {
		return 0, 0, Usagef("%s: %s is before the start, %s; swap them", endFlag, to, from)
	}
	return start, end, nil
}

// TimeError returns the usage error for a flag with an invalid time.
func TimeError(flag string, err error) error {
	return Usagef("{times}%s: %v", flag, err)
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

// ParsePastTime parses a time of day, a duration before now, or a date. isDay reports whether the
// text denotes a whole day.
func ParsePastTime(text string, now time.Time) (millis int64, isDay bool, err error) {
	millis, zone, err := client.ParseLocalTime(ResolvePastTime(text, now))
	if err != nil {
		err = problem.Errorf("%q is not a valid time; use 10:00, 2h for two hours ago, 2026-12-31 or 2026-12-31 10:00", text)
	}
	return millis, zone != "", err
}

// ResolvePastTime converts a time of day, or a duration before now, to an absolute time. Other
// text, such as a date, is returned unchanged. All time flags go through ResolvePastTime or
// ResolveFutureTime, so they accept the same syntax.
func ResolvePastTime(text string, now time.Time) string {
	if t, ok := parseTimeOfDay(text, now); ok {
		return millisText(t)
	}
	if d, ok := parseRelativeDuration(text, now); ok {
		return millisText(now.Add(-d))
	}
	return text
}

// ResolveFutureTime is like ResolvePastTime for times in the future.
func ResolveFutureTime(text string, now time.Time) string {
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

// ResolveReportTime resolves the value of a `list import` time flag as a past or future time,
// depending on the flag. For any other flag, it returns text unchanged.
func ResolveReportTime(flag, text string, now time.Time) string {
	_, isTimeOfDay := parseTimeOfDay(text, now)
	switch {
	case slices.Contains([]string{"occurred-from", "occurred-to", "found", "source-date"}, flag):
		return ResolvePastTime(text, now)
	case flag == "effective", flag == "review", flag == "expires" && isTimeOfDay: // the importer parses a duration in --expires itself
		return ResolveFutureTime(text, now)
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

// DurationValue is a flag value that accepts Go durations and day counts such as 30d.
type DurationValue time.Duration

func (d *DurationValue) String() string { return time.Duration(*d).String() }
func (d *DurationValue) Type() string   { return "duration" }
func (d *DurationValue) Set(text string) error {
	v, err := client.ParseDuration(text)
	if err != nil && LacksUnit(text) {
		return problem.Errorf("%[1]q has no unit; use %[1]sd, %[1]sh or %[1]sm", text)
	}
	*d = DurationValue(v)
	return err
}

// PeriodValue is a DurationValue that also accepts periods such as "3 months" and "3个月". It rejects "1m",
// which could mean a month or a minute.
type PeriodValue struct{ DurationValue }

func (p *PeriodValue) Set(text string) error {
	now := wallclock.Now()
	end, isPeriod, err := listfile.ParsePeriod(text, now)
	switch {
	case LacksUnit(text):
		return problem.Errorf("%[1]q has no unit; use %[1]sd or %[1]sh", text)
	case !isPeriod:
		return p.DurationValue.Set(text)
	}
	p.DurationValue = DurationValue(end.Sub(now))
	return err
}

// PeriodFlag adds a flag for a period.
func PeriodFlag(cmd *cobra.Command, name string, value time.Duration, usage string) *DurationValue {
	p := &PeriodValue{DurationValue(value)}
	cmd.Flags().Var(p, name, usage)
	return &p.DurationValue
}

// DurationFlag adds a duration flag that also accepts days.
func DurationFlag(cmd *cobra.Command, name string, value time.Duration, usage string) *DurationValue {
	d := DurationValue(value)
	cmd.Flags().Var(&d, name, usage)
	return &d
}

// LacksUnit reports whether a duration is a bare number without a unit such as h or d.
func LacksUnit(text string) bool {
	_, err := strconv.ParseUint(text, 10, 64)
	return err == nil && text != "0"
}

// LocalTime formats Unix milliseconds in the local time zone.
func LocalTime(millis int64) string {
	return time.UnixMilli(millis).Format("2006-01-02 15:04:05 -07:00")
}

// TimeWithZone formats a time with its zone, in a form that --since accepts.
func TimeWithZone(t time.Time) string { return t.Format("2006-01-02 15:04:05-07:00") }

// AgeText formats the time since a node last confirmed that its data was up to date.
func AgeText(ms int64) string {
	if ms > UnknownAgeThresholdMs {
		return Tr("{age}unknown")
	}
	if ms >= 10_000 {
		return (time.Duration(ms) * time.Millisecond).Round(time.Second).String()
	}
	return fmt.Sprintf("%d ms", ms)
}

// UnknownAgeThresholdMs is 100 years in milliseconds. A node reports an age above this value if it has never
// confirmed that its data is up to date.
const UnknownAgeThresholdMs = 100 * 365 * 24 * 3600 * 1000

// RewordRefusedTime rewords a node's refusal of a field that holds the time from --time. The node's
// text is meant for programs, which send milliseconds, but the user typed a date. Any other error is
// returned unchanged.
func RewordRefusedTime(err error, field string, millis int64) error {
	if problem.FieldOf(err) != field || millis == 0 {
		return err
	}
	typed := time.UnixMilli(millis)
	if millis < earliestAcceptedMillis {
		return problem.Errorf("time: %s is too far in the past; correct the date", TimeWithZone(typed))
	}
	return problem.Errorf("time: %s is more than a day ahead of the node's clock; correct the date", TimeWithZone(typed))
}

// earliestAcceptedMillis is the earliest time of a payment or an outcome that a node accepts, in
// September 2001.
const earliestAcceptedMillis = 1_000_000_000_000
