package node

import (
	"crypto/ed25519"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/brake"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// testNode is a node of the institution "member" with a state, a view and a journal. It has no network:
// the test applies the commands of others itself. Its clock stands still.
type testNode struct {
	*stoppedNode

	at       time.Time
	index    uint64
	net      risk.Hash
	hub      reporter
	acquirer reporter
	bank     reporter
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

// newTestNode returns a desk whose network is founded and has two members that report listings.
func newTestNode(t testing.TB) *testNode {
	t.Helper()
	d := &testNode{stoppedNode: newStoppedNode(t), at: time.UnixMilli(1_750_000_000_000),
		hub: newReporter('h', 2), acquirer: newReporter('a', 1), bank: newReporter('b', 1)}
	secret := TokenKey{Epoch: 1, Secret: [32]byte{1, 31: 9}}
	d.keys, d.network, d.cfg.Stale, d.cfg.Journal = d.newKeys([]TokenKey{secret}), risk.Hash{}, DefaultConfig().Stale, DefaultConfig().Journal
	d.cfg.Data = t.TempDir()
	d.now = func() time.Time { return d.at }
	d.openState()
	t.Cleanup(d.closeState)
	d.net = d.command(d.hub, &risk.FoundNetwork{Name: "net", Origin: "net.example/log", Protocol: risk.ProtocolVersion, Threshold: 2,
		HubKeys: []risk.PublicKey{d.hub.publicKey(0), d.hub.publicKey(1)}, EpochKey: risk.CommitEpochKey(secret.Secret)}, nil, nil)
	for _, r := range []reporter{d.acquirer, d.bank} {
		d.command(d.hub, &risk.Admit{Reporter: r.id, Role: risk.RoleMember, Keys: []risk.PublicKey{r.publicKey(0)}}, nil, nil)
	}
	return d
}

// openState loads the data from disk, as a node does at its start.
func (d *testNode) openState() {
	d.t.Helper()
	must := func(err error) {
		if err != nil {
			d.t.Fatal(err)
		}
	}
	var err error
	d.disk, err = openDisk(&d.cfg, func(string) (uint64, error) { return 1 << 40, nil })
	must(err)
	d.checker, err = check.New(check.Config{Now: d.now, Nobody: d.keys.NonIdentifyingNote, Products: d.keys.Products, OnFirstDayPayment: func(j *check.FirstDayPayment) { d.rules.brake.CountPayment(j) }})
	must(err)
	d.store, err = store.Open(filepath.Join(d.cfg.Data, "state"), store.Options{Logger: d.log, OnCut: d.applyStoreChanges, Lacks: d.isUnlisted, OnRestore: d.reloadState})
	must(err)
	d.recovery.disk = d.disk
	d.recovery.useState(d.store)
	d.access, d.institution = newAccess(&d.base, d.store), newOwnInstitution(&d.base)
	d.checkpoints = newCheckpoints(&d.base, d.recovery, d.store, d.checker, nil)
	d.replication = newReplication(&d.base, d.recovery, d.disk, d.store, d.checker, d.checkpoints, d.keys.Secrets(), func() error { return nil })
	d.features.env, d.features.checkService = d.newEnv(), sync.OnceValue(d.newChecks)
	must(d.openFeatures())
	d.rules.off = &rulesOff{base: &d.base, checker: d.checker}
	d.rules.memory = &paymentMemory{base: &d.base, checker: d.checker}
	d.rules.brake, err = brake.New(d.features.env, d.features.shared, d.checker, d.store, d.features.inbox)
	must(err)
	must(d.reloadState())
	d.checker.MarkViewComplete(d.at)
	d.metrics = d.newMetrics()
}

func (d *testNode) closeState() {
	d.t.Helper()
	if err := d.store.Close(); err != nil {
		d.t.Error(err)
	}
	if err := d.features.close(); err != nil {
		d.t.Error(err)
	}
}

// entry returns the next entry of the log, with a command.
func (d *testNode) entry(by reporter, p risk.Params, items []risk.Item, bodies []risk.Body) store.Entry {
	d.t.Helper()
	_, e := d.sign(by, p, items, bodies)
	return e
}

func (d *testNode) sign(by reporter, p risk.Params, items []risk.Item, bodies []risk.Body) (*risk.Signed, store.Entry) {
	d.t.Helper()
	now := d.at.UnixMilli()
	c := &risk.Command{Network: d.net, Author: by.id, Time: now, NotAfter: now + time.Hour.Milliseconds(), Params: p, Items: items}
	for i := range by.keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: by.id, Key: by.publicKey(i).ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, by.keys...)
	if err != nil {
		d.t.Fatal(err)
	}
	d.index++
	e := risk.Entry{At: now, Proposer: risk.ID{7}, Signed: signed}
	return signed, store.Entry{Index: d.index, Term: 1, Kind: store.Command, Data: e.Encode()}
}

// command applies a command, which must be accepted, and returns its id.
func (d *testNode) command(by reporter, p risk.Params, items []risk.Item, bodies []risk.Body) risk.Hash {
	d.t.Helper()
	signed, entry := d.sign(by, p, items, bodies)
	applied := d.store.Apply([]store.Entry{entry})[0]
	if applied.Err != nil || applied.Result.Refusal != nil {
		d.t.Fatalf("command %d: %v, %v", d.index, applied.Err, applied.Result.Refusal)
	}
	for _, o := range applied.Result.Outcomes {
		if o.Status == risk.Refused {
			d.t.Fatalf("command %d: an item is refused: %s", d.index, o.Refusal)
		}
	}
	return signed.ID()
}

// addListings reports phones for an institution, at a level. It returns the id of the first listing.
func (d *testNode) addListings(by reporter, level risk.Level, phones ...string) risk.ListingID {
	d.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, phone := range phones {
		tokens, err := d.keys.Current().Ring.AppendLookups(nil, risk.KindPhone, phone, d.keys.Current().Scopes)
		if err != nil {
			d.t.Fatal(err)
		}
		content := risk.ListingBody{Token: tokens[0].Token, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		data, err := content.Encode()
		if err != nil {
			d.t.Fatal(err)
		}
		body := risk.NewBody(data)
		items = append(items, risk.Item{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 12, Level: level, List: risk.ListBlack,
			Expiry: d.at.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	d.command(by, &risk.Listings{}, items, bodies)
	return risk.ListingID{Leaf: d.store.Head().Size - 1}
}
