//go:build guides

package main

import (
	"bytes"
	"context"
	"crypto/rand"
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

	"golang.org/x/mod/sumdb/note"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
)

// The command needs only the address, certificates and log key from an auditor's profile.
func TestOutsiderVerifiesALiveNetwork(t *testing.T) {
	ctx := await.Context(t)
	net, err := testnet.NewLocal(ctx, testnet.Options{Dir: t.TempDir(), Nodes: 3, Voters: 3, Now: time.Now()}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := net.Stop(); err != nil {
			t.Error(err)
		}
	}()
	profile, err := client.LoadProfile(net.Plan.Profiles["auditor"])
	if err != nil {
		t.Fatal(err)
	}
	opts := options{url: "https://" + profile.HTTP, ca: profile.CA, cert: profile.Certificate, key: profile.Key,
		logKey: profile.LogKey, save: filepath.Join(t.TempDir(), "checkpoint")}
	awaitSigned(t, opts, 1)
	if err := run(opts, io.Discard); err != nil {
		t.Fatalf("first run: %v", err)
	}
	size := addLeaves(t, ctx, net, 300) // more than the 256 leaves of one tile
	awaitSigned(t, opts, size)
	opts.since = opts.save
	var out bytes.Buffer
	if err := run(opts, &out); err != nil {
		t.Fatalf("run after 300 more leaves: %v", err)
	}
	if !strings.Contains(out.String(), "begin with") {
		t.Errorf("the output does not confirm the earlier checkpoint: %q", out.String())
	}
	t.Run("one changed byte", func(t *testing.T) { testChangedBytes(t, opts) })
}

// In a large network, nodes that run an older version serve checkpoints with more than 100
// signatures. note.Open would reject these, so openCheckpoint has to remove the extra signatures.
func TestACheckpointWithManySignaturesOpens(t *testing.T) {
	secret, public, err := note.GenerateKey(rand.Reader, "net.example/log")
	if err != nil {
		t.Fatal(err)
	}
	signer, err := note.NewSigner(secret)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := note.Sign(&note.Note{Text: "net.example/log\n7\n" + strings.Repeat("A", 43) + "=\n"}, signer)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 300 {
		signed = fmt.Appendf(signed, "— net.example/log/n%d AAAAAAAA\n", i)
	}
	if tree, err := openCheckpoint(signed, public); err != nil || tree.N != 7 {
		t.Errorf("got tree %+v and error %v, want 7 leaves", tree, err)
	}
}

// addLeaves adds n small commands to the ledger and returns its new size.
func addLeaves(t *testing.T, ctx context.Context, net *testnet.Local, n int) uint64 {
	t.Helper()
	c, err := net.Client("hub", "")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	author, err := client.NewAuthor(ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	record := &risk.NodeRecord{Node: risk.ID{1}, Name: "spare", Institution: "hub", Raft: "127.0.0.1:1", API: "127.0.0.1:2", HTTP: "127.0.0.1:3",
		Suffrage: risk.NonVoter, LogKey: risk.PublicKey{Algorithm: risk.Ed25519}}
	size := uint64(0)
	for range n {
		receipt, err := author.Do(ctx, record, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		size = receipt.Leaf + 1
	}
	return size
}

// awaitSigned waits for a checkpoint that covers at least size ledger entries.
func awaitSigned(t *testing.T, opts options, size uint64) {
	t.Helper()
	log, err := connect(opts)
	if err != nil {
		t.Fatal(err)
	}
	await.Condition(t, "a signed checkpoint", func() bool {
		signed, err := log.get("checkpoint")
		if err != nil {
			return false
		}
		tree, err := openCheckpoint(signed, opts.logKey)
		return err == nil && uint64(tree.N) >= size
	})
}

// testChangedBytes runs the command through a proxy that changes one byte of a response. The
// command must fail.
func testChangedBytes(t *testing.T, opts options) {
	upstream, err := connect(opts)
	if err != nil {
		t.Fatal(err)
	}
	for name, match := range map[string]string{"checkpoint": "checkpoint", "hash tile": "tile/0/", "entries": "tile/entries/"} {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			data, err := upstream.get(strings.TrimPrefix(r.URL.Path, "/"))
			if err != nil {
				http.Error(w, err.Error(), http.StatusNotFound)
				return
			}
			if strings.Contains(r.URL.Path, match) {
				data[min(len(data)/2, 40)]++ // in a checkpoint, this byte is in the root hash
			}
			_, _ = w.Write(data)
		}))
		ca := filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
			t.Fatal(err)
		}
		viaProxy := opts
		viaProxy.url, viaProxy.ca = server.URL, ca
		if err := run(viaProxy, io.Discard); err == nil {
			t.Errorf("%s: the changed byte was not detected", name)
		}
		server.Close()
	}
}
