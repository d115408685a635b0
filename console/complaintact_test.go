package console_test

import (
	"crypto/ed25519"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// nodeWithHubComplaint returns the hub's node with a complaint about a listing of the hub itself.
// It also returns four live auditors, each with a sealing key.
func nodeWithHubComplaint(t *testing.T) (n *fakeNode, auditors []*client.Profile) {
	t.Helper()
	n = withRole(t, &fakeNode{}, "hub")
	hub := risk.ID{1}.String()
	n.profile.Reporter, n.network, n.sealingKeys = hub, &apiv1.NetworkResponse{Hub: hub}, map[string][]byte{}
	n.institutions = []*apiv1.Institution{{Reporter: hub, Role: "hub", Stage: "live"}}
	for i := range 4 {
		file := filepath.Join(t.TempDir(), "one.seal")
		sealing, err := client.NewSealingKey(file)
		if err != nil {
			t.Fatal(err)
		}
		publicKey, _, _ := ed25519.GenerateKey(nil)
		auditor := &apiv1.Institution{Reporter: risk.ID{2, byte(i)}.String(), Role: "auditor", Stage: "live",
			AuthorKeys: []*apiv1.AuthorKey{{Id: risk.ID{3, byte(i)}.String(), Public: publicKey}}}
		n.institutions, n.sealingKeys[auditor.Reporter] = append(n.institutions, auditor), sealing
		auditors = append(auditors, &client.Profile{SealingKeys: []string{file}})
	}
	n.complaints = []*apiv1.Complaint{{Id: fmt.Sprintf("%032x", 7), Listing: "41.7", Reporter: hub, Filer: hub, Ground: "not_me", State: "confirmed", WaitsFor: "hub"}}
	return n, auditors
}

func TestSigningAuditorReadsTextBesideTheFirstAuditors(t *testing.T) {
	n, auditors := nodeWithHubComplaint(t)
	p := openConsole(t, n, "")
	for i, auditor := range auditors {
		p.send(200, "complaints/"+n.complaints[0].Id, "act", "uphold", "note", "Two victims.", "cosigner", n.institutions[i+1].AuthorKeys[0].Id)
		if len(n.drafts) != 1 {
			t.Fatalf("auditor %d: %d drafts are kept", i, len(n.drafts))
		}
		_, signed := n.drafts[0].Draft.Commands()
		if words, err := auditor.OpenWords(signed[0].Bodies[0].Data); err != nil || words.Text != "Two victims." {
			t.Errorf("auditor %d signs, but reads %+v, %v", i, words, err)
		}
		for j, reader := range auditors {
			if words, err := reader.OpenWords(signed[0].Bodies[0].Data); (err == nil) != (j == i || j < client.MaxComplaintAuditors) {
				t.Errorf("auditor %d signs, and auditor %d reads %+v, %v", i, j, words, err)
			}
		}
	}
}

func TestRefusedAnswerToComplaintIsExplained(t *testing.T) {
	n := withRole(t, &fakeNode{}, "member")
	n.profile.Reporter, n.network = "1", &apiv1.NetworkResponse{Hub: "2"}
	n.institutions = []*apiv1.Institution{{Reporter: "1", Role: "member", Stage: "live"}}
	n.complaints = []*apiv1.Complaint{newComplaint(7, "1", "open", "reporter", time.Hour)}
	n.receipt = &apiv1.Receipt{Result: "accepted", Outcomes: []*apiv1.Outcome{{Status: "refused", Refusal: risk.TooMany.String()}}}
	p := openConsole(t, n, "")
	wantTexts(t, p.send(400, "complaints/"+n.complaints[0].Id, "act", "ask_papers"), "papers can be requested only once")
	p.read(200, "complaints?lang=zh-CN")
	wantTexts(t, p.send(400, "complaints/"+n.complaints[0].Id, "act", "ask_papers"), "补充材料仅可要求一次")
}

func TestObjectionNamesListingsItDoesNotCover(t *testing.T) {
	n := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	n.pastDecisions.Decisions[0].Answer = &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Listing: "41.7", Code: 12, Advice: "deny"}, {Listing: "41.8", Code: 12, Advice: "deny"}}}
	n.refusals = []string{"", risk.AlreadyExists.String()}
	p := openConsole(t, n, "")
	page := p.sendPaper(200, "complaints/papers", "", "", "do", "object", "decision", decisionID, "ground", "cured")
	wantTexts(t, page, "The objection is about: 41.7<", "listing 41.8: complaint: there is an open one about this listing already")
	page = p.send(200, "complaints/objected/0")
	wantTexts(t, page, "listing 41.8: complaint: there is an open one", `class="receipt"`)
	if receipts := strings.Count(page, `class="receipt"`); receipts != 1 || len(n.passedRequests) != 1 || len(n.passedRequests[0].Complaints) != 1 {
		t.Errorf("the page has %d receipts, and the hub got %+v", receipts, n.passedRequests)
	}
}
