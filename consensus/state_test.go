package consensus

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// truncateOften makes a server truncate its Raft log after every few entries, and keep only four.
func truncateOften(c *Config) {
	c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = 8, 100*time.Millisecond, 4
}

// publishMany commits count numbered entries through server s, and returns their texts.
func publishMany(n *network, s *testServer, count int) (texts []string) {
	n.t.Helper()
	for i := range count {
		texts = append(texts, fmt.Sprintf("entry %d", len(s.machine.entries())+1))
		n.publish(s, texts[i])
	}
	return texts
}

func TestRestartAppliesEachEntryOnce(t *testing.T) {
	for _, test := range []struct {
		name      string
		afterStop func(*testMachine) *testMachine // returns the state machine after the stop
	}{
		{"the process ended", func(m *testMachine) *testMachine { return m }},
		{"the power failed", (*testMachine).crash},
	} {
		for _, truncate := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, log truncated %v", test.name, truncate), func(t *testing.T) {
				withFakeNetwork(t, func(t *testing.T, n *network) {
					if truncate {
						n.editConfig = truncateOften
					}
					n.startVoters(1)
					s := n.leader()
					want := publishMany(n, s, 30)
					n.sleep(time.Second)
					want = append(want, publishMany(n, s, 5)...)
					s.stop()
					s.machine = test.afterStop(s.machine)
					if !truncate && test.name == "the power failed" && s.machine.Position().Index != 0 {
						t.Fatal("the state machine was synced to disk, but this case needs an unsynced one")
					}
					s.start()
					n.leader()
					if got := s.machine.texts(); !slices.Equal(got, want) {
						t.Fatalf("after the restart: %v, want %v", got, want)
					}
					want = append(want, publishMany(n, s, 1)...)
					if got := s.machine.texts(); !slices.Equal(got, want) {
						t.Fatalf("after one more entry: %v, want %v", got, want)
					}
				})
			})
		}
	}
}

func TestLogIsTruncatedOnlyUpToTheSyncedState(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = truncateOften
		n.startVoters(3)
		leader := n.leader()
		publishMany(n, leader, 40)
		n.waitUntil("the log is truncated", func() bool { return leader.Stats().First > 20 })
		first, synced := leader.Stats().First, uint64(0)
		leader.machine.withLock(func(m *testMachine) { synced = m.disk.At.Index })
		if first > synced+1 {
			t.Fatalf("the log begins at %d but the state on disk ends at entry %d", first, synced)
		}
	})
}

// Raft counts a barrier entry as applied, but never passes it to the state machine. If the log is
// truncated after a barrier, it must still contain all entries after the state machine's position.
func TestTruncationAfterABarrierLeavesNoGap(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = func(c *Config) {
			c.SnapshotThreshold, c.SnapshotInterval, c.TrailingLogs = 1, 100*time.Millisecond, 1
		}
		n.startVoters(1)
		s := n.leader()
		publishMany(n, s, 3)
		for range 3 { // each start writes an empty entry and a barrier
			s.stop()
			s.start()
			n.leader()
			n.sleep(time.Second)
			if first, at := s.Stats().First, s.machine.Position().Index; first > at+1 {
				t.Fatalf("the log begins at %d, which leaves a gap after the state machine at %d", first, at)
			}
		}
		late := n.add("late")
		late.Voter = false
		n.reconcile(s, s.Server, late.Server)
		n.waitUntilAllEqual(s, late)
	})
}

// An image is a Raft snapshot. A server needs one if the leader has already truncated the entries
// that the server lacks.
func TestLateServerGetsAnImage(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = truncateOften
		n.startVoters(3)
		leader := n.leader()
		publishMany(n, leader, 50)
		n.waitUntil("the log is truncated", func() bool { return leader.Stats().First > 20 })

		late := n.add("late")
		n.reconcile(leader, n.listServers()...)
		publishMany(n, leader, 3)
		n.waitUntilAllEqual(n.servers...)
		if leader.machine.countOpenedImages() == 0 {
			t.Fatal("no image was sent")
		}
		if first := late.Stats().First; first <= 1 {
			t.Fatalf("the late server's log begins at %d, so it did not start from an image", first)
		}
		// After a restart, the server must still have all entries, and be able to send them to
		// others.
		late.stop()
		late.machine = late.machine.crash()
		late.start()
		publishMany(n, leader, 3)
		n.waitUntilAllEqual(n.servers...)
	})
}

func TestDamagedImageLeavesTheOldState(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = truncateOften
		n.startVoters(3)
		leader := n.leader()
		follower := withoutServer(n.servers, leader)[0]
		old := publishMany(n, leader, 5)
		n.waitUntilAllEqual(n.servers...)
		for _, s := range n.servers {
			s.machine.withLock(func(m *testMachine) { m.corrupt = true })
		}
		follower.gate.Cut() // disconnect it from the network
		publishMany(n, leader, 50)
		n.sleep(time.Second)
		follower.gate.Heal()
		if err := <-follower.Failed(); !errors.Is(err, ErrRestart) {
			t.Fatalf("after repeated damaged images, got error %v, want ErrRestart", err)
		}
		if st := follower.Stats(); st.ImagesRefused != 3 || st.ImagesReceived != 0 {
			t.Fatalf("%d images are refused and %d installed, want 3 and 0", st.ImagesRefused, st.ImagesReceived)
		}
		// The leader may still send entries that it had read before it truncated its log.
		got, all := follower.machine.texts(), leader.machine.texts()
		if len(got) < len(old) || len(got) >= len(all) || !slices.Equal(got, all[:len(got)]) {
			t.Fatalf("the state is %v after a damaged image, want the old %v and at most entries that continue it", got, old)
		}
		for _, s := range n.servers {
			s.machine.withLock(func(m *testMachine) { m.corrupt = false })
		}
		follower.stop()
		follower.start()
		n.waitUntilAllEqual(n.servers...)
	})
}

func TestRepeatedImagesWithoutProgressNeedARestart(t *testing.T) {
	var counts imageCounts
	for round := range 2 {
		for range maxImagesWithoutProgress - 1 {
			if err := counts.recordInstall(nil); err != nil {
				t.Fatal(err)
			}
		}
		if round == 0 {
			counts.recordProgress() // applying entries resets the count of images in a row
		}
	}
	if err := counts.recordInstall(errors.New("refused")); !errors.Is(err, ErrRestart) {
		t.Fatalf("the third image in a row returned %v, want ErrRestart", err)
	}
	if counts.installed.Load() != 4 || counts.refused.Load() != 1 {
		t.Fatalf("%d are installed and %d refused, want 4 and 1", counts.installed.Load(), counts.refused.Load())
	}
}

func TestAtMostTwoImagesAreOpenAtATime(t *testing.T) {
	machine := &testMachine{}
	machine.state.At = newPosition(7)
	stopping := make(chan struct{})
	store := newImages(machine, new(imageCounts), new(kept), func() uint64 { return 1 }, stopping) // kept protects log entries during a transfer
	_, first, err1 := store.Open(stateID)
	_, second, err2 := store.Open(stateID)
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	first.Close()
	first.Close() // frees one slot, not two
	if _, _, err := store.Open(stateID); err != nil {
		t.Fatal(err)
	}
	close(stopping) // otherwise the next Open would wait for a free slot
	if _, _, err := store.Open(stateID); !errors.Is(err, ErrStopped) {
		t.Fatalf("opening a third image returned %v, want ErrStopped", err)
	}
	second.Close()
}

// A server must stop sending its image when it loses leadership. Otherwise the receiver would read
// the image to the end before it accepted messages from the new leader.
func TestImageOfAnEarlierLeaderIsRefused(t *testing.T) {
	machine, leaderTerm := &testMachine{}, uint64(0) // 0 means that the server is not the leader
	machine.state.At = newPosition(7)
	store := newImages(machine, new(imageCounts), new(kept), func() uint64 { return leaderTerm }, nil)
	if _, _, err := store.Open(stateID); !errors.Is(err, errReignOver) || machine.countOpenedImages() > 0 { // errReignOver: no longer the leader
		t.Errorf("a server that is not the leader must not open an image; got error %v", err)
	}
	for _, nextTerm := range []uint64{0, 9} {
		for range 2 * maxImages { // would block if a failed image kept its slot
			leaderTerm = 7
			_, image, err := store.Open(stateID)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := image.Read(make([]byte, 4)); err != nil {
				t.Error(err)
			}
			leaderTerm = nextTerm
			if _, err := image.Read(make([]byte, 4)); !errors.Is(err, errReignOver) {
				t.Errorf("after the term changed to %d, Read returned %v, want errReignOver", nextTerm, err)
			}
			image.Close()
		}
	}
	// Change the term while the state machine is writing the image.
	leaderTerm, machine.onOpenImage = 7, func() { leaderTerm = 8 }
	if _, _, err := store.Open(stateID); !errors.Is(err, errReignOver) || machine.countOpenedImages() != 4*maxImages {
		t.Errorf("writing an image must stop when the term changes; got error %v", err)
	}
}

func newPosition(index uint64) Position {
	conf := raft.Configuration{Servers: []raft.Server{{ID: "s1", Address: "s1:1"}}}
	return Position{Index: index, Term: 3, Configuration: raft.EncodeConfiguration(conf), ConfigurationIndex: 1}
}

func TestSnapshotStoreReportsTheStateMachinePosition(t *testing.T) {
	machine := &testMachine{}
	store := newImages(machine, new(imageCounts), new(kept), func() uint64 { return 1 }, nil)
	if list, err := store.List(); err != nil || len(list) != 0 {
		t.Fatalf("List of an empty state machine returned %v, %v, want no snapshots", list, err)
	}
	machine.state.At = newPosition(7)
	list, err := store.List()
	if err != nil || len(list) != 1 || list[0].Index != 7 || list[0].Term != 3 || list[0].ConfigurationIndex != 1 {
		t.Fatalf("List returned %+v, %v, want one snapshot at index 7, term 3", list, err)
	}
	machine.state.At = newPosition(9) // the state advances between List and Open
	meta, image, err := store.Open(list[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	defer image.Close()
	if meta.Index != 9 || meta.Size == 0 || meta.Size != image.(*outgoing).Size() { // outgoing is an image being sent
		t.Fatalf("Open returned %+v, want index 9 and the image's size", meta)
	}
	machine.state.At.Configuration = []byte("nonsense")
	if _, err := store.List(); err == nil {
		t.Fatal("List returned no error for an invalid configuration")
	}
}

func TestReconcileLog(t *testing.T) {
	for _, test := range []struct {
		name        string
		first, last uint64 // range of the log; all entries have term 3
		at, term    uint64 // index and term of the state machine
		wantLast    uint64 // last index of the log afterwards
		wantErr     string // part of the expected error; empty for none
	}{
		{"both are empty", 0, 0, 0, 0, 0, ""},
		{"the state is empty", 1, 9, 0, 0, 9, ""},
		{"the state lies within the log", 1, 9, 5, 3, 9, ""},
		{"the state ends where the log does", 1, 9, 9, 3, 9, ""},
		{"the log begins right after the state", 6, 9, 5, 3, 9, ""},
		{"an image covers the log", 1, 9, 12, 3, 0, ""},
		{"an image contradicts the log", 1, 9, 5, 4, 0, ""},
		{"a gap between state and log", 7, 9, 5, 3, 9, "the log begins at 7"},
		{"the state is lost", 2, 9, 0, 0, 9, "the state ends at entry 0"},
	} {
		t.Run(test.name, func(t *testing.T) {
			store := newMemStore()
			for i := test.first; i <= test.last && i > 0; i++ {
				store.StoreLog(&raft.Log{Index: i, Term: 3})
			}
			at := newPosition(test.at)
			at.Term = test.term
			err := reconcileLog(store, at)
			if (err != nil) != (test.wantErr != "") || err != nil && !strings.Contains(err.Error(), test.wantErr) {
				t.Fatalf("got error %v, want %q in it", err, test.wantErr)
			}
			if last, _ := store.LastIndex(); last != test.wantLast {
				t.Fatalf("the log ends at %d, want %d", last, test.wantLast)
			}
		})
	}
}

// The test simulates a crash after the state machine installed an image, but before raft deleted
// its old log. The server must not append to the old log, because the state already contains the
// entries that would come next.
func TestRestartAfterAnImageDropsTheOldLog(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(3)
		leader := n.leader()
		publishMany(n, leader, 20)
		n.waitUntilAllEqual(n.servers...)
		s := withoutServer(n.servers, leader)[0]
		s.stop()
		last, _ := s.store.LastIndex()
		if err := s.store.DeleteRange(6, last); err != nil {
			t.Fatal(err)
		}
		at := s.machine.Position().Index
		s.start()
		publishMany(n, leader, 3)
		n.waitUntilAllEqual(n.servers...)
		if first := s.Stats().First; first != at+1 {
			t.Fatalf("the log begins at %d, want %d, right after the state", first, at+1)
		}
	})
}

// guardedLog must refuse to delete entries that the state machine still needs. The log has entries
// 1 to 9. The state machine has applied them up to 6, and has synced them to disk up to 4.
func TestGuardedLog(t *testing.T) {
	for _, test := range []struct {
		name       string
		from, to   uint64
		superseded bool // an image has replaced the state
		allowed    bool
	}{
		{"delete old entries that are synced", 1, 4, false, true},
		{"delete an old entry that is not synced", 1, 5, false, false},
		{"delete new entries that are not applied", 7, 9, false, true},
		{"delete a new entry that is applied", 6, 9, false, false},
		{"delete all entries", 1, 9, false, false},
		{"delete all entries after an image", 1, 9, true, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			store := newMemStore()
			d := newFSMAdapter(&testMachine{}, newPosition(6))
			d.raiseSynced(4)
			guarded := guardedLog{store, d, newLogRetention(&Config{}, func() (uint64, bool) { return math.MaxUint64, true }), nil}
			for i := range uint64(9) {
				if err := guarded.StoreLog(&raft.Log{Index: i + 1}); err != nil {
					t.Fatal(err)
				}
			}
			d.superseded.Store(test.superseded)
			if err := guarded.DeleteRange(test.from, test.to); (err == nil) != test.allowed {
				t.Fatalf("DeleteRange returned the wrong result: %v", err)
			}
			if err := guarded.StoreLog(&raft.Log{Index: 10}); test.superseded && (err != nil || d.superseded.Load()) {
				t.Fatalf("storing the next entry must succeed and clear superseded; got error %v", err)
			}
		})
	}
}

func TestOlderImageIsRefused(t *testing.T) {
	machine := &testMachine{}
	machine.state.At = newPosition(9)
	d := newFSMAdapter(machine, machine.state.At)
	err := d.Restore(&stagedImage{staging: &testStaging{m: machine}, at: newPosition(8)})
	if err == nil || machine.Position().Index != 9 {
		t.Fatalf("restoring an older image returned %v with the state at %d, want an error and 9", err, machine.Position().Index)
	}
}
