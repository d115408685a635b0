package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

func TestDurations(t *testing.T) {
	day := 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"168h": 168 * time.Hour, "30d": 30 * day, "1.5d": 36 * time.Hour, "1d12h": 36 * time.Hour,
		"-2d": -2 * day, "0": 0, "90m": 90 * time.Minute, "0.5d": 12 * time.Hour, "720h30m": 720*time.Hour + 30*time.Minute,
	} {
		if got, err := client.ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: %v (%v), want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", "30", "1dd", "1d-2h", "-1d2h", "1w", "0x1d", "1e3d", "infd", "nand", "200000d", "106751d24h", "1 d", "1_0d"} {
		if got, err := client.ParseDuration(text); err == nil {
			t.Errorf("%q was parsed as %v, want an error", text, got)
		}
	}
}

func TestTimes(t *testing.T) {
	for text, want := range map[string]int64{
		"": 0, "1700000000000": 1_700_000_000_000, "2026-01-31": 1_769_817_600_000,
		"2026-01-31T08:00:00+08:00": 1_769_817_600_000, "1970-01-01": 0,
		"1769817600": 1_769_817_600_000, "915148800000": 915_148_800_000, "20260131": 1_769_817_600_000, "46053": 1_769_817_600_000, "0": 0,
		"2026/1/31": 1_769_817_600_000, "2026年1月31日": 1_769_817_600_000, "31/01/2026": 1_769_817_600_000, "1/31/2026": 1_769_817_600_000,
		"31.01.2026": 1_769_817_600_000, "2026-1-31 0:00": 1_769_817_600_000, "46053.5": 1_769_860_800_000, "31 Jan 2026": 1_769_817_600_000, "January 31, 2026": 1_769_817_600_000,
		"2026-01-31 08:00:00+08:00": 1_769_817_600_000, "2026-01-31T08:00:00+0800": 1_769_817_600_000, "2026-01-31T00:00": 1_769_817_600_000, "2026-01-31T08:00+08:00": 1_769_817_600_000, "05/05/2026": 1_777_939_200_000,
		"31/01/2026 12:00": 1_769_860_800_000, "1/31/2026 12:00:01": 1_769_860_801_000,
	} {
		if got, err := client.ParseTime(text); err != nil || got != want {
			t.Errorf("%q: %d (%v), want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"-1", "yesterday", "2026-02-30", "1969-12-31", "01/02/2026", "12345", "20261301", "176981760", "999", "17698176000", "31/01/2026 25:00"} {
		if got, err := client.ParseTime(text); err == nil {
			t.Errorf("%q was parsed as %d, want an error", text, got)
		}
	}
	if _, err := client.ParseTime("6/10/2025 10:00"); err == nil || !strings.Contains(err.Error(), "could be 6 October or 10 June") {
		t.Errorf("got %v, want an error about the ambiguous day and month", err)
	}
}

// FuzzDuration checks that a duration in Go's format has the same value here, and that a day has 24 hours.
func FuzzDuration(f *testing.F) {
	for _, seed := range []string{"30d", "1.5d", "1d2h", "-3d", "9223372036854775807ns", "d", "1e9d"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := client.ParseDuration(text)
		if want, goErr := time.ParseDuration(text); goErr == nil && (err != nil || got != want) {
			t.Fatalf("%q: %v (%v), Go reads %v", text, got, err, want)
		}
		if err == nil {
			if again, err := client.ParseDuration(got.String()); err != nil || again != got {
				t.Fatalf("%q: %v reads back as %v (%v)", text, got, again, err)
			}
		}
	})
}
