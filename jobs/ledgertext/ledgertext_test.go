package ledgertext

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

var (
	hub, bank = risk.ID{1}, risk.ID{2}
	li        = risk.Signer{Reporter: hub, Key: risk.ID{0x17, 0x94, 0x3e, 0xcb}}
	wang      = risk.Signer{Reporter: hub, Key: risk.ID{0x77, 0xa1, 0x81, 0x1e}}
)

// entry returns a command of the hub that was accepted at the given second.
func entry(second int64, params risk.Params, signers ...risk.Signer) *audit.Line {
	return audit.DescribeLeaf(0, &risk.Leaf{At: second * 1000}, &risk.Command{Author: hub, Signers: signers, Params: params})
}

func refused(line *audit.Line) *audit.Line {
	line.Refusal = "needs_cosigner"
	return line
}

// publishedSets is a node at which set N was published at second N.
type publishedSets []string

func (p publishedSets) RuleSets(context.Context) (*apiv1.RuleSetsResponse, error) {
	sets := &apiv1.RuleSetsResponse{}
	for i, source := range p {
		hash := sha256.Sum256([]byte(source))
		sets.RuleSets = append(sets.RuleSets, &apiv1.RuleSet{Version: uint32(i + 1), Hash: hash[:], PublishedAtMs: int64(i+1) * 1000})
	}
	return sets, nil
}

func (p publishedSets) RuleSource(_ context.Context, version uint32) ([]byte, error) {
	return []byte(p[version-1]), nil
}

func ruleSet(advice string, ids ...string) string {
	var source strings.Builder
	source.WriteString("name: test\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n")
	for _, id := range ids {
		fmt.Fprintf(&source, "  - {id: %s, phase: [in], when: payment.amount > 5, advice: %s, reason: {en: Large., zh: 大额。}}\n", id, advice)
	}
	return source.String()
}

func TestSentenceSaysWhoDidWhat(t *testing.T) {
	sets := publishedSets{ruleSet("deny", "a", "b"), ruleSet("step_up", "a", "big-jewellery"), ruleSet("deny", "a", "b"), "unreadable"}
	publish := func(version int64) *audit.Line {
		return entry(version, &risk.PublishRules{Hash: sha256.Sum256([]byte(sets[version-1]))}, wang)
	}
	names := map[string]string{hub.String(): "Clearing-House", bank.String(): "100%s Bank"}
	narrator := &Narrator{Institution: func(id string) string { return names[id] }, Keys: map[risk.ID]string{li.Key: "li"}, Node: sets}
	for want, line := range map[string]*audit.Line{
		"(key 77a1811e) published rule set 1: +a, +b":                                      publish(1),
		"(key 77a1811e) published rule set 2, compared with set 1: +big-jewellery, -b, ~a": publish(2),
		"(key 77a1811e) published rule set 3, compared with set 2: +b, -big-jewellery, ~a": publish(3), // same text as set 1
		"(key 77a1811e) published rule set 4":                                              publish(4),
		"(key 77a1811e) published the rule set with hash 0900000000000000":                 entry(5, &risk.PublishRules{Hash: risk.Hash{9}}, wang),
		"(keys li 17943ecb, 77a1811e) activated rule set 2":                                entry(1, &risk.ActivateRules{Version: 2}, li, wang),
		"(key 77a1811e) tried to activate rule sets: rule set 2":                           refused(entry(1, &risk.ActivateRules{Version: 2}, wang)),
		"(key 77a1811e) set the policy":                                                    entry(1, &risk.SetPolicy{}, wang),
		"(key 77a1811e) and 100%s Bank (key 05000000) recorded the application of 100%s Bank as member": entry(1,
			&risk.RecordApplication{Reporter: bank, Role: risk.RoleMember}, wang, risk.Signer{Reporter: bank, Key: risk.ID{5}}),
	} {
		if got := narrator.Sentence(t.Context(), line).String(); got != "Clearing-House "+want {
			t.Errorf("got %q, want Clearing-House %s", got, want)
		}
	}
}

func TestEveryKindOfCommandHasAnActionInBothLanguages(t *testing.T) {
	for number := range 256 {
		kind := risk.CommandKind(number)
		if kind.Protocol() > 0 && !i18n.KeyOf(actions[kind]).IsTranslated() {
			t.Errorf("%s has no translated action", kind)
		}
	}
}

func TestTimelineFollowsRolloutsAndRollbacks(t *testing.T) {
	stage := func(version uint32, stage risk.RulesStage, institutions ...string) risk.Params {
		return &risk.SetRulesStage{Version: version, Stage: stage, Institutions: institutions}
	}
	var timeline RuleTimeline
	for _, line := range []*audit.Line{
		entry(1, &risk.ActivateRules{Version: 1}),
		refused(entry(2, &risk.ActivateRules{Version: 2})),
		entry(3, stage(2, risk.RulesAtSomeInstitutions, "bank")),
		entry(4, stage(2, risk.RulesAtSomeInstitutions, "bank")), // changes only the stop limit
		entry(5, stage(2, risk.RulesEverywhere)),
		entry(6, stage(2, risk.RulesEverywhere)), // changes only the stop limit
		entry(7, &risk.ActivateRules{Version: 3}),
		entry(8, &risk.RollbackRules{From: 3}),
		entry(9, &risk.RollbackRules{From: 2}),
		entry(10, &risk.RestoreRules{From: 1, To: 3}),
		entry(11, stage(4, risk.RulesAtSomeInstitutions, "bank")),
		entry(12, stage(4, risk.RulesNotStaged)),
	} {
		timeline.Add(line)
	}
	var got []string
	for _, p := range timeline.Periods {
		got = append(got, fmt.Sprintf("%d%v %d-%d", p.Version, p.Institutions, p.From.Unix(), max(p.Until.Unix(), 0)))
	}
	want := []string{"1[] 1-5", "2[bank] 3-5", "2[] 5-7", "3[] 7-8", "2[] 8-9", "1[] 9-10", "3[] 10-0", "4[bank] 11-12"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
