package console_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// The auditor's start page shows how much of the ledger is unverified and whether the newest
// entries look normal.
func TestAuditorStartPageShowsTasksAndUnusualEntries(t *testing.T) {
	newEntryAt := func(leaf uint64, kind string, age time.Duration) *audit.Line {
		line := newLedgerLine(leaf, kind, audit.Phrase{})
		line.At = time.Now().Add(-age)
		return line
	}
	// A ledger starts with an entry of kind "found", which founds the network.
	ledger := &fakeLedger{lines: []*audit.Line{newEntryAt(1, "activate_rules", time.Hour), newEntryAt(0, "found", 25*time.Hour)}, result: audit.VerificationResult{Report: &audit.Report{Size: 2}, Nodes: []audit.NodeReport{{Name: "n1", Size: 2}}}}
	console.UseAuditLedger(t, ledger)
	web := openConsole(t, withAuditorRole(t, &fakeNode{}), "")
	wantInOrder(t, web.get(200, "verify"), "Needs your action", "Verify the ledger for the first time: 2 entries", "no deadline", "Ledger activity was normal in the last 24 hours; ", "the rules changed 1 time</a>.")
	if strings.Contains(web.get(200, "verify"), "Re-verify all") {
		t.Error("the page offers to repeat a verification before the first one")
	}

	web.post(200, "verify")
	wantInOrder(t, web.waitForPage("verify"), "Nothing needs your action.", "No problems found.", "Ledger activity was normal in the last 24 hours; ", "the rules changed 1 time", "Re-verify all")

	refused := newEntryAt(2, "activate_rules", time.Minute)
	refused.Refusal = "not_found"
	ledger.lines = append([]*audit.Line{newEntryAt(3, "listings", time.Minute), refused}, ledger.lines...)
	wantInOrder(t, web.get(200, "verify"), "Needs your action", "Verify 2 new ledger entries", "last verification: just now", "no deadline",
		"Ledger activity was unusual in the last 24 hours</strong>: ", "ledger?result=refused", "1 command rejected</a>. Also: ", "the rules changed 1 time</a>, ", "other entries: 1")
	wantInOrder(t, web.get(200, "verify?lang=zh-CN"), "待您处理", "核验账本新增的 2 条记录", "无期限", "最近 24 小时账本有异常", "被拒命令 1 条", "其他记录 1 条")
}

func TestUnusuallyLargeReportIsShown(t *testing.T) {
	newReport := func(leaf uint64, n int, age time.Duration) *audit.Line {
		line := newLedgerLine(leaf, "listings", audit.Phrase{})
		line.At, line.Author, line.Outcomes = time.Now().Add(-age), risk.ID{0xac}, map[string]int{"created": n}
		return line
	}
	ledger := &fakeLedger{lines: []*audit.Line{newReport(3, 4, time.Hour), newReport(2, 200, 2*time.Hour), newReport(1, 6, 50*time.Hour), newReport(0, 1, 51*time.Hour)}}
	console.UseAuditLedger(t, ledger)
	node := withAuditorRole(t, &fakeNode{})
	node.profile.Reporter, node.profile.Institution = risk.ID{0xac}.String(), "Acme Bank"
	node.institutions = []*apiv1.Institution{{Reporter: risk.ID{0xac}.String()}}
	ledger.result = audit.VerificationResult{Report: &audit.Report{Size: 4}, Nodes: []audit.NodeReport{{Name: "n1", Size: 4}}}
	web := openConsole(t, node, "")
	web.post(200, "verify")
	wantInOrder(t, web.waitForPage("verify"), "Ledger activity was unusual in the last 24 hours</strong>: ", "/ledger/2", "Acme Bank reported 200 listings at once (usually at most 6)")
	ledger.lines[2].Outcomes["created"] = 150
	wantTexts(t, web.get(200, "verify"), "Ledger activity was normal")
}

func TestSingleNewEntryUsesSingular(t *testing.T) {
	ledger := &fakeLedger{lines: []*audit.Line{newLedgerLine(0, "found", audit.Phrase{})}, result: audit.VerificationResult{Report: &audit.Report{Size: 1}, Nodes: []audit.NodeReport{{Name: "n1", Size: 1}}}}
	console.UseAuditLedger(t, ledger)
	web := openConsole(t, withAuditorRole(t, &fakeNode{}), "")
	web.post(200, "verify")
	web.waitForPage("verify")
	ledger.lines = append([]*audit.Line{newLedgerLine(1, "set_sealing_key", audit.Phrase{})}, ledger.lines...)
	wantTexts(t, web.get(200, "verify"), "Verify 1 new ledger entry")
	wantTexts(t, web.get(200, "ledger"), "set a sealing key")
}

func TestLedgerSearchFindsAllCommandsOfGroup(t *testing.T) {
	var lines []*audit.Line
	for i, kind := range []string{"found", "publish_rules", "listings", "activate_rules", "switch_rule", "put_node"} {
		lines = append([]*audit.Line{newLedgerLine(uint64(i), kind, audit.Phrase{})}, lines...)
	}
	console.UseAuditLedger(t, &fakeLedger{lines: lines})
	web := openConsole(t, withAuditorRole(t, &fakeNode{}), "")
	wantEntries := func(page string, want ...string) {
		t.Helper()
		text := web.get(200, page)
		for i := range lines {
			if isShown, isWanted := strings.Contains(text, fmt.Sprintf(`/ledger/%d">`, i)), slices.Contains(want, fmt.Sprint(i)); isShown != isWanted {
				t.Errorf("%s: entry %d shown = %v, want %v", page, i, isShown, isWanted)
			}
		}
	}
	wantEntries("ledger?kind=rules", "1", "3", "4")
	wantEntries("ledger?kind=others", "0", "5")
	wantTexts(t, web.get(200, "ledger?kind=rules"), `<option value="rules" selected>All: Rules</option>`)
	wantTexts(t, web.get(200, "ledger?kind=rules&lang=zh-CN"), "全部规则")
}

func TestSubjectPageLinksAuditorToPastAnswers(t *testing.T) {
	web := openConsole(t, withAuditorRole(t, &fakeNode{}), "")
	wantTexts(t, web.get(200, "about?subject="+testSubject), "/then?subject="+testSubject)
	wantTexts(t, web.get(200, "then?subject="+testSubject), `value="phone" selected`)
}
