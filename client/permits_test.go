package client_test

import (
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

func TestLastDayIsInverseOfParseUntil(t *testing.T) {
	for _, text := range []string{"2027-12-31", "2028-02-29"} {
		until, err := client.ParseUntil(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := client.LastDay(until); got != text {
			t.Errorf("LastDay(ParseUntil(%s)) = %s", text, got)
		}
	}
	noon := time.Date(2027, 12, 31, 12, 0, 0, 0, time.Local).UnixMilli()
	if parsed, err := client.ParseUntil(client.LastDay(noon)); err != nil || parsed != noon {
		t.Errorf("noon does not round-trip: got %s (%v)", client.LastDay(noon), err)
	}
}

func TestParseUntilDateFormats(t *testing.T) {
	want, err := client.ParseUntil("2027-03-31")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{" 2027-03-31 ", "２０２７-０３-３１", "\u00a02027-03-31\n", "２０２７年３月３１日", "2027/3/31"} {
		if got, err := client.ParseUntil(text); err != nil || got != want {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
	if got, err := client.ParseUntil("  "); err == nil {
		t.Errorf("blank input: got %d, want an error", got)
	}
}
