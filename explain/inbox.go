package explain

import (
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// weightLossReasons explains why an institution's reports now carry less weight. It is keyed by the
// Reason of the inbox entry that announces the loss.
var weightLossReasons = map[string]Text{
	risk.LostByComplaint.String():  Textf("a complaint was decided against you", "有申诉裁定贵机构报送有误"),
	risk.LostByError.String():      Textf("one or more of your listings were lifted as errors", "贵机构报送的记录因误报被解除"),
	risk.LostByUndo.String():       Textf("some of your reports were undone", "贵机构报送的记录被撤回"),
	risk.LostBySecondUndo.String(): Textf("some of your reports were undone again within %[1]d days, so each undone report counts as an error", "贵机构报送的记录在 %[1]d 天内再次被撤回，因此逐条计为误报", risk.UndoProbationDays),
	risk.LostByWithdrawal.String(): Textf("you withdrew reports less than %[1]d days after making them; you either withdrew many, or did so twice in %[2]d days", "贵机构在报送后 %[1]d 天内撤销了记录，且数量较多或在 %[2]d 天内再次撤销", risk.RetractionGraceDays, risk.UndoProbationDays),
	risk.LostByAbuse.String():      Textf("the hub has marked one of your imports as abuse, so each of its reports counts as an error", "清算机构认定贵机构的一次导入属于滥用，因此逐条计为误报"),
}

// Entry explains why an inbox entry exists and what to do about it. It returns nil if the entry's
// kind (e.What) is self-explanatory.
func Entry(e *apiv1.InboxEntry) (texts []Text) {
	if texts = explainHoldEntry(e); texts != nil {
		return texts
	}
	if texts = explainHubEntry(e); texts != nil {
		return texts
	}
	isDone := e.State == "done"
	// e.UndoFrom and e.UndoTo delimit the part of the ledger that created the entry's listings, such
	// as an import. Both are zero if there is nothing to undo.
	switch {
	case strings.HasPrefix(e.What, "escrow_"):
		return explainEscrow(e)
	case e.Loss != nil:
		return explainDataLoss(e)
	case e.What == "steps_conflict":
		return explainConflict(e)
	case e.MerchantLink != nil:
		texts = append(texts, Link(e.MerchantLink))
	case e.What == "word_lost_weight":
		reason, ok := weightLossReasons[e.Reason]
		if !ok { // unknown reason from a newer node
			reason = Textf("%[1]s", "%[1]s", Keyword(e.Reason))
		}
		texts = append(texts, Textf("the weight of your reports is now %[1]s, down from %[2]s, because %[3]s", "贵机构报送的权重由 %[2]s 降至 %[1]s，原因：%[3]s", formatShare(e.Share), formatShare(e.UsualShare), reason))
	case e.What == "reports_undone":
		texts = append(texts, Textf("the hub has undone %[1]s that you reported; resubmit only the correct ones", "清算机构已撤回贵机构报送的 %[1]s；请仅重新报送正确的记录", countText(int(e.Count), "listing", "条名单记录")))
	case e.What == "exceptions_unneeded" && e.Count > 0:
		texts = append(texts, Textf("you no longer need %[1]s, because the overridden listings were undone; view your exceptions with risknet override list, and end the unneeded ones with risknet override remove", "贵机构有 %[1]s放行的主体，其名单记录已被撤回；请用 risknet override list 查看，并用 risknet override remove 取消", countText(int(e.Count), "exception", "条例外")))
	case e.Reason == "undone":
		texts = append(texts, explainUndone(e))
	case e.What == "subject_suspended" && e.Action != "":
		texts = append(texts, Textf("the hub has suspended the listings in this entry; review the restriction that you applied: %[1]s", "清算机构已暂停该记录；请重新评估贵机构采取的措施：%[1]s", Keyword(e.Action)))
	case (e.What == "subject_listed" || e.What == "subject_suspended") && e.UndoTo > 0:
		texts = append(texts, explainImport(e))
	case e.What == "payments_passed" && e.UndoFrom < e.UndoTo:
		texts = append(texts, Textf("all these payees were listed by a single import, which may be a mistake; ask the reporter before you act", "这些收款方均来自同一次批量报送，可能有误；采取措施前请先向报送机构核实"))
	case e.What == "payments_passed" && len(e.Listings) > 1:
		texts = append(texts, Textf("the payee has %[1]d listings: %[2]s", "该收款方有 %[1]d 条名单记录：%[2]s", len(e.Listings), strings.Join(e.Listings, " ")))
	case e.What == "purposes_changed":
		texts = append(texts, explainPurposesEntry(e))
	case e.What == "auditor_key_new":
		texts = append(texts, Textf("auditor %[1]s has had a new sealing key since %[2]s, and can use it to read your complaints, answers and daily figures from then on; if you did not expect this change, ask the auditor",
			"审计机构 %[1]s 自 %[2]s 起启用新的加密密钥，可据此查看贵机构此后的申诉、答复和日结数据；如有疑问，请向审计机构核实", e.Reporter, formatUTC(e.SinceMs)))
	case e.What == "partner_suspended" || e.What == "partner_exited":
		texts = append(texts, DepartureWarning(e.Partner, strings.TrimPrefix(e.What, "partner_")))
	case e.What == "import_hits_payees":
		kind, _ := risk.ParseKind(e.Kind) // zero if there are several kinds
		texts = append(texts, PaidSubjects(uint64(e.Count), e.Subjects, kind, time.UnixMilli(e.SinceMs), wallclock.Now()))
		if !isDone {
			texts = append(texts, Textf("if the list is correct, settle this entry as confirmed", "如名单无误，请以“属实”办结"))
		}
	case e.What == "payments_stopped":
		texts = append(texts, explainStoppedShare(e)...)
	case e.What == "payments_can_go_on" && !isDone:
		texts = append(texts, ReleasedPayments(e.Reason))
	case e.What == "listings_doubted":
		texts = append(texts, explainOverblockingClaim(e))
	case e.What == "rule_refuses_good_customers":
		texts = append(texts, explainGoodCustomersRefused(e)...)
	case e.What == "rules_braked" || e.What == "members_braked":
		texts = append(texts, explainBraked(e)...)
	case e.Count > 1 && e.Partner == "" && (e.UndoFrom < e.UndoTo || strings.HasPrefix(e.What, "report_")):
		texts = append(texts, countText(int(e.Count), "listing", "条名单记录"))
	}
	if e.Settlement != "" {
		texts = append(texts, explainSettlement(e))
	}
	return texts
}

// formatShare formats a value in hundredths of a percent.
func formatShare(share uint32) string {
	if share%100 == 0 {
		return fmt.Sprintf("%d%%", share/100)
	}
	return fmt.Sprintf("%d.%d%%", share/100, share%100/10)
}

// UndoCommandOf returns the command line for undoing the listings in an open inbox
// entry. It returns "" if there is nothing that the user may undo. Only the network's operator
// may undo another institution's listings.
func UndoCommandOf(e *apiv1.InboxEntry) string {
	if e.State == "done" || e.UndoFrom >= e.UndoTo || e.What == "reports_undone" || e.Reason == "undone" || e.Reporter != "" && e.What != "listings_doubted" {
		return ""
	}
	command := client.UndoCommand(e.UndoFrom, e.UndoTo)
	if e.Reporter != "" {
		command += " --reporter " + e.Reporter
	}
	return command
}
