package days

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

const (
	// maxMonthDecisions bounds the memory of one count.
	maxMonthDecisions = 200_000
	// maxRecountedPayments is the size up to which a month is recounted from its decisions. The node's own
	// count is much faster, but counts a payment in both months if its retry comes after midnight.
	maxRecountedPayments = 20_000
)

func (m *monthCounter) countChecked(ctx context.Context) error {
	hits, err := m.node.CountHits(ctx, &apiv1.CountHitsRequest{
		FromMs:  m.from,
		ToMs:    min(m.to, wallclock.Now().UnixMilli()),
		Seconds: uint32(countTimeout / time.Second),
	})
	if err != nil {
		return err
	}
	reach := hits.GetReach()
	isCut := reach.GetCut() != "" || reach.GetLeftOut() > 0
	checked := figures.RiskStatistic{
		What:  figures.Checked,
		Count: int64(reach.GetPayments().GetPayments()),
		Least: isCut || len(reach.GetMissing()) > 0,
	}
	if !checked.Least && checked.Count <= maxRecountedPayments {
		found, err := m.search(ctx, &apiv1.ListDecisionsRequest{})
		if err != nil {
			return err
		}
		if !found.isPartial() {
			checked.Count = m.countInMonth(stored.Group(found.decisions))
		}
	}
	return m.addWithFallback(ctx, checked, isCut, risk.Allow, (*apiv1.PaymentHour).Payments)
}

// countStopped counts the payments with any advice from limit upwards, including that of own rules.
func (m *monthCounter) countStopped(ctx context.Context) error {
	found, err := m.search(ctx, &apiv1.ListDecisionsRequest{Advice: risk.Limit.String()})
	if err != nil {
		return err
	}
	stopped := figures.RiskStatistic{
		What:  figures.Stopped,
		Count: m.countInMonth(stored.Group(found.decisions)),
		Least: found.isPartial(),
	}
	checksOf := func(hour *apiv1.PaymentHour) uint64 { return hour.Stopped() - hour.StepUp }
	return m.addWithFallback(ctx, stopped, found.isCut, risk.Limit, checksOf)
}

// countFrauds also counts a confirmed fraud that was checked only in phase post.
func (m *monthCounter) countFrauds(ctx context.Context) error {
	found, err := m.search(ctx, &apiv1.ListDecisionsRequest{Outcome: paymentoutcome.ConfirmedFraud.String()})
	if err != nil {
		return err
	}
	// A payment that cannot be completed still counts, with the finding that the search returned.
	frauds, _ := activity.Complete(ctx, m.node, stored.GroupAll(found.decisions), countTimeout)
	frauds = slices.DeleteFunc(frauds, func(p *stored.Payment) bool { return p.Finding().Result != paymentoutcome.ConfirmedFraud })
	m.counts = append(m.counts, figures.RiskStatistic{What: figures.Frauds, Count: m.countInMonth(frauds), Least: found.isPartial()})
	return nil
}

func (m *monthCounter) countInMonth(payments []*stored.Payment) (count int64) {
	for _, p := range payments {
		if m.isInMonth(p.First().AtMs) {
			count++
		}
	}
	return count
}

type monthDecisions struct {
	decisions     []*apiv1.Decision
	isCut         bool // some have aged out, or there were too many to read
	isNodeMissing bool
}

func (d *monthDecisions) isPartial() bool { return d.isCut || d.isNodeMissing }

// search starts a day early, so that a payment with a retry after midnight counts in one month only.
func (m *monthCounter) search(ctx context.Context, filter *apiv1.ListDecisionsRequest) (*monthDecisions, error) {
	filter.FromMs, filter.ToMs = max(0, m.from-payment.RepeatWindowMillis), m.to
	filter.Limit = maxMonthDecisions
	found := &monthDecisions{}
	timedOut, err := runWithCountTimeout(ctx, func(ctx context.Context) error {
		_, err := m.node.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
			for _, d := range page.Decisions {
				found.decisions = append(found.decisions, activity.Brief(d))
			}
			found.isCut = found.isCut || page.KeptFromMs > m.from || filter.Outcome != "" && page.OutcomesFromMs > m.from
			found.isNodeMissing = found.isNodeMissing || len(page.Unreachable) > 0
			return nil
		})
		return err
	})
	found.isCut = found.isCut || timedOut || len(found.decisions) >= maxMonthDecisions
	return found, err
}

// addWithFallback adds a count of payments. If the decisions cover only part of the month, it adds the hourly
// count of checks instead, unless that is lower. checksOf returns an hour's checks with advice or a stricter one.
func (m *monthCounter) addWithFallback(
	ctx context.Context, statistic figures.RiskStatistic, isCut bool, advice risk.Advice, checksOf func(*apiv1.PaymentHour) uint64,
) (err error) {
	var checks int64
	firstHourMs := m.to
	for _, hour := range m.hours(ctx) {
		if n := checksOf(hour); n > 0 && hour.AtMs < m.to {
			checks += int64(n)
			firstHourMs = min(firstHourMs, hour.AtMs)
		}
	}
	if checks > statistic.Count && !isCut {
		// A restored node has the hourly counts, but does not know that it has lost decisions.
		if isCut, err = m.lacksDecisions(ctx, firstHourMs, advice); err != nil {
			return err
		}
	}
	if checks > statistic.Count && isCut {
		statistic = figures.RiskStatistic{What: statistic.What, Count: checks, CountsChecks: true}
	}
	m.counts = append(m.counts, statistic)
	return nil
}

// lacksDecisions reports whether an hour has no stored decision with advice or a stricter one.
func (m *monthCounter) lacksDecisions(ctx context.Context, hourMs int64, advice risk.Advice) (bool, error) {
	const margin = time.Minute // a check near the full hour may be counted in the adjacent one
	filter := &apiv1.ListDecisionsRequest{
		FromMs: hourMs - margin.Milliseconds(),
		ToMs:   hourMs + (time.Hour + margin).Milliseconds(),
		Advice: advice.String(),
		Limit:  1,
	}
	count := 0
	_, err := m.node.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
		count += len(page.Decisions)
		return nil
	})
	return count == 0, err
}

// hours returns the hourly counts of checks from the month on, or nil if the node returns none.
func (m *monthCounter) hours(ctx context.Context) []*apiv1.PaymentHour {
	counts, _ := m.node.CountPayments(ctx, time.UnixMilli(m.from))
	return counts.GetHours()
}
