package main

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
)

func awaitsAnswer(h *apiv1.Hold) bool { return h.State == partner.Asked || fields.WantsLaterEnd(h) }

// holdPredicates maps each command to filters that select the holds it can change. A user may
// specify a hold by its order number, but an order can have several open holds. Each filter in turn
// narrows down those holds. A filter that matches none of them is skipped.
var holdPredicates = map[string][]func(*apiv1.Hold) bool{
	partner.Withdraw: {func(h *apiv1.Hold) bool { return !h.Withdrawn }},
	partner.Extend:   {fields.IsHeld, func(h *apiv1.Hold) bool { return !h.Withdrawn }},
	"allow":          {awaitsAnswer, func(h *apiv1.Hold) bool { return h.AllowedBy == "" }},
	"refuse":         {awaitsAnswer},
	"place":          {func(h *apiv1.Hold) bool { return h.ToDo != "" || h.Longer == partner.Asked }}, // Longer is the state of an extension request
	"release":        {fields.IsHeld, func(h *apiv1.Hold) bool { return h.ToDo == partner.ToRelease }},
	"return":         {fields.IsHeld},
	"notice":         {fields.IsHeld},
}

// filterHolds applies the command's holdPredicates.
func filterHolds(holds []*apiv1.Hold, command string) []*apiv1.Hold {
	for _, matches := range holdPredicates[command] {
		if remaining := slices.DeleteFunc(slices.Clone(holds), func(h *apiv1.Hold) bool { return !matches(h) }); len(remaining) > 0 {
			holds = remaining
		}
	}
	return holds
}

// findHoldID resolves text, a hold id or an order number, to a hold id. If the order has several
// open holds, the command must apply to exactly one of them. If all its holds have ended,
// findHoldID returns the newest.
func findHoldID(ctx context.Context, c *client.Client, text, command string) (string, error) {
	if shared.IsPartnerMessageID(text) { // an order number can look like a hold id
		exists := false
		if err := c.Holds(ctx, &apiv1.ListHoldsRequest{Id: text}, func(*apiv1.Hold) error { exists = true; return nil }); err != nil || exists {
			return text, err
		}
	}
	if number, err := client.OrderNumber(text); err == nil {
		text = number
	}
	// Only sent requests can be withdrawn or extended. The other commands act on received requests.
	directionName := direction(command != partner.Withdraw && command != partner.Extend)
	var holds []*apiv1.Hold
	if err := c.Holds(ctx, &apiv1.ListHoldsRequest{Order: text, Direction: directionName}, func(h *apiv1.Hold) error {
		if command == "return" && len(holds) > 0 && h.Held == 0 { // nothing was held, so nothing to return
			return nil
		}
		if len(holds) > 0 && (holds[0].EndedAtMs != 0 || command == "return" && holds[0].Held == 0) { // prefer a newer hold to an ended one
			holds = nil
		}
		if len(holds) == 0 || h.EndedAtMs == 0 {
			holds = append(holds, h)
		}
		return nil
	}); err != nil {
		return "", err
	}
	holds = filterHolds(holds, command)
	switch {
	case len(holds) == 0 && directionName == direction(true):
		return "", problem.Errorf("id: %q is not the id or order number of any hold that you have received; see risknet hold list", text)
	case len(holds) == 0:
		return "", problem.Errorf("id: %q is not the id or order number of any hold that you have sent; see risknet hold list", text)
	case len(holds) > 1:
		return "", problem.Errorf("id: there are %d open holds for order %q; run \"risknet hold list %s\" and specify one hold by its id, such as %s (partner %s)", len(holds), text, text, holds[0].Id, holds[0].Partner)
	}
	return holds[0].Id, nil
}
