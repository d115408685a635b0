package listfile

import (
	"testing"
	"time"
)

func TestTimeForms(t *testing.T) {
	shanghai := time.FixedZone("", 8*3600)
	want := time.Date(2031, time.March, 30, 10, 0, 0, 0, shanghai).UnixMilli()
	for text, hasNoZone := range map[string]bool{
		"203103301000": true, "20310330100000": true, "30-03-2031 10:00": true, "03-30-2031 10:00:00": true,
		"2031-03-30 10:00:00+08": false, "2031-03-30 10:00:00.000 +08:00": false, "2031-03-30T10:00+0800": false, "2031-03-29T21:00-05": false,
		"2031-03-30 02:00:00 UTC": false, "2031-03-30 02:00:00Z": false, "2031-03-30 10:00:00 +0800 CST": false, "2031/3/30 10:00 GMT+8": false,
		"2031-03-30 10:00:00 Asia/Shanghai": false, "2031-03-30T10:00+08:00[Asia/Shanghai]": false, "2031-03-30 07:30:00+05:30": false,
	} {
		if span, err := ParseSpan(text, shanghai); err != nil || span.First != want || span.HasNoZone != hasNoZone {
			t.Errorf("%s: got %+v, %v", text, span, err)
		}
	}
	for _, text := range []string{
		"203113301000", "310330100000", "03-04-2031", "2031-03-30 10:00-12:00", "2031-03-30 10:00:00 CST", "2031-03-30 10:00:00+99", "2031-03-30 10:00 No/Where",
	} {
		if span, err := ParseSpan(text, shanghai); err == nil {
			t.Errorf("%s: got %+v, want an error", text, span)
		}
	}
}

func FuzzSpan(f *testing.F) {
	for _, seed := range []string{"203103301000", "2031-03-30 10:00:00.25+08", "30-03-2031 9:30 PM UTC", "1772359200.5"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		span, err := ParseSpan(text, time.UTC)
		if err != nil || span.HasNoZone {
			return
		}
		if other, _ := ParseSpan(text, time.FixedZone("", -3600)); other != span {
			t.Errorf("%q names its zone, but is %+v or %+v", text, span, other)
		}
	})
}
