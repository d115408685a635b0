package cli

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

func TestParseTimeFlags(t *testing.T) {
	now := time.Date(2026, 12, 22, 9, 30, 0, 0, time.Local)
	for text, want := range map[string]time.Time{
		"09:30":            now,
		"9:05":             time.Date(2026, 12, 22, 9, 5, 0, 0, time.Local),
		"10:02":            time.Date(2026, 12, 21, 10, 2, 0, 0, time.Local), // yesterday, because 10:02 today is in the future
		"10:02:03":         time.Date(2026, 12, 21, 10, 2, 3, 0, time.Local),
		"2h":               now.Add(-2 * time.Hour),
		"30d":              now.Add(-30 * 24 * time.Hour),
		"2026-12-20":       time.Date(2026, 12, 20, 0, 0, 0, 0, time.Local),
		"2026-12-20 10:02": time.Date(2026, 12, 20, 10, 2, 0, 0, time.Local),
	} {
		got, isDay, err := ParsePastTime(text, now)
		if err != nil || got != want.UnixMilli() || isDay != (text == "2026-12-20") {
			t.Errorf("%s: got %s, isDay %t, error %v", text, time.UnixMilli(got), isDay, err)
		}
	}
	for text, want := range map[string]time.Time{
		"09:30":    time.Date(2026, 12, 23, 9, 30, 0, 0, time.Local),
		"10:02":    time.Date(2026, 12, 22, 10, 2, 0, 0, time.Local),
		"7d":       now.Add(7 * 24 * time.Hour),
		"3 months": time.Date(2027, 3, 22, 9, 30, 0, 0, time.Local),
	} {
		if got, err := client.ParseUntil(ResolveFutureTime(text, now)); err != nil || got != want.UnixMilli() {
			t.Errorf("%s in the future: %s, %v", text, time.UnixMilli(got), err)
		}
	}
	if _, _, err := ParsePastTime("noon", now); err == nil {
		t.Error("got no error for noon")
	}
	for _, test := range []struct {
		from, to string
		hours    float64
	}{{"09:00", "11:00", 2}, {"23:00", "01:00", 2}, {"9:00", "9:15", 0.25}, {"2026-12-20", "2026-12-21", 48}, {"2h", "1h", 1}, {"9:02", "9:02", 1. / 60}} {
		start, end, err := ParsePastPeriod(test.from, test.to, now)
		if hours := float64(end-start) / 3_600_000; err != nil || hours != test.hours {
			t.Errorf("from %s to %s: %v hours, %v", test.from, test.to, hours, err)
		}
	}
	if _, _, err := ParsePastPeriod("9:05", "9:02", now); err == nil {
		t.Error("a time span that ends before it begins was accepted")
	}
}

func TestRefusedTimeIsRecognisedByItsField(t *testing.T) {
	refusal := OutcomeError("at_ms: any wording")
	for millis, want := range map[int64]string{
		0:                 refusal.Error(), // no time was typed
		915_148_800_000:   "is too far in the past",
		7_226_582_400_000: "is more than a day ahead",
	} {
		if got := RewordRefusedTime(refusal, "at_ms", millis); !strings.Contains(got.Error(), want) {
			t.Errorf("%d: got %q, want %q", millis, got, want)
		}
	}
	if got := RewordRefusedTime(refusal, "payment.time_ms", 1); !errors.Is(got, refusal) {
		t.Errorf("an error about another field became %q", got)
	}
}
