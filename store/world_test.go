package store

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

const (
	startTime = int64(1_750_000_000_000)
	minute    = int64(60_000)
	day       = 24 * 60 * minute
)

// author is an institution with its keys.
type author struct {
	id   risk.ID
	keys []ed25519.PrivateKey
}

func newAuthor(name byte, keys int) author {
	a := author{id: risk.ID{name}}
	for i := range keys {
		seed := [32]byte{name, byte(i)}
		a.keys = append(a.keys, ed25519.NewKeyFromSeed(seed[:]))
	}
	return a
}

func publicKeyOf(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}

// testLog makes the entries of a log, in order.
type testLog struct {
	hub, acquirer, bank author
	network             risk.Hash
	now                 int64
	index               uint64
	entries             []Entry
}

// newTestLog founds a network under the newest protocol, and admits two members.
func newTestLog() *testLog { return newTestLogWithProtocol(risk.ProtocolVersion) }

// newTestLogWithProtocol founds a network under the given protocol, and admits two members.
func newTestLogWithProtocol(protocol uint32) *testLog {
	log := &testLog{hub: newAuthor('h', 2), acquirer: newAuthor('a', 1), bank: newAuthor('b', 1), now: startTime}
	found := &risk.FoundNetwork{Name: "net", Origin: "net.example/log", Protocol: protocol, Threshold: 2,
		HubKeys: []risk.PublicKey{publicKeyOf(log.hub.keys[0]), publicKeyOf(log.hub.keys[1])}, EpochKey: risk.Hash{9}}
	log.network = log.propose(log.hub, found, nil, nil).ID()
	for _, a := range []author{log.acquirer, log.bank} {
		log.propose(log.hub, &risk.Admit{Reporter: a.id, Role: risk.RoleMember, Keys: []risk.PublicKey{publicKeyOf(a.keys[0])}}, nil, nil)
	}
	return log
}

func (log *testLog) sign(a author, p risk.Params, items []risk.Item, bodies []risk.Body) *risk.Signed {
	c := &risk.Command{Network: log.network, Author: a.id, Time: log.now, NotAfter: log.now + 15*minute, Params: p, Items: items}
	for _, key := range a.keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: a.id, Key: publicKeyOf(key).ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, a.keys...)
	if err != nil {
		panic(err)
	}
	return signed
}

func (log *testLog) propose(a author, p risk.Params, items []risk.Item, bodies []risk.Body) *risk.Signed {
	signed := log.sign(a, p, items, bodies)
	log.addCommand(signed)
	return signed
}

// addCommand appends a signed command to the log.
func (log *testLog) addCommand(signed *risk.Signed) {
	log.now++
	entry := risk.Entry{At: log.now, Proposer: risk.ID{7}, Signed: signed}
	log.addEntry(Command, entry.Encode())
}

func (log *testLog) addEntry(kind Kind, data []byte) {
	log.index++
	log.entries = append(log.entries, Entry{Index: log.index, Term: 1, Kind: kind, Data: data})
}

// tokenOf returns the token of the n-th subject.
func tokenOf(n int) risk.Token { return risk.Token{byte(n), byte(n >> 8), 1, byte(n >> 16)} }

// These notes mark listings that come from the lists of two authorities. With any other note,
// the listing is based on the reporter's own findings.
const listOne, listTwo = "list one", "list two"

func originOf(note string) risk.Origin {
	if note == listOne || note == listTwo {
		return risk.OriginNamed(risk.OriginAuthority, note)
	}
	return risk.Origin{Kind: risk.OriginOwn}
}

// newListing returns an item about the n-th subject, and its body.
func (log *testLog) newListing(n int, note string, expires, source int64) (risk.Item, risk.Body) {
	content := risk.ListingBody{Token: tokenOf(n), Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny,
		Purposes: risk.AllPurposes, Tier: 1, Note: note}
	data, err := content.Encode()
	if err != nil {
		panic(err)
	}
	body := risk.Body{Data: data}
	_, _ = rand.Read(body.Salt[:])
	return risk.Item{Op: risk.ItemPublish, Kind: risk.KindIP, Scope: risk.Scope{Family: risk.FamilyIPv4, Length: uint8(24 + n%9)},
		Code: 12, Level: 2, List: risk.ListBlack, Expiry: log.now + expires, SourceDate: source,
		Origin: originOf(note), Commitment: body.Commit()}, body
}

// lookupKeyOf returns the database key that links the n-th subject's token to the acquirer's listing.
func (log *testLog) lookupKeyOf(n int) []byte {
	return linkKey(risk.ListingKey{Kind: risk.KindIP, Token: tokenOf(n), Reporter: log.acquirer.id, List: risk.ListBlack, Code: 12})
}

// publish lets an institution list some subjects.
func (log *testLog) publish(a author, note string, subjects ...int) *risk.Signed {
	return log.publishWithSourceDate(a, note, 0, subjects...)
}

// publishWithSourceDate is like publish, but sets the SourceDate of each item to source.
func (log *testLog) publishWithSourceDate(a author, note string, source int64, subjects ...int) *risk.Signed {
	var items []risk.Item
	var bodies []risk.Body
	for _, n := range subjects {
		item, body := log.newListing(n, note, day, source)
		items, bodies = append(items, item), append(bodies, body)
	}
	return log.propose(a, &risk.Listings{}, items, bodies)
}

// caseKinds are the kinds of the subjects in a case. The n-th subject has the kind at n modulo
// their number.
var caseKinds = []risk.Kind{risk.KindIP, risk.KindPhone, risk.KindMerchant, risk.KindPerson}

// report lists all subjects as one case. The subjects must be of different kinds.
func (log *testLog) report(a author, note string, source int64, subjects ...int) *risk.Signed {
	var items []risk.Item
	var bodies []risk.Body
	for i, n := range subjects {
		item, body := log.newListing(n, note, day, source)
		if kind := caseKinds[n%len(caseKinds)]; kind != risk.KindIP {
			item.Kind, item.Scope = kind, risk.Scope{}
		}
		if i > 0 {
			item.Op = risk.ItemAddIdentifier
		}
		items, bodies = append(items, item), append(bodies, body)
	}
	return log.propose(a, &risk.Listings{}, items, bodies)
}

func (log *testLog) lift(a author, id risk.ListingID) *risk.Signed {
	body := risk.NewBody(nil)
	item := risk.Item{Op: risk.ItemLift, Target: id, Reason: risk.LiftWithdrawn, Commitment: body.Commit()}
	return log.propose(a, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
}

// suspendOrResume suspends or resumes a listing, depending on the operation.
func (log *testLog) suspendOrResume(a author, op risk.ItemOp, id risk.ListingID) *risk.Signed {
	body := risk.NewBody([]byte("looked at"))
	item := risk.Item{Op: op, Target: id, Commitment: body.Commit()}
	return log.propose(a, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
}

// undo takes back an institution's changes of the given listings. It covers the leaves [from, to).
func (log *testLog) undo(a author, from, to uint64, ids ...risk.ListingID) *risk.Signed {
	return log.propose(a, &risk.Undo{Reporter: a.id, From: from, To: to, Listings: ids}, nil, nil)
}

// reportAction reports an institution's action on listings.
func (log *testLog) reportAction(a author, action risk.Advice, on ...risk.ListingID) *risk.Signed {
	p := &risk.Feedback{}
	for _, id := range on {
		p.Acts = append(p.Acts, risk.Act{Target: id, Action: action})
	}
	return log.propose(a, p, nil, nil)
}

func (log *testLog) protect(n int, life int64) *risk.Signed {
	content := risk.ProtectionBody{Token: tokenOf(n), Epoch: 1, Covers: "salaries", Comment: "two approved"}
	data, err := content.Encode()
	if err != nil {
		panic(err)
	}
	body := risk.NewBody(data)
	item := risk.Item{Op: risk.ItemProtect, Kind: risk.KindPhone, Expiry: log.now + life, Commitment: body.Commit()}
	return log.propose(log.hub, &risk.Protect{}, []risk.Item{item}, []risk.Body{body})
}

func (log *testLog) unprotect(id risk.ItemID) *risk.Signed {
	body := risk.NewBody(nil)
	item := risk.Item{Op: risk.ItemUnprotect, Target: id, Commitment: body.Commit()}
	return log.propose(log.hub, &risk.Protect{}, []risk.Item{item}, []risk.Body{body})
}

// addRandomNewerCommand adds a random command of a kind that a later protocol has introduced.
func (log *testLog) addRandomNewerCommand(t *rapid.T, a author) *risk.Signed {
	id := func() risk.ListingID {
		return risk.ListingID{Leaf: uint64(rapid.IntRange(0, int(log.index)).Draw(t, "leaf")), Item: rapid.Uint16Range(0, 2).Draw(t, "item")}
	}
	switch rapid.IntRange(0, 14).Draw(t, "later") {
	case 13, 14:
		from := uint64(rapid.IntRange(1, int(log.index)).Draw(t, "undone from"))
		return log.undo(a, from, from+1+uint64(rapid.IntRange(0, 5).Draw(t, "leaves")), id(), id(), id(), id())
	case 11, 12:
		return log.addRandomRulesCommand(t)
	case 10:
		one := risk.InstitutionCodeEntry{Kinds: risk.KindSet(rapid.SampledFrom([]uint32{0, 1 << risk.KindMerchant}).Draw(t, "kinds")),
			Names: []risk.InstitutionName{{Name: rapid.SampledFrom([]string{"1", "2"}).Draw(t, "code")}}}
		change := risk.InstitutionCodes{Version: rapid.Uint32Range(1, 3).Draw(t, "version"), List: []risk.InstitutionCodeEntry{one}}
		return log.propose(log.hub, &risk.SetInstitutionCodes{Change: change}, nil, nil)
	case 0:
		return log.suspendOrResume(log.hub, rapid.SampledFrom([]risk.ItemOp{risk.ItemSuspend, risk.ItemResume}).Draw(t, "op"), id())
	case 1:
		lives := []risk.MaxLifetime{{Code: 12, Days: rapid.Uint16Range(0, 3).Draw(t, "days")}}
		return log.propose(log.hub, &risk.SetMaxLifetimes{Lives: lives}, nil, nil)
	case 2:
		return log.protect(rapid.IntRange(0, 3).Draw(t, "protected"), rapid.SampledFrom([]int64{0, day, 100 * day}).Draw(t, "life"))
	case 3:
		return log.unprotect(id())
	case 4:
		return log.publishWithSourceDate(a, fmt.Sprint("news ", log.index), log.now, rapid.SliceOfN(rapid.IntRange(0, 12), 1, 6).Draw(t, "subjects")...)
	case 5, 6, 7:
		source := rapid.SampledFrom([]int64{0, log.now}).Draw(t, "source")
		note := rapid.SampledFrom([]string{"", "again"}).Draw(t, "case note")
		return log.report(a, note, source, rapid.SliceOfNDistinct(rapid.IntRange(0, 7), 2, 4, func(n int) int { return n % len(caseKinds) }).Draw(t, "case")...)
	default:
		action := risk.Advice(rapid.IntRange(1, 7).Draw(t, "action"))
		return log.reportAction(a, action, id(), id(), id(), id())
	}
}

// addRandomRulesCommand publishes a rule set, activates one, or turns a rule off.
func (log *testLog) addRandomRulesCommand(t *rapid.T) *risk.Signed {
	version := rapid.Uint32Range(1, 2).Draw(t, "version")
	params := []risk.Params{&risk.ActivateRules{Version: version}, &risk.SwitchRule{Version: version, Rule: "a", Millis: day},
		&risk.SwitchRule{Version: version, Rule: "b", Millis: day}, &risk.SwitchRule{Version: version, Rule: "a"}, &risk.RestoreRules{From: version, To: 1}}
	if n := rapid.IntRange(0, len(params)+1).Draw(t, "rules"); n < len(params) {
		return log.propose(log.hub, params[n], nil, nil)
	}
	source := []byte(fmt.Sprint("rules ", log.index))
	body := risk.NewBody(source)
	return log.propose(log.hub, &risk.PublishRules{Hash: sha(source)}, []risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}, []risk.Body{body})
}

// addRandomEntries adds random entries: reports, repeated commands, lifts, rule sets, commands that are
// refused, entries that are no commands, and raft's own entries.
func (log *testLog) addRandomEntries(t *rapid.T, count int) {
	authors := []author{log.acquirer, log.bank, log.hub}
	var sent []*risk.Signed
	for range count {
		a := rapid.SampledFrom(authors).Draw(t, "author")
		switch rapid.IntRange(0, 13).Draw(t, "what") {
		case 10, 11, 12, 13:
			sent = append(sent, log.addRandomNewerCommand(t, a))
		case 0:
			log.addEntry(Configuration, []byte(fmt.Sprint("configuration ", log.index)))
		case 1:
			log.addEntry(Other, nil)
		case 2:
			log.addEntry(Command, []byte("not a command"))
		case 3:
			source := []byte(fmt.Sprint("rules ", log.index))
			body := risk.NewBody(source)
			sent = append(sent, log.propose(a, &risk.PublishRules{Hash: sha(source)}, []risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}, []risk.Body{body}))
		case 4:
			if len(sent) > 0 {
				log.addCommand(rapid.SampledFrom(sent).Draw(t, "again"))
			}
		case 5:
			sent = append(sent, log.lift(a, risk.ListingID{Leaf: uint64(rapid.IntRange(0, int(log.index)).Draw(t, "leaf"))}))
		case 6:
			// The larger steps make commands expire, or exceed the retention period of listings.
			log.now += rapid.SampledFrom([]int64{minute, 20 * minute, 13 * 60 * minute, day, 200 * day}).Draw(t, "later")
		default:
			subjects := rapid.SliceOfN(rapid.IntRange(0, 12), 1, 6).Draw(t, "subjects")
			note := rapid.SampledFrom([]string{"", "again", "worse", listOne, listTwo}).Draw(t, "note")
			sent = append(sent, log.publish(a, note, subjects...))
		}
	}
}

var ctx = context.Background()

func cancelledContext() context.Context {
	ended, end := context.WithCancel(ctx)
	end()
	return ended
}

var discardLogger = slog.New(slog.NewTextHandler(io.Discard, nil))

// fataler is implemented by both *testing.T and *rapid.T.
type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

func openStore(t fataler, dir string, o Options) *Store {
	t.Helper()
	o.Logger = discardLogger
	if o.MemTableBytes == 0 {
		o.MemTableBytes = 16 << 20
	}
	s, err := Open(dir, o)
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	return s
}

func mustApply(t fataler, s *Store, entries []Entry) []Applied {
	t.Helper()
	results := s.Apply(entries)
	for i, r := range results {
		if r.Err != nil {
			t.Fatalf("entry %d: %v", entries[i].Index, r.Err)
		}
	}
	return results
}

func mustClose(t fataler, s *Store) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatalf("close: %v", err)
	}
}

// headsOf returns the head after each entry.
func headsOf(results []Applied) []risk.Head {
	list := make([]risk.Head, len(results))
	for i, r := range results {
		list[i] = r.Head
	}
	return list
}

// requireSameState compares two states: tree, digest, position, and the digest of the records on disk.
func requireSameState(t fataler, what string, got, want *Store) {
	t.Helper()
	if got.Head() != want.Head() || got.Digest() != want.Digest() || got.Count() != want.Count() {
		t.Fatalf("%s: head %v digest %s listings %d; want %v %s %d", what, got.Head(), got.Digest(), got.Count(), want.Head(), want.Digest(), want.Count())
	}
	if g, w := got.Position(), want.Position(); g.Index != w.Index || string(g.Configuration) != string(w.Configuration) {
		t.Fatalf("%s: position %+v, want %+v", what, g, w)
	}
	scanned, err := got.Rescan()
	if err != nil || scanned != got.Digest() {
		t.Fatalf("%s: the records on disk give %s, %v; the state says %s", what, scanned, err, got.Digest())
	}
}
