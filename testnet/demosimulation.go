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

// eventTimes has the times between simulated events after the story.
type eventTimes struct {
	payment time.Duration // between two payments
	listing time.Duration // between two merchants that are listed
	failure time.Duration // how long a node runs before it fails
	outage  time.Duration // how long the failed node is down
}

var usualEventTimes = eventTimes{payment: 400 * time.Millisecond, listing: 15 * time.Minute, failure: 10 * time.Minute, outage: 20 * time.Second}

const (
	// demoMerchants is the number of merchants of the acquirer, and demoPayers is the number of
	// customers of the wallet.
	demoMerchants, demoPayers = 1000, 5000
	// listingDuration is how long a merchant stays listed. About one payment in forty is then made to a listed merchant.
	listingDuration = "6h"
	// checkTimeout is how long a payment waits for its answer.
	checkTimeout = time.Second
	// maxChecks is how many payments wait for an answer at a time.
	maxChecks = 16
)

// tune changes the settings of a node for the demo. Timeouts are longer on a slow machine, and the node uses less disk
// space.
func (d *Demo) tune(cfg *node.Config) {
	d.setTimeouts(cfg)
	cfg.Decisions.Bytes, cfg.Journal.Bytes, cfg.Dynamics.Subjects, cfg.Dynamics.Habits = 64<<20, 16<<20, 8192, 131_072
}

// stay serves people and keeps the network busy until the context ends.
func (d *Demo) stay(ctx context.Context) error {
	l, err := d.newSimulation()
	if err != nil {
		return err
	}
	defer l.close()
	if err := l.fillDesks(ctx); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	work, workCtx := errgroup.WithContext(ctx)
	if d.Open != nil {
		work.Go(func() error { return d.Open(workCtx, d.net.Plan.Profiles) })
	}
	work.Go(func() error { return l.run(workCtx) })
	work.Go(func() error { return l.answerHolds(workCtx) })
	if err := work.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

// simulation simulates payments, listings and failures after the story. Customers of a wallet pay merchants
// of an acquirer.
type simulation struct {
	*Demo
	acquirer, wallet string // names of the institutions
	clients          map[string]*client.Client
	random           *rand.Rand
	lastOrder        order
	failedNode       string // the node that has failed; empty if all run
}

// order is one payment.
type order struct {
	number, merchant  string
	amount            int64  // fen
	channel, category string // empty means a random one
}

// partners returns the institutions of the payees and of the payers.
func (d *Demo) partners() (acquirer, wallet string) {
	if acquirer, wallet = d.member(1), d.member(2); wallet == acquirer {
		wallet = hubName
	}
	return acquirer, wallet
}

// newSimulation connects both institutions to their nodes. The caller has to call close.
func (d *Demo) newSimulation() (*simulation, error) {
	l := &simulation{Demo: d, clients: map[string]*client.Client{}, random: rand.New(rand.NewPCG(demoSeed, 2))}
	l.acquirer, l.wallet = d.partners()
	for _, name := range []string{l.acquirer, l.wallet} {
		c, err := d.net.Client(name, "")
		if err != nil {
			l.close()
			return nil, err
		}
		l.clients[name] = c
	}
	return l, nil
}

func (l *simulation) close() {
	for _, c := range l.clients {
		c.Close()
	}
}

// run simulates payments, listings and failures until the context ends. It logs errors and continues.
func (l *simulation) run(ctx context.Context) error {
	times := cmp.Or(l.eventTimes, usualEventTimes)
	payments, listings, failures := time.NewTicker(times.payment), time.NewTicker(times.listing), time.NewTimer(times.failure/5)
	defer payments.Stop()
	defer listings.Stop()
	defer failures.Stop()
	err := l.makeManyPayments(ctx)
	for {
		if err != nil && ctx.Err() == nil {
			l.Log.Warn("after the story", "err", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-payments.C:
			err = l.makePayment(ctx)
		case <-listings.C:
			err = l.reportMerchant(ctx)
		case <-failures.C:
			err = l.toggleNode(ctx)
			failures.Reset(times.failure)
			if l.failedNode != "" {
				failures.Reset(times.outage)
			}
		}
	}
}

func demoMerchant(i int) string { return fmt.Sprintf("0102/%06d", 880_000+i) }

// watchMerchants registers the acquirer's merchants at its node. The acquirer's inbox then reports when one of
// them is listed.
func (l *simulation) watchMerchants(ctx context.Context) error {
	var merchants []string
	for i := range demoMerchants {
		merchants = append(merchants, demoMerchant(i))
	}
	rows, err := client.SubjectRows(strings.NewReader(strings.Join(merchants, "\n")), risk.KindMerchant, client.RowOptions{Format: client.FormatValues})
	if err != nil {
		return err
	}
	c := l.clients[l.acquirer]
	tokens, err := c.ReadTokens(ctx, risk.KindMerchant, rows, false, func(int, error) {})
	if err != nil {
		return err
	}
	_, err = c.WatchTokens(ctx, risk.KindMerchant, tokens)
	return err
}

// newOrder returns an order with a random merchant and amount.
func (l *simulation) newOrder() order {
	l.orders++
	return order{number: fmt.Sprintf("D%09d", l.orders), merchant: demoMerchant(l.random.IntN(demoMerchants)), amount: 100 + int64(l.random.ExpFloat64()*9000)}
}

// makePayment makes a payment from a random customer to a random merchant.
func (l *simulation) makePayment(ctx context.Context) error {
	l.lastOrder = l.newOrder()
	return l.payAll(ctx, []order{l.lastOrder})
}

// payAll makes payments, several at a time. The acquirer and the wallet check each with their nodes.
func (l *simulation) payAll(ctx context.Context, orders []order) error {
	var checks errgroup.Group // without a context, so an error does not end the others
	checks.SetLimit(maxChecks)
	for _, payment := range orders {
		q, err := l.questionOf(payment)
		if err != nil {
			return err
		}
		for name, c := range l.clients {
			if l.failedNode != "" && l.home(name).Name == l.failedNode {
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

// questionOf returns the check of an order, with a random customer as the payer.
func (l *simulation) questionOf(payment order) (*client.Question, error) {
	payer := l.random.IntN(demoPayers)
	q := &client.Question{}
	for _, field := range [][2]string{
		{"transaction_id", payment.number}, {"amount", fmt.Sprint(payment.amount)}, {"currency", "CNY"}, {"country", "CN"},
		{"channel", cmp.Or(payment.channel, []string{"qr_static", "app", "mini_program", "web"}[l.random.IntN(4)])},
		{"mcc", cmp.Or(payment.category, []string{"5411", "5812", "5691", "5944"}[l.random.IntN(4)])},
		{"payee.merchant", payment.merchant}, {"payer.device", fmt.Sprintf("demo-%04d", payer)}, {"payer.ip", fmt.Sprintf("198.51.100.%d", payer%256)},
	} {
		if err := q.Set(field[0], field[1]); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// home returns the node of an institution, or the first node if the institution has none.
func (d *Demo) home(institution string) *PlannedNode {
	i := slices.IndexFunc(d.net.Plan.Nodes, func(n PlannedNode) bool { return n.Institution == institution })
	return &d.net.Plan.Nodes[max(0, i)]
}

// reportMerchant reports the merchant of the last payment as the wallet, and asks the acquirer to hold the
// money.
func (l *simulation) reportMerchant(ctx context.Context) error {
	if l.failedNode != "" {
		return nil
	}
	template := client.NewReport(risk.KindMerchant, l.now())
	if err := errors.Join(template.Set("code", "12"), template.Set("level", "1"), template.Set("expires", listingDuration)); err != nil {
		return err
	}
	if _, err := l.importValues(ctx, l.wallet, template, []string{l.lastOrder.merchant}); err != nil {
		return err
	}
	if l.Nodes < 2 { // institutions without a node have no partners
		return nil
	}
	_, err := l.clients[l.wallet].AskHold(ctx, &apiv1.AskHoldRequest{Partner: l.acquirer, Order: l.lastOrder.number, Amount: l.lastOrder.amount, Currency: "CNY",
		Code: 12, Words: "the payer was sent to a false shop"})
	return err
}

// toggleNode kills the last node, or starts it again. The desks of the hub and of the acquirer use
// other nodes. With fewer than three nodes no node fails, because there would be no majority.
func (l *simulation) toggleNode(ctx context.Context) error {
	if l.Nodes < 3 {
		return nil
	}
	if l.failedNode != "" {
		err := l.net.start(ctx, l.failedNode)
		if err == nil {
			l.failedNode = ""
		}
		return err
	}
	l.failedNode = l.net.Plan.Nodes[l.Nodes-1].Name
	return l.net.Kill(l.failedNode)
}
