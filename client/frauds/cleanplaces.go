package frauds

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
)

// reportedPlace is a terminal or shop that is listed because stolen cards were used there.
type reportedPlace struct {
	subject  *apiv1.Subject
	payments []*stored.Payment
}

// cleanPlaceDays is how far back [CleanPlaces] reads decisions. Under the built-in policy,
// the listing of a terminal or shop expires in less than half that time.
const cleanPlaceDays = 60

// disputeSampleDays is how far back estimateDisputeDelay reads confirmed frauds.
const disputeSampleDays = 180

// CleanPlaces finds terminals and shops that were listed for stolen-card fraud, but where our
// customers' payments are now free of fraud; see [blame.IsClean]. It returns the other
// institutions' listings of those places. Once enough institutions report [risk.FoundClean] for a
// listing, the listing stops blocking payments until the next fraud.
func CleanPlaces(ctx context.Context, c *client.Client, reporter risk.ID, now time.Time) ([]risk.ListingID, error) {
	undisputedAfter, err := estimateDisputeDelay(ctx, c, now)
	if err != nil {
		return nil, err
	}
	places, err := reportedPlaces(ctx, c, now)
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
			return l.Code != uint32(blame.PlaceCode) || !client.InForce(l, now)
		})
		lastFraudMs := int64(0)
		for _, l := range listings {
			lastFraudMs = max(lastFraudMs, cmp.Or(max(l.OccurredFromMs, l.OccurredToMs), l.SourceDateMs, l.ReportedAtMs))
		}
		if !blame.IsClean(stoppedPayments(place.payments, now, undisputedAfter), lastFraudMs) {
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
func estimateDisputeDelay(ctx context.Context, c *client.Client, now time.Time) (time.Duration, error) {
	search := payers.Search{Node: c}
	checks, err := search.FraudChecks(ctx, &apiv1.ListDecisionsRequest{
		FromMs: now.AddDate(0, 0, -disputeSampleDays).UnixMilli(),
		ToMs:   now.UnixMilli(),
	})
	if err != nil {
		return 0, err
	}
	var delays []time.Duration
	for _, p := range payers.ConfirmedFrauds(stored.GroupAll(checks)) {
		delays = append(delays, time.Duration(max(0, p.Finding().AtMs-p.First().PaidAtMs()))*time.Millisecond)
	}
	delay, _ := blame.DiscoveryDelay(delays)
	return delay, nil
}

// reportedPlaces returns the places whose listings stopped payments, most recent first. It scans
// only decisions with the advice step_up or stricter, which are rare.
func reportedPlaces(ctx context.Context, c *client.Client, now time.Time) (places []*reportedPlace, err error) {
	request := &apiv1.ListDecisionsRequest{
		Advice: risk.StepUp.String(),
		FromMs: now.AddDate(0, 0, -cleanPlaceDays).UnixMilli(),
		ToMs:   now.UnixMilli(),
	}
	var stops []*apiv1.Decision
	_, err = c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			if placeToBlame(d) != nil {
				stops = append(stops, d)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	search := payers.Search{Node: c}
	payments, err := search.PaymentsOf(ctx, stops)
	if err != nil {
		return nil, err
	}
	placesByKey := map[string]*reportedPlace{}
	for _, p := range slices.Backward(payments) {
		subject := placeToBlame(checksFromListing(p)[0])
		key := subject.Kind + string(subject.Tokens[0].Token)
		if placesByKey[key] == nil {
			placesByKey[key] = &reportedPlace{subject: subject}
			places = append(places, placesByKey[key])
		}
		placesByKey[key].payments = append(placesByKey[key].payments, p)
	}
	return places, nil
}

// checksFromListing returns the checks of p, starting with the first that found a listed place. One must exist.
func checksFromListing(p *stored.Payment) []*apiv1.Decision {
	checks := stored.Decisions(p.Checks, p.Others)
	return checks[slices.IndexFunc(checks, func(d *apiv1.Decision) bool { return placeToBlame(d) != nil }):]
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

// stoppedPayments converts the payments at a listed place for [blame.IsClean].
func stoppedPayments(payments []*stored.Payment, now time.Time, undisputedAfter time.Duration) (stopped []blame.StoppedPayment) {
	sales := make([]payers.Sale, len(payments))
	for i, p := range payments {
		sales[i] = payers.Sale{Parties: p.Parties, IsFraud: p.IsFraud()}
	}
	for i, payer := range payers.Identify(sales) {
		p := payments[i]
		stopped = append(stopped, blame.StoppedPayment{
			At:             p.First().PaidAtMs(),
			Payer:          strconv.Itoa(payer),
			HasUsualAmount: hasUsualAmount(p),
			Outcome:        outcomeOfStop(p, now, undisputedAfter),
		})
	}
	return stopped
}

// hasUsualAmount uses the first check that read the payer's habit, because later ones may include the payment.
func hasUsualAmount(p *stored.Payment) bool {
	for _, d := range stored.Decisions(p.Checks, p.Others) {
		for _, f := range d.Facts {
			if f.About == risk.RolePayer.String() && f.HabitPayments > 0 {
				return p.Payer().Kind != 0 && blame.IsUsualAmount(f.HabitPayments, f.HabitMean, p.Amount)
			}
		}
	}
	return false
}

// outcomeOfStop judges a stopped payment. Without a finding, it is good if the payer passed an identity
// check, or if it was approved and has gone undisputed for undisputedAfter. Zero means that no wait is enough.
func outcomeOfStop(p *stored.Payment, now time.Time, undisputedAfter time.Duration) blame.Outcome {
	age := now.Sub(time.UnixMilli(p.First().PaidAtMs()))
	isUndisputed := undisputedAfter > 0 && age >= undisputedAfter && p.Authorization() == paymentoutcome.Approved
	switch {
	case p.IsFraud():
		return blame.OutcomeFraud
	case p.HasLostOutcomes():
		return blame.OutcomeUnknown
	case p.Finding().Result == paymentoutcome.ConfirmedGood, isUndisputed, slices.ContainsFunc(checksFromListing(p), usedIdentityCheck):
		return blame.OutcomeGood
	}
	return blame.OutcomeUnknown
}

func usedIdentityCheck(d *apiv1.Decision) bool {
	return slices.ContainsFunc(d.Answer.GetReasons(), func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonIdentity })
}
