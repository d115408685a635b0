package main

import (
	"errors"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// Types of facts that a node derives from the payments that it has checked. Backups before protocol 9
// do not contain them.
const (
	factHabit = "habit"
	factBrake = "brake"
)

// readHabits records the usual amounts of habitualPayers.
func (s *surveyor) readHabits(localClient *client.Client) {
	for _, payer := range habitualPayers {
		decision, err := s.lookupPayer(localClient, payer, "CNY")
		s.addError(err)
		for _, facts := range decision.GetFacts() {
			if facts.About != "payer" {
				continue
			}
			habit := map[string]any{
				"payments": facts.HabitPayments, "mean": facts.HabitMean, "spread": facts.HabitSpread,
			}
			s.addFact(factHabit+" "+payer, habit)
		}
	}
}

// lookupPayer returns the stored answer to a check without an amount, which changes no counter. It
// repeats the check while the node is still loading its counters.
func (s *surveyor) lookupPayer(localClient *client.Client, payer, currency string) (*apiv1.Decision, error) {
	var q client.Question
	if err := errors.Join(q.Set("payer.email", payer), q.Set("currency", currency), q.Set("phase", "pre")); err != nil {
		return nil, err
	}
	isLoadingNote := func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonInput && !r.Own && !isNewKeyNote(r) }
	for {
		answer, err := localClient.Check(s.ctx, &q)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(answer.Reasons, isLoadingNote) {
			return localClient.Decision(s.ctx, answer.DecisionId)
		}
		select {
		case <-s.ctx.Done():
			return nil, s.ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// isNewKeyNote recognises the note that the story's new token key causes. Releases up to v0.4.0 do not give it.
func isNewKeyNote(r *apiv1.Reason) bool {
	return strings.HasPrefix(r.Text, "the token key was replaced")
}

// readBrake records the state of the brake, and how the node answers a payment that brakedRule
// would stop.
func (s *surveyor) readBrake(localClient *client.Client) {
	status, err := localClient.Brake(s.ctx)
	if s.addError(err); err != nil {
		return
	}
	status.Payments, status.Stopped = 0, 0 // these counts are only in memory
	s.addMessage(factBrake+" status", status)
	var q client.Question
	s.addError(errors.Join(q.Set("payee.merchant", "0189/9000"), q.Set("currency", "USD")))
	answer, err := localClient.Check(s.ctx, &q)
	if s.addError(err); err == nil {
		s.addFact(factBrake+" answer", map[string]any{"advice": answer.Advice, "braked_rules": answer.BrakedRules})
	}
}
