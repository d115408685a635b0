package node

import (
	"crypto/ed25519"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/controls/brake"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/node/controls/owncontrols"
	"github.com/risknet/risknet/node/controls/ownrules"
	"github.com/risknet/risknet/node/history/fills"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// testNode is a node of the institution "member" that can store listings and answer checks. It has
// no peers, so tests apply other institutions' commands directly. Its clock is fake.
type testNode struct {
	*stoppedNode

	at        time.Time
	index     uint64
	networkID risk.Hash
	hub       reporter
	acquirer  reporter
	bank      reporter
}

// reporter is an institution that reports listings.
type reporter struct {
	id   risk.ID
	keys []ed25519.PrivateKey
}

func newReporter(name byte, keys int) reporter {
	r := reporter{id: risk.ID{name}}
	for i := range keys {
		r.keys = append(r.keys, ed25519.NewKeyFromSeed([]byte{name, byte(i), 31: 0}))
	}
	return r
}

func (r reporter) publicKey(i int) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(r.keys[i].Public().(ed25519.PublicKey))}
}

// newTestNode returns a node in a new network with a hub and two members, acquirer and bank.
func newTestNode(t testing.TB) *testNode {
	t.Helper()
	node := &testNode{stoppedNode: newStoppedNode(t), at: time.UnixMilli(1_750_000_000_000),
		hub: newReporter('h', 2), acquirer: newReporter('a', 1), bank: newReporter('b', 1)}
	secret := serving.TokenKey{Epoch: 1, Secret: [32]byte{1, 31: 9}}
	node.keys, node.network, node.cfg.Stale, node.cfg.Journal = node.newKeys([]serving.TokenKey{secret}), risk.Hash{}, config.Default().Stale, config.Default().Journal
	node.cfg.Data, node.cfg.Anchor = t.TempDir(), t.TempDir()
	node.now = func() time.Time { return node.at }
	node.openState()
	t.Cleanup(node.closeState)
	node.networkID = node.applyCommand(node.hub, &risk.FoundNetwork{Name: "net", Origin: "net.example/log", Protocol: risk.ProtocolVersion, Threshold: 2,
		HubKeys: []risk.PublicKey{node.hub.publicKey(0), node.hub.publicKey(1)}, EpochKey: risk.CommitEpochKey(secret.Secret)}, nil, nil)
	for _, r := range []reporter{node.acquirer, node.bank} {
		node.applyCommand(node.hub, &risk.Admit{Reporter: r.id, Role: risk.RoleMember, Keys: []risk.PublicKey{r.publicKey(0)}}, nil, nil)
	}
	return node
}

// openState loads the data from disk, as a node does at its start.
func (node *testNode) openState() {
	node.t.Helper()
	must := func(err error) {
		if err != nil {
			node.t.Fatal(err)
		}
	}
	var err error
	node.disk, err = openDisk(&node.cfg, func(string) (uint64, error) { return 1 << 40, nil })
	must(err)
	// The option Nobody is a function that recognizes placeholder identifiers.
	node.checker, err = check.New(check.Config{Now: node.now, Nobody: node.keys.NonIdentifyingNote, Products: node.keys.Products, OnFirstDayPayment: func(j *check.FirstDayPayment) { node.rules.brake.CountPayment(j) }})
	must(err)
	// The store calls OnCut after each transaction. Lacks reports whether a token is certainly unlisted.
	node.store, err = store.Open(filepath.Join(node.cfg.Data, "state"), store.Options{Logger: node.log, OnCut: node.applyStoreChanges, Lacks: node.isUnlisted, OnRestore: node.reloadState})
	must(err)
	node.recovery.disk = node.disk
	node.recovery.useState(node.store)
	node.access, node.institution = newAccess(&node.base, node.store), newOwnInstitution(&node.base)
	node.checkpoints = newCheckpoints(&node.base, node.recovery, node.store, node.checker, nil)
	node.replication = newReplication(&node.base, node.recovery, node.disk, node.store, node.checker, node.checkpoints, node.keys.Secrets(), func() error { return nil })
	node.features.env, node.features.checkService = node.newEnv(), sync.OnceValue(node.newChecks)
	must(prepareOwnData(&node.cfg, node.now()))
	node.features.losses, err = losses.Open(node.features.env)
	must(err)
	node.features.fills = &fills.Keeper{} // it saves nothing
	must(node.openFeatures())
	node.rules.off = &rulesOff{base: &node.base, checker: node.checker}
	node.rules.memory = &paymentMemory{base: &node.base, checker: node.checker}
	node.rules.brake, err = brake.New(node.features.env, node.features.shared, node.checker, node.store, node.features.inbox)
	must(err)
	node.rules.own, err = ownrules.Open(node.features.env, ownrules.Dependencies{
		Records: node.features.shared, Checker: node.checker, State: node.store, Inbox: node.features.inbox,
		ReporterID: node.institution.reporterID, CopyPayers: node.rules.brake.CopyPayers,
	})
	must(err)
	node.features.ownControls = owncontrols.New(node.features.env, node.checker)
	must(node.access.openAuthors(node.features.shared))
	must(node.reloadState())
	must(node.startOwnData())
	node.checker.MarkViewComplete(node.at)
	node.metrics = node.newMetrics()
}

func (node *testNode) closeState() {
	node.t.Helper()
	if err := node.store.Close(); err != nil {
		node.t.Error(err)
	}
	if err := node.features.close(); err != nil {
		node.t.Error(err)
	}
}

// entry signs a command and returns it as the next raft log entry.
func (node *testNode) entry(by reporter, p risk.Params, items []risk.Item, bodies []risk.Body) store.Entry {
	node.t.Helper()
	_, e := node.sign(by, p, items, bodies)
	return e
}

func (node *testNode) sign(by reporter, p risk.Params, items []risk.Item, bodies []risk.Body) (*risk.Signed, store.Entry) {
	node.t.Helper()
	now := node.at.UnixMilli()
	c := &risk.Command{Network: node.networkID, Author: by.id, Time: now, NotAfter: now + time.Hour.Milliseconds(), Params: p, Items: items}
	for i := range by.keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: by.id, Key: by.publicKey(i).ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, by.keys...)
	if err != nil {
		node.t.Fatal(err)
	}
	node.index++
	e := risk.Entry{At: now, Proposer: risk.ID{7}, Signed: signed}
	return signed, store.Entry{Index: node.index, Term: 1, Kind: store.Command, Data: e.Encode()}
}

// applyCommand applies a command and returns its id. It fails the test if the command is refused.
func (node *testNode) applyCommand(by reporter, p risk.Params, items []risk.Item, bodies []risk.Body) risk.Hash {
	node.t.Helper()
	signed, entry := node.sign(by, p, items, bodies)
	applied := node.store.Apply([]store.Entry{entry})[0]
	if applied.Err != nil || applied.Result.Refusal != nil {
		node.t.Fatalf("command %d: %v, %v", node.index, applied.Err, applied.Result.Refusal)
	}
	for _, o := range applied.Result.Outcomes {
		if o.Status == risk.Refused {
			node.t.Fatalf("command %d: an item is refused: %s", node.index, o.Refusal)
		}
	}
	return signed.ID()
}

// addListings blacklists phones at the given risk level. It returns the id of the first listing.
func (node *testNode) addListings(by reporter, level risk.Level, phones ...string) risk.ListingID {
	node.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, phone := range phones {
		tokens, err := node.keys.Current().Ring.AppendLookups(nil, risk.KindPhone, phone, node.keys.Current().Scopes)
		if err != nil {
			node.t.Fatal(err)
		}
		content := risk.ListingBody{Token: tokens[0].Token, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		data, err := content.Encode()
		if err != nil {
			node.t.Fatal(err)
		}
		body := risk.NewBody(data)
		items = append(items, risk.Item{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 12, Level: level, List: risk.ListBlack,
			Expiry: node.at.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	node.applyCommand(by, &risk.Listings{}, items, bodies)
	return risk.ListingID{Leaf: node.store.Head().Size - 1}
}
