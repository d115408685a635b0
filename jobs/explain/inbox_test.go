package explain

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestAllWeightLossReasonsHaveText(t *testing.T) {
	for reason := risk.LostByComplaint; !strings.Contains(reason.String(), "("); reason++ { // unknown values print with parentheses
		if _, hasText := weightLossReasons[reason.String()]; !hasText {
			t.Errorf("%s has no text", reason)
		}
	}
}

func TestEntryExplainsWhatToDo(t *testing.T) {
	for name, c := range map[string]struct {
		entry            *apiv1.InboxEntry
		english, chinese string
		undoCommand      string
	}{
		"a reporter has undone a report": {&apiv1.InboxEntry{What: "subject_cleared", State: "new", Reason: "undone", UndoneBy: "reporter", Reporter: "0a", Action: "hold_funds"},
			"the reporter has undone this report as a mistake; lift the restriction that you applied: hold_funds", "报送机构已将该报送作为误报撤回；请解除贵机构采取的措施：hold_funds", ""},
		"the hub has undone an import": {&apiv1.InboxEntry{What: "payments_cleared", State: "new", Reason: "undone", UndoneBy: "hub", Reporter: "0a", UndoFrom: 51, UndoTo: 57},
			"the hub has undone this import as a mistake; if you applied a restriction, lift it", "清算机构已将该批量导入作为误报撤回", ""},
		"the institution has undone its own report": {&apiv1.InboxEntry{What: "report_suspended", State: "done", Reason: "undone", UndoneBy: "reporter"}, "you have undone this report as a mistake", "贵机构已将该报送作为误报撤回", ""},
		"a report is undone, but others are in force": {&apiv1.InboxEntry{What: "subject_listed", State: "new", Reason: "undone", UndoneBy: "reporter", Reporter: "0a", Action: "deny"},
			"but other reports are still in force; review the restriction that you applied: deny", "但仍有其他有效报送", ""},
		"an undone report in a settled entry":               {&apiv1.InboxEntry{What: "subject_cleared", State: "done", Reason: "undone"}, "this report was a mistake and was undone", "已撤回", ""},
		"the hub has suspended a listing":                   {&apiv1.InboxEntry{What: "subject_suspended", State: "new", Action: "hold_funds"}, "the hub has suspended the listings in this task; review the restriction that you applied: hold_funds", "清算机构已暂停该记录", ""},
		"the hub has suspended listings of the institution": {&apiv1.InboxEntry{What: "report_suspended", Count: 30}, "30 listings", "30 条名单记录", ""},
		"an import has blacklisted many merchants": {&apiv1.InboxEntry{What: "subject_listed", Kind: "merchant", Count: 800, Reporter: "0a", UndoFrom: 51, UndoTo: 57},
			"800 of your merchants, all listed by one import from 0a; the import may be a mistake", "涉及本机构 800 个商户，均来自 0a 的同一次批量导入", ""},
		// "word_lost_weight" means that the institution's reports are trusted less.
		"reports weigh less after an undone import": {&apiv1.InboxEntry{What: "word_lost_weight", Reason: "import_undone", Share: 6250, UsualShare: 10000},
			"the weight of your reports is now 62.5%, down from 100%, because some of your reports were undone", "由 100% 降至 62.5%", ""},
		"reports weigh less after withdrawals": {&apiv1.InboxEntry{What: "word_lost_weight", Reason: "withdrawn_soon", Share: 8330, UsualShare: 10000},
			"because you withdrew reports less than 7 days after making them; you either withdrew many, or did so twice in 90 days", "在 90 天内再次解除", ""},
		"a newer node sends an unknown reason":      {&apiv1.InboxEntry{What: "word_lost_weight", Reason: "boredom", Share: 6250, UsualShare: 10000}, "because boredom", "原因：boredom", ""},
		"an import of the institution is suspended": {&apiv1.InboxEntry{What: "report_suspended", Count: 3000, UndoFrom: 51, UndoTo: 57}, "3,000 listings", "3,000 条名单记录", "risknet list undo 51-57"},
		"listings of a reporter stop payments": {&apiv1.InboxEntry{What: "payments_stopped", Reason: "listings", Share: 9400, UsualShare: 70, Tenths: 9, Count: 3000, UndoFrom: 51, UndoTo: 57, Reporter: "0a"},
			"; about 90 percent of these checks were stopped by 3,000 new listings from one reporter", "约九成源于同一报送机构的 3,000 条新增名单记录", ""},
		"an attack stops payments": {&apiv1.InboxEntry{What: "payments_stopped", Reason: "nothing", Share: 9000, UsualShare: 130}, "1.3% → 90% since ", "很可能是攻击", ""},
		"listings of the institution stop payments": {&apiv1.InboxEntry{What: "payments_stopped", Reason: "listings", Share: 9400, UsualShare: 70, Tenths: 10, Count: 3000, UndoFrom: 51, UndoTo: 57},
			"; nearly all of these checks were stopped by 3,000 new listings from your institution", "几乎全部源于本机构的 3,000 条新增名单记录", "risknet list undo 51-57"},
		"rules stop payments": {&apiv1.InboxEntry{What: "payments_stopped", Reason: "rules", Tenths: 5, RulesVersion: 7}, "; half of these checks were stopped after a rule change", "约一半发生在规则变更之后", ""},
		"an import has blacklisted payees of the institution": {&apiv1.InboxEntry{What: "import_hits_payees", Kind: "merchant", Count: 240, Subjects: 3000, SinceMs: 1_797_000_000_000, UndoFrom: 51, UndoTo: 57},
			"240 of these 3,000 merchants were paid since 2026-12-1", "这 3,000 个商户中有 240 个发生过交易；如名单无误，请以“属实”办结", "risknet list undo 51-57"},
		"listings of the institution may be wrong": {&apiv1.InboxEntry{What: "listings_doubted", Count: 3000, UndoFrom: 51, UndoTo: 57}, "your 3,000 new listings may be stopping an unusually high number of payments at other institutions; this is unverified",
			"尚未核实，请检查", "risknet list undo 51-57"},
		"the hub is warned about suspect listings": {&apiv1.InboxEntry{What: "listings_doubted", Count: 3000, UndoFrom: 51, UndoTo: 57, Reporter: "0a"}, "from this reporter may be stopping an unusually high number of payments; this is unverified", "尚未核实", "risknet list undo 51-57 --reporter 0a"},
		"exceptions remain after their listings were undone": {&apiv1.InboxEntry{What: "exceptions_unneeded", State: "new", Count: 2}, "you no longer need 2 exceptions, because the overridden listings were undone",
			"贵机构有 2 条例外放行的主体，其名单记录已被撤回", ""},
		"a braked rule may have been right": {&apiv1.InboxEntry{What: "payments_can_go_on", State: "new", Reason: "rule_braked", Payments: 3}, "if they are fraud, keep them stopped",
			"如属欺诈，请继续拦截", ""},
		"payments may proceed after a rule was turned off": {&apiv1.InboxEntry{What: "payments_can_go_on", State: "new", Reason: "rule_off", Payments: 3}, "the hub has turned off a rule, and nothing else stops these payments; check each payment again",
			"清算机构已停用规则，且这些交易已不受其他拦截", ""},
		"rules are reverted at the institution": {&apiv1.InboxEntry{What: "rules_braked", Rules: []string{"night-large", "new-device"}, RulesVersion: 8},
			"your nodes rolled these rules back to the previous rule set: night-large, new-device", "以下规则在本机构节点已自动回退到上一版：night-large，new-device", ""},
		"rules are reverted at other institutions": {&apiv1.InboxEntry{What: "members_braked", Rules: []string{"night-large"}, Count: 3, RulesVersion: 8},
			"3 institutions rolled these rules back to the previous rule set: night-large; roll back the rule set with risknet rules rollback", "3 家机构已将以下规则自动回退到上一版：night-large", ""},
		"a rule refuses good customers": {&apiv1.InboxEntry{What: "rule_refuses_good_customers", Refusals: &apiv1.Refusals{Rule: "night", Payments: &apiv1.Count{Payments: 900}, Good: &apiv1.Count{Payments: 100}}},
			"rule night: 900 similar payments stopped; the outcome is known for 100; 0 to 4% of them were fraud; most of these payers were legitimate customers", "多数为正常客户", ""},
		"a complaint needs no explanation": {&apiv1.InboxEntry{What: "complaint_waits", State: "new"}, "", "", ""},
	} {
		var english, chinese []string
		for _, text := range Entry(c.entry) {
			english, chinese = append(english, text.String()), append(chinese, text.In(true, func(w string) string { return w }))
		}
		if got := strings.Join(english, "; "); !strings.Contains(got, c.english) || (got == "") != (c.english == "") {
			t.Errorf("%s: got text %q", name, got)
		}
		if got := strings.Join(chinese, "；"); !strings.Contains(got, c.chinese) {
			t.Errorf("%s: got text %q", name, got)
		}
		if got := UndoCommandOf(c.entry); got != c.undoCommand {
			t.Errorf("%s: got command %q", name, got)
		}
	}
}
