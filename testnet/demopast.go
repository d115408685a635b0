package testnet

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// The web console compares days and shows overdue tasks, so a demo that keeps running needs a
// history. The nodes' clocks start pastDays days in the past and jump forward one day at a time.
// The narrated part of the demo then takes place a few hours before the present.

const (
	pastDays = 56
	// One merchant receives a burst of nightPayments payments, nightBurstAge before the demo
	// starts.
	nightBurstAge = 7 * time.Hour
	nightPayments = 400
	// maxFreshAge is how old a node's data may be and still count as fresh.
	maxFreshAge = 5 * time.Second
	// maxTimestampAttempts limits the attempts to send a command whose timestamp is rejected.
	// After a clock jump, nodes may reject timestamps until they have compared their clocks again.
	maxTimestampAttempts = 50
	// paymentsPerHour is the simulated payment rate of one institution.
	paymentsPerHour = 9000
)

// pastEvents maps a number of days ago to the event on that day.
var pastEvents = map[int]func(*pastSimulation, context.Context) error{
	29: func(p *pastSimulation, ctx context.Context) error {
		return p.complain(ctx, p.wallet, risk.WrongFacts, "The goods were delivered, and the payer has confirmed it.")
	},
	27: func(p *pastSimulation, ctx context.Context) error { return p.rejectComplaint(ctx, p.wallet) }, // the hub never decides, and misses its two-week deadline
	24: (*pastSimulation).retractFalseReport,
	17: (*pastSimulation).retractFalseReport,
	10: (*pastSimulation).retractFalseReport,
	9:  (*pastSimulation).sendRefusedCommand,
	6: func(p *pastSimulation, ctx context.Context) error {
		return p.complain(ctx, p.acquirer, risk.NotMe, "The shop belongs to another company of the same name.")
	},
	4: func(p *pastSimulation, ctx context.Context) error { return p.rejectComplaint(ctx, p.acquirer) },
	3: (*pastSimulation).retractFalseReport,
	2: func(p *pastSimulation, ctx context.Context) error {
		return p.complain(ctx, p.acquirer, risk.NoLongerApplies, "The false offers were removed, and all payers have their money back.")
	},
}

// pastResults holds the results of the simulated history that later steps need.
type pastResults struct {
	clockDelay             atomic.Int64 // how far the nodes' clocks lag, in nanoseconds
	ordersCreated          int
	refusedOrder           order          // the last refused payment of the night
	refusedMerchantListing risk.ListingID // the first listing of that payment's merchant
	receipt                string         // receipt of the last complaint
}

// setClockDelay makes the clocks of all nodes lag behind the present. The delay must decrease with
// each call, because clocks must not go backwards.
func (d *Demo) setClockDelay(delay time.Duration) { d.clockDelay.Store(int64(delay)) }

// now returns the time on the nodes' clocks.
func (d *Demo) now() time.Time { return time.Now().Add(-time.Duration(d.clockDelay.Load())) }

// moveClocks calls setClockDelay and waits until all nodes have fresh data again.
func (d *Demo) moveClocks(ctx context.Context, delay time.Duration) error {
	d.setClockDelay(delay)
	c, err := d.net.Client(hubName, "")
	if err != nil {
		return err
	}
	defer c.Close()
	return d.net.pollUntil(ctx, func() bool {
		rows, err := c.Status(ctx)
		return err == nil && !slices.ContainsFunc(rows, func(n *apiv1.StatusRow) bool { return n.Role == "down" || n.AgeMs > maxFreshAge.Milliseconds() })
	})
}

func (d *Demo) environment(string) node.Environment { return node.Environment{Now: d.now} }

// reporter sends an institution's commands with timestamps from the nodes' clocks.
type reporter struct {
	*client.Client
	author *client.Author
	keys   *client.Keyring // nil before the first report
	now    func() time.Time
}

func (d *Demo) reporter(ctx context.Context, c *client.Client) (r *reporter, err error) {
	r = &reporter{Client: c, now: d.now}
	r.author, err = client.NewAuthor(ctx, c)
	return r, err
}

// Do is like [client.Author.Do], but takes the timestamp from the nodes' clocks.
func (r *reporter) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	now := r.now().UnixMilli()
	c := &risk.Command{Network: r.author.Network, Author: r.author.Reporter, Time: now, NotAfter: now + risk.MaxCommandValidityMillis, Params: params, Items: items}
	for _, id := range r.author.KeyIDs() {
		c.Signers = append(c.Signers, risk.Signer{Reporter: c.Author, Key: id, Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(c, bodies, r.author.Keys...)
	if err != nil {
		return nil, err
	}
	for tries := 1; ; tries++ {
		receipt, err := r.author.Send(ctx, signed)
		if err == nil || tries == maxTimestampAttempts || !isRefusedForItsTime(err) {
			return receipt, err
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(retryDelay):
		}
	}
}

// report submits identifiers of one kind. All other fields come from the template.
func (r *reporter) report(ctx context.Context, template client.Report, values ...string) (result client.ImportResult, err error) {
	if r.keys == nil {
		if r.keys, err = r.Keyring(ctx); err != nil {
			return result, err
		}
	}
	rows, err := template.OpenRows(strings.NewReader(strings.Join(values, "\n")), time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: template.Kind.String()})
	if err != nil {
		return result, err
	}
	importer := &client.Importer{Template: template, Keys: r.keys, To: r,
		Reject: func(r client.Reject) error { return fmt.Errorf("line %d: %s", r.Line, r.Reason) }}
	return importer.Run(ctx, rows)
}

// addPastPayments adds two weeks of payment counts to the acquirer's and the wallet's nodes. It
// must run before the nodes start.
func (d *Demo) addPastPayments(context.Context) error {
	if !d.Stay { // only a demo that keeps running needs a history
		return nil
	}
	random := rand.New(rand.NewPCG(demoSeed, 4))
	now := time.Now()
	acquirer, wallet := d.acquirerAndWallet()
	for _, institution := range []string{acquirer, wallet} {
		var paymentHours []*apiv1.PaymentHour
		for hour := now.Add(-14 * 24 * time.Hour).Truncate(time.Hour); hour.Before(now); hour = hour.Add(time.Hour) {
			n := uint64(float64(paymentsPerHour) * (0.92 + 0.16*random.Float64()) * min(1, now.Sub(hour).Hours()))
			paymentHours = append(paymentHours, &apiv1.PaymentHour{AtMs: hour.UnixMilli(), Allow: n - n/40, StepUp: n / 60, Limit: n / 250, Deny: n/40 - n/60 - n/250})
		}
		cfg, err := node.LoadConfig(d.nodeOfInstitution(institution).Config)
		if err == nil {
			err = node.AddDemoPayments(cfg, institution, paymentHours)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// pastSimulation simulates the days before the narrated part of the demo.
type pastSimulation struct {
	*Demo
	acquirer, wallet string
	reporters        map[string]*reporter
	random           *rand.Rand
	newest           map[string]risk.ListingID // newest listing of each institution
	complaints       map[string]risk.ID        // newest complaint about each institution's listings
}

func (d *Demo) simulatePast(ctx context.Context) error {
	if !d.Stay {
		return nil
	}
	if err := d.addSealingKeys(ctx); err != nil {
		return err
	}
	p := &pastSimulation{Demo: d, reporters: map[string]*reporter{}, random: rand.New(rand.NewPCG(demoSeed, 3)), newest: map[string]risk.ListingID{}, complaints: map[string]risk.ID{}}
	p.acquirer, p.wallet = d.acquirerAndWallet()
	for _, name := range []string{hubName, p.acquirer, p.wallet} {
		c, err := d.net.Client(name, "")
		if err != nil {
			return err
		}
		defer c.Close()
		if p.reporters[name], err = d.reporter(ctx, c); err != nil {
			return err
		}
	}
	for daysAgo := pastDays; daysAgo > 0; daysAgo-- {
		d.setClockDelay(time.Duration(daysAgo) * 24 * time.Hour)
		if err := d.await(ctx, i18n.Textf("a past day's reports to be accepted"), func(ctx context.Context) error { return p.simulateDay(ctx, daysAgo) }); err != nil {
			return err
		}
	}
	if err := d.await(ctx, i18n.Textf("last night's payments to be checked"), p.makeNightPayments); err != nil {
		return err
	}
	d.printLine("the network has eight weeks of history to browse in the web console later; these reports and payments are simulated")
	return nil
}

// simulateDay runs the day's event, if any, and then has two institutions report merchants.
func (p *pastSimulation) simulateDay(ctx context.Context, daysAgo int) error {
	if event := pastEvents[daysAgo]; event != nil {
		if err := event(p, ctx); err != nil {
			return fmt.Errorf("%d days ago: %w", daysAgo, err)
		}
	}
	reports, groupCtx := errgroup.WithContext(ctx)
	var results [2]client.ImportResult
	for i, name := range []string{p.acquirer, p.wallet} { // the wallet reports more merchants than the acquirer
		template := client.NewReport(risk.KindMerchant, p.now())
		code := []string{"12", "12", "13", "46", "2"}[p.random.IntN(5)]
		if err := errors.Join(template.Set("code", code), template.Set("expires", "60d")); err != nil {
			return err
		}
		merchants := make([]string, 1+p.random.IntN(3*(i+1)))
		for i := range merchants {
			merchants[i] = fmt.Sprintf("0103/%06d", p.random.IntN(1_000_000))
		}
		reports.Go(func() (err error) {
			results[i], err = p.reporters[name].report(groupCtx, template, merchants...)
			return err
		})
	}
	err := reports.Wait()
	p.newest[p.acquirer], p.newest[p.wallet] = risk.ListingID{Leaf: results[0].From}, risk.ListingID{Leaf: results[1].From}
	return err
}

// complain files a complaint as the hub, about the newest listing of an institution.
func (p *pastSimulation) complain(ctx context.Context, institution string, ground risk.Ground, complaintText string) error {
	hub, listing := p.reporters[hubName], p.newest[institution]
	sealer, err := client.NewSealer(ctx, hub.Client, listing)
	if err != nil {
		return err
	}
	text, _, err := sealer.Seal(client.ComplaintContent{Text: complaintText}, sealer.Reporters...)
	if err != nil {
		return err
	}
	var id risk.ID
	p.receipt, id = client.NewComplaintReceipt()
	p.complaints[institution] = id
	receipt, err := client.Complain(ctx, hub, []client.PreparedComplaint{{Filing: risk.Filing{Listing: listing, Complaint: id, Ground: ground}, Words: text}})
	return errors.Join(err, refusalError(receipt))
}

// rejectComplaint has an institution reject the complaint about its listing. The complaint then
// goes to the hub for a decision.
func (p *pastSimulation) rejectComplaint(ctx context.Context, institution string) error {
	answer := risk.ComplaintAnswer{Complaint: p.complaints[institution], Act: risk.ConfirmListing, Basis: risk.FactsChecked}
	receipt, err := client.AnswerComplaints(ctx, p.reporters[institution], []client.PreparedAct{{ComplaintAnswer: answer, Words: risk.NewBody(nil)}})
	return errors.Join(err, refusalError(receipt))
}

func refusalError(receipt *apiv1.Receipt) error {
	for _, o := range receipt.GetOutcomes() {
		if o.Refusal != "" {
			return fmt.Errorf("the network refused the command: %s", o.Refusal)
		}
	}
	return nil
}

// retractFalseReport removes the wallet provider's newest listing, and marks it as a false report.
func (p *pastSimulation) retractFalseReport(ctx context.Context) error {
	_, err := client.Lift(ctx, p.reporters[p.wallet], risk.LiftWrongReport, "a mix-up of two merchant numbers", p.newest[p.wallet])
	return err
}

// sendRefusedCommand has the hub send an invalid command, which the network must refuse.
func (p *pastSimulation) sendRefusedCommand(ctx context.Context) error {
	_, err := p.reporters[hubName].Do(ctx, &risk.ActivateRules{Version: 99}, nil, nil)
	if _, isRefused := errors.AsType[*client.RefusedError](err); isRefused {
		return nil
	}
	return errors.Join(errors.New("expected the network to refuse to activate an unpublished rule set"), err)
}

// makeNightPayments has two institutions report a merchant, and then makes many payments to that
// merchant. The payments start at ten past the hour, so that they all fall within the same hour.
func (p *pastSimulation) makeNightPayments(ctx context.Context) error {
	if err := p.moveClocks(ctx, time.Since(time.Now().Add(-nightBurstAge).Truncate(time.Hour).Add(10*time.Minute))); err != nil {
		return err
	}
	p.refusedOrder = order{merchant: demoMerchant(17)}
	template := client.NewReport(risk.KindMerchant, p.now())
	if err := errors.Join(template.Set("code", "46"), template.Set("level", "1")); err != nil {
		return err
	}
	ledgerSize := uint64(0)
	for _, name := range []string{p.wallet, hubName} {
		result, err := p.reporters[name].report(ctx, template, p.refusedOrder.merchant)
		if err != nil {
			return err
		}
		if ledgerSize = max(ledgerSize, result.Size); name == p.wallet && p.refusedMerchantListing == (risk.ListingID{}) { // keep the first id: a retry creates no new listing
			p.refusedMerchantListing = risk.ListingID{Leaf: result.From}
		}
	}
	if err := p.net.awaitSize(ctx, ledgerSize); err != nil {
		return err
	}
	sim, err := p.newSimulation()
	if err != nil {
		return err
	}
	defer sim.close()
	orders := make([]order, nightPayments)
	for i := range orders {
		orders[i] = sim.newOrder()
		orders[i].merchant = p.refusedOrder.merchant
	}
	p.refusedOrder = orders[len(orders)-1]
	return sim.payAll(ctx, orders)
}

// isRefusedForItsTime reports whether the network has refused a command as too new or too old. Without
// a receipt, the kind of refusal is the field of the node's error.
func isRefusedForItsTime(err error) bool {
	result := problem.FieldOf(err)
	if refused, hasReceipt := errors.AsType[*client.RefusedError](err); hasReceipt {
		result = refused.Receipt.Result
	}
	return result == risk.TooNew.String() || result == risk.TooOld.String()
}
