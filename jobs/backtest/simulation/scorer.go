package simulation

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// Answer is what a payment would have been told. It is valid only during the call that gets it.
type Answer struct {
	Payment *history.Payment
	Advice  risk.Advice
	Causes  []scorecard.Cause
	// Facts and OwnFacts are what the rules have read.
	Facts    *rules.Facts
	OwnFacts []risk.Fact
}

// scorer fills the scorecard of a pass.
type scorer struct {
	*plan
	card           scorecard.Card
	defaultedFacts map[string]int
	reviewed       int // see [Result.Reviewed]
	payees         payeeTable
	answer         Answer
}

// newScorer returns a scorer whose card has a row for the listings and for each rule.
func newScorer(p *plan) *scorer {
	s := &scorer{plan: p, defaultedFacts: map[string]int{}, payees: payeeTable{}}
	s.card.Row(scorecard.Cause{Rule: scorecard.Listings, Mode: scorecard.Stops})
	for _, program := range p.programs() {
		for _, r := range program.Rules() {
			cause := scorecard.Cause{Rule: r.ID, Mode: modeOf(r.Advice)}
			if r.Mode == rules.Shadow {
				cause.Mode = scorecard.Shadow
			}
			s.card.Row(cause)
		}
	}
	return s
}

func modeOf(advice risk.Advice) scorecard.Mode {
	if payment.Stops(advice) {
		return scorecard.Stops
	}
	return scorecard.Observes
}

func (s *scorer) add(p *history.Payment, q *check.Query, v *risk.Verdict) error {
	s.answer = Answer{Payment: p, Advice: v.Advice, Causes: appendCauses(s.answer.Causes[:0], v), Facts: q.Facts(), OwnFacts: q.OwnFacts}
	s.card.Add(&scorecard.Payment{
		Amount: p.Amount, Currency: s.history.Currency(p), Label: p.Label, Old: p.Old,
		IsStopped: payment.Stops(v.Advice), Causes: s.answer.Causes,
	})
	if v.Advice == risk.Observe && p.Label == scorecard.Good {
		s.reviewed++
	}
	s.payees.addVerdict(p, v)
	if facts := q.ReadOwnFacts(); facts != nil {
		for set := facts.Missing | facts.Unreadable; set != 0; set &= set - 1 {
			s.defaultedFacts[facts.Declared()[bits.TrailingZeros64(set)].Name]++
		}
	}
	if s.options.Answer == nil {
		return nil
	}
	return s.options.Answer(&s.answer)
}

// appendCauses appends each rule of a verdict once, and all its listings as one cause. It leaves out notes.
func appendCauses(causes []scorecard.Cause, v *risk.Verdict) []scorecard.Cause {
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Advice <= risk.Allow {
			continue
		}
		cause := scorecard.Cause{Rule: cmp.Or(r.Rule, scorecard.Listings), Mode: modeOf(r.Advice)}
		earlier := slices.IndexFunc(causes, func(c scorecard.Cause) bool { return c.Rule == cause.Rule })
		if earlier < 0 {
			causes = append(causes, cause)
		} else if cause.Mode == scorecard.Stops {
			causes[earlier] = cause
		}
	}
	for _, id := range v.Shadow {
		causes = append(causes, scorecard.Cause{Rule: id, Mode: scorecard.Shadow})
	}
	return causes
}
