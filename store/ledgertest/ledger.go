// Package ledgertest signs commands and applies them to a store, for tests that need the replicated
// state of a network but no nodes.
package ledgertest

import (
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Author is an institution that signs commands with all of its keys.
type Author struct {
	ID   risk.ID
	Keys []ed25519.PrivateKey
}

func newAuthor(name byte, keys int) Author {
	a := Author{ID: risk.ID{name}}
	for i := range keys {
		a.Keys = append(a.Keys, ed25519.NewKeyFromSeed([]byte{name, byte(i), 31: 0}))
	}
	return a
}

// Public returns the author's i'th public key.
func (a Author) Public(i int) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(a.Keys[i].Public().(ed25519.PublicKey))}
}

// Ledger is the ledger of a test network with two member institutions and a hub. The hub
// administers the network and has two keys.
type Ledger struct {
	Store   *store.Store
	Network risk.Hash
	At      time.Time // the current time of the test
	Hub     Author
	Members [2]Author

	Protocol uint32 // protocol version used by CreateNetwork

	t     testing.TB
	index uint64
}

// New returns an empty ledger. The caller must set Store, and can change At to move the clock.
func New(t testing.TB) *Ledger {
	return &Ledger{t: t, Protocol: risk.ProtocolVersion, At: time.UnixMilli(1_750_000_000_000), Hub: newAuthor('h', 2), Members: [2]Author{newAuthor('a', 1), newAuthor('b', 1)}}
}

// CreateNetwork creates the network and admits its members. secret is the initial key for hashing
// identifiers.
func (l *Ledger) CreateNetwork(secret [32]byte) {
	l.t.Helper()
	l.Network = l.Apply(l.Hub, &risk.FoundNetwork{Name: "net", Origin: "net.example/log", Protocol: l.Protocol, Threshold: 2,
		HubKeys: []risk.PublicKey{l.Hub.Public(0), l.Hub.Public(1)}, EpochKey: risk.CommitEpochKey(secret)}, nil, nil)
	for _, m := range l.Members {
		l.Apply(l.Hub, &risk.Admit{Reporter: m.ID, Role: risk.RoleMember, Keys: []risk.PublicKey{m.Public(0)}}, nil, nil)
	}
}

// Apply signs and applies a command, and returns its id. The test fails if the command or any of
// its items is refused.
func (l *Ledger) Apply(author Author, p risk.Params, items []risk.Item, bodies []risk.Body) risk.Hash {
	l.t.Helper()
	id, result := l.Try(author, p, items, bodies)
	if result.Refusal != nil {
		l.t.Fatalf("command %d: %v", l.index, result.Refusal)
	}
	for _, o := range result.Outcomes {
		if o.Status == risk.Refused {
			l.t.Fatalf("command %d: an item was refused: %s", l.index, o.Refusal)
		}
	}
	return id
}

// Try is like Apply, but returns a refusal in the result.
func (l *Ledger) Try(author Author, p risk.Params, items []risk.Item, bodies []risk.Body) (risk.Hash, risk.Result) {
	l.t.Helper()
	now := l.At.UnixMilli()
	c := &risk.Command{Network: l.Network, Author: author.ID, Time: now, NotAfter: now + time.Hour.Milliseconds(), Params: p, Items: items}
	for i := range author.Keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: author.ID, Key: author.Public(i).ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, author.Keys...)
	if err != nil {
		l.t.Fatal(err)
	}
	l.index++
	entry := risk.Entry{At: now, Proposer: risk.ID{7}, Signed: signed}
	applied := l.Store.Apply([]store.Entry{{Index: l.index, Term: 1, Kind: store.Command, Data: entry.Encode()}})[0]
	if applied.Err != nil {
		l.t.Fatalf("command %d: %v", l.index, applied.Err)
	}
	return signed.ID(), applied.Result
}

// Report blacklists hashed phone numbers for one day, and returns the id of the first new listing.
func (l *Ledger) Report(author Author, level risk.Level, phones ...risk.Token) risk.ListingID {
	l.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, phone := range phones {
		content := risk.ListingBody{Token: phone, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		data, err := content.Encode()
		if err != nil {
			l.t.Fatal(err)
		}
		body := risk.NewBody(data)
		items = append(items, risk.Item{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 12, Level: level, List: risk.ListBlack,
			Expiry: l.At.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	l.Apply(author, &risk.Listings{}, items, bodies)
	return risk.ListingID{Leaf: l.Store.Head().Size - 1}
}

// Change lifts (removes), suspends or resumes a listing.
func (l *Ledger) Change(author Author, op risk.ItemOp, reason risk.LiftReason, id risk.ListingID) {
	l.t.Helper()
	body := risk.NewBody(nil)
	l.Apply(author, &risk.Listings{}, []risk.Item{{Op: op, Target: id, Reason: reason, Commitment: body.Commit()}}, []risk.Body{body})
}
