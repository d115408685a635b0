package usecase

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// EscrowDecision says who gets the money that an escrow still withholds, postpones that, or ends the escrow.
type EscrowDecision struct {
	EscrowID string
	Decision string   // Pay, Return, Postpone or End of package escrow
	Orders   []string // for Pay and Return; none means all that are withheld
	Reason   string
	UntilMs  int64 // for Postpone
	// Seen is what a person saw before agreeing. Payouts and returns cannot be undone, so Plan refuses
	// them if the escrow withholds something else by now. It is nil for scripts.
	Seen *EscrowWithheld
}

// EscrowWithheld is the money that a decision about all orders moves.
type EscrowWithheld struct {
	Orders int
	// Amounts is a text such as "580.50 CNY + 3.00 USD". Proposals store it. In [EscrowDecision.Seen], it
	// may be empty.
	Amounts string
}

// EscrowDecisionPlan is a valid [EscrowDecision].
type EscrowDecisionPlan struct {
	Caveats
	Escrow   *apiv1.Escrow
	Withheld EscrowWithheld

	request EscrowDecision
	node    escrowDecider
}

type escrowDecider interface {
	Escrows(ctx context.Context, id string) ([]*apiv1.Escrow, error)
	ChangeEscrow(ctx context.Context, request *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error)
}

// Plan validates the decision. Only the node knows whether it is too early for it.
func (r EscrowDecision) Plan(ctx context.Context, node escrowDecider) (*EscrowDecisionPlan, error) {
	escrows, err := node.Escrows(ctx, r.EscrowID)
	if err != nil {
		return nil, err
	}
	if len(escrows) == 0 || r.EscrowID == "" {
		return nil, problem.Errorf("id: there is no such escrow; %s", problem.Remedy("see risknet escrow list", "choose one under Escrows"))
	}
	record := escrows[0]
	plan := &EscrowDecisionPlan{Escrow: record, Withheld: escrowWithheld(record), request: r, node: node}
	if err := r.validate(record); err != nil {
		return nil, err
	}
	if r.Decision != escrow.Postpone && r.Seen != nil && !r.Seen.matches(plan.Withheld) {
		return nil, problem.Errorf("orders: the orders in escrow have just changed; review them again before you decide")
	}
	plan.NeedsSecondPerson = true
	switch r.Decision {
	case escrow.End:
		plan.NeedsConfirmation = record.State != escrow.Ended
	case escrow.Pay, escrow.Return:
		plan.NeedsConfirmation = len(r.Orders) == 0 && record.KeptOrders > 0
	}
	return plan, nil
}

func (r EscrowDecision) validate(record *apiv1.Escrow) error {
	switch {
	case !slices.Contains([]string{escrow.Pay, escrow.Return, escrow.Postpone, escrow.End}, r.Decision):
		return problem.Errorf("decision: a decision is required; select one")
	case strings.TrimSpace(r.Reason) == "":
		return problem.Errorf("words: a reason for the decision is required")
	case r.Decision != escrow.Postpone && r.UntilMs != 0:
		return problem.Errorf("until: only orders that are kept in escrow get a new date; omit the date")
	}
	if r.Decision == escrow.Postpone && r.UntilMs != record.DecideByMs { // a repetition changes nothing, however late
		if err := escrow.ValidateUntil(r.UntilMs, wallclock.Now().UnixMilli()); err != nil {
			return err
		}
	}
	return escrow.ValidateText("words", r.Reason)
}

func escrowWithheld(record *apiv1.Escrow) EscrowWithheld {
	var amounts []string
	for _, sum := range record.Sums {
		amounts = append(amounts, partner.Amount(sum.Open-sum.ToDo, sum.Currency))
	}
	return EscrowWithheld{Orders: int(record.KeptOrders), Amounts: strings.Join(amounts, " + ")}
}

func (w EscrowWithheld) matches(now EscrowWithheld) bool {
	return w.Orders == now.Orders && (w.Amounts == "" || w.Amounts == now.Amounts)
}

// Apply records the decision, and returns the changed escrow.
func (p *EscrowDecisionPlan) Apply(ctx context.Context) (*apiv1.Escrow, error) {
	r := p.request
	return p.node.ChangeEscrow(ctx, &apiv1.ChangeEscrowRequest{
		Id:      r.EscrowID,
		Change:  r.Decision,
		Orders:  r.Orders,
		Words:   r.Reason,
		UntilMs: r.UntilMs,
	})
}
