package client_test

import (
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

func TestTimeZoneIsParsed(t *testing.T) {
	noon := time.Date(2026, 12, 23, 12, 0, 0, 0, time.UTC)
	for text, wantHour := range map[string]int{"Asia/Shanghai": 20, "+08:00": 20, "+0800": 20, "+08": 20, "UTC+08:00": 20, "utc+8:00": -1, "UTC": 12, "-05:00": 7, "Asia/Peking": -1, "": -1, "8": -1} {
		zone, err := client.ParseZone(text)
		switch {
		case wantHour < 0 && err == nil:
			t.Errorf("%q is accepted as %s", text, zone)
		case wantHour >= 0 && (err != nil || noon.In(zone).Hour() != wantHour):
			t.Errorf("%q: noon is at %v (%v), want %d", text, noon.In(zone), err, wantHour)
		}
	}
}
