//go:build guides

package testnet

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/await"
)

func TestDemoBackgroundSimulation(t *testing.T) {
	n := startWithShortElections(t, 3, 3)
	d := &Demo{Nodes: 3, Out: io.Discard, Log: slog.New(slog.DiscardHandler), net: n.Local, begin: time.Now()}
	sim, err := d.newSimulation()
	n.must(err)
	defer sim.close()
	n.must(sim.watchMerchants(n.ctx))
	n.must(sim.makePayment(n.ctx))
	n.must(sim.reportMerchant(n.ctx))
	acquirer := n.client("member-1", "")
	await.Condition(t, "the acquirer's inbox to show a listed merchant and a request for a hold", func() bool {
		var entries []string
		n.must(acquirer.Inbox(n.ctx, 0, nil, func(e *apiv1.InboxEntry) error { entries = append(entries, e.What); return nil }))
		return slices.Contains(entries, "subject_listed") && slices.Contains(entries, "hold_asked")
	})

	n.must(sim.toggleNode(n.ctx))
	if n.Node("n3") != nil {
		t.Error("n3 is still running after toggleNode")
	}
	n.must(sim.makePayment(n.ctx))
	n.must(sim.toggleNode(n.ctx))
	n.must(n.AwaitReady(n.ctx, "n3"))
	n.must(sim.makePayment(n.ctx))

	ctx, interrupt := context.WithCancel(n.ctx)
	d.Open = func(ctx context.Context, profiles map[string]string) error {
		keys, _, err := acquirer.SealingKeys(ctx)
		for name, file := range profiles {
			p, loadErr := client.LoadProfile(file)
			if err != nil || loadErr != nil || len(p.SealingKeys) != 1 || keys[p.Reporter] == nil {
				t.Errorf("%s has no sealing key: %v, %v", name, err, loadErr)
			}
		}
		interrupt()
		<-ctx.Done()
		return ctx.Err()
	}
	n.must(d.keepRunning(ctx))
}
