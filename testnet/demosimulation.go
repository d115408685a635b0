package testnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// eventTimes holds the intervals of the events that are simulated while the demo keeps running.
type eventTimes struct {
	payment time.Duration // between two payments
	listing time.Duration // between two reports of merchants
	failure time.Duration // how long a node runs before it fails
	outage  time.Duration // how long the failed node is down
}

var defaultEventTimes = eventTimes{payment: 400 * time.Millisecond, listing: 15 * time.Minute, failure: 10 * time.Minute, outage: 20 * time.Second}

const (
	// demoMerchants is the number of merchants of the acquirer, and demoPayers is the number of
	// customers of the wallet provider.
	demoMerchants, demoPayers = 1000, 5000
	// listingDuration is how long a merchant stays blacklisted. It is chosen so that about one
	// payment in forty goes to a blacklisted merchant.
	listingDuration = "6h"
	checkTimeout    = time.Second
	// maxChecks limits the concurrent payment checks.
	maxChecks = 16
)

// tune adapts a node's settings for the demo: longer timeouts on a slow machine, and less disk
// space.
func (d *Demo) tune(cfg *node.Config) {
	d.setTimeouts(cfg)
	// Subjects is the size of the table of payment counters. Habits is the size of the table of
	// typical amounts.
	cfg.Decisions.Bytes, cfg.Journal.Bytes, cfg.Dynamics.Subjects, cfg.Dynamics.Habits = 64<<20, 16<<20, 8192, 131_072
}

// keepRunning keeps the demo running, with simulated traffic, until ctx is done.
func (d *Demo) keepRunning(ctx context.Context) error {
	sim, err := d.newSimulation()
	if err != nil {
		return err
	}
	defer sim.close()
	if err := sim.createConsoleTasks(ctx); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	group, groupCtx := errgroup.WithContext(ctx)
	if d.Open != nil {
		group.Go(func() error { return d.Open(groupCtx, d.net.Plan.Profiles) })
	}
	group.Go(func() error { return sim.run(groupCtx) })
	group.Go(func() error { return sim.answerHolds(groupCtx) })
	if err := group.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

// simulation generates payments, fraud reports and node failures. The customers of a wallet
// provider pay the merchants of an acquirer.
type simulation struct {
	*Demo
	acquirer, wallet string // names of the institutions
	clients          map[string]*client.Client
	random           *rand.Rand
	lastOrder        order
	failedNode       string // empty if all nodes are running
}

// order is a purchase order and its payment.
type order struct {
	number, merchant  string
	amount            int64  // in fen (0.01 yuan)
	channel, category string // chosen at random if empty
}

// acquirerAndWallet returns the names of the acquirer and the wallet provider.
func (d *Demo) acquirerAndWallet() (acquirer, wallet string) {
	if acquirer, wallet = d.member(1), d.member(2); wallet == acquirer {
		wallet = hubName
	}
	return acquirer, wallet
}

// newSimulation connects both institutions to their nodes. The caller must call close.
func (d *Demo) newSimulation() (*simulation, error) {
	sim := &simulation{Demo: d, clients: map[string]*client.Client{}, random: rand.New(rand.NewPCG(demoSeed, 2))}
	sim.acquirer, sim.wallet = d.acquirerAndWallet()
	for _, name := range []string{sim.acquirer, sim.wallet} {
		c, err := d.net.Client(name, "")
		if err != nil {
			sim.close()
			return nil, err
		}
		sim.clients[name] = c
	}
	return sim, nil
}

func (sim *simulation) close() {
	for _, c := range sim.clients {
		c.Close()
	}
}

// run simulates payments, listings and failures until the context ends. It logs errors and continues.
func (sim *simulation) run(ctx context.Context) error {
	times := cmp.Or(sim.eventTimes, defaultEventTimes)
	payments, listings, failures := time.NewTicker(times.payment), time.NewTicker(times.listing), time.NewTimer(times.failure/5)
	defer payments.Stop()
	defer listings.Stop()
	defer failures.Stop()
	err := sim.makeManyPayments(ctx)
	for {
		if err != nil && ctx.Err() == nil {
			sim.Log.Warn("a simulated action failed", "err", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-payments.C:
			err = sim.makePayment(ctx)
		case <-listings.C:
			err = sim.reportMerchant(ctx)
		case <-failures.C:
			err = sim.toggleNode(ctx)
			failures.Reset(times.failure)
			if sim.failedNode != "" {
				failures.Reset(times.outage)
			}
		}
	}
}

func demoMerchant(i int) string { return fmt.Sprintf("0102/%06d", 880_000+i) }

// watchMerchants subscribes the acquirer to its merchants, so that its inbox shows when one of them
// is blacklisted.
func (sim *simulation) watchMerchants(ctx context.Context) error {
	var merchants []string
	for i := range demoMerchants {
		merchants = append(merchants, demoMerchant(i))
	}
	rows, err := client.SubjectRows(strings.NewReader(strings.Join(merchants, "\n")), risk.KindMerchant, client.RowOptions{Format: client.FormatValues})
	if err != nil {
		return err
	}
	c := sim.clients[sim.acquirer]
	tokens, err := c.ReadTokens(ctx, risk.KindMerchant, rows, false, func(int, error) {})
	if err != nil {
		return err
	}
	_, err = c.WatchTokens(ctx, risk.KindMerchant, tokens)
	return err
}

// newOrder returns an order with a random merchant and amount.
func (sim *simulation) newOrder() order {
	sim.ordersCreated++
	return order{number: fmt.Sprintf("D%09d", sim.ordersCreated), merchant: demoMerchant(sim.random.IntN(demoMerchants)), amount: 100 + int64(sim.random.ExpFloat64()*9000)}
}

// makePayment makes a payment from a random customer to a random merchant.
func (sim *simulation) makePayment(ctx context.Context) error {
	sim.lastOrder = sim.newOrder()
	return sim.payAll(ctx, []order{sim.lastOrder})
}

// payAll checks the payments concurrently, at both the acquirer's and the wallet's node.
func (sim *simulation) payAll(ctx context.Context, orders []order) error {
	var checks errgroup.Group // no context: a failed check must not cancel the others
	checks.SetLimit(maxChecks)
	for _, payment := range orders {
		q, err := sim.newCheckRequest(payment)
		if err != nil {
			return err
		}
		for name, c := range sim.clients {
			if sim.failedNode != "" && sim.nodeOfInstitution(name).Name == sim.failedNode {
				continue
			}
			checks.Go(func() error {
				checkCtx, cancel := context.WithTimeout(ctx, checkTimeout)
				defer cancel()
				_, err := c.Check(checkCtx, q)
				return err
			})
		}
	}
	return checks.Wait()
}

// newCheckRequest returns the check request for an order, with a random customer as the payer.
func (sim *simulation) newCheckRequest(payment order) (*client.Question, error) {
	payer := sim.random.IntN(demoPayers)
	q := &client.Question{}
	for _, field := range [][2]string{
		{"transaction_id", payment.number}, {"amount", fmt.Sprint(payment.amount)}, {"currency", "CNY"}, {"country", "CN"},
		{"channel", cmp.Or(payment.channel, []string{"qr_static", "app", "mini_program", "web"}[sim.random.IntN(4)])},
		{"mcc", cmp.Or(payment.category, []string{"5411", "5812", "5691", "5944"}[sim.random.IntN(4)])},
		{"payee.merchant", payment.merchant}, {"payer.device", fmt.Sprintf("demo-%04d", payer)}, {"payer.ip", fmt.Sprintf("198.51.100.%d", payer%256)},
	} {
		if err := q.Set(field[0], field[1]); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// nodeOfInstitution returns the node of an institution, or the first node if the institution has none.
func (d *Demo) nodeOfInstitution(institution string) *PlannedNode {
	i := slices.IndexFunc(d.net.Plan.Nodes, func(n PlannedNode) bool { return n.Institution == institution })
	return &d.net.Plan.Nodes[max(0, i)]
}

// reportMerchant has the wallet provider report the merchant of the last payment and ask the
// acquirer to hold the money.
func (sim *simulation) reportMerchant(ctx context.Context) error {
	if sim.failedNode != "" {
		return nil
	}
	template := client.NewReport(risk.KindMerchant, sim.now())
	if err := errors.Join(template.Set("code", "12"), template.Set("level", "1"), template.Set("expires", listingDuration)); err != nil {
		return err
	}
	if _, err := sim.importValues(ctx, sim.wallet, template, []string{sim.lastOrder.merchant}); err != nil {
		return err
	}
	if sim.Nodes < 2 { // a hold needs a node at each institution
		return nil
	}
	_, err := sim.clients[sim.wallet].AskHold(ctx, &apiv1.AskHoldRequest{Partner: sim.acquirer, Order: sim.lastOrder.number, Amount: sim.lastOrder.amount, Currency: "CNY",
		Code: 12, Words: "the payer was sent to a false shop"})
	return err
}

// toggleNode kills or restarts the last node. It does nothing with fewer than three nodes, because
// the remaining nodes would have no majority.
func (sim *simulation) toggleNode(ctx context.Context) error {
	if sim.Nodes < 3 {
		return nil
	}
	if sim.failedNode != "" {
		err := sim.net.start(ctx, sim.failedNode)
		if err == nil {
			sim.failedNode = ""
		}
		return err
	}
	sim.failedNode = sim.net.Plan.Nodes[sim.Nodes-1].Name
	return sim.net.Kill(sim.failedNode)
}
