package risk

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"

	"pgregory.net/rapid"
)

// foundingTime is the time at which test networks are founded, 2026-01-01.
const foundingTime = int64(1_767_225_600_000)

const (
	minute = int64(60_000)
	hour   = 60 * minute
	day    = 24 * hour
)

// actor is an institution in tests. Its keys are known by their names.
type actor struct {
	id   ID
	keys []ed25519.PrivateKey
}

func idNamed(name string) ID {
	sum := sha256.Sum256([]byte("id " + name))
	return ID(sum[:16])
}

func keyNamed(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func publicOf(key ed25519.PrivateKey) PublicKey {
	public := PublicKey{Algorithm: Ed25519}
	copy(public.Bytes[:], key.Public().(ed25519.PublicKey))
	return public
}

func actorNamed(name string, keys ...string) actor {
	a := actor{id: idNamed(name)}
	for _, key := range keys {
		a.keys = append(a.keys, keyNamed(name+" "+key))
	}
	return a
}

func (a actor) publics() []PublicKey {
	var all []PublicKey
	for _, key := range a.keys {
		all = append(all, publicOf(key))
	}
	return all
}

// signers names the first n keys of the actor.
func (a actor) signers(n int) []Signer {
	var all []Signer
	for _, key := range a.keys[:n] {
		all = append(all, Signer{Reporter: a.id, Key: publicOf(key).ID(), Algorithm: Ed25519})
	}
	return all
}

var (
	hub      = actorNamed("hub", "1", "2", "3")
	acquirer = actorNamed("acquirer", "1", "2")
	wallet   = actorNamed("wallet", "1")
	auditor  = actorNamed("auditor", "1")
	nobody   = actorNamed("nobody", "1")
)

// privateKeys finds the key of a signer.
var privateKeys = func() map[ID]ed25519.PrivateKey {
	known := map[ID]ed25519.PrivateKey{}
	for _, a := range []actor{hub, acquirer, wallet, auditor, nobody, actorNamed("spare", "1", "2", "3")} {
		for _, key := range a.keys {
			known[publicOf(key).ID()] = key
		}
	}
	return known
}()

// bodyOf salts in a way that a test can repeat.
func bodyOf(data []byte) Body {
	salt := sha256.Sum256(data)
	return Body{Salt: [16]byte(salt[:16]), Data: append([]byte{}, data...)}
}

// history is one leaf of the test network's ledger, and the state after it.
type history struct {
	leaf   Leaf
	bodies []Body
	state  Hash
}

// testNetwork is a network with one replica, which keeps its state in memory. It applies commands
// like a real node.
type testNetwork struct {
	t     rapid.TB
	state *memState
	net   Hash
	now   int64 // what the leader stamps
	log   []history
}

func foundParams() *FoundNetwork {
	return &FoundNetwork{Name: "test", Origin: "risknet.example/test", Protocol: 1, Threshold: 2,
		HubKeys: hub.publics(), HubCommitment: CommitInstitution([16]byte{1}, hub.id, "Hub"), EpochKey: CommitEpochKey([32]byte{1})}
}

// newTestNetwork founds a network with a hub of three keys, of which two are the
// threshold, two members and an auditor.
func newTestNetwork(t rapid.TB) *testNetwork {
	network := &testNetwork{t: t, state: newMemState(), now: foundingTime}
	founding := network.command(hub, 2, foundParams())
	network.net = network.mustAccept(founding, nil).ID
	for _, a := range []actor{acquirer, wallet} {
		network.mustAccept(network.command(hub, 1, &Admit{Reporter: a.id, Role: RoleMember, Keys: a.publics()}), nil)
	}
	network.mustAccept(network.command(hub, 1, &Admit{Reporter: auditor.id, Role: RoleAuditor, Keys: auditor.publics()}), nil)
	return network
}

// raiseProtocol raises the protocol of the network step by step.
func (network *testNetwork) raiseProtocol(to uint32) {
	for version := uint32(2); version <= to; version++ {
		network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: version}), nil)
	}
}

// command is signed by the actor's first keys, a millisecond after the one before,
// so that no two are the same.
func (network *testNetwork) command(a actor, keys int, params Params, items ...Item) *Command {
	network.now++
	return &Command{Network: network.net, Author: a.id, Time: network.now, NotAfter: network.now + hour,
		Signers: a.signers(keys), Params: params, Items: items}
}

func (network *testNetwork) sign(c *Command, bodies []Body) *Signed {
	network.t.Helper()
	var keys []ed25519.PrivateKey
	for _, s := range c.Signers {
		keys = append(keys, privateKeys[s.Key])
	}
	signed, err := Sign(c, bodies, keys...)
	if err != nil {
		network.t.Fatalf("sign a %s command: %v", c.Params.Kind(), err)
	}
	return signed
}

func (network *testNetwork) entry(signed *Signed) *Entry {
	network.t.Helper()
	e, err := DecodeEntry((&Entry{At: network.now, Proposer: idNamed("node"), Signed: signed}).Encode())
	if err != nil {
		network.t.Fatalf("decode an entry: %v", err)
	}
	return e
}

// apply puts signed bytes through the law, as the next leaf.
func (network *testNetwork) apply(signed *Signed) Result {
	network.t.Helper()
	e := network.entry(signed)
	res, err := Step(network.state, e, uint64(len(network.log)), nil)
	if err != nil {
		network.t.Fatalf("step: %v", err)
	}
	if res.Leaf {
		l := Leaf{Header: e.Signed.Header, Signatures: e.Signed.Signatures, At: e.At, Proposer: e.Proposer, Outcomes: res.Outcomes}
		if res.Refusal != nil {
			l.Refusal = res.Refusal.Kind
		}
		network.log = append(network.log, history{leaf: l, bodies: e.Signed.Bodies, state: network.state.digest()})
	}
	return res
}

func (network *testNetwork) signAndApply(c *Command, bodies []Body) Result {
	network.t.Helper()
	return network.apply(network.sign(c, bodies))
}

func (network *testNetwork) mustAccept(c *Command, bodies []Body) Result {
	network.t.Helper()
	res := network.signAndApply(c, bodies)
	if res.Refusal != nil || !res.Leaf || res.First != nil {
		network.t.Fatalf("a %s command was not accepted: %+v", c.Params.Kind(), res)
	}
	return res
}

func (network *testNetwork) mustRefuse(c *Command, bodies []Body, want Refusal) Result {
	network.t.Helper()
	res := network.signAndApply(c, bodies)
	if refusalKindOf(res) != want {
		network.t.Fatalf("a %s command: got %s, want %s (%v)", c.Params.Kind(), refusalKindOf(res), want, res.Refusal)
	}
	return res
}

func refusalKindOf(res Result) Refusal {
	if res.Refusal == nil {
		return Accepted
	}
	return res.Refusal.Kind
}

// report is a publication in tests: an item and the body that it commits to.
type report struct {
	item Item
	body ListingBody
}

// reportOn gives a plausible report on a subject with a number.
func reportOn(kind Kind, subject uint64, now int64) report {
	r := report{item: Item{Op: ItemPublish, Kind: kind, Code: 3, Level: 2, List: ListBlack,
		Expiry: now + 30*day, SourceDate: now - day, Origin: Origin{Kind: OriginOwn}}}
	r.body = ListingBody{Epoch: 1, Part: CaseRoleSuspect, Action: Deny, Purposes: PurposeScreening}
	binary.BigEndian.PutUint64(r.body.Token[8:], subject)
	r.body.Token[0] = uint8(kind)
	switch kind {
	case KindIP:
		r.item.Scope = Scope{Family: FamilyIPv4, Length: 32}
	case KindDomain:
		r.item.Scope = Scope{Family: FamilyDomain, Length: 2}
	}
	return r
}

// sealed commits the item to its body.
func (r report) sealed(t rapid.TB) (Item, Body) {
	t.Helper()
	data, err := r.body.Encode()
	if err != nil {
		t.Fatalf("encode a listing body: %v", err)
	}
	body := bodyOf(data)
	r.item.Commitment = body.Commit()
	return r.item, body
}

func (network *testNetwork) publish(a actor, keys int, reports ...report) Result {
	network.t.Helper()
	var items []Item
	var bodies []Body
	for _, r := range reports {
		item, body := r.sealed(network.t)
		items, bodies = append(items, item), append(bodies, body)
	}
	return network.mustAccept(network.command(a, keys, &Listings{}, items...), bodies)
}

func newLiftItem(target ListingID, reason LiftReason) (Item, Body) {
	body := bodyOf(nil)
	return Item{Op: ItemLift, Target: target, Reason: reason, Commitment: body.Commit()}, body
}

func newSuspensionItem(op ItemOp, target ListingID) (Item, Body) {
	body := bodyOf([]byte("looked at"))
	return Item{Op: op, Target: target, Commitment: body.Commit()}, body
}

func (network *testNetwork) lift(a actor, target ListingID, reason LiftReason) Outcome {
	network.t.Helper()
	item, body := newLiftItem(target, reason)
	return network.mustAccept(network.command(a, 1, &Listings{}, item), []Body{body}).Outcomes[0]
}

// listing reads a listing that must be there.
func (network *testNetwork) listing(id ListingID) *Listing {
	network.t.Helper()
	l, err := LoadListing(network.state, id)
	if err != nil || l == nil {
		network.t.Fatalf("listing %s: %v, %v", id, l, err)
	}
	return l
}
