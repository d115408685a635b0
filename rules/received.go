package rules

import (
	"crypto/sha256"
	"slices"

	"github.com/risknet/risknet/risk"
)

// PublishedRules provides all rule sets of the network, active or not. The store implements it.
type PublishedRules interface {
	RulesHead() (risk.RulesHead, error)
	RuleSets() ([]*risk.RuleSet, error)
	RuleSource(version uint32) ([]byte, *risk.RuleSet, error)
}

// CompileReceived compiles a rule set that was sent to a node. It uses [Compile] if the same text
// has already been published, and the stricter [CompileNew] otherwise. Rules copied from the active
// set are exempt from the stricter validation, so that the active set can always be extended.
func CompileReceived(sets PublishedRules, source []byte) (*Program, error) {
	published, err := sets.RuleSets()
	if err != nil {
		return nil, err
	}
	hash := risk.Hash(sha256.Sum256(source))
	if slices.ContainsFunc(published, func(set *risk.RuleSet) bool { return set.Hash == hash }) {
		return Compile(source)
	}
	head, err := sets.RulesHead()
	if err != nil {
		return nil, err
	}
	active, _, err := sets.RuleSource(head.Active)
	if err != nil {
		return nil, err
	}
	return CompileNew(source, active)
}
