package drafts

import (
	"crypto/ed25519"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

// testNode stores drafts, which are commands awaiting more signatures. Only the hub's two keys may
// access them. memberKey belongs to another institution.
type testNode struct {
	t                           *testing.T
	keeper                      *Keeper
	now                         time.Time
	network                     risk.Network
	authorKeys                  []*risk.AuthorKey
	records                     *shared.Store
	hubKey1, hubKey2, memberKey ed25519.PrivateKey
}

func (node *testNode) Network() (*risk.Network, error)        { return &node.network, nil }
func (node *testNode) AuthorKeys() ([]*risk.AuthorKey, error) { return node.authorKeys, nil }

func newTestNode(t *testing.T) *testNode {
	node := &testNode{t: t, now: time.Unix(1_800_000_000, 0), network: risk.Network{ID: risk.Hash{7}, Hub: risk.ID{1}}}
	for _, owner := range []struct {
		key      *ed25519.PrivateKey
		reporter risk.ID
	}{{&node.hubKey1, risk.ID{1}}, {&node.hubKey2, risk.ID{1}}, {&node.memberKey, risk.ID{2}}} {
		_, *owner.key, _ = ed25519.GenerateKey(nil)
		node.authorKeys = append(node.authorKeys, &risk.AuthorKey{Reporter: owner.reporter, Public: publicKey(*owner.key)})
	}
	node.restart(t.TempDir())
	return node
}

func publicKey(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}

func (node *testNode) restart(dataDir string) {
	if err := node.records.Close(); err != nil {
		node.t.Fatal(err)
	}
	e := &env.Env{Config: &config.Config{Data: dataDir}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return node.now }, Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil }}
	node.records = shared.New(e)
	var err error
	if node.keeper, err = New(e, node.records, node); err != nil {
		node.t.Fatal(err)
	}
}

// call sends a request signed with key. It returns the first letter of each stored draft's ID.
func (node *testNode) call(key ed25519.PrivateKey, change func(*apiv1.DraftsCall)) (string, error) {
	node.t.Helper()
	return node.callAs(publicKey(key).ID(), key, change)
}

// callAs is like call, but claims that the request was signed by keyID.
func (node *testNode) callAs(keyID risk.ID, key ed25519.PrivateKey, change func(*apiv1.DraftsCall)) (string, error) {
	node.t.Helper()
	call := &apiv1.DraftsCall{NetworkId: node.network.ID[:], TimeMs: node.now.UnixMilli()}
	if change != nil {
		change(call)
	}
	data, err := call.MarshalVT()
	if err != nil {
		node.t.Fatal(err)
	}
	resp, err := node.keeper.KeepDrafts(node.t.Context(), &apiv1.KeepDraftsRequest{Call: data, Key: keyID.String(),
		Signature: ed25519.Sign(key, append([]byte(signatureDomain), data...))})
	var ids []string
	for _, draft := range resp.GetDrafts() {
		ids = append(ids, draft.Id[:1])
	}
	return strings.Join(ids, " "), err
}

func (node *testNode) putDraft(name string, lifetime time.Duration, size int) func(*apiv1.DraftsCall) {
	return func(call *apiv1.DraftsCall) {
		call.Put = &apiv1.KeptDraft{Id: strings.Repeat(name, 64), EndsAtMs: node.now.Add(lifetime).UnixMilli(), Text: make([]byte, size)}
	}
}

func (node *testNode) wantDrafts(step, want string, key ed25519.PrivateKey, change func(*apiv1.DraftsCall)) {
	node.t.Helper()
	if got, err := node.call(key, change); err != nil || got != want {
		node.t.Errorf("%s: got %q, %v; want %q", step, got, err, want)
	}
}

func TestDraftsAreSharedAmongHubKeys(t *testing.T) {
	node := newTestNode(t)
	node.wantDrafts("the first signer adds a draft", "a", node.hubKey1, node.putDraft("a", 2*time.Hour, 10))
	node.wantDrafts("the second signer adds a draft that expires sooner", "b a", node.hubKey2, node.putDraft("b", time.Hour, 10))
	node.wantDrafts("the second signer signs the first draft", "b a", node.hubKey2, node.putDraft("a", 2*time.Hour, 20))
	node.restart(node.keeper.Config.Data)
	node.wantDrafts("after a restart", "b a", node.hubKey1, nil)
	node.now = node.now.Add(time.Hour)
	node.wantDrafts("after a draft has expired", "a", node.hubKey1, nil)
	remove := func(call *apiv1.DraftsCall) { call.Remove = strings.Repeat("a", 64) }
	node.wantDrafts("a draft is removed", "", node.hubKey1, remove)
	node.wantDrafts("the removal is repeated, because its answer was lost", "", node.hubKey1, remove)
}

func TestOtherKeysCannotReadDrafts(t *testing.T) {
	node := newTestNode(t)
	node.wantDrafts("the first signer adds a draft", "a", node.hubKey1, node.putDraft("a", time.Hour, 10))
	for name, c := range map[string]struct {
		key    ed25519.PrivateKey
		change func(*apiv1.DraftsCall)
		want   string
	}{
		"a member's key":            {node.memberKey, nil, "key: drafts are only for holders of a current signing key of the hub"},
		"a ten-minute-old call":     {node.hubKey1, func(c *apiv1.DraftsCall) { c.TimeMs -= 600_000 }, "time_ms: the call's time differs by -600 s from this node's clock"},
		"a call to another network": {node.hubKey1, func(c *apiv1.DraftsCall) { c.NetworkId = make([]byte, 32) }, "network_id: the call is for a different network"},
	} {
		if got, err := node.call(c.key, c.change); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
	if got, err := node.callAs(publicKey(node.hubKey2).ID(), node.memberKey, nil); err == nil {
		t.Errorf("member impersonating a hub key: got %q, want an error", got)
	}
	node.authorKeys[0].RetiredAt = node.now.UnixMilli()
	if got, err := node.call(node.hubKey1, nil); err == nil {
		t.Errorf("retired key: got %q, want an error", got)
	}
}

func TestInvalidDraftsAreRefused(t *testing.T) {
	node := newTestNode(t)
	for name, c := range map[string]struct {
		change func(*apiv1.DraftsCall)
		want   string
	}{
		"a draft that is too large":   {node.putDraft("a", time.Hour, maxTotalBytes+1), "the limit is 64 drafts and 8388608 bytes"}, // maxDrafts and maxTotalBytes
		"a draft that lasts two days": {node.putDraft("a", 48*time.Hour, 1), "put.ends_at_ms: the draft must expire within the next day"},
		"an expired draft":            {node.putDraft("a", -time.Second, 1), "put.ends_at_ms: the draft must expire within the next day"},
		"a path as the id":            {func(c *apiv1.DraftsCall) { node.putDraft("a", time.Hour, 1)(c); c.Put.Id = "../../anchor" }, "put.id: "},
	} {
		if got, err := node.call(node.hubKey1, c.change); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
	node.wantDrafts("no refused draft is stored", "", node.hubKey1, nil)
}

// An earlier release stored one file per draft. A damaged file must not prevent migrating the
// others.
func TestLegacyDraftsAreMigrated(t *testing.T) {
	node := newTestNode(t)
	dataDir := t.TempDir()
	dir := filepath.Join(dataDir, "drafts")
	call := &apiv1.DraftsCall{}
	node.putDraft("a", time.Hour, 10)(call)
	draft, err := call.Put.MarshalVT()
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	for name, text := range map[string][]byte{"a": draft, "b": []byte("?"), "c": draft} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, strings.Repeat(name, 64)), text, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	node.restart(dataDir)
	node.wantDrafts("after an upgrade", "a", node.hubKey1, nil)
	node.restart(dataDir)
	node.wantDrafts("after another start", "a", node.hubKey1, nil)
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the legacy directory was not removed: %v", err)
	}
}
