package risk

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestParseAmountUsesTheDecimalsOfTheCurrency(t *testing.T) {
	for _, c := range []struct {
		text, currency string
		want           int64
		wantError      string
	}{
		{"12.50", "CNY", 1250, ""}, {"12.5", "CNY", 1250, ""}, {"12", "CNY", 1200, ""}, {"0.05", "EUR", 5, ""}, {"0", "USD", 0, ""}, {"007.10", "CNY", 710, ""},
		{"12.50", "RMB", 1250, ""}, {"12.50", "cny", 1250, ""}, {"1200", "JPY", 1200, ""}, {"1.234", "KWD", 1234, ""}, {"1.5", "IQD", 1500, ""}, {"1.2345", "CLF", 12345, ""},
		{"1200.00", "JPY", 1200, ""}, {"12.5000", "CNY", 1250, ""}, {"1200.000", "JPY", 1200, ""}, {"12.500", "KWD", 12500, ""},
		{"1200.50", "JPY", 0, "has 2 decimals"}, {"12.000", "JPY", 0, "has 3 decimals"}, {"12.5001", "CNY", 0, "has 4 decimals"},
		{"12.50", "RSD", 1250, ""}, // RSD has 2 decimals, although some tables have 0
		{"92233720368547758.07", "CNY", 9223372036854775807, ""},
		{"92233720368547758.08", "CNY", 0, `"92233720368547758.08" is too large`}, {"92233720368547759", "CNY", 0, "is too large"},
		{"12.505", "CNY", 0, `"12.505" has 3 decimals, but CNY has 2`}, {"12.500", "CNY", 0, "has 3 decimals"}, {"12.5", "JPY", 0, `"12.5" has 1 decimals, but JPY has 0`},
		{"-12.50", "CNY", 0, `"-12.50" is not an amount`}, {"+1", "CNY", 0, "is not an amount"}, {"1,250.00", "CNY", 0, "is not an amount"}, {"12,50", "EUR", 0, "is not an amount"},
		{"1.2.3", "CNY", 0, "is not an amount"}, {"12.", "CNY", 0, "is not an amount"}, {".5", "CNY", 0, "is not an amount"}, {"1e3", "CNY", 0, "is not an amount"},
		{" 1", "CNY", 0, "is not an amount"}, {"１２", "CNY", 0, "is not an amount"}, {"", "CNY", 0, "is not an amount"}, {".", "CNY", 0, "is not an amount"},
		{"12.50", "PTS", 0, `does not define the number of decimals for "PTS"; use the amount field, in minor units`}, {"1", "XAU", 0, "does not define the number of decimals"},
		{strings.Repeat("9", 5000), "CNY", 0, "is too large"},
	} {
		got, err := ParseAmount(c.text, c.currency)
		if got != c.want || (err == nil) != (c.wantError == "") || err != nil && (!strings.Contains(err.Error(), c.wantError) || len(err.Error()) > 200) {
			t.Errorf("ParseAmount(%.40q, %s) = %d, %v; want %d, %s", c.text, c.currency, got, err, c.want, c.wantError)
		}
	}
}

func TestParseAmountRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		currency := rapid.SampledFrom(Currencies.Words()).Draw(t, "currency")
		decimals, known := Decimals(currency)
		if !known {
			return
		}
		want := rapid.Int64Min(0).Draw(t, "minor units")
		text := fmt.Sprintf("%0*d", decimals+1, want)
		if decimals > 0 {
			text = text[:len(text)-decimals] + "." + text[len(text)-decimals:]
		}
		if got, err := ParseAmount(text, currency); err != nil || got != want {
			t.Fatalf("ParseAmount(%s, %s) = %d, %v; want the formatted amount", text, currency, got, err)
		}
	})
}
