//go:build guides

package testnet

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/installed"
	"github.com/risknet/risknet/risk"
)

func TestAlertingRules(t *testing.T) {
	t.Parallel()
	installed.Require(t, "promtool")
	rules, err := os.ReadFile("../monitoring/alerts.yml")
	exportRules, exportErr := os.ReadFile("../monitoring/export.yml")
	if err != nil || exportErr != nil {
		t.Fatal(err, exportErr)
	}
	rules = append(rules, exportRules...)
	files, tests := []string{"../monitoring/alerts_test.yml", "../monitoring/alerts_days_test.yml", "../monitoring/export_test.yml"}, []byte{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		tests = append(tests, text...)
	}
	for _, name := range regexp.MustCompile(`alert: (\w+)`).FindAllSubmatch(rules, -1) {
		if !regexp.MustCompile(`\b` + string(name[1]) + `\b`).Match(tests) {
			t.Errorf("no test covers %s", name[1])
		}
	}
	out, err := exec.CommandContext(t.Context(), "promtool", append([]string{"test", "rules"}, files...)...).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// prometheus is a running Prometheus that scrapes a test network over mutual TLS.
type prometheus struct {
	*network
	url string
}

// startPrometheus starts Prometheus with the example configuration for operators. It changes only
// the node addresses and the intervals.
func (n *network) startPrometheus() *prometheus {
	n.t.Helper()
	dir := n.t.TempDir()
	n.must(os.Mkdir(filepath.Join(dir, "risknet"), 0o700))
	for from, to := range map[string]string{"../monitoring/alerts.yml": "alerts.yml", n.Plan.Dir + "/ca.pem": "risknet/ca.pem",
		n.client("hub", "n1").Profile().Certificate: "risknet/tls.pem", n.client("hub", "n1").Profile().Key: "risknet/tls.key"} {
		n.copyPath(from, filepath.Join(dir, to))
	}
	example, err := os.ReadFile("../monitoring/prometheus.yml")
	n.must(err)
	var targets []string
	for _, planned := range n.Plan.Nodes {
		targets = append(targets, planned.HTTP)
	}
	config := filepath.Join(dir, "prometheus.yml")
	n.must(os.WriteFile(config, []byte(strings.NewReplacer("n1.example:7003", strings.Join(targets, "\n          - "), "15s", "200ms").Replace(string(example))), 0o600))
	addresses, err := freeAddresses(dir, 1)
	n.must(err)
	cmd := exec.CommandContext(n.ctx, "prometheus", "--config.file="+config, "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+addresses[0], "--log.level=warn")
	cmd.Stdout, cmd.Stderr = n.t.Output(), n.t.Output()
	n.must(cmd.Start())
	n.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
	})
	return &prometheus{n, "http://" + addresses[0]}
}

// get calls the Prometheus HTTP API and decodes the data into dst.
func (p *prometheus) get(path string, dst any) error {
	httpResponse, err := http.Get(p.url + path)
	if err != nil {
		return err
	}
	defer httpResponse.Body.Close()
	var response struct {
		Error string
		Data  json.RawMessage
	}
	if err := json.NewDecoder(httpResponse.Body).Decode(&response); err != nil {
		return err
	}
	if response.Error != "" {
		return fmt.Errorf("%s", response.Error)
	}
	return json.Unmarshal(response.Data, dst)
}

// countSeries returns the number of series in the result of a query.
func (p *prometheus) countSeries(query string) (int, error) {
	var data struct{ Result []json.RawMessage }
	err := p.get("/api/v1/query?query="+url.QueryEscape(query), &data)
	return len(data.Result), err
}

// awaitSeries waits until the result of a query has this number of series.
func (p *prometheus) awaitSeries(query string, series int) {
	p.t.Helper()
	p.waitUntil(query, func() bool { got, err := p.countSeries(query); return err == nil && got == series })
}

// sendSampleChecks sends one check for each category that the dashboard distinguishes.
func (n *network) sendSampleChecks() {
	n.t.Helper()
	n.check("n1", "ip", "203.0.113.7", 0)
	n.check("n2", "ip", "198.51.100.1", 0)
	c := n.client("hub", "n1")
	unknownChannel := &client.Question{Payment: &apiv1.Payment{Channel: "a-word-that-nobody-knows", Currency: "CNY", Amount: 1}}
	n.must(unknownChannel.Set("ip", "198.51.100.1"))
	_, err := c.Check(n.ctx, unknownChannel)
	n.must(err)
	invalidCurrency := &client.Question{Payment: &apiv1.Payment{Currency: "yuan"}}
	n.must(invalidCurrency.Set("ip", "198.51.100.1"))
	if _, err := c.Check(n.ctx, invalidCurrency); err == nil {
		n.t.Error("an invalid currency was accepted")
	}
	planned, err := n.planned("n1")
	n.must(err)
	redisClient := redis.NewClient(&redis.Options{Addr: planned.Redis})
	defer redisClient.Close()
	n.must(redisClient.SIsMember(n.ctx, "risk:ip", "203.0.113.7").Err())
}

func TestDashboardQueriesHaveData(t *testing.T) {
	installed.Require(t, "prometheus", "promtool")
	n := start(t, 3, 3)
	p := n.startPrometheus()
	n.report("hub", "n1", risk.KindIP, "203.0.113.7") // of the other nodes, the hub sees only their health
	p.awaitSeries(`risknet_ready == 1`, 3)
	n.sendSampleChecks()
	p.awaitSeries(`risknet_check_errors_total{field="payment.currency"}`, 1)
	n.sendSampleChecks()
	killedNode := "n3"
	if n.awaitLeader() == killedNode {
		killedNode = "n2"
	}
	n.must(n.Kill(killedNode))
	p.awaitSeries(`up == 0`, 1)

	text, err := os.ReadFile("../monitoring/dashboard.json")
	n.must(err)
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	n.must(json.Unmarshal(text, &dashboard))
	queries := 0
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries++
			query := strings.NewReplacer("$instance", ".*", "$__rate_interval", "1m", "$__range", "1m").Replace(target.Expr)
			query = strings.TrimSuffix(query, " > 0") // a healthy network has no alarm
			// Retry, because an election may be in progress or the last scrape may be too old.
			p.waitUntil(panel.Title+": "+query, func() bool { series, err := p.countSeries(query); return err == nil && series > 0 })
		}
	}
	if queries < 30 {
		t.Errorf("got %d dashboard queries, want at least 30", queries)
	}
	p.wantValidAlerts()

	promtool := exec.CommandContext(n.ctx, "promtool", "check", "metrics") // names, units, types and help
	promtool.Stdin = strings.NewReader(n.metrics("n1"))
	if out, err := promtool.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}

// metrics returns the metrics that a node serves to its own institution.
func (n *network) metrics(name string) string {
	n.t.Helper()
	planned, err := n.planned(name)
	n.must(err)
	profile := n.client(n.institution(name), name).Profile()
	pair, err := tls.LoadX509KeyPair(profile.Certificate, profile.Key)
	n.must(err)
	ca, err := os.ReadFile(profile.CA)
	n.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{TLSClientConfig: &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots}}
	defer transport.CloseIdleConnections()
	httpResponse, err := (&http.Client{Transport: transport}).Get("https://" + planned.HTTP + "/metrics")
	n.must(err)
	defer httpResponse.Body.Close()
	text, err := io.ReadAll(httpResponse.Body)
	n.must(err)
	return string(text)
}

// A node trusts its data only if a separate directory, the anchor, confirms that the data is
// current. The test deletes the anchor. The node then answers no checks until it has been rebuilt
// from the other nodes. Afterwards, its metrics show the reason for the outage.
func TestMetricsShowWhyNodeWasRebuilt(t *testing.T) {
	n := start(t, 3, 3)
	planned, err := n.planned("n3")
	n.must(err)
	n.must(n.Kill("n3"))
	n.must(os.RemoveAll(filepath.Join(planned.Dir, "anchor")))
	n.startAndAwaitReady("n3")
	for name, wantValue := range map[string]int{"n1": 0, "n3": 1} {
		for _, alarm := range []string{"data_in_doubt", "new_life"} { // new_life: the node was rebuilt
			if line := fmt.Sprintf("risknet_alarm{alarm=%q} %d\n", alarm, wantValue); !strings.Contains(n.metrics(name), line) {
				t.Errorf("the metrics of %s lack %s", name, line)
			}
		}
	}
}

// wantValidAlerts fails if an alerting rule has an error, or if an alert fires that the test did
// not cause.
func (p *prometheus) wantValidAlerts() {
	p.t.Helper()
	var data struct {
		Groups []struct {
			Rules []struct{ Name, Health, LastError, State string }
		}
	}
	// The hub of a test network makes no backups. Its alert pauses whenever a scrape times out.
	want := []string{"RisknetNoBackup", "RisknetNodeDown", "RisknetUnreadableFields"}
	var firing []string
	p.waitUntil("all alerts are computed", func() bool {
		p.must(p.get("/api/v1/rules", &data))
		firing = nil
		for _, group := range data.Groups {
			for _, rule := range group.Rules {
				if rule.Health == "unknown" {
					return false
				}
				if rule.Health != "ok" {
					p.t.Fatalf("%s: %s", rule.Name, rule.LastError)
				}
				if rule.State != "inactive" {
					firing = append(firing, rule.Name)
				}
			}
		}
		return !slices.ContainsFunc(want, func(name string) bool { return !slices.Contains(firing, name) })
	})
	slices.Sort(firing)
	if !slices.Equal(firing, want) {
		p.t.Errorf("got firing alerts %v, want %v", firing, want)
	}
}

// Each alarm in the manual must have an alerting rule.
func TestDocumentedAlarmsHaveAlertRules(t *testing.T) {
	guide, err := os.ReadFile("../docs/reference/alarms.md")
	if err != nil {
		t.Fatal(err)
	}
	rules, err := os.ReadFile("../monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(guide), "\n## Node alarms\n")
	table, _, _ = strings.Cut(table, "|\n\n") // the end of the first table
	var logTexts []string
	for _, log := range regexp.MustCompile(`(?m)^ +log: "?(.*?)"?$`).FindAllStringSubmatch(string(rules), -1) {
		logTexts = append(logTexts, strings.Split(log[1], "; ")...)
	}
	rows := 0
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) < 4 || !strings.Contains(cells[1], "`") {
			continue
		}
		rows++
		if !slices.ContainsFunc(logTexts, func(log string) bool { return strings.Contains(cells[1], strings.TrimSpace(log)) }) {
			t.Errorf("no alert in monitoring/alerts.yml has a log annotation that matches this row: %s", cells[1])
		}
	}
	if rows < 30 {
		t.Errorf("got %d rows in the table of alarms, want at least 30", rows)
	}
}
