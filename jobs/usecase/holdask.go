package usecase

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

// Warnings about a request for a hold.
const (
	HoldPartnerLeft         WarningKind = "hold_partner_left"
	HoldMerchantNotRecorded WarningKind = "hold_merchant_not_recorded"
	HoldMerchantDiffers     WarningKind = "hold_merchant_differs"
	HoldMerchantUnchecked   WarningKind = "hold_merchant_unchecked"
)

// HoldRequest asks a partner to withhold the money of one order.
type HoldRequest struct {
	Order *apiv1.AskHoldRequest
}

// HoldRequestPlan is a valid [HoldRequest].
type HoldRequestPlan struct {
	Caveats
	// Order is what will be sent: its texts are masked, and it has either hours or a document's end date.
	Order *apiv1.AskHoldRequest

	node holdAsker
}

type holdAsker interface {
	holdMerchantHasher
	Partners(ctx context.Context) ([]*apiv1.Partner, error)
	AskHolds(ctx context.Context, requests []*apiv1.AskHoldRequest) ([]*apiv1.Hold, error)
}

type holdMerchantHasher interface {
	DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error)
}

// Plan validates the request.
func (r HoldRequest) Plan(ctx context.Context, node holdAsker) (*HoldRequestPlan, error) {
	order := proto.CloneOf(r.Order)
	order.Words, order.Reference = client.MaskRequestText(order)
	if err := fields.ValidHoldRequest(order); err != nil {
		return nil, err
	}
	if err := SetHoldHours(order); err != nil {
		return nil, err
	}
	partners, err := node.Partners(ctx)
	if err != nil {
		return nil, err
	}
	plan := &HoldRequestPlan{Order: order, node: node}
	plan.Warnings = HoldPartnerWarnings(partners, order.Partner)
	return plan, nil
}

// Apply sends the request. If the order has an open request already, it returns that one, and warns
// if it names another merchant.
func (p *HoldRequestPlan) Apply(ctx context.Context) (*apiv1.Hold, Warnings, error) {
	hold, err := p.send(ctx)
	if err != nil {
		return nil, nil, err
	}
	return hold, HoldMerchantWarnings(ctx, p.node, HoldWithMerchant{Hold: hold, Merchant: p.Order.Merchant}), nil
}

func (p *HoldRequestPlan) send(ctx context.Context) (*apiv1.Hold, error) {
	holds, err := p.node.AskHolds(ctx, []*apiv1.AskHoldRequest{p.Order})
	if err != nil {
		return nil, err
	}
	return holds[0], nil
}

// SetHoldHours fills in the default duration, or clears it if a police or court document sets the end.
// It refuses any other number of hours beside such a document.
func SetHoldHours(order *apiv1.AskHoldRequest) error {
	order.Hours = cmp.Or(order.Hours, partner.MaxHoldHours)
	if order.Reference == "" {
		return nil
	}
	if order.Hours != partner.MaxHoldHours {
		return problem.Usage.Errorf("hours: %s", problem.Remedy(
			"cannot be used with --reference, because the money is then held until the --until date; omit --hours",
			"cannot be used with a reference, because the money is then held until the document's end date; leave the hours empty"))
	}
	order.Hours = 0
	return nil
}

// HoldPartnerWarnings warns if the named partner is suspended or has left the network.
func HoldPartnerWarnings(partners []*apiv1.Partner, name string) (warnings Warnings) {
	for _, p := range partners {
		if p.Institution == name && p.Departure != "" {
			warnings.add(HoldPartnerLeft, i18n.Textf("warning: %s", explain.DepartureWarning(name, p.Departure)))
		}
	}
	return warnings
}

// HoldWithMerchant is a hold, and the merchant that the user has named for its order.
type HoldWithMerchant struct {
	Hold     *apiv1.Hold
	Merchant string // may be empty
	IsNew    bool   // the hold is known to come from this request, so the merchants need no comparison
}

// HoldMerchantWarnings warns of holds that lack the named merchant, or have another one. The merchant of a
// request cannot be changed, and a successful complaint by a wrong merchant would withdraw the hold.
func HoldMerchantWarnings(ctx context.Context, node holdMerchantHasher, holds ...HoldWithMerchant) (warnings Warnings) {
	var toCompare []HoldWithMerchant
	unrecorded := 0
	for _, h := range holds {
		switch {
		case h.Merchant == "":
		case len(h.Hold.MerchantTokens) == 0:
			unrecorded++
		case !h.IsNew && h.Hold.EndedAtMs == 0:
			toCompare = append(toCompare, h)
		}
	}
	if unrecorded > 0 {
		warnings.add(HoldMerchantNotRecorded, i18n.Textf(
			"the merchant is not recorded for %s, because the original request specified no merchant",
			i18n.Count(unrecorded, "hold")))
	}
	orders, err := holdOrdersOfOtherMerchants(ctx, node, toCompare)
	if err != nil {
		warnings.add(HoldMerchantUnchecked, i18n.Textf("cannot tell whether your earlier requests specified the same merchant: %v", err))
	}
	if len(orders) > 0 {
		warnings.addWithRemedy(HoldMerchantDiffers,
			i18n.Textf("the merchant was not updated for %s (for example, order %s); your earlier request specified a different merchant",
				i18n.Count(len(orders), "hold"), orders[0]),
			problem.Remedy("to correct the merchant, withdraw the request (risknet hold withdraw) and ask again",
				"to correct the merchant, withdraw the request and ask again"))
	}
	return warnings
}

func holdOrdersOfOtherMerchants(ctx context.Context, node holdMerchantHasher, holds []HoldWithMerchant) (orders []string, err error) {
	tokens := map[string][]*apiv1.AskedToken{}
	for _, h := range holds {
		if tokens[h.Merchant] == nil {
			subject, err := node.DecisionSubject(ctx, risk.KindMerchant.String(), h.Merchant)
			if err != nil {
				return nil, err
			}
			tokens[h.Merchant] = subject.Tokens
		}
		// Tokens are keyed hashes. They are comparable only if they share a key (epoch).
		recorded, named := h.Hold.MerchantTokens, tokens[h.Merchant]
		if partner.HaveCommonEpoch(recorded, named) && !partner.SameMerchant(recorded, named) {
			orders = append(orders, h.Hold.Order)
		}
	}
	return orders, nil
}
