package console_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/jobs/audit"
)

var holdRequestFields = []string{"order", "W-9", "code", "12", "currency", "CNY", "amount", "1"}

// In a large network, the user types part of an institution's name instead of using a list.
func TestPartnerIsChosenByPartOfName(t *testing.T) {
	node := largeNetworkNode(t)
	web := openConsole(t, node, "holds/ask")
	for _, page := range []string{"holds", "holds/ask", "holds/partners", "warnings", "warnings/send"} {
		text := web.get(200, page)
		wantTexts(t, text, `list="partner-names"`, `<option value="`+bankName(7)+`">4807 · RURAL BANK 7</option>`)
		if strings.Contains(text, `<select id="partner"`) {
			t.Errorf("%s: got a drop-down list, want a text input", page)
		}
	}
	for _, input := range []string{bankName(7), string([]rune(bankName(7))[:2]), "4807", " rural bank 7 ", "ＲＵＲＡＬ　ＢＡＮＫ　７"} {
		wantTexts(t, web.post(200, "holds/ask", append(holdRequestFields, "partner", input)...), "You are asking "+bankName(7)+" to hold")
	}
	for _, tc := range []struct{ input, english, chinese string }{
		{"nobody", "“Partner”: no institution has &#34;nobody&#34; in its name; type another part", "没有名称包含“nobody”的机构"},
		{"农村", "“Partner”: 170 institutions have &#34;农村&#34; in their name; enter a full name, such as &#34;" + bankName(0), "有 170 家机构的名称包含“农村”，请写明是哪一家"},
	} {
		for _, form := range []string{"holds/ask", "warnings/send", "holds/partners"} {
			page := web.post(400, form, append(holdRequestFields, "orders", "A-1", "hours", "3", "partner", tc.input)...)
			wantTexts(t, page, tc.english, `value="`+tc.input+`"`)
			if strings.Count(page, `role="alert"`) != 1 {
				t.Errorf("%s: the page does not have exactly one error: %s", form, page)
			}
		}
		for _, listPage := range []string{"holds", "warnings"} {
			wantTexts(t, web.get(400, listPage+"?partner="+tc.input), tc.english)
		}
		wantTexts(t, web.get(400, "holds?lang=zh-CN&partner="+tc.input), tc.chinese)
		web.get(200, "holds?lang=en")
	}
	if len(node.requests) > 0 {
		t.Errorf("got requests %v, want none", node.requests)
	}
	web.get(200, "holds?partner="+string([]rune(bankName(9))[:2]))
	if node.holdFilter.Partner != bankName(9) {
		t.Errorf("holds were filtered by the wrong partner %q", node.holdFilter.Partner)
	}
}

// The auditor can find an institution by its name in either language. An unnamed institution is
// found by its letter, such as "institution A".
func TestLedgerIsSearchedByNameOfInstitution(t *testing.T) {
	console.UseAuditLedger(t, &fakeLedger{lines: []*audit.Line{newLedgerLine(0, "listings", audit.Phrase{})}})
	web := openLink(t, startLargeNetworkConsole(t, "auditor", func(node *fakeNode) {
		node.institutions = append(node.institutions, &apiv1.Institution{Reporter: otherReporter, Role: "member", Stage: "live"}) // admitted first, so its letter is A
	}), "")
	wantTexts(t, web.get(200, "ledger?institution="+bankReporterID(7).String()), `value="`+bankName(7)+`"`)
	for input, name := range map[string]string{"4807": bankName(7), "机构 A": "institution A", "institution a": "institution A", otherReporter: "institution A"} {
		wantTexts(t, web.get(200, "ledger?institution="+strings.ReplaceAll(input, " ", "+")), `name="institution" value="`+name+`"`)
	}
	wantTexts(t, web.get(400, "ledger?institution=nobody&listing=x"), "“Institution”: no institution has", "“Listing”: ", `value="nobody"`)
}
