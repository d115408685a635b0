package client

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// RiskNode answers the queries from which [KnownOf] counts the records of a month. [Client]
// implements RiskNode.
type RiskNode interface {
	Profile() *Profile
	Find(ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (next string, err error)
	Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (next string, err error)
	Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (next string, err error)
	CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
}

// countTimeout is the time limit for one count. After this time, the count so far is reported as a
// minimum.
const countTimeout = 5 * time.Second

// monthCounter counts the records of a month.
type monthCounter struct {
	node     RiskNode
	reporter string // reporting id; if it is empty, all institutions are counted
	from, to int64
	counts   []figures.Known
}

// KnownOf counts the records of a month. For a member, it counts the records of the member's own
// institution. For the hub and auditors, it counts the listings and complaints of all institutions.
func KnownOf(ctx context.Context, node RiskNode, month string) ([]figures.Known, error) {
	return knownOf(ctx, node, month, node.Profile().Role() == "member")
}

func knownOf(ctx context.Context, node RiskNode, month string, member bool) ([]figures.Known, error) {
	start, err := time.ParseInLocation("2006-01", month, time.Local)
	if err != nil {
		return nil, bilingual.Errorf("月份请按 2026-12 填写", "month: must be a year and a month, like 2026-12")
	}
	k := &monthCounter{node: node, from: start.UnixMilli(), to: start.AddDate(0, 1, 0).UnixMilli()}
	counts := []func(context.Context) error{k.countListings, k.countComplaints}
	if member {
		if k.reporter = node.Profile().Reporter; k.reporter == "" {
			return nil, nil // the node selects own listings by the reporting id
		}
		counts = append([]func(context.Context) error{k.countChecks, k.countStopped, k.countFrauds}, counts...)
	}
	for _, count := range counts {
		if err := count(ctx); err != nil {
			return nil, err
		}
	}
	return k.counts, nil
}

func (k *monthCounter) isInMonth(at int64) bool { return at >= k.from && at < k.to }

// runWithLimit runs a count with a time limit, and reports whether the limit has ended the count.
func runWithLimit(ctx context.Context, count func(context.Context) error) (isCut bool, err error) {
	limitedCtx, stop := context.WithTimeout(ctx, countTimeout)
	defer stop()
	err = count(limitedCtx)
	if limitedCtx.Err() != nil && ctx.Err() == nil {
		return true, nil
	}
	return false, err
}

func (k *monthCounter) countChecks(ctx context.Context) error {
	hits, err := k.node.CountHits(ctx, &apiv1.CountHitsRequest{FromMs: k.from, ToMs: min(k.to, wallclock.Now().UnixMilli()), Seconds: uint32(countTimeout / time.Second)})
	if err != nil {
		return err
	}
	reach := hits.GetReach()
	n := int64(reach.GetPayments().GetPayments() + reach.GetLeftOut())
	k.counts = append(k.counts, figures.Known{What: figures.Checked, Count: n, Least: reach.GetCut() != "" || len(reach.GetMissing()) > 0})
	return nil
}

func (k *monthCounter) countStopped(ctx context.Context) error {
	return k.countDecisions(ctx, figures.Stopped, &apiv1.ListDecisionsRequest{Advice: risk.Limit.String()})
}

func (k *monthCounter) countFrauds(ctx context.Context) error {
	return k.countDecisions(ctx, figures.Frauds, &apiv1.ListDecisionsRequest{Outcome: "confirmed_fraud"})
}

// countDecisions counts payments. Several decisions (recorded answers) about one payment count once.
func (k *monthCounter) countDecisions(ctx context.Context, what string, filter *apiv1.ListDecisionsRequest) error {
	// Several payments may have the same number.
	payments, count, isIncomplete := map[string][]*apiv1.Decision{}, int64(0), false // by payment number
	filter.FromMs, filter.ToMs = k.from, k.to
	isCut, err := runWithLimit(ctx, func(ctx context.Context) error {
		_, err := k.node.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
			for _, d := range page.Decisions {
				id := d.Payment.GetTransactionId()
				if id == "" || token.IsMissingNumber(id) {
					id = "decision " + d.Id
				}
				if !slices.ContainsFunc(payments[id], func(other *apiv1.Decision) bool { return !d.OtherPayment(other) }) {
					payments[id] = append(payments[id], &apiv1.Decision{Subjects: d.Subjects})
					count++
				}
			}
			isIncomplete = isIncomplete || len(page.Unreachable) > 0 || page.KeptFromMs > k.from
			return nil
		})
		return err
	})
	k.counts = append(k.counts, figures.Known{What: what, Count: count, Least: isCut || isIncomplete})
	return err
}

func (k *monthCounter) countListings(ctx context.Context) error {
	var listed, ended, undone int64
	isCut, err := runWithLimit(ctx, func(ctx context.Context) error {
		_, err := k.node.Find(ctx, &apiv1.FindListingsRequest{Reporter: k.reporter, ChangedSinceMs: k.from, Ended: true}, func(page *apiv1.FindListingsResponse) error {
			for _, l := range page.Listings {
				if k.isInMonth(l.ReportedAtMs) {
					listed++
				}
				switch {
				case l.EndedAtMs == 0 || !k.isInMonth(l.EndedAtMs):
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
	k.counts = append(k.counts, figures.Known{What: figures.Listed, Count: listed, Least: isCut}, figures.Known{What: figures.Lifted, Count: ended, Least: isCut})
	if undone > 0 {
		k.counts = append(k.counts, figures.Known{What: figures.Undone, Count: undone, Least: isCut})
	}
	return err
}

// countComplaints counts the complaints that were opened in the month, and the complaints on which the reporter acted
// before its answer was due. A request for papers counts as an answer, too.
func (k *monthCounter) countComplaints(ctx context.Context) error {
	states := []string{}
	for s := risk.Open; s <= risk.Void; s++ {
		states = append(states, s.String())
	}
	var opened, answered int64
	isCut, err := runWithLimit(ctx, func(ctx context.Context) error {
		_, err := k.node.Complaints(ctx, &apiv1.ListComplaintsRequest{Reporter: k.reporter, States: states}, func(page *apiv1.ListComplaintsResponse) error {
			days := &risk.ClosedDays{}
			for _, p := range page.Closed {
				days.Periods = append(days.Periods, risk.ClosedPeriod{From: p.FromMs, To: p.ToMs})
			}
			for _, c := range page.Complaints {
				if len(c.Steps) == 0 || !k.isInMonth(c.Steps[0].AtMs) {
					continue
				}
				opened++
				if due := days.After(c.Steps[0].AtMs, risk.AnswerDays); slices.ContainsFunc(c.Steps[1:], func(s *apiv1.ComplaintStep) bool { return isAnswer(s.Act) && s.AtMs < due }) {
					answered++
				}
			}
			return nil
		})
		return err
	})
	k.counts = append(k.counts, figures.Known{What: figures.Complained, Count: opened, Least: isCut}, figures.Known{What: figures.AnsweredDue, Count: answered, Least: isCut})
	return err
}

func isAnswer(act string) bool {
	return slices.Contains([]string{risk.Concede.String(), risk.Confirm.String(), risk.AskPapers.String()}, act)
}
