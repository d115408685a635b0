package exceptions

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/store"
)

// testNode is a node with an empty blacklist and a fake clock. Its advice depends only on its
// exceptions, and on which payers have proven their identity. An exception replaces the advice for
// one identifier. The API calls it an override.
type testNode struct {
	*Keeper
	identities *IdentityChecks

	t      testing.TB
	env    *env.Env
	now    time.Time
	log    bytes.Buffer
	epochs risk.Epochs
}

func newTestNode(t testing.TB) *testNode {
	t.Helper()
	node := &testNode{t: t, now: time.UnixMilli(1_750_000_000_000), epochs: risk.Epochs{Live: []risk.OpenEpoch{{Epoch: 1}}}}
	node.env = &env.Env{Config: &config.Config{Data: t.TempDir()}, Identity: identity.Identity{Institution: "member"},
		Log: slog.New(slog.NewTextHandler(&node.log, nil)), Now: func() time.Time { return node.now },
		Caller: func(context.Context) identity.Identity { return identity.Identity{} },
		Nodes:  func() ([]*risk.NodeRecord, error) { return nil, nil }}
	node.mustOpen()
	return node
}

// open loads the node's files, as at startup.
func (node *testNode) open() error {
	checker, err := check.New(check.Config{Now: node.env.Now})
	if err != nil {
		return err
	}
	checker.Begin(emptySource{}, check.Batch{Version: 1, Head: risk.Head{Size: 1}})
	if node.Keeper, err = New(node.env, testState{emptyStore, node}, checker, func() {}); err != nil {
		return err
	}
	node.identities, err = NewIdentityChecks(node.env, checker, nil)
	return err
}

func (node *testNode) mustOpen() {
	node.t.Helper()
	if err := node.open(); err != nil {
		node.t.Fatal(err)
	}
}

// emptyStore is a state without listings. All tests share it, because a store is slow to open.
var emptyStore *store.Store

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "exceptions")
	if err != nil {
		panic(err)
	}
	emptyStore, err = store.Open(dir, store.Options{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		panic(err)
	}
	m.Run()
	if err := errors.Join(emptyStore.Close(), os.RemoveAll(dir)); err != nil {
		panic(err)
	}
}

// testState is a [State] whose epochs the test sets.
type testState struct {
	*store.Store
	node *testNode
}

func (s testState) Epochs() (risk.Epochs, error) { return s.node.epochs, nil }

// emptySource is a [check.Source] without listings.
type emptySource struct{}

func (emptySource) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, check.ListingChecksum, error) {
	return nil, 0, nil
}

func (emptySource) Tokens(uint64, func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	return nil
}

// keyring returns the keys for hashing identifiers into tokens, one key per open epoch.
func (node *testNode) keyring() *token.Keyring {
	node.t.Helper()
	var keys []token.Key
	for _, e := range node.epochs.Live {
		keys = append(keys, token.NewKey(e.Epoch, [32]byte{byte(e.Epoch), 31: 9}))
	}
	keyring, err := token.NewKeyring(keys...)
	if err != nil {
		node.t.Fatal(err)
	}
	return keyring
}

func (node *testNode) checkPayee(kind, value string) *risk.Verdict {
	node.t.Helper()
	parsedKind, err := risk.ParseKind(kind)
	if err != nil {
		node.t.Fatal(err)
	}
	var scopes token.ScopesInUse
	for _, scope := range node.ScopesInUse() {
		scopes.Set(scope)
	}
	tokens, err := node.keyring().AppendLookups(nil, parsedKind, value, scopes)
	if err != nil {
		node.t.Fatal(err)
	}
	verdict := &risk.Verdict{}
	node.checker.MarkViewComplete(node.now)
	if err := node.checker.Check(&check.Query{Subjects: []check.Subject{{Kind: parsedKind, Role: risk.RolePayee, Asked: tokens}}}, verdict); err != nil {
		node.t.Fatal(err)
	}
	return verdict
}

// addException creates a one-hour exception in the newest epoch.
func (node *testNode) addException(kind risk.Kind, value string, advice risk.Advice) *apiv1.Override {
	node.t.Helper()
	return node.addExceptionFor(kind, value, advice, time.Hour)
}

func (node *testNode) addExceptionFor(kind risk.Kind, value string, advice risk.Advice, duration time.Duration) *apiv1.Override {
	node.t.Helper()
	listingToken, err := node.keyring().TokenForListing(kind, value)
	if err != nil {
		node.t.Fatal(err)
	}
	override := &apiv1.Override{Kind: kind.String(), Advice: advice.String(), Comment: "our own", ExpiresAtMs: node.now.Add(duration).UnixMilli(),
		Tokens: []*apiv1.AskedListing{{Epoch: uint32(listingToken.Epoch), Token: listingToken.Token[:]}}}
	if listingToken.Scope != (risk.Scope{}) {
		override.Scope = wire.Scope(listingToken.Scope)
	}
	if _, err := node.PutOverride(node.t.Context(), override); err != nil {
		node.t.Fatal(err)
	}
	return override
}

// addExceptionInAllEpochs creates a one-hour "deny" exception in every open epoch.
func (node *testNode) addExceptionInAllEpochs(kind risk.Kind, value string) *apiv1.Override {
	node.t.Helper()
	tokens, err := node.keyring().AppendLookups(nil, kind, value, token.ScopesInUse{})
	if err != nil {
		node.t.Fatal(err)
	}
	override := &apiv1.Override{Kind: kind.String(), Advice: "deny", Comment: "again", ExpiresAtMs: node.now.Add(time.Hour).UnixMilli()}
	for _, lookup := range tokens {
		override.Tokens = append(override.Tokens, &apiv1.AskedListing{Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	if _, err := node.PutOverride(node.t.Context(), override); err != nil {
		node.t.Fatal(err)
	}
	return override
}

func (node *testNode) removeException(override *apiv1.Override) {
	node.t.Helper()
	if _, err := node.RemoveOverride(node.t.Context(), &apiv1.Override{Kind: override.Kind, Tokens: override.Tokens}); err != nil {
		node.t.Fatal(err)
	}
}

// formatExceptions returns the node's exceptions as text, one per line.
func (node *testNode) formatExceptions() string {
	node.t.Helper()
	list, err := node.ListOverrides(node.t.Context(), nil)
	if err != nil {
		node.t.Fatal(err)
	}
	var text strings.Builder
	for _, o := range list.Overrides {
		fmt.Fprintf(&text, "%s %x %s %d\n", o.Kind, o.Tokens[0].Token, o.Advice, o.ExpiresAtMs)
	}
	return text.String()
}

// partCollector is a server stream that records the parts sent on it.
type partCollector struct {
	grpc.ServerStream
	parts []*apiv1.ExceptionsPart
}

func (c *partCollector) Send(part *apiv1.ExceptionsPart) error {
	c.parts = append(c.parts, part)
	return nil
}

// fetchFrom pulls missing exceptions from peer, as Run does, and returns the number of tokens
// received.
func (node *testNode) fetchFrom(peer *testNode) int {
	node.t.Helper()
	_, sums := node.currentWithSums()
	stream, tokens := &partCollector{}, 0
	if err := peer.AnswerPeer(&apiv1.ExceptionsRequest{Sums: sums}, stream); err != nil {
		node.t.Fatal(err)
	}
	for _, part := range stream.parts {
		for _, g := range part.Groups {
			tokens += len(g.Tokens) / 16
		}
		if err := node.merge(part); err != nil {
			node.t.Fatal(err)
		}
	}
	return tokens
}
