package explain

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const maxRulesShown = 30

// RuleList formats a list of rule ids, truncated after maxRulesShown.
func RuleList(ids []string) Text {
	var texts commaList
	for _, id := range ids[:min(len(ids), maxRulesShown)] {
		texts = append(texts, id)
	}
	if omitted := len(ids) - maxRulesShown; omitted > 0 {
		return Textf("%s and %d more", "%s 等，另有 %d 条", texts, omitted)
	}
	return Textf("%s", "%s", texts)
}

// FieldChange is a changed field of a rule.
type FieldChange struct{ Rule, Field, Before, After string }

// Difference describes how two rule sets differ. Added and Removed hold rule ids.
type Difference struct {
	Added, Removed []string
	Changed        []FieldChange
}

// Compare returns the differences between two rule sets.
func Compare(before, after *rules.Set) Difference {
	difference, oldRules := Difference{}, map[string]*rules.Rule{}
	for _, r := range before.Rules {
		oldRules[r.ID] = r
	}
	for _, rule := range after.Rules {
		oldRule := oldRules[rule.ID]
		delete(oldRules, rule.ID)
		if oldRule == nil {
			difference.Added = append(difference.Added, rule.ID)
			continue
		}
		oldFields, newFields := ruleFields(oldRule), ruleFields(rule)
		for i := range oldFields {
			if oldFields[i] != newFields[i] {
				difference.Changed = append(difference.Changed, FieldChange{rule.ID, oldFields[i].name, oldFields[i].value, newFields[i].value})
			}
		}
	}
	for _, rule := range before.Rules {
		if oldRules[rule.ID] != nil {
			difference.Removed = append(difference.Removed, rule.ID)
		}
	}
	return difference
}

type ruleField struct{ name, value string }

func ruleFields(r *rules.Rule) []ruleField {
	return []ruleField{{"when", r.When}, {"advice", r.Advice.String()}, {"mode", r.Mode.String()},
		{"phases", fmt.Sprintf("%03b", r.Phases>>1)}, {"code", fmt.Sprint(r.Code)},
		{"reason", r.ReasonEN}, {"reason_zh", r.ReasonZH}}
}

// Summary explains the changes when one rule set replaces another.
func Summary(before, after *rules.Set) (texts []Text) {
	add := func(english, chinese string, args ...any) { texts = append(texts, Textf(english, chinese, args...)) }
	oldRules, difference := map[string]*rules.Rule{}, Compare(before, after)
	for _, r := range before.Rules {
		oldRules[r.ID] = r
	}
	if n := len(difference.Removed); n > 0 {
		add("%[1]s %[3]s: %[2]s", "停用 %[1]s：%[2]s", countText(n, "rule", "条规则"), RuleList(difference.Removed), pluralize(n, "ends", "end"))
	}
	if n := len(difference.Added); n > 0 {
		add("%[1]s %[3]s new: %[2]s", "新增 %[1]s：%[2]s", countText(n, "rule", "条规则"), RuleList(difference.Added), pluralize(n, "is", "are"))
	}
	for _, rule := range after.Rules {
		if oldRule := oldRules[rule.ID]; oldRule != nil {
			if changes := ruleChanges(oldRule, rule); len(changes) > 0 {
				add("rule %s %s", "规则 %s %s", rule.ID, changes)
			}
		}
	}
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		if oldAdvice, newAdvice := before.OnError[phase], after.OnError[phase]; oldAdvice != newAdvice {
			add("a rule that fails in phase %s advises %s instead of %s", "%s阶段规则执行出错时，建议措施为“%s”，原为“%s”", Keyword(phase.String()), Keyword(newAdvice.String()), Keyword(oldAdvice.String()))
		}
	}
	if before.UTCOffset != after.UTCOffset {
		add("hours and weekdays use the time zone UTC%s instead of UTC%s", "小时与星期按 UTC%s 计算，原为 UTC%s", formatOffset(after.UTCOffset), formatOffset(before.UTCOffset))
	}
	if before.Name != after.Name {
		add("the set is named %s instead of %s", "规则集名称为 %s，原为 %s", after.Name, before.Name)
	}
	return texts
}

func pluralize(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

func formatOffset(offset time.Duration) string {
	return time.Unix(0, 0).In(time.FixedZone("", int(offset.Seconds()))).Format("-07:00")
}

// ruleChanges explains the differences between two versions of a rule.
func ruleChanges(before, after *rules.Rule) (changes commaList) {
	add := func(differs bool, english, chinese string, args ...any) {
		if differs {
			changes = append(changes, Textf(english, chinese, args...))
		}
	}
	add(before.Advice != after.Advice, "advises %s instead of %s", "建议措施改为“%s”，原为“%s”", Keyword(after.Advice.String()), Keyword(before.Advice.String()))
	add(before.Mode != after.Mode && after.Mode == rules.Shadow, "now runs in shadow mode, without effect", "改为影子模式，不再影响结果")
	add(before.Mode != after.Mode && after.Mode == rules.On, "now takes effect instead of running in shadow mode", "由影子模式转为正式生效")
	add(before.Phases != after.Phases, "runs in phase %s instead of %s", "执行阶段改为%s，原为%s", keywordList(after.PhaseNames()), keywordList(before.PhaseNames()))
	add(before.When != after.When, "has a different condition", "触发条件已修改")
	add(before.Code != after.Code, "has risk code %d instead of %d", "风险类型代码改为 %d，原为 %d", after.Code, before.Code)
	add(before.ReasonEN != after.ReasonEN || before.ReasonZH != after.ReasonZH, "gives a different reason", "理由已修改")
	return changes
}

// NotTried is the text of [Effect.Trial] if a rule set or policy has not been tested on past
// payments.
const NotTried = "not tried"

// trialResult returns the trial result attached to the draft. A trial replays past payments against
// a rule set. trialResult returns [NotTried] if the draft has no result for program.
func (e *Explainer) trialResult(program *rules.Program) string {
	if e.trial != nil && e.trial.Set == program.Hash().String() {
		return oneLine(e.trial.Text)
	}
	return NotTried
}

// explainActivationEverywhere explains a command that activates a rule set on every node at once.
func (e *Explainer) explainActivationEverywhere(ctx context.Context, effect *Effect, version uint32) error {
	sets, err := e.node.RuleSets(ctx)
	if err != nil {
		return err
	}
	return e.explainActivation(ctx, effect, sets, &risk.SetRulesStage{Version: version, Stage: risk.RulesEverywhere, StopLimitPPM: risk.DefaultStopLimit})
}

// explainActivation explains the activation of a rule set and how it differs from the current set.
func (e *Explainer) explainActivation(ctx context.Context, effect *Effect, sets *apiv1.RuleSetsResponse, params *risk.SetRulesStage) error {
	version := params.Version
	source, err := e.node.RuleSource(ctx, version)
	if err != nil {
		return err
	}
	program, err := rules.Compile(source)
	if err != nil {
		// The caller prefixes this error with the name of the draft.
		return fmt.Errorf("puts rule set %d in force, which this program cannot read (%w); sign with a newer version", version, err)
	}
	effect.Set, effect.Trial = version, e.trialResult(program)
	effect.addRuleSetReplacement(params, program.Name(), len(program.Rules()), sets.Active)
	for _, w := range program.Warnings() {
		effect.Warnings = append(effect.Warnings, Textf("rule %q: %s", "规则 %q：%s", w.Rule, w.Text))
	}
	effect.Warnings = append(effect.Warnings, ReenabledRuleWarnings(sets, version, program.Rules())...)
	if sets.Active == 0 {
		return nil
	}
	if err := e.explainChanges(ctx, effect, source, sets.Active); err != nil {
		return err
	}
	effect.addStopLimit(params, sets.Active)
	return nil
}

// explainChanges explains the differences between the source of a rule set and the active rule set.
func (e *Explainer) explainChanges(ctx context.Context, effect *Effect, source []byte, active uint32) error {
	after, err := rules.Parse(source)
	if err != nil {
		return err
	}
	activeSource, err := e.node.RuleSource(ctx, active)
	if err != nil {
		return err
	}
	before, err := rules.Parse(activeSource)
	if err != nil {
		return fmt.Errorf("replaces rule set %d, which this program cannot read; sign with a newer version", active)
	}
	changes := Summary(before, after)
	if len(changes) == 0 {
		changes = []Text{Textf("the rules are the same", "规则没有变化")}
	}
	effect.Does = append(effect.Does, changes...)
	oldConditions := map[string]string{}
	for _, r := range before.Rules {
		oldConditions[r.ID] = r.When
	}
	for _, rule := range after.Rules {
		if oldCondition, existed := oldConditions[rule.ID]; !existed || oldCondition != rule.When {
			effect.addEffect("rule %s advises %s when %s", "规则 %s 的建议措施为“%s”，触发条件：%s", rule.ID, Keyword(rule.Advice.String()), rule.When)
		}
	}
	return nil
}

// ReenabledRuleWarnings warns about rules that are switched off now but would run again if the given version
// were activated.
func ReenabledRuleWarnings(sets *apiv1.RuleSetsResponse, version uint32, after []*rules.Rule) (texts []Text) {
	hashes := map[uint32]string{}
	for _, set := range sets.RuleSets {
		hashes[set.Version] = string(set.Hash)
	}
	if hashes[version] == hashes[sets.Active] {
		return nil
	}
	for _, disabled := range sets.Off {
		if slices.ContainsFunc(after, func(r *rules.Rule) bool { return r.ID == disabled.Rule }) {
			texts = append(texts, Textf("rule %s is off until %s, but activating this set would turn it on again immediately", "规则 %s 已停用至 %s，而本规则集包含该规则：启用后将立即恢复", disabled.Rule, formatUTC(disabled.UntilMs)))
		}
	}
	return texts
}

// WasInForce reports whether a rule set with this source has ever been active. Reactivating such a
// set needs only one signature.
func WasInForce(sets *apiv1.RuleSetsResponse, source []byte) bool {
	hash := sha256.Sum256(source)
	return slices.ContainsFunc(sets.RuleSets, func(set *apiv1.RuleSet) bool {
		return string(set.Hash) == string(hash[:]) && set.State != risk.RulesPublished.String()
	})
}

// RuleInForce looks up a rule by id. version must be the version of the active rule set.
func RuleInForce(ctx context.Context, node Node, version uint32, id string) (*rules.Rule, error) {
	source, err := node.RuleSource(ctx, version)
	if err != nil {
		return nil, err
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil, fmt.Errorf("rules: rule set %d requires a newer version; update risknet", version)
	}
	var ids []string
	for _, rule := range set.Rules {
		if rule.ID == id {
			return rule, nil
		}
		ids = append(ids, rule.ID)
	}
	return nil, fmt.Errorf("rule: rule set %d, which is in force, has no rule %q%s", version, id, rules.Suggest(id, ids))
}

// explainRules explains commands that switch a rule on or off, restore an earlier rule set, or
// change the rollout stage of a rule set.
func (e *Explainer) explainRules(ctx context.Context, effect *Effect, params risk.Params) error {
	if p, ok := params.(*risk.SetRulesStage); ok {
		return e.explainStage(ctx, effect, p)
	}
	if p, ok := params.(*risk.RestoreRules); ok {
		effect.addEffect("restores rule set %d on every node, in place of %d", "在所有节点恢复规则集 %d，取代规则集 %d", p.To, p.From)
		return nil
	}
	p, ok := params.(*risk.SwitchRule)
	if !ok || p.Millis == 0 {
		effect.addEffect("turns rule %s of rule set %d on again, on every node", "在所有节点恢复规则 %s（规则集 %d）", p.Rule, p.Version)
		return nil
	}
	effect.addEffect("turns rule %s of rule set %d off for %gh, starting when this command is sent: every node skips the rule", "停用规则 %s（规则集 %d）%g 小时，自提交时起算：所有节点跳过该规则", p.Rule, p.Version,
		time.Duration(p.Millis*int64(time.Millisecond)).Hours())
	rule, err := RuleInForce(ctx, e.node, p.Version, p.Rule)
	if err == nil {
		effect.addEffect("the rule advises %s when %s", "该规则的建议措施为“%s”，触发条件：%s", Keyword(rule.Advice.String()), rule.When)
	}
	return err
}
