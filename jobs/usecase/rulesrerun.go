package usecase

import (
	"bytes"
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The network gives each publication a new version, even of the same text, and activates a set whatever it replaces.
// The guards in this file make repeated and delayed commands safe. They belong to the client, because nodes of
// different releases must apply each command alike.

// RulesWereRolledBack warns of a text that the hub has rolled back.
const RulesWereRolledBack WarningKind = "rules_were_rolled_back"

// set returns nil if there is no such version.
func (s *RulesState) set(version uint32) *apiv1.RuleSet {
	if i := slices.IndexFunc(s.RuleSets, func(set *apiv1.RuleSet) bool { return set.Version == version }); i >= 0 {
		return s.RuleSets[i]
	}
	return nil
}

// IsActiveText reports whether publishing source would give the text of the active set.
func (s *RulesState) IsActiveText(source []byte) bool {
	return bytes.Equal(s.set(s.Active).GetHash(), client.RuleSetHash(source))
}

// RollbackWarnings warns if source was rolled back when it was last in force.
func (s *RulesState) RollbackWarnings(source []byte) (warnings Warnings) {
	hash := client.RuleSetHash(source)
	var last *apiv1.RuleSet
	for _, set := range s.RuleSets {
		if bytes.Equal(set.Hash, hash) && set.State != risk.RulesPublished.String() && set.Version > last.GetVersion() {
			last = set
		}
	}
	if last.GetState() == risk.RulesRolledBack.String() && !s.IsActiveText(source) {
		warnings.add(RulesWereRolledBack, i18n.Textf("warning: this is the text of rule set %d, which was rolled back; activating it brings the same rules back", last.Version))
	}
	return warnings
}

// rollBackCopies continues a rollback while the restored set has the text of the one that was rolled back. Each step
// names the set that it replaces, so it cannot undo a colleague's change.
func (p *RulesPlan) rollBackCopies(ctx context.Context, author *client.Author, receipt *apiv1.Receipt) (*apiv1.Receipt, error) {
	unwanted := p.Before.set(p.Before.Active).GetHash()
	for replaced := p.Before.Active; ; {
		state, err := ReadRulesState(ctx, p.node)
		if err != nil || state.Active == replaced || !bytes.Equal(state.set(state.Active).GetHash(), unwanted) {
			return receipt, err
		}
		replaced = state.Active
		if receipt, err = author.Do(ctx, &risk.RollbackRules{From: replaced}, nil, nil); err != nil {
			return receipt, problem.Errorf("rules: rule set %d has the same text as %d and is now in force, because the attempt to roll it back as well failed: %w", replaced, p.Before.Active, err)
		}
	}
}

// VerifyRulesDraft fails if a draft would remove or change rules of a set that became active after the draft was
// written, because its author cannot have seen them.
func VerifyRulesDraft(ctx context.Context, node explain.Node, draft *client.CommandDraft) error {
	commands, _ := draft.Commands()
	for _, command := range commands {
		version := activatedVersion(command.Params)
		if version == 0 {
			continue
		}
		state, err := ReadRulesState(ctx, node)
		if err != nil {
			return err
		}
		set := state.set(version)
		writtenAt := max(command.Time, set.GetPublishedAtMs()) // the author's clock may be slow
		if set.GetState() != risk.RulesPublished.String() || state.ActiveSinceMs <= writtenAt {
			continue
		}
		lost, err := rulesLostBy(ctx, node, version, state.Active)
		if err != nil {
			return err
		}
		if len(lost) > 0 {
			return problem.Errorf("draft: rule set %d became active after this draft was written, and rule set %d would remove or change its rules %s; nothing was sent. Base the change on the active set, and write a new draft",
				state.Active, version, explain.RuleList(lost))
		}
	}
	return nil
}

// activatedVersion returns the set that a command puts in force at some or all nodes, or zero.
func activatedVersion(params risk.Params) uint32 {
	switch p := params.(type) {
	case *risk.ActivateRules:
		return p.Version
	case *risk.SetRulesStage:
		if p.Stage == risk.RulesAtSomeInstitutions || p.Stage == risk.RulesEverywhere {
			return p.Version
		}
	}
	return 0
}

// rulesLostBy returns the ids of the active set's rules that another version removes or changes.
func rulesLostBy(ctx context.Context, node explain.Node, version, active uint32) ([]string, error) {
	var sets [2]*rules.Set
	for i, v := range []uint32{active, version} {
		source, err := node.RuleSource(ctx, v)
		if err != nil {
			return nil, err
		}
		if sets[i], err = rules.Parse(source); err != nil {
			return nil, problem.Errorf("rules: rule set %d requires a newer version; update risknet", v)
		}
	}
	difference := explain.Compare(sets[0], sets[1])
	lost := difference.Removed
	for _, change := range difference.Changed {
		lost = append(lost, change.Rule)
	}
	slices.Sort(lost)
	return slices.Compact(lost), nil
}
