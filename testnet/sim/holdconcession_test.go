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

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// askGroup asks the acquirer to hold orders of a merchant.
func (d *holdNetwork) askGroup(at *machine, merchant string, orders ...string) (holds []*apiv1.Hold) {
	d.Helper()
	var requests []*apiv1.AskHoldRequest
	for _, order := range orders {
		requests = append(requests, &apiv1.AskHoldRequest{Partner: "member-2", Order: order, Amount: 500_00, Currency: "CNY", Code: 12, Merchant: "0102/" + merchant})
	}
	if err := d.runAt(at, func(ctx context.Context, c *client.Client) (err error) {
		holds, err = c.AskHolds(ctx, requests)
		return err
	}); err != nil {
		d.Fatal(err)
	}
	for _, h := range holds {
		d.wantHoldState(d.acquirer, h.Id, "asked")
	}
	return holds
}

// concede has the wallet concede a complaint. It uses the hub's node, because the wallet's own
// nodes may be down.
func (d *holdNetwork) concede(merchant string) {
	d.Helper()
	d.complain(disputedMerchant{name: merchant})
	c, err := d.dial("desk", "member-1", d.machines[0])
	if err != nil {
		d.Fatal(err)
	}
	defer c.Close()
	author, err := client.NewAuthor(context.Background(), c)
	if err != nil {
		d.Fatal(err)
	}
	answer := client.PreparedAct{ComplaintAnswer: risk.ComplaintAnswer{Complaint: d.complaints[merchant][0], Act: risk.Concede}, Words: risk.NewBody(nil)}
	if _, err := client.AnswerComplaints(context.Background(), author, []client.PreparedAct{answer}); err != nil {
		d.Fatal(err)
	}
}

func (d *holdNetwork) wantEntry(at *machine, want string) {
	d.Helper()
	if err := d.await(time.Minute, func() error {
		if got := d.inbox(at); !slices.Contains(got, want) {
			return fmt.Errorf("the inbox of %s has %q, want %q", at.Name, got, want)
		}
		return nil
	}); err != nil {
		d.Error(err)
	}
}

// A wallet with two nodes concedes complaints about three merchants: while both nodes run, while
// one is down, and while both are down. Each concession withdraws the wallet's requests to hold
// that merchant's money. The acquirer must receive each withdrawal once. Neither the hub's node nor
// the ledger may contain data about the holds.
func TestConcessionWithdrawsHoldsOnceAtAnyNode(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		d, end := newHoldNetwork(t, dir, "hub", "member-2", "member-3", "member-1", "member-1")
		defer end()
		hub, wallets := d.machines[0], d.machines[3:]
		d.acquirer, d.third = d.machines[1], d.machines[2]
		merchants := []string{"gym-both", "gym-one", "gym-none"}
		d.reportMerchants("member-1", merchants)
		var holds [][]*apiv1.Hold
		for _, merchant := range merchants {
			holds = append(holds, d.askGroup(wallets[0], merchant, "card-1-"+merchant, "card-2-"+merchant))
			d.wantHoldState(wallets[1], holds[len(holds)-1][1].Id, "asked")
		}
		others := d.askGroup(d.third, merchants[0], "card-3", "card-4")
		d.wantEntry(d.acquirer, "hold_asked  2")

		for i, merchant := range merchants {
			if i > 0 {
				if err := wallets[i-1].halt(); err != nil {
					t.Fatal(err)
				}
			}
			if d.concede(merchant); i == 2 {
				d.startNode(wallets[0])
				d.startNode(wallets[1])
			}
			d.wantHoldState(d.acquirer, holds[i][0].Id, "lapsed")
			d.wantHoldState(d.acquirer, holds[i][1].Id, "lapsed")
		}
		d.wantEntry(wallets[0], "holds_conceded  2")
		d.wantEntry(d.third, "holds_doubted  2")
		time.Sleep(time.Minute) // give every node time to send its withdrawals
		d.wantHoldState(d.acquirer, others[0].Id, "asked")
		withdrawals := 0
		if err := d.runAt(d.acquirer, func(ctx context.Context, c *client.Client) error {
			return c.PartnerMessages(ctx, "", func(kept *apiv1.KeptMessage) error {
				m, err := partner.Read(kept.Signed.Message)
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
		d.wantTextInFiles(d.acquirer.data(), true, traces...)
		d.wantTextInFiles(hub.data(), false, traces...)
		d.wantTextInFiles(d.third.data(), false, traces...)
		for _, m := range d.machines {
			d.wantTextInFiles(filepath.Join(m.data(), "state"), false, traces...)
			d.wantTextInFiles(filepath.Join(m.data(), "raft"), false, traces...)
			d.wantTextInFiles(m.data(), false, []byte("0102/gym"), []byte("0102/GYM"))
		}
	})
}
