package usecase

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/fields"
)

// HoldPaidTwice warns that an escrow has moved the money of a hold's order.
const HoldPaidTwice WarningKind = "hold_paid_twice"

// HoldAct answers a partner's request for a hold, or withdraws or extends an own one.
type HoldAct struct {
	// Hold is the hold as the front end has just read it. Amounts are in its currency.
	Hold *apiv1.Hold
	// Act is Allow, Held, Refused, Released, Returned, Withdraw or Extend of package partner.
	Act    string
	Reason string // of a refusal or a release
	Note   string

	Amount, OrderAmount int64  // for Held, in minor units
	PaidBy              string // for Held
	Reference           string // for Extend
	UntilMs             int64  // for Held and Extend

	// SeenMessages is how many messages about the hold the user has seen. Unless it is zero, the node
	// refuses an answer if there are more.
	SeenMessages uint32
}

// HoldActPlan is a valid [HoldAct].
type HoldActPlan struct {
	Caveats

	request HoldAct
	node    holdActor
}

type holdActor interface {
	EscrowOrders(ctx context.Context, filter *apiv1.ListEscrowOrdersRequest) ([]*apiv1.EscrowOrder, error)
	AnswerHold(ctx context.Context, request *apiv1.AnswerHoldRequest) (*apiv1.Hold, error)
	ChangeHold(ctx context.Context, request *apiv1.ChangeHoldRequest) (*apiv1.Hold, error)
}

// Plan validates the input. Only the node knows whether the hold's state allows the act, because a
// colleague may have answered at another node.
func (r HoldAct) Plan(ctx context.Context, node holdActor) (*HoldActPlan, error) {
	if err := r.validate(); err != nil {
		return nil, err
	}
	plan := &HoldActPlan{request: r, node: node}
	// All other acts move money, or say that it has moved.
	plan.NeedsSecondPerson = r.Act != partner.Allow && r.Act != partner.Refused
	plan.Warnings = r.warnings(ctx, node, r.Hold)
	return plan, nil
}

func (r HoldAct) validate() error {
	if err := validateHoldNote(r.Note); err != nil {
		return err
	}
	switch {
	case r.Act == partner.Extend:
		return r.validateDocument()
	case !r.Hold.Received:
		return nil
	case r.Act == partner.Held:
		return r.validateAmount()
	case r.Act == partner.Refused && r.Hold.State == partner.Asked, // refusing an extension needs no reason
		r.Act == partner.Released && fields.IsHeld(r.Hold):
		return validateHoldReason(r.Act, r.Reason)
	}
	return nil
}

func (r HoldAct) validateDocument() error {
	return partner.Validate(&apiv1.PartnerMessage{
		About:     r.Hold.Id,
		To:        r.Hold.Partner,
		AtMs:      wallclock.Now().UnixMilli(),
		What:      partner.Extend,
		Reference: r.Reference,
		UntilMs:   r.UntilMs,
	})
}

func (r HoldAct) validateAmount() error {
	if r.Amount > 0 && r.Amount <= min(r.Hold.Amount, r.OrderAmount) {
		return nil
	}
	currency := r.Hold.Currency
	return problem.Errorf("amount: %s must be more than 0 and must not exceed the requested amount (%s) or the order amount (%s)",
		partner.Amount(r.Amount, currency), partner.Amount(r.Hold.Amount, currency), partner.Amount(r.OrderAmount, currency))
}

func validateHoldNote(note string) error {
	if err := fields.ValidNote(note); err != nil {
		return problem.Usage.Wrap(err)
	}
	return nil
}

var holdReasonsByAct = map[string][]string{partner.Refused: partner.Refusals, partner.Released: partner.Releases}

func validateHoldReason(act, reason string) error {
	reasons := holdReasonsByAct[act]
	if reasons == nil || slices.Contains(reasons, reason) {
		return nil
	}
	remedy := problem.Remedy("set --reason to one of %s", "choose one from the list", strings.Join(reasons, ", "))
	if reason == "" {
		return problem.Errorf("reason: required; %s", remedy)
	}
	return problem.Errorf("reason: %q is not known; %s", reason, remedy)
}

func (r HoldAct) warnings(ctx context.Context, node holdActor, hold *apiv1.Hold) Warnings {
	if r.Act == partner.Refused || r.Act == partner.Released { // the payer gets nothing
		return nil
	}
	return HoldEscrowWarnings(ctx, node, hold)
}

// Apply returns the changed hold, and the warnings that hold for it now.
func (p *HoldActPlan) Apply(ctx context.Context) (*apiv1.Hold, Warnings, error) {
	hold, err := p.send(ctx)
	if err != nil {
		return nil, nil, p.request.explain(err)
	}
	return hold, p.request.warnings(ctx, p.node, hold), nil
}

func (p *HoldActPlan) send(ctx context.Context) (*apiv1.Hold, error) {
	r := p.request
	if r.Act == partner.Withdraw || r.Act == partner.Extend {
		return p.node.ChangeHold(ctx, &apiv1.ChangeHoldRequest{Id: r.Hold.Id, Change: r.Act, Reference: r.Reference, UntilMs: r.UntilMs})
	}
	return p.node.AnswerHold(ctx, &apiv1.AnswerHoldRequest{
		Id:          r.Hold.Id,
		Answer:      r.Act,
		Reason:      r.Reason,
		Words:       r.Note,
		Amount:      r.Amount,
		OrderAmount: r.OrderAmount,
		PaidBy:      r.PaidBy,
		UntilMs:     r.UntilMs,
		Said:        r.SeenMessages,
	})
}

// explain replaces those errors of the node that name the answers of the API.
func (r HoldAct) explain(err error) error {
	reasonErr := validateHoldReason(r.Act, r.Reason)
	endsHold := r.Act == partner.Released || r.Act == partner.Returned
	isUnanswered := r.Hold.Received && r.Hold.State == partner.Asked && !r.Hold.Withdrawn
	switch field := problem.FieldOf(err); {
	case field == "reason" && reasonErr != nil: // only the node knows whether an earlier refusal can still be changed
		return reasonErr
	case field == "id" && endsHold && isUnanswered:
		return problem.Errorf("id: no money is held yet; %s",
			problem.Remedy("respond with risknet hold place or risknet hold refuse", "confirm the hold or refuse it"))
	}
	return err
}

// HoldEscrowWarnings warns if an escrow has already paid the merchant or the buyer for the order of a received
// hold. That is no error, because the money can be recovered from the merchant's balance. There are no
// warnings if the node cannot read escrows.
func HoldEscrowWarnings(ctx context.Context, node holdActor, hold *apiv1.Hold) (warnings Warnings) {
	if !hold.Received {
		return nil
	}
	orders, err := node.EscrowOrders(ctx, &apiv1.ListEscrowOrdersRequest{Order: hold.Order})
	if err != nil || len(orders) == 0 {
		return nil
	}
	switch o := orders[0]; { // Excess is the amount that may have been moved twice
	case o.PaidOut > 0 && (hold.State != partner.Returned || o.Excess > 0):
		warnings.add(HoldPaidTwice, i18n.Textf(
			"WARNING: the escrow has already paid the merchant %s for order %s; if you return that money to the payer, it is paid twice unless you recover it from the merchant",
			partner.Amount(o.PaidOut, o.Currency), o.Order))
	case o.Excess > 0:
		warnings.add(HoldPaidTwice, i18n.Textf(
			"WARNING: the escrow has also recorded a refund or return for order %s, so the payer may have received %s twice",
			o.Order, partner.Amount(o.Excess, o.Currency)))
	}
	return warnings
}

// HoldGroupAnswer allows or refuses the unanswered holds of a group.
type HoldGroupAnswer struct {
	Group        string
	Act          string // partner.Allow or partner.Refused
	Reason, Note string
	// Count and Amount are those of the unanswered holds that the user has seen. The node refuses the answer
	// if they have changed.
	Count  uint32
	Amount int64
}

// HoldGroupPlan is a valid [HoldGroupAnswer].
type HoldGroupPlan struct {
	Caveats

	request HoldGroupAnswer
	node    HoldGroupNode
}

// HoldGroupNode answers a group of holds in one call.
type HoldGroupNode interface {
	AnswerHoldGroup(ctx context.Context, in *apiv1.AnswerHoldGroupRequest) ([]*apiv1.Hold, error)
}

// Plan validates the answer.
func (r HoldGroupAnswer) Plan(_ context.Context, node HoldGroupNode) (*HoldGroupPlan, error) {
	if err := validateHoldNote(r.Note); err != nil {
		return nil, err
	}
	if err := validateHoldReason(r.Act, r.Reason); err != nil {
		return nil, err
	}
	plan := &HoldGroupPlan{request: r, node: node}
	plan.NeedsConfirmation = r.Count > 0
	return plan, nil
}

// Apply returns the holds that were answered.
func (p *HoldGroupPlan) Apply(ctx context.Context) ([]*apiv1.Hold, error) {
	r := p.request
	return p.node.AnswerHoldGroup(ctx, &apiv1.AnswerHoldGroupRequest{
		Group:  r.Group,
		Answer: r.Act,
		Reason: r.Reason,
		Words:  r.Note,
		Count:  r.Count,
		Amount: r.Amount,
	})
}
