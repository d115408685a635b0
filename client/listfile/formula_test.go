package listfile

import "testing"

func TestCellEscapesFormulas(t *testing.T) {
	for text, want := range map[string]string{
		"+8613800138000": "'+8613800138000", `=HYPERLINK("http://x")`: `'=HYPERLINK("http://x")`, "-1": "'-1", "@sum": "'@sum",
		"\t=1": "'\t=1", "\r=1": "'\r=1", "＝1": "'＝1", "'=1": "''=1", "1.2.3.4": "1.2.3.4", "'tis": "'tis", "": "", "a=b": "a=b",
	} {
		if got := Cell(text); got != want {
			t.Errorf("Cell(%q) = %q, want %q", text, got, want)
		}
	}
}

func FuzzCell(f *testing.F) {
	for _, text := range []string{"", "'", "''+1", "=1", "\xff", "＠"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := Value(Cell(text)); got != text {
			t.Errorf("%q is read back as %q", text, got)
		}
	})
}
