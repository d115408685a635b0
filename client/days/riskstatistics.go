package days

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// RiskNode is the part of [client.Client] that [RiskStatistics] needs.
type RiskNode interface {
	Profile() *client.Profile
	CountPayments(ctx context.Context, since time.Time) (*apiv1.CountPaymentsResponse, error)
	Find(ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (next string, err error)
	Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (next string, err error)
	Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (next string, err error)
	CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
}

var _ RiskNode = (*client.Client)(nil)

// countTimeout limits the time spent on each count. If it expires, the count so far is reported as
// a lower bound.
const countTimeout = 5 * time.Second

type monthCounter struct {
	node     RiskNode
	reporter string // empty means all institutions
	from, to int64
	counts   []figures.RiskStatistic
}

// RiskStatistics returns a month's risk statistics. For a member, it counts that member's payments, listings
// and complaints. For the hub and auditors, it counts the listings and complaints of all
// institutions.
func RiskStatistics(ctx context.Context, node RiskNode, month string) ([]figures.RiskStatistic, error) {
	return riskStatistics(ctx, node, month, node.Profile().Role() == "member")
}

func riskStatistics(ctx context.Context, node RiskNode, month string, isMember bool) ([]figures.RiskStatistic, error) {
	start, err := time.ParseInLocation("2006-01", month, time.Local)
	if err != nil {
		return nil, problem.Errorf("month: expected a year and month, such as 2026-12")
	}
	counter := &monthCounter{node: node, from: start.UnixMilli(), to: start.AddDate(0, 1, 0).UnixMilli()}
	countFuncs := []func(context.Context) error{counter.countListings, counter.countComplaints}
	if isMember {
		counter.reporter = node.Profile().Reporter
		if counter.reporter == "" {
			return nil, nil // cannot filter without a reporter ID
		}
		countFuncs = append(
			[]func(context.Context) error{counter.countChecked, counter.countStopped, counter.countFrauds}, countFuncs...,
		)
	}
	for _, count := range countFuncs {
		if err := count(ctx); err != nil {
			return nil, err
		}
	}
	return counter.counts, nil
}

func (m *monthCounter) isInMonth(ms int64) bool { return ms >= m.from && ms < m.to }

// runWithCountTimeout runs count with a timeout, and reports whether it timed out.
func runWithCountTimeout(ctx context.Context, count func(context.Context) error) (timedOut bool, err error) {
	limitedCtx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	err = count(limitedCtx)
	if limitedCtx.Err() != nil && ctx.Err() == nil {
		return true, nil
	}
	return false, err
}

func (m *monthCounter) countListings(ctx context.Context) error {
	var listed, ended, undone int64
	timedOut, err := runWithCountTimeout(ctx, func(ctx context.Context) error {
		_, err := m.node.Find(ctx, &apiv1.FindListingsRequest{
			Reporter:       m.reporter,
			ChangedSinceMs: m.from,
			Ended:          true,
		}, func(page *apiv1.FindListingsResponse) error {
			for _, l := range page.Listings {
				if m.isInMonth(l.ReportedAtMs) {
					listed++
				}
				switch {
				case l.EndedAtMs == 0 || !m.isInMonth(l.EndedAtMs):
				case l.State == risk.Undone.String():
					undone++
				default:
					ended++
				}
			}
			return nil
		})
		return err
	})
	m.counts = append(m.counts,
		figures.RiskStatistic{What: figures.Listed, Count: listed, Least: timedOut},
		figures.RiskStatistic{What: figures.Lifted, Count: ended, Least: timedOut},
	)
	if undone > 0 {
		m.counts = append(m.counts, figures.RiskStatistic{What: figures.Undone, Count: undone, Least: timedOut})
	}
	return err
}

// countComplaints counts the complaints opened in the month, and how many of them the reporter
// answered on time. A request for documents counts as an answer.
func (m *monthCounter) countComplaints(ctx context.Context) error {
	states := []string{}
	for s := risk.Open; s <= risk.Void; s++ {
		states = append(states, s.String())
	}
	var opened, answered int64
	timedOut, err := runWithCountTimeout(ctx, func(ctx context.Context) error {
		_, err := m.node.Complaints(ctx, &apiv1.ListComplaintsRequest{
			Reporter: m.reporter,
			States:   states,
		}, func(page *apiv1.ListComplaintsResponse) error {
			holidays := &risk.Holidays{}
			for _, p := range page.Closed { // periods in which offices are closed
				holidays.Periods = append(holidays.Periods, risk.Holiday{From: p.FromMs, To: p.ToMs})
			}
			for _, c := range page.Complaints {
				if len(c.Steps) == 0 || !m.isInMonth(c.Steps[0].AtMs) {
					continue
				}
				opened++
				due := holidays.AddDays(c.Steps[0].AtMs, risk.AnswerDays)
				if slices.ContainsFunc(c.Steps[1:], func(s *apiv1.ComplaintStep) bool { return isAnswer(s.Act) && s.AtMs < due }) {
					answered++
				}
			}
			return nil
		})
		return err
	})
	m.counts = append(m.counts,
		figures.RiskStatistic{What: figures.Complained, Count: opened, Least: timedOut},
		figures.RiskStatistic{What: figures.AnsweredInTime, Count: answered, Least: timedOut},
	)
	return err
}

func isAnswer(act string) bool {
	return slices.Contains([]string{risk.Concede.String(), risk.ConfirmListing.String(), risk.AskPapers.String()}, act)
}
