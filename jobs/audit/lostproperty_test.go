package audit

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// randomLedger is a ledger of random commands. It remembers every body that was sent, even after
// the store destroys it. A body is the erasable part of a listing, which includes its token and
// note.
type randomLedger struct {
	*rapid.T
	*ledgertest.Ledger
	sent  map[uint64][]risk.Body
	index uint64
	ids   []risk.ListingID
}

// newRandomLedger founds a network in a new store below dir. The caller must close the store.
func newRandomLedger(t *testing.T, r *rapid.T, dir string, protocol uint32) *randomLedger {
	history := &randomLedger{T: r, Ledger: ledgertest.New(t), sent: map[uint64][]risk.Body{}}
	history.Store, history.Protocol = history.open(filepath.Join(dir, "original")), protocol
	history.CreateNetwork([32]byte{1})
	history.index = history.Store.Position().Index
	return history
}

// A check of a past state must either find each listing with the body that it had then, or report
// that the answer is unknown. This must hold whatever later commands revised, lifted or erased.
func TestLostListingsAreAlwaysReported(t *testing.T) {
	base := t.TempDir()
	rapid.Check(t, func(r *rapid.T) {
		dir, err := os.MkdirTemp(base, "")
		if err != nil {
			r.Fatal(err)
		}
		defer os.RemoveAll(dir)
		history := newRandomLedger(t, r, dir, risk.ProtocolVersion)
		defer history.Store.Close()
		for range rapid.IntRange(5, 40).Draw(r, "commands") {
			history.applyRandom()
		}
		size := rapid.Uint64Range(4, history.Store.Head().Size).Draw(r, "size")
		fullStore, partialStore := history.replay(filepath.Join(dir, "full"), size, true), history.replay(filepath.Join(dir, "kept"), size, false)
		defer fullStore.Close()
		defer partialStore.Close()
		clock, err := partialStore.Clock()
		if err != nil {
			r.Fatal(err)
		}
		lost, err := findLostInStore(t.Context(), partialStore, clock.Time)
		for leaf := size; leaf < history.Store.Head().Size && err == nil; leaf++ {
			err = lost.readLeaves(leaf, [][]byte{history.leaf(leaf)})
		}
		if err == nil {
			err = lost.resolveTokens(t.Context(), func(_ context.Context, leaf uint64) ([]risk.Body, error) { return history.Store.Bodies(leaf) })
		}
		if err != nil {
			r.Fatal(err)
		}
		for _, kind := range []risk.Kind{risk.KindPhone, risk.KindMerchant} {
			for n := range byte(2) {
				history.compareReplays(kind, risk.Token{n + 1, uint8(kind)}, clock.Time, fullStore, partialStore, lost)
			}
		}
	})
}

// compareReplays looks up one identifier in two replays of the same leaves. fullStore has all
// bodies, and partialStore has only the surviving bodies.
func (history *randomLedger) compareReplays(kind risk.Kind, token risk.Token, at int64, fullStore, partialStore *store.Store, lost *lostListings) {
	wantBodies, err := listingsInForce(fullStore, kind, token, at)
	if err != nil {
		history.Fatal(err)
	}
	gotBodies, partialErr := listingsInForce(partialStore, kind, token, at)
	missing := partialErr != nil
	for id, wantBody := range wantBodies {
		missing = missing || !bytes.Equal(gotBodies[id], wantBody)
	}
	unknownAnswer, _ := errors.AsType[*UnknownAnswerError](lost.errorFor(&apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: kind.String(), Tokens: []*apiv1.AskedToken{{Token: token[:], Epoch: 1}}}}}))
	if missing && unknownAnswer == nil {
		history.Fatalf("%s %x: want %v, got %v, and the lost listings do not explain the difference", kind, token[:2], wantBodies, gotBodies)
	}
	if unknownAnswer == nil {
		return
	}
	for _, l := range unknownAnswer.Listings {
		if wantBody, isListed := wantBodies[l.Listing]; !isListed || partialErr == nil && bytes.Equal(gotBodies[l.Listing], wantBody) {
			history.Fatalf("%s %x: %s is wrongly reported as lost; full store %v, partial store %v", kind, token[:2], l.Listing, wantBodies, gotBodies)
		}
	}
}

// listingsInForce returns the encoded bodies of all listings of a token that are in force.
func listingsInForce(st *store.Store, kind risk.Kind, token risk.Token, at int64) (map[risk.ListingID][]byte, error) {
	// StandingAt returns the token's current listings, which include suspended ones.
	listings, _, err := st.Reader().StandingAt(st.Version(), kind, token, at)
	bodies := map[risk.ListingID][]byte{}
	for i := range listings {
		if l := &listings[i]; l.Listing.ActiveAt(at) {
			body, encodeErr := l.Body.Encode()
			bodies[l.Listing.ID], err = body, errors.Join(err, encodeErr)
		}
	}
	return bodies, err
}

func (history *randomLedger) open(dir string) *store.Store {
	st, err := store.Open(dir, store.Options{Logger: discardLogger, MemTableBytes: 16 << 20})
	if err != nil {
		history.Fatal(err)
	}
	return st
}

func (history *randomLedger) leaf(index uint64) []byte {
	leaf, err := history.Store.Leaf(index)
	if err != nil {
		history.Fatal(err)
	}
	return leaf
}

// replay applies the first size leaves to a new store, with all bodies or with only the surviving
// bodies.
func (history *randomLedger) replay(dir string, size uint64, withAllBodies bool) *store.Store {
	st := history.open(dir)
	for index := range size {
		bodies, err := history.Store.Bodies(index)
		if withAllBodies && history.sent[index] != nil {
			bodies = history.sent[index]
		}
		if err == nil {
			err = st.Replay([]store.Replayed{{Leaf: history.leaf(index), Bodies: bodies}})
		}
		if err != nil {
			history.Fatal(err)
		}
	}
	return st
}

// applyRandom applies a random command. The ledger may refuse it.
func (history *randomLedger) applyRandom() {
	member := history.Members[rapid.IntRange(0, 1).Draw(history.T, "member")]
	var id risk.ListingID
	if len(history.ids) > 0 {
		id = rapid.SampledFrom(history.ids).Draw(history.T, "listing")
	}
	switch rapid.IntRange(0, 9).Draw(history.T, "action") {
	case 0:
		history.At = history.At.Add(rapid.SampledFrom([]time.Duration{time.Minute, 24 * time.Hour, 8 * 24 * time.Hour, 200 * 24 * time.Hour}).Draw(history.T, "later"))
	case 1, 2:
		// LiftKeepingCase ends one listing, but not the listings that were reported together with it.
		reason := rapid.SampledFrom([]risk.LiftReason{risk.LiftWrongReport, risk.LiftWithdrawn, risk.LiftKeepingCase}).Draw(history.T, "reason")
		body := risk.NewBody(nil)
		history.execute(member, &risk.Listings{}, []risk.Item{{Op: risk.ItemLift, Target: id, Reason: reason, Commitment: body.Commit()}}, []risk.Body{body})
	case 3:
		history.eraseIfAccepted(id)
	case 4:
		size := history.Store.Head().Size
		from := rapid.Uint64Range(size-min(6, size-1), size-1).Draw(history.T, "from")
		history.execute(member, &risk.Undo{Reporter: member.ID, From: from, To: size, Listings: []risk.ListingID{id}}, nil, nil)
	default:
		history.report(member)
	}
}

// eraseIfAccepted erases a listing, unless a node would refuse to accept the command.
func (history *randomLedger) eraseIfAccepted(id risk.ListingID) {
	erase := &risk.Erase{Listings: []risk.ListingID{id}}
	hidden, err := history.Store.FindHidden(erase, history.At.UnixMilli())
	if err != nil {
		history.Fatal(err)
	}
	if hidden == nil {
		history.execute(history.Hub, erase, nil, nil)
	}
}

// report publishes a listing for a phone, for a merchant, or for both together.
func (history *randomLedger) report(author ledgertest.Author) {
	kinds := rapid.SampledFrom([][]risk.Kind{{risk.KindPhone}, {risk.KindMerchant}, {risk.KindMerchant, risk.KindPhone}, {risk.KindPhone, risk.KindMerchant}}).Draw(history.T, "kinds")
	note := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(history.T, "note")
	sourceDate := rapid.SampledFrom([]int64{0, history.At.UnixMilli()}).Draw(history.T, "source date")
	origin := rapid.SampledFrom([]risk.Origin{{Kind: risk.OriginOwn}, risk.OriginNamed(risk.OriginOwn, "a file"), risk.OriginNamed(risk.OriginAuthority, "a court")}).Draw(history.T, "origin")
	var items []risk.Item
	var bodies []risk.Body
	for i, kind := range kinds {
		token := risk.Token{rapid.ByteRange(1, 2).Draw(history.T, "token"), uint8(kind)}
		content := risk.ListingBody{Token: token, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2, Note: note}
		data, err := content.Encode()
		if err != nil {
			history.Fatal(err)
		}
		body := risk.NewBody(data)
		item := risk.Item{Op: risk.ItemPublish, Kind: kind, Code: 12, Level: 2, List: risk.ListBlack, Expiry: history.At.Add(30 * 24 * time.Hour).UnixMilli(),
			SourceDate: sourceDate, Origin: origin, Commitment: body.Commit()}
		if i > 0 {
			item = risk.Item{Op: risk.ItemAddIdentifier, Kind: kind, Commitment: body.Commit()}
		}
		items, bodies = append(items, item), append(bodies, body)
	}
	history.execute(author, &risk.Listings{}, items, bodies)
}

func (history *randomLedger) execute(author ledgertest.Author, p risk.Params, items []risk.Item, bodies []risk.Body) {
	now := history.At.UnixMilli()
	c := &risk.Command{Network: history.Network, Author: author.ID, Time: now, NotAfter: now + time.Hour.Milliseconds(), Params: p, Items: items}
	for i := range author.Keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: author.ID, Key: author.Public(i).ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, author.Keys...)
	if err != nil {
		history.Fatal(err)
	}
	history.index++
	entry := risk.Entry{At: now, Proposer: risk.ID{7}, Signed: signed}
	applied := history.Store.Apply([]store.Entry{{Index: history.index, Term: 1, Kind: store.Command, Data: entry.Encode()}})[0]
	if applied.Err != nil {
		history.Fatal(applied.Err)
	}
	if !applied.Result.Leaf {
		return
	}
	history.sent[applied.Leaf] = slices.Clone(bodies)
	for i, out := range applied.Result.Outcomes {
		if out.Status == risk.Created || out.Status == risk.CreatedAdditional {
			history.ids = append(history.ids, risk.ListingID{Leaf: applied.Leaf, Item: uint16(i)})
		}
	}
}
