package testnet

import (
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
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// The web console compares days and shows overdue tasks, so a demo that keeps running needs a
// history. The nodes' clocks start pastDays days in the past and jump forward. The narrated part of
// the demo then takes place a few hours before the present.

const (
	pastDays = 56
	// narrationAge is how long before the present the narrated part takes place.
	narrationAge = 3 * time.Hour
	// maxFreshAge is how old a node's data may be and still count as fresh.
	maxFreshAge = 5 * time.Second
	// maxTimestampAttempts limits the attempts to send a command whose timestamp is rejected.
	// After a clock jump, nodes may reject timestamps until they have compared their clocks again.
	maxTimestampAttempts = 50
)

// pastEvents maps a number of days ago to the event on that day.
var pastEvents = map[int]func(*pastSimulation, context.Context) error{
	17: func(p *pastSimulation, ctx context.Context) error {
		return p.complain(ctx, wallet, risk.WrongFacts, demostory.GoodsDelivered)
	},
	16: func(p *pastSimulation, ctx context.Context) error { return p.rejectComplaint(ctx, wallet) }, // the hub never decides, and misses its two-week deadline
	14: (*pastSimulation).retractFalseReport,
	10: (*pastSimulation).retractFalseReport,
	9:  (*pastSimulation).sendRefusedCommand,
	6: func(p *pastSimulation, ctx context.Context) error {
		return p.complain(ctx, acquirer, risk.NotMe, demostory.OtherCompany)
	},
	4: func(p *pastSimulation, ctx context.Context) error { return p.rejectComplaint(ctx, acquirer) },
	3: (*pastSimulation).retractFalseReport,
	2: func(p *pastSimulation, ctx context.Context) error {
		return p.complain(ctx, acquirer, risk.NoLongerApplies, demostory.MoneyReturned)
	},
}

// setClockDelay makes the clocks of all nodes lag behind the present. The delay must decrease with
// each call, because clocks must not go backwards.
func (d *Demo) setClockDelay(delay time.Duration) { d.clockDelay.Store(int64(delay)) }

// advanceClocks moves the nodes' clocks forward to a time, but not beyond the present.
func (d *Demo) advanceClocks(to time.Time) {
	if delay := max(0, time.Since(to)); delay < time.Duration(d.clockDelay.Load()) {
		d.setClockDelay(delay)
	}
}

// now returns the time on the nodes' clocks.
func (d *Demo) now() time.Time { return time.Now().Add(-time.Duration(d.clockDelay.Load())) }

// awaitFreshData waits until all nodes have heard from the leader since the last jump of their clocks.
func (d *Demo) awaitFreshData(ctx context.Context) error {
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

func (d *Demo) environment(name string) node.Environment {
	return node.Environment{Now: d.now, Counting: func(save func() error) { d.saveCounts.Store(name, save) }}
}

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

// report submits the rows of a file that has this text. Fields without a column come from the template.
func (r *reporter) report(ctx context.Context, template client.Report, text string, options client.RowOptions) (result client.ImportResult, err error) {
	if r.keys == nil {
		if r.keys, err = r.Keyring(ctx); err != nil {
			return result, err
		}
	}
	rows, err := template.OpenRows(strings.NewReader(text), time.Time{}, options)
	if err != nil {
		return result, err
	}
	importer := &client.Importer{Template: template, Keys: r.keys, To: r, Cases: true,
		Reject: func(r client.Reject) error { return fmt.Errorf("line %d: %s", r.Line, r.Reason) }}
	return importer.Run(ctx, rows)
}

// pastSimulation simulates the days before the narrated part of the demo.
type pastSimulation struct {
	*simulation
	reporters  map[string]*reporter
	random     *rand.Rand
	newest     map[string]risk.ListingID // newest listing of each institution
	complaints map[string]risk.ID        // newest complaint about each institution's listings
}

func (d *Demo) simulatePast(ctx context.Context) error {
	if !d.Stay {
		return nil
	}
	if err := d.addSealingKeys(ctx); err != nil {
		return err
	}
	sim, err := d.newSimulation()
	if err != nil {
		return err
	}
	defer sim.close()
	p := &pastSimulation{simulation: sim, reporters: map[string]*reporter{}, random: rand.New(rand.NewPCG(demoSeed, 3)), newest: map[string]risk.ListingID{}, complaints: map[string]risk.ID{}}
	for _, name := range []string{hubName, acquirer, wallet} {
		c, err := d.net.Client(name, "")
		if err != nil {
			return err
		}
		defer c.Close()
		if p.reporters[name], err = d.reporter(ctx, c); err != nil {
			return err
		}
	}
	if err := d.await(ctx, i18n.Textf("the nodes to be ready"), sim.watchMerchants); err != nil {
		return err
	}
	d.printLine("the nodes now simulate eight weeks of history, with payments on the last nine days, which you can browse in the web console later")
	for daysAgo := pastDays; daysAgo > 0; daysAgo-- {
		if err := sim.awaitPayments(ctx, time.Duration(daysAgo)*24*time.Hour); err != nil {
			return err
		}
		if daysAgo == checkedDays+1 { // the first payments come next, and must get no stale answers
			if err := d.await(ctx, i18n.Textf("the nodes to be ready"), d.awaitFreshData); err != nil {
				return err
			}
		}
		if err := d.await(ctx, i18n.Textf("a past day's reports to be accepted"), func(ctx context.Context) error { return p.simulateDay(ctx, daysAgo) }); err != nil {
			return err
		}
	}
	return sim.awaitPayments(ctx, narrationAge)
}

// awaitPayments plays the story until a time that is so long before the present.
func (sim *simulation) awaitPayments(ctx context.Context, age time.Duration) error {
	return sim.await(ctx, i18n.Textf("past payments to be checked"), func(ctx context.Context) error {
		return sim.playUntil(ctx, time.Now().Add(-age))
	})
}

// simulateDay runs the day's event, if any, and then has two institutions report merchants of
// another acquirer.
func (p *pastSimulation) simulateDay(ctx context.Context, daysAgo int) error {
	if event := pastEvents[daysAgo]; event != nil {
		if err := event(p, ctx); err != nil {
			return fmt.Errorf("%d days ago: %w", daysAgo, err)
		}
	}
	reports, groupCtx := errgroup.WithContext(ctx)
	var results [2]client.ImportResult
	for i, name := range []string{acquirer, wallet} { // the wallet reports more merchants than the acquirer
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
			results[i], err = p.reporters[name].report(groupCtx, template, strings.Join(merchants, "\n"), client.RowOptions{Format: client.FormatValues})
			return err
		})
	}
	err := reports.Wait()
	p.newest[acquirer], p.newest[wallet] = risk.ListingID{Leaf: results[0].From}, risk.ListingID{Leaf: results[1].From}
	return err
}

// complain files a complaint as the hub, about the newest listing of an institution.
func (p *pastSimulation) complain(ctx context.Context, institution string, ground risk.Ground, note explain.Text) error {
	hub, listing := p.reporters[hubName], p.newest[institution]
	sealer, err := complaints.NewSealer(ctx, hub.Client, listing)
	if err != nil {
		return err
	}
	text, _, err := sealer.Seal(client.ComplaintContent{Text: p.localize(note)}, sealer.Reporters...)
	if err != nil {
		return err
	}
	var id risk.ID
	p.receipt, id = complaints.NewComplaintReceipt()
	p.complaints[institution] = id
	receipt, err := complaints.Complain(ctx, hub, []complaints.PreparedComplaint{{Filing: risk.Filing{Listing: listing, Complaint: id, Ground: ground}, Words: text}})
	return errors.Join(err, refusalError(receipt))
}

// rejectComplaint has an institution reject the complaint about its listing. The complaint then
// goes to the hub for a decision.
func (p *pastSimulation) rejectComplaint(ctx context.Context, institution string) error {
	answer := risk.ComplaintAnswer{Complaint: p.complaints[institution], Act: risk.ConfirmListing, Basis: risk.FactsChecked}
	receipt, err := complaints.AnswerComplaints(ctx, p.reporters[institution], []complaints.PreparedAct{{ComplaintAnswer: answer, Words: risk.NewBody(nil)}})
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
	_, err := client.Lift(ctx, p.reporters[wallet], risk.LiftWrongReport, p.localize(demostory.NumbersMixedUp), p.newest[wallet])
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

// isRefusedForItsTime reports whether the network has refused a command as too new or too old. Without
// a receipt, the kind of refusal is the field of the node's error.
func isRefusedForItsTime(err error) bool {
	result := problem.FieldOf(err)
	if refused, hasReceipt := errors.AsType[*client.RefusedError](err); hasReceipt {
		result = refused.Receipt.Result
	}
	return result == risk.TooNew.String() || result == risk.TooOld.String()
}
