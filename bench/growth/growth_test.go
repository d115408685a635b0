package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// TestMain runs the test binary as the leader process if its first argument is leaderSubcommand. It also
// sets long Raft timeouts, so that the leader does not step down on a busy machine.
func TestMain(m *testing.M) {
	raftSettings.Heartbeat, raftSettings.Election, raftSettings.Lease = 10*time.Second, 10*time.Second, 5*time.Second
	if len(os.Args) == 3 && os.Args[1] == leaderSubcommand {
		main()
		return
	}
	os.Exit(m.Run())
}

func TestNewRowComputesCostPerNonVoter(t *testing.T) {
	var rows []row
	for _, nonVoters := range []int{0, 10} {
		var idle row
		added := float64(nonVoters)
		for i, l := range []load{{Name: "idle"}, {Name: "reports", PerSecond: 20}} {
			cpu, commands := 1+added/10, 0 // CPU seconds in 20 s; 5 millicores per non-voter
			if i > 0 {
				cpu, commands = cpu+0.4+added*0.04, 400 // per command: 1 ms, plus 100 µs per non-voter
			}
			rows = append(rows, newRow(nonVoters, l, leaderResponse{Seconds: 20, CPU: cpu, Commands: commands}, &idle, rows))
		}
	}
	wantNear := func(what string, got, want float64) {
		t.Helper()
		if got < want*0.999 || got > want*1.001 {
			t.Errorf("%s is %v; want %v", what, got, want)
		}
	}
	wantNear("µs per command without non-voters", rows[1].MicrosPerCommand, 1000)
	wantNear("µs per command with ten non-voters", rows[3].MicrosPerCommand, 2000)
	wantNear("µs per command and non-voter", rows[3].MicrosPerNonVoter, 100)
	wantNear("idle millicores per non-voter", rows[2].IdleMillicoresPerNonVoter, 5)
}

func TestGrowthMeasuresLeaderInSeparateProcess(t *testing.T) {
	var out bytes.Buffer
	rows, err := measureGrowth(t.Context(), []int{0, 1}, 200*time.Millisecond, &out)
	if err != nil {
		t.Fatal(err)
	}
	lines := json.NewDecoder(&out)
	for i := range rows {
		var r row
		if err := lines.Decode(&r); err != nil || r != rows[i] {
			t.Fatalf("line %d is %+v, %v; want %+v", i+1, r, err, rows[i])
		}
		if r.Load == "reports" && r.PerSecond == 0 {
			t.Errorf("%+v: no commands", r)
		}
	}
	if !slices.ContainsFunc(rows, func(r row) bool { return r.QuestionsPerSecond > 0 }) {
		t.Error("the leader answered no question about freshness")
	}
	if len(rows) != 2*len(loads) {
		t.Errorf("got %d rows, want two for each load", len(rows))
	}
	if err := drawPlot(filepath.Join(t.TempDir(), "growth.svg"), rows); err != nil {
		t.Error(err)
	}
}
