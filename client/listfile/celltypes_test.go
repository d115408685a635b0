package listfile

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// readCells returns the cells of a table that has one row.
func readCells(t testing.TB, zone *time.Location, titles, cells []string) []string {
	t.Helper()
	var text strings.Builder
	w := csv.NewWriter(&text)
	_, _ = w.Write(titles), w.Write(cells)
	w.Flush()
	r, err := NewRowReader(strings.NewReader(text.String()), RowOptions{Format: FormatCSV, Fields: append(slices.Clone(titles), "note")})
	if err != nil {
		t.Fatal(err)
	}
	r.cells.zone = zone
	row, err := r.Next()
	if err != nil || row.Fault != "" {
		t.Fatalf("%q: %v %s", cells, err, row.Fault)
	}
	return row.Cells
}

func TestCellsAreNormalised(t *testing.T) {
	shanghai, err := time.LoadLocation("Asia/Shanghai")
	if err != nil {
		t.Fatal(err)
	}
	for field, texts := range map[string]map[string]string{
		"amount": {"4.3499999999999996": "4.35", "0.57999999999999996": "0.58", "0.30000000000000004": "0.3", "1.1000000000000001": "1.1", "33.333333333333336": "33.333333333333336",
			"1,250.00": "1250.00", "`12.50": "12.50", "１２.５０": "12.50", "-": "-", "#N/A": "#N/A", "未知": "未知", "": "", "12,50": "12.50", "¥500": "¥500", "(12.50)": "(12.50)", "0": "0"},
		"level":          {"高": "1", "中": "2", "低": "3", "High": "1", "medium": "2", "low risk": "3", "高风险": "1", "一级": "1", "Ⅲ级": "3", "3": "3", "较高": "较高", "N/A": ""},
		"country":        {"NA": "NA", "n/a": "", "ＣＮ": "CN", "#N/A": "#N/A"},
		"transaction_id": {"`4200001": "4200001", "null": "", "0": "", "000000000000": "", "4200001.0": "4200001", `="0042"`: "0042", "####": ""},
		"note":           {"无": "", "`早餐": "早餐", "（２０２６）１号": "（２０２６）１号", "no": "no", "a \"b\" c": "a \"b\" c"},
		"time": {"2026-12-22 02:00:00": "2026-12-22T02:00:00+08:00", "`2026-12-20 16:33:45": "2026-12-20T16:33:45+08:00", "2026-12-22T02:00:00Z": "2026-12-22T02:00:00Z",
			"2026-12-22": "2026-12-22T00:00:00+08:00", "1700000000000": "1700000000000", "20261222020000": "2026-12-22T02:00:00+08:00", "soon": "soon", "--": ""},
		"expires": {"2026-12-22": "2026-12-22", "30d": "30d", "永久": "永久", "NULL": "", "0000-00-00 00:00:00": ""},
		"until":   {"2026-12-22": "2026-12-23T00:00:00+08:00"},
	} {
		for text, want := range texts {
			got := readCells(t, shanghai, []string{field, "ip"}, []string{text, "192.0.2.1"})[0]
			if got != want {
				t.Errorf("%s: %q is read as %q, want %q", field, text, got, want)
			}
		}
	}
}

func TestNullIdentifierClearedIfRowHasRealOne(t *testing.T) {
	for _, c := range [][4]string{
		{"0102/7141", "无", "0102/7141", ""}, {"0102/7142", "/", "0102/7142", ""}, {"N/A", "13800138000", "", "13800138000"}, {"`0", "13800138000", "", "13800138000"},
		{"null", "--", "null", ""}, {"", "NULL", "", "NULL"}, // the marker is kept so that the caller's error can quote it
	} {
		got := readCells(t, nil, []string{"merchant", "phone"}, c[:2])
		if got[0] != c[2] || got[1] != c[3] {
			t.Errorf("%q is read as %q", c[:2], got)
		}
	}
}

func TestNullAmountClearedIfRowHasRealOne(t *testing.T) {
	for _, c := range [][4]string{{"-", "12.50", "", "12.50"}, {"1250", "#N/A", "1250", ""}, {"无", "/", "无", "/"}, {"", "未知", "", "未知"}} {
		got := readCells(t, nil, []string{"amount", "amount_decimal"}, c[:2])
		if got[0] != c[2] || got[1] != c[3] {
			t.Errorf("%q is read as %q", c[:2], got)
		}
	}
}

func TestQuotesAroundCellAreIgnored(t *testing.T) {
	values := map[string]string{
		"amount": `[1-9][0-9]{0,7}(\.[0-9]{2})?`, "transaction_id": `[A-Z][A-Za-z0-9-]{3,20}`, "currency": `[A-Z]{3}`, "level": `[123]|高|low`, "expires": `20[3-8][0-9]-0[1-9]-1[0-9]|[1-9]0d`,
		"time": `20[0-9][0-9]-0[1-9]-1[0-9] 1[0-9]:[0-5][0-9]:[0-5][0-9]`, "note": `[a-z]{3,9}( [a-z]{3,9}){0,3}`,
	}
	fields := []string{"amount", "transaction_id", "currency", "level", "expires", "time", "note"}
	rapid.Check(t, func(rt *rapid.T) {
		field := rapid.SampledFrom(fields).Draw(rt, "field")
		value := rapid.StringMatching(values[field]).Draw(rt, "value")
		pattern := rapid.SampledFrom([]string{"`x", "'x", `"x"`, `="x"`, "'x'", "`x`", " x ", "\u200bx", "x\ufeff", "\u00a0x", "“x”", `'"x"'`}).Draw(rt, "marks")
		want := readCells(t, nil, []string{field, "ip"}, []string{value, "192.0.2.1"})[0]
		marked := strings.Replace(pattern, "x", value, 1)
		if got := readCells(t, nil, []string{field, "ip"}, []string{marked, "192.0.2.1"})[0]; got != want {
			rt.Fatalf("%s: %q is read as %q, and %q as %q", field, value, want, marked, got)
		}
	})
}

func TestAssumedZone(t *testing.T) {
	for text, wantAssumed := range map[string]bool{"2026-12-22 02:00:00": true, "2026-12-22": true, "2026-12-22T02:00:00Z": false, "1700000000000": false, "": false} {
		r, err := NewRowReader(strings.NewReader("ip,time\n192.0.2.1,"+text+"\n"), RowOptions{Format: FormatCSV, Fields: []string{"ip", "time"}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := r.Next(); err != nil {
			t.Fatal(err)
		}
		if got := r.AssumedZone(); (got != nil) != wantAssumed {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

// FuzzNormalisedCell checks that normalisation is idempotent.
func FuzzNormalisedCell(f *testing.F) {
	for _, seed := range []string{"`12.50", `="a"`, "'‘x", "4.3499999999999996", "高", "永久", "2026/1/2 3:04", "\u200b", "''", `"""`, "NA",
		"'. \u2000", "'''''x", "'\u200b'x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for kind := keywordCellType; kind <= expiryCell; kind++ {
			if normalised := kind.normalise(text); kind.normalise(normalised) != normalised {
				t.Fatalf("type %d: %q normalises to %q, then to %q", kind, text, normalised, kind.normalise(normalised))
			}
		}
	})
}
