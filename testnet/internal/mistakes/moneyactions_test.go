//go:build guides

package mistakes

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// isRefusal reports whether a node has refused a call. It fails for any other error.
func isRefusal(err error) bool {
	if slices.Contains([]codes.Code{codes.FailedPrecondition, codes.InvalidArgument, codes.NotFound}, status.Code(err)) {
		return true
	}
	mustSucceed(err)
	return false
}

// isAccepted reports whether a call has succeeded, and adds a refusal to the story.
func (g *game) isAccepted(err error) bool {
	if isRefusal(err) {
		g.tellResult("refused (%v)", err)
	}
	return err == nil
}

// startEscrow first lets each reporter list the merchant, if it has not done so.
func (g *game) startEscrow(s step) {
	m, isFound := latest(slices.DeleteFunc(s.merchants.members(), g.accounts.hasOpenEscrow), 0)
	if !isFound {
		return
	}
	for reporter := range g.reporters {
		if len(g.now.filter(isCurrent, slot{reporter, m})) == 0 {
			g.importFile(reporter, listFileOf(step{merchants: 1 << m, variant: s.variant}))
		}
	}
	if !g.now.justifiesEscrow(m) {
		return
	}
	g.tell("the acquirer starts an escrow for %s at node %d", m, s.side+1)
	started := must(g.acquirer[s.side].StartEscrow(g.ctx, m.number(), "section 9"))
	account := &escrowAccount{id: started.Id, merchant: m, justifiedAt: g.now.at}
	g.accounts.escrows = append(g.accounts.escrows, account)
	g.addOrderAt(s.side, account)
	g.addOrderAt(s.side, account)
	g.observeForeignChange()
}

func (g *game) addOrder(s step) {
	if account, isFound := latest(g.accounts.escrows, s.age); isFound {
		g.addOrderAt(s.side, account)
		g.observeForeignChange()
	}
}

func (g *game) addOrderAt(side int, account *escrowAccount) {
	count := len(g.accounts.orders) + 1
	o := &order{number: fmt.Sprint("T-", count), escrow: account, amount: int64(count)*100_00 + 1}
	g.tell("the acquirer adds the order %s for %s at node %d", o.number, account.merchant, side+1)
	request := &apiv1.AddEscrowOrdersRequest{Id: account.id, DryRun: true, Orders: []*apiv1.NewEscrowOrder{
		{Order: o.number, PaidBy: walletName, Amount: o.amount, Currency: "CNY"},
	}}
	preview := describeAdded(g.acquirer[side].AddEscrowOrders(g.ctx, request))
	request.DryRun = false
	response, err := g.acquirer[side].AddEscrowOrders(g.ctx, request)
	g.verifyOrderPreview(preview, describeAdded(response, err))
	if g.isAccepted(err) {
		g.accounts.orders = append(g.accounts.orders, o)
	}
}

func (g *game) deliver(s step) {
	o, isFound := latest(g.accounts.unsettledOrders(), s.age)
	if !isFound {
		return
	}
	if s.variant%2 == 0 {
		g.tell("the wallet confirms the delivery of %s", o.number)
		must(g.reporters[0].ConfirmDeliveries(g.ctx, acquirerName, []string{o.number}))
		o.isDelivered = true
	} else {
		g.tell("the carrier confirms the delivery of %s at node %d", o.number, s.side+1)
		request := &apiv1.ChangeEscrowOrdersRequest{Orders: []string{o.number}, Change: escrow.Delivered, Reference: "SF1"}
		_, err := g.acquirer[s.side].ChangeEscrowOrders(g.ctx, request)
		o.isDelivered = g.isAccepted(err) || o.isDelivered
	}
	g.observeForeignChange()
}

// payOut plays the settlement system. It does what one node says, but pays no order twice.
func (g *game) payOut(s step) {
	if len(g.accounts.orders) == 0 {
		return
	}
	due := must(g.acquirer[s.side].EscrowOrders(g.ctx, &apiv1.ListEscrowOrdersRequest{ToDo: true}))
	for _, shown := range due {
		g.tell("the acquirer pays out %s at node %d", shown.Order, s.side+1)
		request := &apiv1.ChangeEscrowOrdersRequest{Orders: []string{shown.Order}, Change: escrow.PaidOut, Amount: shown.Open}
		must(g.acquirer[s.side].ChangeEscrowOrders(g.ctx, request))
		o := g.accounts.findOrder(shown.Order)
		o.paidOut = shown.Open
		o.wasChangedInCut = o.wasChangedInCut || g.isCut
	}
	if len(due) > 0 {
		g.observeForeignChange()
	}
}

// hold lets the wallet ask for the money of an order, and the acquirer hold it.
func (g *game) hold(s step) {
	o, isFound := latest(g.accounts.unsettledOrders(), s.age)
	if !isFound || o.hold != "" {
		return
	}
	g.tell("the wallet asks for a hold on %s, and the acquirer holds it at node %d", o.number, s.side+1)
	request := &apiv1.AskHoldRequest{Partner: acquirerName, Order: o.number, Amount: o.amount, Currency: "CNY", Code: 9}
	request.Words = "the shop has closed"
	o.hold = must(g.reporters[0].AskHold(g.ctx, request)).Id
	eventually("a hold reaches the acquirer", 2*time.Minute, func() error {
		if g.holdState(s.side, o) == "" {
			return errors.New("the node does not have it")
		}
		return nil
	})
	must(g.acquirer[s.side].AnswerHold(g.ctx, &apiv1.AnswerHoldRequest{Id: o.hold, Answer: partner.Allow}))
	must(g.acquirer[s.side].AnswerHold(g.ctx, &apiv1.AnswerHoldRequest{
		Id: o.hold, Answer: partner.Held, Amount: o.amount, PaidBy: walletName, OrderAmount: o.amount,
	}))
	o.wasChangedInCut = o.wasChangedInCut || g.isCut
	g.accounts.held = append(g.accounts.held, o)
	g.observeForeignChange()
}

func (g *game) holdState(side int, o *order) (state string) {
	mustSucceed(g.acquirer[side].Holds(g.ctx, &apiv1.ListHoldsRequest{}, func(h *apiv1.Hold) error {
		if h.Id == o.hold {
			state = h.State
		}
		return nil
	}))
	return state
}

// endHold returns or releases held money. During a cut, a colleague may do the opposite at the other node.
func (g *game) endHold(s step) {
	held := slices.DeleteFunc(slices.Clone(g.accounts.held), func(o *order) bool {
		return g.holdState(s.side, o) != partner.Held
	})
	o, isFound := latest(held, s.age)
	if !isFound {
		return
	}
	isReturn := s.variant%2 == 1
	g.endHoldAt(s.side, o, isReturn)
	if other := 1 - s.side; g.isCut && s.variant >= 8 && g.holdState(other, o) == partner.Held {
		g.endHoldAt(other, o, !isReturn)
	}
	g.observeForeignChange()
}

func (g *game) endHoldAt(side int, o *order, isReturn bool) {
	answer := &apiv1.AnswerHoldRequest{Id: o.hold, Answer: partner.Released, Reason: "cleared"}
	if isReturn {
		answer.Answer, answer.Reason = partner.Returned, ""
		o.returned = o.amount
	}
	g.tell("the acquirer records the hold on %s as %s at node %d", o.number, answer.Answer, side+1)
	must(g.acquirer[side].AnswerHold(g.ctx, answer))
	o.wasChangedInCut = o.wasChangedInCut || g.isCut
}
