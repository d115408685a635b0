package registry

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// sidesMessage returns the accusers and witnesses of a subject, given all its listings.
func sidesMessage(now int64, listings []*risk.ListingDetail) *apiv1.Sides {
	message := &apiv1.Sides{}
	for _, accuser := range blame.SidesOf(now, listings).Accusers {
		message.Accusers = append(message.Accusers, accuser.String())
	}
	risk.VisitWitnesses(now, listings, func(w risk.Witness) {
		message.Witnesses = append(message.Witnesses, &apiv1.PayeeWitness{Reporter: w.Reporter.String(), UntilMs: w.Until})
	})
	return message
}

// addSides adds the sides to a subject's messages, if it has witnesses.
func addSides(messages []*apiv1.Listing, now int64, listings []*risk.ListingDetail) {
	if sides := sidesMessage(now, listings); len(sides.Witnesses) > 0 {
		for _, message := range messages {
			message.Sides = sides
		}
	}
}
