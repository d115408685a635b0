package listfile

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestIsIDWithColonsRejectsRemarks(t *testing.T) {
	parts := []string{":", ":", ":", "1", "2026", "key", "Total", "sum", "count", "date", "note", "version", "page", "end", "db8",
		"=", "-", "--", "*", "(", ")", "#", "'", " ", ".", ",", "/", "注", "："}
	random := rand.New(rand.NewPCG(1, 2))
	var layout tableLayout
	accepted := 0
	for range 50_000 {
		var cell strings.Builder
		for range 2 + random.IntN(4) {
			cell.WriteString(parts[random.IntN(len(parts))])
		}
		if !layout.isIDWithColons(cell.String()) {
			continue
		}
		accepted++
		if row := []string{normaliseRemark(cell.String())}; isRemarkRow(row, func(string) bool { return false }) || isSumRow(row) {
			t.Fatalf("%q is a remark, but isIDWithColons accepts it", cell.String())
		}
	}
	if accepted < 500 || !layout.isIDWithColons("wallet:4711") || !layout.isIDWithColons("2001:db8::1") {
		t.Errorf("isIDWithColons accepted %d texts, want at least 500 and both examples", accepted)
	}
}

func TestNameOrPageWithPunctuationIsNoRemark(t *testing.T) {
	for _, cell := range []string{"name/艾力?买买", "name/东方：商贸有限公司", "name/张三；", "刘?华", "https://a.example/退款?备注:无"} {
		if isRemarkRow([]string{normaliseRemark(cell)}, func(string) bool { return false }) {
			t.Errorf("%s is skipped as a remark", cell)
		}
	}
}

func FuzzDottedNameIsNoRemark(f *testing.F) {
	for _, cell := range []string{"example.com", "total.", "end.", "eof.--", "li_na@mail-box.example.org", "Confidential.", "sub.total"} {
		if !isDottedName(cell) {
			f.Errorf("%s is passed to the patterns", cell)
		}
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		row := []string{normaliseRemark(cell)}
		if isDottedName(cell) && (isRemarkRow(row, func(string) bool { return false }) || isSumRow(row)) {
			t.Errorf("%q is a remark", cell)
		}
	})
}

func TestTotalsAreToldFromNames(t *testing.T) {
	for first, want := range map[string]bool{
		"人民币合计": true, "本期借方合计:": true, "美元小计": true, "合计(人民币)": true, "合计金额": true, "Total CNY": true,
		"王小计": false, "Total Oil": false, "discount": false,
	} {
		if got := isSumRow([]string{first, "40.00"}); got != want {
			t.Errorf("a row that begins with %s is a total: %t, want %t", first, got, want)
		}
	}
}
