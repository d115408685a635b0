package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// pass sends the payments of some institutions through one simulated network.
type pass struct {
	*plan
	reporter    *fraudReporter // decides what to report
	reportFraud func(n *network, m *member, fraud checkedPayment) error
	scorer      *scorer                                                     // may be nil
	onVerdict   func(n *network, p *history.Payment, v *risk.Verdict) error // may be nil

	tally      *Tally
	today      int64 // the simulated day, in days since the Unix epoch
	nextRefund int   // index in History.Refunds
	retries    retries
}

func newPass(p *plan) *pass {
	reporter := newFraudReporter(p)
	return &pass{plan: p, reporter: reporter, reportFraud: reporter.reportFraud, tally: newTally()}
}

func (s *pass) run(ctx context.Context, institutions []uint32, progress *progress) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	n, err := newNetwork(s.plan, s.firstRowTime()-day, institutions)
	if err != nil {
		return err
	}
	if s.options.RestThreshold != 0 {
		err = n.setRestThreshold(s.options.RestThreshold)
	}
	if err == nil {
		err = s.replayPayments(ctx, n, progress)
	}
	if s.scorer != nil {
		s.scorer.payees.addReports(s.reporter.reported)
	}
	s.reporter, s.reportFraud = nil, nil // other passes need the memory
	return errors.Join(err, n.close())
}

// paymentsPerStep is the number of payments between looks at the context, and reports of progress.
const paymentsPerStep = 256

func (s *pass) replayPayments(ctx context.Context, n *network, progress *progress) error {
	members := make([]*member, s.institutions)
	for i, m := range n.members {
		members[i] = m
	}
	s.reporter.timetable = newTimetable(s.history, func(p *history.Payment) bool { return members[s.institutionOf(p)] != nil })
	s.reporter.witnesses = newWitnessRuns(s.reporter, n)
	checks := 0
	for i := range s.history.Payments {
		if i%paymentsPerStep == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		p := &s.history.Payments[i]
		m := members[s.institutionOf(p)]
		if m == nil {
			continue
		}
		if err := s.replayDeclinesBefore(n, p.At); err != nil {
			return err
		}
		if err := s.replayRefundsBefore(n, p.At); err != nil {
			return err
		}
		if err := s.advanceTo(n, p.At); err != nil {
			return err
		}
		if err := s.replayPayment(n, m, p); err != nil {
			return fmt.Errorf("line %d: %w", p.Line, err)
		}
		if checks++; checks%paymentsPerStep == 0 {
			progress.add(paymentsPerStep)
		}
	}
	return nil
}

// advanceTo lets the institutions act on what they have learned until a time. Before the first payment
// of a day, they also report the listed places at which they have found no more fraud.
func (s *pass) advanceTo(n *network, at int64) error {
	if err := s.runWitnessesUntil(n, at); err != nil {
		return err
	}
	if err := s.actOnOutcomesUntil(n, at); err != nil {
		return err
	}
	if at/day == s.today {
		return nil
	}
	s.today = at / day
	if s.options.RestThreshold == 0 {
		return nil
	}
	n.now = max(n.now, at)
	return s.reporter.reportCleanPlaces(n)
}

// actOnOutcomesUntil records all outcomes of one moment before it reports any, as a real run does.
func (s *pass) actOnOutcomesUntil(n *network, at int64) error {
	for due := &s.reporter.due; due.nextTime() <= at; {
		n.now = max(n.now, due.nextTime())
		known := slices.Collect(due.knownBy(due.nextTime()))
		for _, p := range known {
			if m := n.members[s.institutionOf(p.Payment)]; p.step == stepLearn {
				n.recordOutcome(m, p)
				s.learnFraud(n, m, p)
			}
		}
		for _, p := range known {
			if err := s.report(n, p); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *pass) learnFraud(n *network, m *member, p checkedPayment) {
	if !p.IsFraud() {
		return
	}
	if s.neededFacts.ReadsSetbacks() {
		n.countFraud(m, p)
	}
	s.reporter.learnFraud(m, p)
	s.reporter.scheduleReport(p)
}

func (s *pass) report(n *network, p checkedPayment) error {
	switch m := n.members[s.institutionOf(p.Payment)]; p.step {
	case stepReview:
		return s.reporter.reportFraud(n, m, p)
	case stepReport:
		return s.reportFraud(n, m, p)
	default:
		return nil
	}
}

func (s *pass) replayPayment(n *network, m *member, p *history.Payment) error {
	last, v, err := s.checkAttempt(n, m, p)
	if err != nil {
		return err
	}
	isCounted := p.At >= s.options.Since
	s.tally.add(p, isCounted && payment.Stops(v.Advice), earliestReportTime(v))
	if s.onVerdict != nil {
		if err := s.onVerdict(n, p, v); err != nil {
			return err
		}
	}
	if s.scorer != nil && isCounted {
		if err := s.scorer.add(p, &m.query, v); err != nil {
			return err
		}
	}
	s.awaitOutcome(n, m, p, last)
	return nil
}

// awaitOutcome keeps a fraud or a stopped payment until its institution learns the outcome. Only in simulated payments is the
// outcome of some stopped payments known at once.
func (s *pass) awaitOutcome(n *network, m *member, p *history.Payment, v *risk.Verdict) {
	checked := checkedPayment{
		Payment: p, knownAt: p.KnownAt(s.options.Delay),
		hasPassed: !payment.Stops(v.Advice), stop: stopReasons(m.checker, v),
	}
	checked.makesPayer = s.reporter.addPayer(m, p, v)
	isKnown := s.history.IsSimulated && !checked.hasPassed && identifiesPayer(p)
	if isKnown {
		checked.knownAt = p.At
		n.recordOutcome(m, checked)
	}
	if s.options.RestThreshold != 0 {
		s.reporter.recordStopped(m, p, v, checked.knownAt)
	}
	switch {
	case p.Authorization == outcome.Reversed && !isRefused(v, p.Amount):
		m.checker.Correct(&m.query, v.Advice, check.Reversed)
	case p.HasFailed():
		n.recordDecline(m, v, &s.neededFacts)
	case !checked.hasPassed && !s.history.IsSimulated && !isRefused(v, p.Amount): // the payer has passed the step-up
		m.checker.Correct(&m.query, v.Advice, check.Approved)
	}
	switch {
	case p.Label == scorecard.Good && !checked.hasPassed && !s.history.IsSimulated: // its label teaches the habit
		s.reporter.due.add(checked)
	case !p.IsFraud():
	case isKnown:
		s.learnFraud(n, m, checked)
	default:
		s.reporter.due.add(checked)
	}
}

// identifiesPayer reports whether the institution identifies the customer of a stopped payment at once. This is so for half
// of them. Then it knows the outcome.
func identifiesPayer(p *history.Payment) bool {
	mixed := (uint64(p.At) ^ uint64(p.PayerNumber)<<32) * 0x9e3779b97f4a7c15
	return mixed>>40&1 == 0
}

// earliestReportTime returns the time of the oldest report among a verdict's reasons, or 0 if there
// is none.
func earliestReportTime(v *risk.Verdict) int64 {
	at := int64(0)
	for i := range v.Reasons {
		if r := &v.Reasons[i]; r.Rule == "" && (at == 0 || r.ReportedAt < at) {
			at = r.ReportedAt
		}
	}
	return at
}
