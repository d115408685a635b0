package consensus

import (
	"sync"
	"testing"
	"time"
)

// If a leader has stored an entry, all servers apply it, or the leader learns that they do not.
// This holds after a loss of leadership and after a crash.
func TestStoredEntryIsAppliedOrReturned(t *testing.T) {
	for name, crash := range map[string]bool{"it loses its leadership": false, "it crashes": true} {
		t.Run(name, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				var mu sync.Mutex
				dropped := map[string]int{}
				n.editConfig = func(cfg *Config) {
					cfg.OnDropped = func(payload []byte) {
						mu.Lock()
						defer mu.Unlock()
						dropped[cfg.ID+" "+string(payload[8:])]++
					}
				}
				servers := n.startVoters(3)
				leader := n.leader()
				n.publish(leader, "before")
				leader.gate.Cut()
				stored := make(chan struct{})
				failed := make(chan error, 1)
				go func() {
					_, _, err := leader.ProposeStored(n.timeoutContext(3*time.Second), func(at int64) []byte { return payload(at, "promised") }, func() { close(stored) })
					failed <- err
				}()
				<-stored
				if err := <-failed; err == nil {
					t.Fatal("a leader without a majority has an entry committed")
				}
				if crash {
					leader.stop()
				}
				next := n.leader(withoutServer(servers, leader)...)
				n.publish(next, "after")
				leader.gate.Heal()
				if crash {
					leader.start()
				}
				n.waitUntil("the promised entry is handed back", func() bool {
					mu.Lock()
					defer mu.Unlock()
					return dropped[leader.ID+" promised"] == 1
				})
				n.waitUntilAllEqual(servers...)
				if len(dropped) != 1 {
					t.Errorf("dropped are %v", dropped)
				}
			})
		})
	}
}
