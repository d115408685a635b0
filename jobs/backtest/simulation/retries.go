package simulation

import (
	"fmt"
	"slices"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
)

// retries tracks the declined payments that will be retried.
type retries struct {
	nextDecline int                           // index in History.Declines
	verdicts    map[history.Key]*risk.Verdict // combined over the attempts so far
}

// replayDeclinesBefore checks the declined attempts before a time, so that the counters include them.
// Their verdicts are scored with the last attempt.
func (s *pass) replayDeclinesBefore(n *network, at int64) error {
	for _, decline := range s.history.Declines[s.retries.nextDecline:] {
		if decline.At >= at {
			break
		}
		if err := s.replayDecline(n, &s.history.Declines[s.retries.nextDecline]); err != nil {
			return fmt.Errorf("line %d: %w", decline.Line, err)
		}
		s.retries.nextDecline++
	}
	return nil
}

func (s *pass) replayDecline(n *network, p *history.Payment) error {
	m := n.members[s.institutionOf(p)]
	if m == nil {
		return nil
	}
	if err := s.replayRefundsBefore(n, p.At); err != nil {
		return err
	}
	if err := s.advanceTo(n, p.At); err != nil {
		return err
	}
	last, combined, err := s.checkAttempt(n, m, p)
	if err != nil {
		return err
	}
	if s.retries.verdicts == nil {
		s.retries.verdicts = map[history.Key]*risk.Verdict{}
	}
	s.retries.verdicts[p.Key()] = combine(&risk.Verdict{}, combined) // a copy, because m reuses its verdict
	n.recordDecline(m, last, &s.neededFacts)
	return nil
}

// checkAttempt returns the verdict on p, and that verdict combined with those on p's earlier attempts.
func (s *pass) checkAttempt(n *network, m *member, p *history.Payment) (last, combined *risk.Verdict, err error) {
	last, err = n.checkPayment(m, p)
	earlier := s.retries.verdicts[p.Key()]
	if err != nil || earlier == nil {
		return last, last, err
	}
	delete(s.retries.verdicts, p.Key())
	return last, combine(earlier, last), nil
}

// combine adds the advice and matches of v to sum, and returns sum.
func combine(sum, v *risk.Verdict) *risk.Verdict {
	sum.Advice = max(sum.Advice, v.Advice)
	sum.Reasons = append(sum.Reasons, v.Reasons...)
	for _, rule := range v.Shadow {
		if !slices.Contains(sum.Shadow, rule) {
			sum.Shadow = append(sum.Shadow, rule)
		}
	}
	return sum
}
