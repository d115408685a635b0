package simulation

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

// AmountRule is the id of a rule that knows the simulation, in which all payments above 220 are frauds.
// It runs only on simulated payments.
const AmountRule = "simulation-above-220"

const amountRuleText = `
id: ` + AmountRule + `
phase: in
when: payment.amount > 22000
advice: step_up
reason: {en: Unusually large amount for a single payment., zh: 单笔金额异常偏大。}
`

// watchPayersRules are the starter rules that Options.WatchPayers takes out of shadow.
var watchPayersRules = []string{"unusual-amount", "unusual-amount-after-sign"}

func (p *plan) compileRules() (err error) {
	source := p.options.Rules
	if source == nil {
		source = industry.Complete
	}
	p.hasAmountRule = p.history.IsSimulated && !p.options.NoAmountRule
	if p.networkRules, err = editRules(source, runBothPhases, p.watchPayers, p.addAmountRule); err != nil {
		return err
	}
	if p.network, err = rules.Compile(p.networkRules); err != nil {
		return err
	}
	p.neededFacts = *p.network.NeededFacts()
	if p.options.OwnRules == nil {
		return nil
	}
	if source, err = editRules(p.options.OwnRules, runBothPhases); err != nil {
		return err
	}
	if p.ownRules, err = rules.CompileOwn(source); err != nil {
		return err
	}
	p.neededFacts.Merge(p.ownRules.NeededFacts())
	return nil
}

// editRules changes the list of rules in the text of a valid set.
func editRules(source []byte, edits ...func(list *yaml.Node) error) ([]byte, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(source, &document); err != nil {
		return nil, err
	}
	if len(document.Content) == 0 || valueOf(document.Content[0], "rules") == nil {
		return source, nil
	}
	for _, edit := range edits {
		if err := edit(valueOf(document.Content[0], "rules")); err != nil {
			return nil, err
		}
	}
	return yaml.Marshal(&document)
}

// valueOf returns the value of a key in a mapping, or nil.
func valueOf(mapping *yaml.Node, key string) *yaml.Node {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if pair[0].Value == key && len(pair) == 2 {
			return pair[1]
		}
	}
	return nil
}

// runBothPhases lets the rules of the phase pre run in the phase in too. A payment passes both,
// and is checked once.
func runBothPhases(list *yaml.Node) error {
	for _, rule := range list.Content {
		phase := valueOf(rule, "phase")
		if phase == nil {
			continue
		}
		var names []string
		if phase.Decode(&names) != nil {
			names = []string{phase.Value}
		}
		if slices.Contains(names, risk.PhasePre.String()) && !slices.Contains(names, risk.PhaseIn.String()) {
			if err := phase.Encode(append(names, risk.PhaseIn.String())); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *plan) watchPayers(list *yaml.Node) error {
	if !p.options.WatchPayers {
		return nil
	}
	isFound := false
	for _, rule := range list.Content {
		if id := valueOf(rule, "id"); id == nil || !slices.Contains(watchPayersRules, id.Value) {
			continue
		}
		isFound = true
		if mode := valueOf(rule, "mode"); mode != nil {
			mode.SetString(rules.On.String())
		}
	}
	if !isFound {
		return problem.Usage.Wrap(problem.Errorf("watch-payers: the rule set has no rule %s; add it, or omit this flag", watchPayersRules[0]))
	}
	return nil
}

func (p *plan) addAmountRule(list *yaml.Node) error {
	if !p.hasAmountRule {
		return nil
	}
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(amountRuleText), &document); err != nil {
		return err
	}
	list.Content = append(list.Content, document.Content...)
	return nil
}

// programs returns the network's set, and the own one if there is any.
func (p *plan) programs() []*rules.Program {
	if p.ownRules == nil {
		return []*rules.Program{p.network}
	}
	return []*rules.Program{p.network, p.ownRules}
}

// findRulesThatCannotMatch returns the fields that the history lacks, by the id of each rule that needs them.
func (p *plan) findRulesThatCannotMatch() map[string][]string {
	isAbsent := func(fact string) bool { return fieldOfFact(fact) != "" && !p.history.HasField(fieldOfFact(fact)) }
	blank := risk.Payment{Currency: p.history.Currency(&p.history.Payments[0]), Purpose: risk.PurposeScreening}
	lacking := map[string][]string{}
	if payee := risk.RolePayee.String(); !p.history.HasField(payee) {
		lacking[scorecard.Listings] = []string{payee}
	}
	for _, program := range p.programs() {
		for id, facts := range program.RulesThatNeed(isAbsent, blank) {
			for _, fact := range facts {
				lacking[id] = append(lacking[id], fieldOfFact(fact))
			}
			slices.Sort(lacking[id])
			lacking[id] = slices.Compact(lacking[id])
		}
		for _, r := range program.Rules() {
			if !r.In(risk.PhaseIn) && !p.history.HasField("phase") {
				lacking[r.ID] = append(lacking[r.ID], "phase")
			}
		}
	}
	return lacking
}

// fieldOfFact returns the field for [history.History.HasField] that a fact comes from, or "" if it
// needs none.
func fieldOfFact(fact string) string {
	switch subject, name, _ := strings.Cut(fact, "."); {
	case strings.HasPrefix(fact, risk.FactPrefix):
		return fact
	case subject == "any":
		return ""
	case subject != "payment":
		return subject
	case name == fieldAmount || slices.Contains(history.DetailFields[:], name):
		return name
	}
	return ""
}

const fieldAmount = "amount"
