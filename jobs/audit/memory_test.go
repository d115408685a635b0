//go:build guides

package audit

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// pollOnce starts a monitor with a persistent directory, polls once, and closes it.
func (l *testLedger) pollOnce(log *Log, keepDir string) (m *Monitor, alarms []Alarm) {
	l.t.Helper()
	m = &Monitor{Log: log, Network: l.id, Keep: keepDir, Nodes: silentNodes{}, Reporter: memberID}
	alarms, err := m.Poll(l.t.Context())
	if err != nil && len(alarms) == 0 {
		l.t.Fatal(err)
	}
	l.must(m.Close())
	return m, alarms
}

// silentNodes is a network in which no other node answers.
type silentNodes struct{ Nodes }

func TestMonitorContinuesAfterRestart(t *testing.T) {
	l, keepDir := newTestLedger(t), t.TempDir()
	log := l.log()
	l.reportMany(700, 1)
	previous, alarms := l.pollOnce(log, keepDir)
	if len(alarms) > 0 || len(previous.ownCommands) != 700 {
		t.Fatalf("got %d commands of the member and alarms %v, want 700 and none", len(previous.ownCommands), alarms)
	}
	for _, c := range []struct {
		name   string
		change func()
	}{
		{"the saved state is intact", func() {}},
		{"the saved state is missing", func() { removeFile(t, filepath.Join(keepDir, monitorDirName, monitorStateFile)) }},
		{"the saved state is damaged", func() {
			l.must(os.WriteFile(filepath.Join(keepDir, monitorDirName, monitorStateFile), []byte("00\n{}"), 0o600))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.change()
			before := previous.Size()
			l.reportMany(10, 1)
			clear(l.requestCounts)
			next, alarms := l.pollOnce(l.log(), keepDir)
			// Each request for "entries" fetches one bundle of up to 256 leaves.
			if len(alarms) > 0 || l.requestCounts["entries"] > 1 {
				t.Errorf("for 10 new leaves, the monitor requested %d bundles: %v", l.requestCounts["entries"], alarms)
			}
			if next.Size() != before+10 || len(next.ownCommands) != len(previous.ownCommands)+10 || len(next.chain.records) != 1 || len(next.chain.keys) != 1 {
				t.Errorf("the monitor knows %d leaves, %d commands of the member, %d nodes and %d changes of keys", next.Size(), len(next.ownCommands), len(next.chain.records), len(next.chain.keys))
			}
			previous = next
		})
	}
}

func TestRestartedMonitorFindsChangedHistory(t *testing.T) {
	for name, c := range map[string]struct {
		leaves int
		kind   EvidenceKind
	}{"a ledger of the same size": {700, TwoRoots}, "a longer ledger": {900, TwoHistories}, "a shorter ledger": {600, TwoHistories}} {
		t.Run(name, func(t *testing.T) {
			l, keepDir := newTestLedger(t), t.TempDir()
			l.reportMany(300, 1)
			l.reportMany(400, 1)
			if _, alarms := l.pollOnce(l.log(), keepDir); len(alarms) > 0 {
				t.Fatal(alarms)
			}
			other := newTestLedger(t)    // another ledger of the same network and node
			other.tokenCounter = 1 << 20 // so that the two ledgers differ
			other.reportMany(c.leaves, 1)
			_, alarms := other.pollOnce(other.log(), keepDir)
			if len(alarms) != 1 {
				t.Fatalf("got alarms %v, want one with evidence", alarms)
			}
			finding, err := VerifyEvidence(alarms[0].Evidence, l.id, nil)
			if err != nil || finding.Kind != c.kind || !slices.Equal(finding.Accused, []string{"n1"}) {
				t.Errorf("%+v, %v: %s", finding, err, alarms[0].Text)
			}
		})
	}
}

// A running monitor caches parts of the Merkle tree. The cache must not hide a change of the node's
// history.
func TestRunningMonitorFindsChangedHistory(t *testing.T) {
	l := newTestLedger(t)
	l.reportMany(700, 1)
	m := &Monitor{Log: l.log(), Network: l.id, Dir: t.TempDir(), Nodes: silentNodes{}}
	_, err := m.Poll(t.Context())
	l.must(err)
	other := newTestLedger(t)
	other.tokenCounter = 1 << 20
	other.reportMany(900, 1)
	l.store, other.store = other.store, l.store
	alarms, _ := m.Poll(t.Context())
	if len(alarms) != 1 || len(alarms[0].Evidence) == 0 {
		t.Errorf("got alarms %v, want one with evidence", alarms)
	}
	l.must(m.Close())
}

func TestAuditProvesChangedHistory(t *testing.T) {
	for name, c := range map[string]struct {
		leaves int
		kind   EvidenceKind
	}{"a ledger of the same size": {300, TwoRoots}, "a longer ledger": {700, TwoHistories}} {
		t.Run(name, func(t *testing.T) {
			l, keepDir := newTestLedger(t), t.TempDir()
			l.reportMany(300, 1)
			_, err := l.verifyOnce(Options{Keep: keepDir})
			l.must(err)
			other := newTestLedger(t)
			other.tokenCounter = 1 << 20
			other.reportMany(c.leaves, 1)
			s := &Session{Log: other.log(), Network: l.id}
			result, err := s.Verify(t.Context(), Verification{Options: Options{Keep: keepDir}, Evidence: true})
			if err == nil || !strings.Contains(err.Error(), "its history was changed") || len(result.Alarms) != 1 {
				t.Fatalf("%v, %+v", err, result)
			}
			if _, err := s.Verify(t.Context(), Verification{Options: Options{Keep: keepDir, Anew: true}, Evidence: true}); err == nil || !strings.Contains(err.Error(), "its history was changed") {
				t.Errorf("full audit: got %v, want an error about the changed history", err)
			}
			finding, err := VerifyEvidence(result.Alarms[0].Evidence, l.id, nil)
			if err != nil || finding.Kind != c.kind {
				t.Errorf("%+v, %v: %s", finding, err, result.Alarms[0].Text)
			}
		})
	}
}

// ReadBackwards stops at a limit of matching lines or of leaves read, and returns the unread span
// as rest. The ledger here has 3 setup leaves and 2500 reports.
func TestReadBackwards(t *testing.T) {
	l := newTestLedger(t)
	l.reportMany(2500, 1)
	log := l.log()
	signed, err := log.Checkpoint(t.Context())
	l.must(err)
	clear(l.requestCounts)
	lines, rest, err := log.ReadBackwards(t.Context(), signed, Span{0, signed.Size}, Filter{}, 50, 10_000)
	l.must(err)
	if len(lines) != 50 || lines[0].Leaf != 2502 || lines[49].Leaf != 2453 || rest != (Span{0, 2453}) || l.requestCounts["entries"] > 2 {
		t.Errorf("got %d lines from leaf %d, rest %v, %d bundles; want 50 lines from leaf 2502, rest {0 2453}, at most 2 bundles", len(lines), lines[0].Leaf, rest, l.requestCounts["entries"])
	}
	lines, rest, err = log.ReadBackwards(t.Context(), signed, rest, Filter{Kind: "put_node"}, 50, 1000)
	l.must(err)
	if len(lines) != 0 || rest != (Span{0, 1453}) {
		t.Errorf("got %d lines, rest %v; want 0 lines, rest {0 1453}", len(lines), rest)
	}
	lines, rest, err = log.ReadBackwards(t.Context(), signed, rest, Filter{Kind: "put_node"}, 50, 10_000)
	l.must(err)
	if len(lines) != 1 || lines[0].Leaf != 2 || rest != (Span{}) {
		t.Errorf("got %d lines, rest %v; want leaf 2 only and an empty rest", len(lines), rest)
	}
	lines, _, err = log.ReadBackwards(t.Context(), signed, Span{0, signed.Size}, Filter{Listing: risk.ListingID{Leaf: 1200}}, 50, 10_000)
	l.must(err)
	if len(lines) != 1 || lines[0].Leaf != 1200 {
		t.Errorf("got %d lines for one listing, want 1", len(lines))
	}
}

func TestSizeAt(t *testing.T) {
	l := newTestLedger(t)
	l.reportMany(1500, 1)
	log := l.log()
	signed, err := log.Checkpoint(t.Context())
	l.must(err)
	for _, index := range []uint64{0, 1, 255, 256, 700, signed.Size - 1} {
		clear(l.requestCounts)
		line, err := log.Entry(t.Context(), signed, index)
		l.must(err)
		for _, c := range []struct{ millis, want int64 }{{-1, int64(index)}, {0, int64(index) + 1}, {999, int64(index) + 1}} {
			size, err := log.SizeAt(t.Context(), signed, line.At.Add(time.Duration(c.millis)*time.Millisecond))
			l.must(err)
			if int64(size) != c.want {
				t.Errorf("%d ms after leaf %d the ledger had %d leaves", c.millis, index, size)
			}
		}
		if l.requestCounts["entries"] > 40 {
			t.Errorf("the search sent %d requests, want at most 40", l.requestCounts["entries"])
		}
	}
}
