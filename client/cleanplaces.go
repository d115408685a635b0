package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/payment/payers"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// reportedPlace is a terminal or shop that is listed because stolen cards were used there.
type reportedPlace struct {
	subject  *apiv1.Subject
	payments []blame.StoppedPayment
}

// cleanPlaceDays is how far back [Client.CleanPlaces] reads decisions. Under the built-in policy,
// the listing of a terminal or shop expires in less than half that time.
const cleanPlaceDays = 60

// disputeSampleDays is how far back estimateDisputeDelay reads confirmed frauds.
const disputeSampleDays = 180

// CleanPlaces finds terminals and shops that were listed for stolen-card fraud, but where our
// customers' payments are now free of fraud; see [blame.IsClean]. It returns the other
// institutions' listings of those places. Once enough institutions report [risk.FoundClean] for a
// listing, the listing stops blocking payments until the next fraud.
func (c *Client) CleanPlaces(ctx context.Context, reporter risk.ID, now time.Time) ([]risk.ListingID, error) {
	undisputedAfter, err := c.estimateDisputeDelay(ctx, now)
	if err != nil {
		return nil, err
	}
	places, err := c.reportedPlaces(ctx, now, undisputedAfter)
	if err != nil {
		return nil, err
	}
	var cleanListings []risk.ListingID
	for _, place := range places {
		listings, err := c.ListingsOf(ctx, place.subject.Kind, place.subject.Tokens)
		if err != nil {
			return nil, err
		}
		listings = slices.DeleteFunc(listings, func(l *apiv1.Listing) bool {
			return l.Code != uint32(blame.PlaceCode) || !InForce(l, now)
		})
		lastFraudMs := int64(0)
		for _, l := range listings {
			lastFraudMs = max(lastFraudMs, cmp.Or(max(l.OccurredFromMs, l.OccurredToMs), l.SourceDateMs, l.ReportedAtMs))
		}
		if !blame.IsClean(place.payments, lastFraudMs) {
			continue
		}
		for _, l := range listings {
			if l.Reporter == reporter.String() {
				continue
			}
			id, err := risk.ParseItemID(l.Id)
			if err != nil {
				return nil, err
			}
			cleanListings = append(cleanListings, id)
		}
	}
	return cleanListings, nil
}

// estimateDisputeDelay estimates how long disputes take to arrive. An older payment counts as
// undisputed. The result is zero if too few frauds are known.
func (c *Client) estimateDisputeDelay(ctx context.Context, now time.Time) (time.Duration, error) {
	var delays []time.Duration
	request := &apiv1.ListDecisionsRequest{
		Outcome: "confirmed_fraud",
		FromMs:  now.AddDate(0, 0, -disputeSampleDays).UnixMilli(),
		ToMs:    now.UnixMilli(),
	}
	_, err := c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			delays = append(delays, time.Duration(max(0, d.LastFinding().GetAtMs()-payers.PaidAt(d)))*time.Millisecond)
		}
		return nil
	})
	delay, _ := blame.DiscoveryDelay(delays)
	return delay, err
}

// reportedPlaces returns the places whose listings stopped payments, most recent first. It reads
// only decisions with the advice step_up or stricter, which are rare.
func (c *Client) reportedPlaces(
	ctx context.Context, now time.Time, undisputedAfter time.Duration,
) (places []*reportedPlace, err error) {
	placesByKey := map[string]*reportedPlace{}
	request := &apiv1.ListDecisionsRequest{
		Advice: risk.StepUp.String(),
		FromMs: now.AddDate(0, 0, -cleanPlaceDays).UnixMilli(),
		ToMs:   now.UnixMilli(),
	}
	_, err = c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) (err error) {
		for _, d := range page.Decisions {
			subject := placeToBlame(d)
			if subject == nil {
				continue
			}
			key := subject.Kind + string(subject.Tokens[0].Token)
			if placesByKey[key] == nil {
				placesByKey[key] = &reportedPlace{subject: subject}
				places = append(places, placesByKey[key])
			}
			p := stoppedPayment(d, now, undisputedAfter)
			if p.Outcome == blame.OutcomeUnknown && p.HasUsualAmount { // the amount is usual for the payer
				if p.Outcome, err = c.outcomeFromIdentityCheck(ctx, d); err != nil {
					return err
				}
			}
			placesByKey[key].payments = append(placesByKey[key].payments, p)
		}
		return nil
	})
	return places, err
}

// outcomeFromIdentityCheck infers the outcome of a stopped payment. It returns OutcomeGood if the payer
// passed an identity check within a day.
func (c *Client) outcomeFromIdentityCheck(
	ctx context.Context, decision *apiv1.Decision,
) (outcome blame.Outcome, err error) {
	request := &apiv1.ListDecisionsRequest{TransactionId: decision.Payment.GetTransactionId(), Rule: risk.ReasonIdentity,
		FromMs: decision.AtMs, ToMs: decision.AtMs + (24 * time.Hour).Milliseconds()}
	if token.IsMissingNumber(request.TransactionId) || request.TransactionId == "" {
		return blame.OutcomeUnknown, nil
	}
	_, err = c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		if slices.ContainsFunc(page.Decisions, func(d *apiv1.Decision) bool { return samePayer(payers.Of(decision), d) }) {
			outcome = blame.OutcomeGood
		}
		return nil
	})
	return outcome, err
}

// placeToBlame returns the decision's subject that is listed for stolen-card fraud, or nil.
func placeToBlame(d *apiv1.Decision) *apiv1.Subject {
	for _, r := range d.Answer.GetReasons() {
		if r.Listing != "" &&
			r.Code == uint32(blame.PlaceCode) &&
			r.Subject >= 0 &&
			int(r.Subject) < len(d.Subjects) &&
			len(d.Subjects[r.Subject].Tokens) > 0 {
			return d.Subjects[r.Subject]
		}
	}
	return nil
}

// stoppedPayment converts a decision to a [blame.StoppedPayment]. An approved payment counts as
// good once it has gone undisputed for undisputedAfter. If undisputedAfter is zero, a payment
// counts as good only if it was confirmed as good.
func stoppedPayment(d *apiv1.Decision, now time.Time, undisputedAfter time.Duration) blame.StoppedPayment {
	p := blame.StoppedPayment{At: payers.PaidAt(d)}
	if payer := payers.Of(d); payer != nil {
		p.Payer = payer.Kind + string(payer.Tokens[0].Token)
	}
	for _, f := range d.Facts {
		if f.About == risk.RolePayer.String() {
			p.HasUsualAmount = p.Payer != "" && blame.IsUsualAmount(f.HabitPayments, f.HabitMean, d.Payment.GetAmount())
		}
	}
	switch finding := d.LastFinding().GetResult(); {
	case finding == "confirmed_good":
		p.Outcome = blame.OutcomeGood
	case finding != "":
		p.Outcome = blame.OutcomeFraud
	case undisputedAfter > 0 &&
		d.Authorization().GetResult() == "approved" &&
		!now.Before(time.UnixMilli(p.At).Add(undisputedAfter)):
		p.Outcome = blame.OutcomeGood
	}
	return p
}
