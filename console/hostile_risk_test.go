package console_test

import (
	"encoding/csv"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// hostileRiskNode returns a node with [hostileText] in the data for the risk officer's pages. Ids,
// kinds and states stay valid so that the pages can be found.
func hostileRiskNode() *fakeNode {
	node := hostileNode()
	listing := fillHostile(&apiv1.Listing{})
	listing.Id, listing.Reporter, listing.Epoch, listing.Token, listing.Kind, listing.State = "41.7", "1", 3, testToken.Token, "phone", "active"
	hostileAlert := fillHostile(&apiv1.Alert{})
	hostileAlert.Listing, hostileAlert.Cursor, hostileAlert.Token, hostileAlert.Kind = "41.7", 1, testToken, "phone"
	exception := fillHostile(&apiv1.Override{})
	exception.Reporter, exception.Kind, exception.Tokens = "", "phone", []*apiv1.AskedListing{{Epoch: 3, Token: testToken.Token}}
	node.listings, node.alerts, node.overrides = []*apiv1.Listing{listing}, []*apiv1.Alert{hostileAlert}, []*apiv1.Override{exception}
	node.pastDecisions.Decisions[0].Answer.Advice = "deny" // only a stopped payment has a notice
	node.findResponse = &apiv1.FindListingsResponse{Listings: node.listings}
	return node
}

func TestHostileTextsAreEscapedForRiskOfficer(t *testing.T) {
	subjectQuery := "?subject=" + testSubject
	for _, language := range []string{"en", "zh-CN"} {
		web := openConsole(t, hostileRiskNode(), "")
		web.get(200, "ask?lang="+language)
		line := strings.NewReplacer("\r", "", "\n", "").Replace(hostileText)
		for name, page := range map[string]string{
			"dry run":               web.postReport(200, "bad.txt", line, "kind", "phone"),
			"report form":           web.postReport(400, "bad.txt", line, "kind", "", "reference", hostileText+"."),
			"listings":              web.get(200, "listings"),
			"listings of a subject": web.get(200, "listings"+subjectQuery),
			"listing":               web.get(200, "listings/41.7"+subjectQuery),
			"alerts":                web.get(200, "alerts"),
			"alert":                 web.get(200, "alerts/41.7"),
			"exceptions":            web.get(200, "exceptions"),
			"end of an exception":   web.get(200, "exceptions/end"+subjectQuery),
			"appeal notice":         web.get(200, "decisions/"+decisionID+"/appeal"),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantTexts(t, page, "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;", `\u001b[2J`, `\u202eright\u200f\u2028`)
				wantNoControlChars(t, page)
				if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
					t.Error("the page has unescaped markup from the data")
				}
			})
		}
		for _, page := range []string{"listings/41.7/extend" + subjectQuery, "listings/41.7/edit" + subjectQuery, "listings/41.7/lift" + subjectQuery, "exceptions/extend" + subjectQuery} {
			wantNoControlChars(t, web.get(200, page))
		}
	}
}

func TestRiskCSVsHaveNoFormulas(t *testing.T) {
	web := openConsole(t, hostileRiskNode(), "")
	web.postReport(200, "bad.txt", "=cmd()|x\n", "kind", "phone")
	for _, name := range []string{"alerts.csv", "listings.csv", "listings.csv?subject=" + testSubject, "exceptions.csv", "report/0/rejects.csv"} {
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
