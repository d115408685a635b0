package serving

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// ruleCounts holds the counters for one rule set. It is replaced with the rule set, so that the
// counters of old rules are freed.
type ruleCounts struct {
	setHash risk.Hash             // hash of the rule set
	byID    map[string]*ruleCount // immutable
}

type ruleCount struct {
	mode    string // "on", or "shadow" if the rule does not affect answers
	answers atomic.Uint64
}

// currentRuleCounts returns the counters for the active rules. A rule keeps its counter across rule
// sets as long as its id and mode stay the same.
func (m *Metrics) currentRuleCounts(view *check.View) *ruleCounts {
	for {
		current := m.rules.Load()
		if view.Program == nil {
			return current // nil if no rule set has been active yet
		}
		if current != nil && current.setHash == view.Program.Hash() {
			return current
		}
		updated := &ruleCounts{setHash: view.Program.Hash(), byID: map[string]*ruleCount{}}
		for _, rule := range view.Program.Rules() {
			count := &ruleCount{mode: rule.Mode.String()}
			if current != nil && current.byID[rule.ID] != nil && current.byID[rule.ID].mode == count.mode {
				count = current.byID[rule.ID]
			}
			updated.byID[rule.ID] = count
		}
		if m.rules.CompareAndSwap(current, updated) {
			return updated
		}
	}
}

// RuleAnswers is a [prometheus.Collector]. It exports one counter of answers for each active rule.
type RuleAnswers struct {
	Metrics *Metrics
	View    func() *check.View // returns the current view
}

var ruleAnswersDesc = prometheus.NewDesc("risknet_rule_answers_total",
	"Decisions per rule in the active set. mode=on counts the decisions that the rule determined. mode=shadow counts matches that did not affect the decision.",
	[]string{"rule", "mode"}, nil)

// Describe implements [prometheus.Collector].
func (r RuleAnswers) Describe(descriptions chan<- *prometheus.Desc) { descriptions <- ruleAnswersDesc }

// Collect implements [prometheus.Collector].
func (r RuleAnswers) Collect(metrics chan<- prometheus.Metric) {
	counts := r.Metrics.currentRuleCounts(r.View())
	if counts == nil {
		return
	}
	for id, count := range counts.byID {
		metrics <- prometheus.MustNewConstMetric(ruleAnswersDesc, prometheus.CounterValue, float64(count.answers.Load()), id, count.mode)
	}
}
