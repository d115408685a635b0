//go:build guides

package sim

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// allowAndHold has the acquirer approve a request to withhold a payment (a hold), and withhold the
// full amount.
func (network *paymentNetwork) allowAndHold(id string) {
	network.Helper()
	if err := errors.Join(network.answerHold(&apiv1.AnswerHoldRequest{Id: id, Answer: "allow"}),
		network.answerHold(&apiv1.AnswerHoldRequest{Id: id, Answer: "held", Amount: 500_00, PaidBy: "member-1", OrderAmount: 500_00})); err != nil {
		network.Error(err)
	}
}

// disconnect disconnects two nodes until reconnect is called.
func (network *paymentNetwork) disconnect(node, other *machine) (reconnect func()) {
	setCut := func(isCut bool) {
		network.Switch.Set(node.Name, other.Name, func(f *Faults) { f.Cut = isCut })
		network.Switch.Set(other.Name, node.Name, func(f *Faults) { f.Cut = isCut })
	}
	setCut(true)
	return func() { setCut(false) }
}

// redundantNetwork is a network in which a wallet provider and an acquirer have two nodes each.
type redundantNetwork struct {
	*paymentNetwork
	wallets, acquirers []*machine
}

func (network *redundantNetwork) wantHoldStateEverywhere(id, want string) {
	network.Helper()
	for _, m := range network.machines[1:] {
		network.wantHoldState(m, id, want)
	}
}

func (network *redundantNetwork) runAsHub(command risk.Params) {
	network.Helper()
	network.runAs("hub", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		return a.Do(ctx, command, nil, nil)
	})
}

// Two people answer one request differently at two nodes that are disconnected from each other.
func (network *redundantNetwork) testConflictingAnswers() {
	id := network.askHold("A-1", 500_00)
	network.wantHoldStateEverywhere(id, "asked")
	var reconnects []func()
	for _, other := range []*machine{network.acquirers[0], network.wallets[0], network.wallets[1]} {
		reconnects = append(reconnects, network.disconnect(other, network.acquirers[1]))
	}
	network.allowAndHold(id)
	network.acquirer = network.acquirers[1]
	if err := network.answerHold(&apiv1.AnswerHoldRequest{Id: id, Answer: "refused", Reason: "no_balance"}); err != nil {
		network.Errorf("refusing at the second node: %v", err)
	}
	for _, reconnect := range reconnects {
		reconnect()
	}
	network.wantHoldStateEverywhere(id, "held")
}

// One of the acquirer's nodes accepts connections but never answers. This may delay the first
// request, but not later requests.
func (network *redundantNetwork) testHangingNode() {
	network.Switch.SetUnresponsive(network.acquirers[0].Name, true)
	network.wantHoldState(network.acquirers[1], network.askHold("A-4", 500_00), "asked")
	time.Sleep(6 * time.Second) // let the wallet detect the hanging node
	id, start := network.askHold("A-5", 500_00), time.Now()
	network.wantHoldState(network.acquirers[1], id, "asked")
	if elapsed := time.Since(start); elapsed > time.Second {
		network.Errorf("the second request took %s", elapsed)
	}
	network.Switch.SetUnresponsive(network.acquirers[0].Name, false)
}

// Connections break at random, so some messages arrive but their receipts are lost. No message may
// be duplicated.
func (network *redundantNetwork) testBrokenConnections() {
	changeConnections := func(change func(*Faults)) {
		for _, w := range network.wallets {
			for _, a := range network.acquirers {
				network.Switch.Set(w.Name, a.Name, change)
				network.Switch.Set(a.Name, w.Name, change)
			}
		}
	}
	changeConnections(func(f *Faults) { f.Break, f.Unanswered = 0.02, 0.05 })
	var ids []string
	for i := range 10 {
		ids = append(ids, network.askHold(fmt.Sprint("C-", i), 500_00))
	}
	for _, id := range ids {
		network.wantHoldState(network.acquirer, id, "asked")
		network.allowAndHold(id)
	}
	for _, id := range ids {
		network.wantHoldStateEverywhere(id, "held")
	}
	changeConnections(func(f *Faults) { f.Break, f.Unanswered = 0, 0 })
	for _, id := range ids {
		n := 0
		if err := network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
			return c.PartnerMessages(ctx, id, func(*apiv1.KeptMessage) error { n++; return nil })
		}); err != nil || n != 3 {
			network.Errorf("%d messages about a hold are kept, want 3 (%v)", n, err)
		}
	}
}

// A node's clock is ten minutes fast. The acquirer would refuse a request with such a timestamp, so
// the node must correct the time by comparing clocks with other nodes.
func (network *redundantNetwork) testFastClock() {
	network.wallet = network.wallets[1]
	network.wallet.clock.set(10 * time.Minute)
	time.Sleep(10 * time.Second) // let the nodes compare clocks
	network.wantHoldState(network.acquirer, network.askHold("A-7", 500_00), "asked")
	network.wallet.clock.set(0)
	time.Sleep(10 * time.Second)
	network.wallet = network.wallets[0]
}

// The wallet's first node sends a request while it cannot reach the second node. The acquirer tells
// the second node about it instead. Then the first node dies and is removed before its next request
// reaches the acquirer. The second node must deliver that request.
func (network *redundantNetwork) testLostNode() {
	reconnect := network.disconnect(network.wallets[0], network.wallets[1])
	id := network.askHold("A-2", 500_00)
	network.wantHoldState(network.acquirers[0], id, "asked")
	network.wantHoldState(network.acquirers[1], id, "asked")
	reconnectFirst, reconnectSecond := network.disconnect(network.wallets[0], network.acquirers[0]), network.disconnect(network.wallets[0], network.acquirers[1])
	network.allowAndHold(id)
	network.wantHoldState(network.wallets[1], id, "held")
	reconnect()

	id = network.askHold("A-6", 500_00)
	network.wantHoldState(network.wallets[1], id, "asked")
	if err := network.wallets[0].halt(); err != nil {
		network.Fatal(err)
	}
	network.runAsHub(&risk.RemoveNode{Node: network.wallets[0].ID})
	reconnectFirst()
	reconnectSecond()
	network.wantHoldState(network.acquirers[0], id, "asked")
	if err := network.runAt(network.acquirers[0], func(ctx context.Context, c *client.Client) error {
		return c.PartnerMessages(ctx, id, func(m *apiv1.KeptMessage) error {
			if m.Signed.Node != network.wallets[1].ID.String() || m.Receipt == nil {
				network.Errorf("the request is signed by node %s, want the remaining node and a receipt", m.Signed.Node)
			}
			return nil
		})
	}); err != nil {
		network.Error(err)
	}
}

// A suspended institution cannot ask for holds.
func (network *redundantNetwork) testSuspendedInstitution() {
	network.runAsHub(&risk.ChangeStage{Reporter: network.reporterID("member-1"), To: risk.StageSuspended})
	if err := network.await(time.Minute, func() error {
		err := network.runAt(network.wallet, func(ctx context.Context, c *client.Client) error {
			_, err := c.AskHold(ctx, &apiv1.AskHoldRequest{Partner: "member-2", Order: "A-9", Amount: 1, Currency: "CNY", Code: 12})
			return err
		})
		if err == nil || !strings.Contains(err.Error(), "no longer takes part in the network") {
			return errors.Join(errors.New("a suspended institution could request a hold"), err)
		}
		return nil
	}); err != nil {
		network.Error(err)
	}
}

func TestHoldsWithTwoNodesPerInstitution(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2", "member-2")
		defer cleanup()
		redundant := &redundantNetwork{paymentNetwork: network, wallets: network.machines[1:3], acquirers: network.machines[3:5]}
		network.acquirer = redundant.acquirers[0]
		redundant.testConflictingAnswers()
		redundant.testHangingNode()
		redundant.testBrokenConnections()
		redundant.testFastClock()
		redundant.testLostNode()

		network.wallet = redundant.wallets[1]
		network.wallet.clock.set(5 * time.Minute)
		id := network.askHold("A-3", 500_00)
		network.wantHoldState(redundant.acquirers[0], id, "asked")
		network.wantHoldState(redundant.acquirers[1], id, "asked")
		network.allowAndHold(id)
		network.wantHoldStateAtBothParties(id, "held")
		redundant.testSuspendedInstitution()
	})
}
