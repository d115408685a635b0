// Command growth measures how much CPU each non-voting server costs the Raft leader. It runs real
// Raft over mutual TLS with the log on disk. There are three voters and a growing number of
// non-voters. They ask each other the periodic questions of real nodes over gRPC; see questions.go.
//
//	go run ./bench/growth
//
// The leader runs in its own process, so that its CPU time can be measured separately. All other
// servers share a second process. Every server discards the commands instead of applying them,
// because the cost of applying does not depend on the number of servers.
//
// All servers share this machine. If it is too small for them, failed_questions is not zero, and the
// row understates the cost. TMPDIR=/dev/shm keeps the logs in memory, which leaves more CPU time.
//
// Each line of the output is one measurement as JSON. The plot shows the leader's CPU use against
// the number of non-voters.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/consensus"
)

// leaderSubcommand is the first argument of the leader process.
const leaderSubcommand = "lead"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	err := run(ctx, os.Args[1:], os.Stdin, os.Stdout)
	if err != nil {
		fmt.Fprintln(os.Stderr, "growth:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	if len(args) == 2 && args[0] == leaderSubcommand {
		return runLeader(ctx, args[1], in, out)
	}
	flags := flag.NewFlagSet("growth", flag.ContinueOnError)
	counts := flags.String("non-voters", "0,22,47,97,167", "comma-separated numbers of non-voting servers to test, in ascending order")
	duration := flags.Duration("duration", 20*time.Second, "duration of each measurement")
	plotDir := flags.String("out", "", "directory for growth.svg; if empty, no plot is written")
	if err := flags.Parse(args); err != nil {
		return err
	}
	var nonVoterCounts []int
	for word := range strings.SplitSeq(*counts, ",") {
		nonVoters, err := strconv.Atoi(word)
		if err != nil || nonVoters < 0 || len(nonVoterCounts) > 0 && nonVoters <= nonVoterCounts[len(nonVoterCounts)-1] {
			return fmt.Errorf("non-voters: invalid value %q; use non-negative integers in ascending order", *counts)
		}
		nonVoterCounts = append(nonVoterCounts, nonVoters)
	}
	measured, err := measureGrowth(ctx, nonVoterCounts, *duration, out)
	if err != nil || *plotDir == "" {
		return err
	}
	return drawPlot(filepath.Join(*plotDir, "growth.svg"), measured)
}

// loads are the workloads of the leader: idle, single reports to the blacklist, and a bulk import.
// Bytes is the size in the log of a real command with that number of Items (listings). The idle load
// must be first, because the other loads are compared with it.
var loads = []load{
	{Name: "idle"},
	{Name: "reports", Items: 1, Bytes: 612, PerSecond: 20},
	{Name: "import", Items: 512, Bytes: 38_400, PerSecond: 5},
}

type load struct {
	Name      string
	Items     int
	Bytes     int
	PerSecond int
}

// row is the measurement of one load with one number of non-voters.
type row struct {
	NonVoters int     `json:"non_voters"`
	Load      string  `json:"load"`
	Items     int     `json:"items_per_command"`
	Bytes     int     `json:"bytes_per_command"`
	PerSecond float64 `json:"commands_per_s"`
	CPUShare  float64 `json:"leader_cpu_share"` // fraction of one core
	// MicrosPerCommand is the leader's CPU time per command, after subtracting its idle CPU
	// use. The true cost is a little higher, because commands replace some of the messages that an
	// idle leader sends.
	MicrosPerCommand float64 `json:"leader_us_per_command,omitempty"`
	// The next two fields are what one non-voter adds to MicrosPerCommand and to an idle leader's
	// CPU use. Both are relative to the measurement with the fewest non-voters.
	MicrosPerNonVoter         float64 `json:"per_non_voter_us_per_command,omitempty"`
	IdleMillicoresPerNonVoter float64 `json:"per_non_voter_idle_millicores,omitempty"`
	P50                       float64 `json:"commit_p50_ms,omitempty"`
	// MillicoresPerServer is the leader's whole CPU use, divided by the number of other servers.
	MillicoresPerServer float64 `json:"per_server_millicores"`
	// A leader that cannot keep up answers fewer questions about freshness, or they fail.
	QuestionsPerSecond float64 `json:"questions_per_s"`
	FailedQuestions    int64   `json:"failed_questions"`
}

// measureGrowth measures every load with every number of non-voters, and prints the rows to out.
func measureGrowth(ctx context.Context, nonVoterCounts []int, duration time.Duration, out io.Writer) ([]row, error) {
	dir, err := os.MkdirTemp("", "growth-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	servers := nonVoterCounts[len(nonVoterCounts)-1] + 3 // plus the three voters
	if err := writeCertificates(dir, servers); err != nil {
		return nil, err
	}
	leader, err := startLeader(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer leader.stop()
	founded, err := leader.ask(leaderRequest{})
	if err != nil {
		return nil, err
	}
	followers := &followerGroup{dir: dir, leaderAPI: founded.API}
	defer followers.stop()
	var rows []row
	for _, nonVoters := range nonVoterCounts {
		if err := followers.growTo(nonVoters + 2); err != nil { // plus two voters; the third is the leader
			return nil, err
		}
		joined, err := leader.ask(leaderRequest{Members: followers.members(), MemberAPIs: followers.apiAddresses()})
		if err != nil {
			return nil, err
		}
		if err := followers.awaitApplied(ctx, joined.Last); err != nil {
			return nil, err
		}
		if err := followers.startAsking(); err != nil {
			return nil, err
		}
		wait(ctx, min(duration, leaderCheckInterval)) // until all connections are open
		followers.resetFailures()
		var idle row
		for _, l := range loads {
			result, err := leader.ask(leaderRequest{Load: &l, Duration: duration})
			if err != nil {
				return nil, err
			}
			r := newRow(nonVoters, l, result, &idle, rows)
			r.FailedQuestions = followers.resetFailures()
			rows = append(rows, r)
			if err := json.NewEncoder(out).Encode(r); err != nil {
				return nil, err
			}
		}
	}
	return rows, nil
}

// newRow computes a row from the leader's measurement. It stores the row of an idle load in *idle,
// and subtracts *idle from other loads. The cost per non-voter is relative to the earliest row with
// the same load.
func newRow(nonVoters int, l load, result leaderResponse, idle *row, rows []row) row {
	r := row{NonVoters: nonVoters, Load: l.Name, Items: l.Items, Bytes: l.Bytes, PerSecond: float64(result.Commands) / result.Seconds,
		CPUShare: result.CPU / result.Seconds, P50: result.P50 * 1000}
	r.MillicoresPerServer = r.CPUShare * 1000 / float64(nonVoters+2)
	r.QuestionsPerSecond = float64(result.Questions) / result.Seconds
	if result.Commands == 0 {
		*idle = r
	} else {
		r.MicrosPerCommand = (r.CPUShare - idle.CPUShare) / r.PerSecond * 1e6
	}
	for _, first := range rows {
		if first.Load == l.Name && nonVoters > first.NonVoters {
			if added := float64(nonVoters - first.NonVoters); result.Commands > 0 {
				r.MicrosPerNonVoter = (r.MicrosPerCommand - first.MicrosPerCommand) / added
			} else {
				r.IdleMillicoresPerNonVoter = (r.CPUShare - first.CPUShare) / added * 1000
			}
			break
		}
	}
	return r
}

// leaderRequest is sent to the leader process as one line of JSON. If Load is nil, the leader adds
// Members to the cluster. Otherwise it runs Load for Duration.
type leaderRequest struct {
	Members    []consensus.Server
	MemberAPIs []string // their gRPC addresses
	Load       *load
	Duration   time.Duration
}

// leaderResponse is the leader's reply to a leaderRequest.
type leaderResponse struct {
	Error     string
	Commands  int
	Seconds   float64
	CPU       float64 // the leader's CPU time in seconds
	P50       float64 // median seconds until the leader applied a command
	Last      uint64  // index of the last applied log entry
	API       string  // the leader's gRPC address
	Questions int64   // answered questions about freshness
}
