package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// FullNodeRecording holds what a test needs to know about the saved data of a node that has run out of room.
type FullNodeRecording struct {
	// Now is the time at which the node had stopped, in Unix milliseconds.
	Now int64 `json:"now_ms"`
}

// fullNodeSettings give the counters too little memory for fullNodePayers, and the decisions their smallest quota.
const fullNodeSettings = `dynamics: {bytes: 32768, payments: 8192, habits: 256}
decisions: {bytes: 67108864}
journal: {bytes: 1048576}
`

const fullNodeRules = `name: full fixture
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: daily-limit
    phase: [pre, in]
    when: payer.paid_amount_today + payment.amount > 100000 || payer.amount_30d + payment.amount > 900000
    advice: deny
    brake: off
    reason: {en: Above the limit., zh: 超过限额。}
    mode: on
`

const (
	// fullNodePayers each pay fullNodeAmount once, so a second payment exceeds the daily limit.
	fullNodePayers = 1000
	fullNodeAmount = 90000
	// outcomesPerPayment makes the outcomes outgrow their own share of decisions.bytes, which is 8 MiB.
	// They then borrow space from the allow decisions.
	outcomesPerPayment = 25
)

func fullNodePayer(i int) string { return fmt.Sprintf("full-%d@fixture.example", i) }

func fullNodePayment(i int) string { return fmt.Sprintf("F-%d", i) }

// freezeFullNode saves the data of a node whose counters have dropped payments, and whose outcomes exceed
// their quota. It needs a network of its own, because every answer of such a node has a warning.
func freezeFullNode(ctx context.Context, program, outDir string) (err error) {
	dir, err := os.MkdirTemp("", "frozen")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s := &fixtureBuilder{ctx: ctx, program: program, dir: dir}
	s.run("", "", "testnet", "up", "--dir", s.networkPath(), "--nodes", "1")
	if s.err != nil {
		return s.err
	}
	defer func() { err = errors.Join(err, s.stopNetwork()) }()
	s.limitNode()
	s.run("hub", "", "rules", "publish", "--here", "--no-trial", "--yes", s.writeFile("own.yaml", fullNodeRules))
	s.overfillCounters()
	s.overfillOutcomes()
	s.run("", "", "testnet", "stop", "--dir", s.networkPath(), "--node", "n1")
	recording := FullNodeRecording{Now: time.Now().UnixMilli()}
	s.pack(filepath.Join(outDir, fullNetworkFile), "ca.pem", "ca.key", "profiles", "nodes/n1/*.*")
	s.packNode(filepath.Join(outDir, fullNodeDataFile))
	if s.err != nil {
		return s.err
	}
	return writeJSON(filepath.Join(outDir, fullNodeFile), recording)
}

func (s *fixtureBuilder) limitNode() {
	changes := map[string]any{}
	s.err = errors.Join(s.err, yaml.Unmarshal([]byte(fullNodeSettings), &changes))
	configPath := s.networkPath("nodes", "n1", "node.yaml")
	s.editYAML(configPath, configPath, func(fields map[string]any) { maps.Copy(fields, changes) })
	s.run("", "", "testnet", "restart", "--dir", s.networkPath())
}

// overfillCounters checks the payments in several files, because the counters drop payments by their time.
func (s *fixtureBuilder) overfillCounters() {
	const rowsPerFile = 100
	for first := 0; first < fullNodePayers; first += rowsPerFile {
		table := "transaction_id,payer.email,amount,currency\n"
		for i := first; i < first+rowsPerFile; i++ {
			table += fmt.Sprintf("%s,%s,%d,HKD\n", fullNodePayment(i), fullNodePayer(i), fullNodeAmount)
		}
		s.run("hub", "", "check", "--file", s.writeFile("payments.csv", table))
	}
}

// overfillOutcomes approves each payment many times with a long note, which takes little space in an archive.
func (s *fixtureBuilder) overfillOutcomes() {
	var table strings.Builder
	table.WriteString("transaction_id,result,time,note\n")
	start, note := time.Now().UTC(), strings.Repeat("x", 250)
	for i := range fullNodePayers {
		for n := range outcomesPerPayment {
			at := start.Add(time.Duration(n) * time.Millisecond).Format(time.RFC3339Nano)
			fmt.Fprintf(&table, "%s,approved,%s,%s%d\n", fullNodePayment(i), at, note, n)
		}
	}
	s.run("hub", "", "decision", "outcome", "--file", s.writeFile("outcomes.csv", table.String()))
}
