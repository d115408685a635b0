package node

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/replica/ledgerhttp"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// FakeCluster simulates many nodes, each from a different institution. They share the data and
// clock of one testNode. Like real nodes, they cosign each other's ledger checkpoints, but through
// direct calls instead of a network.
type FakeCluster struct {
	*testNode
	Members []*Member
}

// Member is one node of a FakeCluster, not a member institution.
type Member struct {
	*checkpoints
	Record   *risk.NodeRecord
	Sent     atomic.Int64 // cosignature requests sent
	Received atomic.Int64 // cosignature requests received
}

// NewFakeCluster returns a FakeCluster of the given size. The first members are voters in raft
// elections. Each member starts its round-robin over cosigners at a random position, as if the
// nodes had different uptimes.
func NewFakeCluster(t testing.TB, nodes, voters int) *FakeCluster {
	t.Helper()
	c := &FakeCluster{testNode: newTestNode(t)}
	rng := rand.New(rand.NewPCG(1, uint64(nodes)))
	for i := range nodes {
		var seed [ed25519.SeedSize]byte
		binary.BigEndian.PutUint32(seed[:], uint32(i))
		key, id := ed25519.NewKeyFromSeed(seed[:]), sha256.Sum256(seed[:])
		record := &risk.NodeRecord{Node: risk.ID(id[:16]), Name: fmt.Sprintf("n%d", i+1), Institution: fmt.Sprintf("bank-%d", i+1),
			Raft: "192.0.2.1:7001", API: "192.0.2.1:7002", HTTP: "192.0.2.1:7003", Suffrage: risk.NonVoter,
			LogKey: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}}
		if i < voters {
			record.Suffrage = risk.Voter
		}
		dir := t.TempDir()
		b := &base{id: record.Node, cfg: config.Config{Data: dir, Anchor: dir}, log: c.log, now: c.now,
			creds: &identity.Credentials{Identity: identity.Identity{Institution: record.Institution, Role: identity.RoleNode, Name: record.Name}}}
		m := &Member{Record: record, checkpoints: newCheckpoints(b, newRecovery(b, nil, nil), nil, nil, key)}
		m.ask = func(ctx context.Context, callee *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error) {
			return c.requestCosignature(ctx, m, callee, note)
		}
		binary.BigEndian.PutUint64(m.lastAsked[:], rng.Uint64())
		c.Members = append(c.Members, m)
		c.applyCommand(c.hub, record, nil, nil)
	}
	for _, m := range c.Members {
		m.useStateOf(c.testNode)
	}
	return c
}

// useStateOf makes m use the store and checker of node.
func (m *Member) useStateOf(node *testNode) {
	m.store, m.checker = node.store, node.checker
	m.recovery.anchor = &anchor{dir: m.cfg.Data, last: ledger.Anchor{Network: risk.Hash(node.networkID), Node: m.id}}
	if err := m.recovery.useState(node.store); err != nil {
		panic(err)
	}
}

func (c *FakeCluster) requestCosignature(ctx context.Context, caller *Member, callee *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error) {
	for _, m := range c.Members {
		if m.id == callee.Node {
			caller.Sent.Add(1)
			m.Received.Add(1)
			return m.cosign(ctx, caller.Record, fakeClusterOrigin, note)
		}
	}
	return nil, fmt.Errorf("unknown node %s", callee.Name)
}

// fakeClusterOrigin is the name of the cluster's ledger.
const fakeClusterOrigin = "net.example/log"

// Origin returns the name of the ledger.
func (c *FakeCluster) Origin() string { return fakeClusterOrigin }

// ID returns the id of the network.
func (c *FakeCluster) ID() risk.Hash { return c.networkID }

// AddLeaf appends a command to the ledger, with the given proposer and timestamp.
func (c *FakeCluster) AddLeaf(proposer *Member, at time.Time) {
	c.t.Helper()
	key := ed25519.NewKeyFromSeed(binary.BigEndian.AppendUint64(make([]byte, 24), c.index+1))
	signed, entry := c.sign(c.hub, &risk.AddKey{Reporter: c.bank.id, Key: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}}, nil, nil)
	entry.Data = (&risk.Entry{At: at.UnixMilli(), Proposer: proposer.id, Signed: signed}).Encode()
	if applied := c.store.Apply([]store.Entry{entry})[0]; applied.Err != nil || applied.Result.Refusal != nil {
		c.t.Fatalf("leaf: %v, %v", applied.Err, applied.Result.Refusal)
	}
}

// Round runs one round of cosigning. It advances the clock and makes every node renew its checkpoint.
func (c *FakeCluster) Round(duration time.Duration) {
	c.t.Helper()
	c.at = c.at.Add(duration)
	var group errgroup.Group
	group.SetLimit(4) // avoids timeouts on a slow machine
	for _, m := range c.Members {
		group.Go(func() error { return m.runRound(c.t.Context()) })
	}
	if err := group.Wait(); err != nil {
		c.t.Error(err)
	}
}

// Now returns the time of the shared clock.
func (c *FakeCluster) Now() time.Time { return c.at }

// Checkpoint returns the checkpoint that the node serves.
func (m *Member) Checkpoint() []byte { return m.newest.Load().text() }

// Ledgers returns a handler that serves each node's ledger under the path /NODE-NAME/.
func (c *FakeCluster) Ledgers() http.Handler {
	mux := http.NewServeMux()
	for _, m := range c.Members {
		ledger := openMux{http.NewServeMux()}
		server := &ledgerhttp.Server{Env: &env.Env{Log: m.log}, State: m.store, Checkpoint: m.freshCheckpointText,
			Head: func() risk.Head { return m.checker.Load().Head }}
		server.Register(ledger)
		mux.Handle("/"+m.Record.Name+"/", http.StripPrefix("/"+m.Record.Name, ledger))
	}
	return mux
}

// openMux authorizes nothing.
type openMux struct{ *http.ServeMux }

func (m openMux) HandleFunc(pattern string, handle http.HandlerFunc) { m.Handle(pattern, handle) }
