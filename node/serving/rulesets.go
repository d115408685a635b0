package serving

import (
	"bytes"
	"crypto/sha256"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// maxFallbacks is the maximum number of older rule sets that a node tries, newest first, if it
// cannot compile the active set.
const maxFallbacks = 3

// RuleSets returns the active rule set, followed by up to maxFallbacks older rule sets.
func RuleSets(st *store.Store) ([]check.RuleSet, error) {
	head, err := st.RulesHead()
	if err != nil {
		return nil, err
	}
	if head.Active == 0 {
		return []check.RuleSet{{}}, nil
	}
	var sets []check.RuleSet
	for version := head.Active; version != 0 && len(sets) <= maxFallbacks; {
		source, set, err := st.RuleSource(version)
		if err != nil || set == nil {
			return sets, err
		}
		sets = append(sets, check.RuleSet{Version: version, Text: source})
		version = set.Previous
	}
	return sets, nil
}

// FillRules fills in the rule sets for an institution's nodes: the active set, its fallbacks, the
// previous set, and any set that runs in shadow without affecting answers. The previous set is
// needed to revert new rules that stop too many payments; see [check.Checker.Brake].
func FillRules(b *check.Batch, st *store.Store, institution string) error {
	sets, err := RuleSets(st)
	if err != nil {
		return err
	}
	activation, err := st.RulesActivation()
	if err != nil {
		return err
	}
	staged, err := st.StagedRules()
	if err != nil {
		return err
	}
	clock, err := st.Clock()
	if err != nil {
		return err
	}
	b.Rules, b.StopLimitPPM = sets, staged.ActiveStopLimit
	// TookBack is the version that a rollback removed, or zero. A set that was restored by a rollback
	// is never reverted automatically, so it needs no previous set.
	if activation.Since != 0 && activation.TookBack == 0 {
		fillFormerSet(b, activation.Since)
	}
	if staged.Version != 0 {
		if err := fillStaged(b, st, &staged, institution); err != nil {
			return err
		}
	}
	b.Off, b.FormerRulesOff = disabledRules(&activation, b.Rules[0], clock.Time), disabledRules(&activation, b.FormerSet, clock.Time)
	return nil
}

// fillStaged adds the rule set that is being rolled out. That set is active at the institutions
// that the network's operator selected, and runs in shadow at all others.
func fillStaged(b *check.Batch, st *store.Store, staged *risk.StagedRules, institution string) error {
	source, _, err := st.RuleSource(staged.Version)
	if err != nil {
		return err
	}
	set := check.RuleSet{Version: staged.Version, Text: source}
	if !staged.IsInForceAt(institution) {
		b.StagedSet = set
		return nil
	}
	sets := []check.RuleSet{set}
	if b.Rules[0].Version != 0 {
		sets = append(sets, b.Rules...)
	}
	b.Rules, b.StopLimitPPM = sets, staged.StopLimitPPM
	fillFormerSet(b, staged.Since)
	return nil
}

// fillFormerSet stores the previous rule set in b.FormerSet. It skips versions that have the same
// text as the active set, because the same rules may have been published twice.
func fillFormerSet(b *check.Batch, since int64) {
	b.FormerSet, b.ActiveSince = check.RuleSet{}, 0
	for _, set := range b.Rules {
		if !bytes.Equal(set.Text, b.Rules[0].Text) {
			b.FormerSet, b.ActiveSince = set, since
			return
		}
	}
}

// disabledRules returns the set's rules that are disabled at the given time.
func disabledRules(activation *risk.RulesActivation, set check.RuleSet, now int64) []check.RuleOff {
	off := []check.RuleOff{}
	if set.Version == 0 {
		return off
	}
	for _, rule := range activation.RulesOffAt(sha256.Sum256(set.Text), now) {
		off = append(off, check.RuleOff{Rule: rule.Rule, Until: rule.Until})
	}
	return off
}
