package console_test

import (
	"context"
	"encoding/hex"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/tables"
	"github.com/risknet/risknet/risk"
)

// tableField describes a form field that accepts tables, with a valid sample table.
type tableField struct {
	table []string
	// read submits a table and returns the page's description of what it parsed.
	read func(web *webClient, text string) string
}

// tableInputs lists every form field that accepts a file or multi-line text. The value is nil if
// the field does not accept tables. TestTableInputsListIsComplete keeps this list complete.
var tableInputs = func() map[string]*tableField {
	merchants := []string{"商户号,备注,风险类型,负责人", "0102/7101,虚假交易,12,王", "0102/7102,套现商户,2,李"}
	return map[string]*tableField{
		"report.html file": {merchants, func(web *webClient, text string) string {
			return previewCells(web, web.postReport(200, "m.csv", text, "kind", "", "code", "99"), "To be listed</dt><dd>2", "Skipped because of errors</dt><dd>0")
		}},
		"inspections.html file": {[]string{"商户号,巡检结果,下次巡检日期,巡检人员", "0102/7101,不合格," + dateInAMonth() + ",王", "0102/7102,合格,,李"}, func(web *webClient, text string) string {
			web.postFile(200, "inspections", "i.csv", []byte(text))
			// The second upload changes nothing, so its result is the same for every format.
			return previewCells(web, web.postFile(200, "inspections", "i.csv", []byte(text)), "Added to the watch list: 0. Changed: 0. Lifted: 0. Rejected: 0.")
		}},
		"inbox.html values": {merchants, func(web *webClient, text string) string {
			if !utf8.ValidString(text) || strings.Contains(text, "\x00") {
				return "" // a browser cannot submit such text
			}
			return textBetween(web.t, web.post(200, "inbox-watch", "kind", "merchant", "values", text), `role="status">`, "</p>")
		}},
		"names.html file": {merchants, func(web *webClient, text string) string {
			return textBetween(web.t, web.postFile(200, "names", "m.csv", []byte(text)), `role="status">`, "<a")
		}},
		"close.html file": {[]string{"交易时间,订单号,金额（元）,经办人员", yesterday() + " 12:00:00,T-1,500.00,王", yesterday() + " 13:00:00,T-2,80.50,李"}, func(web *webClient, text string) string {
			return textBetween(web.t, web.postFile(200, "month/close", "p.csv", []byte(text), "rail", "netsunion"), "<dl", "</dl>")
		}},
		"escrow.html file": {[]string{"订单号,付款机构,金额,币种,经办人员", "T-4200001,other,500.00,CNY,王", "T-4200002,other,80.50,CNY,李"}, func(web *webClient, text string) string {
			return textBetween(web.t, web.postFile(200, web.startEscrow()+"/orders", "o.csv", []byte(text)), "<dl", "</dl>")
		}},
		"parts.html note": nil, "task.html note": nil, "parts.html paper": nil, "countersign.html file": nil, "drafts.html file": nil,
		"parts.html source": nil, "request.html file": nil, "own.html file": nil,
		"edit.html file": nil, "trial.html source": nil, "institution.html file": nil, "newcomer.html file": nil, "warningsend.html orders": nil,
	}
}()

var inputPattern = regexp.MustCompile(`<(?:input type="file"|textarea)[^>]* name="([a-z_]+)"`)

func TestTableInputsListIsComplete(t *testing.T) {
	pages, err := filepath.Glob("internal/*/templates/*.html")
	if err != nil {
		t.Fatal(err)
	}
	var fieldNames []string
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, input := range inputPattern.FindAllSubmatch(text, -1) {
			fieldNames = append(fieldNames, filepath.Base(page)+" "+string(input[1]))
		}
	}
	for _, name := range fieldNames {
		if _, ok := tableInputs[name]; !ok {
			t.Errorf("%s accepts a file or a long text, but is missing from tableInputs", name)
		}
	}
	for name := range tableInputs {
		if !slices.Contains(fieldNames, name) {
			t.Errorf("%s is in tableInputs, but not on any page", name)
		}
	}
}

// previewCells returns the cells in a page's preview. It drops line numbers and sorts the cells,
// because JSON keys are unordered.
func previewCells(web *webClient, page string, requiredTexts ...string) string {
	web.t.Helper()
	wantTexts(web.t, page, requiredTexts...)
	cells := regexp.MustCompile(`(?:line \d+: |[,;.] ?)+`).Split(textBetween(web.t, page, "The first rows were read as: ", "</p>"), -1)
	slices.Sort(cells)
	return strings.Join(cells, ", ")
}

// watchRecordingNode records the tokens passed to WatchSubjects.
type watchRecordingNode struct {
	*client.Client
	tokens []string
}

func (c *watchRecordingNode) WatchSubjects(ctx context.Context, kind risk.Kind, tokens []*apiv1.AskedToken) (uint64, error) {
	c.tokens = nil
	for _, token := range tokens {
		c.tokens = append(c.tokens, hex.EncodeToString(token.Token))
	}
	return c.Client.WatchSubjects(ctx, kind, tokens)
}

func TestTableInputsAcceptAllFormats(t *testing.T) {
	day := newWorkday(t)
	day.reportPrepaidRisk()
	member := day.node
	node := &watchRecordingNode{Client: member}
	recording := openConsole(t, node, "")
	for name, reader := range tableInputs {
		if reader == nil {
			continue
		}
		web := day.member
		if name == "inbox.html values" {
			web = recording
		}
		want := reader.read(web, strings.Join(reader.table, "\n")+"\n")
		wantTokens := slices.Clone(node.tokens)
		for variant, text := range tables.AllFormats(t, reader.table) {
			if got := reader.read(web, text); got != want && got != "" || !slices.Equal(node.tokens, wantTokens) {
				t.Errorf("%s, %s: got %s\nwant %s", name, variant, got, want)
			}
		}
	}
}

func dateInAMonth() string { return time.Now().AddDate(0, 1, 0).Format(time.DateOnly) }
