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
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/risk"
)

// nodeWithHubComplaint returns the hub's node with a complaint against one of the hub's own
// listings. It also returns the profiles of four fully admitted auditors, each with an encryption
// key.
func nodeWithHubComplaint(t *testing.T) (node *fakeNode, auditors []*client.Profile) {
	t.Helper()
	node = withRole(t, &fakeNode{}, "hub")
	hub := risk.ID{1}.String()
	node.profile.Reporter, node.network, node.sealingKeys = hub, &apiv1.NetworkResponse{Hub: hub}, map[string][]byte{}
	node.institutions = []*apiv1.Institution{{Reporter: hub, Role: "hub", Stage: "live"}}
	for i := range 4 {
		file := filepath.Join(t.TempDir(), "one.seal")
		sealingKey, err := client.NewSealingKey(file)
		if err != nil {
			t.Fatal(err)
		}
		publicKey, _, _ := ed25519.GenerateKey(nil)
		auditor := &apiv1.Institution{Reporter: risk.ID{2, byte(i)}.String(), Role: "auditor", Stage: "live",
			AuthorKeys: []*apiv1.AuthorKey{{Id: risk.ID{3, byte(i)}.String(), Public: publicKey}}}
		node.institutions, node.sealingKeys[auditor.Reporter] = append(node.institutions, auditor), sealingKey
		auditors = append(auditors, &client.Profile{SealingKeys: []string{file}})
	}
	node.complaints = []*apiv1.Complaint{{Id: fmt.Sprintf("%032x", 7), Listing: "41.7", Reporter: hub, Filer: hub, Ground: "not_me", State: "confirmed", WaitsFor: "hub"}}
	return node, auditors
}

func TestCosigningAuditorCanDecryptNote(t *testing.T) {
	node, auditors := nodeWithHubComplaint(t)
	web := openConsole(t, node, "")
	for i, auditor := range auditors {
		web.post(200, "complaints/"+node.complaints[0].Id, "act", "uphold", "note", "Two victims.", "cosigner", node.institutions[i+1].AuthorKeys[0].Id)
		if len(node.drafts) != 1 {
			t.Fatalf("auditor %d: got %d drafts, want 1", i, len(node.drafts))
		}
		_, signed := node.drafts[0].Draft.Commands()
		if message, err := auditor.DecryptContent(signed[0].Bodies[0].Data); err != nil || message.Text != "Two victims." {
			t.Errorf("cosigner %d: DecryptContent = %+v, %v; want the note", i, message, err)
		}
		for j, reader := range auditors {
			if message, err := reader.DecryptContent(signed[0].Bodies[0].Data); (err == nil) != (j == i || j < complaints.MaxComplaintAuditors) {
				t.Errorf("cosigner %d, reader %d: DecryptContent = %+v, %v; want access only for the cosigner and the first MaxComplaintAuditors", i, j, message, err)
			}
		}
	}
}

func TestRefusedAnswerToComplaintIsExplained(t *testing.T) {
	node := withRole(t, &fakeNode{}, "member")
	node.profile.Reporter, node.network = "1", &apiv1.NetworkResponse{Hub: "2"}
	node.institutions = []*apiv1.Institution{{Reporter: "1", Role: "member", Stage: "live"}}
	node.complaints = []*apiv1.Complaint{newComplaint(7, "1", "open", "reporter", time.Hour)}
	node.receipt = &apiv1.Receipt{Result: "accepted", Outcomes: []*apiv1.Outcome{{Status: "refused", Refusal: risk.TooMany.String()}}}
	web := openConsole(t, node, "")
	// The action "ask_papers" asks the complainant for supporting documents.
	wantTexts(t, web.post(400, "complaints/"+node.complaints[0].Id, "act", "ask_papers"), "documents can be requested only once")
	web.get(200, "complaints?lang=zh-CN")
	wantTexts(t, web.post(400, "complaints/"+node.complaints[0].Id, "act", "ask_papers"), "补充材料仅可要求一次")
}

// A customer's objection becomes one complaint per listing. The network can refuse some of them.
func TestObjectionShowsRefusedComplaints(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{pastDecisions: pastDecisions("T-1")}}
	node.pastDecisions.Decisions[0].Answer = &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Listing: "41.7", Code: 12, Advice: "deny"}, {Listing: "41.8", Code: 12, Advice: "deny"}}}
	node.refusals = []string{"", risk.AlreadyExists.String()}
	web := openConsole(t, node, "")
	page := web.postWithDocument(200, "complaints/papers", "", "", "do", "object", "decision", decisionID, "ground", "cured")
	wantTexts(t, page, "The complaint concerns: 41.7<", "listing 41.8: a complaint about this listing is already open")
	page = web.post(200, "complaints/objected/0")
	wantTexts(t, page, "listing 41.8: a complaint about this listing is already open", `class="receipt"`)
	if receipts := strings.Count(page, `class="receipt"`); receipts != 1 || len(node.forwardedToHub) != 1 || len(node.forwardedToHub[0].Complaints) != 1 {
		t.Errorf("got %d receipts and requests %+v; want 1 receipt and 1 complaint", receipts, node.forwardedToHub)
	}
}
