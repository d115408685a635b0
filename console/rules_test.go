package console_test

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestRulesPageShowsHitsAndRulesThatAreOff(t *testing.T) {
	node := &fakeNode{fakeHubData: fakeHubData{sets: &apiv1.RuleSetsResponse{Active: 2, Running: 2, Off: []*apiv1.RuleOff{{Rule: "night-large", UntilMs: 1_790_000_000_000}},
		RuleSets: []*apiv1.RuleSet{{Version: 1, State: "published"}, {Version: 2, State: "active"}, {Version: 3, State: "rolled_back"}}}, hits: &apiv1.HitsResult{Reach: &apiv1.Reach{Missing: []*apiv1.Missing{{Name: "n3"}}}, Rules: []*apiv1.RuleHits{{Rule: "payee-hint", Live: &apiv1.Tally{All: &apiv1.Count{Payments: 7341}}}}}}}
	web := openConsole(t, node, "rules")
	wantTexts(t, web.get(200, "rules"), "Rule set 2, in force", "off until 2026-", "payee-black-grave", "rules?version=1")
	wantTexts(t, web.getWhenLoaded("rules?hits=24h"), "<td class=\"n\">7,341</td>", "n3")
	wantTexts(t, web.get(200, "rules?version=1"), "Rule set 1, not in force")
	wantTexts(t, web.get(200, "rules?version=3"), "Rule set 3, previously in force")
	wantTexts(t, web.get(200, "rules.csv?hits=24h"), "night-large,step_up,", ",off,0", ",7341")
	wantTexts(t, web.get(400, "rules?version=x"), ">invalid rule set number")
	node.sets = &apiv1.RuleSetsResponse{}
	wantTexts(t, web.get(200, "rules"), "No rule set is in force.")
}

// Rule set 2 is being rolled out. Two institutions already use it, and the other institutions still
// use rule set 1.
func TestRulesPageShowsStageOfRuleSet(t *testing.T) {
	node := &fakeNode{fakeHubData: fakeHubData{sets: &apiv1.RuleSetsResponse{Active: 1, Running: 2, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}, {Version: 2, State: "published"}},
		Staged: &apiv1.StagedRules{Version: 2, Stage: "some", Institutions: []string{"bank", "wallet"}}}}}
	web := openConsole(t, node, "rules")
	wantTexts(t, web.get(200, "rules"), "active at bank, wallet, in shadow mode elsewhere", "Rule set 2 is being rolled out to your institution first. The other institutions still run rule set 1.")
	node.sets.Running, node.sets.Staged = 1, &apiv1.StagedRules{Version: 2, Stage: "shadow"}
	wantTexts(t, web.get(200, "rules"), "<small>in shadow mode</small>")
}
