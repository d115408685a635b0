package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// reportedPlace is a terminal or a shop that is reported as a place where stolen cards are used.
type reportedPlace struct {
	subject  *apiv1.Subject
	payments []blame.StoppedPayment
}

// cleanPlaceDays is the number of days for which [Client.CleanPlaces] reads earlier answers. In the built-in policy,
// a listing of a place ends in less than half of this time.
const cleanPlaceDays = 60

// fraudDays is the number of days for which it reads frauds, to find out how late the institution learns of them.
const fraudDays = 180

// CleanPlaces finds places where payments of the institution's customers end well again; see [blame.IsClean]. It
// returns the listings of other institutions that say that stolen cards are used there. If enough institutions report
// the finding [risk.FoundClean] about these listings, they stop no payments until the next fraud.
func (c *Client) CleanPlaces(ctx context.Context, reporter risk.ID, now time.Time) ([]risk.ListingID, error) {
	undisputedAfter, err := c.disputeTime(ctx, now)
	if err != nil {
		return nil, err
	}
	places, err := c.reportedPlaces(ctx, now, undisputedAfter)
	if err != nil {
		return nil, err
	}
	var clean []risk.ListingID
	for _, p := range places {
		listings, err := c.ListingsOf(ctx, p.subject.Kind, p.subject.Tokens)
		if err != nil {
			return nil, err
		}
		listings = slices.DeleteFunc(listings, func(l *apiv1.Listing) bool { return l.Code != uint32(blame.PlaceCode) || !InForce(l, now) })
		newest := int64(0)
		for _, l := range listings {
			newest = max(newest, cmp.Or(max(l.OccurredFromMs, l.OccurredToMs), l.SourceDateMs, l.ReportedAtMs))
		}
		if !blame.IsClean(p.payments, newest) {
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
			clean = append(clean, id)
		}
	}
	return clean, nil
}

// disputeTime returns the time after which a payment counts as undisputed. It is zero if too few frauds are known.
func (c *Client) disputeTime(ctx context.Context, now time.Time) (time.Duration, error) {
	var delays []time.Duration
	in := &apiv1.ListDecisionsRequest{Outcome: "confirmed_fraud", FromMs: now.AddDate(0, 0, -fraudDays).UnixMilli(), ToMs: now.UnixMilli()}
	_, err := c.Decisions(ctx, in, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			delays = append(delays, time.Duration(max(0, d.Found().GetAtMs()-paidAt(d)))*time.Millisecond)
		}
		return nil
	})
	within, _ := blame.DisputeTime(delays)
	return within, err
}

// reportedPlaces returns the places whose listings have stopped payments, in the order of the newest payment. Such
// payments got an advice above observe, so the many other answers are not read.
func (c *Client) reportedPlaces(ctx context.Context, now time.Time, undisputedAfter time.Duration) (places []*reportedPlace, err error) {
	known := map[string]*reportedPlace{}
	in := &apiv1.ListDecisionsRequest{Advice: risk.StepUp.String(), FromMs: now.AddDate(0, 0, -cleanPlaceDays).UnixMilli(), ToMs: now.UnixMilli()}
	_, err = c.Decisions(ctx, in, func(page *apiv1.ListDecisionsResponse) (err error) {
		for _, d := range page.Decisions {
			s := placeToBlame(d)
			if s == nil {
				continue
			}
			key := s.Kind + string(s.Tokens[0].Token)
			if known[key] == nil {
				known[key] = &reportedPlace{subject: s}
				places = append(places, known[key])
			}
			p := stoppedPayment(d, now, undisputedAfter)
			if p.End == blame.EndUnknown && p.Usual {
				if p.End, err = c.endByIdentityCheck(ctx, d); err != nil {
					return err
				}
			}
			known[key].payments = append(known[key].payments, p)
		}
		return nil
	})
	return places, err
}

// endByIdentityCheck returns EndedWell if a later answer about a stopped payment says that its payer was identified.
func (c *Client) endByIdentityCheck(ctx context.Context, stopped *apiv1.Decision) (end blame.End, err error) {
	in := &apiv1.ListDecisionsRequest{TransactionId: stopped.Payment.GetTransactionId(), Rule: risk.ReasonIdentity,
		FromMs: stopped.AtMs, ToMs: stopped.AtMs + (24 * time.Hour).Milliseconds()}
	if token.IsMissingNumber(in.TransactionId) || in.TransactionId == "" {
		return blame.EndUnknown, nil
	}
	_, err = c.Decisions(ctx, in, func(page *apiv1.ListDecisionsResponse) error {
		if slices.ContainsFunc(page.Decisions, func(d *apiv1.Decision) bool { return samePayer(payerOf(stopped), d) }) {
			end = blame.EndedWell
		}
		return nil
	})
	return end, err
}

// placeToBlame returns the subject of a payment that is listed as a place where stolen cards are used, or nil.
func placeToBlame(d *apiv1.Decision) *apiv1.Subject {
	for _, r := range d.Answer.GetReasons() {
		if r.Listing != "" && r.Code == uint32(blame.PlaceCode) && r.Subject >= 0 && int(r.Subject) < len(d.Subjects) && len(d.Subjects[r.Subject].Tokens) > 0 {
			return d.Subjects[r.Subject]
		}
	}
	return nil
}

// stoppedPayment converts an earlier answer. An approved payment counts as ended well if nobody has disputed it for
// the time undisputedAfter. If this time is zero, only payments that were confirmed as good count as ended well.
func stoppedPayment(d *apiv1.Decision, now time.Time, undisputedAfter time.Duration) blame.StoppedPayment {
	p := blame.StoppedPayment{At: paidAt(d)}
	if payer := payerOf(d); payer != nil {
		p.Payer = payer.Kind + string(payer.Tokens[0].Token)
	}
	for _, f := range d.Facts {
		if f.About == risk.RolePayer.String() {
			p.Usual = p.Payer != "" && blame.IsUsualAmount(f.HabitPayments, f.HabitMean, d.Payment.GetAmount())
		}
	}
	switch found := d.Found().GetResult(); {
	case found == "confirmed_good":
		p.End = blame.EndedWell
	case found != "":
		p.End = blame.EndedAsFraud
	case undisputedAfter > 0 && d.Authorized().GetResult() == "approved" && !now.Before(time.UnixMilli(p.At).Add(undisputedAfter)):
		p.End = blame.EndedWell
	}
	return p
}
