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
func (network *holdNetwork) allowAndHold(id string) {
	network.Helper()
	if err := errors.Join(network.answer(&apiv1.AnswerHoldRequest{Id: id, Answer: "allow"}),
		network.answer(&apiv1.AnswerHoldRequest{Id: id, Answer: "held", Amount: 500_00, PaidBy: "member-1", OrderAmount: 500_00})); err != nil {
		network.Error(err)
	}
}

// disconnect disconnects two nodes until reconnect is called.
func (network *holdNetwork) disconnect(node, other *machine) (reconnect func()) {
	setCut := func(isCut bool) {
		network.Switch.Set(node.Name, other.Name, func(f *Faults) { f.Cut = isCut })
		network.Switch.Set(other.Name, node.Name, func(f *Faults) { f.Cut = isCut })
	}
	setCut(true)
	return func() { setCut(false) }
}

// redundantNetwork is a network in which a wallet provider and an acquirer have two nodes each.
type redundantNetwork struct {
	*holdNetwork
	wallets, acquirers []*machine
}

func (p *redundantNetwork) wantHoldStateEverywhere(id, want string) {
	p.Helper()
	for _, m := range p.machines[1:] {
		p.wantHoldState(m, id, want)
	}
}

func (p *redundantNetwork) runAsHub(command risk.Params) {
	p.Helper()
	p.runAs("hub", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		return a.Do(ctx, command, nil, nil)
	})
}

// Two people answer one request differently at two nodes that are disconnected from each other.
func (p *redundantNetwork) testTwoAnswers() {
	id := p.askHold("A-1", 500_00)
	p.wantHoldStateEverywhere(id, "asked")
	var reconnects []func()
	for _, other := range []*machine{p.acquirers[0], p.wallets[0], p.wallets[1]} {
		reconnects = append(reconnects, p.disconnect(other, p.acquirers[1]))
	}
	p.allowAndHold(id)
	p.acquirer = p.acquirers[1]
	if err := p.answer(&apiv1.AnswerHoldRequest{Id: id, Answer: "refused", Reason: "no_balance"}); err != nil {
		p.Errorf("refusing at the second node: %v", err)
	}
	for _, reconnect := range reconnects {
		reconnect()
	}
	p.wantHoldStateEverywhere(id, "held")
}

// One of the acquirer's nodes accepts connections but never answers. This may delay the first
// request, but not later requests.
func (p *redundantNetwork) testHangingNode() {
	p.Switch.Dark(p.acquirers[0].Name, true)
	p.wantHoldState(p.acquirers[1], p.askHold("A-4", 500_00), "asked")
	time.Sleep(6 * time.Second) // let the wallet detect the hanging node
	id, start := p.askHold("A-5", 500_00), time.Now()
	p.wantHoldState(p.acquirers[1], id, "asked")
	if elapsed := time.Since(start); elapsed > time.Second {
		p.Errorf("the second request took %s", elapsed)
	}
	p.Switch.Dark(p.acquirers[0].Name, false)
}

// Connections break at random, so some messages arrive but their receipts are lost. No message may
// be duplicated.
func (p *redundantNetwork) testBrokenConnections() {
	changeConnections := func(change func(*Faults)) {
		for _, w := range p.wallets {
			for _, a := range p.acquirers {
				p.Switch.Set(w.Name, a.Name, change)
				p.Switch.Set(a.Name, w.Name, change)
			}
		}
	}
	changeConnections(func(f *Faults) { f.Break, f.Unanswered = 0.02, 0.05 })
	var ids []string
	for i := range 10 {
		ids = append(ids, p.askHold(fmt.Sprint("C-", i), 500_00))
	}
	for _, id := range ids {
		p.wantHoldState(p.acquirer, id, "asked")
		p.allowAndHold(id)
	}
	for _, id := range ids {
		p.wantHoldStateEverywhere(id, "held")
	}
	changeConnections(func(f *Faults) { f.Break, f.Unanswered = 0, 0 })
	for _, id := range ids {
		n := 0
		if err := p.runAt(p.acquirer, func(ctx context.Context, c *client.Client) error {
			return c.PartnerMessages(ctx, id, func(*apiv1.KeptMessage) error { n++; return nil })
		}); err != nil || n != 3 {
			p.Errorf("%d messages about a hold are kept, want 3 (%v)", n, err)
		}
	}
}

// A node's clock is further ahead than the acquirer tolerates in a hold request. The node corrects
// for this by comparing clocks with other nodes, so its request is accepted.
func (p *redundantNetwork) testFastClock() {
	p.wallet = p.wallets[1]
	p.wallet.clock.set(10 * time.Minute)
	time.Sleep(10 * time.Second) // let the nodes compare clocks
	p.wantHoldState(p.acquirer, p.askHold("A-7", 500_00), "asked")
	p.wallet.clock.set(0)
	time.Sleep(10 * time.Second)
	p.wallet = p.wallets[0]
}

// The wallet's second node cannot reach the first, and learns of a request from the acquirer
// instead. Then the first node dies and is removed before its next request reaches the acquirer.
// The second node must deliver that request.
func (p *redundantNetwork) testLostNode() {
	reconnect := p.disconnect(p.wallets[0], p.wallets[1])
	id := p.askHold("A-2", 500_00)
	p.wantHoldState(p.acquirers[0], id, "asked")
	p.wantHoldState(p.acquirers[1], id, "asked")
	reconnectFirst, reconnectSecond := p.disconnect(p.wallets[0], p.acquirers[0]), p.disconnect(p.wallets[0], p.acquirers[1])
	p.allowAndHold(id)
	p.wantHoldState(p.wallets[1], id, "held")
	reconnect()

	id = p.askHold("A-6", 500_00)
	p.wantHoldState(p.wallets[1], id, "asked")
	if err := p.wallets[0].halt(); err != nil {
		p.Fatal(err)
	}
	p.runAsHub(&risk.RemoveNode{Node: p.wallets[0].ID})
	reconnectFirst()
	reconnectSecond()
	p.wantHoldState(p.acquirers[0], id, "asked")
	if err := p.runAt(p.acquirers[0], func(ctx context.Context, c *client.Client) error {
		return c.PartnerMessages(ctx, id, func(m *apiv1.KeptMessage) error {
			if m.Signed.Node != p.wallets[1].ID.String() || m.Receipt == nil {
				p.Errorf("the request is signed by node %s, want the remaining node and a receipt", m.Signed.Node)
			}
			return nil
		})
	}); err != nil {
		p.Error(err)
	}
}

// A suspended institution cannot ask for holds.
func (p *redundantNetwork) testSuspendedInstitution() {
	p.runAsHub(&risk.Advance{Reporter: p.reporter("member-1"), To: risk.StageSuspended})
	if err := p.await(time.Minute, func() error {
		err := p.runAt(p.wallet, func(ctx context.Context, c *client.Client) error {
			_, err := c.AskHold(ctx, &apiv1.AskHoldRequest{Partner: "member-2", Order: "A-9", Amount: 1, Currency: "CNY", Code: 12})
			return err
		})
		if err == nil || !strings.Contains(err.Error(), "no longer takes part in the network") {
			return errors.Join(errors.New("a suspended institution could request a hold"), err)
		}
		return nil
	}); err != nil {
		p.Error(err)
	}
}

func TestHoldsWithTwoNodesPerInstitution(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newHoldNetwork(t, dir, "hub", "member-1", "member-1", "member-2", "member-2")
		defer cleanup()
		p := &redundantNetwork{holdNetwork: network, wallets: network.machines[1:3], acquirers: network.machines[3:5]}
		network.acquirer = p.acquirers[0]
		p.testTwoAnswers()
		p.testHangingNode()
		p.testBrokenConnections()
		p.testFastClock()
		p.testLostNode()

		network.wallet = p.wallets[1]
		network.wallet.clock.set(5 * time.Minute)
		id := network.askHold("A-3", 500_00)
		network.wantHoldState(p.acquirers[0], id, "asked")
		network.wantHoldState(p.acquirers[1], id, "asked")
		network.allowAndHold(id)
		network.wantHoldStateAtBoth(id, "held")
		p.testSuspendedInstitution()
	})
}
