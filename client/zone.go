package client

import (
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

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
