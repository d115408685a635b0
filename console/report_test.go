package console_test

import (
	"bytes"
	"context"
	"mime/multipart"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// sendReport sends the form of a report with a file. Fields has a name and a value in turn.
func (p *webClient) sendReport(want int, name, text string, fields ...string) string {
	p.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for i := 0; i < len(fields); i += 2 {
		_ = form.WriteField(fields[i], fields[i+1])
	}
	if name != "" {
		part, _ := form.CreateFormFile("file", name)
		_, _ = part.Write([]byte(text))
	}
	_ = form.Close()
	response, err := p.http.Post(p.root+"report", form.FormDataContentType(), &body)
	page := p.readBody(want, response, err)
	if strings.Contains(page, `id="live"`) { // a busy machine is still reading the file
		return p.waitForPage(strings.TrimPrefix(response.Request.URL.String(), p.root))
	}
	return page
}

// acceptingNode is a fakeNode that accepts all reports, and returns an outcome for each listing.
type acceptingNode struct {
	*fakeNode
	mu sync.Mutex
}

func (n *acceptingNode) Author(ctx context.Context) (*client.Author, error) {
	author, err := n.fakeNode.Author(ctx)
	author.To = n
	return author, err
}

func (n *acceptingNode) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	signed, err := risk.DecodeSigned(in.Signed)
	if err != nil {
		return nil, err
	}
	n.sentCommands = append(n.sentCommands, signed)
	receipt := &apiv1.Receipt{Result: risk.Accepted.String(), Leaf: 40}
	for range signed.Bodies {
		receipt.Outcomes = append(receipt.Outcomes, &apiv1.Outcome{Status: risk.Created.String(), Listing: "40.0"})
	}
	return receipt, nil
}

const twoBadLines = "phone,note\n13800138001,ring\nabc,\n13800138002,\n12,\n"

func TestReportIsTriedBeforeItIsSent(t *testing.T) {
	n := &fakeNode{}
	p := openConsole(t, n, "")
	page := p.sendReport(200, "bad.csv", twoBadLines, "kind", "", "code", "12")
	wantTexts(t, page, "Would be listed</dt><dd>2", "With errors, and left out</dt><dd>2", "<td>3</td>", "<td>5</td>", "has no country code", "Report 2 now")
	if len(n.sentCommands) != 0 {
		t.Fatal("a trial was sent")
	}
	wantTexts(t, p.read(200, "report/0?lang=zh-CN"), "手机号：缺少国家代码", "确认报送 2 条")
	p.read(200, "report/0?lang=en")
	wantTexts(t, p.read(200, "report/0/rejects.csv"), `3,"phone: contains`, `"abc,"`)
}

func TestReportIsSentOnce(t *testing.T) {
	n := &acceptingNode{fakeNode: &fakeNode{}}
	p := openConsole(t, n, "")
	p.sendReport(200, "bad.csv", twoBadLines, "kind", "", "code", "12")
	wantTexts(t, p.send(200, "report/0"), "The report is done", "Newly listed</dt><dd>2", "<code>risknet list undo ")
	wantTexts(t, p.send(200, "report/0"), "The report is done")
	if len(n.sentCommands) != 1 || len(n.sentCommands[0].Bodies) != 2 {
		t.Errorf("%d commands were sent", len(n.sentCommands))
	}
}

func TestOneIdentifierIsReportedWithoutFile(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	wantTexts(t, p.sendReport(200, "", "", "kind", "ip", "value", "203.0.113.9", "code", "12"), "203.0.113.9</bdi>", "Would be listed</dt><dd>1")
	page := p.sendReport(200, "", "", "kind", "ip", "value", "nowhere", "code", "12")
	wantTexts(t, page, "Nothing can be reported", "is not an IP address")
}

func TestBadFormsOfReportsAreExplainedAndKept(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	for _, c := range []struct {
		name, file, text, formErr string
		fields                    []string
	}{
		{"no file and no identifier", "", "", " is missing; choose a file", nil},
		{"a file and an identifier", "a.csv", "x", "“One identifier” is given together with a file", []string{"value", "13800138000"}},
		{"an invalid level", "a.txt", "13800138000", "“Risk level”: ", []string{"kind", "phone", "level", "9"}},
		{"a past end", "a.txt", "13800138000", "“Listed until the end of”: ", []string{"kind", "phone", "expires", "2020-01-01"}},
		{"identifiers without a kind", "a.txt", "13800138000\n13800138001", "“Kind” is missing", []string{"kind", ""}},
		{"an authority without a name", "a.txt", "13800138000", "“Name of that authority or list” is missing", []string{"kind", "phone", "origin", "authority"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantTexts(t, p.sendReport(400, c.file, c.text, append(c.fields, "reference", "case 17")...), c.formErr, `value="case 17"`)
		})
	}
}

// A person can correct the form without choosing the file again.
func TestFileIsKeptUntilItIsReported(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	wantTexts(t, p.sendReport(400, "list.txt", "13800138000", "kind", ""), "If you choose no other file, list.txt is used", `name="again" value="0"`)
	wantTexts(t, p.sendReport(200, "", "", "kind", "phone", "again", "0"), "Would be listed</dt><dd>1")
	wantTexts(t, p.read(200, "report?again=1"), "If you choose no other file, list.txt is used")
	wantTexts(t, p.read(400, "report/77"), "no longer has this report")
}

func TestNoFileIsLeftOnDisk(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	p := openConsole(t, &fakeNode{}, "")
	p.sendReport(200, "list.txt", "13800138000", "kind", "phone")
	if left, _ := filepath.Glob(filepath.Join(os.TempDir(), "*")); len(left) > 0 {
		t.Errorf("%v can be found while the console is open", left)
	}
}

func TestOnlyReportsCanBeLarge(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	large := strings.Repeat("x", 2<<20)
	page := p.sendReport(200, "large.txt", strings.Repeat("13800138000 # "+strings.Repeat("x", 1000)+"\n", 2000), "kind", "phone")
	for strings.Contains(page, `id="live"`) {
		page = p.read(200, "report/0")
	}
	wantTexts(t, page, "Named more than once</dt><dd>1999")
	wantTexts(t, p.send(400, "ask", "kind", "phone", "value", large), "form: cannot be read")
}

// An error in the form is written in the language of the page, and names fields as the form does.
func TestFormErrorsNameTheirFieldInChinese(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	p.read(200, "ask?lang=zh-CN")
	for _, c := range []struct {
		fields  []string
		formErr string
	}{
		{[]string{"kind", "card", "value", "6222021234567800999"}, "银行卡：校验位不正确，请核对卡号"},
		{[]string{"kind", "ip", "value", "203.0.113.9", "amount_decimal", "3"}, "填写金额时必须填写币种"},
		{[]string{"kind", "ip", "value", "203.0.113.9", "country", "中国"}, "受理国家或地区：&#34;中国&#34; 不是两位国家或地区代码，例如 CN"},
		{[]string{"transaction_id", "T-1"}, "请打开“决策记录”"},
	} {
		wantTexts(t, p.send(400, "ask", c.fields...), c.formErr)
	}
	wantTexts(t, p.sendReport(200, "list.csv", "card,level\n4111111111111111,较高\n", "kind", ""), "风险等级：&#34;较高&#34; 不是 1 至 3 的整数：1 为高，2 为中，3 为低")
	wantTexts(t, p.sendReport(400, "", ""), "请选择文件，或填写单个标识")
}

// A column of the file overrides the form, so the page must not show the value of the form.
func TestTrialHidesValuesThatFileOverrides(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	page := p.sendReport(200, "list.csv", "phone,code\n13800138000,12\n", "kind", "", "code", "99", "code_table", "merchant")
	wantTexts(t, page, "Would be listed</dt><dd>1", "Risk level 2; established by an inquiry; black")
	if strings.Contains(page, "Other;") {
		t.Error("the page names the risk type of the form")
	}
}

func TestFilesWithoutTableAreExplained(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	p.read(200, "report?lang=zh-CN")
	for _, c := range []struct{ name, text, formErr string }{
		{"empty.csv", "", "文件中没有任何记录"},
		{"title.csv", "手机号,备注\n", "文件中没有任何记录"},
		{"photo.jpg", "\xff\xd8\xff\xe0\x00\x10JFIF\n\n\n", "文件：是图片而不是名单"},
		{"scan.pdf", "%PDF-1.4\n1 0 obj\n", "文件：是 PDF 文档而不是名单"},
		{"old.xls", "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "旧版 Excel"},
	} {
		wantTexts(t, p.sendReport(400, c.name, c.text, "kind", "phone"), c.formErr)
	}
	wantTexts(t, p.sendReport(200, "levels.csv", "名单\n手机号;风险等级\n13800138000;一级\n", "kind", ""), "可报送</dt><dd>1", "表头在第 2 行", "以分号分隔")
}
