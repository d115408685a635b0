package ledgertext

import (
	"context"
	"crypto/sha256"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// RuleSetReader reads the published rule sets from a node.
type RuleSetReader interface {
	RuleSets(ctx context.Context) (*apiv1.RuleSetsResponse, error)
	RuleSource(ctx context.Context, version uint32) ([]byte, error)
}

// ruleSetCache holds the rule sets that a Narrator has read.
type ruleSetCache struct {
	list   []*apiv1.RuleSet
	parsed map[uint32]*rules.Set
}

// publication describes a published rule set by its number and its differences from the set with the
// preceding number. It omits whatever the node cannot supply, so that the ledger stays readable.
func (n *Narrator) publication(ctx context.Context, hash risk.Hash, at time.Time) i18n.Text {
	version := n.ruleSets.findVersion(hash, at)
	if version == 0 {
		if sets, err := n.Node.RuleSets(ctx); err == nil {
			n.ruleSets.list = sets.GetRuleSets()
			version = n.ruleSets.findVersion(hash, at)
		}
	}
	if version == 0 {
		return i18n.Textf("{ledger}published the rule set with hash %s", hash.String()[:16])
	}
	before, after := n.loadRuleSet(ctx, version-1), n.loadRuleSet(ctx, version)
	if before != nil && after != nil {
		if changes := markChanges(explain.Compare(before, after)); len(changes) > 0 && version == 1 {
			return i18n.Textf("{ledger}published rule set %d: %s", version, explain.RuleList(changes))
		} else if len(changes) > 0 { // the preceding set may never have been in force
			return i18n.Textf("{ledger}published rule set %d, compared with set %d: %s", version, version-1, explain.RuleList(changes))
		}
	}
	return i18n.Textf("{ledger}published rule set %d", version)
}

// findVersion returns the number of the set that an entry published, or 0 if it is unknown or
// ambiguous. The same text can be published repeatedly. A set's time is never before its entry's.
func (c *ruleSetCache) findVersion(hash risk.Hash, at time.Time) uint32 {
	var found *apiv1.RuleSet
	for _, set := range c.list {
		switch {
		case string(set.Hash) != string(hash[:]) || set.PublishedAtMs < at.UnixMilli():
		case found == nil:
			found = set
		case found.PublishedAtMs == set.PublishedAtMs:
			return 0
		}
	}
	return found.GetVersion()
}

// loadRuleSet returns nil if the set's text is unavailable, does not match its hash, or cannot be
// parsed. Version 0 is the empty set.
func (n *Narrator) loadRuleSet(ctx context.Context, version uint32) *rules.Set {
	if version == 0 {
		return &rules.Set{}
	}
	if set := n.ruleSets.parsed[version]; set != nil {
		return set
	}
	source, err := n.Node.RuleSource(ctx, version)
	hash := sha256.Sum256(source)
	isSource := func(set *apiv1.RuleSet) bool { return set.Version == version && string(set.Hash) == string(hash[:]) }
	if err != nil || !slices.ContainsFunc(n.ruleSets.list, isSource) {
		return nil
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil
	}
	if n.ruleSets.parsed == nil {
		n.ruleSets.parsed = map[uint32]*rules.Set{}
	}
	n.ruleSets.parsed[version] = set
	return set
}

// markChanges returns rule ids with the marks of "risknet rules diff": + added, - removed, ~ changed.
func markChanges(difference explain.Difference) (marked []string) {
	for _, id := range difference.Added {
		marked = append(marked, "+"+id)
	}
	for _, id := range difference.Removed {
		marked = append(marked, "-"+id)
	}
	for _, change := range difference.Changed {
		marked = append(marked, "~"+change.Rule)
	}
	return slices.Compact(marked) // a rule appears once per changed field
}

func stageAction(p *risk.SetRulesStage) i18n.Text {
	switch p.Stage {
	case risk.RulesEverywhere:
		return i18n.Textf("{ledger}activated rule set %d", p.Version)
	case risk.RulesAtSomeInstitutions:
		return i18n.Textf("{ledger}activated rule set %d at %s", p.Version, listOf(p.Institutions))
	case risk.RulesNotStaged:
		return i18n.Textf("{ledger}ended the rollout of rule set %d", p.Version)
	default:
		return i18n.Textf("{ledger}put rule set %d in shadow mode", p.Version)
	}
}

func listOf(names []string) (list i18n.List) {
	for _, name := range names {
		list = append(list, name)
	}
	return list
}
