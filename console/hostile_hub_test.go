package console_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/csv"
	"errors"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// hostileRules is a rule set whose texts are harmful unless pages and CSV files escape them.
const hostileRules = `name: "=cmd()|<script>alert(1)</script>"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: large
    phase: [pre]
    when: payment.amount >= 500000 && payment.channel != "<script>alert(1)</script>"
    advice: deny
    reason: {en: "=cmd()|<script>alert(1)</script>\"'><b>\u202eright", zh: "=cmd()|<script>alert(1)</script>"}
`

const otherReporter = "1cf70000000000000000000000000001"

// newDraft returns a draft signed by one hub key. It gives the node a second key that can cosign
// the draft.
func newDraft(t *testing.T, node *fakeNode, params risk.Params, comment string) *client.CommandDraft {
	t.Helper()
	network, hub := risk.Hash{7}, risk.ID{9}
	_, authorKey, _ := ed25519.GenerateKey(nil)
	_, node.signerKey, _ = ed25519.GenerateKey(nil)
	node.authorKey = authorKey
	institutionKey := func(key ed25519.PrivateKey) *apiv1.AuthorKey {
		public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
		return &apiv1.AuthorKey{Id: public.ID().String(), Public: public.Bytes[:]}
	}
	node.network = &apiv1.NetworkResponse{NetworkId: network[:], Hub: hub.String(), Threshold: 2, Protocol: 5}
	node.institutions = append(node.institutions, &apiv1.Institution{Reporter: hub.String(), Role: "hub", Stage: "live", AuthorKeys: []*apiv1.AuthorKey{institutionKey(authorKey), institutionKey(node.signerKey)}})
	cosigner, err := risk.ParseID(institutionKey(node.signerKey).Id)
	if err != nil {
		t.Fatal(err)
	}
	author := (&client.Author{Network: network, Reporter: hub, Keys: []ed25519.PrivateKey{authorKey}, To: node}).Drafting(cosigner)
	_, err = author.Do(t.Context(), params, nil, nil)
	draftedErr, ok := errors.AsType[*client.AddedToDraftError](err)
	if !ok {
		t.Fatal(err)
	}
	draftedErr.Draft.Comment = comment
	node.drafts = []client.StoredDraft{{ID: draftedErr.Draft.ID().String(), Draft: draftedErr.Draft}}
	return draftedErr.Draft
}

// hostileHubNode returns a node and a draft for the hub's pages. Every externally supplied text is
// [hostileText].
func hostileHubNode(t *testing.T) (*fakeNode, *client.CommandDraft) {
	node := hostileNode()
	node.sets = &apiv1.RuleSetsResponse{Active: 1, Running: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: hostileText}, {Version: 2, State: "published"}}}
	node.source = []byte(hostileRules)
	node.hits, node.trialResult = fillHostile(&apiv1.HitsResult{}), fillHostile(&apiv1.TrialResult{})
	node.trialResult.Reach.Institutions = 1
	for _, tally := range append(node.trialResult.Stopped.ByRule, node.hits.Rules[0].Live) {
		tally.All = &apiv1.Count{Payments: 7}
	}
	node.statusRows = []*apiv1.StatusRow{fillHostile(&apiv1.StatusRow{})}
	permit := fillHostile(&apiv1.Permit{})
	permit.Product = "app"
	node.permits = &apiv1.ListPermitsResponse{Products: []*apiv1.Product{{Id: "app", Name: hostileText, NameZh: hostileText}}, Permits: []*apiv1.Permit{permit}}
	node.permitRequests = []client.WaitingPermit{{PermitRequest: client.PermitRequest{Product: "app", Acquirer: hostileText}, Institution: hostileText}}
	node.codes.List = []risk.InstitutionCodeEntry{{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "0102"}}}}
	otherInstitution := fillHostile(&apiv1.Institution{})
	otherInstitution.Reporter, otherInstitution.Stage, otherInstitution.AuthorKeys = otherReporter, "sandbox", nil
	node.institutions = []*apiv1.Institution{otherInstitution}
	draft := newDraft(t, node, &risk.SwitchRule{Version: 1, Rule: "large", Millis: 3_600_000}, hostileText)
	author := &apiv1.Institution{Reporter: risk.ID{}.String(), Role: "hub", AuthorKeys: node.institutions[1].AuthorKeys} // the reporter that fakeNode.Author signs as
	node.institutions = append(node.institutions, author)
	return node, draft
}

func TestHostileTextsAreEscapedForHub(t *testing.T) {
	node, draft := hostileHubNode(t)
	id := draft.ID().String()
	for _, language := range []string{"en", "zh-CN"} {
		web := openConsole(t, node, "")
		web.get(200, "ask?lang="+language)
		for name, page := range map[string]string{
			"today":        web.get(200, "today"),
			"drafts":       web.get(200, "drafts"),
			"draft":        web.get(200, "drafts/"+id),
			"compare":      web.get(200, "rules/compare?from=1&to=2"),
			"edit":         web.get(200, "rules/edit"),
			"edited":       web.postFile(200, "rules/edit", "", nil, "do", "check", "source", hostileRules+hostileText),
			"trial":        web.post(200, "rules/trials", "version", "1"),
			"hits":         web.post(200, "rules/hits"),
			"hub command":  web.get(200, "rules/change?do=off&rule=large"),
			"permits":      web.get(200, "permits"),
			"institutions": web.get(200, "institutions"),
			"institution":  web.get(200, "institutions/"+otherReporter),
			"admission":    web.postFile(400, "institutions/new", "key.pub", []byte(hostileText), "name", hostileText[:40]),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantNoControlChars(t, page)
				if name != "compare" && name != "institutions" { // these two pages show no hostile text
					wantTexts(t, page, "&lt;script&gt;alert(1)&lt;/script&gt;")
				}
				if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
					t.Error("the page has unescaped markup from the data")
				}
			})
		}
	}
}

func TestHubCSVsHaveNoFormulas(t *testing.T) {
	node, _ := hostileHubNode(t)
	web := openConsole(t, node, "")
	web.post(200, "rules/trials", "version", "1") // task 0
	web.post(200, "rules/hits")                   // task 1
	for _, name := range []string{"drafts.csv", "rules.csv", "rules/compare.csv?from=1&to=2", "institutions.csv", "permits.csv", "rules/trials/0/sheet.csv", "rules/hits/1/sheet.csv"} {
		text := strings.TrimPrefix(web.get(200, name), "\ufeff")
		wantNoControlChars(t, text)
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) == 0 || len(rows) == 1 && !strings.Contains(name, "compare") {
			t.Fatalf("%s: %d rows (%v)", name, len(rows), err)
		}
		for _, row := range rows {
			for _, cell := range row {
				if strings.HasPrefix(cell, "=") {
					t.Errorf("%s: unescaped formula %q", name, cell)
				}
			}
		}
	}
}

func TestHostileTextsOfLedgerAreEscaped(t *testing.T) {
	node, _ := hostileHubNode(t)
	command := &risk.Command{Time: 1, NotAfter: 2, Params: &risk.SwitchRule{Version: 1, Rule: "=cmd()|<script>alert(1)</script>\u202e"}, Signers: []risk.Signer{{Algorithm: risk.Ed25519}}}
	header, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	c := startConsole(t, node)
	c.UseLeaves((&risk.Leaf{Header: header, Signatures: [][]byte{make([]byte, 64)}, At: time.Now().UnixMilli()}).Encode()) // a ledger with this one entry
	web := openLink(t, c, "today")
	page := web.get(200, "today")
	wantTexts(t, page, "Rule =cmd()|&lt;script&gt;alert(1)&lt;/script&gt;\\u202e was turned back on.")
	wantNoControlChars(t, page)
	table := web.get(200, "today.csv")
	wantTexts(t, table, "was turned back on.")
	wantNoControlChars(t, table)
}

func TestChangedDraftIsNotSigned(t *testing.T) {
	node, draft := hostileHubNode(t)
	node.receipt = &apiv1.Receipt{Result: "accepted", Leaf: 40}
	web := openConsole(t, node, "drafts")
	page := web.get(200, "drafts/"+draft.ID().String())
	wantTexts(t, page, "turns off rule large in rule set 1 for 1h", "the rule advises deny when", "the hub", "Sign and send")
	_, rest, _ := strings.Cut(page, `name="read" value="`)
	commandsHash, _, _ := strings.Cut(rest, `"`)

	wantTexts(t, web.post(400, "drafts/"+draft.ID().String(), "do", "both", "read", "00"), "has changed since you reviewed it")
	if signers, _ := draft.Signers(); len(signers) != 1 || len(node.sentCommands) != 0 {
		t.Fatalf("got signers %v and %d commands; want 1 signer and no command", signers, len(node.sentCommands))
	}
	wantTexts(t, web.post(200, "drafts/"+draft.ID().String(), "do", "both", "read", commandsHash), "Sent and recorded in the ledger (size 41).", "Nothing is awaiting a signature.")
	if len(node.sentCommands) != 1 || bytes.Equal(node.sentCommands[0].Signatures[1], make([]byte, 64)) {
		t.Errorf("got %d commands, want 1 that is cosigned", len(node.sentCommands))
	}
}

func TestCommandWithoutExplanationCannotBeSigned(t *testing.T) {
	node := &fakeNode{fakeHubData: fakeHubData{sets: &apiv1.RuleSetsResponse{Active: 1}}}
	draft := newDraft(t, node, &risk.RevokeCertificate{Fingerprint: risk.Hash{1}}, "") // not allowed in drafts
	web := openConsole(t, node, "drafts")
	wantTexts(t, web.get(200, "drafts"), ">do not sign<")
	page := web.get(400, "drafts/"+draft.ID().String())
	wantTexts(t, page, "which is never signed as a draft; do not sign it")
	if strings.Contains(page, `value="sign"`) || strings.Contains(page, `value="both"`) {
		t.Errorf("the page offers to sign the command: %s", page)
	}
}

func TestErrorsInRuleSetShowTheirLine(t *testing.T) {
	node := &fakeNode{fakeHubData: fakeHubData{sets: &apiv1.RuleSetsResponse{Active: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}}}}}
	web := openConsole(t, node, "rules")
	broken := strings.Replace(string(industry.Source), "advice: deny", "advice: denied", 1)
	wantTexts(t, web.postFile(200, "rules/edit", "rules.yaml", []byte(broken), "do", "publish"), "Errors in this text", "advice: denied")
	sourceWithComment := strings.Replace(string(industry.Source), "when: ", "when: payee.listed // of anybody\n      && ", 1)
	wantTexts(t, web.postFile(200, "rules/edit", "rules.yaml", []byte(sourceWithComment), "do", "publish"), "Errors in this text", "hides the next line")
	if len(node.sets.RuleSets) != 1 {
		t.Error("a rule set with errors was published")
	}
	rule := "id: new-one\nphase: [pre]\nwhen: payment.amount > 200000\nadvice: limit\nreason: {en: Large., zh: 大额。}\n"
	wantTexts(t, web.postFile(200, "rules/edit", "", nil, "do", "check", "source", strings.ReplaceAll(rule, "\n", "\r\n")),
		"These rules were added to the set in force:", "1 rule added: new-one", "No errors.")
}

func TestMembersAreAskedForRuleHitsOnlyOnRequest(t *testing.T) {
	node, _ := hostileHubNode(t)
	web := openConsole(t, node, "rules")
	for _, page := range []string{"rules", "today", "rules/change?do=activate&version=2", "rules/edit"} {
		if web.get(200, page); node.memberRequests != 0 {
			t.Fatalf("loading %s queried the members", page)
		}
	}
	web.post(200, "rules/hits")
	for range 3 {
		web.get(200, "rules/hits/0")
	}
	if node.memberRequests != 1 {
		t.Errorf("got %d queries to the members, want 1", node.memberRequests)
	}
}

func TestInstitutionListIsPaginated(t *testing.T) {
	node := &fakeNode{}
	for i := range 120 {
		id := risk.ID{byte(i), 1}
		node.institutions = append(node.institutions, &apiv1.Institution{Reporter: id.String(), Role: "member", Stage: "live", Reported: 9, Precision: 987, AdmittedAtMs: time.Now().UnixMilli()})
	}
	web := openConsole(t, node, "institutions")
	wantTexts(t, web.get(200, "institutions"), "Page 1 of 3", "Weight of its reports", "Reports 9 · Errors counted 0", "98.7%", "Next page")
	wantTexts(t, web.get(200, "institutions?stage=live&page=3"), "Page 3 of 3")
	wantTexts(t, web.get(400, "institutions?page=4"), "“Page” must be from 1 to 3")
	if rows := strings.Count(web.get(200, "institutions.csv"), "98.7%"); rows != 120 {
		t.Errorf("got %d CSV rows, want 120", rows)
	}
}
