package consensus

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/testkit/tier"
)

var lateSeeds = flag.Int("late-seeds", tier.Count(2, 10), "number of seeds of TestLateMessages")

// TestLateMessages cuts links, holds up requests and answers by their kind, transfers leadership and
// restarts servers. A seed repeats these faults, but not the order of goroutines.
func TestLateMessages(t *testing.T) {
	for seed := range uint64(*lateSeeds) {
		t.Run(fmt.Sprintf("seed-%d", seed), func(t *testing.T) {
			withFaultyLinks(t, func(t *testing.T, n *network, l *links) {
				run := &lateRun{t: t, net: n, links: l, random: rand.New(rand.NewPCG(seed, 0)), leaders: map[uint64]string{}}
				run.play()
			})
		})
	}
}

// lateRun is one run of TestLateMessages.
type lateRun struct {
	t       *testing.T
	net     *network
	links   *links
	random  *rand.Rand
	clients sync.WaitGroup

	mu           sync.Mutex
	leaders      map[uint64]string // by term
	acknowledged []string
}

func (r *lateRun) play() {
	n := r.net
	n.editConfig = func(c *Config) {
		r.links.connect(c)
		truncateOften(c)
	}
	for _, s := range n.startVoters(3) {
		r.watchElections(s)
	}
	for step := range 600 {
		if r.random.IntN(8) == 0 {
			r.changeLinks()
		}
		for _, s := range n.servers {
			r.act(s, fmt.Sprintf("%d at %s", step, s.ID))
		}
		n.sleep(100 * time.Millisecond)
	}
	r.links.setAll(linkFaults{})
	r.clients.Wait()
	r.verify()
}

func (r *lateRun) watchElections(s *testServer) {
	s.raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if state, isState := o.Data.(raft.RaftState); isState && state == raft.Leader {
			r.recordLeader(s.ID, o.Raft.CurrentTerm())
		}
		return false
	}))
}

func (r *lateRun) recordLeader(server string, term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if other, isTaken := r.leaders[term]; isTaken {
		r.t.Errorf("%s and %s both lead in term %d", other, server, term)
	}
	r.leaders[term] = server
}

// changeLinks gives about half of the links new faults.
func (r *lateRun) changeLinks() {
	for _, from := range r.net.servers {
		for _, to := range withoutServer(r.net.servers, from) {
			if r.random.IntN(2) == 0 {
				faults := linkFaults{isCut: r.random.IntN(2) == 0, holdRequest: r.randomHold(6), holdAnswer: r.randomHold(3)}
				r.links.set(from, to, faults)
			}
		}
	}
}

// randomHold delays one in oneIn kinds of message, sometimes beyond Config.IOTimeout.
func (r *lateRun) randomHold(oneIn int) hold {
	var delays [messageKinds]time.Duration
	for kind := range delays {
		if r.random.IntN(oneIn) == 0 {
			delays[kind] = time.Duration(r.random.IntN(7000)) * time.Millisecond
		}
	}
	return func(ctx context.Context, kind messageKind) {
		if delays[kind] == 0 {
			return // under synctest, concurrent receives from expired timers crash the race detector of Go 1.26
		}
		select {
		case <-time.After(delays[kind]):
		case <-ctx.Done():
		}
	}
}

// act usually proposes a text at the server, which refuses it unless it leads.
func (r *lateRun) act(s *testServer, text string) {
	r.restartIfAsked(s)
	process := *s
	ctx := r.net.timeoutContext(2 * time.Second)
	switch choice := r.random.IntN(500); {
	case choice == 0:
		r.restart(s)
	case choice < 15:
		r.clients.Go(func() { _ = process.TransferLeadership(ctx) })
	default:
		r.clients.Go(func() {
			if _, err := process.propose(ctx, text); err == nil {
				r.mu.Lock()
				defer r.mu.Unlock()
				r.acknowledged = append(r.acknowledged, text)
			}
		})
	}
}

// restartIfAsked does what a node does after ErrRestart.
func (r *lateRun) restartIfAsked(s *testServer) {
	select {
	case err := <-s.Failed():
		if !errors.Is(err, ErrRestart) {
			r.t.Fatalf("%s has failed: %v", s.ID, err)
		}
		r.restart(s)
	default:
	}
}

func (r *lateRun) restart(s *testServer) {
	s.stop()
	s.machine = s.machine.crash()
	s.start()
	r.watchElections(s)
}

// verify waits for the network to recover. All servers must then have the same commands, which
// include each acknowledged one.
func (r *lateRun) verify() {
	n := r.net
	n.waitUntil("all have applied a last command", func() bool {
		isComplete := true
		for _, s := range n.servers {
			r.restartIfAsked(s)
			if !slices.Contains(s.machine.texts(), "last") {
				isComplete = false
			}
		}
		for _, s := range n.servers {
			if !isComplete && s.Ready() {
				_, _ = s.propose(n.timeoutContext(time.Second), "last")
			}
		}
		return isComplete
	})
	untilLast := func(s *testServer) []string {
		texts := s.machine.texts()
		return texts[:slices.Index(texts, "last")]
	}
	applied := untilLast(n.servers[0])
	for _, s := range n.servers[1:] {
		if got := untilLast(s); !slices.Equal(got, applied) {
			r.t.Errorf("%s has applied %q, but %s %q", s.ID, got, n.servers[0].ID, applied)
		}
	}
	for _, text := range r.acknowledged {
		if !slices.Contains(applied, text) {
			r.t.Errorf("%q was acknowledged, but is not applied", text)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.t.Logf("%d elections, %d acknowledged commands", len(r.leaders), len(r.acknowledged))
}
