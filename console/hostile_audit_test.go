package console_test

import (
	"encoding/csv"
	"errors"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// hostileLedger returns a ledger with [hostileText] in every field that the auditor's pages show.
func hostileLedger() *fakeLedger {
	entry := newLedgerLine(0, hostileText, audit.Phrase{Format: "%s", Args: []any{hostileText}})
	entry.Why, entry.Refusal, entry.Results = hostileText, hostileText, []risk.Outcome{{Status: risk.Created}}
	answer := fillHostile(&apiv1.CheckResponse{})
	return &fakeLedger{lines: []*audit.Line{entry}, nodes: []*apiv1.Node{{Name: hostileText, Institution: hostileText, Id: risk.ID{}.String()}}, pastAnswer: answer, result: audit.VerificationResult{
		Report: &audit.Report{SignedBy: hostileText, Signer: hostileText, Cosigners: []audit.Cosigner{{Node: hostileText, Institution: hostileText}}},
		Nodes:  []audit.NodeReport{{Name: hostileText, Institution: hostileText, Err: errors.New(hostileText), Wrong: true}, {Name: hostileText, Institution: hostileText, Err: errors.New(hostileText)}},
		Alarms: []audit.Alarm{{Text: hostileText, Accused: []string{hostileText}}}}}
}

// openHostileAuditorConsole returns a client for an auditor's console that has verified
// hostileLedger.
func openHostileAuditorConsole(t *testing.T) *webClient {
	console.UseAuditLedger(t, hostileLedger())
	node := hostileNode()
	node.profile = client.Profile{Reporter: risk.ID{}.String(), Institution: hostileText}
	node.institutions = []*apiv1.Institution{{Reporter: risk.ID{}.String()}}
	web := openConsole(t, withAuditorRole(t, node), "")
	web.post(200, "verify")
	web.waitForPage("verify")
	return web
}

func TestHostileTextsAreEscapedForAuditor(t *testing.T) {
	for _, language := range []string{"en", "zh-CN"} {
		web := openHostileAuditorConsole(t)
		web.get(200, "network?lang="+language)
		// The page "then" answers a check as of a past time.
		web.post(200, "then", "size", "1", "kind", "phone", "value", "13800138000", "transaction_id", hostileText[:40])
		for name, page := range map[string]string{
			"verify":      web.get(200, "verify"),
			"ledger":      web.get(200, "ledger"),
			"entry":       web.get(200, "ledger/0"),
			"past answer": web.waitForPage("then/1"),
			"network":     web.get(200, "network"),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantTexts(t, page, "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;", `\u001b[2J`, `\u202eright\u200f\u2028`)
				wantNoControlChars(t, page)
				if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
					t.Error("the page has unescaped markup from the data")
				}
			})
		}
		for _, page := range []string{"ledger?listing=", "ledger?institution=", "then?size=", "then?at=", "ledger?from="} {
			status := 400
			if strings.HasPrefix(page, "then") {
				status = 200 // redisplays the form
			}
			wantNoControlChars(t, web.get(status, page+"%3Cscript%3E%1b%E2%80%AE"))
		}
	}
}

func TestAuditorCSVsHaveNoFormulas(t *testing.T) {
	web := openHostileAuditorConsole(t)
	for _, name := range []string{"verify.csv", "ledger.csv", "ledger/0.csv"} {
		text := strings.TrimPrefix(web.get(200, name), "\ufeff")
		wantNoControlChars(t, text)
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) < 2 {
			t.Fatalf("%s: %d rows (%v)", name, len(rows), err)
		}
		escapedCells := 0
		for _, row := range rows[1:] {
			for _, cell := range row {
				if strings.HasPrefix(cell, "'=cmd()") {
					escapedCells++
				}
				if strings.HasPrefix(cell, "=") {
					t.Errorf("%s: unescaped formula %q", name, cell)
				}
			}
		}
		if escapedCells == 0 && name != "ledger/0.csv" { // this file contains only protocol terms
			t.Errorf("%s: no escaped formula found in %q", name, rows[1:])
		}
	}
}
