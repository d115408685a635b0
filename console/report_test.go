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

// postReport posts the report form with a file. fields alternates names and values.
func (web *webClient) postReport(wantStatus int, name, text string, fields ...string) string {
	web.t.Helper()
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
	response, err := web.client.Post(web.baseURL+"report", form.FormDataContentType(), &body)
	page := web.readBody(wantStatus, response, err)
	if strings.Contains(page, `id="live"`) { // the dry run is still running
		return web.waitForPage(strings.TrimPrefix(response.Request.URL.String(), web.baseURL))
	}
	return page
}

// reportAcceptingNode is a fakeNode that accepts every report and returns an outcome for each listing.
type reportAcceptingNode struct {
	*fakeNode
	mu sync.Mutex
}

func (node *reportAcceptingNode) Author(ctx context.Context) (*client.Author, error) {
	author, err := node.fakeNode.Author(ctx)
	author.To = node
	return author, err
}

func (node *reportAcceptingNode) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	node.mu.Lock()
	defer node.mu.Unlock()
	signed, err := risk.DecodeSigned(in.Signed)
	if err != nil {
		return nil, err
	}
	node.sentCommands = append(node.sentCommands, signed)
	receipt := &apiv1.Receipt{Result: risk.Accepted.String(), Leaf: 40}
	for range signed.Bodies {
		receipt.Outcomes = append(receipt.Outcomes, &apiv1.Outcome{Status: risk.Created.String(), Listing: "40.0"})
	}
	return receipt, nil
}

const csvWithTwoBadLines = "phone,note\n13800138001,ring\nabc,\n13800138002,\n12,\n"

func TestReportStartsWithDryRun(t *testing.T) {
	node := &fakeNode{}
	web := openConsole(t, node, "")
	page := web.postReport(200, "bad.csv", csvWithTwoBadLines, "kind", "", "code", "12")
	wantTexts(t, page, "To be listed</dt><dd>2", "Skipped because of errors</dt><dd>2", "<td>3</td>", "<td>5</td>", "has no country code", "Report 2 now")
	if len(node.sentCommands) != 0 {
		t.Fatal("the dry run sent a command")
	}
	wantTexts(t, web.get(200, "report/0?lang=zh-CN"), "手机号：缺少国家代码", "确认报送 2 条")
	web.get(200, "report/0?lang=en")
	wantTexts(t, web.get(200, "report/0/rejects.csv"), `3,"“Phone”: contains`, `"abc,"`)
}

func TestReportIsSentOnce(t *testing.T) {
	node := &reportAcceptingNode{fakeNode: &fakeNode{}}
	web := openConsole(t, node, "")
	web.postReport(200, "bad.csv", csvWithTwoBadLines, "kind", "", "code", "12")
	wantTexts(t, web.post(200, "report/0"), "The report was submitted", "Newly listed</dt><dd>2", "/undo?range=")
	wantTexts(t, web.post(200, "report/0"), "The report was submitted")
	if len(node.sentCommands) != 1 || len(node.sentCommands[0].Bodies) != 2 {
		t.Errorf("got %d commands, want 1 with 2 listings", len(node.sentCommands))
	}
}

func TestOneIdentifierIsReportedWithoutFile(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	wantTexts(t, web.postReport(200, "", "", "kind", "ip", "value", "203.0.113.9", "code", "12"), "203.0.113.9</bdi>", "To be listed</dt><dd>1")
	page := web.postReport(400, "", "", "kind", "ip", "value", "nowhere", "code", "12")
	wantTexts(t, page, `value="nowhere"`, "is not an IP address")
}

func TestInvalidReportFormKeepsInput(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	for _, tc := range []struct {
		name, file, text, wantErr string
		fields                    []string
	}{
		{"no file and no identifier", "", "", " is required; choose a file", nil},
		{"a file and an identifier", "a.csv", "x", "“Single identifier”: both an identifier and a file were provided", []string{"value", "13800138000"}},
		{"an invalid level", "a.txt", "13800138000", "“Risk level”: ", []string{"kind", "phone", "level", "9"}},
		{"an expiry in the past", "a.txt", "13800138000", "“Last day of the listing”: ", []string{"kind", "phone", "expires", "2020-01-01"}},
		{"identifiers without a kind", "a.txt", "13800138000\n13800138001", "“Kind” is required; choose it under", []string{"kind", ""}},
		{"an authority without a name", "a.txt", "13800138000", "“Name of the authority or list” is required; enter the name", []string{"kind", "phone", "origin", "authority"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			wantTexts(t, web.postReport(400, tc.file, tc.text, append(tc.fields, "reference", "case 17")...), tc.wantErr, `value="case 17"`)
		})
	}
}

// The user can correct the form without selecting the file again. The field "again" holds the
// number of the earlier upload.
func TestUploadedFileIsReused(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	wantTexts(t, web.postReport(400, "list.txt", "13800138000", "kind", ""), "list.txt is used unless you choose another file", `name="again" value="0"`)
	wantTexts(t, web.postReport(200, "", "", "kind", "phone", "again", "0"), "To be listed</dt><dd>1")
	wantTexts(t, web.get(200, "report?again=1"), "list.txt is used unless you choose another file")
	wantTexts(t, web.get(400, "report/77"), "this report is no longer available")
}

func TestNoFileIsLeftOnDisk(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	web := openConsole(t, &fakeNode{}, "")
	web.postReport(200, "list.txt", "13800138000", "kind", "phone")
	if leftovers, _ := filepath.Glob(filepath.Join(os.TempDir(), "*")); len(leftovers) > 0 {
		t.Errorf("temporary files %v are visible on disk", leftovers)
	}
}

func TestOnlyReportFormAcceptsLargeBody(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	large := strings.Repeat("x", 2<<20)
	page := web.postReport(200, "large.txt", strings.Repeat("13800138000 # "+strings.Repeat("x", 1000)+"\n", 2000), "kind", "phone")
	for strings.Contains(page, `id="live"`) {
		page = web.get(200, "report/0")
	}
	wantTexts(t, page, "Duplicates</dt><dd>1999")
	wantTexts(t, web.post(400, "ask", "kind", "phone", "value", large), "“Form”: cannot be read")
}

// Form errors use the page's language and the form's field labels.
func TestChineseFormErrorsUseFieldLabels(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	web.get(200, "ask?lang=zh-CN")
	for _, tc := range []struct {
		fields  []string
		wantErr string
	}{
		{[]string{"kind", "card", "value", "4111111111111112"}, "银行卡：校验位不正确，请核对卡号"},
		{[]string{"kind", "ip", "value", "203.0.113.9", "amount_decimal", "3"}, "填写金额时必须填写币种"},
		{[]string{"kind", "ip", "value", "203.0.113.9", "country", "中国"}, "受理国家或地区：&#34;中国&#34; 不是两位国家或地区代码，例如 CN"},
		{[]string{"transaction_id", "T-1"}, "请打开“决策记录”"},
	} {
		wantTexts(t, web.post(400, "ask", tc.fields...), tc.wantErr)
	}
	wantTexts(t, web.postReport(200, "list.csv", "card,level\n4111111111111111,较高\n", "kind", ""), "风险等级：&#34;较高&#34; 不是 1 至 3 的整数：1 为高，2 为中，3 为低")
	wantTexts(t, web.postReport(400, "", ""), "请选择文件，或填写单个标识")
}

// A column in the file overrides the form, so the page must not show the form's value.
func TestDryRunHidesOverriddenFormValues(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	page := web.postReport(200, "list.csv", "phone,code\n13800138000,12\n", "kind", "", "code", "99", "code_table", "merchant")
	wantTexts(t, page, "To be listed</dt><dd>1", "Risk level 2; established by an investigation; black")
	if strings.Contains(page, "Other;") {
		t.Error("page shows the form's overridden risk type")
	}
}

func TestNonTabularFilesAreExplained(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	web.get(200, "report?lang=zh-CN")
	for _, tc := range []struct{ name, text, wantErr string }{
		{"empty.csv", "", "文件中没有任何记录"},
		{"title.csv", "手机号,备注\n", "文件中没有任何记录"},
		{"photo.jpg", "\xff\xd8\xff\xe0\x00\x10JFIF\n\n\n", "文件：是图片而不是名单"},
		{"list.txt.gz", "\x1f\x8b\x08\x00", "文件：是压缩文件"},
		{"list.rar", "Rar!\x1a\x07\x01\x00", "文件：是压缩文件"},
		{"scan.pdf", "%PDF-1.4\n1 0 obj\n", "文件：是 PDF 文档而不是名单"},
		{"old.xls", "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "旧版 Excel"},
	} {
		wantTexts(t, web.postReport(400, tc.name, tc.text, "kind", "phone"), tc.wantErr)
	}
	wantTexts(t, web.postReport(200, "levels.csv", "名单\n手机号;风险等级\n13800138000;一级\n", "kind", ""), "可报送</dt><dd>1", "表头在第 2 行", "以分号分隔")
}
