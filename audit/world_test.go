package audit

import (
	"bytes"
	"context"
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
	"github.com/risknet/risknet/internal/await"
	"github.com/risknet/risknet/internal/quicktests"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(quicktests.New(m)) }

// testNetwork is a network with listings, and its auditor.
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
	return newTestNetworkIn(t, nodes, listings, nil)
}

// newTestNetworkIn starts nodes with the given settings and environment, such as wrong clocks.
func newTestNetworkIn(t *testing.T, nodes, listings int, environment func(string) node.Environment) *testNetwork {
	t.Helper()
	ctx := await.Context(t)
	if listings > 10_000 {
		ctx = t.Context() // it takes minutes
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
	network.list("member-1", listings, 0)
	network.settle()
	return network
}

func (network *testNetwork) must(err error) {
	network.t.Helper()
	if err != nil {
		network.t.Fatal(err)
	}
}

// list reports so many addresses, from some number on.
func (network *testNetwork) list(profile string, count, from int) {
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
		network.t.Fatalf("of %d addresses %d were accepted", count, result.Accepted)
	}
}

func (network *testNetwork) log() *Log {
	network.t.Helper()
	log, err := OpenLog(network.profile.HTTP, network.profile.LogKey, network.tls)
	network.must(err)
	network.t.Cleanup(log.Close)
	return log
}

// settle waits until the node has signed all that any node has.
func (network *testNetwork) settle() {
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

func (network *testNetwork) await(what string, holds func() bool) {
	network.t.Helper()
	await.Condition(network.t, what, holds)
}

// leader waits for a node that leads.
func (network *testNetwork) leader() (name string) {
	network.t.Helper()
	network.await("a leader", func() bool { name = network.net.Leader(); return name != "" })
	return name
}

func (network *testNetwork) options(bodies bool) Options {
	return Options{Network: network.id, Bodies: bodies, Dir: network.t.TempDir()}
}

// rewritingLog returns a log whose responses pass through edit.
func (network *testNetwork) rewritingLog(edit func(path string, data []byte) []byte) *Log {
	network.t.Helper()
	behind := network.log()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		body, err := behind.ask(r.Context(), strings.TrimPrefix(r.URL.Path, "/"))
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
	config.VerifyConnection = nil // who is in between is no node
	log, err := OpenLog(strings.TrimPrefix(server.URL, "https://"), network.profile.LogKey, config)
	network.must(err)
	network.t.Cleanup(log.Close)
	return log
}

// leafAt gives the bytes of a leaf within a bundle that is being passed on.
func leafAt(t *testing.T, bundle []byte, at int) []byte {
	t.Helper()
	for range at {
		bundle = bundle[2+int(bundle[0])<<8+int(bundle[1]):]
	}
	return bundle[2 : 2+int(bundle[0])<<8+int(bundle[1])]
}

// forge serves a history of somebody's own making, signed with a node's own key.
func (network *testNetwork) forge(by int, leaves [][]byte) *Log {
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
	note := network.sign(by, ledger.Checkpoint{Origin: log.origin, Size: edge.Size(), Root: edge.Root()})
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
	forged.verifier = network.verifierOf(by)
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
