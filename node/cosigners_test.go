package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/mod/sumdb/note"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// A checkpoint is a signed text that states the size and root hash of a node's ledger. Each
// cosignature is one line of that text. A risk.NodeRecord is the membership record of a node.

// verifyCheckpoint verifies the node's signature on its checkpoint, and returns the names of the
// cosigners.
func (m *Member) verifyCheckpoint(t *testing.T) (cosigners []string) {
	t.Helper()
	key, err := ledger.NewVerifier(fakeClusterOrigin, m.Record.LogKey.Bytes[:])
	if err != nil {
		t.Fatal(err)
	}
	opened, err := note.Open(m.Checkpoint(), note.VerifierList(key))
	if err != nil {
		t.Fatalf("checkpoint of %s with %d lines: %v", m.Record.Name, strings.Count(string(m.Checkpoint()), "\n"), err)
	}
	for _, sig := range opened.UnverifiedSigs {
		cosigners = append(cosigners, sig.Name)
	}
	return cosigners
}

// Without new commands, the checkpoint stays the same, and eventually every node cosigns it. The
// node must not serve all of the signatures, because parsers accept at most 100.
func TestCheckpointSignatureLimit(t *testing.T) {
	t.Parallel()
	cluster := NewFakeCluster(t, 120, 3)
	member := cluster.Members[7]
	cosigned := map[risk.ID]bool{}
	for range 20 {
		cluster.at = cluster.at.Add(recosignAfter + time.Second)
		if err := member.runRound(t.Context()); err != nil {
			t.Fatal(err)
		}
		for id := range member.newest.Load().cosignatures {
			cosigned[id] = true
		}
		member.verifyCheckpoint(t)
	}
	if len(cosigned) != len(cluster.Members) {
		t.Errorf("in %d rounds, %d of %d nodes have cosigned", 20, len(cosigned), len(cluster.Members))
	}
	if cosigners := member.verifyCheckpoint(t); len(cosigners) != 1+maxServedCosigners || !slices.Contains(cosigners, peerledger.CosignerName(fakeClusterOrigin, member.id)) {
		t.Errorf("got %d cosigners %v, want this node and maxServedCosigners others", len(cosigners), cosigners)
	}
}

func TestSelectedCosignaturesCoverAllInstitutions(t *testing.T) {
	self, now := risk.ID{1}, time.UnixMilli(1_000_000)
	lines := map[risk.ID]cosignerLine{self: {"own", "own", now}}
	for i := range 200 { // two large institutions, whose signatures are newer
		lines[risk.ID{2, byte(i)}] = cosignerLine{"many", fmt.Sprint("large-", i%2), now.Add(time.Duration(i) * time.Second)}
	}
	for i := range 10 { // ten small institutions with older signatures
		lines[risk.ID{3, byte(i)}] = cosignerLine{"few", fmt.Sprint("small-", i), now.Add(-time.Minute)}
	}
	selected := selectSignatureLines(lines, self)
	if len(selected) != 1+maxServedCosigners || selected[self].line != "own" {
		t.Errorf("%d lines are selected, and this node's line is %q", len(selected), selected[self].line)
	}
	for i := range 10 {
		if _, ok := selected[risk.ID{3, byte(i)}]; !ok {
			t.Errorf("the line of small-%d is not selected", i)
		}
	}
	for i := range 200 {
		if _, ok := selected[risk.ID{2, byte(i)}]; ok != (i >= 200-(maxServedCosigners-10)) {
			t.Errorf("line %d of the large institutions: selected %v", i, ok)
		}
	}
}

func TestCosignersAreChosenRoundRobin(t *testing.T) {
	var records []*risk.NodeRecord
	for i := range 50 {
		records = append(records, &risk.NodeRecord{Node: risk.ID{byte(i * 5), 1}, Suffrage: risk.NonVoter})
	}
	c := &checkpoints{base: &base{id: records[20].Node}}
	var order []risk.ID
	for range 49 {
		for _, r := range c.cosignersToAsk(records) {
			order = append(order, r.Node)
		}
	}
	for i, id := range order {
		if id == c.id || i >= 49 && id != order[i-49] {
			t.Fatalf("request %d goes to %s, which breaks the round-robin order", i, id)
		}
	}
	// The order is stable when one node leaves and another joins.
	next := order[0]
	records = slices.DeleteFunc(records, func(r *risk.NodeRecord) bool { return r.Node == c.lastAsked })
	records = append(records, &risk.NodeRecord{Node: risk.ID{0, 0, 1}, Suffrage: risk.NonVoter})
	if cosigners := c.cosignersToAsk(records); cosigners[0].Node != next {
		t.Errorf("want %s to be asked next, got %s", next, cosigners[0].Node)
	}
}

// In each round, a voter asks maxVotersPerRound other voters first, and then other nodes.
func TestVotersAlsoAskOtherVoters(t *testing.T) {
	var records []*risk.NodeRecord
	for i := range 40 {
		records = append(records, &risk.NodeRecord{Node: risk.ID{byte(i), 1}, Suffrage: []risk.Suffrage{risk.Voter, risk.NonVoter}[i%2]})
	}
	c := &checkpoints{base: &base{id: records[0].Node}}
	selected := map[risk.ID]bool{}
	for range 19 {
		cosigners := c.cosignersToAsk(records)
		if len(cosigners) != maxVotersPerRound+maxPeersPerRound {
			t.Fatalf("got %d cosigners, want maxVotersPerRound+maxPeersPerRound", len(cosigners))
		}
		for i, r := range cosigners {
			if selected[r.Node] = true; i < maxVotersPerRound && r.Suffrage != risk.Voter {
				t.Errorf("got non-voter %s, want a voter", r.Node)
			}
		}
	}
	if len(selected) != len(records)-1 {
		t.Errorf("got %d distinct cosigners, want %d", len(selected), len(records)-1)
	}
}

// A response that contains 100 copies of a signature is ignored.
func TestRepeatedCosignatureIsIgnored(t *testing.T) {
	cluster := NewFakeCluster(t, 3, 3)
	m := cluster.Members[0]
	originalAsk := m.ask
	m.ask = func(ctx context.Context, record *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error) {
		resp, err := originalAsk(ctx, record, note)
		if err == nil && record.Node == cluster.Members[1].id {
			resp.Line += strings.Repeat(resp.Line, 99)
		}
		return resp, err
	}
	cluster.Round(time.Second)
	if cosigners := m.verifyCheckpoint(t); len(cosigners) != 2 {
		t.Errorf("got cosigners %v, want 2", cosigners)
	}
}

// A checkpoint request waits for a cosigner that is briefly busy, but not for a cosigner that is
// down.
func TestCheckpointWaitsForBusyCosigner(t *testing.T) {
	for name, test := range map[string]struct{ refusals, cosigners int }{"busy for one round": {1, 3}, "down": {1 << 30, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := NewFakeCluster(t, 3, 3)
				m := cluster.Members[0]
				originalAsk, refused := m.ask, 0
				m.ask = func(ctx context.Context, record *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error) {
					if record.Node == cluster.Members[1].id && refused < test.refusals {
						refused++
						return nil, fmt.Errorf("%s is busy", record.Name)
					}
					return originalAsk(ctx, record, note)
				}
				ctx, cancel := context.WithCancel(t.Context())
				runErr := make(chan error, 1)
				go func() { runErr <- m.run(ctx) }()
				started := time.Now()
				head := m.waitForCheckpoint(t.Context())
				duration := time.Since(started)
				cancel()
				if err := <-runErr; err != nil {
					t.Error(err)
				}
				if head == nil || len(head.cosignatures) != test.cosigners || duration >= checkpointTimeout {
					t.Errorf("got unexpected checkpoint after %s: %+v", duration, head)
				}
			})
		})
	}
}
