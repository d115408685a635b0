package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// ledgerTransport is an HTTP transport that serves the ledger of one node of a FakeCluster.
type ledgerTransport struct {
	cluster *FakeCluster
	name    string
}

func (s ledgerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Path = "/" + s.name + r.URL.Path
	recorder := httptest.NewRecorder()
	s.cluster.Ledgers().ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

// records returns the membership record of each node.
func (c *FakeCluster) records() (all []*risk.NodeRecord) {
	for _, m := range c.Members {
		all = append(all, m.Record)
	}
	return all
}

// headAt returns the ledger's size and root hash as of the given size.
func (c *FakeCluster) headAt(size uint64) risk.Head {
	c.t.Helper()
	root, err := ledger.RootAt(size, c.store.Hashes)
	if err != nil {
		c.t.Fatal(err)
	}
	return risk.Head{Size: size, Root: risk.Hash(root)}
}

func TestPeerLedgerCompare(t *testing.T) {
	cluster := NewFakeCluster(t, 4, 3)
	movedNode := *cluster.Members[3].Record
	for i := range 300 { // more than one tile of 256 leaves
		movedNode.API = fmt.Sprintf("192.0.2.1:%d", 8000+i)
		cluster.applyCommand(cluster.hub, &movedNode, nil, nil)
	}
	cluster.Round(time.Second)
	p := &peerledger.Client{Node: cluster.Members[3].Record, HTTP: &http.Client{Transport: ledgerTransport{cluster, "n4"}}}
	peerLedger, err := p.Checkpoint(t.Context(), fakeClusterOrigin, cluster.records())
	if err != nil || peerLedger.Size != cluster.store.Head().Size || len(peerLedger.Cosigners) != 3 {
		t.Fatalf("got checkpoint %+v, %v; want the full size and 3 cosigners", peerLedger, err)
	}
	for range 3 {
		cluster.AddLeaf(cluster.Members[0], cluster.Now())
	}
	forged := cluster.headAt(peerLedger.Size - 20)
	forged.Root[0]++
	for _, test := range []struct {
		name      string
		localHead risk.Head
		want      peerledger.Relation
	}{
		{"the peer has 290 more leaves", cluster.headAt(peerLedger.Size - 290), peerledger.Longer},
		{"the peer has one more leaf", cluster.headAt(peerLedger.Size - 1), peerledger.Longer},
		{"the local ledger is empty", risk.Head{}, peerledger.Longer},
		{"the same size", cluster.headAt(peerLedger.Size), peerledger.Equal},
		{"the peer has three fewer leaves", cluster.store.Head(), peerledger.Shorter},
		{"another history", forged, peerledger.Forked},
	} {
		if got, err := peerLedger.Compare(t.Context(), test.localHead, cluster.store.Hashes); err != nil || got != test.want {
			t.Errorf("%s: got relation %d, %v; want %d", test.name, got, err, test.want)
		}
	}
	for _, index := range []uint64{0, 255, 256, peerLedger.Size - 1} {
		want, err := cluster.store.Leaf(index)
		if err != nil {
			t.Fatal(err)
		}
		if leaf, err := peerLedger.Leaf(t.Context(), index); err != nil || string(leaf.Encode()) != string(want) {
			t.Errorf("leaf %d: got %+v, %v; want the stored leaf", index, leaf, err)
		}
	}
}

// A node could forge a ledger and have its own institution's nodes cosign it. So only a cosignature
// from another institution counts as proof.
func TestIsCosignedRequiresAnotherInstitution(t *testing.T) {
	c := NewFakeCluster(t, 4, 3)
	c.Members[2].Record.Institution = c.Members[3].Record.Institution
	c.Round(time.Second)
	text, record := string(c.Members[3].Checkpoint()), c.Members[3].Record
	body, lines, _ := strings.Cut(text, "\n\n")
	keepCosignatures := func(ids ...risk.ID) []byte {
		selected := body + "\n\n"
		for line := range strings.Lines(lines) {
			name := strings.Fields(line)[1]
			for _, id := range ids {
				if name == peerledger.CosignerName(fakeClusterOrigin, id) {
					selected += line
				}
			}
			if name == fakeClusterOrigin {
				selected += line
			}
		}
		return []byte(selected)
	}
	for _, test := range []struct {
		name       string
		note       []byte
		wantProven bool
	}{
		{"signed only by the node itself", keepCosignatures(), false},
		{"cosigned only by the node itself", keepCosignatures(record.Node), false},
		{"cosigned by another node of the same institution", keepCosignatures(record.Node, c.Members[2].Record.Node), false},
		{"cosigned by a node of another institution", keepCosignatures(c.Members[0].Record.Node), true},
	} {
		l, err := peerledger.Open(test.note, fakeClusterOrigin, c.records(), record)
		if err != nil || l.IsCosigned() != test.wantProven {
			t.Errorf("%s: proven %v, %v", test.name, l != nil && l.IsCosigned(), err)
		}
	}
	if l, err := peerledger.Open([]byte(text), fakeClusterOrigin, []*risk.NodeRecord{record}, record); err != nil || l.IsCosigned() {
		t.Errorf("cosigned by nodes without a record: %+v, %v", l, err)
	}
	if l, err := peerledger.Open([]byte(text), fakeClusterOrigin, c.records(), c.Members[0].Record); err == nil {
		t.Errorf("the checkpoint of another node is accepted: %+v", l)
	}
}
