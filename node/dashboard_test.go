package node

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/docs"
)

// panel is one panel of the Grafana dashboard in monitoring/dashboard.json. In its queries, a label
// selector that is empty or ends in a comma is completed with selectedNodes.
type panel struct {
	kind, title, unit string // kind is a Grafana panel type, or "name" for a stat panel without values
	width             int    // number of columns; a row has 24
	queries           []query
	description       string
}

// thresholds defines when a panel turns red: below redBelow, or at redFrom and above. Zero disables
// a threshold.
type thresholds struct{ redBelow, redFrom float64 }

// thresholdsByTitle holds the thresholds of the panels that can turn red.
var thresholdsByTitle = map[string]thresholds{"Ready": {redBelow: 1}, "Alarms": {redFrom: 1}, "Certificate ends in": {redBelow: 30 * 86400}}

func (c thresholds) forGrafana() object {
	steps := []object{{"color": "text", "value": nil}}
	switch {
	case c.redBelow > 0:
		steps = []object{{"color": "red", "value": nil}, {"color": "green", "value": c.redBelow}}
	case c.redFrom > 0:
		steps = append(steps, object{"color": "red", "value": c.redFrom})
	}
	return object{"mode": "absolute", "steps": steps}
}

type query struct{ expr, legend string }

var dashboard = []struct {
	title  string
	panels []panel
}{
	{"Is my node healthy?", []panel{
		{"stat", "Ready", "bool_yes_no", 6, []query{{`risknet_ready{}`, "{{instance}}"}}, "Whether the node can answer checks."},
		{"stat", "Alarms", "none", 6, []query{{`sum by (alarm) (risknet_alarm{}) > 0`, "{{alarm}}"}}, "Current alarms, and the number of nodes that have them. docs/reference/alarms.md says what to do."},
		{"stat", "Certificate ends in", "s", 6, []query{{`risknet_certificate_expires_timestamp_seconds{} - time()`, "{{instance}}"}}, "Issue a new certificate 30 days before."},
		{"name", "Version", "none", 6, []query{{`risknet_build_info{}`, "{{instance}} {{version}}"}}, "The version of each node's program."},
		{"timeseries", "Time for one check", "s", 8, []query{
			{`histogram_quantile(0.5, sum by (le, instance) (rate(risknet_check_seconds_bucket{}[$__rate_interval])))`, "{{instance}} half"},
			{`histogram_quantile(0.99, sum by (le, instance) (rate(risknet_check_seconds_bucket{}[$__rate_interval])))`, "{{instance}} 99 of 100"}}, "Inside the node, without the network."},
		{"timeseries", "Time for one answer to Redis clients", "s", 8, []query{
			{`histogram_quantile(0.99, sum by (le, instance) (rate(risknet_redis_seconds_bucket{}[$__rate_interval])))`, "{{instance}} 99 of 100"}}, "Inside the node; for a pipeline, its time divided by its answers."},
		{"timeseries", "Age of the node's data", "s", 8, []query{{`risknet_view_age_seconds{}`, "{{instance}}"}, {`risknet_setting{name="stale.max_age",}`, "{{instance}} limit"}}, "Above the limit, every answer gives at least the advice set in stale.advice."},
		{"timeseries", "Free disk", "bytes", 8, []query{{`risknet_disk_free_bytes{}`, "{{instance}} data"}, {`risknet_anchor_free_bytes{}`, "{{instance}} anchor"}, {`risknet_setting{name="disk.reserve",}`, "{{instance}} reserve"}}, "Below the reserve, the node accepts no new commands. The anchor is a separate directory in which the node records its last log position."},
		{"timeseries", "Memory", "bytes", 8, []query{{`process_resident_memory_bytes{}`, "{{instance}}"}}, "Memory of the whole process."},
		{"timeseries", "Processor", "percentunit", 8, []query{{`rate(process_cpu_seconds_total{}[$__rate_interval])`, "{{instance}}"}}, "1 is one core."},
		{"timeseries", "Lag of the copied history", "s", 8, []query{{`risknet_history_lag_seconds{}`, "{{instance}}"}}, "Time since the node last had all records of your other nodes."},
		{"timeseries", "How far back the node remembers", "s", 16, []query{
			{`risknet_dynamics_reach_seconds{}`, "{{instance}} velocity"}, {`risknet_journal_reach_seconds{}`, "{{instance}} look-back alerts"}, {`risknet_decisions_reach_seconds{}`, "{{instance}} answers"}},
			"The curves show how far back rules can count payments, how far back a new listing raises alerts, and how long answers can be looked up."},
	}},
	{"What did it answer?", []panel{
		{"timeseries", "Checks by advice", "reqps", 12, []query{{`sum by (advice) (rate(risknet_checks_total{}[$__rate_interval]))`, "{{advice}}"}}, "Checks in a second."},
		{"timeseries", "Answers stricter than allow, by phase", "percentunit", 12, []query{
			{`sum by (phase) (rate(risknet_answers_total{advice!="allow",}[$__rate_interval])) / (sum by (phase) (rate(risknet_answers_total{}[$__rate_interval])) > 0)`, "{{phase}}"}}, "Share of the answers in each phase that were stricter than allow."},
		{"timeseries", "Causes of answers stricter than allow", "reqps", 12, []query{{`sum by (reason) (rate(risknet_answers_decided_total{}[$__rate_interval]))`, "{{reason}}"}}, "A listing, a rule, an exception of the institution, or a problem such as old data."},
		{"timeseries", "Not answered", "reqps", 12, []query{
			{`sum by (code, field) (rate(risknet_check_errors_total{}[$__rate_interval]))`, "{{code}} {{field}}"}, {`sum by (why) (rate(risknet_checks_refused_total{}[$__rate_interval]))`, "refused: {{why}}"}},
			"Errors by code and field, and checks that were refused because of too much load."},
		{"table", "Rules that decided most", "short", 8, []query{{`topk(20, sum by (rule) (increase(risknet_rule_answers_total{mode="on",}[$__range])))`, ""}}, "Number of answers in the selected time."},
		{"table", "Shadow rules", "short", 8, []query{{`sum by (rule) (increase(risknet_rule_answers_total{mode="shadow",}[$__range]))`, ""}}, "Number of answers in the selected time in which these rules matched."},
		{"table", "Fields that could not be read", "short", 8, []query{{`sum by (field) (risknet_check_notes_total{})`, ""}}, "Since the nodes started. Correct the program that fills in these fields."},
		{"timeseries", "Answers to Redis clients", "reqps", 12, []query{{`sum by (answer) (rate(risknet_redis_answers_total{}[$__rate_interval]))`, "{{answer}}"}}, "Listed values, values that are not listed, and errors."},
		{"timeseries", "Stale answers", "reqps", 12, []query{{`sum by (instance) (rate(risknet_answers_stale_total{}[$__rate_interval]))`, "{{instance}}"}}, "Answers from data that was too old."},
	}},
	{"Is the network in order?", []panel{
		{"stat", "Nodes that answer", "none", 6, []query{{`sum(up{job="risknet"})`, "up"}, {`count(up{job="risknet"})`, "all"}}, "Of all nodes that Prometheus asks."},
		{"name", "Leader", "none", 6, []query{{`risknet_raft_leader == 1`, "{{instance}}"}}, "Without a leader, the network accepts no new commands."},
		{"stat", "Voters", "none", 6, []query{{`sum(risknet_raft_voter)`, "up"}}, "Voters that answer. They must be a majority of all voters."},
		{"stat", "Listings", "short", 6, []query{{`max(risknet_filter_listings)`, "tokens"}}, "Number of listed tokens."},
		{"timeseries", "Ledger entries that a node lacks", "short", 12, []query{{`max(risknet_size) - on () group_right () risknet_size`, "{{instance}}"}}, "Compared with the node that has the longest ledger."},
		{"timeseries", "Commands by result", "reqps", 12, []query{{`sum by (result) (rate(risknet_commands_total[$__rate_interval]))`, "{{result}}"}}, "Commands are reports, rule sets and everything else that changes the shared data."},
		{"timeseries", "Rule set in force", "none", 12, []query{{`risknet_rules_version`, "{{instance}}"}}, "The nodes differ only for a moment after a change."},
		{"timeseries", "Whole states sent", "none", 12, []query{{`increase(risknet_raft_images_sent_total[1h])`, "{{instance}}"}}, "Copies of the whole data that were sent in the last hour, to nodes that were far behind."},
	}},
}

// selectedNodes restricts a query to the nodes selected in the dashboard.
const selectedNodes = `instance=~"$instance"`

func (q query) forGrafana() string {
	return regexp.MustCompile(`\{([^{}]*)\}`).ReplaceAllStringFunc(q.expr, func(labels string) string {
		if labels != "{}" && !strings.HasSuffix(labels, ",}") {
			return labels
		}
		return strings.TrimSuffix(labels, "}") + selectedNodes + "}"
	})
}

type object = map[string]any

// forGrafana converts the panel to Grafana's format, at the given grid position.
func (p *panel) forGrafana(id, x, y, height int) object {
	source := object{"type": "prometheus", "uid": "${datasource}"}
	var targets []object
	for i, q := range p.queries {
		target := object{"refId": string(rune('A' + i)), "datasource": source, "expr": q.forGrafana(), "legendFormat": q.legend}
		if p.kind != "timeseries" {
			target["instant"] = true
		}
		if p.kind == "table" {
			target["format"] = "table"
		}
		targets = append(targets, target)
	}
	grafanaPanel := object{"id": id, "type": p.kind, "title": p.title, "description": p.description, "datasource": source, "targets": targets,
		"gridPos":     object{"x": x, "y": y, "w": p.width, "h": height},
		"fieldConfig": object{"defaults": object{"unit": p.unit, "noValue": "none", "thresholds": thresholdsByTitle[p.title].forGrafana()}, "overrides": []object{}}}
	switch p.kind {
	case "name":
		grafanaPanel["type"], grafanaPanel["options"] = "stat", object{"textMode": "name", "colorMode": "value", "reduceOptions": object{"calcs": []string{"lastNotNull"}}}
	case "stat":
		grafanaPanel["options"] = object{"textMode": "value_and_name", "colorMode": "value", "reduceOptions": object{"calcs": []string{"lastNotNull"}}}
	case "table":
		grafanaPanel["options"] = object{"sortBy": []object{{"displayName": "Value", "desc": true}}}
		grafanaPanel["transformations"] = []object{{"id": "organize", "options": object{"excludeByName": object{"Time": true}}}}
	}
	return grafanaPanel
}

// monitoring/dashboard.json must match the panels above. "go generate ./docs" rewrites the file by
// running the tests that have PageOf in their name.
func TestPageOfDashboard(t *testing.T) {
	var panels []object
	y := 0
	for _, row := range dashboard {
		panels = append(panels, object{"id": len(panels) + 1, "type": "row", "title": row.title, "collapsed": false, "panels": []object{}, "gridPos": object{"x": 0, "y": y, "w": 24, "h": 1}})
		y++
		x := 0
		for _, p := range row.panels {
			height := 8
			if p.kind == "stat" || p.kind == "name" {
				height = 5
			}
			panels = append(panels, p.forGrafana(len(panels)+1, x, y, height))
			if x += p.width; x == 24 {
				x, y = 0, y+height
			}
		}
		if x != 0 {
			t.Errorf("%s: the last row of panels fills only %d of 24 columns", row.title, x)
		}
	}
	page, err := json.MarshalIndent(object{
		"uid": "risknet", "title": "risknet", "tags": []string{"risknet"}, "schemaVersion": 39, "editable": true, "refresh": "30s",
		"time": object{"from": "now-6h", "to": "now"}, "panels": panels,
		"templating": object{"list": []object{
			{"name": "datasource", "label": "Prometheus", "type": "datasource", "query": "prometheus"},
			{"name": "instance", "label": "Node", "type": "query", "datasource": object{"type": "prometheus", "uid": "${datasource}"},
				"query": object{"query": `label_values(risknet_ready, instance)`, "refId": "instance"}, "refresh": 2, "sort": 1,
				"multi": true, "includeAll": true, "allValue": ".*", "current": object{"text": []string{"All"}, "value": []string{"$__all"}}},
		}},
	}, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	docs.Check(t, "../monitoring/dashboard.json", string(page)+"\n")
}

// An alert or panel that refers to a nonexistent metric would silently show nothing.
func TestAlertsAndDashboardUseExistingMetrics(t *testing.T) {
	metrics := risknetMetrics(t)
	files, err := filepath.Glob("../monitoring/*")
	if err != nil || len(files) == 0 {
		t.Fatal("found no files in ../monitoring:", err)
	}
	isOfExport := func(file string) bool { return strings.HasPrefix(filepath.Base(file), "export") } // it has its own test
	for _, file := range slices.DeleteFunc(files, isOfExport) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`\brisknet_[a-z_]+`).FindAllString(string(text), -1) {
			if !slices.ContainsFunc(metrics, func(m metric) bool { return m.name == strings.TrimSuffix(name, "_bucket") }) {
				t.Errorf("%s refers to the unknown metric %s", file, name)
			}
		}
	}
}
