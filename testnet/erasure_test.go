//go:build guides

package testnet

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// A device is listed, withdrawn, and listed again. Erasing the first listing must not affect the
// second. Protocol 7 cannot do that, so there the node refuses the command.
func TestErasureKeepsNewerListingOfSameIdentifier(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 7})
	author, twoKeyAuthor := n.hubAuthors()
	first := risk.ListingID{Leaf: n.report("hub", "", risk.KindDevice, "device-1").Size - 1}
	_, err := client.Lift(n.ctx, author, risk.LiftWithdrawn, "", first)
	n.must(err)
	second := risk.ListingID{Leaf: n.report("hub", "", risk.KindDevice, "device-1").Size - 1}

	erase := &risk.Erase{Listings: []risk.ListingID{first}}
	_, err = twoKeyAuthor.Do(n.ctx, erase, nil, nil)
	if want := "erasing " + first.String() + " needs protocol 8, because its reporter listed the same identifier again as " + second.String(); err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("protocol 7: got %v, want %q", err, want)
	}

	_, err = twoKeyAuthor.Do(n.ctx, &risk.RaiseProtocol{Version: 8}, nil, nil)
	n.must(err)
	receipt, err := twoKeyAuthor.Do(n.ctx, erase, nil, nil)
	n.must(err)
	if got := receipt.Outcomes[0]; got.Refusal != "" {
		t.Fatalf("protocol 8: got %v, want no refusal", got)
	}
	if again := n.report("hub", "", risk.KindDevice, "device-1"); again.Unchanged != 1 {
		t.Errorf("a third report: got %+v, want it to find the second listing", again)
	}
	if answer := n.check("n1", "device", "device-1", receipt.Leaf+1); answer.Advice == risk.Allow.String() {
		t.Error("the listed device is allowed")
	}
}
