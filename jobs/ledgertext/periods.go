package ledgertext

import (
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// RulePeriod is a period during which a rule set was active.
type RulePeriod struct {
	Version      uint32
	From, Until  time.Time // Until is zero if the period has not ended
	Institutions []string  // where a staged set was active; empty means everywhere
}

// Text describes the period.
func (p *RulePeriod) Text() i18n.Text {
	from, until := apiv1.FormatMillis(p.From.UnixMilli()), apiv1.FormatMillis(p.Until.UnixMilli())
	isEverywhere := len(p.Institutions) == 0
	switch {
	case isEverywhere && p.Until.IsZero():
		return i18n.Textf("rule set %d has been active since %s", p.Version, from)
	case isEverywhere:
		return i18n.Textf("rule set %d was active from %s until %s", p.Version, from, until)
	case p.Until.IsZero():
		return i18n.Textf("rule set %d has been active at %s since %s", p.Version, listOf(p.Institutions), from)
	}
	return i18n.Textf("rule set %d was active at %s from %s until %s", p.Version, listOf(p.Institutions), from, until)
}

// RuleTimeline derives the periods of the rule sets from ledger entries. The state cannot supply
// them, because it records only the latest activation.
type RuleTimeline struct {
	Periods []*RulePeriod // in the order of their start

	active, staged *RulePeriod       // nil if there is none
	replaced       map[uint32]uint32 // the set to which each set rolls back
}

// Add applies an entry. It must be called for all entries about rules, oldest first.
func (t *RuleTimeline) Add(line *audit.Line) {
	if line.Refusal != "" {
		return
	}
	switch p := line.Params.(type) {
	case *risk.ActivateRules:
		t.activate(p.Version, line.At)
	case *risk.RollbackRules:
		t.switchTo(t.replaced[p.From], line.At)
	case *risk.RestoreRules:
		t.switchTo(p.To, line.At)
	case *risk.SetRulesStage:
		t.stage(p, line.At)
	}
}

func (t *RuleTimeline) activate(version uint32, at time.Time) {
	if t.active == nil {
		t.replaced = map[uint32]uint32{}
	} else {
		t.replaced[version] = t.active.Version
	}
	t.switchTo(version, at)
}

// switchTo makes a set active everywhere, which also ends a rollout.
func (t *RuleTimeline) switchTo(version uint32, at time.Time) {
	t.endRollout(at)
	if t.active != nil {
		t.active.Until = at
	}
	t.active = &RulePeriod{Version: version, From: at}
	t.Periods = append(t.Periods, t.active)
}

func (t *RuleTimeline) stage(p *risk.SetRulesStage, at time.Time) {
	if p.Stage == risk.RulesEverywhere {
		if t.active == nil || t.active.Version != p.Version { // otherwise only the stop limit changes
			t.activate(p.Version, at)
		}
		return
	}
	if t.staged != nil && t.staged.Version == p.Version && slices.Equal(t.staged.Institutions, p.Institutions) {
		return
	}
	t.endRollout(at)
	if p.Stage == risk.RulesAtSomeInstitutions {
		t.staged = &RulePeriod{Version: p.Version, From: at, Institutions: p.Institutions}
		t.Periods = append(t.Periods, t.staged)
	}
}

func (t *RuleTimeline) endRollout(at time.Time) {
	if t.staged != nil {
		t.staged.Until = at
		t.staged = nil
	}
}
