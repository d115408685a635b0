package consensus

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// parseServers parses a list such as "a b? c@2". The suffix "?" marks a nonvoter. The suffix
// "@ADDRESS" replaces the default address, which is "ID:1".
func parseServers(text string) (out []Server) {
	for _, word := range strings.Fields(text) {
		word, port, moved := strings.Cut(word, "@")
		id := strings.TrimSuffix(word, "?")
		s := Server{ID: id, Address: id + ":1", Voter: id == word}
		if moved {
			s.Address = port
		}
		out = append(out, s)
	}
	return out
}

func TestNextChange(t *testing.T) {
	for _, test := range []struct {
		name, have, want string
		dead             string // ids that do not answer
		step             string
		waiting          string
	}{
		{"nothing to do", "a b", "a b", "", "", ""},
		{"a future voter is first added as a nonvoter", "a", "a b", "", "add as nonvoter: b at b:1", ""},
		{"a nonvoter is added", "a", "a b?", "", "add as nonvoter: b at b:1", ""},
		{"a caught-up server gets its vote", "a b?", "a b", "", "promote to voter: b at b:1", ""},
		{"an unreachable server is not promoted", "a b?", "a b", "b", "", "b has not caught up"},
		{"additions come before removals", "a b", "a c", "", "add as nonvoter: c at c:1", ""},
		{"promotions come before demotions", "a b c?", "a b? c", "", "promote to voter: c at c:1", ""},
		{"a voter is demoted", "a b c", "a b c?", "", "demote to nonvoter: c at c:1", ""},
		{"a server is removed", "a b c", "a b", "", "remove: c at c:1", ""},
		{"a silent server is removed", "a b c", "a b", "c", "remove: c at c:1", ""},
		{"a silent newcomer does not hold up a removal", "a b c d?", "a b d", "d", "remove: c at c:1", ""},
		{"a removal that ends the majority", "a b c", "a c", "c", "", "remove: b at b:1: only 1 of the remaining 2"},
		{"the leader is removed last", "a b c", "b", "", "remove: c at c:1", ""},
		{"the leader is removed", "a b", "b", "", "remove: a at a:1", ""},
		{"the leader is demoted last", "a b", "a? b", "", "demote to nonvoter: a at a:1", ""},
		{"the leader stays until the other changes are done", "a b c?", "b c", "c", "", "c has not caught up and has no vote yet; a is the leader and is changed last"},
		{"an address moves first", "a b", "a b@9 c", "", "move: b at 9", ""},
		{"a wiped server comes back under a new id", "a b c", "a b d@c:1", "", "remove: c at c:1", ""},
		{"an address that is still taken", "a b", "a@b:1 b@a:1", "", "", "a needs the address b:1, which b still uses"},
		{"a move that frees an address", "a b", "a b@9 c@b:1", "", "move: b at 9", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			isReachable := func(id string) bool { return !strings.Contains(test.dead, id) }
			step, waiting := nextChange(parseServers(test.have), parseServers(test.want), serverHealth{"a", isReachable, isReachable})
			got := ""
			if step != nil {
				got = step.String()
			}
			if got != test.step || !strings.HasPrefix(strings.Join(waiting, "; "), test.waiting) || (test.waiting == "" && len(waiting) > 0) {
				t.Fatalf("step %q, waiting %q; want %q, %q", got, waiting, test.step, test.waiting)
			}
		})
	}
}

// If all servers answer, the changes lead from any configuration to any other one. There is always
// a voter, and the leader is removed last.
func TestChangesLeadToTheWantedConfiguration(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(label string) (out []Server) {
			for _, id := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}), 1, 5, rapid.ID[string]).Draw(t, label) {
				out = append(out, Server{ID: id, Address: id + rapid.SampledFrom([]string{":1", ":2"}).Draw(t, "port"), Voter: rapid.Bool().Draw(t, "vote")})
			}
			out[0].Voter = true
			return out
		}
		have, want := draw("have"), draw("want")
		self := have[0].ID
		alwaysTrue := func(string) bool { return true }
		for range 30 {
			step, waiting := nextChange(have, want, serverHealth{self, alwaysTrue, alwaysTrue})
			if step == nil {
				if len(waiting) > 0 {
					t.Fatalf("waits for %v", waiting)
				}
				break
			}
			have = applyChange(have, *step)
			if !slices.ContainsFunc(have, func(s Server) bool { return s.Voter }) {
				t.Fatalf("%s leaves no voter", step)
			}
			if s, ok := findServer(have, self); !ok || !s.Voter {
				break // the leader was removed or demoted; its successor would continue
			}
		}
		if s, ok := findServer(want, self); ok && s.Voter && !sameServers(have, want) {
			t.Fatalf("ended with %v, want %v", have, want)
		}
	})
}

func applyChange(have []Server, c configChange) []Server {
	out := slices.DeleteFunc(slices.Clone(have), func(s Server) bool { return s.ID == c.affectedServer.ID })
	switch c.stepKind {
	case remove:
		return out
	case demote:
		c.affectedServer.Voter = false
	}
	return append(out, c.affectedServer)
}

func sameServers(a, b []Server) bool {
	byID := func(x, y Server) int { return strings.Compare(x.ID, y.ID) }
	return slices.Equal(slices.SortedFunc(slices.Values(a), byID), slices.SortedFunc(slices.Values(b), byID))
}

func TestInvalidServerListIsRefused(t *testing.T) {
	for _, test := range []struct {
		name    string
		want    []Server
		wantErr string
	}{
		{"nobody", nil, "at least one server must be a voter"},
		{"no voter", parseServers("a? b?"), "at least one server must be a voter"},
		{"the same id", parseServers("a a@2"), "server a is listed twice"},
		{"the same address", parseServers("a b@a:1"), "address a:1 is listed twice"},
		{"no id", []Server{{Address: "a:1", Voter: true}}, "needs both an id"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if err := validateServerList(test.want); err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Fatalf("got the wrong error: %v", err)
			}
		})
	}
}

func TestReconcileMakesTheWantedConfiguration(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(3)
		leader := n.leader()
		if err := withoutServer(n.servers, leader)[0].Reconcile(t.Context(), n.listServers()); !errors.Is(err, ErrNotLeader) {
			t.Fatalf("Reconcile on a follower returned %v, want ErrNotLeader", err)
		}
		n.publish(leader, "one")
		spare := n.add("s4")
		spare.Voter = false
		n.reconcile(leader, n.listServers()...)
		if !sameServers(leader.Servers(), n.listServers()) {
			t.Fatalf("the servers are %v, want %v", leader.Servers(), n.listServers())
		}
		n.waitUntilAllEqual(n.servers...)

		// The spare server replaces a voter that is lost for good.
		gone := withoutServer(n.servers, leader)[0]
		gone.stop()
		n.servers = withoutServer(n.servers, gone)
		spare.Voter = true
		n.reconcile(leader, n.listServers()...)

		// The leader removes itself, and the other servers continue without it.
		rest := withoutServer(n.servers, leader)
		var want []Server
		for _, s := range rest {
			want = append(want, s.Server)
		}
		if err := leader.Reconcile(n.timeoutContext(5*time.Second), want); err != nil {
			t.Fatal(err)
		}
		next := n.leader(rest...)
		n.publish(next, "two")
		n.waitUntilAllEqual(rest...)
		if _, err := leader.propose(n.timeoutContext(time.Second), "three"); !errors.Is(err, ErrNotLeader) {
			t.Fatalf("proposing to the removed leader: got %v, want ErrNotLeader", err)
		}
	})
}

func TestUnreachableNewServerCannotStopTheNetwork(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(1)
		leader := n.leader()
		want := append(n.listServers(), Server{ID: "ghost", Address: "ghost:1", Voter: true})
		for range 3 {
			err := leader.Reconcile(n.timeoutContext(5*time.Second), want)
			if err == nil || !strings.Contains(err.Error(), "ghost has not caught up") {
				t.Fatalf("got the wrong error: %v", err)
			}
			n.sleep(5 * time.Second)
		}
		n.publish(leader, "still here")
	})
}

func TestServerWithoutVoteDoesNotCount(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(3)
		for i := range 3 {
			n.add(fmt.Sprintf("spare%d", i)).Voter = false
		}
		leader := n.leader()
		n.reconcile(leader, n.listServers()...)
		n.publish(leader, "one")
		n.waitUntilAllEqual(n.servers...)
		for _, s := range withoutServer(n.servers[:3], leader) {
			s.gate.Cut()
		}
		// Four of six servers are connected, but only one of three voters.
		_, err := leader.propose(n.timeoutContext(10*time.Second), "two")
		if !errors.Is(err, ErrUnknownOutcome) {
			t.Fatalf("proposing with one voter and three nonvoters: got %v, want ErrUnknownOutcome", err)
		}
		n.sleep(10 * time.Second)
		for _, s := range n.servers {
			if s.Ready() {
				t.Fatalf("%s leads without a majority of the voters", s.ID)
			}
		}
	})
}

// After a network is recovered from an older state, a server's log may be longer than the leader's
// and contain different entries. Such a server must not become a voter. It would raise the required
// majority, but could not acknowledge any entry.
func TestAServerWithALongerLogOfItsOwnGetsNoVote(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "x")
		term := leader.raft.CurrentTerm()
		lastContact := contact{sentAt: time.Now(), sequence: leader.peers.nextSequence(), term: term, lastLogIndex: 1000}
		leader.peers.recordContact("other", lastContact)
		if leader.currentHealth(term).caughtUp("other") {
			t.Error("the server counts as caught up although none of its entries match")
		}
		lastContact.sequence, lastContact.matched = leader.peers.nextSequence(), leader.raft.CommitIndex()
		leader.peers.recordContact("other", lastContact)
		if !leader.currentHealth(term).caughtUp("other") {
			t.Error("the server does not count as caught up although it has all committed entries")
		}
	})
}
