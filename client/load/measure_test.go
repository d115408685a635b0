package load

import (
	"io"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// countAnswers counts the answers and the errors in a message, as a load test does.
func countAnswers(data []byte) (checks, errs int, err error) {
	var a loadResponseCounts
	err = a.read(data)
	return a.checks, a.errs, err
}

func TestBenchmarkRulesCompile(t *testing.T) {
	for _, n := range []int{1, 100, risk.MaxRules} {
		program, err := rules.Compile(BenchRules(n))
		if err != nil {
			t.Fatalf("%d rules: %v", n, err)
		}
		if len(program.Rules()) != n {
			t.Errorf("%d rules instead of %d", len(program.Rules()), n)
		}
	}
}

func TestBenchValuesReturnsRequestedCount(t *testing.T) {
	text, err := io.ReadAll(BenchValues(1000, time.Unix(1, 0)))
	if err != nil || strings.Count(string(text), "\n") != 1000 {
		t.Errorf("%d lines (%v)", strings.Count(string(text), "\n"), err)
	}
}

func FuzzMetrics(f *testing.F) {
	f.Add("risknet_checks_total{a=\"b\"} 1\nrisknet_checks_total 2 1700000000\n")
	f.Add("risknet_checks_total }\n")
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := sumMetric(strings.NewReader(text), "risknet_checks_total"); err != nil && n != 0 {
			t.Fatalf("got sum %g with error %v, want sum 0", n, err)
		}
	})
}

func TestLoadRunCountsInvalidAnswersAsErrors(t *testing.T) {
	root := make([]byte, 32)
	data, err := (&apiv1.CheckBatchResponse{Checks: []*apiv1.CheckResponse{
		{Advice: "allow"}, // invalid, because no root hash has been sent yet
		{Advice: "allow", Root: root, Listed: true, Size: 1 << 40, Reasons: []*apiv1.Reason{{Text: "x"}}},
		{Advice: "deny", Root: root, Error: "currency: XXX is none"},
		{Root: root}, {Advice: "allow"}, {},
	}}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	if checks, errs, err := countAnswers(data); checks != 6 || errs != 4 || err != nil {
		t.Errorf("got %d answers and %d errors (%v), want 6 and 4", checks, errs, err)
	}
	if _, _, err := countAnswers(data[:len(data)-1]); err == nil {
		t.Error("a truncated message was accepted")
	}
}
