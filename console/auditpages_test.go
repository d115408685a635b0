package console_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
	tree "github.com/risknet/risknet/store/ledger"
)

// fakeAuditData holds a [fakeNode]'s responses for the auditor's pages.
type fakeAuditData struct {
	status      *apiv1.StatusResponse
	statusError error // returned by NetworkStatus
	institution *apiv1.Institution
}

func (n *fakeAuditData) NetworkStatus(context.Context) (*apiv1.StatusResponse, error) {
	return n.status, n.statusError
}

func (n *fakeAuditData) FindInstitution(context.Context, string) (*apiv1.Institution, error) {
	return n.institution, nil
}

// fakeLedger is an in-memory ledger with canned results.
type fakeLedger struct {
	lines           []*audit.Line // newest first
	result          audit.VerificationResult
	verifyError     error // returned by Verify
	nodes           []*apiv1.Node
	pastAnswer      *apiv1.CheckResponse // returned by fakePastState.CheckQuestion
	answerError     error                // returned by fakePastState.CheckQuestion
	checkpointError error                // returned by Checkpoint

	rebuiltHeads []risk.Head // one per past state that was rebuilt
}

func (l *fakeLedger) signedCheckpoint() *audit.SignedCheckpoint {
	return &audit.SignedCheckpoint{Checkpoint: tree.Checkpoint{Origin: "risk.example", Size: uint64(len(l.lines))}}
}

func (l *fakeLedger) Checkpoint(context.Context) (*audit.SignedCheckpoint, error) {
	return l.signedCheckpoint(), l.checkpointError
}
func (l *fakeLedger) Nodes(context.Context) ([]*apiv1.Node, error) { return l.nodes, nil }
func (l *fakeLedger) Prove(_ context.Context, index uint64) ([]byte, error) {
	return []byte("{}"), nil
}
func (l *fakeLedger) Close() {}

func (l *fakeLedger) Verify(_ context.Context, v audit.Verification) (*audit.VerificationResult, error) {
	l.result.Signed = l.signedCheckpoint()
	if l.verifyError == nil && l.result.Report != nil {
		v.Passed()
	}
	result := l.result
	return &result, errors.Join(l.verifyError, os.MkdirAll(v.Keep, 0o700)) // Keep is the directory for saved state
}

func (l *fakeLedger) ReadBackwards(_ context.Context, _ *audit.SignedCheckpoint, span audit.Span, _ audit.Filter, maxMatches, _ int) ([]*audit.Line, audit.Span, error) {
	size := uint64(len(l.lines))
	lines := l.lines[size-span.Until : size-span.From]
	lines = lines[:min(maxMatches, len(lines))]
	return lines, audit.Span{From: span.From, Until: span.Until - uint64(len(lines))}, nil
}

func (l *fakeLedger) SizeAt(context.Context, *audit.SignedCheckpoint, time.Time) (uint64, error) {
	return uint64(len(l.lines)), nil
}

func (l *fakeLedger) Entry(_ context.Context, _ *audit.SignedCheckpoint, index uint64) (*audit.Line, error) {
	return l.lines[uint64(len(l.lines))-1-index], nil
}

// Then pretends to rebuild the past state of the network at the given ledger size.
func (l *fakeLedger) Then(_ context.Context, _ *audit.SignedCheckpoint, size uint64, _ time.Time, _ string, progress func(done, total uint64)) (console.RestoredNetwork, error) {
	progress(size, size)
	l.rebuiltHeads = append(l.rebuiltHeads, risk.Head{Size: size})
	return &fakePastState{l}, nil
}

type fakePastState struct{ *fakeLedger }

func (s *fakePastState) CheckQuestion(context.Context, *client.Question) (*apiv1.CheckResponse, error) {
	return s.pastAnswer, s.answerError
}
func (s *fakePastState) AnswerAs(string) error { return nil }
func (s *fakePastState) Close() error          { return nil }

func withAuditorRole(t *testing.T, node *fakeNode) *fakeNode { return withRole(t, node, "auditor") }

// withRole gives the node's profile a certificate with the given role, and returns the node.
func withRole(t *testing.T, node *fakeNode, role string) *fakeNode {
	t.Helper()
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), URIs: []*url.URL{{Scheme: "risknet", Host: "testnet", Path: "/supervisor/" + role + "/desk"}}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	keyData, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err = errors.Join(err, keyErr); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, block := range map[string]*pem.Block{"tls.pem": {Type: "CERTIFICATE", Bytes: certificate}, "tls.key": {Type: "PRIVATE KEY", Bytes: keyData}} {
		if err := os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	node.profile.CA, node.profile.Certificate, node.profile.Key = filepath.Join(dir, "tls.pem"), filepath.Join(dir, "tls.pem"), filepath.Join(dir, "tls.key")
	if actualRole := node.profile.Role(); actualRole != role {
		t.Fatalf("certificate has unexpected role %q", actualRole)
	}
	return node
}

// waitForPage reloads a page until its background task has finished, and returns the body.
func (web *webClient) waitForPage(page string) (text string) {
	web.t.Helper()
	await.Condition(web.t, "the background task of "+page, func() bool {
		text = web.get(200, page)
		return !strings.Contains(text, `id="live"`)
	})
	return text
}

func newLedgerLine(leaf uint64, kind string, phrase audit.Phrase) *audit.Line {
	return &audit.Line{Leaf: leaf, At: time.UnixMilli(1_790_000_000_000), Kind: kind, Said: phrase} // Said describes the entry
}

func TestVerificationReportsFaultyNodes(t *testing.T) {
	nodes := []*apiv1.Node{{Name: "n1", Institution: "Hub", Http: "127.0.0.1:3"}, {Name: "n2", Institution: "Acme Bank", Http: "127.0.0.1:4"}}
	passedReport := &audit.Report{Origin: "risk.example", Size: 41, Before: 30, SignedBy: "n1", Signer: "Hub", Cosigners: []audit.Cosigner{{Node: "n2", Institution: "Acme Bank"}}}
	healthyNode := audit.NodeReport{Name: "n1", Institution: "Hub", Size: 41, Records: 7}
	for _, tc := range []struct {
		name   string
		result audit.VerificationResult
		err    error
		want   []string
	}{
		{"no errors", audit.VerificationResult{Report: passedReport, Nodes: []audit.NodeReport{healthyNode}}, nil, []string{"No problems found", "41 in total, 30 of them verified earlier", "n2 (Acme Bank) at"}},
		// Wrong means that the node's records contradict the ledger.
		{"a node lacks a record", audit.VerificationResult{Report: passedReport, Nodes: []audit.NodeReport{healthyNode, {Name: "n2", Institution: "Acme Bank", Err: errors.New("record 07 is missing"), Wrong: true}}}, nil,
			[]string{"Problems found", "n2 (Acme Bank): the node&#39;s records differ from the ledger", "record 07 is missing"}},
		{"a node that is down", audit.VerificationResult{Report: passedReport, Nodes: []audit.NodeReport{healthyNode, {Name: "n2", Institution: "Acme Bank", Err: errors.New("no answer")}}}, nil,
			[]string{"No problems found", "was not verified: n2 (Acme Bank)", "could not be read"}},
		{"an invalid entry", audit.VerificationResult{}, &audit.BadLeaf{Leaf: 17, Reason: "another state"}, []string{"n1 (Hub): ledger entry 17 violates the network&#39;s rules", "; verification failed"}},
		{"a changed history", audit.VerificationResult{Alarms: []audit.Alarm{{Text: "n2 signed two histories", Accused: []string{"n2"}, Evidence: []byte(`{"kind":"two_roots"}`)}}}, &audit.ChangedError{Before: 30},
			[]string{"n2 (Acme Bank): the ledger does not begin with the 30 entries", "Download evidence"}},
		{"contradicting checkpoints", audit.VerificationResult{Report: passedReport, Alarms: []audit.Alarm{{Text: "two histories", Accused: []string{"n1", "n2"}, Evidence: []byte(`{"kind":"two_roots"}`)}}}, nil, []string{"n1 (Hub), n2 (Acme Bank): signed checkpoints contradict each other"}},
		{"a node that signs no checkpoint", audit.VerificationResult{Report: passedReport, Alarms: []audit.Alarm{{Text: "it has diverged", Accused: []string{"n2"}}}}, nil, []string{"n2 (Acme Bank): the node has not signed a checkpoint"}},
		{"damaged results of the last verification", audit.VerificationResult{}, &audit.SavedStateError{Dir: "x", Reason: "is damaged"}, []string{"This does not indicate a problem with any node"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			ledger := &fakeLedger{result: tc.result, verifyError: tc.err, nodes: nodes}
			console.UseAuditLedger(t, ledger)
			node := withAuditorRole(t, &fakeNode{profile: client.Profile{HTTP: "127.0.0.1:3"}})
			web := openConsole(t, node, "")
			wantTexts(t, web.get(200, "verify"), "Nothing has been verified on this machine yet")
			web.post(200, "verify")
			page := web.waitForPage("verify")
			wantTexts(t, page, tc.want...)
			wantTexts(t, web.get(200, "verify.csv"), "risk.example")
			if _, rest, hasEvidence := strings.Cut(page, "verify/evidence/"); hasEvidence {
				name, _, _ := strings.Cut(rest, `"`)
				wantTexts(t, web.get(200, "verify/evidence/"+name), "two_roots")
			}
			web.get(404, "verify/evidence/report.json")
		})
	}
}

func TestFailedVerificationKeepsLastReport(t *testing.T) {
	ledger := &fakeLedger{result: audit.VerificationResult{Report: &audit.Report{Size: 41}}}
	console.UseAuditLedger(t, ledger)
	web := openConsole(t, withAuditorRole(t, &fakeNode{}), "")
	web.post(200, "verify")
	wantTexts(t, web.waitForPage("verify"), "No problems found")
	ledger.verifyError = &audit.ForbiddenError{Text: "not for you"}
	web.post(200, "verify")
	wantTexts(t, web.waitForPage("verify"), "The last verification did not finish", "not for you", "No problems found")
	wantTexts(t, web.waitForPage("verify?lang=zh-CN"), "最近一次核验未完成", "节点不向该证书提供这些内容")
}

func TestVerificationPageCountsNewEntries(t *testing.T) {
	// A ledger starts with an entry of kind "found", which founds the network.
	ledger := &fakeLedger{lines: []*audit.Line{newLedgerLine(0, "found", audit.Phrase{})}, result: audit.VerificationResult{Report: &audit.Report{Size: 1}, Nodes: []audit.NodeReport{{Name: "n1", Size: 1}}}}
	console.UseAuditLedger(t, ledger)
	web := openConsole(t, withAuditorRole(t, &fakeNode{}), "")
	web.post(200, "verify")
	wantTexts(t, web.waitForPage("verify"), "No problems found.</strong>", "Everything was verified")
	ledger.lines = append([]*audit.Line{newLedgerLine(2, "listings", audit.Phrase{}), newLedgerLine(1, "listings", audit.Phrase{})}, ledger.lines...)
	wantTexts(t, web.get(200, "ledger"), "Entries not yet verified on this machine: 2.")
	page := web.get(200, "verify")
	wantTexts(t, page, "No problems found. Newer entries, not verified yet: 2.")
	wantTexts(t, web.get(200, "verify?lang=zh-CN"), "另有新增记录 2 条，尚未核验")
	ledger.checkpointError = errors.New("no answer")
	pageWithoutCheckpoint := web.get(200, "verify?lang=en")
	wantTexts(t, pageWithoutCheckpoint, "There may be newer entries")
	if strings.Contains(page+pageWithoutCheckpoint, "Everything was verified") {
		t.Error("page claims that everything was checked, although there are unverified entries")
	}
}

func TestMembersCannotVerifyLedger(t *testing.T) {
	wantTexts(t, openConsole(t, &fakeNode{}, "").get(400, "verify"), ">this is a member", "only the auditor and the hub")
}

func TestLedgerShowsInstitutionsAndCommands(t *testing.T) {
	acme := risk.ID{0xac}
	refusedEntry := newLedgerLine(2, "advance", audit.Phrase{Format: "%s to %s", Args: []any{acme, risk.StageLive}})
	refusedEntry.Refusal = "not_permitted"
	listingEntry := newLedgerLine(1, "listings", audit.Phrase{})
	listingEntry.Signers = []risk.Signer{{Reporter: acme, Key: risk.ID{0x17}}}
	listingEntry.Author, listingEntry.Outcomes, listingEntry.Results = acme, map[string]int{"created": 2}, []risk.Outcome{{Status: risk.Created}, {Status: risk.Refused, Refusal: risk.BadField}}
	ledger := &fakeLedger{lines: []*audit.Line{refusedEntry, listingEntry, newLedgerLine(0, "found", audit.Phrase{Format: "%s", Args: []any{"testnet"}})}}
	console.UseAuditLedger(t, ledger)
	node := &fakeNode{profile: client.Profile{Reporter: acme.String(), Institution: "Acme Bank"}, institutions: []*apiv1.Institution{{Reporter: acme.String()}}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "ledger"), "change an institution&#39;s stage: Acme Bank to Live", "refused: not permitted", `<td class="p2">Acme Bank</td>`, "created 2", "created the network testnet", "Entries: 3 (numbers 0 to 2).")
	wantTexts(t, web.get(200, "ledger?lang=zh-CN"), "变更机构准入阶段：Acme Bank 转入阶段：正式上线", "拒绝：无权执行", "Acme Bank（密钥 17000000）报送或变更了名单记录", "新增 2")
	web.get(200, "ledger?lang=en")
	wantTexts(t, web.get(200, "ledger/1"), "ledger?listing=1.0", "refused: bad field", "ledger/1.json", "proof-of-entry-1.json", "Acme Bank, with key <code>17000000")
	wantTexts(t, web.get(200, "ledger/1.csv"), "0,created,'1.0")
	wantTexts(t, web.get(200, "ledger?from=2026-01-31T12:00&to=&kind=found"), `ledger?from=2026-01-31T12%3A00%3A00`)
	wantTexts(t, web.get(400, "ledger?from=x&institution=y&listing=z"), "“From”: ", "“Institution”: ", "“Listing”: ")
	web.get(404, "ledger/x")
	web.get(404, "ledger/1.exe")
}

func TestEachPastStateIsRestoredOnce(t *testing.T) {
	ledger := &fakeLedger{lines: make([]*audit.Line, 41), pastAnswer: &apiv1.CheckResponse{Advice: "deny", Size: 12}}
	console.UseAuditLedger(t, ledger)
	web := openConsole(t, &fakeNode{}, "")
	wantTexts(t, web.get(200, "then?size=12"), `value="12"`)
	wantTexts(t, web.post(400, "then", "kind", "ip", "value", "203.0.113.9"), "“Ledger size” is required", `value="203.0.113.9"`)
	wantTexts(t, web.post(400, "then", "size", "12", "at", "2026-01-31T12:00", "kind", "ip", "value", "203.0.113.9"), "enter either a ledger size or a time, not both")
	for i, size := range []string{"12", "12", "13"} {
		web.post(200, "then", "size", size, "kind", "ip", "value", "203.0.113.9")
		page := web.waitForPage("then/" + string(rune('0'+i)))
		wantTexts(t, page, "Decision when the ledger had "+size+" entries", "deny", "203.0.113.9", "then?size="+size)
	}
	if len(ledger.rebuiltHeads) != 2 {
		t.Errorf("got rebuilt states %v, want 2", ledger.rebuiltHeads)
	}
	response, err := web.client.PostForm(web.baseURL+"then", url.Values{"size": {"42"}, "kind": {"ip"}, "value": {"203.0.113.9"}})
	for ; err == nil && response.StatusCode == 200; response, err = web.client.Get(web.baseURL + "then/3") { // poll while the task runs
		web.readBody(200, response, err)
		time.Sleep(10 * time.Millisecond)
	}
	wantTexts(t, web.readBody(400, response, err), "the ledger has only 41 entries, but size 42 was requested", `name="size" value="42"`, `value="203.0.113.9"`)
}

func TestPastAnswerPageExplainsUnknownAnswer(t *testing.T) {
	liftedAt := time.UnixMilli(1_790_000_000_000)
	ledger := &fakeLedger{lines: make([]*audit.Line, 41), pastAnswer: &apiv1.CheckResponse{Advice: "allow", Size: 12}}
	console.UseAuditLedger(t, ledger)
	web := openConsole(t, &fakeNode{}, "")
	for i, tc := range []struct {
		reason           audit.UnknownAnswerError
		english, chinese string
	}{
		{audit.UnknownAnswerError{Listings: []audit.LostListing{{Listing: risk.ListingID{Leaf: 51}, Cause: audit.LossByLift, At: liftedAt, Leaf: 60}}}, "listing 51.0 was lifted as an error on 20", "名单记录 51.0 已于 20"},
		{audit.UnknownAnswerError{Listings: []audit.LostListing{{Listing: risk.ListingID{Leaf: 51}, Cause: audit.LossUnexplained}}}, "the content of listing 51.0 is no longer stored", "名单记录 51.0 的内容不再保留"},
		{audit.UnknownAnswerError{Unidentified: 3}, "may have been about this payment: 3", "可能与该笔交易有关的名单记录和保护名单：3 条"},
	} {
		ledger.answerError = &tc.reason
		web.get(200, "then?lang=en")
		web.post(200, "then", "size", "12", "kind", "ip", "value", "203.0.113.9")
		page := "then/" + string(rune('0'+i))
		wantTexts(t, web.waitForPage(page), "Can no longer be determined", tc.english, "Decision based only on listings whose content is still retained")
		wantTexts(t, web.waitForPage(page+"?lang=zh-CN"), "当时的应答已无法确定", tc.chinese)
	}
}

func TestLedgerMarksSealedTexts(t *testing.T) {
	sealedEntry, partlySealedEntry := newLedgerLine(1, "answer_complaints", audit.Phrase{}), newLedgerLine(0, "complain", audit.Phrase{})
	sealedEntry.Sealed, partlySealedEntry.Sealed, partlySealedEntry.Why = true, true, "another shop"
	console.UseAuditLedger(t, &fakeLedger{lines: []*audit.Line{sealedEntry, partlySealedEntry}})
	web := openConsole(t, &fakeNode{}, "")
	wantTexts(t, web.get(200, "ledger"), "<small>sealed</small>", "<small>another shop; sealed</small>")
	wantTexts(t, web.get(200, "ledger?lang=zh-CN"), "<small>已加密</small>")
}

func TestEveryNodeAlarmHasChineseExplanation(t *testing.T) {
	source, err := os.ReadFile("../node/replica/alarms/kinds.go")
	if err != nil {
		t.Fatal(err)
	}
	_, kinds, _ := strings.Cut(string(source), "var kinds = ")
	kinds, _, _ = strings.Cut(kinds, "{other, nil")
	translatedAlarms := console.ExplainedAlarms()
	count := 0
	for _, part := range strings.Split(kinds, "[]string{")[1:] {
		words, _, _ := strings.Cut(part, "}")
		for _, text := range strings.Split(words, `", "`) {
			text = strings.Trim(text, `"`)
			if count++; !strings.Contains("\n"+strings.Join(translatedAlarms, "\n")+"\n", "\n"+text+"\n") {
				t.Errorf("alarm %q has no Chinese explanation", text)
			}
		}
	}
	if count != len(translatedAlarms) || count < 30 {
		t.Errorf("got %d explained alarms, want %d", len(translatedAlarms), count)
	}
}
