package consensus

import (
	"bytes"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// connectAs opens a connection with the certificate of a member.
func (n *network) connectAs(from, to *testServer) net.Conn {
	n.t.Helper()
	conn, err := from.cfg.Dial(n.timeoutContext(time.Second), to.Address)
	if err == nil {
		err = writePreface(n.timeoutContext(time.Second), conn, to.ID)
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { conn.Close() })
	return conn
}

// heapPeak measures the largest use of the heap while bytes are sent.
type heapPeak struct{ before, most int64 }

func newHeapPeak() *heapPeak { return &heapPeak{before: heapInUse()} }

func (p *heapPeak) sample() {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	p.most = max(p.most, int64(m.HeapAlloc)-p.before)
}

func (p *heapPeak) check(t *testing.T) {
	t.Helper()
	t.Logf("the heap grew by %d MiB at its peak", p.most>>20)
	if left := heapInUse() - p.before; p.most > 64<<20 || left > 64<<20 {
		t.Errorf("the heap has grown by %d MiB, and %d are left; want at most 64", p.most>>20, left>>20)
	}
}

// A member sends a message of 66 MiB. The connection must end before the message is complete and
// decoded. The shorter messages would need as much memory after decoding.
func TestHugeMessageIsRefusedEarly(t *testing.T) {
	large := "\x81\xa4Data\xc6\x00\x10\x00\x00" + strings.Repeat("x", 1<<20)
	for _, test := range []struct {
		name, head, block string
		most              int // bytes that are read
	}{
		{"one entry", "\x00\x81\xa7Entries\x91\x81\xa4Data\xc6\x04\x20\x00\x00", strings.Repeat("x", 64<<10), 1 << 20},
		{"many large entries", "\x00\x81\xa7Entries\xdc\x00\x20", large, maxMessage + 2<<20},
		{"a million empty entries", "\x00\x81\xa7Entries\xdd\x00\x10\x00\x00", strings.Repeat("\x80", 64<<10), 1 << 20},
		{"entries without end in small maps", "\x00\xdf\x00\x10\x00\x00", strings.Repeat("\xa7Entries\x90", 8<<10), 1 << 20},
		{"a long key", "\x00\x81\xdb\xff\xff\xff\xff", strings.Repeat("x", 64<<10), 1 << 20},
		{"lists in lists", "\x00\x81\xa1x", strings.Repeat("\x91", 64<<10), 1 << 20},
		{"an image that is not announced", "\x02\x81\xa4Size\x01", strings.Repeat("x", 64<<10), 1 << 20},
	} {
		t.Run(test.name, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				n.editConfig = n.useCertificates
				servers := n.startVoters(3)
				leader := n.leader()
				n.publish(leader, "before")
				conn, memory := n.connectAs(withoutServer(servers, leader)[0], leader), newHeapPeak()
				_, err := conn.Write([]byte(test.head))
				block, sent := []byte(test.block), 0
				for err == nil && sent < 66<<20 {
					_, err = conn.Write(block)
					sent += len(block)
					memory.sample()
				}
				if sent > test.most {
					t.Errorf("%d KiB of one message are read, want no more than %d", sent>>10, test.most>>10)
				}
				memory.check(t)
				n.publish(leader, "after")
			})
		})
	}
}

// The limit of one connection also applies to sixteen connections of the same peer together.
func TestPeerCanSendOneLargeMessageAtATime(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "before")
		large := []byte("\x81\xa4Data\xc6\x00\x10\x00\x00" + strings.Repeat("x", 1<<20))
		from, memory, sent := withoutServer(servers, leader)[0], newHeapPeak(), 0
		var conns []net.Conn
		for range maxPerDoor - 4 {
			conns = append(conns, n.connectAs(from, leader))
		}
		for _, conn := range conns {
			_, err := conn.Write([]byte("\x00\x81\xa7Entries\x9f"))
			for i := 0; err == nil && i < 10; i++ {
				_, err = conn.Write(large)
				sent += 1 << 20
				memory.sample()
			}
			// Unread bytes could exceed the limit later, and closing this connection would make room for the next.
			synctest.Wait()
		}
		if most := maxHeld + len(conns)<<20; sent > most {
			t.Errorf("%d MiB are read, want no more than %d", sent>>20, most>>20)
		}
		memory.check(t)
		n.publish(leader, "meanwhile")
		n.sleep(30 * time.Second) // none of them ends its message
		if door := leader.trans.inbound.open[from.ID]; door.held.Load() > 1<<20 {
			t.Errorf("%d bytes are still held", door.held.Load())
		}
		n.publish(leader, "after")
		n.waitUntilAllEqual(servers...)
	})
}

// A server sends a huge answer. The server that asked, usually the leader, must not allocate memory
// for it.
func TestHugeAnswerIsRefusedEarly(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		asks := n.add("s1")
		for _, answer := range []string{"\xdb\x7f\xff\xff\xff", "\xa0\x81\xa5Peers\xc6\x7f\xff\xff\xff", "\xa0\xdf\x00\x10\x00\x00"} {
			liar := &pipeListener{address: "liar:1", conns: make(chan net.Conn), closed: make(chan struct{}), net: n}
			n.listeners["liar:1"] = liar
			sent := make(chan int)
			go func() {
				conn, err := liar.Accept()
				if err != nil {
					return
				}
				go io.Copy(io.Discard, conn) //nolint:errcheck // what it is asked does not matter
				block, count := bytes.Repeat([]byte{0x80}, 64<<10), 0
				_, err = conn.Write([]byte(answer))
				for err == nil && count < 66<<20 {
					_, err = conn.Write(block)
					count += len(block)
				}
				conn.Close()
				sent <- count
			}()
			memory := newHeapPeak()
			vote := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: 3, ID: []byte("s1")}, Term: 1}
			if err := asks.trans.RequestVote("liar", "liar:1", vote, new(raft.RequestVoteResponse)); err == nil {
				t.Error("the answer is taken")
			}
			memory.sample()
			if got := <-sent; got > 1<<20 {
				t.Errorf("%d KiB of an answer are read", got>>10)
			}
			memory.check(t)
		}
	})
}
