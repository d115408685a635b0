package listfile

import (
	"testing"
	"time"
)

func TestTimeForms(t *testing.T) {
	shanghai := time.FixedZone("", 8*3600)
	want := time.Date(2031, time.March, 30, 10, 0, 0, 0, shanghai).UnixMilli()
	for text, hasNoZone := range map[string]bool{
		"203103301000": true, "20310330100000": true,
	} {
		if span, err := ParseSpan(text, shanghai); err != nil || span.First != want || span.HasNoZone != hasNoZone {
			t.Errorf("%s: got %+v, %v", text, span, err)
		}
	}
	for _, text := range []string{
		"203113301000", "310330100000",
	} {
		if span, err := ParseSpan(text, shanghai); err == nil {
			t.Errorf("%s: got %+v, want an error", text, span)
		}
	}
}
