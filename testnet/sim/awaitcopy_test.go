//go:build guides

package sim

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/ownwrites"
	"github.com/risknet/risknet/risk"
)

// writeAndWait does what the command line does at a terminal.
func (network *inboxNetwork) writeAndWait(m *machine, write nodeStep) (needsWarning bool, waited time.Duration) {
	var writes ownwrites.Tracker
	network.must(network.runAt(m, func(ctx context.Context, c *client.Client) error { return write(writes.Track(ctx), c) }))
	start := time.Now()
	return writes.Wait(context.Background()), time.Since(start)
}

func TestPersonWaitsUntilASiblingHasTheWrite(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		first, second := network.nodes[0], network.nodes[1]
		write := putExceptions(risk.KindPhone, "", "deny", 1)
		time.Sleep(5 * time.Second)
		if needsWarning, waited := network.writeAndWait(network.machines[3], write); needsWarning || waited > time.Second/4 {
			t.Errorf("with one node: got the warning %t after %s", needsWarning, waited)
		}
		if needsWarning, waited := network.writeAndWait(first, write); needsWarning || waited > time.Second/4 {
			t.Errorf("with two nodes: got the warning %t after %s", needsWarning, waited)
		}
		network.must(first.halt())
		network.must(network.runAt(second, func(ctx context.Context, c *client.Client) error {
			list, err := c.Overrides(ctx)
			if len(list) != 1 {
				t.Errorf("the sibling has %d exceptions, want 1", len(list))
			}
			return err
		}))
		needsWarning, waited := network.writeAndWait(second, write)
		if !needsWarning || waited.Round(time.Second) != 2*time.Second {
			t.Errorf("without the sibling: got the warning %t after %s, want it after 2s", needsWarning, waited)
		}
	})
}
