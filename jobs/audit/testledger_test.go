package audit

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// testLedger builds large ledgers quickly, without a network. It applies commands directly to a
// store, with timestamps one second apart, and fakes the HTTP server of one node.
type testLedger struct {
	t            testing.TB
	store        *store.Store
	dir          string
	id           risk.Hash
	hub          [2]ed25519.PrivateKey
	member       ed25519.PrivateKey
	node         ed25519.PrivateKey
	now          int64
	index        uint64
	tokenCounter uint32 // counter for generating unique tokens
	batchItems   int    // number of items to collect before applying them
	entries      []store.Entry
	forgeLeaves  func([][]byte) // changes a bundle before it is served; may be nil

	mu            sync.Mutex
	requestCounts map[string]int // number of requests for tiles, by level
}

const testOrigin = "risknet.example/paper"

var hubID, memberID = risk.ID{'h'}, risk.ID{'m'}

func testKey(name string) ed25519.PrivateKey {
	var seed [32]byte
	copy(seed[:], name)
	return ed25519.NewKeyFromSeed(seed[:])
}

func newTestLedger(t testing.TB) *testLedger {
	t.Helper()
	l := &testLedger{t: t, batchItems: 64, dir: t.TempDir(), now: 1_750_000_000_000, requestCounts: map[string]int{},
		hub: [2]ed25519.PrivateKey{testKey("hub one"), testKey("hub two")}, member: testKey("member"), node: testKey("node")}
	l.openStore()
	t.Cleanup(func() { l.must(l.store.Close()) })
	founding := &risk.FoundNetwork{Name: "paper", Origin: testOrigin, Protocol: risk.ProtocolVersion, Threshold: 2,
		HubKeys: []risk.PublicKey{publicKeyOf(l.hub[0]), publicKeyOf(l.hub[1])}, EpochKey: risk.Hash{9}}
	l.id = l.propose(hubID, founding, nil, nil, l.hub[:]...).ID()
	l.propose(hubID, &risk.Admit{Reporter: memberID, Role: risk.RoleMember, Keys: []risk.PublicKey{publicKeyOf(l.member)}}, nil, nil, l.hub[:]...)
	l.propose(hubID, &risk.NodeRecord{Node: risk.ID{'n'}, Name: "n1", Institution: "bank", Raft: "127.0.0.1:1", API: "127.0.0.1:2", HTTP: "127.0.0.1:3",
		Suffrage: risk.Voter, LogKey: publicKeyOf(l.node)}, nil, nil, l.hub[:]...)
	l.apply()
	return l
}

func (l *testLedger) openStore() {
	l.t.Helper()
	var err error
	l.store, err = store.Open(l.dir, store.Options{Logger: discardLogger})
	l.must(err)
}

func (l *testLedger) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *testLedger) propose(author risk.ID, params risk.Params, items []risk.Item, bodies []risk.Body, keys ...ed25519.PrivateKey) *risk.Signed {
	l.t.Helper()
	c := &risk.Command{Network: l.id, Author: author, Time: l.now, NotAfter: l.now + 600_000, Params: params, Items: items}
	for _, key := range keys {
		c.Signers = append(c.Signers, risk.Signer{Reporter: author, Key: publicKeyOf(key).ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, keys...)
	l.must(err)
	l.now += 1000
	l.index++
	entry := risk.Entry{At: l.now, Proposer: risk.ID{'n'}, Signed: signed}
	l.entries = append(l.entries, store.Entry{Index: l.index, Term: 1, Kind: store.Command, Data: entry.Encode()})
	return signed
}

// apply applies the proposed commands. The test fails if one is refused.
func (l *testLedger) apply() {
	l.t.Helper()
	for _, r := range l.store.Apply(l.entries) {
		l.must(r.Err)
		if r.Result.Refusal != nil {
			l.t.Fatalf("refused: %v", r.Result.Refusal)
		}
	}
	l.entries = l.entries[:0]
}

// reportMany applies count commands, each of which blacklists itemsPerCommand new IP addresses.
func (l *testLedger) reportMany(count, itemsPerCommand int) {
	l.t.Helper()
	for range count {
		items, bodies := make([]risk.Item, itemsPerCommand), make([]risk.Body, itemsPerCommand)
		for i := range items {
			items[i], bodies[i] = l.newListing()
		}
		l.propose(memberID, &risk.Listings{}, items, bodies, l.member)
		if len(l.entries)*itemsPerCommand >= l.batchItems {
			l.apply()
		}
	}
	l.apply()
}

// newListing returns a 30-day listing of a new IP address.
func (l *testLedger) newListing() (risk.Item, risk.Body) {
	l.t.Helper()
	l.tokenCounter++
	token := risk.Token{2}
	binary.BigEndian.PutUint32(token[1:], l.tokenCounter*2654435761) // spread the tokens evenly, like hashes
	content := risk.ListingBody{Token: token, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 1}
	data, err := content.Encode()
	l.must(err)
	body := risk.NewBody(data)
	return risk.Item{Op: risk.ItemPublish, Kind: risk.KindIP, Scope: risk.Scope{Family: risk.FamilyIPv4, Length: 32}, Code: 12, Level: 2,
		List: risk.ListBlack, Expiry: l.now + 30*24*3_600_000, Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()}, body
}

// log returns the ledger as a node would serve it.
func (l *testLedger) log() *Log {
	l.t.Helper()
	signer, err := ledger.NewSigner(testOrigin, l.node)
	l.must(err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data, err := l.serve(strings.TrimPrefix(r.URL.Path, "/"), signer)
		if err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		_, _ = w.Write(data)
	}))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	l.t.Cleanup(server.Close)
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	key, err := ledger.NewVerifier(testOrigin, l.node.Public().(ed25519.PublicKey))
	l.must(err)
	log := newLog(strings.TrimPrefix(server.URL, "https://"), key, &tls.Config{RootCAs: roots})
	l.t.Cleanup(log.Close)
	return log
}

func (l *testLedger) serve(path string, signer ledger.Signer) ([]byte, error) {
	if path == "checkpoint" {
		head := l.store.Head()
		return ledger.SignCheckpoint(ledger.Checkpoint{Origin: testOrigin, Size: head.Size, Root: ledger.Hash(head.Root)}, signer)
	}
	tile, err := ledger.ParseTile(path)
	if err != nil {
		return nil, err
	}
	l.countRequest(path)
	if tile.Level != ledger.Entries {
		return ledger.HashTile(tile, l.store.Hashes)
	}
	leaves := make([][]byte, tile.Width)
	for i := range leaves {
		if leaves[i], err = l.store.Leaf(tile.Index*ledger.TileWidth + uint64(i)); err != nil {
			return nil, err
		}
	}
	if l.forgeLeaves != nil {
		l.forgeLeaves(leaves)
	}
	return ledger.EncodeEntries(leaves)
}

// countRequest counts a request by the second part of its path, which is the tile's level.
func (l *testLedger) countRequest(path string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requestCounts[strings.Split(path, "/")[1]]++
}
