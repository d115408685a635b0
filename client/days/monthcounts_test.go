package days

import (
	"context"
	"reflect"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
	"github.com/risknet/risknet/risk/figures"
)

// fakeRiskNode serves fixed listings, complaints and decisions in and around March 2026.
type fakeRiskNode struct{ profile client.Profile }

// noonInMarch returns noon on a day of March 2026. Days outside 1 to 31 fall in other months.
func noonInMarch(day int) int64 { return time.Date(2026, 3, day, 12, 0, 0, 0, time.Local).UnixMilli() }

func (n *fakeRiskNode) Profile() *client.Profile { return &n.profile }

func (n *fakeRiskNode) Find(_ context.Context, _ *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (string, error) {
	return "", visit(&apiv1.FindListingsResponse{Listings: []*apiv1.Listing{{ReportedAtMs: noonInMarch(2)}, {ReportedAtMs: noonInMarch(-20), EndedAtMs: noonInMarch(3)}, {ReportedAtMs: noonInMarch(4), EndedAtMs: noonInMarch(40)},
		{ReportedAtMs: noonInMarch(5), EndedAtMs: noonInMarch(6), State: "undone"}, {ReportedAtMs: noonInMarch(-5), EndedAtMs: noonInMarch(7), State: "undone"}}})
}

func (n *fakeRiskNode) Complaints(_ context.Context, _ *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (string, error) {
	newComplaint := func(opened, answered int) *apiv1.Complaint {
		return &apiv1.Complaint{Steps: []*apiv1.ComplaintStep{{Act: "open", AtMs: noonInMarch(opened)}, {Act: "share", AtMs: noonInMarch(opened)}, {Act: "confirm", AtMs: noonInMarch(answered)}}}
	}
	return "", visit(&apiv1.ListComplaintsResponse{Complaints: []*apiv1.Complaint{newComplaint(1, 7), newComplaint(1, 9), newComplaint(20, 28), newComplaint(-10, -9)},
		Closed: []*apiv1.ClosedPeriod{{FromMs: noonInMarch(22), ToMs: noonInMarch(24)}}})
}

func (n *fakeRiskNode) Decisions(_ context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error) {
	if filter.Outcome != "" {
		return "", visit(&apiv1.ListDecisionsResponse{Unreachable: []string{"n2"}})
	}
	newDecision := func(id string) *apiv1.Decision { return &apiv1.Decision{Payment: &apiv1.Payment{TransactionId: id}} }
	decisions := []*apiv1.Decision{newDecision("T-1"), newDecision("T-1"), newDecision("T-2"), newDecision(""), newDecision(""),
		clienttest.DecisionAbout("payee.merchant=A"), clienttest.DecisionAbout("payee.merchant=B"), clienttest.DecisionAbout("payee.merchant=A")}
	for _, d := range decisions {
		d.AtMs, d.Payment.Amount = noonInMarch(2), 100
	}
	return "", visit(&apiv1.ListDecisionsResponse{Decisions: decisions})
}

func (n *fakeRiskNode) CountHits(context.Context, *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	return &apiv1.HitsResult{Reach: &apiv1.Reach{Payments: &apiv1.Count{Payments: 90}, LeftOut: 10}}, nil
}

func TestRiskStatistics(t *testing.T) {
	// Least marks a count as a lower bound. AnsweredInTime counts the complaints answered on time.
	want := []figures.RiskStatistic{{What: figures.Checked, Count: 90, Least: true}, {What: figures.Stopped, Count: 6}, {What: figures.Frauds, Least: true},
		{What: figures.Listed, Count: 3}, {What: figures.Lifted, Count: 1}, {What: figures.Undone, Count: 2}, {What: figures.Complained, Count: 3}, {What: figures.AnsweredInTime, Count: 2}}
	got, err := riskStatistics(t.Context(), &fakeRiskNode{client.Profile{Reporter: "r"}}, "2026-03", true)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v (%v)\nwant %+v", got, err, want)
	}
}

func (*fakeRiskNode) CountPayments(context.Context, time.Time) (*apiv1.CountPaymentsResponse, error) {
	return &apiv1.CountPaymentsResponse{}, nil
}
