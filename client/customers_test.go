package client_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// readCustomers returns the identifiers and line errors of a file as one string, or the error for
// the whole file.
func readCustomers(t *testing.T, text string, kind risk.Kind, o client.RowOptions) string {
	t.Helper()
	rows, err := client.SubjectRows(strings.NewReader(text), kind, o)
	if err != nil {
		return err.Error()
	}
	var lineErrors []string
	identifiers, tokens, err := client.NameRows(testKeyring(t, 1), kind, rows, func(line int, err error) { lineErrors = append(lineErrors, fmt.Sprintf("line %d: %v", line, err)) })
	if err != nil {
		return err.Error()
	}
	if len(identifiers) != len(tokens) {
		t.Errorf("got %d identifiers and %d tokens, want equal numbers", len(identifiers), len(tokens))
	}
	return strings.Join(append(slices.Sorted(maps.Values(identifiers)), lineErrors...), " ")
}

// Customer lists may have the same layouts and encodings as import files.
func TestCustomersAreReadLikeImports(t *testing.T) {
	guessFormat := client.RowOptions{Format: client.FormatValues, Guess: true}
	for name, c := range map[string]struct {
		text    string
		kind    risk.Kind
		options client.RowOptions
		want    string
	}{
		"one identifier in each line":            {"10429000/E1\n10429000/E2\n", risk.KindMerchant, guessFormat, "10429000/E1 10429000/E2"},
		"a table with a title for each column":   {"merchant,name\n10429000/E1,Shop\n10429000/E2,\"Shop, two\"\n", risk.KindMerchant, guessFormat, "10429000/E1 10429000/E2"},
		"a table with a caption and row numbers": {"商户名单\n\n序号;商户编号;联系电话\n1;10429000/E1;13800138000\n2;\"10429000/E2\";\n", risk.KindMerchant, guessFormat, "10429000/E1 10429000/E2"},
		"a column of another kind":               {"商户名单\n\n序号;商户编号;联系电话\n1;10429000/E1;13800138000\n2;\"10429000/E2\";\n", risk.KindPhone, guessFormat, "13800138000"},
		"an explicitly mapped column": {"no,shop\n10429000/E1,杭州某某商户\n", risk.KindMerchant,
			client.RowOptions{Format: client.FormatValues, Guess: true, Columns: columns("no=merchant")}, "10429000/E1"},
	} {
		for encoding, text := range encodeText(t, c.text) {
			if got := readCustomers(t, text, c.kind, c.options); got != c.want {
				t.Errorf("%s, in %s: got %q, want %q", name, encoding, got, c.want)
			}
		}
	}
	for text, want := range map[string]string{
		"":                               "file: no merchant identifiers were found",
		"merchant,name\n,Shop\n":         "file: no merchant identifiers were found",
		"phone,name\n13800138000,Li\n":   "kind: the file has no merchant column",
		"10429000/E1,Shop\n":             "line 1: found several columns",
		"10429000/E1\nE2\n10429000/E1\n": "10429000/E1 line 2: merchant: does not have two parts",
		"10429000/898440358120100000\n10429000/1\n": "10429000/1 line 1: merchant: ends in zeros after its 15th digit",
	} {
		if got := readCustomers(t, text, risk.KindMerchant, guessFormat); !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
