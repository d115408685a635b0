package replay

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAFileIsReadAsItWasWritten(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers = 20, 50
	generated := w.Generate()
	var text, zipped bytes.Buffer
	if err := Write(&text, generated); err != nil {
		t.Fatal(err)
	}
	z := gzip.NewWriter(&zipped)
	_, _ = z.Write(text.Bytes())
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	for what, data := range map[string][]byte{"plain": text.Bytes(), "zipped": zipped.Bytes()} {
		got, err := Read(bytes.NewReader(data), nil)
		if err != nil || !slices.Equal(got, generated) {
			t.Errorf("%s: %d of %d payments, %v", what, len(got), len(generated), err)
		}
	}
	// Split the payments in two parts. Reading the parts, joined or as separate files in the wrong
	// order, must return all payments sorted by time.
	lines := strings.SplitAfter(text.String(), "\n")
	half, dir := len(lines)/2, t.TempDir()
	later, earlier := filepath.Join(dir, "a.csv"), filepath.Join(dir, "b.csv")
	secondHalf := append([]string{lines[0]}, lines[half:]...)
	both := strings.Join(lines[:half], "") + strings.Join(secondHalf, "")
	if got, err := Read(strings.NewReader(both), nil); err != nil || !slices.Equal(got, generated) {
		t.Errorf("with a header in the middle %d of %d payments, %v", len(got), len(generated), err)
	}
	for path, part := range map[string][]string{later: secondHalf, earlier: lines[:half]} {
		if err := os.WriteFile(path, []byte(strings.Join(part, "")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := ReadFiles([]string{later, earlier}, nil); err != nil || !slices.Equal(got, generated) {
		t.Errorf("from two files %d of %d payments, %v", len(got), len(generated), err)
	}
}

func TestReadExplainsInvalidFiles(t *testing.T) {
	const head = "tx_datetime,customer_id,terminal_id,tx_amount,tx_fraud\n"
	for text, want := range map[string]string{
		"":                                      "header",
		"a,b\n":                                 "has no column",
		head + "yesterday,1,1,1.00,0\n":         `line 2: time: "yesterday"`,
		head + "2026-01-01T00:00:00,x,1,1,0\n":  `line 2: customer: "x"`,
		head + "2026-01-01T00:00:00,1,-1,1,0\n": `line 2: terminal: "-1"`,
		head + "2026-01-01T00:00:00,1,1,-1,0\n": `line 2: amount: "-1"`,
		head + "2026-01-01T00:00:00,1,1,1,no\n": `line 2: fraud: "no"`,
		head + "2026-01-01T00:00:00,1,1\n":      "line 2",
	} {
		if _, err := Read(strings.NewReader(text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	if _, err := Read(strings.NewReader(head), map[string]string{"colour": "c"}); err == nil {
		t.Error("a column mapping for an unknown field was accepted")
	}
}
