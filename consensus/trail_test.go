package consensus

import (
	"math"
	"testing"
)

// limitLogBytes makes a server truncate its log because of its bytes, not because of the number of
// entries.
func limitLogBytes(c *Config) { c.TrailingBytes = 1 << 10 }

// waitForRotation returns when a file that the last append has filled is counted by Newest. The file
// is closed in the background, and a deletion waits for that, even if it deletes nothing.
func waitForRotation(t *testing.T, log logStore) {
	t.Helper()
	if err := log.DeleteRange(0, 0); err != nil {
		t.Fatal(err)
	}
}

func TestLogIsTruncatedAtItsLimitOfBytes(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = limitLogBytes
		n.startVoters(3)
		publishMany(n, n.leader(), minTrailing+100)
		n.waitUntilAllEqual(n.servers...)
		for _, s := range n.servers {
			n.waitUntil("the log of "+s.ID+" is cut", func() bool { return s.Stats().First > 50 })
			if st := s.Stats(); st.Last-st.First+1 < minTrailing {
				t.Errorf("%s keeps entries %d to %d, fewer than %d", s.ID, st.First, st.Last, minTrailing)
			}
		}
	})
}

// Only the leader knows which servers are late. So the others keep more entries, for the case that
// one of them becomes the leader.
func TestFollowersKeepMoreEntriesThanTheLeader(t *testing.T) {
	useShortFiles(t, 1<<11)
	log := openTestLog(t, t.TempDir())
	defer log.Close()
	appendTo(t, log, 1, 400)
	waitForRotation(t, log)
	c := Config{TrailingLogs: 1000, TrailingBytes: 1 << 11}
	leader := newLogRetention(&c, func() (uint64, bool) { return math.MaxUint64, true }).deletableUpTo(log, 400)
	other := newLogRetention(&c, func() (uint64, bool) { return math.MaxUint64, false }).deletableUpTo(log, 400)
	if other == 0 || other >= leader || log.Newest(ledByOthers<<11) != other+1 {
		t.Errorf("a leader cuts up to %d, who does not lead up to %d", leader, other)
	}
}

// For a server that is away for a while, the leader keeps more entries, because an image has the
// whole state.
func TestLeaderKeepsTheEntriesOfALateServer(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = limitLogBytes
		n.startVoters(3)
		leader := n.leader()
		publishMany(n, leader, maxInFlight+20)
		n.waitUntilAllEqual(n.servers...)
		others := withoutServer(n.servers, leader)
		late, other := others[0], others[1]
		late.stop()
		lacks := n.publish(leader, "what it lacks")
		publishMany(n, leader, minTrailing+100)
		n.waitUntil("a follower cuts its log", func() bool { return other.Stats().First > lacks })
		if first := leader.Stats().First; first > lacks {
			t.Errorf("the leader's log begins at %d, and a server lacks %d", first, lacks)
		}
		late.start()
		n.waitUntilAllEqual(n.servers...)
		if late.Stats().ImagesReceived > 0 {
			t.Error("it was brought by an image")
		}
		n.waitUntil("the leader cuts its log, too", func() bool {
			publishMany(n, leader, 1)
			return leader.Stats().First > lacks
		})
	})
}

func TestNewestCountsBytesOfEntries(t *testing.T) {
	useShortFiles(t, 1<<11)
	log := openTestLog(t, t.TempDir())
	defer log.Close()
	if first := log.Newest(1); first != 0 {
		t.Errorf("an empty log has its newest byte at entry %d", first)
	}
	appendTo(t, log, 1, 200)
	waitForRotation(t, log)
	one, two, all := log.Newest(1), log.Newest(1<<12), log.Newest(1<<30)
	if all != 0 || two < 100 || two >= one || one > 200 {
		t.Errorf("one byte begins at %d, two files at %d, a gigabyte at %d", one, two, all)
	}
	bytes := 0
	for i := two; i <= 200; i++ {
		bytes += len(logEntry(i).Data)
	}
	if bytes < 1<<11 || bytes > 1<<13 {
		t.Errorf("the entries behind %d have %d bytes", two, bytes)
	}
	if err := log.DeleteRange(1, two+1); err != nil {
		t.Fatal(err)
	}
	if first := log.Newest(1 << 12); first > two+2 {
		t.Errorf("after a cut up to %d, two files begin at %d", two+1, first)
	}
}
