package console_test

import (
	"encoding/csv"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// addHostilePartners adds holds, warnings and partners filled with [hostileText]. Ids and
// states stay valid so that the pages can be found.
func addHostilePartners(node *fakeNode) *fakeNode {
	receivedRequest, activeHold, sentRequest := fillHostile(&apiv1.Hold{}), fillHostile(&apiv1.Hold{}), fillHostile(&apiv1.Hold{})
	receivedRequest.Id, receivedRequest.State, receivedRequest.Received, receivedRequest.AllowedBy = holdID, "asked", true, ""
	activeHold.Id, activeHold.State, activeHold.Received = strings.Repeat("a", 32), "held", true
	sentRequest.Id, sentRequest.State = strings.Repeat("b", 32), "lapsed"
	warning, answeredWarning := fillHostile(&apiv1.OrderWarning{}), fillHostile(&apiv1.OrderWarning{})
	warning.Id, warning.State, warning.Received, warning.EndedAtMs, answeredWarning.Id = warningID, "delivered", true, 0, strings.Repeat("c", 32)
	message, err := fillHostile(&apiv1.PartnerMessage{}).MarshalVT()
	if err != nil {
		panic(err)
	}
	node.holds, node.warnings, node.partners, node.notice = []*apiv1.Hold{receivedRequest, activeHold, sentRequest}, []*apiv1.OrderWarning{warning, answeredWarning}, []*apiv1.Partner{fillHostile(&apiv1.Partner{})}, hostileText+"\n\n"+hostileText
	node.messages = []*apiv1.KeptMessage{{Signed: &apiv1.SignedMessage{Message: message}}}
	return node
}

func TestHostileTextsOfPartnersAreEscaped(t *testing.T) {
	for _, language := range []string{"en", "zh-CN"} {
		web := openConsole(t, addHostilePartners(&fakeNode{}), "")
		web.get(200, "ask?lang="+language)
		for name, page := range map[string]string{
			"holds":            web.get(200, "holds"),
			"requested hold":   web.get(200, "holds/"+holdID),
			"hold":             web.get(200, "holds/"+strings.Repeat("a", 32)),
			"lapsed hold":      web.get(200, "holds/"+strings.Repeat("b", 32)),
			"notice":           web.get(200, "holds/"+holdID+"/notice"),
			"hold form":        web.post(400, "holds/ask", "words", hostileText, "order", hostileText),
			"hold summary":     web.post(200, "holds/ask", "partner", hostileText, "order", "W-9", "words", hostileText, "code", "12", "currency", "CNY", "amount", "1"),
			"warnings":         web.get(200, "warnings"),
			"warning":          web.get(200, "warnings/"+warningID),
			"answered warning": web.get(200, "warnings/"+strings.Repeat("c", 32)),
			"warning form":     web.post(400, "warnings/send", "orders", hostileText),
			"partners":         web.get(200, "holds/partners"),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantTexts(t, page, "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;", `\u001b[2J`, `\u202eright\u200f\u2028`)
				wantNoControlChars(t, page)
				if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
					t.Error("the page has unescaped markup from the data")
				}
			})
		}
	}
}

func TestPartnerCSVsHaveNoFormulas(t *testing.T) {
	web := openConsole(t, addHostilePartners(&fakeNode{}), "")
	for _, name := range []string{"holds.csv", "warnings.csv", "holds/partners.csv"} {
		text := strings.TrimPrefix(web.get(200, name), "\ufeff")
		wantNoControlChars(t, text)
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) < 2 {
			t.Fatalf("%s: %d rows (%v)", name, len(rows), err)
		}
		escapedCells := 0
		for _, cell := range rows[1] {
			if strings.HasPrefix(cell, "'=cmd()") {
				escapedCells++
			}
			if strings.HasPrefix(cell, "=") {
				t.Errorf("%s: unescaped formula %q", name, cell)
			}
		}
		if escapedCells == 0 {
			t.Errorf("%s: no escaped formula found in %q", name, rows[1])
		}
	}
}
