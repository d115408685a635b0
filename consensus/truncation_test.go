package consensus

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/hashicorp/raft"
)

// modelledLog is a log on disk, together with the entries that it should have.
type modelledLog struct {
	logStore
	t       *testing.T
	dir     string
	entries []*raft.Log
	next    uint64 // index of the next entry
	term    uint64
}

func openModelledLog(t *testing.T, dir string) *modelledLog {
	m := &modelledLog{t: t, dir: dir, next: 1, term: 1}
	m.open()
	t.Cleanup(func() { m.must(m.Close()) })
	return m
}

func (m *modelledLog) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *modelledLog) open() {
	m.t.Helper()
	log, err := openLog(m.dir, newSilentRaftLogger())
	m.must(err)
	m.logStore = log
}

func (m *modelledLog) reopen() {
	m.t.Helper()
	m.must(m.Close())
	m.open()
}

func (m *modelledLog) append(count, size int) {
	m.t.Helper()
	var batch []*raft.Log
	for range count {
		data := fmt.Appendf(nil, "%d/%d%*s", m.term, m.next, size, "")
		batch = append(batch, &raft.Log{Index: m.next, Term: m.term, Data: data})
		m.next++
	}
	m.must(m.StoreLogs(batch))
	m.entries = append(m.entries, batch...)
}

// dropLast deletes the newest entries, as a follower does for the leader of a new term.
func (m *modelledLog) dropLast(count int) {
	m.t.Helper()
	m.must(m.DeleteRange(m.next-uint64(count), m.next-1))
	m.entries = m.entries[:len(m.entries)-count]
	m.next -= uint64(count)
	m.term++
}

func (m *modelledLog) dropFirst(count int) {
	m.t.Helper()
	m.must(m.DeleteRange(m.entries[0].Index, m.entries[count-1].Index))
	m.entries = m.entries[count:]
}

func (m *modelledLog) verify() {
	m.t.Helper()
	var wantFirst, wantLast uint64
	if len(m.entries) > 0 {
		wantFirst, wantLast = m.entries[0].Index, m.next-1
	}
	first, last, err := firstAndLastIndex(m)
	if err != nil || first != wantFirst || last != wantLast {
		m.t.Fatalf("got entries %d to %d (%v), want %d to %d", first, last, err, wantFirst, wantLast)
	}
	for _, want := range m.entries {
		var got raft.Log
		if err := m.GetLog(want.Index, &got); err != nil || !bytes.Equal(got.Data, want.Data) {
			m.t.Fatalf("entry %d is %.12q (%v), want %.12q", want.Index, got.Data, err, want.Data)
		}
	}
}

const smallSegment = 4 << 10

func TestTruncatedLogOpensAgain(t *testing.T) {
	log := openModelledLog(t, t.TempDir())
	log.append(5, 10)
	log.dropLast(2)
	log.append(3, 10)
	log.dropLast(1)
	log.reopen()
	log.verify()
}

func TestTruncationRightAfterAFileWasFilled(t *testing.T) {
	useShortFiles(t, smallSegment)
	log := openModelledLog(t, t.TempDir())
	for range 30 {
		log.append(3, smallSegment/2)
		log.dropLast(1)
		log.append(1, 10)
		log.verify()
	}
	log.reopen()
	log.verify()
}

func TestLogKeepsItsEntriesThroughRandomDeletions(t *testing.T) {
	useShortFiles(t, smallSegment)
	random := rand.New(rand.NewPCG(1, 2))
	log := openModelledLog(t, t.TempDir())
	for range 400 {
		switch step := random.IntN(10); {
		case step < 6 || len(log.entries) == 0:
			log.append(1+random.IntN(4), random.IntN(smallSegment/3))
		case step < 8:
			log.dropLast(1 + random.IntN(min(len(log.entries), 6)))
		case step < 9:
			log.dropFirst(1 + random.IntN(len(log.entries)))
		default:
			log.verify()
			log.reopen()
		}
	}
	log.verify()
}
