package web

import "testing"

func FuzzParseSubject(f *testing.F) {
	f.Add("payer.phone~3.abababababababababababababababab~4.00000000000000000000000000000000")
	f.Add("phone")
	f.Add("nobody.phone~3.ab")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ParseSubject(text)
		if err != nil || s == nil {
			return
		}
		parsedAgain, err := ParseSubject(EncodeSubject(s))
		if err != nil || EncodeSubject(parsedAgain) != EncodeSubject(s) {
			t.Errorf("round trip of %q: got %v, %v", text, parsedAgain, err)
		}
	})
}
