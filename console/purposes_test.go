package console_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

// The hub is the network's operator. It revokes one of a member's permitted uses of the data while
// the member's client has an open stream. The client must return an error. It must not retry at the
// hub's node, and it must not return a default answer.
func TestRevokedPurposeAffectsOpenStream(t *testing.T) {
	office := newHubOffice(t)
	member, err := office.network.Client("member-1", "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(member.Close)
	// An Asker sends checks over a long-lived stream.
	asker, err := client.NewAsker(t.Context(), member, client.AskerConfig{Timeout: time.Minute, Stale: client.StaleAskAnother, NoAnswer: risk.StepUp})
	if err != nil {
		t.Fatal(err)
	}
	defer asker.Close()
	check := func(purpose string) error {
		var q client.Question
		for field, value := range map[string]string{"phone": "13800138000", "purpose": purpose} {
			if err := q.Set(field, value); err != nil {
				t.Fatal(err)
			}
		}
		_, err := asker.Check(t.Context(), &q)
		return err
	}
	if err := check("aml"); err != nil {
		t.Fatal(err)
	}

	ann, bea := openLink(t, office.startConsole(office.ann), "rules"), openLink(t, office.startConsole(office.bea), "drafts")
	institutionPath := "institutions/" + member.Profile().Reporter
	wantTexts(t, ann.get(200, institutionPath), institutionPath+"/purposes")
	if page := ann.get(200, institutionPath+"/purposes"); strings.Count(page, " checked>") != 4 || strings.Contains(page, `id="go"`) {
		t.Errorf("want the current purposes ticked and no sign button, got: %s", page)
	}
	wantTexts(t, ann.post(400, institutionPath+"/purposes", "comment", ""), "at least one must remain")
	wantTexts(t, ann.get(200, institutionPath+"/purposes?purposes=aml"), "payment systems will no longer get decisions")
	wantTexts(t, signHubCommand(t, ann, institutionPath+"/purposes", "purposes", "transaction_screening", "purposes", "onboarding", "comment", "contract 2026/17"), "Still to sign")
	draft := "drafts/" + textBetween(t, bea.get(200, "drafts"), `/drafts/`, `"`)
	page := bea.get(200, draft)
	wantTexts(t, page, "lets member-1", "removed: aml, investigation", "contract 2026/17")
	// The action "both" signs and sends. The field "read" holds a hash of the commands that were
	// shown.
	wantTexts(t, bea.post(200, draft, "do", "both", "read", textBetween(t, page, `name="read" value="`, `"`)), "Sent and recorded in the ledger")

	await.Condition(t, "the refusal of the purpose", func() bool { return status.Code(check("aml")) == codes.PermissionDenied })
	if err := check("onboarding"); err != nil {
		t.Errorf("check with a permitted purpose: %v", err)
	}
	ann.waitForText("today", "member-1 may use the data for: ")
	ann.waitForText("today?lang=zh-CN", "数据用途已变更为准入审核、交易筛查")
}

func TestHoldRequestWarnsOfASuspendedPartner(t *testing.T) {
	node := acquirerNode()
	node.partners = []*apiv1.Partner{{Institution: "wallet", Departure: "suspended"}, {Institution: "bank"}}
	node.inbox = []*apiv1.InboxEntry{{Id: "partner-wallet", What: "partner_suspended", State: "new", Partner: "wallet"}}
	web := openConsole(t, node, "")
	const warning = "the hub has suspended wallet, which might not respond"
	for partner, want := range map[string]bool{"wallet": true, "bank": false} {
		page := web.post(200, "holds/ask", "partner", partner, "order", "W-9", "amount", "12.5", "currency", "cny", "code", "12")
		if wantTexts(t, page, "Send request"); strings.Contains(page, warning) != want {
			t.Errorf("partner %s: want a warning only if it is suspended, got: %s", partner, page)
		}
	}
	wantTexts(t, web.get(200, "inbox?all=no"), warning, "holds?partner=wallet")
	wantTexts(t, web.get(200, "inbox?all=no&lang=zh-CN"), "合作机构已被暂停", "wallet 已被清算机构暂停")
}
