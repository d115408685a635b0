//go:build guides

package sim

import (
	"context"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/risk"
)

// askHoldGroup asks the acquirer to hold a merchant's money for several orders.
func (network *paymentNetwork) askHoldGroup(node *machine, merchant string, orders ...string) (holds []*apiv1.Hold) {
	network.Helper()
	var requests []*apiv1.AskHoldRequest
	for _, order := range orders {
		requests = append(requests, &apiv1.AskHoldRequest{Partner: "member-2", Order: order, Amount: 500_00, Currency: "CNY", Code: 12, Merchant: "0102/" + merchant})
	}
	if err := network.runAt(node, func(ctx context.Context, c *client.Client) (err error) {
		holds, err = c.AskHolds(ctx, requests)
		return err
	}); err != nil {
		network.Fatal(err)
	}
	for _, h := range holds {
		network.wantHoldState(network.acquirer, h.Id, "asked")
	}
	return holds
}

// concede files a complaint about a blacklisted merchant, and has the wallet provider admit that
// its report was wrong. It uses the hub's node, because the provider's own nodes may be down.
func (network *paymentNetwork) concede(merchant string) {
	network.Helper()
	network.complain(disputedMerchant{name: merchant})
	c, err := network.dial("desk", "member-1", network.machines[0])
	if err != nil {
		network.Fatal(err)
	}
	defer c.Close()
	author, err := client.NewAuthor(context.Background(), c)
	if err != nil {
		network.Fatal(err)
	}
	// Words is the text of the answer, which is empty here.
	answer := complaints.PreparedAct{ComplaintAnswer: risk.ComplaintAnswer{Complaint: network.complaints[merchant][0], Act: risk.Concede}, Words: risk.NewBody(nil)}
	if _, err := complaints.AnswerComplaints(context.Background(), author, []complaints.PreparedAct{answer}); err != nil {
		network.Fatal(err)
	}
}

func (network *paymentNetwork) wantNewInboxEntry(node *machine, want string) {
	network.Helper()
	if err := network.await(time.Minute, func() error {
		if got := network.inbox(node); !slices.Contains(got, want) {
			return fmt.Errorf("the inbox of %s has %q, want %q", node.Name, got, want)
		}
		return nil
	}); err != nil {
		network.Error(err)
	}
}

// A wallet provider with two nodes admits that it wrongly blacklisted three merchants. Both nodes
// are running during the first admission, one during the second, and neither during the third. Each
// admission withdraws the provider's requests to hold that merchant's money. The acquirer must
// receive each withdrawal once. Neither the hub's node nor the ledger may contain data about the
// holds.
func TestConcessionWithdrawsHoldsExactlyOnce(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-2", "member-3", "member-1", "member-1")
		defer cleanup()
		hub, wallets := network.machines[0], network.machines[3:]
		network.acquirer, network.bystander = network.machines[1], network.machines[2]
		merchants := []string{"gym-both", "gym-one", "gym-none"}
		network.reportMerchants("member-1", merchants)
		var holds [][]*apiv1.Hold
		for _, merchant := range merchants {
			holds = append(holds, network.askHoldGroup(wallets[0], merchant, "card-1-"+merchant, "card-2-"+merchant))
			network.wantHoldState(wallets[1], holds[len(holds)-1][1].Id, "asked")
		}
		thirdPartyHolds := network.askHoldGroup(network.bystander, merchants[0], "card-3", "card-4")
		network.wantNewInboxEntry(network.acquirer, "hold_asked  2")

		for i, merchant := range merchants {
			if i > 0 {
				if err := wallets[i-1].halt(); err != nil {
					t.Fatal(err)
				}
			}
			if network.concede(merchant); i == 2 {
				network.startNode(wallets[0])
				network.startNode(wallets[1])
			}
			network.wantHoldState(network.acquirer, holds[i][0].Id, "lapsed")
			network.wantHoldState(network.acquirer, holds[i][1].Id, "lapsed")
		}
		network.wantNewInboxEntry(wallets[0], "holds_conceded  2")
		// The third institution has holds on this merchant too, so it is asked to review them.
		network.wantNewInboxEntry(network.bystander, "holds_doubted  2")
		time.Sleep(time.Minute) // give every node time to send its withdrawals
		network.wantHoldState(network.acquirer, thirdPartyHolds[0].Id, "asked")
		withdrawals := 0
		if err := network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
			return c.PartnerMessages(ctx, "", func(stored *apiv1.KeptMessage) error {
				m, err := partner.Read(stored.Signed.Message)
				if m.GetWhat() == partner.Withdraw {
					withdrawals++
				}
				return err
			})
		}); err != nil || withdrawals != 6 {
			t.Errorf("the acquirer has %d withdrawals, want 6 (%v)", withdrawals, err)
		}

		first := holds[0][0]
		binaryID, _ := hex.DecodeString(first.Id)
		traces := [][]byte{[]byte(first.Id), binaryID, []byte(first.Group), []byte(first.Order)}
		network.checkTextPresence(network.acquirer.data(), true, traces...)
		network.checkTextPresence(hub.data(), false, traces...)
		network.checkTextPresence(network.bystander.data(), false, traces...)
		for _, m := range network.machines {
			network.checkTextPresence(filepath.Join(m.data(), "state"), false, traces...)
			network.checkTextPresence(filepath.Join(m.data(), "raft"), false, traces...)
			network.checkTextPresence(m.data(), false, []byte("0102/gym"), []byte("0102/GYM"))
		}
	})
}
