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

// hostileRules is a rule set whose texts do harm if a page or a spreadsheet shows them without
// escaping.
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

// newDraft returns a draft that a first person has signed. It also gives the node the key of a
// second person, who can sign the draft.
func newDraft(t *testing.T, n *fakeNode, params risk.Params, comment string) *client.CommandDraft {
	t.Helper()
	network, hub := risk.Hash{7}, risk.ID{9}
	_, authorKey, _ := ed25519.GenerateKey(nil)
	_, n.signerKey, _ = ed25519.GenerateKey(nil)
	n.authorKey = authorKey
	institutionKey := func(key ed25519.PrivateKey) *apiv1.AuthorKey {
		public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
		return &apiv1.AuthorKey{Id: public.ID().String(), Public: public.Bytes[:]}
	}
	n.network = &apiv1.NetworkResponse{NetworkId: network[:], Hub: hub.String(), Threshold: 2, Protocol: 5}
	n.institutions = append(n.institutions, &apiv1.Institution{Reporter: hub.String(), Role: "hub", Stage: "live", AuthorKeys: []*apiv1.AuthorKey{institutionKey(authorKey), institutionKey(n.signerKey)}})
	cosigner, err := risk.ParseID(institutionKey(n.signerKey).Id)
	if err != nil {
		t.Fatal(err)
	}
	author := (&client.Author{Network: network, Reporter: hub, Keys: []ed25519.PrivateKey{authorKey}, To: n}).Drafting(cosigner)
	_, err = author.Do(t.Context(), params, nil, nil)
	drafted, ok := errors.AsType[*client.DraftedError](err)
	if !ok {
		t.Fatal(err)
	}
	drafted.Draft.Comment = comment
	n.drafts = []client.KeptDraft{{ID: drafted.Draft.ID().String(), Draft: drafted.Draft}}
	return drafted.Draft
}

// hostileHub returns a node that has the text [hostile] wherever the pages of the hub show texts
// that other people wrote. It also returns a draft.
func hostileHub(t *testing.T) (*fakeNode, *client.CommandDraft) {
	n := hostileNode()
	n.sets = &apiv1.RuleSetsResponse{Active: 1, Running: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: hostile}, {Version: 2, State: "published"}}}
	n.source = []byte(hostileRules)
	n.hits, n.trialResult = fillHostile(&apiv1.HitsResult{}), fillHostile(&apiv1.TrialResult{})
	n.trialResult.Reach.Institutions = 1
	for _, tally := range append(n.trialResult.Stopped.ByRule, n.hits.Rules[0].Live) {
		tally.All = &apiv1.Count{Payments: 7}
	}
	n.statusRows = []*apiv1.StatusRow{fillHostile(&apiv1.StatusRow{})}
	permit := fillHostile(&apiv1.Permit{})
	permit.Product = "app"
	n.permits = &apiv1.ListPermitsResponse{Products: []*apiv1.Product{{Id: "app", Name: hostile, NameZh: hostile}}, Permits: []*apiv1.Permit{permit}}
	n.permitRequests = []client.WaitingPermit{{PermitRequest: client.PermitRequest{Product: "app", Acquirer: hostile}, Institution: hostile}}
	n.codes.List = []risk.InstitutionCode{{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "0102"}}}}
	otherInstitution := fillHostile(&apiv1.Institution{})
	otherInstitution.Reporter, otherInstitution.Stage, otherInstitution.AuthorKeys = otherReporter, "sandbox", nil
	n.institutions = []*apiv1.Institution{otherInstitution}
	draft := newDraft(t, n, &risk.SwitchRule{Version: 1, Rule: "large", Millis: 3_600_000}, hostile)
	author := &apiv1.Institution{Reporter: risk.ID{}.String(), Role: "hub", AuthorKeys: n.institutions[1].AuthorKeys} // the institution of this node's signers
	n.institutions = append(n.institutions, author)
	return n, draft
}

func TestHostileTextsAreEscapedForHub(t *testing.T) {
	n, draft := hostileHub(t)
	id := draft.ID().String()
	for _, language := range []string{"en", "zh-CN"} {
		p := openConsole(t, n, "")
		p.read(200, "ask?lang="+language)
		for name, page := range map[string]string{
			"today":        p.read(200, "today"),
			"drafts":       p.read(200, "drafts"),
			"draft":        p.read(200, "drafts/"+id),
			"compare":      p.read(200, "rules/compare?from=1&to=2"),
			"edit":         p.read(200, "rules/edit"),
			"edited":       p.sendFile(200, "rules/edit", "", nil, "do", "check", "source", hostileRules+hostile),
			"trial":        p.send(200, "rules/trials", "version", "1"),
			"hits":         p.send(200, "rules/hits"),
			"order":        p.read(200, "rules/change?do=off&rule=large"),
			"permits":      p.read(200, "permits"),
			"institutions": p.read(200, "institutions"),
			"institution":  p.read(200, "institutions/"+otherReporter),
			"newcomer":     p.sendFile(400, "institutions/new", "key.pub", []byte(hostile), "name", hostile[:40]),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantNoControls(t, page)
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

func TestHubSheetsHaveNoFormulas(t *testing.T) {
	n, _ := hostileHub(t)
	p := openConsole(t, n, "")
	p.send(200, "rules/trials", "version", "1") // task 0
	p.send(200, "rules/hits")                   // task 1
	for _, name := range []string{"drafts.csv", "rules.csv", "rules/compare.csv?from=1&to=2", "institutions.csv", "permits.csv", "rules/trials/0/sheet.csv", "rules/hits/1/sheet.csv"} {
		text := strings.TrimPrefix(p.read(200, name), "\ufeff")
		wantNoControls(t, text)
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) == 0 || len(rows) == 1 && !strings.Contains(name, "compare") {
			t.Fatalf("%s: %d rows (%v)", name, len(rows), err)
		}
		for _, row := range rows {
			for _, cell := range row {
				if strings.HasPrefix(cell, "=") {
					t.Errorf("%s: %q", name, cell)
				}
			}
		}
	}
}

func TestHostileTextsOfLedgerAreEscaped(t *testing.T) {
	n, _ := hostileHub(t)
	command := &risk.Command{Time: 1, NotAfter: 2, Params: &risk.SwitchRule{Version: 1, Rule: "=cmd()|<script>alert(1)</script>\u202e"}, Signers: []risk.Signer{{Algorithm: risk.Ed25519}}}
	header, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	c := startConsole(t, n)
	c.UseLeaves((&risk.Leaf{Header: header, Signatures: [][]byte{make([]byte, 64)}, At: time.Now().UnixMilli()}).Encode())
	p := openLink(t, c, "today")
	page := p.read(200, "today")
	wantTexts(t, page, "Rule =cmd()|&lt;script&gt;alert(1)&lt;/script&gt;\\u202e was turned on again.")
	wantNoControls(t, page)
	table := p.read(200, "today.csv")
	wantTexts(t, table, "was turned on again.")
	wantNoControls(t, table)
}

func TestChangedDraftIsNotSigned(t *testing.T) {
	n, draft := hostileHub(t)
	n.receipt = &apiv1.Receipt{Result: "accepted", Leaf: 40}
	p := openConsole(t, n, "drafts")
	page := p.read(200, "drafts/"+draft.ID().String())
	wantTexts(t, page, "turns rule large of rule set 1 off for 1h", "the rule advises deny when", "the hub", "Sign and send")
	_, rest, _ := strings.Cut(page, `name="read" value="`)
	read, _, _ := strings.Cut(rest, `"`)

	wantTexts(t, p.send(400, "drafts/"+draft.ID().String(), "do", "both", "read", "00"), "has changed since you read it")
	if signers, _ := draft.Signers(); len(signers) != 1 || len(n.sentCommands) != 0 {
		t.Fatalf("the draft is signed by %v, and %d commands were sent", signers, len(n.sentCommands))
	}
	wantTexts(t, p.send(200, "drafts/"+draft.ID().String(), "do", "both", "read", read), "Sent: it is in the ledger (size 41).", "Nothing waits for a signature.")
	if len(n.sentCommands) != 1 || bytes.Equal(n.sentCommands[0].Signatures[1], make([]byte, 64)) {
		t.Errorf("%d commands were sent", len(n.sentCommands))
	}
}

func TestCommandWithoutExplanationCannotBeSigned(t *testing.T) {
	n := &fakeNode{fakeHubData: fakeHubData{sets: &apiv1.RuleSetsResponse{Active: 1}}}
	draft := newDraft(t, n, &risk.RevokeCertificate{Fingerprint: risk.Hash{1}}, "") // nobody drafts this command
	p := openConsole(t, n, "drafts")
	wantTexts(t, p.read(200, "drafts"), "do not sign it")
	page := p.read(400, "drafts/"+draft.ID().String())
	wantTexts(t, page, "which is never signed as a draft; do not sign it")
	if strings.Contains(page, `value="sign"`) || strings.Contains(page, `value="both"`) {
		t.Errorf("the page offers to sign the command: %s", page)
	}
}

func TestErrorsInRuleSetShowTheirLine(t *testing.T) {
	n := &fakeNode{fakeHubData: fakeHubData{sets: &apiv1.RuleSetsResponse{Active: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}}}}}
	p := openConsole(t, n, "rules")
	broken := strings.Replace(string(industry.Source), "advice: deny", "advice: denied", 1)
	wantTexts(t, p.sendFile(200, "rules/edit", "rules.yaml", []byte(broken), "do", "publish"), "Errors in this text", "advice: denied")
	sourceWithComment := strings.Replace(string(industry.Source), "when: ", "when: payee.listed // of anybody\n      && ", 1)
	wantTexts(t, p.sendFile(200, "rules/edit", "rules.yaml", []byte(sourceWithComment), "do", "publish"), "Errors in this text", "hides the next line")
	if len(n.sets.RuleSets) != 1 {
		t.Error("a rule set with errors was published")
	}
	rule := "id: new-one\nphase: [pre]\nwhen: payment.amount > 200000\nadvice: limit\nreason: {en: Large., zh: 大额。}\n"
	wantTexts(t, p.sendFile(200, "rules/edit", "", nil, "do", "check", "source", strings.ReplaceAll(rule, "\n", "\r\n")),
		"These rules were added to the set in force:", "1 rule is new: new-one", "No errors.")
}

func TestMembersAreAskedOnlyWhenButtonIsPressed(t *testing.T) {
	n, _ := hostileHub(t)
	p := openConsole(t, n, "rules")
	for _, page := range []string{"rules", "today", "rules/change?do=activate&version=2", "rules/edit"} {
		if p.read(200, page); n.memberRequests != 0 {
			t.Fatalf("%s asks the members", page)
		}
	}
	p.send(200, "rules/hits")
	for range 3 {
		p.read(200, "rules/hits/0")
	}
	if n.memberRequests != 1 {
		t.Errorf("the members were asked %d times, want once", n.memberRequests)
	}
}

func TestLongAdmissionListHasPages(t *testing.T) {
	n := &fakeNode{}
	for i := range 120 {
		id := risk.ID{byte(i), 1}
		n.institutions = append(n.institutions, &apiv1.Institution{Reporter: id.String(), Role: "member", Stage: "live", Reported: 9, Precision: 987, AdmittedAtMs: time.Now().UnixMilli()})
	}
	p := openConsole(t, n, "institutions")
	wantTexts(t, p.read(200, "institutions"), "Page 1 of 3", "Weight of its reports", "Reports 9 · Lifted as an error 0", "98.7%", "Next page")
	wantTexts(t, p.read(200, "institutions?stage=live&page=3"), "Page 3 of 3")
	wantTexts(t, p.read(400, "institutions?page=4"), "page: there are pages 1 to 3")
	if rows := strings.Count(p.read(200, "institutions.csv"), "98.7%"); rows != 120 {
		t.Errorf("the file has %d rows", rows)
	}
}
