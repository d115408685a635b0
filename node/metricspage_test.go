package node

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/docs"
	"github.com/risknet/risknet/node/alarms"
)

// alert is a rule in monitoring/alerts.yml.
type alert struct {
	Alert, Expr, For string
	Labels           struct{ Severity string }
	Annotations      struct{ Summary, Description, Log, Runbook string }
}

func readAlerts(t *testing.T) (list []alert) {
	t.Helper()
	text, err := os.ReadFile("../monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct{ Groups []struct{ Rules []alert } }
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	for _, group := range file.Groups {
		list = append(list, group.Rules...)
	}
	return list
}

type metric struct{ name, kind, labels, help string }

var descPattern = regexp.MustCompile(`fqName: "([^"]+)", help: ("(?:[^"\\]|\\.)*"), .*variableLabels: \{(.*)\}\}$`)

// risknetMetrics returns the metrics whose names begin with risknet_.
func risknetMetrics(t *testing.T) (list []metric) {
	t.Helper()
	descs := make(chan *prometheus.Desc)
	go func() { new(Node).newMetrics().registry.Describe(descs); close(descs) }()
	for d := range descs {
		parts := descPattern.FindStringSubmatch(d.String())
		if parts == nil {
			t.Fatalf("cannot parse metric description %s", d)
		}
		help, err := strconv.Unquote(parts[2])
		if err != nil {
			t.Fatal(err)
		}
		if m := (metric{parts[1], "gauge", parts[3], help}); strings.HasPrefix(m.name, "risknet_") {
			switch {
			case strings.HasSuffix(m.name, "_total"):
				m.kind = "counter"
			case m.name == "risknet_check_seconds":
				m.kind = "histogram"
			}
			list = append(list, m)
		}
	}
	slices.SortFunc(list, func(a, b metric) int { return strings.Compare(a.name, b.name) })
	return list
}

func TestPageOfMetricsIsUpToDate(t *testing.T) {
	page := &strings.Builder{}
	page.WriteString(`# Metrics

A node serves its metrics for Prometheus at ` + "`/metrics`" + ` of ` + "`listen.http`" + `, over mutual TLS. [permissions.md](permissions.md) says which certificates may read them. This page is made from [node/metrics.go](../node/metrics.go) and [node/serving/metrics.go](../node/serving/metrics.go) by ` + "`go generate ./docs`" + `.

    curl --noproxy '*' --cacert ca.pem --cert tls.pem --key tls.key https://n1.example:7003/metrics

## Alerts

[monitoring/alerts.yml](../monitoring/alerts.yml) has these rules for Prometheus. [operations.md](operations.md#watch-nodes-with-prometheus) says how to install them, and [what to do](operations.md#alarms) when one fires.

| alert | severity | message | fires after |
|---|---|---|---|
`)
	for _, a := range readAlerts(t) {
		text := strings.NewReplacer("{{ $labels.instance }}", "NODE", "{{ $labels.field }}", "FIELD", "{{ $value | humanize1024 }}B", "…",
			"{{ $value | humanizeDuration }}", "…").Replace(a.Annotations.Summary + " " + a.Annotations.Description)
		fmt.Fprintf(page, "| %s | %s | %s | %s |\n", a.Alert, a.Labels.Severity, strings.TrimSpace(text), a.For)
	}
	metrics := risknetMetrics(t)
	page.WriteString("\n## All metrics\n\n| name | type | labels | meaning |\n|---|---|---|---|\n")
	for _, m := range metrics {
		labels := ""
		if m.labels != "" {
			labels = "`" + m.labels + "`"
		}
		fmt.Fprintf(page, "| `%s` | %s | %s | %s |\n", m.name, m.kind, labels, m.help)
	}
	page.WriteString("\nA node also has the usual metrics of the Go runtime (`go_…`) and of the process (`process_…`).\n")
	docs.Check(t, "../docs/metrics.md", page.String())
}

func TestOperationsGuideUsesExistingMetrics(t *testing.T) {
	guide, err := os.ReadFile("../docs/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	metrics := risknetMetrics(t)
	for _, name := range regexp.MustCompile(`risknet_[a-z_]+`).FindAllString(string(guide), -1) {
		if !slices.ContainsFunc(metrics, func(m metric) bool { return m.name == name }) {
			t.Errorf("operations.md refers to the unknown metric %s", name)
		}
	}
}

func TestEveryAlarmKindHasAlert(t *testing.T) {
	var alerts []string
	for _, a := range readAlerts(t) {
		if kind, ok := strings.CutPrefix(a.Expr, `risknet_alarm{alarm="`); ok {
			alerts = append(alerts, strings.TrimSuffix(kind, `"} == 1`))
		}
	}
	var kinds []string
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(alarms.NewMetric(nil, func() []string { return nil }))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, metric := range families[0].Metric {
		kinds = append(kinds, metric.Label[0].GetValue())
	}
	slices.Sort(alerts)
	slices.Sort(kinds)
	if !slices.Equal(alerts, kinds) {
		t.Errorf("got alerts for\n%q, want\n%q", alerts, kinds)
	}
}

// Each alert must link to instructions for the operator.
func TestEachAlertLinksToAnExistingHeading(t *testing.T) {
	for _, a := range readAlerts(t) {
		page, anchor, _ := strings.Cut(a.Annotations.Runbook, "#")
		text, err := os.ReadFile("../" + page)
		if err != nil {
			t.Errorf("%s: %v", a.Alert, err)
			continue
		}
		found := anchor == ""
		for line := range strings.Lines(string(text)) {
			name, isHeading := strings.CutPrefix(strings.TrimLeft(line, "#"), " ")
			found = found || isHeading && strings.HasPrefix(line, "#") && strings.NewReplacer(" ", "-", "'", "").Replace(strings.ToLower(strings.TrimSpace(name))) == anchor
		}
		if !found {
			t.Errorf("%s links to %s, which is not a heading", a.Alert, a.Annotations.Runbook)
		}
		if a.Annotations.Summary == "" || a.Labels.Severity == "" {
			t.Errorf("%s has no summary or no severity", a.Alert)
		}
	}
}
