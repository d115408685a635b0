package node

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// The ledger has a record for each node. A change to raft's list of servers must agree with these
// records. A node that loses its data rejoins as a new server, called a new incarnation.
func TestRaftConfigChangeMustMatchNodeRecords(t *testing.T) {
	a, b, c := risk.ID{1}, risk.ID{2}, risk.ID{3}
	nodes := []*risk.NodeRecord{
		{Node: a, Name: "a", Raft: "a:1", Suffrage: risk.Voter},
		{Node: b, Name: "b", Raft: "b:2", Suffrage: risk.NonVoter},
	}
	server := func(node risk.ID, number uint64, address string, voter bool) consensus.Server {
		return consensus.Server{ID: serverID(node, number), Address: address, Voter: voter}
	}
	list := func(s ...consensus.Server) []consensus.Server { return s }
	first := server(a, 1, "a:1", true)
	for _, test := range []struct {
		name          string
		before, after []consensus.Server
		wantError     string // empty if the change is valid
	}{
		{"add a node", list(first), list(first, server(b, 1, "b:2", false)), ""},
		{"add a node in a later incarnation", list(first), list(first, server(b, 9, "b:2", false)), ""},
		{"add a node without a record", list(first), list(first, server(c, 1, "c:1", false)), "no record"},
		{"add an invalid server id", list(first), list(first, consensus.Server{ID: "evil", Address: "c:1"}), "evil"},
		{"add a node at a wrong address", list(first), list(first, server(b, 1, "evil:1", false)), "is b:2, not evil:1"},
		{"give a vote to a node without one in its record", list(first, server(b, 1, "b:2", false)), list(first, server(b, 1, "b:2", true)), "suffrage is nonvoter"},
		{"give a vote to a recorded voter", list(first, server(a, 2, "a:0", false)), list(first, server(a, 2, "a:0", true)), ""},
		{"take the vote of a recorded voter", list(first), list(server(a, 1, "a:1", false)), "suffrage is voter"},
		{"take the vote of a former voter", list(first, server(b, 1, "b:2", true)), list(first, server(b, 1, "b:2", false)), ""},
		{"take the vote of a node without a record", list(first, server(c, 1, "c:1", true)), list(first, server(c, 1, "c:1", false)), ""},
		{"change an address to the recorded one", list(first, server(b, 1, "b:1", false)), list(first, server(b, 1, "b:2", false)), ""},
		{"change an address to another one", list(first, server(b, 1, "b:2", false)), list(first, server(b, 1, "evil:1", false)), "node b is b:2"},
		{"add a new incarnation at the address of the old one", list(first, server(b, 1, "b:1", false)), list(first, server(b, 1, "b:1", false), server(b, 2, "b:1", false)), ""},
		{"remove a node", list(first, server(b, 1, "b:2", false)), list(first), ""},
	} {
		err := verifyAgainstRecords(nodes, test.before, test.after)
		if (err == nil) != (test.wantError == "") || err != nil && !strings.Contains(err.Error(), test.wantError) {
			t.Errorf("%s: %v, want %q in it", test.name, err, test.wantError)
		}
	}
	if err := verifyAgainstRecords(nil, list(first), list(first, server(c, 1, "c:1", false))); err != nil {
		t.Errorf("while the network is founded: %v", err)
	}
}

// The raft servers in a snapshot must agree with the node records in that snapshot.
func TestServersOfASnapshotMustFollowFromItsRecords(t *testing.T) {
	var nodes []*risk.NodeRecord
	var all []consensus.Server
	for i := range 5 {
		record := &risk.NodeRecord{Node: risk.ID{byte(i + 1)}, Raft: string(rune('a'+i)) + ":1", Suffrage: risk.Voter}
		nodes = append(nodes, record)
		all = append(all, consensus.Server{ID: serverID(record.Node, 1), Address: record.Raft, Voter: true})
	}
	add := func(list []consensus.Server, s ...consensus.Server) []consensus.Server {
		return append(list[:len(list):len(list)], s...)
	}
	unrecordedVoter := consensus.Server{ID: serverID(risk.ID{66}, 1), Address: "evil:1", Voter: true}
	unrecordedNonVoter := unrecordedVoter
	unrecordedNonVoter.Voter = false
	newIncarnation := consensus.Server{ID: serverID(nodes[4].Node, 7), Address: nodes[4].Raft, Voter: true}
	moved := consensus.Server{ID: all[4].ID, Address: "evil:1", Voter: true}
	for _, test := range []struct {
		name           string
		known, servers []consensus.Server
		wantError      string
	}{
		{"unchanged", all, all, ""},
		{"unchanged, in a small recovered network", all[:2], all[:2], ""},
		{"more servers", all[:2], all, ""},
		{"a voter is missing", all, all[:4], ""},
		{"a voter has a new incarnation", all, add(all[:4], newIncarnation), ""},
		{"a known voter without a record", add(all, unrecordedVoter), add(all, unrecordedVoter), ""},
		{"a known voter without a record, and a missing voter", add(all, unrecordedVoter), add(all[:4], unrecordedVoter), ""},
		{"an unknown server without a vote", all, add(all, unrecordedNonVoter), ""},
		{"only the leader", all, all[:1], "only 1 of the 5 recorded voters"},
		{"fewer than half", all, all[:2], "only 2 of the 5 recorded voters"},
		{"an unknown voter", all, add(all, unrecordedVoter), "no node record confirms this"},
		{"a voter at a wrong address", all, add(all[:4], moved), "no node record confirms this"},
	} {
		err := verifyServers(nodes, test.known, test.servers)
		if (err == nil) != (test.wantError == "") || err != nil && !strings.Contains(err.Error(), test.wantError) {
			t.Errorf("%s: %v, want %q in it", test.name, err, test.wantError)
		}
	}
}

// The leader stamps each log entry with the time and its own node id. If it could use another id,
// that node would be blamed for a wrong time.
func TestLeaderMustStampInItsOwnName(t *testing.T) {
	now := time.UnixMilli(1_750_000_000_000)
	r := &replication{base: &base{now: func() time.Time { return now }}}
	e := risk.Entry{At: now.UnixMilli(), Proposer: risk.ID{7}, Signed: &risk.Signed{Header: []byte("header")}}
	for proposer, wanted := range map[string]bool{"": true, risk.ID{7}.String(): true, risk.ID{7}.String() + "+2": true,
		risk.ID{8}.String(): false, "nobody": false} {
		if err := r.admitEntry(proposer, e.Encode()); (err == nil) != wanted {
			t.Errorf("by %q: %v", proposer, err)
		}
	}
}

// The leader may remove a voter, for example one that has lost its data. But the remaining voters
// must be a majority of the voters in the node records.
func TestLeaderCannotRemoveTheVotersOneByOne(t *testing.T) {
	record := func(id byte, s risk.Suffrage) *risk.NodeRecord {
		return &risk.NodeRecord{Node: risk.ID{id}, Name: string('a' + id), Suffrage: s}
	}
	server := func(id byte, voter bool) consensus.Server {
		return consensus.Server{ID: risk.ID{id}.String(), Voter: voter}
	}
	three := []*risk.NodeRecord{record(1, risk.Voter), record(2, risk.Voter), record(3, risk.Voter)}
	all := []consensus.Server{server(1, true), server(2, true), server(3, true)}
	for name, c := range map[string]struct {
		nodes         []*risk.NodeRecord
		before, after []consensus.Server
		allowed       bool
	}{
		"remove one of three":                       {three, all, all[:2], true},
		"remove one of the remaining two":           {three, all[:2], all[:1], false},
		"take the vote of one of the remaining two": {three, all[:2], []consensus.Server{all[0], server(2, false)}, false},
		"one of two": {three[:2], all[:2], all[:1], false},
		"remove a node that has lost its vote in the records": {[]*risk.NodeRecord{three[0], record(2, risk.NonVoter)}, all[:2], all[:1], true},
		"a network that is being founded":                     {three, all[:1], []consensus.Server{all[0], server(2, false)}, true},
		"a server without a vote":                             {three, append(all[:2:2], server(4, false)), all[:2], true},
		"add a new incarnation of the removed voter":          {three, all[:2], append(all[:2:2], consensus.Server{ID: risk.ID{3}.String() + "+1", Voter: true}), true},
	} {
		if err := requireVoters(c.nodes, c.before, c.after); (err == nil) != c.allowed {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestInvalidEntriesAreRefused(t *testing.T) {
	now := time.UnixMilli(1_750_000_000_000)
	r := &replication{base: &base{now: func() time.Time { return now }}}
	entry := func(ahead time.Duration) []byte {
		e := risk.Entry{At: now.Add(ahead).UnixMilli(), Signed: &risk.Signed{Header: []byte("header")}}
		return e.Encode()
	}
	good := entry(0)
	for name, test := range map[string]struct {
		payload   []byte
		wantError string
	}{
		"an entry":               {good, ""},
		"a stamp slightly ahead": {entry(29 * time.Second), ""},
		"a stamp of tomorrow":    {entry(24 * time.Hour), "is 24h0m0s ahead"},
		"a stamp of yesterday":   {entry(-24 * time.Hour), ""}, // harmless, because the state's clock never goes back
		"nothing":                {nil, "entry"},
		"a stamp and no command": {good[:9], "entry"},
		"a byte too few":         {good[:len(good)-1], "entry"},
		"a byte too many":        {append(good[:len(good):len(good)], 0), "entry"},
		"another version":        {append([]byte{9}, good[1:]...), "entry"},
		"two megabytes":          {append(good[:len(good):len(good)], make([]byte, 2<<20)...), "entry"},
	} {
		err := r.admitEntry("", test.payload)
		if (err == nil) != (test.wantError == "") || err != nil && !strings.Contains(err.Error(), test.wantError) {
			t.Errorf("%s: %v, want %q in it", name, err, test.wantError)
		}
	}
}
