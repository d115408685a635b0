package listfile

import (
	"strings"
	"testing"
	"time"
)

func TestParsePeriod(t *testing.T) {
	now := time.Date(2026, 12, 23, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"3个月": "2027-03-23", "3 个月": "2027-03-23", "三个月": "2027-03-23", "3 months": "2027-03-23", "3mo": "2027-03-23", "半年": "2027-06-23", "1年": "2027-12-23", "两年": "2028-12-23",
		"1 year 6 months": "2028-06-23", "1年6个月": "2028-06-23", "2 weeks": "2027-01-06", "30天": "2027-01-22", "90 days": "2027-03-23",
		"永久": "2031-12-27", "长期": "2031-12-27", "Permanent": "2031-12-27", "9999-12-31": "2031-12-27", "2099/12/31": "2031-12-27", "99991231": "2031-12-27",
	} {
		if got, isPeriod, err := ParsePeriod(text, now); err != nil || !isPeriod || got.Format(time.DateOnly) != want {
			t.Errorf("%q ends on %s (%v, %v), want %s", text, got.Format(time.DateOnly), isPeriod, err, want)
		}
	}
	for _, text := range []string{"", "30d12h", "720h", "90m", "2026-12-31", "2028年", "2028年6月", "6月", "30日", "soon", "3", "month", "1000000000000000000000 years"} {
		if got, isPeriod, err := ParsePeriod(text, now); isPeriod || err != nil {
			t.Errorf("%q is read as a period that ends on %v (%v)", text, got, err)
		}
	}
	for text, wantHint := range map[string]string{"1m": "write 1mo or 1min", "12M": "write 12mo or 12min", "30m": "write 30mo or 30min"} {
		if _, isPeriod, err := ParsePeriod(text, now); !isPeriod || err == nil || !strings.Contains(err.Error(), wantHint) {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func FuzzPeriod(f *testing.F) {
	for _, seed := range []string{"3个月", "1m", "半年", "1 year 6 months", "永久", "9999-12-31"} {
		f.Add(seed)
	}
	now := time.Date(2026, 12, 23, 12, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		if end, isPeriod, err := ParsePeriod(text, now); isPeriod && err == nil && end.Before(now) {
			t.Fatalf("%q ended on %s", text, end)
		}
	})
}
