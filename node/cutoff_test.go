//go:build guides

package node_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/serving/lastgood"
	"github.com/risknet/risknet/testnet"
)

// Package testnet tests the other kinds of wrong data.
func TestWrongDataStopsPayments(t *testing.T) {
	for name, inject := range node.FaultsOfOtherPrograms {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var elapsed atomic.Int64
			now := func() time.Time { return time.Now().Add(time.Duration(elapsed.Load())) }
			options := testnet.Options{Nodes: 2, Voters: 1, Dir: quicktests.Dir(t), Now: time.Now(),
				Environment: func(string) node.Environment { return node.Environment{Now: now} }}
			network, err := testnet.NewLocal(await.Context(t), options, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = network.Stop() })
			dir := filepath.Join(options.Dir, "nodes", "n2")
			hasConfirmation := func() bool {
				_, err := os.Stat(filepath.Join(dir, "anchor", lastgood.FileName))
				return err == nil
			}
			await.Condition(t, "n2 has saved a confirmation", hasConfirmation)
			if err := network.Kill("n1"); err != nil {
				t.Fatal(err)
			}
			inject(network.Node("n2"))
			await.Condition(t, "the confirmation is void", func() bool { return !hasConfirmation() })
			elapsed.Store(int64(time.Minute))
			if got := network.Node("n2").Status().Payments; got.Mode != readiness.ModeStale {
				t.Errorf("got the status %v", got)
			}
			// A diverged node does not even start, unless an operator deletes the file that says so.
			if err := errors.Join(network.Kill("n2"), os.RemoveAll(filepath.Join(dir, "data", "doubt")), network.Start("n2")); err != nil {
				t.Fatal(err)
			}
			if got := network.Node("n2").Status().Payments; got.Mode != readiness.ModeStale {
				t.Errorf("after a restart: got the status %v", got)
			}
		})
	}
}
