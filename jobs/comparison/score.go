package comparison

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// causes lists the rules and listings that matched.
type causes []scorecard.Cause

func causesOf(answer *apiv1.CheckResponse) (matched causes) {
	for _, reason := range answer.GetReasons() {
		if advice, err := risk.ParseAdvice(reason.AdviceBeforeVerification()); err == nil && advice >= risk.Observe {
			matched.add(scorecard.Cause{Rule: cmp.Or(reason.Rule, scorecard.Listings), Mode: modeOf(advice)})
		}
	}
	for _, rule := range answer.GetShadow() {
		matched.add(scorecard.Cause{Rule: rule, Mode: scorecard.Shadow})
	}
	return matched
}

// add adds a cause once. A cause that both stops and observes, as two listings can, only stops.
func (cs *causes) add(cause scorecard.Cause) {
	index := slices.IndexFunc(*cs, func(other scorecard.Cause) bool { return isSameRule(cause, other) })
	switch {
	case index < 0:
		*cs = append(*cs, cause)
	case cause.Mode == scorecard.Stops:
		(*cs)[index] = cause
	}
}

// isSameRule reports whether two causes name one rule, and both or neither are in shadow.
func isSameRule(a, b scorecard.Cause) bool {
	return a.Rule == b.Rule && (a.Mode == scorecard.Shadow) == (b.Mode == scorecard.Shadow)
}

func modeOf(advice risk.Advice) scorecard.Mode {
	if payment.Stops(advice) {
		return scorecard.Stops
	}
	return scorecard.Observes
}

func score(p *payment.Payment[causes]) scorecard.Payment {
	var matched causes
	for _, c := range p.Checks {
		for _, cause := range c.Source {
			matched.add(cause)
		}
	}
	return scorecard.Payment{
		Amount: p.Amount, Currency: p.First().Currency, Label: labelOf(p), Old: oldDecisionOf(p),
		IsStopped: p.IsStopped(), PassedAfterStop: p.PassedAfterStop(), Causes: matched,
	}
}

func labelOf(p *payment.Payment[causes]) scorecard.Label {
	if p.HasLostOutcomes() {
		return scorecard.Neither
	}
	return scorecard.LabelOf(cmp.Or(p.Finding().Result, p.Authorization()))
}

func oldDecisionOf(p *payment.Payment[causes]) scorecard.OldDecision {
	switch authorization := p.Authorization(); {
	case authorization == outcome.Approved || authorization == outcome.Reversed || p.WasChargedBack(): // these imply an approval
		return scorecard.Approved
	case authorization == outcome.Declined:
		return scorecard.Declined
	}
	return scorecard.NotKnown
}
