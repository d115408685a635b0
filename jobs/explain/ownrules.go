package explain

import (
	"context"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/rules"
)

// explainOwnRules explains an inbox entry about the institution's own rule set.
func explainOwnRules(e *apiv1.InboxEntry) []Text {
	if len(e.Steps) == 2 {
		lost, winner := e.Steps[0], e.Steps[1]
		return []Text{
			i18n.Textf("own rule set %s, published by %s on node %s, was superseded by %s, published by %s on node %s, because neither node knew about the other's set",
				lost.What, lost.By, lost.Node, winner.What, winner.By, winner.Node),
			i18n.Textf("view it with risknet rules show --only-here %s, and republish any missing changes", lost.What),
		}
	}
	if len(e.Rules) == 0 {
		return []Text{i18n.Textf("own rule set %s was replaced, or its brake was changed", e.OwnRules)}
	}
	return []Text{
		i18n.Textf("your nodes rolled back these rules in own rule set %s: %s", e.OwnRules, ruleIDsAsCommaList(e.Rules)),
		i18n.Textf("payments that they would stop now pass, but during a fraud attack the rules may be right; review the stopped payments"),
		i18n.Textf("if the rules are wrong, fix them; if they are right, add them again with risknet rules add --only-here --no-brake (brake: off in a file), run risknet rules brake off --only-here, or republish the set with a higher --may-stop"),
	}
}

// explainAlteredRules explains an inbox entry about the own set, or at the hub about the network's set.
func explainAlteredRules(e *apiv1.InboxEntry) []Text {
	if len(e.Rules) == 0 {
		return nil
	}
	set := i18n.Textf("your own rule set")
	if e.RulesVersion != 0 {
		set = i18n.Textf("the network's rule set")
	}
	return []Text{
		i18n.Textf("in %s, YAML has dropped a leading ! or another part of these rules, so they may stop the wrong payments: %s", set, ruleIDsAsCommaList(e.Rules)),
		i18n.Textf("run risknet rules lint on the set to see each place, then correct the rules and publish them"),
	}
}

// factChanges explains how the declared facts of two own sets differ.
func factChanges(before, after []*rules.Declaration) (texts []Text) {
	find := func(list []*rules.Declaration, name string) *rules.Declaration {
		if i := slices.IndexFunc(list, func(d *rules.Declaration) bool { return d.Name == name }); i >= 0 {
			return list[i]
		}
		return nil
	}
	for _, d := range after {
		switch old := find(before, d.Name); {
		case old != nil && old.Type() == d.Type() && old.Default() == d.Default() && old.IsRequired == d.IsRequired:
		case d.IsRequired:
			texts = append(texts, i18n.Textf("facts.%s is now %s, and required", d.Name, d.Type()))
		default:
			texts = append(texts, i18n.Textf("facts.%s is now %s, with the default %s", d.Name, d.Type(), d.Default()))
		}
	}
	for _, d := range before {
		if find(after, d.Name) == nil {
			texts = append(texts, i18n.Textf("facts.%s is no longer declared", d.Name))
		}
	}
	return texts
}

// OwnRulesReader is the part of a client that reads own rule sets.
type OwnRulesReader interface {
	OwnRules(ctx context.Context, name string) (*apiv1.OwnRulesStatus, error)
}

// OwnProgramOf returns the own set that an answer names, or nil if it cannot be read.
func OwnProgramOf(ctx context.Context, c OwnRulesReader, answer *apiv1.CheckResponse) *rules.Program {
	if answer.GetOwnRules() == "" {
		return nil
	}
	status, err := c.OwnRules(ctx, answer.OwnRules)
	if err != nil {
		return nil
	}
	program, _ := rules.CompileOwn(status.Source) // it may be from a newer version
	return program
}

// ProgramsOf returns the network's set and the own set of an answer, as far as they can be read.
func ProgramsOf(ctx context.Context, c *client.Client, answer *apiv1.CheckResponse) (programs []*rules.Program) {
	if source, err := c.RuleSource(ctx, answer.GetRulesVersion()); err == nil {
		if program, err := rules.Compile(source); err == nil {
			programs = append(programs, program)
		}
	}
	if own := OwnProgramOf(ctx, c, answer); own != nil {
		programs = append(programs, own)
	}
	return programs
}

// OwnFacts lists the own facts of a decision.
func OwnFacts(d *apiv1.Decision) Text {
	var list i18n.List
	for _, name := range slices.Sorted(maps.Keys(d.OwnFacts)) {
		if value := d.OwnFacts[name]; value != "" {
			list = append(list, name+" "+value)
		} else {
			list = append(list, i18n.Textf("{fact}%s (no value)", name))
		}
	}
	return i18n.Textf("%s", list)
}

// OwnSetChanges compares two own sets. A source that is empty, or from a newer version, counts as a set
// without rules.
func OwnSetChanges(before, after []byte) []Text {
	emptyLike := func(p *rules.Program) *rules.Set {
		return &rules.Set{Name: p.Name(), UTCOffset: p.UTCOffset(), OnError: p.Set().OnError}
	}
	oldProgram, oldErr := rules.CompileOwn(before)
	newProgram, newErr := rules.CompileOwn(after)
	switch {
	case oldErr != nil && newErr != nil:
		return nil
	case oldErr != nil:
		return Summary(emptyLike(newProgram), newProgram.Set())
	case newErr != nil:
		return Summary(oldProgram.Set(), emptyLike(oldProgram))
	}
	return Summary(oldProgram.Set(), newProgram.Set())
}
