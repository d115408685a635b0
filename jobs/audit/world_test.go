package audit

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/timelimit"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/testnet"
)

func TestMain(m *testing.M) {
	timelimit.Extend()
	goleak.VerifyTestMain(quicktests.New(m))
}

// testNetwork is a running local network with listings. profile and tls belong to its auditor.
type testNetwork struct {
	t       *testing.T
	ctx     context.Context
	net     *testnet.Local
	profile *client.Profile
	tls     *tls.Config
	id      risk.Hash
}

func newTestNetwork(t *testing.T, nodes, listings int) *testNetwork {
	t.Helper()
	return newTestNetworkWithEnv(t, nodes, listings, nil)
}

// newTestNetworkWithEnv is like newTestNetwork, but environment returns the environment for each
// node name, for example a wrong clock. environment may be nil.
func newTestNetworkWithEnv(t *testing.T, nodes, listings int, environment func(string) node.Environment) *testNetwork {
	t.Helper()
	ctx := await.Context(t)
	if listings > 10_000 {
		ctx = t.Context() // no deadline, because the import takes minutes
	}
	net, err := testnet.NewLocal(ctx, testnet.Options{Dir: quicktests.Dir(t), Nodes: nodes, Voters: nodes, Now: time.Now(), Rules: industry.Source, Environment: environment}, slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if net != nil {
			if err := net.Stop(); err != nil {
				t.Errorf("stop: %v", err)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	network := &testNetwork{t: t, ctx: ctx, net: net, id: net.Plan.ID}
	network.profile, err = client.LoadProfile(net.Plan.Profiles["auditor"])
	network.must(err)
	network.tls, err = network.profile.TLS()
	network.must(err)
	network.reportIPs("member-1", listings, 0)
	network.awaitCheckpoint()
	return network
}

func (network *testNetwork) must(err error) {
	network.t.Helper()
	if err != nil {
		network.t.Fatal(err)
	}
}

// reportIPs adds count consecutive IP addresses to the blacklist. The first address is 11.0.0.0
// plus from.
func (network *testNetwork) reportIPs(profile string, count, from int) {
	network.t.Helper()
	c, err := network.net.Client(profile, "")
	network.must(err)
	defer c.Close()
	author, err := client.NewAuthor(network.ctx, c)
	network.must(err)
	keys, err := c.Keyring(network.ctx)
	network.must(err)
	var text bytes.Buffer
	for i := from; i < from+count; i++ {
		fmt.Fprintf(&text, "11.%d.%d.%d\n", i>>16, i>>8&255, i&255)
	}
	template := client.NewReport(risk.KindIP, time.Now())
	lines, err := template.OpenRows(&text, time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: "ip"})
	network.must(err)
	importer := &client.Importer{Template: template, Keys: keys, To: author, Reject: func(r client.Reject) error { return fmt.Errorf("%+v", r) }}
	result, err := importer.Run(network.ctx, lines)
	network.must(err)
	if result.Accepted != count {
		network.t.Fatalf("reported %d addresses, but %d were accepted", count, result.Accepted)
	}
}

// log returns a reader for the ledger of the auditor's node.
func (network *testNetwork) log() *Log {
	network.t.Helper()
	log, err := OpenLog(network.profile.HTTP, network.profile.LogKey, network.tls)
	network.must(err)
	network.t.Cleanup(log.Close)
	return log
}

// awaitCheckpoint waits until the auditor's node has signed a checkpoint that covers the longest
// ledger of any node.
func (network *testNetwork) awaitCheckpoint() {
	network.t.Helper()
	log, size := network.log(), uint64(0)
	for _, n := range network.net.Plan.Nodes {
		size = max(size, network.net.Node(n.Name).Head().Size)
	}
	network.await("a checkpoint of all leaves", func() bool {
		signed, err := log.Checkpoint(network.ctx)
		return err == nil && signed.Size >= size
	})
}

func (network *testNetwork) await(what string, condition func() bool) {
	network.t.Helper()
	await.Condition(network.t, what, condition)
}

// leader waits until there is a leader and returns its name.
func (network *testNetwork) leader() (name string) {
	network.t.Helper()
	network.await("a leader", func() bool { name = network.net.Leader(); return name != "" })
	return name
}

// options returns the options of an audit. If withBodies is true, the audit also fetches the
// content of the listings, which the ledger holds only as hashes.
func (network *testNetwork) options(withBodies bool) Options {
	return Options{Network: network.id, Bodies: withBodies, Dir: network.t.TempDir()}
}

// rewritingLog returns a Log that reads through a proxy. The proxy passes each response through
// edit.
func (network *testNetwork) rewritingLog(edit func(path string, data []byte) []byte) *Log {
	network.t.Helper()
	upstream := network.log()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		body, err := upstream.fetchWithRetry(r.Context(), strings.TrimPrefix(r.URL.Path, "/"))
		if err != nil {
			http.Error(out, err.Error(), http.StatusNotFound)
			return
		}
		defer body.Close()
		data, err := io.ReadAll(body)
		if err != nil {
			http.Error(out, err.Error(), http.StatusBadGateway)
			return
		}
		_, _ = out.Write(edit(r.URL.Path, data))
	}))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	network.t.Cleanup(server.Close)
	ca := filepath.Join(network.t.TempDir(), "ca.pem")
	network.must(os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	profile := *network.profile
	profile.CA = ca
	config, err := profile.TLS()
	network.must(err)
	config.VerifyConnection = nil // the proxy has no node certificate
	log, err := OpenLog(strings.TrimPrefix(server.URL, "https://"), network.profile.LogKey, config)
	network.must(err)
	network.t.Cleanup(log.Close)
	return log
}

// leafAt returns the ledger entry (leaf) with the given index in a bundle, without copying it. In a
// bundle, each leaf is preceded by its length as a big-endian uint16.
func leafAt(t *testing.T, bundle []byte, index int) []byte {
	t.Helper()
	for range index {
		bundle = bundle[2+int(bundle[0])<<8+int(bundle[1]):]
	}
	return bundle[2 : 2+int(bundle[0])<<8+int(bundle[1])]
}

// forgedLog returns a Log that serves the given leaves as the ledger, with a matching Merkle tree.
// Its checkpoint is signed with the real key of the node with the index nodeIndex.
func (network *testNetwork) forgedLog(nodeIndex int, leaves [][]byte) *Log {
	network.t.Helper()
	var edge ledger.Edge
	var stored []ledger.Hash
	for _, leaf := range leaves {
		stored = edge.Append(stored, ledger.LeafHash(leaf))
	}
	read := func(indexes []uint64, into []ledger.Hash) error {
		for i, index := range indexes {
			into[i] = stored[index]
		}
		return nil
	}
	log := network.log()
	note := network.sign(nodeIndex, ledger.Checkpoint{Origin: log.origin, Size: edge.Size(), Root: edge.Root()})
	forged := network.rewritingLog(func(path string, data []byte) []byte {
		if path == "/checkpoint" {
			return note
		}
		tile, err := ledger.ParseTile(strings.TrimPrefix(path, "/"))
		if err != nil {
			return data
		}
		if tile.Level == ledger.Entries {
			data, err = ledger.EncodeEntries(leaves[tile.Index*ledger.TileWidth:][:tile.Width])
		} else {
			data, err = ledger.HashTile(tile, read)
		}
		if err != nil {
			network.t.Errorf("%s: %v", path, err)
		}
		return data
	})
	forged.verifier = network.verifierOf(nodeIndex)
	return forged
}

// leaves reads the whole ledger.
func (network *testNetwork) leaves() (all [][]byte) {
	network.t.Helper()
	log := network.log()
	signed, err := log.Checkpoint(network.ctx)
	network.must(err)
	network.must(log.Leaves(network.ctx, 0, signed.Size, func(_ uint64, leaves [][]byte) error {
		for _, leaf := range leaves {
			all = append(all, bytes.Clone(leaf))
		}
		return nil
	}))
	return all
}

// sign signs a checkpoint with the key of the node with the given index.
func (network *testNetwork) sign(nodeIndex int, c ledger.Checkpoint) []byte {
	network.t.Helper()
	key, err := nodeKey(network.net.Plan.Nodes[nodeIndex].Dir)
	network.must(err)
	signer, err := ledger.NewSigner(c.Origin, key)
	network.must(err)
	note, err := ledger.SignCheckpoint(c, signer)
	network.must(err)
	return note
}

func (network *testNetwork) verifierOf(node int) ledger.Verifier {
	network.t.Helper()
	key, err := nodeKey(network.net.Plan.Nodes[node].Dir)
	network.must(err)
	verifier, err := ledger.NewVerifier(network.log().origin, key.Public().(ed25519.PublicKey))
	network.must(err)
	return verifier
}

func nodeKey(dir string) (ed25519.PrivateKey, error) {
	return identity.LoadSigningKey(filepath.Join(dir, "log.key"))
}

func verifyLedger(ctx context.Context, log *Log, o Options) (*Replica, *Report, error) {
	signed, err := log.Checkpoint(ctx)
	if err != nil {
		return nil, nil, err
	}
	return VerifyAt(ctx, log, signed, signed.Size, o)
}
