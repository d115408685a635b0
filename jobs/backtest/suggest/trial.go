package suggest

import (
	"context"
	"slices"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/scorecard"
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

func (c *Counts) fraudsWithoutPayer() int { return c.DefraudedPayers - len(c.fraudsByPayer) }

// Trial is a set of rules, and what it matches among the later payments.
type Trial struct {
	Budget   float64     `json:"may_stop"`
	Rules    []TriedRule `json:"rules"`
	Together Counts      `json:"together"`
	Source   []byte      `json:"-"` // an own set in shadow; nil without rules

	// FraudShareInterval is the confidence interval for the share of the later frauds that the rules match.
	FraudShareInterval Interval `json:"fraud_share_interval"`
	// IsOverBudget is set if the rules match more of the later good payments than the budget allows.
	IsOverBudget bool `json:"over_budget"`

	fraudShare, goodShare float64
	chance                float64 // the p-value of the number of matched defrauded payers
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

// assess compares the matches with all later payments.
func (t *Trial) assess(later *Counts) {
	matchedGood, allGood := float64(t.Together.Good.Payments), float64(later.Good.Payments)
	t.goodShare = matchedGood / allGood
	t.fraudShare = float64(t.Together.Frauds.Payments) / float64(later.Frauds.Payments)
	t.IsOverBudget = t.goodShare > t.Budget

	payers := victims(later, &t.Together)
	t.FraudShareInterval = fraudShareInterval(payers)
	// One match is added, because a rate of zero would make a single matched fraud significant.
	t.chance = chanceOfAtLeast(t.Together.DefraudedPayers, payers, (matchedGood+1)/(allGood+1))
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
