//go:build guides

package testnet

import (
	"context"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
)

// wantPaymentsDuringOutage plays the next payments while a node is down, and after it is back.
func (demo *demoFixture) wantPaymentsDuringOutage() {
	for range 2 {
		demo.must(demo.toggleNode(demo.ctx))
		before := demo.newestDecision()
		end := demo.story.nextTime().Add(time.Second)
		await.Condition(demo.T, "a further payment to be checked", func() bool {
			return demo.playUntil(demo.ctx, end) == nil && demo.newestDecision() != before
		})
	}
}

// With one node, all members are guests, and so have no inbox, holds or closed days.
func TestDemoWithOneNodeOpensItsConsoles(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	isOpen := false
	d := &Demo{Nodes: 1, Out: io.Discard, Log: slog.New(slog.DiscardHandler), Stay: true, Chinese: true}
	d.Open = func(_ context.Context, profiles map[string]string) error {
		for name, file := range profiles {
			if p, err := client.LoadProfile(file); err != nil || len(p.SealingKeys) != 1 || p.Institution == name {
				t.Errorf("%s lacks a sealing key or a name: %+v, %v", name, p, err)
			}
		}
		isOpen = true
		interrupt()
		return nil
	}
	if err := d.Run(ctx); err != nil || !isOpen {
		t.Errorf("got %v, and the consoles were opened: %v", err, isOpen)
	}
}
