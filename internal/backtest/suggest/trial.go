package suggest

import (
	"context"
	"slices"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/backtest/simulation"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/rules"
)

// Counts adds up payments. It also counts the payers, because a few stolen cards can have most frauds.
type Counts struct {
	scorecard.Split
	DefraudedPayers int `json:"defrauded_payers"`

	fraudsByPayer map[history.ID]int
}

// add counts a fraud without a payer as one more payer.
func (c *Counts) add(h *history.History, p *history.Payment, label scorecard.Label) {
	c.Add(&scorecard.Payment{Amount: p.Amount, Currency: h.Currency(p), Label: label})
	if label != scorecard.Fraud {
		return
	}
	if c.fraudsByPayer[p.Payer] == 0 {
		c.DefraudedPayers++
	}
	if c.fraudsByPayer == nil {
		c.fraudsByPayer = map[history.ID]int{}
	}
	if p.Payer != history.None {
		c.fraudsByPayer[p.Payer]++
	}
}

// Trial is a set of rules, and what it matches among the later payments.
type Trial struct {
	Budget   float64     `json:"may_stop"`
	Rules    []TriedRule `json:"rules"`
	Together Counts      `json:"together"`
	Source   []byte      `json:"-"` // an own set in shadow; nil without rules
}

// TriedRule is one rule of a [Trial].
type TriedRule struct {
	ID      string `json:"id"`
	When    string `json:"when"`
	Matched Counts `json:"matched"`
}

// try replays the whole history with the rules, and counts their matches among the later payments.
func (s *session) try(ctx context.Context, found []rule, budget float64) (trial Trial, err error) {
	trial = Trial{Budget: budget, Rules: []TriedRule{}}
	if len(found) == 0 {
		return trial, nil
	}
	if trial.Source, err = writeSet(s.history, found); err != nil {
		return trial, err
	}
	for i, r := range found {
		trial.Rules = append(trial.Rules, TriedRule{ID: rules.OwnPrefix + ruleID(i), When: r.when()})
	}
	err = s.replay(ctx, trial.Source, func(a *simulation.Answer) error {
		if a.Payment.At >= s.laterFrom {
			trial.add(s.history, a)
		}
		return nil
	})
	return trial, err
}

func (t *Trial) add(h *history.History, a *simulation.Answer) {
	isMatched := false
	for i := range t.Rules {
		if r := &t.Rules[i]; slices.Contains(a.Causes, scorecard.Cause{Rule: r.ID, Mode: scorecard.Shadow}) {
			r.Matched.add(h, a.Payment, a.Payment.Label)
			isMatched = true
		}
	}
	if isMatched {
		t.Together.add(h, a.Payment, a.Payment.Label)
	}
}
