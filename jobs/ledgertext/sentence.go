// Package ledgertext describes the ledger's history in words, for the command line and the console.
package ledgertext

import (
	"context"
	"fmt"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// Narrator turns ledger entries into sentences. It is not safe for concurrent use.
type Narrator struct {
	// Institution returns the name to show for a reporting id.
	Institution func(reporter string) string
	// Keys holds the names of signing keys; see [KeyNames].
	Keys map[risk.ID]string
	// Term, if set, labels a protocol term such as a stage or a role.
	Term func(fmt.Stringer) string
	// Node supplies the numbers and texts of rule sets, which the entries do not contain.
	Node RuleSetReader

	ruleSets ruleSetCache
}

// Sentence says who signed an entry and what it did, as in
// "Clearing-House (keys 17943ecb, 77a1811e) published rule set 5, compared with set 4: +big-jewellery".
func (n *Narrator) Sentence(ctx context.Context, line *audit.Line) i18n.Text {
	return i18n.Textf("{ledger}%s %s", n.signers(line), n.action(ctx, line))
}

// signers names the author with its keys, followed by any other institution that signed.
func (n *Narrator) signers(line *audit.Line) i18n.Text {
	text := n.institutionWithKeys(line.Author, line.Signers)
	named := []risk.ID{line.Author}
	for _, signer := range line.Signers {
		if !slices.Contains(named, signer.Reporter) {
			named = append(named, signer.Reporter)
			text = i18n.Textf("{ledger}%s and %s", text, n.institutionWithKeys(signer.Reporter, line.Signers))
		}
	}
	return text
}

// shortKeyDigits is the number of hex digits that identify a key in a sentence.
const shortKeyDigits = 8

func (n *Narrator) institutionWithKeys(reporter risk.ID, signers []risk.Signer) i18n.Text {
	var keys i18n.List
	for _, signer := range signers {
		if signer.Reporter != reporter {
			continue
		}
		label := signer.Key.String()[:shortKeyDigits]
		if name := n.Keys[signer.Key]; name != "" {
			label = name + " " + label
		}
		keys = append(keys, label)
	}
	name := n.Institution(reporter.String())
	switch len(keys) {
	case 0:
		return i18n.Pair("%s", "", name)
	case 1:
		return i18n.Textf("{ledger}%s (key %s)", name, keys)
	}
	return i18n.Textf("{ledger}%s (keys %s)", name, keys)
}

func (n *Narrator) action(ctx context.Context, line *audit.Line) i18n.Text {
	kind, isKnown := findKind(line.Kind)
	if !isKnown {
		return i18n.Textf("{ledger}sent a %s command", line.Kind)
	}
	if line.Refusal != "" {
		attempt := i18n.Textf("{ledger}tried to %s", i18n.Pair(kind.Description(), kind.DescriptionInChinese()))
		if line.Said.Format == "" {
			return attempt
		}
		return i18n.Textf("%s: %s", attempt, n.target(line.Said))
	}
	switch p := line.Params.(type) {
	case *risk.PublishRules:
		return n.publication(ctx, p.Hash, line.At)
	case *risk.SetRulesStage:
		return stageAction(p)
	}
	return i18n.Textf(actions[kind], n.target(line.Said))
}

func findKind(name string) (risk.CommandKind, bool) {
	for kind := range actions {
		if kind.String() == name {
			return kind, true
		}
	}
	return 0, false
}

// target replaces the reporting ids and protocol terms in a phrase with their names.
func (n *Narrator) target(p audit.Phrase) i18n.Text {
	args := slices.Clone(p.Args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case risk.ID:
			args[i] = n.Institution(arg.String())
		case fmt.Stringer:
			if n.Term != nil {
				args[i] = n.Term(arg)
			}
		}
	}
	if p.Format == "" || p.Format == "%s" { // nothing to translate
		return i18n.Pair("%s", "", fmt.Sprint(args...))
	}
	return i18n.Textf(p.Format, args...)
}
