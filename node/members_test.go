package node

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// If the hub gives two nodes the same address by mistake, the changes of other nodes must still be made.
func TestRecordWithTheAddressOfAnotherNodeIsIgnored(t *testing.T) {
	a, b, c := risk.ID{1}, risk.ID{2}, risk.ID{3}
	record := func(id risk.ID, raft string) *risk.NodeRecord {
		return &risk.NodeRecord{Node: id, Raft: raft, Suffrage: risk.Voter}
	}
	server := func(id risk.ID, number uint64, address string) consensus.Server {
		return consensus.Server{ID: serverID(id, number), Address: address, Voter: true}
	}
	present := []consensus.Server{server(a, 1, "a:1"), server(b, 1, "b:1")}
	for name, x := range map[string]struct {
		nodes   []*risk.NodeRecord
		said    []uint64
		want    []consensus.Server
		clashes int
	}{
		"a new incarnation":                        {[]*risk.NodeRecord{record(a, "a:1"), record(b, "b:1")}, []uint64{1, 2}, []consensus.Server{server(a, 1, "a:1"), server(b, 2, "b:1")}, 0},
		"a node that has never answered":           {[]*risk.NodeRecord{record(a, "a:1"), record(c, "c:1")}, []uint64{1, 0}, []consensus.Server{server(a, 1, "a:1")}, 0},
		"a new address":                            {[]*risk.NodeRecord{record(a, "a:2"), record(b, "b:1")}, []uint64{1, 1}, []consensus.Server{server(a, 1, "a:2"), server(b, 1, "b:1")}, 0},
		"the address of another node":              {[]*risk.NodeRecord{record(a, "b:1"), record(b, "b:1")}, []uint64{1, 2}, []consensus.Server{server(a, 1, "a:1"), server(b, 2, "b:1")}, 1},
		"a new node at the address of another one": {[]*risk.NodeRecord{record(a, "a:1"), record(c, "a:1"), record(b, "b:1")}, []uint64{1, 1, 1}, []consensus.Server{server(a, 1, "a:1"), server(b, 1, "b:1")}, 1},
		"two new nodes at one address":             {[]*risk.NodeRecord{record(c, "c:1"), record(risk.ID{4}, "c:1")}, []uint64{1, 1}, []consensus.Server{server(c, 1, "c:1")}, 1},
	} {
		want, clashes := serversFor(x.nodes, present, x.said)
		if !slices.Equal(want, x.want) || len(clashes) != x.clashes {
			t.Errorf("%s: %v, %d clashes; want %v, %d", name, want, len(clashes), x.want, x.clashes)
		}
	}
}
