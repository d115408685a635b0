package listfile

import (
	"regexp"
	"strings"
	"sync"
	"time"
)

// zoneSuffix splits a time from the zone after it. Group 2 is an offset, which Go and Java follow with
// the zone's name. Group 3 is a name alone.
var zoneSuffix = regexp.MustCompile(`^(.*[0-9]:[0-9]{2}(?:[.,][0-9]+)?(?: ?[AP]M)?) ?` +
	`(?:(?:UTC|GMT)?([+-](?:[01]?[0-9]|2[0-3])(?::?[0-5][0-9])?)(?: [A-Z]{3,5}|\[[\w/]+\])?|(Z|UTC|GMT|[A-Z][A-Za-z]+(?:/[A-Z][A-Za-z_]+)+))$`)

// rangeOfHours matches the end of a text such as "2026-01-31 10:00-12:00", which has no offset.
var rangeOfHours = regexp.MustCompile(` [0-9]{1,2}:[0-9]{2}-[0-9:]+$`)

// cutZoneSuffix returns a time without its zone, and that zone. The zone is nil if the time names none.
func cutZoneSuffix(text string) (rest string, zone *time.Location) {
	const longestTime = 100
	if len(text) > longestTime || !strings.Contains(text, ":") {
		return text, nil
	}
	parts := zoneSuffix.FindStringSubmatch(text)
	switch {
	case parts == nil || strings.Count(parts[1], ":") == 1 && rangeOfHours.MatchString(text):
		return text, nil
	case parts[2] != "":
		return parts[1], offsetZone(parts[2])
	case strings.Contains(parts[3], "/"):
		return parts[1], loadZone(parts[3])
	}
	return parts[1], time.UTC
}

// loadedZones caches zones by name, because time.LoadLocation reads a file for each call.
var loadedZones sync.Map

// loadZone returns the zone with an IANA name, or nil.
func loadZone(name string) *time.Location {
	if zone, isLoaded := loadedZones.Load(name); isLoaded {
		return zone.(*time.Location)
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	loadedZones.Store(strings.Clone(name), zone)
	return zone
}
