package risk

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"strings"

	"pgregory.net/rapid"
)

// foundingTime is the time at which test networks are founded, 2026-01-01.
const foundingTime = int64(1_767_225_600_000)

const (
	minute = int64(60_000)
	hour   = 60 * minute
	day    = 24 * hour
)

// actor is an institution in tests. Its id and its keys are derived from its name, so they are the
// same in every run.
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

func (a actor) publicKeys() []PublicKey {
	var all []PublicKey
	for _, key := range a.keys {
		all = append(all, publicOf(key))
	}
	return all
}

// signers returns a Signer for each of the actor's first n keys.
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

// privateKeys maps the id of each test key to the private key.
var privateKeys = func() map[ID]ed25519.PrivateKey {
	known := map[ID]ed25519.PrivateKey{}
	for _, a := range []actor{hub, acquirer, wallet, auditor, nobody, actorNamed("spare", "1", "2", "3")} {
		for _, key := range a.keys {
			known[publicOf(key).ID()] = key
		}
	}
	return known
}()

// bodyOf returns an item body with the given data. The salt is derived from the data, so tests are
// repeatable.
func bodyOf(data []byte) Body {
	salt := sha256.Sum256(data)
	return Body{Salt: [16]byte(salt[:16]), Data: append([]byte{}, data...)}
}

// appliedLeaf is one entry of the test network's ledger, which is the log of all commands. It
// includes the bodies of the command's items, and the digest of the state after the command.
type appliedLeaf struct {
	leaf   Leaf
	bodies []Body
	state  Hash
}

// testNetwork is a network with one replica, which keeps its state in memory. It applies commands
// like a real node.
type testNetwork struct {
	t     rapid.TB
	state *memState
	id    Hash
	now   int64 // timestamp for the next entry, in Unix milliseconds
	log   []appliedLeaf
}

func foundingParams() *FoundNetwork {
	return &FoundNetwork{Name: "test", Origin: "risknet.example/test", Protocol: 1, Threshold: 2,
		HubKeys: hub.publicKeys(), HubCommitment: CommitInstitution([16]byte{1}, hub.id, "Hub"), EpochKey: CommitEpochKey([32]byte{1})}
}

// newTestNetwork founds a network with a hub (the operator), two members and an auditor. The hub
// has three keys, and two of them must sign important commands.
func newTestNetwork(t rapid.TB) *testNetwork {
	network := &testNetwork{t: t, state: newMemState(), now: foundingTime}
	founding := network.command(hub, 2, foundingParams())
	network.id = network.mustAccept(founding, nil).ID
	for _, a := range []actor{acquirer, wallet} {
		network.mustAccept(network.command(hub, 1, &Admit{Reporter: a.id, Role: RoleMember, Keys: a.publicKeys()}), nil)
	}
	network.mustAccept(network.command(hub, 1, &Admit{Reporter: auditor.id, Role: RoleAuditor, Keys: auditor.publicKeys()}), nil)
	return network
}

// raiseProtocol raises the network's protocol from version 1 to the given version, one version at a
// time.
func (network *testNetwork) raiseProtocol(to uint32) {
	for version := uint32(2); version <= to; version++ {
		network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: version}), nil)
	}
}

// command returns an unsigned command whose signers are the first keyCount keys of the actor. It
// advances the clock by a millisecond, so that no two commands are equal.
func (network *testNetwork) command(a actor, keyCount int, params Params, items ...Item) *Command {
	network.now++
	return &Command{Network: network.id, Author: a.id, Time: network.now, NotAfter: network.now + hour,
		Signers: a.signers(keyCount), Params: params, Items: items}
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

// apply applies a signed command to the state with [Step]. If Step produces a ledger entry, apply
// appends it to the log.
func (network *testNetwork) apply(signed *Signed) Result {
	network.t.Helper()
	e := network.entry(signed)
	res, err := stepWithFaults(network.t, network.state, e, uint64(len(network.log)), nil)
	if err != nil {
		network.t.Fatalf("apply a command with Step: %v", err)
	}
	if r := res.Refusal; r != nil && (r.InChinese == "" || strings.Contains(r.InChinese, "%!")) {
		network.t.Fatalf("the refusal %q has the Chinese text %q", r, r.InChinese)
	}
	if res.Leaf {
		l := Leaf{Header: e.Signed.Header, Signatures: e.Signed.Signatures, At: e.At, Proposer: e.Proposer, Outcomes: res.Outcomes}
		if res.Refusal != nil {
			l.Refusal = res.Refusal.Kind
		}
		network.log = append(network.log, appliedLeaf{leaf: l, bodies: e.Signed.Bodies, state: network.state.digest()})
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

// report holds the item and the body that together publish one listing.
type report struct {
	item Item
	body ListingBody
}

// reportOn returns a valid report about a subject of the given kind. The subject's token (its
// hashed identifier) is derived from the kind and the number in subject.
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

// itemAndBody encodes the report's body, and returns it with an item that has the body's hash.
func (r report) itemAndBody(t rapid.TB) (Item, Body) {
	t.Helper()
	data, err := r.body.Encode()
	if err != nil {
		t.Fatalf("encode a listing body: %v", err)
	}
	body := bodyOf(data)
	r.item.Commitment = body.Commit()
	return r.item, body
}

func (network *testNetwork) publish(a actor, keyCount int, reports ...report) Result {
	network.t.Helper()
	var items []Item
	var bodies []Body
	for _, r := range reports {
		item, body := r.itemAndBody(network.t)
		items, bodies = append(items, item), append(bodies, body)
	}
	return network.mustAccept(network.command(a, keyCount, &Listings{}, items...), bodies)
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

// listing loads a listing from the state. It fails the test if the listing does not exist.
func (network *testNetwork) listing(id ListingID) *Listing {
	network.t.Helper()
	l, err := LoadListing(network.state, id)
	if err != nil || l == nil {
		network.t.Fatalf("load listing %s: got %v and error %v, want a listing", id, l, err)
	}
	return l
}
