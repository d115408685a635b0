package console_test

import (
	"crypto/ed25519"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestTrialPageLinksBackToDraft(t *testing.T) {
	node := &fakeNode{fakeHubData: fakeHubData{
		sets: &apiv1.RuleSetsResponse{Active: 1, Running: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}, {Version: 2, State: "published"}}},
		trialResult: &apiv1.TrialResult{Reach: &apiv1.Reach{Payments: &apiv1.Count{Payments: 4960}, Institutions: 2}, Passing: &apiv1.Count{Payments: 5050},
			Stopped: &apiv1.Change{All: &apiv1.Tally{All: &apiv1.Count{Payments: 60}}}}}}
	draft := "drafts/" + newDraft(t, node, &risk.ActivateRules{Version: 2}, "").ID().String()
	web := openConsole(t, withRole(t, node, "hub"), "drafts")
	wantTexts(t, web.get(200, draft), "not run yet")
	page := web.post(200, "rules/trials", "version", "2", "days", "7", "draft", strings.TrimPrefix(draft, "drafts/"))
	wantTexts(t, page, "Payments in the last 7 days", "would stop 60 (about 1.2%) of 4,960 payments", "may therefore not add up", draft+`">Back to signing`)
	wantTexts(t, web.get(200, draft), "Your trial:", "would stop 60")
	wantTexts(t, web.post(200, "rules/trials", "version", "2"), "Payments in the last 24 hours", `rules/change?do=activate&amp;version=2">Back to signing`)
	node.institutions[0].Reporter = risk.ID{}.String() // as which the fake signs
	wantTexts(t, web.get(200, "rules/change?do=activate&version=2&stage=everywhere"), "stopped an extra 1.2%", "raise the limit in the form")
	web.post(404, "rules/trials", "version", "2", "draft", "../today")
}

func TestDraftPageMarksOnlyOwnKey(t *testing.T) {
	node, draft := hostileHubNode(t)
	node.otherKeys = []ed25519.PrivateKey{node.authorKey}
	page := openConsole(t, node, "drafts").get(200, "drafts/"+draft.ID().String())
	if wantTexts(t, page, "(another key in your profile)"); strings.Count(page, "(you)") != 1 {
		t.Errorf("want exactly one key marked as the user's, got: %s", page)
	}
}
