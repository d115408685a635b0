package store

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// spelledTokens is the number of tokens that the listings of these tests have.
const spelledTokens = 5

// spelledListing returns a listing of a person with the n-th token. If plain is another number, it also has
// that token.
func (log *testLog) spelledListing(n, plain int, note string) (risk.Item, risk.Body) {
	item, body := log.newListing(n, note, day, 0)
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		panic(err)
	}
	if plain != n {
		content.PlainToken = tokenOf(plain)
	}
	if body.Data, err = content.Encode(); err != nil {
		panic(err)
	}
	item.Kind, item.Scope, item.Commitment = risk.KindPerson, risk.Scope{}, body.Commit()
	return item, body
}

// changeSpelledListings adds a command that reports, revises, ends, restores or erases listings.
func (log *testLog) changeSpelledListings(t *rapid.T) {
	a, token := rapid.SampledFrom([]author{log.acquirer, log.bank}).Draw(t, "author"), rapid.IntRange(0, spelledTokens-1)
	leaf := uint64(rapid.IntRange(3, int(log.index)).Draw(t, "leaf"))
	id := risk.ListingID{Leaf: uint64(rapid.IntRange(3, int(leaf)).Draw(t, "listing"))}
	switch rapid.IntRange(0, 9).Draw(t, "what") {
	case 0:
		log.lift(a, id)
	case 1:
		body := risk.NewBody(nil)
		item := risk.Item{Op: risk.ItemLift, Target: id, Reason: risk.LiftWrongReport, Commitment: body.Commit()}
		log.propose(a, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
	case 2, 3:
		log.undo(a, leaf, log.index, id, risk.ListingID{Leaf: id.Leaf, Item: 1})
	case 4:
		log.propose(log.hub, &risk.Erase{Listings: []risk.ListingID{id}}, nil, nil)
	case 5:
		log.now += rapid.SampledFrom([]int64{minute, 2 * day, 200 * day}).Draw(t, "later")
	default:
		note := rapid.SampledFrom([]string{"", "again", listOne, listTwo, strings.Repeat("long", 125)}).Draw(t, "note")
		item, body := log.spelledListing(token.Draw(t, "token"), token.Draw(t, "plain"), note)
		second, secondBody := log.spelledListing(token.Draw(t, "second token"), token.Draw(t, "second plain"), note)
		if rapid.Bool().Draw(t, "case") {
			second.Op, second.Kind = risk.ItemAddIdentifier, risk.KindDevice
		}
		log.propose(a, &risk.Listings{}, []risk.Item{item, second}, []risk.Body{body, secondBody})
	}
}

// requireFoundByBothTokens compares the listings of each token with an export. It returns the number of listings
// with a plain token.
func requireFoundByBothTokens(t *rapid.T, s *Store) (plainCount int) {
	want, exported := map[Key][]uint64{}, 0
	err := s.Listings(ctx, func(d *risk.ListingDetail) error {
		exported++
		for _, token := range []risk.Token{d.Body.Token, d.Body.PlainToken} {
			key := Key{d.Listing.Item.Kind, token}
			want[key] = append(want[key], packListingID(d.Listing.ID))
		}
		if d.Body.PlainToken != (risk.Token{}) {
			plainCount++
		}
		return nil
	})
	if err != nil {
		t.Fatalf("export: %v", err)
	}
	for n := range 2 * spelledTokens {
		key := Key{[]risk.Kind{risk.KindPerson, risk.KindDevice}[n%2], tokenOf(n / 2)}
		list, _, err := s.Reader().Standing(s.Version(), key.Kind, key.Token)
		var got []uint64
		for i := range list {
			got = append(got, packListingID(list[i].Listing.ID))
		}
		if slices.Sort(got); err != nil || !slices.Equal(got, want[key]) && len(want[key]) <= risk.MaxListingsPerReporter {
			t.Fatalf("%v has the listings %x, %v; want %x", key, got, err, want[key])
		}
	}
	visited := 0
	_, err = s.Reader().ListingsAfter(s.Version(), risk.ListingKey{}, 0, func(*ListingCursor) (bool, error) { visited++; return true, nil })
	if err != nil || visited != exported {
		t.Fatalf("a search visits %d listings, %v; the export has %d", visited, err, exported)
	}
	if _, err := s.VerifyAll(ctx); err != nil {
		t.Fatalf("verify: %v", err)
	}
	return plainCount
}

func TestListingIsFoundByBothTokensUntilItsBodyGoes(t *testing.T) {
	t.Parallel()
	baseDir, plainCount := t.TempDir(), 0
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(baseDir, "")
		if err != nil {
			t.Fatalf("%v", err)
		}
		defer os.RemoveAll(dir)
		log, recorder := newTestLog(), &commitRecorder{}
		for range rapid.IntRange(10, 50).Draw(t, "commands") {
			log.changeSpelledListings(t)
		}
		s := openStore(t, filepath.Join(dir, "first"), Options{Lacks: recorder.isUnlisted, Sum: recorder.sum, OnCut: recorder.onCut})
		defer s.Close()
		for batch := range slices.Chunk(log.entries, rapid.IntRange(1, 8).Draw(t, "batch")) {
			mustApply(t, s, batch)
			plainCount += requireFoundByBothTokens(t, s)
		}
		err = s.Reader().Tokens(s.Version(), func(kind risk.Kind, token risk.Token, sum uint16) error {
			if reported, _ := recorder.sum(s.Version(), Key{kind, token}); reported != sum {
				t.Fatalf("the links of a token have the sum %d, but the changes add up to %d", sum, reported)
			}
			return nil
		})
		if err != nil {
			t.Fatalf("tokens: %v", err)
		}
		copied := openStore(t, filepath.Join(dir, "second"), Options{})
		defer copied.Close()
		if err := install(copied, imageOf(t, s), s.Position()); err != nil {
			t.Fatalf("install: %v", err)
		}
		requireFoundByBothTokens(t, copied)
	})
	if plainCount == 0 {
		t.Error("no listing had a plain token")
	}
}

// Nodes of v0.3.0 refuse such a body as malformed, and all nodes must record the same outcome.
func TestPlainTokenIsMalformedBeforeProtocol9(t *testing.T) {
	log := newTestLogWithProtocol(8)
	item, body := log.spelledListing(1, 2, "")
	log.propose(log.acquirer, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	results := mustApply(t, s, log.entries)
	if outcome := results[len(results)-1].Result.Outcomes[0]; outcome.Refusal != risk.Malformed || s.Count() != 0 {
		t.Errorf("the outcome is %+v, and there are %d listings", outcome, s.Count())
	}
}
