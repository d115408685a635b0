package connect

import "testing"

func FuzzDecimalAmount(f *testing.F) {
	for _, body := range []string{`{"amount": 50.00}`, `{"amount":5,"orderAmount"` + "\n" + `:"-0.55"}`, `{"amount":"1.5"}`} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if !mayHaveDecimalAmount(body) && (decimalPointPattern.Match(body) || twoDecimalsPattern.Match(body)) {
			t.Errorf("the amount in %s is not looked at", body)
		}
	})
}
