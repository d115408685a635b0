package console_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/risk"
)

// Although the hub filed the complaint on this institution's behalf, the institution can submit
// documents by presenting the receipt.
func TestReceiptAllowsSendingDocuments(t *testing.T) {
	receipt, id := complaints.NewComplaintReceipt()
	node := withRole(t, &fakeNode{}, "member")
	node.profile.Reporter, node.network = "1", &apiv1.NetworkResponse{Hub: "2"}
	node.institutions = []*apiv1.Institution{{Reporter: "3", Role: "member", Stage: "live"}}
	hubKey, err := client.NewSealingKey(filepath.Join(t.TempDir(), "hub.seal"))
	if err != nil {
		t.Fatal(err)
	}
	node.sealingKeys = map[string][]byte{"2": hubKey}
	c := newComplaint(7, "3", "open", "reporter", time.Hour)
	c.Id, c.Filer = id.String(), "" // a node does not tell a member that the hub is the filer
	node.complaints = []*apiv1.Complaint{c}
	web := openConsole(t, node, "")
	if page := web.get(200, "complaints/"+c.Id); strings.Contains(page, ` receipt"`) {
		t.Errorf("actions are offered without a receipt: %s", page)
	}
	page := web.post(200, "complaints", "receipt", receipt)
	wantTexts(t, page, `value="cancel receipt"`)
	if strings.Contains(page, `value="send_papers receipt"`) {
		t.Error("sending papers is offered although none were requested")
	}

	c.State = risk.AwaitingDocuments.String() // waiting for supporting documents, called papers
	wantTexts(t, web.get(200, "complaints/"+c.Id), `value="send_papers receipt"`, "Receipt (32 digits)")
	fields := []string{"do", "answer", "id", c.Id, "act", "send_papers receipt"}
	otherReceipt, _ := complaints.NewComplaintReceipt()
	wantTexts(t, web.postWithDocument(400, "complaints/papers", "lease.pdf", "a lease", append(fields, "receipt", otherReceipt)...), "belongs to another complaint")
	wantTexts(t, web.postWithDocument(200, "complaints/papers", "lease.pdf", "a lease", append(fields, "receipt", receipt)...), "lease.pdf", receipt)
	wantTexts(t, web.post(400, "complaints/"+c.Id, "act", "send_papers", "seen", c.State), "the hub opened this complaint")
	wantTexts(t, web.post(200, "complaints/"+c.Id, "act", "send_papers receipt", "receipt", receipt, "seen", c.State), "The hub has received your response")
	if len(node.forwardedToHub) != 1 || len(node.forwardedToHub[0].Answers) != 1 || node.forwardedToHub[0].Answers[0].Act != "send_papers" || node.forwardedToHub[0].Answers[0].Receipt != receipt {
		t.Errorf("hub received %+v, want one send_papers answer with the receipt", node.forwardedToHub)
	}
}
