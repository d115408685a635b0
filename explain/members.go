package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// explainHubEntry explains the hub's entries about suspensions and about a member's errors. It returns nil
// for other entries.
func explainHubEntry(e *apiv1.InboxEntry) []Text {
	listings := countText(int(e.Count), "listing", "条名单记录")
	switch {
	case e.What == "suspension_open" && e.Count == 0:
		return []Text{Textf("none of these listings is suspended any more", "这些名单记录均已不再处于暂停状态")}
	case e.What == "suspension_open" && e.UndoTo > 0:
		resume := client.UndoCommand(e.UndoFrom, e.UndoTo) + " --reporter " + e.Reporter + " --resume"
		return []Text{Textf("still suspended, and so without effect: %[1]s of one import; ask the reporter to undo the import, or, if it was right, run: %[2]s",
			"一次导入中仍有 %[1]s处于暂停状态，不产生效力；请报送机构撤回该导入；如名单无误，请执行：%[2]s", listings, resume)}
	case e.What == "suspension_open":
		return []Text{Textf("still suspended, and so without effect: %[1]s; lift each, or resume it with: risknet list resume %[2]s",
			"仍有 %[1]s处于暂停状态，不产生效力；请逐条解除，或恢复：risknet list resume %[2]s", listings, e.Listing)}
	case e.What == "member_takes_back":
		return []Text{Textf("%[1]s has taken back %[2]d imports in %[3]d days; ask it why; if it lists subjects to harm them, undo its imports with --abuse",
			"机构 %[1]s 在 %[3]d 天内撤回了 %[2]d 次导入；请向其了解原因；如属恶意报送，请用 --abuse 撤回其导入", e.Reporter, e.Count, risk.TakenBackImportDays)}
	case e.What == "member_silenced" && e.Count == 0:
		return []Text{Textf("the errors of %[1]s no longer keep any listing from stopping payments", "机构 %[1]s 的误报已不再使其名单记录失效", e.Reporter)}
	case e.What == "member_silenced":
		return []Text{Textf("errors have lowered the weight of %[1]s to %[2]s, so no payment is stopped any more by %[3]s; if the errors should not count, see risknet institution strike",
			"机构 %[1]s 报送的权重因误报降至 %[2]s，其 %[3]s不再拦截任何交易；如不应计入这些误报，请用 risknet institution strike 核销",
			e.Reporter, formatShare(e.Share), listings)}
	}
	return nil
}

func (e *Explainer) explainStrike(effect *Effect, p *risk.StrikeErrors) {
	effect.addEffect("strikes out %s of %s, so that its reports weigh more", "核销 %s（%s），其报送的权重随之提高",
		countText(int(min(p.Count, 1<<40)), "error", "次误报"), e.NameInstitution(p.Reporter))
	if p.Comment != "" {
		effect.addEffect("comment for the ledger: %q", "写入账本的备注：%q", p.Comment)
	}
	if institution := e.institution(p.Reporter); institution != nil {
		effect.addWarning("网络将拒绝该指令", p.Validate(institution.Errors))
	}
}
