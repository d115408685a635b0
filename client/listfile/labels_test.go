package listfile

import (
	"strings"
	"testing"
)

func TestOutcomeLabels(t *testing.T) {
	o := RowOptions{Format: FormatCSV, Fields: []string{"transaction_id", "decision_id", "result"}}
	for want, cells := range map[string]string{
		"confirmed_fraud": "1 1.0 1.00 TRUE t 是 １ fraud",
		"confirmed_good":  "0 0.0 0.00 False f 否 legit 正常",
		"approved":        "Authorised SentForSettle",
		"-1":              "-1", // left for the caller to reject
		"-1.0":            "-1.0",
	} {
		for cell := range strings.FieldsSeq(cells) {
			if got := describeRows("order_no,is_fraud\nA1,"+cell+"\n", o); len(got) != 1 || got[0] != "A1 "+want {
				t.Errorf("%s: got %q, want %s", cell, got, want)
			}
		}
	}
	if got := describeRows("order_no,error,captured,result\nA1,0,1,approved\n", o); got[0] != "A1 approved" {
		t.Errorf("another column displaced the result: %q", got)
	}
}

func TestImportListsNoRowThatIsLabelledGood(t *testing.T) {
	const refusal = "may not belong on a blacklist"
	for _, c := range []struct {
		title, cell string
		isRefused   bool // unless the column is mapped to state
	}{
		{"label", "legit", true}, {"label", "0", true}, {"Class", "0.0", true}, {"label", "-1", true}, {"标签", "正常", true}, {"review", "Not fraud", true},
		{"is_fraud", "0.0", false}, {"is_fraud", "-1", false}, {"is_fraud", "legit", false}, {"是否欺诈", "正常", false},
	} {
		for format, file := range map[Format]string{
			FormatCSV:    "email," + c.title + "\na@x.org,fraud\nb@x.org," + c.cell + "\n",
			FormatNDJSON: `{"email":"a@x.org","` + c.title + `":"fraud"}` + "\n" + `{"email":"b@x.org","` + c.title + `":"` + c.cell + `"}`,
		} {
			o := RowOptions{Format: format, Fields: blacklistFields}
			got := strings.Join(describeRows(file, o), "|")
			if strings.Contains(got, "b@x.org") || !strings.HasPrefix(got, "a@x.org") || strings.Contains(got, refusal) != c.isRefused {
				t.Errorf("%s: got %s", file, got)
			}
			if got := strings.Join(describeRows(file, o, c.title+"=state"), "|"); got != "a@x.org" {
				t.Errorf("%s as state: got %s", file, got)
			}
		}
	}
	const otherColumns = "email,状态,商户状态,attempts\na@x.org,正常,正常,0\n"
	if got := describeRows(otherColumns, RowOptions{Format: FormatCSV, Fields: blacklistFields}); got[0] != "a@x.org" {
		t.Errorf("a column without labels dropped the row: %q", got)
	}
}

func FuzzLabel(f *testing.F) {
	for _, seed := range []string{"1", "-1", "−1.0", "0.00", "'是'", "Chargeback"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		isYes, ok := ParseYesNo(cell)
		if ok && isYes != (ParseLabel(cell) == "confirmed_fraud") || ok && isNegativeNumber(cell) {
			t.Errorf("%q is read as %v and as %q", cell, isYes, ParseLabel(cell))
		}
	})
}
