package client_test

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// onlyListing returns a listing of the network's only report.
func (n *fakeNetwork) onlyListing(t *testing.T) risk.ListingID {
	t.Helper()
	for _, l := range n.currentListings(t) {
		id, err := risk.ParseItemID(l.Id)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	t.Fatal("nothing is listed")
	return risk.ListingID{}
}

// change sends one item about a listing.
func (n *fakeNetwork) change(t *testing.T, item risk.Item) {
	t.Helper()
	body := risk.NewBody(nil)
	item.Commitment = body.Commit()
	receipt, err := n.author().Do(t.Context(), &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
	if err != nil || receipt.Outcomes[0].Refusal != "" {
		t.Fatalf("%v (%v)", receipt, err)
	}
}

func TestSuspendedCaseStaysWhileCaseWithSamePhoneMoves(t *testing.T) {
	const first, both = "merchant,phone\nacq/1,13800138000\n", "merchant,phone\nacq/1,13800138000\nacq/2,13800138000\n"
	network := newNetwork(t)
	source := newCaseSource(t, network)
	source.importer.Source = "shops"
	source.importList(first)
	id := network.onlyListing(t)
	network.change(t, risk.Item{Op: risk.ItemSuspend, Target: id})
	source.importList(both)
	source.keys = network.newKey(t)
	got := source.importList(both)
	if got.err != nil || got.Accepted != 1 || got.Moved != 1 || got.Unmoved != 1 || got.Suspended != 1 {
		t.Errorf("%s moved %d unmoved %d suspended %d (%v)", got.counts(), got.Moved, got.Unmoved, got.Suspended, got.err)
	}
	network.change(t, risk.Item{Op: risk.ItemResume, Target: id})
	if got = source.importList(both); got.err != nil || got.Moved != 1 || got.Unmoved != 0 || network.countListings(t, 1) != 0 {
		t.Errorf("after resuming: %s moved %d unmoved %d (%v)", got.counts(), got.Moved, got.Unmoved, got.err)
	}
}

func TestClearedSubjectNeedsNewEvidenceAfterNewKey(t *testing.T) {
	for name, isErased := range map[string]bool{"with its token": false, "with only its mark": true} {
		t.Run(name, func(t *testing.T) {
			network := newNetwork(t)
			source := newSource(t, network, risk.KindDevice)
			source.importList("a\n")
			id := network.onlyListing(t)
			network.change(t, risk.Item{Op: risk.ItemLift, Target: id, Reason: risk.LiftWrongReport})
			if isErased {
				if _, err := network.author().Do(t.Context(), &risk.Erase{Listings: []risk.ListingID{id}}, nil, nil); err != nil {
					t.Fatal(err)
				}
			}
			source.keys = network.newKey(t)
			source.importer.Source = "another list"
			if got := source.importList("a\n"); got.err != nil || got.Rejected != 1 {
				t.Fatalf("without new evidence: %s (%v)", got.counts(), got.err)
			}
			source.fieldValues = []string{"reference", "case 7"}
			if got := source.importList("a\n"); got.err != nil || got.Accepted != 1 {
				t.Fatalf("with new evidence: %s (%v)", got.counts(), got.err)
			}
			if got := source.importList("a\n"); got.err != nil || got.Moved != 1 || network.countListings(t, 2) != 1 {
				t.Fatalf("the next import: %s moved %d (%v)", got.counts(), got.Moved, got.err)
			}
			network.change(t, risk.Item{Op: risk.ItemLift, Target: network.onlyListing(t), Reason: risk.LiftWrongReport})
			if got := source.importList("a\n"); got.err != nil || got.Rejected != 1 {
				t.Errorf("cleared again under the new key: %s (%v)", got.counts(), got.err)
			}
		})
	}
}

func TestMovingYoungCasesCostsNoError(t *testing.T) {
	network := newNetwork(t)
	source := newCaseSource(t, network)
	records := "merchant,phone\n"
	for _, digit := range "0123456789" {
		for _, last := range "01234" {
			number := string(digit) + string(last)
			records += "acq/7" + number + ",138001380" + number + "\n"
		}
	}
	source.importList(records)
	network.newKey(t)
	response, secret := keyringResponse(1), [32]byte{2}
	response.Keys, response.Protocol = append(response.Keys, &apiv1.TokenKey{Epoch: 2, Secret: secret[:]}), risk.ProtocolVersion
	var err error
	if source.keys, err = client.NewKeyring(response); err != nil {
		t.Fatal(err)
	}
	if got := source.importList(records); got.err != nil || got.Moved != 50 || got.Lifted != 0 || network.countListings(t, 1) != 0 {
		t.Errorf("%s moved %d lifted %d (%v)", got.counts(), got.Moved, got.Lifted, got.err)
	}
	reputation, err := risk.LoadReputation(network, network.reporter)
	if err != nil || reputation.Errors != 0 {
		t.Errorf("the reputation is %+v (%v)", reputation, err)
	}
}
