package console_test

import (
	"encoding/csv"
	"path/filepath"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

const complaintID = "5a386e6b68a2007898b5d3ce4845ae65"

// hostileComplaintNode returns a node with a complaint that has [hostileText] in every field. The
// complainant's statement is encrypted for the profile's key, whose public half is in the node's
// sealingKeys.
func hostileComplaintNode(t *testing.T) *fakeNode {
	t.Helper()
	node := hostileRiskNode()
	file := filepath.Join(t.TempDir(), "own.seal")
	public, err := client.NewSealingKey(file)
	if err != nil {
		t.Fatal(err)
	}
	node.profile.SealingKeys, node.sealingKeys = []string{file}, map[string][]byte{"1": public}
	statement, _, err := client.Seal(client.ComplaintContent{Text: hostileText, Papers: []client.DocumentInfo{{Name: hostileText, SHA256: hostileText}}}, node.sealingKeys, "1")
	if err != nil {
		t.Fatal(err)
	}
	c := fillHostile(&apiv1.Complaint{})
	c.Id, c.Steps[0].Words = complaintID, statement.Data // Words: the encrypted statement
	node.complaints = []*apiv1.Complaint{c}
	node.waitingRequests = []client.ForwardedRequest{{ID: hostileText, Institution: hostileText, Text: []byte(hostileText)}, {ID: hostileText, Institution: hostileText, Text: []byte(hostileText)}} // forwarded to the hub
	return node
}

func TestHostileTextsAreEscapedInComplaints(t *testing.T) {
	for _, language := range []string{"en", "zh-CN"} {
		web := openConsole(t, hostileComplaintNode(t), "")
		web.get(200, "complaints?lang="+language)
		line := strings.NewReplacer("\r", "", "\n", "").Replace(hostileText)
		for name, page := range map[string]string{
			"complaints":       web.get(200, "complaints"),
			"complaint":        web.get(200, "complaints/"+complaintID),
			"forwarded":        web.post(200, "complaints/passed"),
			"objection":        web.postWithDocument(200, "complaints/papers", "a.pdf", "a", "do", "object", "listing", "41.7", "ground", "not_me", "note", line),
			"objection, sent":  web.post(200, "complaints/objected/0") + web.get(200, "complaints/"+complaintID),
			"redisplayed form": web.postWithDocument(400, "complaints/papers", "a.pdf", "a", "do", "object", "listing", "41.7", "note", line),
			"wrong receipt":    web.post(400, "complaints", "receipt", line),
			"wrong answer":     web.postWithDocument(400, "complaints/papers", "a.pdf", "a", "do", "answer", "id", complaintID, "act", line, "note", line),
			"notice":           web.get(200, "decisions/"+decisionID+"/appeal?objection=0"),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantTexts(t, page, "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;", `\u001b[2J`, `\u202eright\u200f`)
				wantNoControlChars(t, page)
				if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
					t.Error("the page has unescaped markup from the data")
				}
			})
		}
	}
}

func TestComplaintCSVHasNoFormulas(t *testing.T) {
	node := hostileComplaintNode(t)
	node.complaints[0].Id = hostileText
	text := strings.TrimPrefix(openConsole(t, node, "").get(200, "complaints.csv"), "\ufeff")
	wantNoControlChars(t, text)
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(rows) != 2 || !strings.HasPrefix(rows[1][0], "'=cmd()") {
		t.Fatalf("%q (%v)", rows, err)
	}
	for _, cell := range rows[1] {
		if strings.HasPrefix(cell, "=") {
			t.Errorf("unescaped formula %q", cell)
		}
	}
}

func TestComplaintPagesRejectBadInput(t *testing.T) {
	node := hostileComplaintNode(t)
	web := openConsole(t, node, "")
	for _, page := range []string{"complaints/x", "complaints/passed/7", "complaints/passed/x"} {
		web.get(404, page)
	}
	for _, page := range []string{"complaints/0b6d5c1e8f2a4d7c9e3b1a5f60718293", "complaints?view=x", "complaints?page=9", "complaints/objected/7", "complaints/objected/-1", "complaints/new", "complaints/new?listing=x", "complaints/drafts/x"} {
		web.get(400, page)
	}
	wantTexts(t, web.postWithDocument(400, "complaints/papers", "", "", "do", "object", "listing", "41.7", "ground", "because"), "ground")
	wantTexts(t, web.postWithDocument(400, "complaints/papers", "", "", "do", "object", "listing", "41.7", "ground", "not_me", "note", strings.Repeat("x", 9000)), "at most 8192")
	wantTexts(t, web.postWithDocument(400, "complaints/papers", "", "", "do", "object", "listing", "41.7", "ground", "not_me", "kept", "{"), "“Form”: cannot be read")
	tooManyPapers := []string{"do", "object", "listing", "41.7", "ground", "not_me"}
	for range 21 {
		tooManyPapers = append(tooManyPapers, "kept", `{"name":"a.pdf"}`)
	}
	wantTexts(t, web.postWithDocument(400, "complaints/papers", "", "", tooManyPapers...), "at most 20")
	web.post(400, "complaints/papers", "do", "object")
	web.post(400, "complaints/"+complaintID, "act", "because")
	web.post(400, "complaints/"+complaintID, "act", "confirm because")
	wantTexts(t, web.post(400, "complaints/key"), "risknet key seal")
	if len(node.sentCommands)+len(node.forwardedToHub) > 0 {
		t.Errorf("got %d commands and %d requests, want none", len(node.sentCommands), len(node.forwardedToHub))
	}
}
