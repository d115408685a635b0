package serving

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// counterValues returns a metric's non-zero counters, keyed by their space-separated label values.
func counterValues(t *testing.T, gatherer prometheus.Gatherer, name string) map[string]float64 {
	t.Helper()
	families, err := gatherer.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]float64{}
	for _, family := range families {
		for _, m := range family.Metric {
			if family.GetName() != name || m.GetCounter().GetValue() == 0 {
				continue
			}
			var labels []string
			for _, label := range m.Label {
				labels = append(labels, label.GetValue())
			}
			values[strings.Join(labels, " ")] = m.GetCounter().GetValue()
		}
	}
	return values
}

// newGatherer returns a registry that contains only c.
func newGatherer(c prometheus.Collector) prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	return registry
}

func expectCounts(t *testing.T, name string, got, want map[string]float64) {
	t.Helper()
	if !maps.Equal(got, want) {
		t.Errorf("%s: got %v, want %v", name, got, want)
	}
}

const metricsRules = `name: r
on_error: {pre: step_up, in: step_up, post: observe}
rules:
- {id: large, phase: [pre, in], when: 'payment.amount > 500', advice: deny, reason: {en: d, zh: d}}
- {id: odd, phase: in, when: 'payment.amount > 500', advice: deny, reason: {en: d, zh: d}}
- {id: trial, phase: in, when: 'payment.amount > 100', advice: deny, mode: shadow, reason: {en: d, zh: d}}
`

func (f *fixture) checkPhone(phase string, amount int64, phone string) {
	f.t.Helper()
	req := &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: amount, Currency: "CNY", Phase: phase}}
	if phone != "" {
		req.Subjects = []*apiv1.Subject{{Kind: "phone", Value: phone}}
	}
	if _, err := f.Answer(f.t.Context(), req, nodeCaller); err != nil {
		f.t.Fatal(err)
	}
}

func TestAnswersAreCountedByCause(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	f := newFixture(t, func(c *Config, _ *check.Config) { c.Metrics = NewMetrics(registry) })
	f.addListing(f.Members[0], 1, risk.KindPhone, listedPhone)
	f.activateRules(metricsRules)
	rules := RuleAnswers{Metrics: f.metrics, View: f.checker.Load}
	registry.MustRegister(rules)

	f.checkPhone("pre", 1, cleanPhone)
	f.checkPhone("in", 200, cleanPhone)  // "trial" matches, but a shadow rule does not affect the advice
	f.checkPhone("pre", 900, cleanPhone) // "large" matches
	f.checkPhone("in", 900, cleanPhone)  // all three rules match; "large" counts as the cause
	f.checkPhone("in", 1, listedPhone)
	f.checkPhone("in", 1, "") // no subject

	counters := func(name string) map[string]float64 { return counterValues(t, registry, name) }
	expectCounts(t, "advice", counters("risknet_checks_total"), map[string]float64{"allow": 2, "deny": 2, "step_up": 2})
	expectCounts(t, "advice and phase", counters("risknet_answers_total"), map[string]float64{"allow pre": 1, "allow in": 1, "deny pre": 1, "deny in": 1, "step_up in": 2})
	expectCounts(t, "reasons", counters("risknet_answers_decided_total"), map[string]float64{"rule": 2, "listing": 1, "input": 1})
	expectCounts(t, "rules", counters("risknet_rule_answers_total"), map[string]float64{"on large": 2, "shadow trial": 2})
	if n := testutil.CollectAndCount(rules); n != 3 {
		t.Errorf("got %d exported rules, want 3, including the rule that never decides", n)
	}

	if causeIndex("listing") != causeRule {
		t.Error("a rule whose id is \"listing\" is counted as a listing, want it counted as a rule")
	}

	f.At = f.At.Add(time.Hour) // makes the data stale
	f.checkPhone("in", 1, cleanPhone)
	expectCounts(t, "stale", counters("risknet_answers_stale_total"), map[string]float64{"": 1})
	expectCounts(t, "reasons", counters("risknet_answers_decided_total"), map[string]float64{"rule": 2, "listing": 1, "input": 1, "stale": 1})
}

// The counters of rules that are no longer active must be dropped.
func TestOnlyActiveRulesAreCounted(t *testing.T) {
	f := newFixture(t)
	f.activateRules(metricsRules)
	rules := RuleAnswers{Metrics: f.metrics, View: f.checker.Load}
	f.checkPhone("in", 900, cleanPhone)
	expectCounts(t, "at first", counterValues(t, newGatherer(rules), "risknet_rule_answers_total"), map[string]float64{"on large": 1, "shadow trial": 1})
	f.activateRules(strings.Replace(strings.Replace(metricsRules, "id: odd", "id: even", 1), "mode: shadow, ", "", 1))
	f.checkPhone("in", 900, cleanPhone)
	expectCounts(t, "after a new set, with one unchanged rule and one rule no longer in shadow mode", counterValues(t, newGatherer(rules), "risknet_rule_answers_total"), map[string]float64{"on large": 2})
	for i := range 5 {
		f.activateRules(strings.ReplaceAll(metricsRules, "id: ", fmt.Sprintf("id: r%d-", i)))
		f.checkPhone("in", 900, cleanPhone)
	}
	if n := testutil.CollectAndCount(rules); n != 3 {
		t.Errorf("%d rules are counted, want the 3 active ones", n)
	}
}

func TestErrorsAreCountedByCodeAndField(t *testing.T) {
	f := newFixture(t)
	expectError := func(req *apiv1.CheckRequest) {
		data, err := req.MarshalVT()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.check(t.Context(), data); err == nil {
			t.Errorf("request %v succeeded, want an error", req)
		}
	}
	phone := []*apiv1.Subject{{Kind: "phone", Value: cleanPhone}}
	expectError(&apiv1.CheckRequest{Payment: &apiv1.Payment{Phase: "later"}, Subjects: phone})
	expectError(&apiv1.CheckRequest{Subjects: []*apiv1.Subject{phone[0], {Kind: "telephone", Value: "1"}}})
	expectError(&apiv1.CheckRequest{Subjects: []*apiv1.Subject{phone[0], {Kind: "telefax", Value: "1"}}})
	expectError(&apiv1.CheckRequest{})
	f.config.SizeWait = 1 // wait only 1 ns for the ledger to reach MinSize
	expectError(&apiv1.CheckRequest{Subjects: phone, MinSize: 1 << 40})
	expectCounts(t, "errors", counterValues(t, newGatherer(f.metrics.failedChecksByCause), "risknet_check_errors_total"), map[string]float64{
		"InvalidArgument payment.phase": 1, "InvalidArgument subjects.kind": 2, "InvalidArgument request": 1, "Unavailable min_size": 1})
	if failed := testutil.ToFloat64(f.metrics.failedChecks); failed != 5 {
		t.Errorf("%v checks failed, want 5", failed)
	}
}

// If callers could create label values, they could fill the memory of the node and of Prometheus.
func TestOnlyRequestFieldsBecomeLabels(t *testing.T) {
	for message, want := range map[string]string{
		"payment.currency: is no code": "payment.currency", "subjects[1023].value: is empty": "subjects.value",
		"subjects[0].tokens[3].epoch: is closed": "subjects.tokens.epoch", "mallory's text: is here": "", "subjects[x].value: no": "",
		"no colon": "", "": "", "[]: ": "", "payment: is missing": "payment",
	} {
		if got := fieldInError(status.Error(codes.InvalidArgument, message)); got != want {
			t.Errorf("fieldInError(%q) = %q, want %q", message, got, want)
		}
	}
}

func TestRedisAnswersAreTimed(t *testing.T) {
	m := NewMetrics(prometheus.NewRegistry())
	m.countRedisAnswers(&[redisAnswerKinds]uint32{redisListed: 3, redisError: 1}, 4*time.Millisecond)
	m.countRedisAnswers(&[redisAnswerKinds]uint32{}, time.Hour) // a pipeline without queries
	families, err := newGatherer(m.redisLatency).Gather()
	if err != nil {
		t.Fatal(err)
	}
	if h := families[0].Metric[0].GetHistogram(); h.GetSampleCount() != 1 || h.GetSampleSum() != 0.001 {
		t.Errorf("got %v, want one sample of 1 ms", h)
	}
}
