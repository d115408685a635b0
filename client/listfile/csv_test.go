package listfile

import (
	"slices"
	"testing"
)

func TestParseRecordWithFormulaQuoting(t *testing.T) {
	for text, want := range map[string][]string{
		`="4200002817202612",80.00,"a, b"`:  {"4200002817202612", "80.00", "a, b"},
		`T-1,="007",="008"`:                 {"T-1", "007", "008"},
		`"=""4200002817202612""",80.00`:     {`="4200002817202612"`, "80.00"},
		`x="1",2`:                           {`x="1"`, "2"},
		`="1"&"2",3`:                        nil,
		`a "quote" in the middle,="1"`:      {`a "quote" in the middle`, "1"},
		"\"a\"\t, \"b,c\" ":                 {"a", "b,c"},
		`"a" b,c`:                           nil,
		`a,`:                                {"a", ""},
		`"a quote, and ="" in it",80.00,""`: {`a quote, and =" in it`, "80.00", ""},
	} {
		rec := record{text: text}
		if rec.parse(','); !slices.Equal(rec.fields, want) || (rec.err == nil) != (want != nil) {
			t.Errorf("%s: got %q (%s), want %q", text, rec.fields, rec.err, want)
		}
	}
}
