package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

const growthVoters = 3

var growthServerCounts = []int{3, 50, 170}

func growthRowName(servers int, figure string) string {
	return fmt.Sprintf("growth-%d-%s", servers, figure)
}

// growthTrial runs bench/growth, which measures the leader among more and more servers.
func growthTrial(o options) trial {
	var rows []row
	var nonVoters []string
	for _, servers := range growthServerCounts {
		nonVoters = append(nonVoters, strconv.Itoa(servers-growthVoters))
		for _, load := range []string{"idle", "reports", "import"} {
			rows = append(rows, row{name: growthRowName(servers, load), unit: "%"})
		}
		rows = append(rows, row{name: growthRowName(servers, "commit"), unit: "ms"})
	}
	rows = append(rows, row{name: "growth-unanswered", unit: "requests"})
	return trial{rows: rows, maxRuns: slowTrialRuns, measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
		cmd := exec.CommandContext(ctx, "go", "run", "./bench/growth",
			"-duration", o.runDuration.String(), "-non-voters", strings.Join(nonVoters, ","))
		// One disk cannot follow the logs of so many servers. /dev/shm may forbid programs.
		cmd.Env = append(os.Environ(), "TMPDIR=/dev/shm", "GOTMPDIR="+os.TempDir())
		out, err := outputOf(cmd)
		if err != nil {
			return nil, nil, err
		}
		ours, err = parseGrowth(out)
		return nil, ours, err
	}}
}

func parseGrowth(out []byte) (valuesByRow, error) {
	values := valuesByRow{}
	for text := range bytes.Lines(out) {
		var line struct {
			NonVoters  int     `json:"non_voters"`
			Load       string  `json:"load"`
			CPUShare   float64 `json:"leader_cpu_share"`
			Commit     float64 `json:"commit_p50_ms"`
			Unanswered float64 `json:"failed_questions"`
		}
		if err := json.Unmarshal(text, &line); err != nil {
			return nil, err
		}
		servers := line.NonVoters + growthVoters
		values[growthRowName(servers, line.Load)] = 100 * line.CPUShare
		values["growth-unanswered"] += line.Unanswered
		if line.Load == "reports" {
			values[growthRowName(servers, "commit")] = line.Commit
		}
	}
	return values, nil
}
