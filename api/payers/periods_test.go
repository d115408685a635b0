package payers

import (
	"slices"
	"testing"
)

func TestEarlierPeriods(t *testing.T) {
	fraud := func(paidDay, confirmedDay int64) Sale {
		return Sale{IsFraud: true, AtMs: paidDay * day, ConfirmedAtMs: confirmedDay * day}
	}
	for name, c := range map[string]struct {
		frauds []Sale
		want   []int64
	}{
		"confirmed together":         {[]Sale{fraud(65, 100), fraud(65, 100), fraud(98, 100)}, []int64{79 * day}},
		"confirmed out of order":     {[]Sale{fraud(65, 100), fraud(88, 89)}, []int64{79 * day}},
		"confirmed after the report": {[]Sale{fraud(65, 70), fraud(98, 120)}, []int64{79 * day}},
		"judged long ago":            {[]Sale{fraud(65, 70), fraud(98, 100)}, nil},
		"in the same period":         {[]Sale{fraud(90, 100), fraud(98, 100)}, nil},
	} {
		if got := EarlierPeriods(c.frauds, 100*day); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
