package consensus

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"testing"
	"time"
)

// skewClocks returns the offsets of the servers' clocks. Every server refuses a time that is more
// than 30 s ahead of its own clock, as nodes do.
func (n *network) skewClocks() map[string]*atomic.Int64 {
	ahead := map[string]*atomic.Int64{}
	for _, id := range []string{"s1", "s2", "s3"} {
		ahead[id] = new(atomic.Int64)
	}
	n.editConfig = func(c *Config) {
		mine := ahead[c.ID]
		c.Now = func() time.Time { return time.Now().Add(time.Duration(mine.Load())) }
		c.Admit = func(_ string, payload []byte) error {
			if time.UnixMilli(int64(binary.BigEndian.Uint64(payload))).Sub(c.Now()) > 30*time.Second {
				return errors.New("the leader's stamp is ahead")
			}
			return nil
		}
	}
	return ahead
}

// A leader's clock is wrong during one proposal, or for good. The others refuse this entry and all
// later ones, but confirm its heartbeats. Another server must become the leader, and the entry must
// be dropped.
func TestLeaderWithRefusedEntriesIsReplaced(t *testing.T) {
	for name, lasts := range map[string]bool{"for a moment": false, "for good": true} {
		t.Run(name, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				ahead := n.skewClocks()
				servers := n.startVoters(3)
				leader := n.leader()
				n.publish(leader, "before")
				ahead[leader.ID].Store(int64(24 * time.Hour))
				if _, err := leader.propose(n.timeoutContext(2*time.Second), "from tomorrow"); !errors.Is(err, ErrUnknownOutcome) {
					t.Fatalf("the others took an entry from tomorrow: %v", err)
				}
				if !lasts {
					ahead[leader.ID].Store(0)
				}
				began := time.Now()
				n.waitUntil("writes go on", func() bool {
					for _, s := range servers {
						if s.Ready() {
							_, err := s.propose(n.timeoutContext(time.Second), "after")
							return err == nil
						}
					}
					return false
				})
				if took := time.Since(began); took > 20*time.Second {
					t.Errorf("writes went on after %s", took)
				}
				n.waitUntilAllEqual(servers...)
				for _, text := range leader.machine.texts() {
					if text == "from tomorrow" {
						t.Error("an entry that nobody admitted was applied")
					}
				}
			})
		})
	}
}

// If one voter is down, no other server can replace the leader. So it stays the leader, and accepts
// entries again when the third voter is back.
func TestLeaderWithoutASuccessorStays(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		ahead := n.skewClocks()
		servers := n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "before")
		n.waitUntilAllEqual(servers...)
		away := withoutServer(servers, leader)[0]
		away.gate.Cut()
		ahead[leader.ID].Store(int64(24 * time.Hour))
		_, _ = leader.propose(n.timeoutContext(2*time.Second), "from tomorrow") // it stays open
		ahead[leader.ID].Store(0)
		n.sleep(time.Minute)
		if !leader.Ready() {
			t.Error("the leader has stood aside for nobody")
		}
		away.gate.Heal()
		n.waitUntil("writes go on", func() bool {
			_, err := n.leader().propose(n.timeoutContext(time.Second), "after")
			return err == nil
		})
		n.waitUntilAllEqual(servers...)
	})
}

// The last entries of a server's log may be from an older leader, and be dropped later. They must
// not be reported as entries that the server has to keep.
func TestUnconfirmedEntriesAreNotReported(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		servers := n.startVoters(3)
		old := n.leader()
		n.publish(old, "x")
		n.waitUntilAllEqual(servers...)
		old.gate.Cut()
		for range 20 {
			go old.propose(n.timeoutContext(200*time.Millisecond), "tail") //nolint:errcheck // no server accepts it
		}
		n.sleep(5 * time.Second)
		next := n.leader(withoutServer(servers, old)...)
		n.publish(next, "y")
		dead := make(chan struct{})
		var once atomic.Bool
		old.store.setFault(func(step string, _ uint64) error { // it ends after it has dropped the last entries
			if step != "append" {
				return nil
			}
			if once.CompareAndSwap(false, true) {
				close(dead)
			}
			old.gate.Cut()
			return errors.New("killed")
		})
		old.gate.Heal()
		<-dead
		last, err := old.store.LastIndex()
		if err != nil {
			t.Fatal(err)
		}
		if seen, _ := next.LastSeen(old.ID); seen.Last > last {
			t.Errorf("it holds entries up to %d, and was seen with %d", last, seen.Last)
		}
		other := withoutServer(withoutServer(servers, old), next)[0]
		if seen, _ := next.LastSeen(other.ID); seen.Last < 4 {
			t.Errorf("what the third has agreed to is seen up to %d", seen.Last)
		}
	})
}
