//go:build warehouse

package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet-export/internal/export"
	"github.com/risknet/risknet/cmd/risknet-export/internal/folder"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

func TestManualsQueriesGiveTheFiguresOfASeparateCount(t *testing.T) {
	python := tool(t, "python/bin/python")
	n := startNetwork(t)
	exporter := start(t, n.command("risknet-export", "--dir", "warehouse", "--every", "1s"))
	payments := n.pay(0, *checks/2)
	await.Condition(t, "a file with rows", func() bool { return len(n.files("warehouse/decisions/*/*")) > 1 })
	exporter.end(syscall.SIGKILL)
	n.require(os.RemoveAll(filepath.Join(n.dir, "warehouse/_export/folder.json"))) // so that rows come twice
	payments = append(payments, n.pay(*checks/2, *checks)...)
	n.exportUntilNow(exitDone, "--dir", "warehouse")

	n.writeFile("tokens.csv", n.risknet("decision", "tokens", "merchants.txt", "--kind", "merchant"))
	chargebacks := "transaction_id\n"
	for _, p := range payments {
		if isChargedBack(p) {
			chargebacks += p.id + "\n"
		}
	}
	n.writeFile("chargebacks.csv", chargebacks)
	queries := exampleQueries(decisionTime(payments[0].answers[0]))
	want := countSeparately(payments)
	for _, engine := range []string{"clickhouse", "duckdb"} {
		statements := slices.Concat(exampleSQL(engine, "views"), queries, []string{"SELECT count(*), sum(CAST(facts['score'] AS INT)) FROM payments"})
		results := n.query(python, engine, statements)
		for j, got := range results[len(results)-len(want):] {
			if !slices.Equal(got, want[j]) || len(got) == 0 {
				t.Errorf("%s, query %d:\ngot  %q\nwant %q", engine, j+1, got, want[j])
			}
		}
	}
}

func TestFilesOfV050AndOfTodayAreOneTable(t *testing.T) {
	python := tool(t, "python/bin/python")
	n := &network{t: t, dir: t.TempDir()}
	decision := func(id string, amount int64) []rows.Decision {
		return []rows.Decision{{ID: id, Time: time.Now(), Amount: amount, Rules: []string{"own/high"}}}
	}
	target := must(folder.Open(filepath.Join(n.dir, "warehouse"), filepath.Join(n.dir, "scratch")))
	n.require(target.Write(t.Context(), rows.Batch{Decisions: decision("new", 20)}))
	n.require(target.Commit(t.Context()))
	n.require(parquet.WriteFile(filepath.Join(n.files("warehouse/decisions/*")[0], "old.parquet"), decision("old", 3),
		parquet.Compression(&parquet.Zstd), parquet.DataPageVersion(1), parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain)))
	n.writeFile("tokens.csv", "token\n")
	n.writeFile("chargebacks.csv", "transaction_id\n")
	results := n.query(python, "duckdb", append(exampleSQL("duckdb"), "SELECT count(*), sum(amount) FROM decisions JOIN matches USING (id)"))
	if got := results[len(results)-1]; !slices.Equal(got, []string{"2 23"}) {
		t.Errorf("got %q, want both rows", got)
	}
}

func (n *network) files(pattern string) []string {
	return must(filepath.Glob(filepath.Join(n.dir, pattern)))
}

func isChargedBack(p *payment) bool { return p.amount%17 == 0 }

var sqlComment = regexp.MustCompile(`(?m)^--.*\n`)

// exampleSQL returns the statements of the named files in examples/warehouse.
func exampleSQL(names ...string) (statements []string) {
	for _, name := range names {
		text := string(must(os.ReadFile("../../examples/warehouse/" + name + ".sql")))
		for statement := range strings.SplitSeq(sqlComment.ReplaceAllString(text, ""), ";\n") {
			if statement = strings.TrimSpace(statement); statement != "" {
				statements = append(statements, statement)
			}
		}
	}
	return statements
}

// exampleQueries returns the statements of queries.sql, for the two months from a time on.
func exampleQueries(millis int64) (queries []string) {
	month := time.UnixMilli(millis).UTC()
	dates := strings.NewReplacer("2026-12-01", month.Format("2006-01")+"-01", "2027-01-01", month.AddDate(0, 2, 0).Format(time.DateOnly))
	for _, query := range exampleSQL("queries") {
		queries = append(queries, dates.Replace(query))
	}
	return queries
}

var timeCell = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d`)

// query returns the rows of each statement. Times are cut to the hour, because the engines write them differently.
func (n *network) query(python, engine string, statements []string) (results [][]string) {
	var stderr bytes.Buffer
	cmd := exec.Command(python, must(filepath.Abs("testdata/query.py")), engine)
	cmd.Dir, cmd.Stdin, cmd.Stderr = n.dir, bytes.NewReader(must(json.Marshal(statements))), &stderr
	out, err := cmd.Output()
	if err != nil {
		n.t.Fatalf("%s: %v\n%s", engine, err, &stderr)
	}
	var tables []string
	n.require(json.Unmarshal(out, &tables))
	for _, table := range tables {
		var lines []string
		for _, cells := range must(csv.NewReader(strings.NewReader(table)).ReadAll()) {
			for i, cell := range cells {
				if cells[i] = strings.TrimSuffix(cell, ".0"); timeCell.MatchString(cell) {
					cells[i] = timeCell.FindString(cell)
				}
			}
			isNull := func(cell string) bool { return cell == "" || cell == `\N` }
			lines = append(lines, strings.Join(slices.DeleteFunc(cells, isNull), " "))
		}
		results = append(results, lines)
	}
	return results
}

// countSeparately computes the results of the five queries from the answers that the test got, and then the number
// of payments and the sum of their scores.
func countSeparately(payments []*payment) [][]string {
	hourOf := func(millis int64) string { return time.UnixMilli(millis).UTC().Format("2006-01-02 15") }
	month, rules, frauds, hours := sums{}, sums{}, sums{}, sums{}
	var story, twice []string
	scores := 0
	for _, p := range payments {
		last := p.answers[len(p.answers)-1]
		if p.id == "T-1" {
			story = append(story, hourOf(decisionTime(last))+" n2 "+last.Advice)
			for i, result := range p.results {
				story = append(story, hourOf(decisionTime(last)+int64(i)+1)+" n2 "+result)
			}
		}
		if p.merchant == merchantOf(0) {
			month.add(last.Advice+" CNY", p.amount)
		}
		for _, rule := range p.rules() {
			result := p.results[len(p.results)-1]
			hasFinding := result != "approved" || isChargedBack(p)
			rules.add(rule, oneIf(hasFinding))
			frauds.add(rule, oneIf(hasFinding && result != "confirmed_good"))
		}
		stops := func(a *apiv1.CheckResponse) bool { return a.Advice != "allow" && a.Advice != "observe" }
		hours.add(hourOf(decisionTime(p.answers[0])), oneIf(slices.ContainsFunc(p.answers, stops)))
		if len(p.answers) == 2 {
			twice = append(twice, p.id+" 2 2")
		}
		scores += p.score
	}
	slices.Sort(twice)
	precision := rules.lines()
	for i, rule := range slices.Sorted(maps.Keys(rules)) {
		findings, fraudulent := rules[rule][1], frauds[rule][1]
		precision[i] += fmt.Sprint(" ", fraudulent)
		if findings >= 20 {
			precision[i] += fmt.Sprint(" ", math.Round(1000*float64(fraudulent)/float64(findings))/1000)
		}
	}
	return [][]string{story, month.lines(), precision, hours.lines(), twice, {fmt.Sprint(len(payments), scores)}}
}

func (p *payment) rules() (rules []string) {
	for _, answer := range p.answers {
		rules = append(rules, answer.Shadow...)
		for _, reason := range answer.Reasons {
			if reason.Rule != "" {
				rules = append(rules, reason.Rule)
			}
		}
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// sums has a count and a sum for each key.
type sums map[string][2]int64

func (s sums) add(key string, value int64) { s[key] = [2]int64{s[key][0] + 1, s[key][1] + value} }

func (s sums) lines() (lines []string) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		lines = append(lines, fmt.Sprint(key, " ", s[key][0], s[key][1]))
	}
	return lines
}

func oneIf(condition bool) int64 {
	if condition {
		return 1
	}
	return 0
}

// cpuTime returns the processor time of the institution's nodes.
func (n *network) cpuTime() (total time.Duration) {
	for _, node := range n.nodes {
		fields := strings.Fields(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", node.PID)))))
		total += time.Duration(must(strconv.Atoi(fields[13]))+must(strconv.Atoi(fields[14]))) * 10 * time.Millisecond
	}
	return total
}

// The log has the figures of docs/integrate/warehouse.md. Only the size does not depend on the machine.
func TestCostOfTheExport(t *testing.T) {
	n := startNetwork(t)
	n.withoutOutcomes, n.merchants = true, 1e9 // tokens that never repeat take the most space
	before := n.cpuTime()
	n.pay(0, *checks)
	checking := n.cpuTime() - before
	n.exportUntilNow(exitDone, "--dir", "first") // the nodes finish their work on the checks meanwhile
	t.Setenv("GOMAXPROCS", "1")
	before = n.cpuTime()
	exporter, _ := n.exportUntilNow(exitDone, "--dir", "warehouse")
	feeding := n.cpuTime() - before
	var size int64
	for _, path := range n.files("warehouse/decisions/*/*") {
		size += must(os.Stat(path)).Size()
	}
	count := int64(*checks)
	t.Logf("a check takes the nodes %s, and feeding it %s; the exporter takes %s and %d bytes for a decision, and %d MiB",
		checking/time.Duration(count), feeding/time.Duration(count), (exporter.UserTime()+exporter.SystemTime())/time.Duration(count),
		size/count, exporter.SysUsage().(*syscall.Rusage).Maxrss>>10)
	if size/count > 200 {
		t.Errorf("a decision takes %d bytes, want at most 200", size/count)
	}
}

func TestStoppedExporterGetsAGapAndAnAlertFires(t *testing.T) {
	installed.Require(t, "prometheus")
	n := startNetwork(t, "RISKNET_NODE_DECISIONS_BYTES=67108864", "RISKNET_NODE_JOURNAL_BYTES=0", "RISKNET_NODE_DYNAMICS_SUBJECTS=0")
	n.withoutOutcomes, n.nodes[1] = true, n.nodes[0]
	n.pay(0, batchSize)
	n.exportUntilNow(exitDone, "--dir", "warehouse")
	firstUnread := decisionTime(n.pay(batchSize, 2*batchSize)[0].answers[0])
	for first := 2 * batchSize; len(n.files("net/nodes/n2/data/decisions/allowed/0000000001.records")) > 0; first += batchSize {
		n.pay(first, first+batchSize)
	}
	removedAt := time.Now().UnixMilli()

	metrics, web := freeAddress(), freeAddress()
	start(t, n.command("risknet-export", "--dir", "warehouse", "--metrics", metrics, "--every", "1s"))
	n.writeFile("prometheus.yml", fmt.Sprintf("global: {scrape_interval: 1s, evaluation_interval: 1s}\nrule_files: [%q]\n"+
		"scrape_configs: [{job_name: risknet-export, static_configs: [{targets: [%q]}]}]\n", must(filepath.Abs("../../monitoring/export.yml")), metrics))
	prometheus := exec.Command("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--web.listen-address="+web)
	prometheus.Dir = n.dir
	start(t, prometheus)
	await.Condition(t, "the alert", func() bool {
		response, err := http.Get("http://" + web + "/api/v1/query?query=ALERTS{alertstate='firing',cause='deleted',node='n2'}")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		return bytes.Contains(must(io.ReadAll(response.Body)), []byte("RisknetExportGap"))
	})
	var gaps []export.Gap
	await.Condition(t, "the saved gap", func() bool {
		gaps = must(export.OpenPositions(filepath.Join(n.dir, "warehouse/_export/folder.json"))).All()["n2"].Gaps
		return len(gaps) > 0
	})
	if from, to := gaps[0].From.UnixMilli(), gaps[0].To.UnixMilli(); from > firstUnread || to <= firstUnread || to > removedAt {
		t.Errorf("got the gaps %+v, but the first unread check was at %s", gaps, time.UnixMilli(firstUnread).UTC())
	}
}
