package testnet

import (
	"context"
	"errors"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

const (
	// firstHold is the age of the first hold request when the demo is ready. A request lapses after
	// two hours.
	firstHold = 80 * time.Minute
	// trialPayments are enough for a trial of rules. Members do not report small numbers to the hub.
	trialPayments = 2000
	// colleague is a person who works for the acquirer.
	colleague = "Li Wei"
)

// fillDesks creates tasks for each desk of the console.
func (l *simulation) fillDesks(ctx context.Context) error {
	if l.clockDelay.Load() > 0 {
		if err := l.await(ctx, explain.Say("the nodes to be ready", "各节点就绪"), func(ctx context.Context) error { return l.moveClocks(ctx, firstHold) }); err != nil {
			return err
		}
	}
	if len(l.clients[l.acquirer].Profile().SealingKeys) == 0 {
		if err := l.addSealingKeys(ctx); err != nil {
			return err
		}
	}
	for _, step := range []func(context.Context) error{l.watchMerchants, l.makePayment, l.reportMerchant, l.assignHold, l.setClocksToPresent, l.makePayment, l.reportMerchant} {
		if err := l.await(ctx, explain.Say("the nodes to take the first payments", "节点受理首批交易"), step); err != nil {
			return err
		}
	}
	for _, step := range []func(context.Context) error{l.closePastDays, l.admitInstitution, l.proposeRules} {
		if err := l.await(ctx, explain.Say("the nodes to take the tasks of the hub", "节点受理清算机构的待办"), step); err != nil {
			return err
		}
	}
	if l.refusedOrder.number != "" {
		l.tell("for the search field: order %s, merchant %s, listing %s, receipt of a complaint %s", "可在搜索框中试查：订单 %s、商户 %s、名单记录 %s、申诉回执 %s", l.refusedOrder.number, l.refusedOrder.merchant, l.nightListing, l.receipt)
	}
	return nil
}

// assignHold assigns the hold request in the acquirer's inbox to a colleague.
func (l *simulation) assignHold(ctx context.Context) error {
	if l.Nodes < 2 {
		return nil
	}
	id, c := "", l.clients[l.acquirer]
	if err := l.net.until(ctx, func() bool {
		_ = c.Inbox(ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error { // until repeats it after an error
			if e.What == "hold_asked" {
				id = e.Id
			}
			return nil
		})
		return id != ""
	}); err != nil {
		return err
	}
	_, err := c.HandleEntry(ctx, &apiv1.HandleEntryRequest{Id: id, State: "taken", By: colleague})
	return err
}

// setClocksToPresent sets the clocks of the nodes to the present.
func (l *simulation) setClocksToPresent(ctx context.Context) error { return l.moveClocks(ctx, 0) }

// admitInstitution brings a new institution to the stage of its conformance test. The institution has no node
// yet.
func (l *simulation) admitInstitution(ctx context.Context) error {
	c, author, err := l.connectHub(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	p := newParty(institutionOf(max(2, l.Nodes)), risk.RoleMember, 1)
	admission := client.Admission{Name: p.name, Role: p.role, Keys: p.publicKeys()}
	application, err := client.Draft(author, admission)
	if err == nil {
		err = application.Cosign(p.keys[0], admission)
	}
	if err == nil {
		_, err = application.Send(ctx, author)
	}
	if err != nil {
		return err
	}
	if p.reporter, err = risk.ParseID(application.Reporter); err != nil {
		return err
	}
	p.opening = application.Salt
	for _, to := range []risk.Stage{risk.StageVetted, risk.StageSandbox} {
		if _, err := author.Do(ctx, &risk.Advance{Reporter: p.reporter, To: to, Comment: "the licence and the papers are in order"}, nil, nil); err != nil {
			return err
		}
	}
	return (&writer{plan: l.net.Plan}).addOpening(p)
}

func (l *simulation) connectHub(ctx context.Context) (*client.Client, *client.Author, error) {
	c, err := l.net.Client(hubName, "")
	if err != nil {
		return nil, nil, err
	}
	author, err := client.NewAuthor(ctx, c)
	if err != nil {
		c.Close()
	}
	return c, author, err
}

// lowerLimit changes a rule of the starter set.
var lowerLimit = strings.NewReplacer("payment.amount > 50000", "payment.amount > 20000", "More than 500 yuan on a printed code", "More than 200 yuan on a printed code", "静态条码支付超过 500 元", "静态条码支付超过 200 元")

// proposeRules publishes a rule set, and signs its activation with the key of a colleague. The
// command waits for the signature of the person at the hub's desk, whose key is the first key of
// the profile.
func (l *simulation) proposeRules(ctx context.Context) error {
	c, author, err := l.connectHub(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	version, err := c.PublishRules(ctx, author, []byte(lowerLimit.Replace(string(industry.Source))))
	if err != nil {
		return err
	}
	colleagueAuthor := *author
	colleagueAuthor.Keys = author.Keys[1:2]
	_, err = colleagueAuthor.Drafting(author.KeyIDs()[0]).Do(ctx, &risk.ActivateRules{Version: version}, nil, nil)
	drafted, isDraft := errors.AsType[*client.DraftedError](err)
	if !isDraft {
		return errors.Join(errors.New("the rule set does not wait for a second signature"), err)
	}
	drafted.Draft.Comment = "Many complaints about printed codes this month."
	return c.PutDraft(ctx, drafted.Draft)
}

// makeManyPayments makes many payments at once, and reports the outcomes of most of them. Two rules
// match payments to many merchants, because members report only such numbers to the hub.
func (l *simulation) makeManyPayments(ctx context.Context) error {
	orders, outcomes := make([]order, trialPayments), []*apiv1.PaymentOutcome{}
	for i := range orders {
		orders[i] = l.newOrder()
		switch {
		case i%20 == 0:
			outcomes = append(outcomes, &apiv1.PaymentOutcome{TransactionId: orders[i].number, Result: "confirmed_fraud"})
		case i%20 == 4:
			orders[i].channel, orders[i].amount = "qr_static", orders[i].amount+50_000
		case i%40 == 8:
			orders[i].category = "7995" // betting
		case i%4 != 0:
			outcomes = append(outcomes, &apiv1.PaymentOutcome{TransactionId: orders[i].number, Result: "confirmed_good"})
		}
	}
	errs := []error{l.payAll(ctx, orders)}
	for _, c := range l.clients {
		_, err := c.ReportOutcomes(ctx, outcomes)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// answerHolds acts as the settlement system of the acquirer. It holds the money for each request that a
// person has allowed, and releases money that need not be held any longer.
func (l *simulation) answerHolds(ctx context.Context) error {
	c := l.clients[l.acquirer]
	return c.FollowHolds(ctx, &apiv1.ListHoldsRequest{Direction: "received", ToDo: true}, func(h *apiv1.Hold) error {
		answer := &apiv1.AnswerHoldRequest{Id: h.Id, Answer: partner.Held, Amount: h.Amount, OrderAmount: h.Amount, PaidBy: h.Partner}
		switch h.ToDo {
		case partner.ToHold:
		case partner.ToRelease:
			answer = &apiv1.AnswerHoldRequest{Id: h.Id, Answer: partner.Released, Reason: "cleared"}
		default:
			return nil
		}
		if _, err := c.AnswerHold(ctx, answer); err != nil && ctx.Err() == nil {
			l.Log.Warn("after the story", "err", err)
		}
		return nil
	})
}
