package web

import (
	"net/http/httptest"
	"testing"
)

func TestErrorsHaveNoRawNames(t *testing.T) {
	session := &Session{areas: []Area{{Labels: CommonLabels}}}
	pc := &Page{Request: httptest.NewRequestWithContext(t.Context(), "POST", "/new-page", nil), Session: session}
	for text, want := range map[string]string{
		"subjects[0].value: is empty":                         "“Identifier” is empty",
		"bad_field: merchant: has no acquirer":                "“Merchant” has no acquirer",
		"bad_field: : the network is full":                    "the network is full",
		"cosigner: select one\npayment.currency: required":    "“Who signs next?”: select one\n“Currency” is required",
		"start_ms: must be earlier":                           "“Start ms” must be earlier",
		"line 3: subjects[1].kind: unknown":                   "line 3: unknown",
		"endpoint: no response; try --endpoint; or wait":      "no response; or wait",
		"note: \"a--b\" is too long; use \"a--\", or nothing": "“Note”: \"a--b\" is too long; use \"a--\", or nothing",
	} {
		if got := pc.inFormWords(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
