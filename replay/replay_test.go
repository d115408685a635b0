package replay

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// defaultOptions returns options under which a fraud is reported after a week. Under the baseline
// policies, the report stays in force for 28 days.
func defaultOptions() Options {
	return Options{Institutions: 10, Delay: 168 * time.Hour, Life: 28 * 24 * time.Hour}
}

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

// A replay must stop soon after cancellation, even while it skips the payments of other
// institutions. Here the simulated institution's payments have odd indexes, and the replay tests
// its context only at even indexes. So the test fails if skipping a payment also skips the test of
// the context.
func TestReplayStopsSoonAfterCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := defaultOptions()
	o.customers = 100
	payments := make([]Payment, 20_000)
	for i := range payments {
		payments[i] = Payment{At: 1_767_225_600_000 + int64(i), Customer: uint32(i % 2), Terminal: 1, Amount: 100}
	}
	checked := 0
	sim, err := newPolicySimulation(&o, DefaultUnshared)
	if err != nil {
		t.Fatal(err)
	}
	sim.markStopped = func(*risk.Verdict, map[string]bool) { cancel(); checked++ }
	if err := sim.run(ctx, payments, []uint32{1}); !errors.Is(err, context.Canceled) || checked > 1000 {
		t.Errorf("the replay checked %d payments and returned %v, want context.Canceled within 1000 payments", checked, err)
	}
}
