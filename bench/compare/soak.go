package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk/outcome"
)

// The soak sends three times --million whole payments through a member's two nodes, which take turns. The member
// also runs its hourly report, loses a node once, and has too little space to keep every decision.

const (
	soakTurns      = 12
	soakMember     = "member-1"
	soakReportRows = 100_000
	soakFrauds     = 100
)

// soakSettings give each node 1 GiB for its records, which is less than half of what the default soak writes.
var soakSettings = []string{"RISKNET_NODE_DECISIONS_BYTES=805306368", "RISKNET_NODE_JOURNAL_BYTES=268435456"}

func soakSuite(o options) suite {
	n := &network{size: 3, institutions: "hub,member-1,member-1", environment: soakSettings}
	rows := []row{
		{name: "soak-anon", unit: "MiB"}, {name: "soak-disk", unit: "MiB"}, {name: "soak-cpu", unit: "µs"},
		{name: "soak-restart", unit: "s"}, {name: "soak-restart-files", unit: "MiB"},
	}
	return suite{network: n, trials: []trial{{rows: rows, maxRuns: 1, measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
		s := &soak{network: n, values: valuesByRow{}}
		return nil, s.values, s.run(ctx, o.importListingCount)
	}}}}
}

type soak struct {
	*network
	member *client.Client
	values valuesByRow

	mu     sync.Mutex
	export []string // the rows of the member's file of payments, since the last report
}

func (s *soak) run(ctx context.Context, customers int) error {
	profile, err := client.LoadProfile(s.path("profiles", soakMember+".yaml"))
	if err != nil {
		return err
	}
	if s.member, err = client.Dial(profile, ""); err != nil {
		return err
	}
	defer s.member.Close()
	if err := errors.Join(s.activateRealisticRules(ctx), s.list(ctx, pairedListings), s.together(ctx)); err != nil {
		return err
	}
	s.customers = customers
	peakMemory := s.peak(ctx)
	defer func() { s.values["soak-anon"] = peakMemory() }()
	defer s.watchDisk(ctx)()
	for turn := 1; turn <= soakTurns && err == nil; turn++ {
		err = s.pay(ctx, s.nodes[1+turn%2], 3*customers/soakTurns, turn == 1)
		if err == nil && turn%4 == 0 {
			err = s.report(ctx)
		}
		if err == nil && turn == soakTurns/2 {
			err = s.restart(ctx, s.nodes[1].Name)
		}
	}
	if err != nil {
		return err
	}
	return s.requireDeletion(ctx)
}

// pay adds the CPU time of all nodes to the row soak-cpu.
func (s *soak) pay(ctx context.Context, node plannedNode, payments int, storesIdentityChecks bool) error {
	side := &pairedSide{network: *s.network}
	defer side.disconnect()
	err := side.connect(s.member.TLSConfig(), node)
	if err == nil && storesIdentityChecks {
		err = side.storeIdentityChecks(ctx)
	}
	before, cpuErr := s.memberCPU()
	if err = errors.Join(err, cpuErr); err != nil {
		return err
	}
	load := batchedPayments
	load.open = func(ctx context.Context, side *pairedSide, caller int) (sendChecks, error) {
		send, err := openBatchedGRPC(ctx, side, caller)
		return func(batch []*apiv1.CheckRequest) ([]pairedAnswer, error) {
			s.addToExport(batch)
			return send(batch)
		}, err
	}
	if _, err := side.sendPayments(ctx, load, payments); err != nil {
		return err
	}
	after, err := s.memberCPU()
	s.values["soak-cpu"] += (after - before) * 1e6 / float64(payments*soakTurns)
	return err
}

func (s *soak) memberCPU() (float64, error) {
	first, firstErr := cpuOf(s.nodes[1].PID)
	second, secondErr := cpuOf(s.nodes[2].PID)
	return first + second, errors.Join(firstErr, secondErr)
}

// addToExport keeps the newest payments, whose decisions are still stored.
func (s *soak) addToExport(batch []*apiv1.CheckRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, check := range batch {
		if check.Payment.Phase == "in" {
			s.export = append(s.export, check.Payment.TransactionId+","+check.Subjects[0].Value+","+check.Subjects[merchantPosition].Value)
		}
	}
	s.export = s.export[max(0, len(s.export)-soakReportRows):]
}

// report confirms some frauds, and runs the command that a member runs every hour.
func (s *soak) report(ctx context.Context) error {
	var frauds []*apiv1.PaymentOutcome
	for _, line := range s.export[:min(soakFrauds, len(s.export))] {
		id, _, _ := strings.Cut(line, ",")
		frauds = append(frauds, &apiv1.PaymentOutcome{TransactionId: id, Result: outcome.ConfirmedFraud.String()})
	}
	results, err := s.member.ReportOutcomes(ctx, frauds)
	for _, result := range results {
		if result.Error != "" {
			return fmt.Errorf("a fraud was not recorded: %s", result.Error)
		}
	}
	file := s.path("payments.csv")
	text := "transaction_id,payer.account,payee.merchant\n" + strings.Join(s.export, "\n") + "\n"
	if err = errors.Join(err, os.WriteFile(file, []byte(text), 0o600)); err != nil {
		return err
	}
	return run(ctx, s.program.path, "--profile", s.path("profiles", soakMember+".yaml"),
		"decision", "report", "--file", file, "--subject", "payee.merchant", "--yes")
}

// restart kills a node, and measures the time until it has loaded its counters.
func (s *soak) restart(ctx context.Context, node string) (err error) {
	if err := s.testnet(ctx, "kill", "--node", node); err != nil {
		return err
	}
	if s.values["soak-restart-files"], err = diskUseOf(ctx, s.path("nodes", node, "data", "velocity")); err != nil {
		return err
	}
	start := time.Now()
	if err := s.testnet(ctx, "restart", "--node", node); err != nil {
		return err
	}
	s.values["soak-restart"] = time.Since(start).Seconds()
	return errors.Join(s.load(), s.together(ctx), s.awaitSibling(ctx, s.nodes[2]))
}

// awaitSibling waits until a node has reconnected to its sibling. Until then, it asks for each outcome again.
func (s *soak) awaitSibling(ctx context.Context, node plannedNode) error {
	conn, err := client.DialNode(node.API, s.member.TLSConfig())
	if err != nil {
		return err
	}
	defer conn.Close()
	for pause(ctx, 100*time.Millisecond) {
		page, err := apiv1.NewDecisionsClient(conn).ListDecisions(ctx, &apiv1.ListDecisionsRequest{TransactionId: "unknown-payment"})
		if err != nil || len(page.Unreachable) == 0 {
			return err
		}
	}
	return ctx.Err()
}

// watchDisk stores the largest size of a node's directory when it is stopped.
func (s *soak) watchDisk(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	nodes, highest := s.nodes, 0.0
	var watch sync.WaitGroup
	watch.Go(func() {
		for pause(ctx, time.Second) {
			for _, node := range nodes {
				size, _ := diskUseOf(ctx, s.path("nodes", node.Name)) // du fails if a file is deleted meanwhile
				highest = max(highest, size)
			}
		}
	})
	return func() {
		cancel()
		watch.Wait()
		s.values["soak-disk"] = highest
	}
}

func (s *soak) requireDeletion(ctx context.Context) error {
	for _, node := range s.nodes[1:] {
		if _, err := os.Stat(s.path("nodes", node.Name, "data", "decisions", "allowed", "0000000001.records")); err == nil {
			return fmt.Errorf("%s has deleted no decision; raise --million", node.Name)
		}
	}
	return ctx.Err()
}
