package console_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// nodeWithProducts returns a node with two products. For acquirer 0102, App payment is open and
// Palm payment is refused.
func nodeWithProducts(t *testing.T, role string) *fakeNode {
	n := withRole(t, &fakeNode{}, role)
	n.profile.Institution, n.receipt = "member-1", &apiv1.Receipt{Result: "accepted"}
	n.codes.List = []risk.InstitutionCode{{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "0102"}, {Name: "MEMBER-1"}}},
		{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "0103"}}}}
	n.permits = &apiv1.ListPermitsResponse{Products: []*apiv1.Product{{Id: "app", Name: "App payment", NameZh: "App 支付"}, {Id: "palm", Name: "Palm payment", NameZh: "刷掌支付"}},
		Permits: []*apiv1.Permit{{Product: "app", Acquirer: "0102", Names: []string{"MEMBER-1"}, State: "granted", UntilMs: 4_102_444_800_000},
			{Product: "palm", Acquirer: "0102", State: "refused", WayOut: "pass the tests", WayOutZh: "请先完成联调测试"}}}
	return n
}

func TestHubOpensRequestedProduct(t *testing.T) {
	n := nodeWithProducts(t, "hub")
	n.permitRequests = []client.WaitingPermit{{PermitRequest: client.PermitRequest{Product: "app", Acquirer: "0103"}, Institution: "member-2"}}
	p := openConsole(t, n, "")
	wantTexts(t, p.read(200, "permits"), "App payment", "member-2", "0102 = MEMBER-1", "open until", "pass the tests")
	wantTexts(t, p.read(200, "permits/change?act=grant&product=app&acquirer=0103&until=2027-12-31"), "opens app to acquirer 0103 until ", "Last day")
	wantTexts(t, p.read(200, "permits/change?act=refuse&product=app&acquirer=0103&reason=not_connected"), "refuses app to acquirer 0103", "connect your production")
	wantTexts(t, p.read(400, "permits/change?act=grant&product=app&acquirer=0199"), "no institution has the code or name")
	p.read(404, "permits/change?act=ask&product=app&acquirer=0103")
	signOrder(t, p, "permits/change", "act", "grant", "product", "app", "acquirer", "0103", "until", "2027-12-31")
	if len(n.sentCommands) != 1 || len(n.permitRequests) != 0 {
		t.Fatalf("%d commands were sent, and %d wait", len(n.sentCommands), len(n.permitRequests))
	}
	command, err := risk.DecodeCommand(n.sentCommands[0].Header)
	if err != nil {
		t.Fatal(err)
	}
	if change := command.Params.(*risk.Permits).Changes[0]; change.Product != "app" || change.Acquirer != "0103" || change.Act != risk.GrantPermit || change.Until == 0 {
		t.Errorf("sent %+v", change)
	}
}

func TestSuspensionNamesProductsThatStayOpen(t *testing.T) {
	n := nodeWithProducts(t, "hub")
	opening := client.NamedOpening{Name: "member-1"}
	opening.Reporter = risk.ID{7}
	n.network, n.institution = &apiv1.NetworkResponse{Protocol: client.PermitsProtocol}, &apiv1.Institution{Reporter: opening.Reporter.String(), Role: "member", Stage: "live"}
	n.institutions = []*apiv1.Institution{n.institution}
	dir, page := t.TempDir(), "institutions/"+opening.Reporter.String()+"/move?to=suspended"
	p := openLink(t, startInDirectory(t, n, dir), "")
	wantTexts(t, p.read(200, page), "The directory of institution codes has no code for it")
	if err := client.AddOpening(filepath.Join(dir, "openings.txt"), opening); err != nil {
		t.Fatal(err)
	}
	wantTexts(t, p.read(200, page), "These products stay open to its code 0102", ": app")
	n.permits.Permits = nil
	if page := p.read(200, page); strings.Contains(page, "page Products") {
		t.Errorf("nothing is open to it: %s", page)
	}
}

func TestPermissionThatEndsWithinDayNamesTime(t *testing.T) {
	n := nodeWithProducts(t, "hub")
	n.permits.Permits[0].UntilMs = time.Date(2027, 12, 31, 14, 0, 0, 0, time.Local).UnixMilli()
	p := openConsole(t, n, "")
	want := "open until " + client.LastDay(n.permits.Permits[0].UntilMs)
	wantTexts(t, p.read(200, "permits"), want+"<")
	wantTexts(t, p.read(200, "permits.csv"), want+",")
	wantTexts(t, p.read(200, "permits/change?act=grant&product=app&acquirer=0102"), `value="2027-12-31"`)
}

func TestMemberSeesItsOwnProductsAndAsks(t *testing.T) {
	n := nodeWithProducts(t, "member")
	p := openConsole(t, n, "")
	page := p.read(200, "permits")
	wantTexts(t, page, "All acquirers", "Ask the hub")
	if strings.Contains(page, "Take it away") {
		t.Error("the page offers a member to take products away")
	}
	wantTexts(t, p.read(200, "permits?lang=zh-CN"), "刷掌支付", "请先完成联调测试")
	p.read(200, "permits?lang=en")
	wantTexts(t, p.send(200, "permits/ask", "product", "palm", "acquirer", "0102"), "The hub has received your request at its node n1", "Waiting for the hub", "Palm payment: 0102")
	wantTexts(t, p.send(400, "permits/ask", "product", "palm", "acquirer", "0199"), "no institution has the code or name")
	if len(n.permitRequests) != 1 {
		t.Errorf("%d requests were passed", len(n.permitRequests))
	}
}

// orderHash returns the hash that the button for signing sends back.
func orderHash(t *testing.T, page string) string {
	t.Helper()
	return between(t, page, `id="go" name="read" value="`, `"`)
}

// signOrder opens the page of an order, and then signs the order.
func signOrder(t *testing.T, p *webClient, page string, fields ...string) string {
	t.Helper()
	return p.send(200, page, append(fields, "read", orderHash(t, p.send(200, page, fields...)))...)
}

func TestChangedOrderIsNotSigned(t *testing.T) {
	n := nodeWithProducts(t, "hub")
	p := openConsole(t, n, "")
	refuse := []string{"act", "refuse", "product", "app", "acquirer", "0103"}
	for _, page := range []string{p.read(200, "permits/change?act=refuse&product=app&acquirer=0103"), p.send(400, "permits/change", refuse...)} {
		if strings.Contains(page, "Sign and send") {
			t.Error("a refusal without a reason could be signed")
		}
		wantTexts(t, page, "Choose one", "Refuse a product")
	}
	shownHash := orderHash(t, p.read(200, "permits/change?act=refuse&product=app&acquirer=0103&reason=not_connected"))
	page := p.send(400, "permits/change", append(refuse, "reason", "papers_missing", "read", shownHash)...)
	wantTexts(t, page, "nothing is signed yet", "hand the papers that are missing")
	if len(n.sentCommands) != 0 {
		t.Fatal("the command was signed although a value had changed")
	}
	p.send(200, "permits/change", append(refuse, "reason", "papers_missing", "read", orderHash(t, page))...)
	command, err := risk.DecodeCommand(n.sentCommands[0].Header)
	if err != nil {
		t.Fatal(err)
	}
	if got := command.Params.(*risk.Permits).Changes[0].Reason; got != risk.PapersMissing {
		t.Errorf("%s was signed", got)
	}
}

func TestLastDayOfPermissionIsFilledIn(t *testing.T) {
	n := nodeWithProducts(t, "hub")
	until := time.Now().AddDate(2, 0, 0)
	n.permits.Permits[0].UntilMs = time.Date(until.Year(), until.Month(), until.Day()+1, 0, 0, 0, 0, time.Local).UnixMilli()
	p, day := openConsole(t, n, ""), until.Format(time.DateOnly)
	page := p.read(200, "permits/change?act=grant&product=app&acquirer=0102")
	wantTexts(t, page, "Change the last day", `value="`+day+`"`)
	if strings.Contains(page, "Sign and send") {
		t.Error("the present end could be signed again")
	}
	sharedURL := "permits/change?act=grant&product=app&acquirer=0102&until="
	wantTexts(t, p.read(400, sharedURL+day), "is the last day already")
	wantTexts(t, p.read(200, sharedURL+until.AddDate(0, 0, -9).Format(time.DateOnly)), "This shortens the permission: its last day is "+day)
	if strings.Contains(p.read(200, sharedURL+until.AddDate(0, 0, 9).Format(time.DateOnly)), "This shortens") {
		t.Error("the page says that an extension shortens the permission")
	}
	wantTexts(t, p.read(400, sharedURL+"2099-01-01"), "within three years", "2099-01-01")
	p.read(200, "permits?lang=zh-CN")
	wantTexts(t, p.read(400, sharedURL+"2099-01-01"), "有效期须为今后三年内的日期")
	wantTexts(t, p.read(400, "permits/change?act=revoke&product=app&acquirer=0199"), "没有机构以")
}

func TestAuditorsCannotAskForProducts(t *testing.T) {
	page := openConsole(t, nodeWithProducts(t, "auditor"), "").read(200, "permits")
	wantTexts(t, page, "App payment", "open until")
	if strings.Contains(page, "Ask the hub") {
		t.Error("the page offers an auditor a request that nodes refuse")
	}
}

func TestHubSeesProductRequestsAndItsDecisions(t *testing.T) {
	n := nodeWithProducts(t, "hub")
	n.inbox = []*apiv1.InboxEntry{{Id: "products_asked", What: "products_asked", State: "new"}, {Id: "complaints_passed", What: "complaints_passed", State: "new"}}
	c := startConsole(t, n)
	now := time.Now().UnixMilli()
	command := &risk.Command{Time: now, NotAfter: now + 1000, Signers: []risk.Signer{{Algorithm: risk.Ed25519}},
		Params: &risk.Permits{Changes: []risk.PermitChange{{Product: "palm", Acquirer: "0103", Act: risk.RefusePermit, Reason: risk.TestsMissing}}}}
	header, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	c.UseLeaves((&risk.Leaf{Header: header, Signatures: [][]byte{make([]byte, 64)}, At: now}).Encode())
	p := openLink(t, c, "inbox")
	wantTexts(t, p.read(200, "inbox"), `/permits">Open`, `/complaints">Open`)
	wantTexts(t, p.read(200, "today"), "refuses palm to acquirer 0103")
	wantTexts(t, p.read(200, "today.csv"), "refuses palm to acquirer 0103")
}
