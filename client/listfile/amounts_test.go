package listfile

import "testing"

func TestAmountsWrittenByProgramsAreNormalised(t *testing.T) {
	for text, want := range map[string]string{
		"1,250.50": "1250.50", "1.250,50": "1250.50", "1 250,5": "1250.5", "1\u00a0250.50": "1250.50", "80,50": "80.50", "1250,50": "1250.50",
		"1.2505E+03": "1.2505E+03", "1.20050E+03": "1200.5", "8.050E+01": "80.5", "1.25E7": "12500000.0", "1.23456789E7": "12345678.9", "2.0E7": "20000000.0",
		"1.23457E+11": "1.23457E+11", "1.250": "1.250", "1,250": "1250", "1,25,00": "1,25,00", "4.3499999999999996": "4.35",
	} {
		if got := amountCell.normalise(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
