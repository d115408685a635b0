package client

import (
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
)

// ParseDuration parses a Go duration (168h, 90m) or a duration with days (30d, 1.5d, 1d12h).
func ParseDuration(text string) (time.Duration, error) {
	days, rest, found := strings.Cut(text, "d")
	if !found {
		d, err := time.ParseDuration(text)
		if err != nil {
			return 0, badDuration(text)
		}
		return d, nil
	}
	n, err := strconv.ParseFloat(days, 64)
	total := n * float64(24*time.Hour)
	if err != nil || math.IsNaN(total) || math.Abs(total) >= math.MaxInt64 || strings.ContainsAny(days, "xXpPeEiInN_") {
		return 0, badDuration(text)
	}
	d := time.Duration(total)
	if rest == "" {
		return d, nil
	}
	more, err := time.ParseDuration(rest)
	sum := d + more
	if err != nil || more < 0 || d < 0 || sum < d {
		return 0, badDuration(text)
	}
	return sum, nil
}

func badDuration(text string) error {
	return problem.Errorf("%q is not a duration; use a value such as 720h, 30d or 90m", text)
}

// ParseTime parses a time and returns it in Unix milliseconds. An empty text yields zero. The
// formats include:
// - RFC 3339;
// - a date, which means midnight UTC;
// - Unix milliseconds or Unix seconds;
// - a date without separators;
// - a spreadsheet's serial day number.
//
// The number of digits determines an integer's format. An ambiguous integer is an error.
func ParseTime(text string) (int64, error) {
	s, err := parseSpan(text, time.UTC)
	return s.first, err
}

// parseLocalTime is like [ParseTime], but a date or a time without a zone is in this machine's time
// zone.
func parseLocalTime(text string) (int64, error) {
	s, err := parseSpan(text, time.Local)
	return s.first, err
}

// span is the interval that a date or time denotes, in Unix milliseconds. first and last are
// inclusive. A date spans the whole day. For an exact instant, first and last are equal.
type span struct {
	first, last int64
	day         bool
}

// parseSpan parses the same formats as [ParseTime]. zone applies if the text names no time zone.
func parseSpan(text string, zone *time.Location) (span, error) {
	s, err := listfile.ParseSpan(text, zone)
	return span{first: s.First, last: s.Last, day: s.IsDay}, err
}

// zoneName returns a readable name of t's time zone. If TZ is not set, Go calls the machine's zone
// "Local". The real name is then in the path that /etc/localtime links to.
func zoneName(t time.Time) string {
	if name := t.Location().String(); name != "Local" {
		return name
	}
	link, _ := os.Readlink("/etc/localtime")
	if _, name, found := strings.Cut(link, "zoneinfo/"); found {
		return name
	}
	return "UTC" + t.Format("-07:00")
}

// ParseZone parses a time zone: a name such as Asia/Shanghai, a UTC offset such as +08:00, or
// "local".
func ParseZone(text string) (*time.Location, error) {
	if strings.EqualFold(text, "local") {
		return time.Local, nil
	}
	offset := strings.TrimPrefix(strings.ToUpper(text), "UTC")
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if t, err := time.Parse(layout, offset); err == nil {
			_, seconds := t.Zone()
			return time.FixedZone("UTC"+t.Format("-07:00"), seconds), nil
		}
	}
	zone, err := time.LoadLocation(text)
	if err != nil || text == "" {
		return nil, problem.Errorf("%q is not a time zone; write a name such as Asia/Shanghai, or an offset such as +08:00", text)
	}
	return zone, nil
}

// SetZone sets the time zone for dates that specify none. The default is the local zone.
func (r *Report) SetZone(zone *time.Location) { r.now = r.now.In(zone) }

// ZoneName returns a human-readable name for a zone. For the local zone, it consults the system
// settings.
func ZoneName(zone *time.Location) string { return zoneName(time.Now().In(zone)) }

// ParseLocalTime parses a time such as "2026-01-31 12:00" into Unix milliseconds. A bare date means
// the start of that day in local time. zone, the time zone's name, is set only for a bare date.
func ParseLocalTime(text string) (millis int64, zone string, err error) {
	span, err := parseSpan(text, time.Local)
	if span.day {
		zone = zoneName(time.UnixMilli(span.first))
	}
	return span.first, zone, err
}

// SetTime sets the time at which the report is made, and keeps its time zone.
func (r *Report) SetTime(now time.Time) { r.now = now.In(r.now.Location()) }
