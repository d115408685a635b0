//go:build guides || browser

package console_test

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

// complaintNetwork is a real network for complaint tests. member-1 lists a merchant, member-2 stops
// a payment to the merchant, and the hub decides.
type complaintNetwork struct {
	t          *testing.T
	network    *testNetwork
	ledgerSize uint64
}

func newComplaintNetwork(t *testing.T) *complaintNetwork {
	t.Helper()
	return &complaintNetwork{t: t, network: newNetwork(t, 3)}
}

// reportMerchant lists a merchant on behalf of the profile's institution.
func (n *complaintNetwork) reportMerchant(profile, merchant string) {
	n.t.Helper()
	c := n.connect(profile)
	author, err := client.NewAuthor(n.t.Context(), c)
	if err != nil {
		n.t.Fatal(err)
	}
	keys, err := c.Keyring(n.t.Context())
	if err != nil {
		n.t.Fatal(err)
	}
	template := client.NewReport(risk.KindMerchant, time.Now())
	if err := errors.Join(template.Set("code", "12"), template.Set("level", "1")); err != nil {
		n.t.Fatal(err)
	}
	rows, err := template.OpenRows(strings.NewReader(merchant), time.Time{}, client.RowOptions{Format: client.FormatValues, Identity: "merchant"})
	if err != nil {
		n.t.Fatal(err)
	}
	importer := &client.Importer{Template: template, Keys: keys, To: author, Reject: func(r client.Reject) error { return errors.New(r.Reason) }}
	result, err := importer.Run(n.t.Context(), rows)
	if err != nil {
		n.t.Fatal(err)
	}
	n.ledgerSize = result.Size
}

func (n *complaintNetwork) connect(profile string) *client.Client {
	n.t.Helper()
	c, err := n.network.Client(profile, "")
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(c.Close)
	return c
}

func (n *complaintNetwork) startConsole(profile string) *console.Console {
	n.t.Helper()
	c := n.network.serve(n.connect(profile), n.t.TempDir())
	c.SetProfilePath(n.network.Plan.Profiles[profile])
	return c
}

// stopPayment checks a payment to the merchant at member-2's node, after that node has received the
// latest listing. It returns the decision id.
func (n *complaintNetwork) stopPayment(merchant, transaction string) (decision string) {
	n.t.Helper()
	question := &client.Question{MinSize: n.ledgerSize}
	if err := errors.Join(question.Set("payee.merchant", merchant), question.Set("transaction_id", transaction)); err != nil {
		n.t.Fatal(err)
	}
	answer, err := n.connect("member-2").Check(n.t.Context(), question)
	if err != nil {
		n.t.Fatal(err)
	}
	return answer.DecisionId
}

// waitForState waits until the profile's node has the complaint in the given state.
func (n *complaintNetwork) waitForState(profile, id string, want risk.ComplaintState) {
	n.t.Helper()
	c := n.connect(profile)
	for size := n.ledgerSize; ; size++ {
		complaint, err := c.Complaint(n.t.Context(), id, size)
		if err == nil && complaint.State == want.String() {
			return
		}
		if call, isCall := errors.AsType[*client.CallError](err); err != nil && (!isCall || !call.IsNotFound()) {
			n.t.Fatal(err)
		}
	}
}

var complaintLink = regexp.MustCompile(`/complaints/([0-9a-f]{32})"`)

// firstComplaint returns the id of the first complaint linked from page.
func firstComplaint(t *testing.T, page string) string {
	t.Helper()
	match := complaintLink.FindStringSubmatch(page)
	if match == nil {
		t.Fatalf("no link to a complaint in page: %s", page)
	}
	return match[1]
}

// checkObjectionFailsWithoutHubKey verifies that a customer cannot object to a listing while the hub
// has no sealing (encryption) key. As a side effect, it creates a sealing key for the institution
// that submits the objection.
func checkObjectionFailsWithoutHubKey(t *testing.T, web *webClient, decision string) {
	t.Helper()
	if page := web.get(200, "complaints/new?decision="+decision); !strings.Contains(page, "ask the hub to create a key on the Complaints page") || strings.Contains(page, "<textarea") {
		t.Errorf("the form accepts a text although the hub has no encryption key: %s", page)
	}
	fields := []string{"do", "object", "decision", decision, "ground", "cured", "note", "He sold the shop."}
	wantTexts(t, web.postWithDocument(200, "complaints/key", "lease.pdf", "a lease", fields...), "He sold the shop.", `value="cured" selected`, "lease.pdf", "ask the hub to create a key on the Complaints page")
	web.postWithDocument(200, "complaints/papers", "", "", fields...)
	if page := web.post(400, "complaints/objected/0"); !strings.Contains(page, "ask the hub to create a key on the Complaints page") || strings.Contains(page, "--request") {
		t.Errorf("want advice for the console rather than a command-line flag, got: %s", page)
	}
}

func TestObjectionWorkflow(t *testing.T) {
	network := newComplaintNetwork(t)
	network.reportMerchant("member-1", badMerchant)
	hub, reporter, acquirer := openLink(t, network.startConsole("hub"), ""), openLink(t, network.startConsole("member-1"), ""), openLink(t, network.startConsole("member-2"), "")
	checkObjectionFailsWithoutHubKey(t, acquirer, network.stopPayment(badMerchant, "T-0"))
	for _, web := range []*webClient{hub, reporter} {
		wantTexts(t, web.get(200, "complaints"), "has no sealing key")
		if page := web.post(200, "complaints/key"); strings.Contains(page, "sealing key") {
			t.Fatalf("the key is still missing: %s", page)
		}
	}

	decision := network.stopPayment(badMerchant, "T-1")
	wantTexts(t, acquirer.get(200, "decisions/"+decision), "complaints/new?decision="+decision)
	wantTexts(t, acquirer.get(200, "complaints/new?decision="+decision), "High-risk merchant")
	wantTexts(t, acquirer.postWithDocument(400, "complaints/papers", "", "", "do", "object", "decision", decision, "note", "not so"), "“What is wrong” is required", "not so")
	page := acquirer.postWithDocument(200, "complaints/papers", `C:\papers\lease.pdf`, "a lease", "do", "object", "decision", decision, "ground", "wrong_facts", "note", "The terminal changed hands.")
	wantTexts(t, page, "The reported facts are wrong", "The terminal changed hands.", ">lease.pdf<", "Send to hub")
	wantTexts(t, acquirer.post(200, "complaints/objected/1"), "The hub has received the complaint", `class="receipt"`)
	page = acquirer.post(200, "complaints/objected/1") // simulates a double click
	receipt := textBetween(t, page, `class="receipt">`, "<")
	wantTexts(t, acquirer.get(200, "decisions/"+decision+"/appeal?in=zh-CN&objection=1"), receipt, "交易风险处置告知书")
	wantTexts(t, acquirer.post(200, "complaints", "receipt", receipt), "has not opened it yet")
	wantTexts(t, reporter.post(400, "complaints", "receipt", receipt), "either the hub has not opened the complaint yet")

	wantTexts(t, hub.get(200, "complaints"), "complaints from institutions: 1", "member-2")
	wantTexts(t, hub.post(200, "complaints/passed"), "opened")
	wantTexts(t, hub.post(200, "complaints/passed"), "No complaints were pending")

	page = reporter.get(200, "complaints")
	wantTexts(t, page, "Needs your action: 1", "<strong>you</strong>", "6 days left")
	complaint := firstComplaint(t, page)
	wantTexts(t, reporter.get(200, "complaints/"+complaint), "The terminal changed hands.", "lease.pdf", "If the reporter does not respond by", "Accept the complaint and lift the listing")
	if page := reporter.get(200, "complaints/"+complaint); strings.Contains(page, "member-2") {
		t.Errorf("the reporter learns who filed the complaint: %s", page)
	}
	page = reporter.post(200, "complaints/listing/"+complaint)
	for strings.Contains(page, `id="live"`) {
		page = reporter.get(200, "complaints/listing/0")
	}
	wantTexts(t, page, "High-risk merchant", ">Lift<")
	wantTexts(t, reporter.post(200, "complaints/"+complaint, "act", "ask_papers", "note", "Send the bill of sale."), "the institution that filed it")
	network.waitForState("member-2", complaint, risk.AwaitingDocuments)
	wantTexts(t, acquirer.get(200, "complaints"), "Needs your action: 1", "<strong>you</strong>")
	wantTexts(t, acquirer.get(200, "complaints/"+complaint), "Send the bill of sale.", "<dd>you</dd>")
	page = reporter.postWithDocument(200, "complaints/papers", "", "", "do", "answer", "id", complaint, "act", "confirm facts_checked", "note", "Two victims.")
	wantTexts(t, page, "The hub will read your statement and decide within 14 days", "Two victims.")
	wantTexts(t, reporter.post(200, "complaints/"+complaint, "act", "confirm facts_checked", "note", "Two victims."), "Reporter upheld the listing", "the facts were verified")

	wantTexts(t, hub.get(200, "complaints"), "Needs your action: 1")
	wantTexts(t, hub.get(200, "complaints/"+complaint), "Two victims.", "The terminal changed hands.")

	auditor := openLink(t, network.startConsole("auditor"), "")
	auditor.post(200, "complaints/key")
	wantTexts(t, auditor.get(200, "complaints/"+complaint), "only other institutions can read it", "Only the hub can share the encrypted texts")
	wantTexts(t, hub.post(400, "complaints/share/"+complaint), "“Share with another institution” is required")
	hub.post(200, "complaints/share/"+complaint, "reader", textBetween(t, hub.get(200, "complaints/"+complaint), `name="reader"><option value=""></option><option value="`, `"`))
	wantTexts(t, auditor.get(200, "complaints/"+complaint), "Two victims.", "The terminal changed hands.", "Text shared with more institutions")

	wantTexts(t, hub.postWithDocument(200, "complaints/papers", "", "", "do", "answer", "id", complaint, "act", "overturn"), "is lifted immediately at all institutions", "against the reporter: 2 for its first lost complaint")
	page = hub.post(200, "complaints/"+complaint, "act", "overturn", "note", "The lease is genuine.")
	wantTexts(t, page, "<h2>Closed: listing lifted by the hub</h2>", "reason</dt><dd><bdi>The lease is genuine.")
	wantTexts(t, hub.post(400, "complaints/"+complaint, "act", "uphold"), "has changed since")

	network.waitForState("member-2", complaint, risk.Overturned)
	page = acquirer.post(200, "complaints", "receipt", strings.ToUpper(strings.ReplaceAll(receipt, "-", " ")))
	wantTexts(t, page, "Closed: listing lifted by the hub", "Two victims.", "The lease is genuine.")
	wantTexts(t, reporter.get(200, "complaints.csv?view=ended"), complaint)
	text, err := os.ReadFile(network.network.Plan.Profiles["member-1"])
	if err != nil || !strings.Contains(string(text), "sealing_keys: ['member-1.seal']") {
		t.Errorf("profile does not list the new sealing key: %s (%v)", text, err)
	}
}

func TestAuditorCosignsDecisionOnHubListing(t *testing.T) {
	network := newComplaintNetwork(t)
	network.reportMerchant("hub", badMerchant)
	hub, acquirer, auditor := openLink(t, network.startConsole("hub"), ""), openLink(t, network.startConsole("member-2"), ""), openLink(t, network.startConsole("auditor"), "")
	hub.post(200, "complaints/key")
	auditor.post(200, "complaints/key")
	acquirer.postWithDocument(200, "complaints/papers", "", "", "do", "object", "decision", network.stopPayment(badMerchant, "T-1"), "ground", "not_me")
	acquirer.post(200, "complaints/objected/0")
	complaint := firstComplaint(t, hub.post(200, "complaints/passed"))
	wantTexts(t, hub.post(200, "complaints/"+complaint, "act", "confirm facts_checked"), "awaiting the hub&#39;s decision")
	wantTexts(t, hub.postWithDocument(200, "complaints/papers", "", "", "do", "answer", "id", complaint, "act", "amend observe"), "until an auditor countersigns it", "Its strictest advice becomes: observe", `id="cosigner"`)
	page := hub.post(200, "complaints/"+complaint, "act", "amend observe", "note", "The terminal was copied.")
	wantTexts(t, page, "An auditor must countersign this decision")
	draft := textBetween(t, page, "/complaints/drafts/", `"`)
	file := hub.get(200, "complaints/drafts/"+draft)

	wantTexts(t, acquirer.postFile(400, "complaints/sign", "own.draft", []byte(file)), "must be signed by key")
	page = auditor.postFile(200, "complaints/sign", "own.draft", []byte(file))
	wantTexts(t, page, "advises observe at most", "The terminal was copied.", "complaints/"+complaint, "Decision on complaint "+complaint)
	signed := auditor.postFile(200, "complaints/sign", "", nil, "do", "sign", "text", strings.ReplaceAll(textBetween(t, page, `name="text" value="`, `">`), "&#34;", `"`))
	wantTexts(t, hub.postFile(200, "drafts", "signed.draft", []byte(signed)), "nobody: it can be sent")
	page = hub.get(200, "drafts/"+draft)
	wantTexts(t, hub.post(200, "drafts/"+draft, "do", "send", "read", textBetween(t, page, `name="read" value="`, `"`)), "Sent and recorded in the ledger")
	wantTexts(t, hub.get(200, "complaints/"+complaint), "Closed: listing upheld with milder advice")
	wantTexts(t, auditor.postFile(400, "complaints/sign", "own.draft", []byte("{}")), "is not a command draft")
}
