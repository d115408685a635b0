package consensus

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

// recoverAlone recovers a stopped server as the only member of its network, and starts it under a
// new id.
func (s *testServer) recoverAlone() {
	s.net.t.Helper()
	s.Server.ID += "+2"
	if err := recoverLog(s.store, &RecoverConfig{Server: s.Server}, s.machine); err != nil {
		s.net.t.Fatal(err)
	}
	s.start()
}

// restartIfAsked restarts the server if it has failed with ErrRestart, as a node does. This can
// happen if the server's log is longer than the recovered leader's. The server may then receive
// several images (Raft snapshots) in a row.
func (s *testServer) restartIfAsked() {
	s.net.t.Helper()
	select {
	case err := <-s.Failed():
		if !errors.Is(err, ErrRestart) {
			s.net.t.Fatal(err)
		}
		s.stop()
		s.start()
	default:
	}
}

func TestRecoverWithoutAMajority(t *testing.T) {
	for _, test := range []struct {
		name      string
		afterStop func(*testMachine) *testMachine // returns the state machine after the stop
	}{
		{"the state is up to date", func(m *testMachine) *testMachine { return m }},
		{"the state fell back to its last sync", (*testMachine).crash},
	} {
		t.Run(test.name, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				n.startVoters(5)
				s := n.leader()
				want := publishMany(n, s, 20)
				n.waitUntilAllEqual(n.servers...)
				for _, lost := range withoutServer(n.servers, s)[:3] {
					lost.gate.Cut()
					lost.stop()
					n.servers = withoutServer(n.servers, lost)
				}
				if _, err := s.propose(n.timeoutContext(time.Second), "never acknowledged"); !errors.Is(err, ErrUnknownOutcome) {
					t.Fatalf("proposing with two of five voters: got %v, want ErrUnknownOutcome", err)
				}
				term := s.Stats().Term
				s.gate.Cut()
				s.stop()
				s.gate.Heal()
				s.machine = test.afterStop(s.machine)
				s.recoverAlone()
				n.waitUntil("it leads alone", s.Ready)
				if got := s.machine.texts(); !slices.Equal(got, append(slices.Clone(want), "never acknowledged")) {
					t.Fatalf("the recovered server holds %v", got)
				}
				if now := s.Stats().Term; now <= term+1 {
					t.Fatalf("it leads in term %d, after term %d", now, term)
				}
				n.publish(s, "alone")

				// The other survivor comes back with an empty disk, together with two new servers.
				other := withoutServer(n.servers, s)[0]
				other.stop()
				n.wipe(other)
				n.add("n1")
				n.add("n2")
				n.reconcile(s, n.listServers()...)
				n.publish(s, "together")
				n.waitUntilAllEqual(n.servers...)
				s.stop()
				s.machine = s.machine.crash()
				s.start()
				n.publish(n.leader(withoutServer(n.servers, s)...), "as before")
				n.waitUntilAllEqual(n.servers...)
			})
		})
	}
}

// failingMachine fails in one step of a recovery.
type failingMachine struct {
	*testMachine
	failOnConfiguration bool // fail when a configuration entry is applied
	syncsBeforeFailure  int  // number of Sync calls that will succeed
}

var errInterrupted = errors.New("interrupted")

func (m *failingMachine) ApplyBatch(entries []Entry) ([]any, error) {
	if m.failOnConfiguration && entries[0].Kind == Configuration && len(entries) == 1 {
		return nil, errInterrupted
	}
	return m.testMachine.ApplyBatch(entries)
}

func (m *failingMachine) Sync() error {
	if m.syncsBeforeFailure--; m.syncsBeforeFailure < 0 {
		return errInterrupted
	}
	return m.testMachine.Sync()
}

func TestInterruptedRecoveryCanBeRepeated(t *testing.T) {
	for _, test := range []struct {
		name      string
		interrupt func(*failingMachine, *memStore)
	}{
		{"before the entries are on disk", func(m *failingMachine, _ *memStore) { m.syncsBeforeFailure = 0 }},
		{"before the term is stored", func(_ *failingMachine, s *memStore) {
			s.setFault(func(step string, _ uint64) error {
				if step == keyTerm {
					return errInterrupted
				}
				return nil
			})
		}},
		{"before the configuration is applied", func(m *failingMachine, _ *memStore) { m.failOnConfiguration = true }},
		{"before the configuration is on disk", func(m *failingMachine, _ *memStore) { m.syncsBeforeFailure = 1 }},
		{"before the log is dropped", func(_ *failingMachine, s *memStore) {
			s.setFault(func(step string, _ uint64) error {
				if step == "delete" {
					return errInterrupted
				}
				return nil
			})
		}},
		{"after everything", func(*failingMachine, *memStore) {}},
	} {
		t.Run(test.name, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				n.startVoters(3)
				leader := n.leader()
				want := publishMany(n, leader, 10)
				n.waitUntilAllEqual(n.servers...)
				s := withoutServer(n.servers, leader)[0]
				for _, each := range n.servers {
					each.gate.Cut()
					each.stop()
				}
				n.servers = []*testServer{s}
				s.gate.Heal()
				m := &failingMachine{testMachine: s.machine.crash(), syncsBeforeFailure: 9}
				test.interrupt(m, s.store)
				recovery := &RecoverConfig{Server: Server{ID: "other+2", Address: s.Address}}
				err := recoverLog(s.store, recovery, m)
				if !errors.Is(err, errInterrupted) && test.name != "after everything" {
					t.Fatalf("the interruption gives %v", err)
				}
				s.store.clearFault()
				s.machine = m.crash()
				s.recoverAlone()
				n.publish(n.leader(), "alone")
				if got := s.machine.texts(); !slices.Equal(got, append(want, "alone")) {
					t.Fatalf("it holds %v", got)
				}
			})
		})
	}
}

// An operator recovers a directory while no server runs.
func TestRecoverOnDisk(t *testing.T) {
	s := &tcpServer{Server: Server{ID: "s1", Voter: true}, dir: t.TempDir(), machine: &testMachine{}}
	s.start(t)
	if err := s.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	await.Condition(t, "the first server is the leader", s.Ready)
	s.publish(t, 30)
	withUnreachableServer := []Server{s.Server, {ID: "ghost", Address: "127.0.0.1:1"}}
	if err := s.Reconcile(t.Context(), withUnreachableServer); err != nil {
		t.Fatal(err)
	}
	next := RecoverConfig{Dir: s.dir, Server: Server{ID: "s1+2", Address: s.Address}, Term: 40}
	if err := Recover(next, s.machine); err == nil || !strings.Contains(err.Error(), "stop that process first") {
		t.Fatalf("recovering a running server: got %v, want advice to stop it", err)
	}
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
	s.machine = s.machine.crash()
	if err := Recover(next, s.machine); err != nil {
		t.Fatal(err)
	}
	if summary, err := Inspect(s.dir); err != nil || summary != (LogSummary{Term: 40 + recoveryTermJump}) {
		t.Fatalf("the log holds %+v (%v) afterwards", summary, err)
	}
	s.ID = "s1+2"
	s.start(t)
	defer s.Stop()
	await.Condition(t, "it leads alone", s.Ready)
	if got := s.Servers(); len(got) != 1 || got[0].ID != "s1+2" || len(s.machine.texts()) != 30 {
		t.Fatalf("the servers are %v, with %d entries", got, len(s.machine.texts()))
	}
	s.publish(t, 1)
}

func TestRecoverRefusesEmptyDirectoryAndIncompleteConfig(t *testing.T) {
	dir := t.TempDir()
	validConfig := RecoverConfig{Dir: dir, Server: Server{ID: "s1+2", Address: "s1:1"}}
	if err := Recover(validConfig, &testMachine{}); err == nil || !strings.Contains(err.Error(), "no log and no state") {
		t.Errorf("recovering an empty directory: got the wrong error %v", err)
	}
	for _, clearField := range []func(*RecoverConfig){
		func(c *RecoverConfig) { c.Dir = "" },
		func(c *RecoverConfig) { c.Server.ID = "" },
		func(c *RecoverConfig) { c.Server.Address = "" },
	} {
		cfg := validConfig
		clearField(&cfg)
		if err := Recover(cfg, &testMachine{}); err == nil || !strings.Contains(err.Error(), "are all required") {
			t.Errorf("Recover(%+v) returned the wrong error %v", cfg, err)
		}
	}
}

// PreviewRecovery predicts the last entry that a recovery would keep. It must read the log as well
// as the state, because a follower can store an entry before it learns that the entry is committed.
func TestForeseeUsesTheLogAndTheState(t *testing.T) {
	dir, _ := newUsedLog(t) // entries 12 to 64, the last of term 4
	log := LastEntry{Term: 4, Index: 64}
	for name, test := range map[string]struct {
		dir  string
		at   Position
		want Prospect // last entry of the log, of the state, and after a recovery
	}{
		"the log goes further":      {dir, Position{Index: 63, Term: 4}, Prospect{Log: log, State: LastEntry{4, 63}, Last: log}},
		"both end together":         {dir, Position{Index: 64, Term: 4}, Prospect{Log: log, State: log, Last: log}},
		"an image covers the log":   {dir, Position{Index: 70, Term: 4}, Prospect{Log: log, State: LastEntry{4, 70}, Last: LastEntry{4, 70}}},
		"an image contradicts it":   {dir, Position{Index: 60, Term: 6}, Prospect{Log: log, State: LastEntry{6, 60}, Last: LastEntry{6, 60}}},
		"a restored backup, no log": {t.TempDir(), Position{Index: 9, Term: 2}, Prospect{State: LastEntry{2, 9}, Last: LastEntry{2, 9}}},
		"neither state nor log":     {t.TempDir(), Position{}, Prospect{}},
	} {
		if got, err := PreviewRecovery(test.dir, test.at); err != nil || got != test.want {
			t.Errorf("%s: %+v (%v), want %+v", name, got, err, test.want)
		}
	}
	if _, err := PreviewRecovery(dir, Position{Index: 5, Term: 1}); err == nil || !strings.Contains(err.Error(), "are missing from this disk") {
		t.Errorf("with a gap between state and log: got the wrong error %v", err)
	}
	if summary, err := Inspect(dir); err != nil || summary.Last != 64 {
		t.Errorf("PreviewRecovery changed the log: %+v (%v)", summary, err)
	}
}

// All voters fail, and one of them is recovered from a backup. A nonvoter keeps running, and may
// have at least as many entries as the backup. The nonvoter must follow the recovered leader as soon
// as the leader's log is longer than its own.
func TestRunningServerFollowsARecoveredOne(t *testing.T) {
	for entriesAfterBackup := range 4 {
		t.Run(fmt.Sprintf("%d entries after the backup", entriesAfterBackup), func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				n.startVoters(4)
				nonvoter := n.servers[3]
				nonvoter.Voter = false
				n.reconcile(n.leader(), n.listServers()...)
				n.publish(n.leader(), "in the backup")
				n.waitUntilAllEqual(n.servers...)
				recovered := n.servers[0]
				n.waitUntil("it is synced", func() bool { return recovered.machine.Sync() == nil })
				backup := recovered.machine.crash()
				for i := range entriesAfterBackup {
					n.publish(n.leader(), fmt.Sprint("since ", i))
				}
				n.waitUntilAllEqual(n.servers...)
				lost := withoutServer(n.servers, nonvoter)
				n.leader().stop() // the others elect another one, whose term the backup does not have
				lost = slices.DeleteFunc(lost, func(s *testServer) bool { return s.Replica == nil })
				n.waitUntil("the next one leads", func() bool { return slices.ContainsFunc(lost, func(s *testServer) bool { return s.Ready() }) })
				n.waitUntil("the nonvoter reaches the new leader's term", func() bool { return nonvoter.Stats().Term > backup.state.At.Term })
				for _, s := range lost {
					s.gate.Cut()
				}
				for _, s := range lost {
					s.stop()
					s.gate.Heal()
				}
				recovered.machine, recovered.store = backup, newMemStore()
				recovered.recoverAlone()
				n.waitUntil("it leads alone", recovered.Ready)
				for _, s := range withoutServer(withoutServer(n.servers, nonvoter), recovered) {
					n.wipe(s)
				}
				n.reconcile(recovered, n.listServers()...)
				n.publish(recovered, "together")
				n.waitUntil("the nonvoter follows the recovered server", func() bool {
					nonvoter.restartIfAsked()
					return slices.Contains(nonvoter.machine.texts(), "together")
				})
				n.waitUntilAllEqual(n.servers...)
			})
		})
	}
}
