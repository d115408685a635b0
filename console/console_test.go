package console_test

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

// fakeNode is a node that answers with the data that a test has set.
type fakeNode struct {
	fakeRiskData
	fakeHubData
	fakeAuditData

	profile      client.Profile
	institutions []*apiv1.Institution
	receipt      *apiv1.Receipt // answer to each command
	sentCommands []*risk.Signed
}

func (n *fakeNode) Profile() *client.Profile {
	p := n.profile
	p.SigningKey = cmp.Or(p.SigningKey, "signing.key")
	return &p
}

func (n *fakeNode) Institutions(context.Context) ([]*apiv1.Institution, error) {
	return n.institutions, nil
}

func (n *fakeNode) Author(context.Context) (*client.Author, error) {
	_, key, err := ed25519.GenerateKey(nil)
	return &client.Author{Keys: []ed25519.PrivateKey{key}, To: n}, err
}

// Submit records the signed command.
func (n *fakeNode) Submit(_ context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	signed, err := risk.DecodeSigned(in.Signed)
	n.sentCommands = append(n.sentCommands, signed)
	return n.receipt, err
}

// webClient is a browser without scripts, and the console that it has open.
type webClient struct {
	t    *testing.T
	http *http.Client
	root string // of all pages, with a slash at the end
	link string // address that opened the console, which works only once
}

var refresh = regexp.MustCompile(`^0; url=(.*)$`)

// startConsole serves a console until the test ends.
func startConsole(t *testing.T, n console.Node) *console.Console {
	t.Helper()
	return startInDirectory(t, n, t.TempDir())
}

// startInDirectory serves a console whose profile is in this directory.
func startInDirectory(t *testing.T, n console.Node, directory string) *console.Console {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return startOnListener(t, n, directory, listener)
}

func startOnListener(t *testing.T, n console.Node, directory string, listener net.Listener) *console.Console {
	t.Helper()
	c := console.New(n, listener.Addr().String(), directory)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Serve(ctx, listener) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("the console ended with %v", err)
		}
	})
	return c
}

// openConsole starts a console and opens its link.
func openConsole(t *testing.T, n console.Node, page string) *webClient {
	t.Helper()
	return openLink(t, startConsole(t, n), page)
}

// openLink opens a new link of a running console.
func openLink(t *testing.T, c *console.Console, page string) *webClient {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	p := &webClient{t: t, http: &http.Client{Jar: jar}, link: c.Link(page)}
	t.Cleanup(p.http.CloseIdleConnections)
	p.root, _, _ = strings.Cut(p.link, "open/")
	response, err := p.http.Get(p.link)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	refreshTarget := refresh.FindStringSubmatch(response.Header.Get("Refresh"))
	if want := response.Request.URL.Path[:strings.Index(response.Request.URL.Path, "open/")] + page; refreshTarget == nil || refreshTarget[1] != want {
		t.Fatalf("the link leads to %q, want %q", response.Header.Get("Refresh"), want)
	}
	return p
}

// read returns a page, and fails if the page has another status.
func (p *webClient) read(want int, page string) string {
	p.t.Helper()
	response, err := p.http.Get(p.root + page)
	return p.readBody(want, response, err)
}

// send submits a form. Fields has the names and values in turn.
func (p *webClient) send(want int, page string, fields ...string) string {
	p.t.Helper()
	form := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		form.Add(fields[i], fields[i+1])
	}
	response, err := p.http.PostForm(p.root+page, form)
	return p.readBody(want, response, err)
}

func (p *webClient) readBody(want int, response *http.Response, err error) string {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != want {
		p.t.Fatalf("%s: %s (%v), want %d\n%s", response.Request.URL.Path, response.Status, err, want, text)
	}
	return string(text)
}

// wantTexts fails unless a page has each of the texts.
func wantTexts(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
	if t.Failed() {
		t.Log(page)
	}
}

func TestConsoleLinkOpensNamedPage(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "ask")
	wantTexts(t, p.read(200, "ask"), "Subjects of the payment")
}

func TestLanguageFollowsBrowserUntilPersonChooses(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, p.root+"ask", nil)
	request.Header.Set("Accept-Language", "zh-TW,zh;q=0.9,en;q=0.8")
	response, err := p.http.Do(request)
	wantTexts(t, p.readBody(200, response, err), `lang="zh-CN"`, "交易涉及的主体", "?lang=en")
	wantTexts(t, p.read(200, "ask"), `lang="en"`, "?lang=zh-CN")
	wantTexts(t, p.read(200, "ask?lang=zh-CN"), "交易涉及的主体")
	wantTexts(t, p.read(200, "ask"), "交易涉及的主体")
}

func TestReloadedAnswerIsNotCheckedAgain(t *testing.T) {
	n := &fakeNode{fakeRiskData: fakeRiskData{answer: &apiv1.CheckResponse{Advice: "deny", Root: make([]byte, 32)}}}
	p := openConsole(t, n, "")
	wantTexts(t, p.send(200, "ask", "kind", "phone", "value", "13800138000"), "deny", "13800138000")
	wantTexts(t, p.read(200, "ask/0?lang=zh-CN"), "拒绝", "13800138000")
	if n.checks != 1 {
		t.Errorf("the node was asked %d times", n.checks)
	}
}

func TestBadInputIsExplainedAndStaysInForm(t *testing.T) {
	n := &fakeNode{fakeRiskData: fakeRiskData{answer: &apiv1.CheckResponse{Advice: "allow"}}}
	p := openConsole(t, n, "")
	for _, c := range []struct {
		name, formErr string
		fields        []string
	}{
		{"no subject", "subject: is missing", []string{"transaction_id", "T-7"}},
		{"an amount without its currency", "“Currency” is missing", []string{"transaction_id", "T-7", "amount_decimal", "12.50", "kind", "ip", "value", "203.0.113.9"}},
		{"an invalid category code", "“Merchant category code”: ", []string{"transaction_id", "T-7", "mcc", "x", "kind", "ip", "value", "203.0.113.9"}},
		{"an invalid identifier", "ip: ", []string{"transaction_id", "T-7", "kind", "ip", "value", "nowhere"}},
	} {
		t.Run(c.name, func(t *testing.T) { wantTexts(t, p.send(400, "ask", c.fields...), c.formErr, `value="T-7"`) })
	}
	if n.checks != 0 {
		t.Errorf("the node was asked %d times", n.checks)
	}
}

func TestUnreachableNodeShowsErrorAndNoAdvice(t *testing.T) {
	n := &fakeNode{fakeRiskData: fakeRiskData{checkError: &client.CallError{Address: "127.0.0.1:1", Status: status.New(codes.Unavailable, "going down")}}}
	page := openConsole(t, n, "").send(502, "ask", "kind", "ip", "value", "203.0.113.9")
	wantTexts(t, page, "127.0.0.1:1 cannot answer")
	if strings.Contains(page, `class="verdict"`) {
		t.Error("the page shows an advice")
	}
}

func TestAddedRowsKeepIdentifiers(t *testing.T) {
	page := openConsole(t, &fakeNode{}, "").send(200, "ask", "more", "yes", "role", "payee", "kind", "ip", "value", "203.0.113.9")
	wantTexts(t, page, `value="203.0.113.9"`)
	if rows := strings.Count(page, `name="value"`); rows != 4 {
		t.Errorf("the form has %d rows, want 4", rows)
	}
}

func TestUsedLinkWorksOnlyInFirstBrowser(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "ask")
	response, err := p.http.Get(p.link)
	wantTexts(t, p.readBody(200, response, err), "/ask")
	p.http.Jar = nil
	response, err = p.http.Get(p.link)
	wantTexts(t, p.readBody(403, response, err), "each link works once", "start risknet demo again")
}

// A file can have a column with Chinese notes. They are no translations, so pages in both languages
// show them.
func TestChinesePagesShowChineseNoteOfListing(t *testing.T) {
	n := &fakeNode{fakeRiskData: fakeRiskData{answer: &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Advice: "deny", Listing: "11.0", Text: "冒充客服", TextZh: "黑名单"}}}}}
	p := openConsole(t, n, "")
	p.read(200, "ask?lang=zh-CN")
	wantTexts(t, p.send(200, "ask", "kind", "ip", "value", "203.0.113.9"), "冒充客服")
}
