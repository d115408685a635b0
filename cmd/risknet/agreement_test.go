//go:build guides

package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/cmd/risknet/internal/root"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

const defaultAgreementHours = 36

var (
	agreementSeed  = flag.Uint64("agreement-seed", 1, "seed of the history that real nodes and replay must agree on")
	agreementHours = flag.Int("agreement-hours", defaultAgreementHours, "number of hourly runs in that history")
)

// Fifteen institutions check payments, record frauds and run `decision report` every hour. The test is not
// parallel, because it moves the clock of the process.
func TestNodesAndReplayGiveTheSameAdvice(t *testing.T) {
	n := startReportingNetwork(t)
	start := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 11)
	payments := generateLabeledPayments(*agreementSeed, start, *agreementHours)
	replayed := n.replay(payments)

	type event struct {
		at  time.Time
		run func()
	}
	var events []event
	for _, p := range payments {
		events = append(events, event{p.at, func() {
			if got := n.check(p); got != replayed[p.id] {
				t.Errorf("%s (%s), institution %d, after %s: the node advises %s, and replay %s",
					p.id, p.story, p.institution, p.at.Sub(start), got, replayed[p.id])
			}
		}})
		if !p.confirmedAt.IsZero() {
			events = append(events, event{p.confirmedAt, func() {
				n.runAs(p.institution, "decision", "outcome", "confirmed_fraud", "--transaction", p.id)
			}})
		}
	}
	for hour := range *agreementHours {
		events = append(events, event{start.Add(time.Duration(hour) * time.Hour), n.reportEverywhere})
	}
	slices.SortStableFunc(events, func(a, b event) int { return a.at.Compare(b.at) })
	for _, e := range events {
		n.advanceClocks(e.at)
		e.run()
	}
	if *agreementHours == defaultAgreementHours { // in a longer history, reports expire
		verifyStoriesPlayedOut(t, payments, replayed)
	}
	t.Logf("compared %d payments; the ledger has %d entries", len(payments), n.awaitLedger())
}

func verifyStoriesPlayedOut(t *testing.T, payments []labeledPayment, adviceByID map[string]string) {
	t.Helper()
	for _, story := range payeeStories {
		strictest, last := map[string]risk.Advice{}, map[string]risk.Advice{}
		for _, p := range payments {
			if advice, _ := risk.ParseAdvice(adviceByID[p.id]); p.story == story.name {
				payee := p.merchant + p.account
				strictest[payee], last[payee] = max(strictest[payee], advice), advice
			}
		}
		for payee, advice := range strictest {
			if got := fmt.Sprint(advice, " ", last[payee]); story.want != "" && got != story.want {
				t.Errorf("%s: the strictest and the last advice for %s are %q, want %q", story.name, payee, got, story.want)
			}
		}
	}
}

// reportingNetwork has a node for the hub, and one for each institution of the history.
type reportingNetwork struct {
	*testnet.Local
	t    *testing.T
	rows [agreementInstitutions][]string // each institution's payments so far
}

func startReportingNetwork(t *testing.T) *reportingNetwork {
	t.Helper()
	// Commands set memory limits that are too low for a process with nodes.
	t.Setenv("GOMEMLIMIT", "off")
	options := testnet.Options{
		Dir: quicktests.Dir(t), Nodes: 1 + agreementInstitutions, Voters: 1, Rules: industry.Source, Now: time.Now(),
		Tune: func(c *config.Config) {
			c.Stale.MaxAge = 7 * 24 * time.Hour // a clock jump ages the data
			c.Stale.AskEvery = 2 * time.Second
		},
		Environment: func(string) node.Environment { return node.Environment{Now: wallclock.Now} },
	}
	local, err := testnet.NewLocal(await.Context(t), options, slog.New(slog.DiscardHandler))
	n := &reportingNetwork{Local: local, t: t}
	t.Cleanup(func() { n.must(wallclock.Follow(options.Dir)) }) // that directory has no offset
	if local != nil {
		t.Cleanup(func() { n.must(local.Stop()) })
	}
	n.must(err)
	return n
}

func (n *reportingNetwork) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// run runs a command in this process, because starting thousands of processes would take minutes.
func (n *reportingNetwork) run(args ...string) []byte {
	n.t.Helper()
	var stdout, stderr bytes.Buffer
	command := root.NewCommand()
	command.SetArgs(args)
	command.SetOut(&stdout)
	command.SetErr(&stderr)
	if err := command.ExecuteContext(n.t.Context()); err != nil {
		n.t.Fatalf("%q: %v\n%s%s", args, err, &stdout, &stderr)
	}
	return stdout.Bytes()
}

func (n *reportingNetwork) runAs(institution int, args ...string) []byte {
	n.t.Helper()
	return n.run(append(args, "--profile", n.Plan.Profiles[fmt.Sprint("member-", institution+1)])...)
}

func (n *reportingNetwork) writeTable(name, columns string, rows ...string) string {
	path := filepath.Join(n.Plan.Dir, name)
	n.must(os.WriteFile(path, []byte(columns+"\n"+strings.Join(rows, "\n")+"\n"), 0o600))
	return path
}

// replay returns the advice of `risknet replay` by transaction id.
func (n *reportingNetwork) replay(payments []labeledPayment) map[string]string {
	var rows []string
	for _, p := range payments {
		label := "0,"
		if !p.confirmedAt.IsZero() {
			label = "1," + p.confirmedAt.Format(time.RFC3339)
		}
		rows = append(rows, fmt.Sprintf("%s,%d,%s", p.row(), p.institution, label))
	}
	answers := filepath.Join(n.Plan.Dir, "answers.csv")
	n.run("replay", n.writeTable("history.csv", labeledColumns+",institution,fraud,reported", rows...), "--answers", answers)
	text, err := os.ReadFile(answers)
	n.must(err)
	table, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	n.must(err)
	id, advice := slices.Index(table[0], "transaction_id"), slices.Index(table[0], "advice")
	adviceByID := map[string]string{}
	for _, row := range table[1:] {
		adviceByID[row[id]] = row[advice]
	}
	return adviceByID
}

func (n *reportingNetwork) advanceClocks(to time.Time) {
	profiles := filepath.Dir(n.Plan.Profiles["hub"])
	jump := max(0, wallclock.Until(to))
	n.must(wallclock.Advance(profiles, jump))
	n.must(wallclock.Follow(profiles))
	if jump > 24*time.Hour {
		n.awaitFreshData()
	}
}

func (n *reportingNetwork) awaitFreshData() {
	for _, planned := range n.Plan.Nodes {
		await.Condition(n.t, planned.Name+" has fresh data", func() bool {
			return n.Node(planned.Name).Status().AgeMs <= time.Hour.Milliseconds()
		})
	}
}

func (n *reportingNetwork) check(p labeledPayment) string {
	n.rows[p.institution] = append(n.rows[p.institution], p.row())
	output := n.runAs(p.institution, "check", "--file", n.writeTable("payment.csv", labeledColumns, p.row()), "-o", "ndjson")
	var decision struct{ Advice string }
	n.must(json.Unmarshal(output, &decision))
	return decision.Advice
}

// reportEverywhere runs the hourly job of each institution. It repeats each run that has sent a command.
func (n *reportingNetwork) reportEverywhere() {
	for institution, rows := range n.rows {
		file := n.writeTable(fmt.Sprint("payments-", institution, ".csv"), labeledColumns, rows...)
		addsEntries := func() bool {
			before := n.awaitLedger()
			n.runAs(institution, "decision", "report", "--file", file, "--subject", "payee.merchant", "--subject", "payee.account", "--yes")
			return n.awaitLedger() > before
		}
		if !addsEntries() {
			continue
		}
		if addsEntries() {
			n.t.Errorf("institution %d at %s: a second run has added to the ledger", institution, wallclock.Now())
		}
	}
}

// awaitLedger waits until all nodes have the leader's ledger, and returns its size.
func (n *reportingNetwork) awaitLedger() uint64 {
	size := n.Node("n1").Head().Size
	for _, planned := range n.Plan.Nodes {
		await.Condition(n.t, planned.Name+" has the whole ledger", func() bool { return n.Node(planned.Name).Head().Size >= size })
	}
	return size
}
