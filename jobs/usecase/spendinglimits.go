package usecase

import (
	"slices"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
)

// To the brake, payers who reach a spending limit look like the victims of a faulty rule, and a rollback lets them all
// exceed it. So a limit is exempt once a trial has found no mistake in it, and stays so until it is changed.

// The notes of [ChangeOwnRules] about spending limits.
const (
	LimitIsExempt  WarningKind = "limit_is_exempt"
	LimitIsWatched WarningKind = "limit_is_watched"
)

// planLimits decides the spending limits that need no trial, and leaves the others to [OwnRulesPlan.AddTrial].
func (p *OwnRulesPlan) planLimits(status *apiv1.OwnRulesStatus, active *rules.Program) {
	activeLimits := active.SpendingLimits()
	for _, r := range p.Program.SpendingLimits() {
		old := rules.FindRule(activeLimits, r.ID)
		isUnchanged := old != nil && p.Program.StopsLike(active, r.ID)
		wasExempt := old != nil && old.IsBrakeOff || slices.Contains(status.InForce().ExemptLimits, r.ID)
		switch {
		case r.IsBrakeOff:
		case r.IsBrakeOn:
			p.Warnings.add(LimitIsWatched, i18n.Textf("the brake may roll back the spending limit %s, because it has brake: on", r.ID))
		case !status.SupportsExemptLimits:
			p.noteWatched(r.ID, i18n.Textf("your node runs an earlier release"))
		case isUnchanged && wasExempt:
			p.Call.ExemptLimits = append(p.Call.ExemptLimits, r.ID)
		case old != nil && !wasExempt && isWatching(status.Brake, r.ID): // the old version would hide the same mistake
			p.noteWatched(r.ID, i18n.Textf("a trial can only compare it with a version that the brake is still monitoring"))
		case !isUnchanged:
			p.untriedLimits = append(p.untriedLimits, r.ID)
		}
	}
}

// isWatching reports whether the brake may still roll back a rule.
func isWatching(brake *apiv1.BrakeStatus, id string) bool {
	isBraked := func(r *apiv1.BrakeRule) bool { return r.Rule == id && r.BrakedAtMs != 0 }
	return brake.GetState() == "watching" && !slices.ContainsFunc(brake.Rules, isBraked)
}

// NeedsTrial reports whether a trial decides if a spending limit is exempt from the brake.
func (p *OwnRulesPlan) NeedsTrial() bool { return len(p.untriedLimits) > 0 }

// exemptLimits exempts each new spending limit that has stopped at most limitPPM payments per million. trial may be nil.
// A trial on few payments can miss a mistake, so the limit must also pass the lint's sample of ordinary payments.
func (p *OwnRulesPlan) exemptLimits(trial *apiv1.TrialResult, limitPPM uint32) {
	reach := trial.GetReach()
	total := reach.GetPayments().GetPayments()
	hasRun := total > 0 || trial != nil && !reach.GetEndedEarly() && len(reach.GetMissing()) == 0
	lint := sync.OnceValue(p.RuleWarnings)
	for _, id := range p.untriedLimits {
		stopsMany := func(w rules.Warning) bool { return w.Rule == id && w.StopsMany }
		switch share := stoppedShareOf(trial, id); {
		case !hasRun:
			p.noteWatched(id, i18n.Textf("its trial was skipped or has failed"))
		case share > limitPPM:
			p.noteWatched(id, i18n.Textf("it stopped %s of all payments in its trial, and the brake allows %s", FormatTrialShare(share), explain.FormatMillionths(limitPPM)))
		case slices.ContainsFunc(lint(), stopsMany):
			p.noteWatched(id, i18n.Textf("it would stop many ordinary payments, so its amounts may be in yuan instead of fen"))
		default:
			p.Call.ExemptLimits = append(p.Call.ExemptLimits, id)
			p.Warnings.add(LimitIsExempt, i18n.Textf("the spending limit %s is exempt from the brake; to keep it under the brake, add brake: on", id))
		}
	}
	p.untriedLimits = nil
}

// stoppedShareOf returns how many payments per million a rule has newly stopped in a trial.
func stoppedShareOf(trial *apiv1.TrialResult, id string) uint32 {
	total := max(1, trial.GetReach().GetPayments().GetPayments())
	for _, tally := range trial.GetStopped().GetByRule() {
		if tally.Name == id {
			return uint32(1_000_000 * min(total, tally.GetAll().GetPayments()) / total)
		}
	}
	return 0
}

func (p *OwnRulesPlan) noteWatched(id string, reason i18n.Text) {
	p.Warnings.addWithRemedy(LimitIsWatched, i18n.Textf("warning: the brake may roll back the spending limit %s, because %s", id, reason), problem.Remedy(
		"if its amounts are right, exempt it with `brake: off` or `rules add --only-here --no-brake`",
		"if its amounts are right, set brake: off in that rule"))
}
