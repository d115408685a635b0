package console_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"io"
	"mime/multipart"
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
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

const progressPage = `<div id="live"><p role="status">`

// fakeNode is a node with canned responses.
type fakeNode struct {
	fakeRiskData
	fakeHubData
	fakeAuditData
	fakeEscrowData

	profile       client.Profile
	institutions  []*apiv1.Institution
	receipt       *apiv1.Receipt // returned by Submit
	sentCommands  []*risk.Signed
	linkDecisions []string
}

func (node *fakeNode) Profile() *client.Profile {
	profile := node.profile
	profile.SigningKey = cmp.Or(profile.SigningKey, "signing.key")
	return &profile
}

func (node *fakeNode) Endpoint() string { return node.profile.Endpoint }

func (node *fakeNode) Institutions(context.Context) ([]*apiv1.Institution, error) {
	return node.institutions, nil
}

func (node *fakeNode) Author(context.Context) (*client.Author, error) {
	_, key, err := ed25519.GenerateKey(nil)
	return &client.Author{Keys: []ed25519.PrivateKey{key}, To: node}, err
}

// Submit records the signed command.
func (node *fakeNode) Submit(_ context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	signed, err := risk.DecodeSigned(in.Signed)
	node.sentCommands = append(node.sentCommands, signed)
	return node.receipt, err
}

// webClient is a minimal browser, without scripts, that is logged in to a console.
type webClient struct {
	t       *testing.T
	client  *http.Client
	baseURL string // ends in a slash
	link    string // the one-time link used to log in
}

var refreshHeader = regexp.MustCompile(`^0; url=(.*)$`)

// startConsole serves a console until the test ends.
func startConsole(t *testing.T, n console.Node) *console.Console {
	t.Helper()
	return startConsoleInDirectory(t, n, t.TempDir())
}

// startConsoleInDirectory serves a console whose profile is in directory.
func startConsoleInDirectory(t *testing.T, node console.Node, directory string) *console.Console {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return startConsoleOnListener(t, node, directory, listener)
}

func startConsoleOnListener(t *testing.T, node console.Node, directory string, listener net.Listener) *console.Console {
	t.Helper()
	c := console.New(node, listener.Addr().String(), directory)
	ctx, cancel := context.WithCancel(context.Background())
	serveErr := make(chan error, 1)
	go func() { serveErr <- c.Serve(ctx, listener) }()
	t.Cleanup(func() {
		cancel()
		if err := <-serveErr; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
	return c
}

// openConsole starts a console and logs in.
func openConsole(t *testing.T, n console.Node, page string) *webClient {
	t.Helper()
	return openLink(t, startConsole(t, n), page)
}

// openLink logs in to a running console through a new link to page.
func openLink(t *testing.T, c *console.Console, page string) *webClient {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	web := &webClient{t: t, client: &http.Client{Jar: jar}, link: c.Link(page)}
	t.Cleanup(web.client.CloseIdleConnections)
	web.baseURL, _, _ = strings.Cut(web.link, "open/")
	response, err := web.client.Get(web.link)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	refreshTarget := refreshHeader.FindStringSubmatch(response.Header.Get("Refresh"))
	if want := response.Request.URL.Path[:strings.Index(response.Request.URL.Path, "open/")] + page; refreshTarget == nil || refreshTarget[1] != want {
		t.Fatalf("got Refresh header %q, want target %q", response.Header.Get("Refresh"), want)
	}
	return web
}

// get fetches a page and returns its body. It fails the test unless the status is wantStatus.
func (web *webClient) get(wantStatus int, page string) string {
	web.t.Helper()
	response, err := web.client.Get(web.baseURL + page)
	return web.readBody(wantStatus, response, err)
}

// post submits a form and returns the response body. fields alternates names and values.
func (web *webClient) post(wantStatus int, page string, fields ...string) string {
	web.t.Helper()
	form := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		form.Add(fields[i], fields[i+1])
	}
	response, err := web.client.PostForm(web.baseURL+page, form)
	return web.readBody(wantStatus, response, err)
}

func (web *webClient) readBody(wantStatus int, response *http.Response, err error) string {
	web.t.Helper()
	if err != nil {
		web.t.Fatal(err)
	}
	text, err := io.ReadAll(response.Body)
	_ = response.Body.Close()
	if address := response.Request.URL; strings.Contains(address.Path, "/report/") && strings.Contains(string(text), progressPage) {
		await.Condition(web.t, "the report's task has ended", func() bool { // a browser reloads such a page
			if response, err = web.client.Get(address.String()); err != nil {
				web.t.Fatal(err)
			}
			defer response.Body.Close()
			text, err = io.ReadAll(response.Body)
			return !strings.Contains(string(text), progressPage)
		})
	}
	if err != nil || response.StatusCode != wantStatus {
		web.t.Fatalf("%s: %s (%v), want %d\n%s", response.Request.URL.Path, response.Status, err, wantStatus, text)
	}
	if strings.HasPrefix(response.Header.Get("Content-Type"), "text/html") {
		wantNoFlagInFaults(web.t, string(text))
		wantNoContext(web.t, string(text))
	}
	return string(text)
}

// wantTexts fails the test unless page contains all of the texts.
func wantTexts(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("page does not contain %q", text)
		}
	}
	if t.Failed() {
		t.Log(page)
	}
}

func TestConsoleLinkOpensTargetPage(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "ask")
	wantTexts(t, web.get(200, "ask"), "Payment subjects")
}

func TestLanguageFollowsBrowserUntilUserChooses(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, web.baseURL+"ask", nil)
	request.Header.Set("Accept-Language", "zh-TW,zh;q=0.9,en;q=0.8")
	response, err := web.client.Do(request)
	wantTexts(t, web.readBody(200, response, err), `lang="zh-CN"`, "交易涉及的主体", "?lang=en")
	wantTexts(t, web.get(200, "ask"), `lang="en"`, "?lang=zh-CN")
	wantTexts(t, web.get(200, "ask?lang=zh-CN"), "交易涉及的主体")
	wantTexts(t, web.get(200, "ask"), "交易涉及的主体")
}

func TestReloadDoesNotRepeatCheck(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{answer: &apiv1.CheckResponse{Advice: "deny", Root: make([]byte, 32)}}}
	web := openConsole(t, node, "")
	wantTexts(t, web.post(200, "ask", "kind", "phone", "value", "13800138000"), "deny", "13800138000")
	wantTexts(t, web.get(200, "ask/0?lang=zh-CN"), "拒绝", "13800138000")
	if node.checkCount != 1 {
		t.Errorf("got %d checks, want 1", node.checkCount)
	}
}

func TestCheckFormKeepsInvalidInput(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{answer: &apiv1.CheckResponse{Advice: "allow"}}}
	web := openConsole(t, node, "")
	for _, tc := range []struct {
		name, wantErr string
		fields        []string
	}{
		{"no subject", "“Identifier” is required", []string{"transaction_id", "T-7"}},
		{"an amount without its currency", "“Currency” is required", []string{"transaction_id", "T-7", "amount_decimal", "12.50", "kind", "ip", "value", "203.0.113.9"}},
		{"an invalid category code", "“Merchant category code”: ", []string{"transaction_id", "T-7", "mcc", "x", "kind", "ip", "value", "203.0.113.9"}},
		{"an invalid identifier", "“IP” is not an IP address", []string{"transaction_id", "T-7", "kind", "ip", "value", "nowhere"}},
	} {
		t.Run(tc.name, func(t *testing.T) { wantTexts(t, web.post(400, "ask", tc.fields...), tc.wantErr, `value="T-7"`) })
	}
	if node.checkCount != 0 {
		t.Errorf("got %d checks, want 0", node.checkCount)
	}
}

func TestUnreachableNodeShowsErrorAndNoAdvice(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{checkError: &client.CallError{Address: "127.0.0.1:1", Status: status.New(codes.Unavailable, "going down")}}}
	page := openConsole(t, node, "").post(502, "ask", "kind", "ip", "value", "203.0.113.9")
	wantTexts(t, page, "127.0.0.1:1 cannot serve the request")
	if strings.Contains(page, `class="verdict"`) {
		t.Error("page shows advice although the check failed")
	}
}

func TestAddingRowsKeepsInput(t *testing.T) {
	page := openConsole(t, &fakeNode{}, "").post(200, "ask", "more", "yes", "role", "payee", "kind", "ip", "value", "203.0.113.9")
	wantTexts(t, page, `value="203.0.113.9"`)
	if rows := strings.Count(page, `name="value"`); rows != 4 {
		t.Errorf("the form has %d rows, want 4", rows)
	}
}

func TestUsedLinkWorksOnlyInFirstBrowser(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "ask")
	response, err := web.client.Get(web.link)
	wantTexts(t, web.readBody(200, response, err), "/ask")
	web.client.Jar = nil
	response, err = web.client.Get(web.link)
	wantTexts(t, web.readBody(403, response, err), "each link works once", "or risknet demo, if the link came from the demo")
}

// An imported listing can have a Chinese note. The note arrives in Text, while TextZh holds only a
// generic reason. A Chinese page must show the note.
func TestChinesePagesShowChineseNoteOfListing(t *testing.T) {
	node := &fakeNode{fakeRiskData: fakeRiskData{answer: &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Advice: "deny", Listing: "11.0", Text: "冒充客服", TextZh: "黑名单"}}}}}
	web := openConsole(t, node, "")
	web.get(200, "ask?lang=zh-CN")
	wantTexts(t, web.post(200, "ask", "kind", "ip", "value", "203.0.113.9"), "冒充客服")
}

// postWithDocument posts a multipart form with one attached document. fields alternates names and
// values.
func (web *webClient) postWithDocument(wantStatus int, page, fileName, content string, fields ...string) string {
	web.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for i := 0; i < len(fields); i += 2 {
		_ = form.WriteField(fields[i], fields[i+1])
	}
	part, _ := form.CreateFormFile("paper", fileName)
	_, _ = part.Write([]byte(content))
	_ = form.Close()
	response, err := web.client.Post(web.baseURL+page, form.FormDataContentType(), &body)
	return web.readBody(wantStatus, response, err)
}

// waitForText reloads a page until it contains text. Messages between nodes arrive asynchronously.
func (web *webClient) waitForText(page, text string) string {
	web.t.Helper()
	got := ""
	await.Condition(web.t, page+" has "+text, func() bool {
		got = web.get(200, page)
		return strings.Contains(got, text)
	})
	return got
}
