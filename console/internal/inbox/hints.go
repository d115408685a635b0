package inbox

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// entryHints is [explain.Entry] for a browser. Where the command line is told a flag, the console
// names its own page, or the command alone.
func entryHints(e *apiv1.InboxEntry) []i18n.Text {
	hints := explain.Entry(e)
	isOpen := e.State != "done"
	var lastHint i18n.Text
	switch {
	case e.What == "members_braked":
		lastHint = i18n.Textf("roll back to the previous rule set on the Rules page; if the new set is meant to stop that many payments, raise its limit with risknet rules activate")
	case e.What == "own_rules_braked" && len(e.Rules) > 0:
		lastHint = i18n.Textf("if the rules are wrong, fix them on the Own rules page; if they are right, turn off the brake there, add brake: off to these rules, or raise the rule set's limit on stopped payments")
	case e.What == "member_takes_back":
		lastHint = i18n.Textf("%[1]s has undone %[2]d imports in %[3]d days; ask it why; if it is listing subjects maliciously, undo its imports as abuse with risknet list undo",
			e.Reporter, e.Count, risk.TakenBackImportDays)
	case isSuspendedImport(e):
		lastHint = i18n.Textf("still suspended and not in force: %[1]s from one import; ask the reporter to undo the import, or resume it if it was correct",
			i18n.Count(int(e.Count), "listing"))
	case e.What == "escrow_possible" && isOpen:
		lastHint = i18n.Textf("two independent sources or an authority report that prepaid money is at risk; if this is your merchant, you can withhold payment for its orders until they are delivered")
	case e.What == "escrow_decide" && isOpen:
		lastHint = i18n.Textf("pay out the funds, return them, or keep them longer on the escrow's page")
	case e.What == "escrow_due" && isOpen:
		lastHint = i18n.Textf("pay out or return the funds for %[1]s; the escrow's page lists the orders",
			i18n.Count(int(e.Count), "order"))
	default:
		return hints
	}
	hints[len(hints)-1] = lastHint
	return hints
}

func isSuspendedImport(e *apiv1.InboxEntry) bool {
	return e.What == "suspension_open" && e.Count > 0 && e.UndoTo > 0
}

// hintTexts names the reporter of an entry as the other pages do.
func (h *Handlers) hintTexts(pc *web.Page, e *apiv1.InboxEntry) []string {
	texts := append(h.ownedMerchantTexts(pc, e), pc.FormatAll(entryHints(e))...)
	if e.Reporter == "" || !strings.Contains(strings.Join(texts, " "), e.Reporter) {
		return texts
	}
	names, _ := h.LoadNames(pc) // without them, the id stays
	for i := range texts {
		texts[i] = names.ReplaceIDs(texts[i])
	}
	return texts
}

// maxOwnedMerchants limits the merchants in a task, because a chain's shops share one owner.
const maxOwnedMerchants = 5

// ownedMerchantTexts names the merchants of an entry's subject, if the table of merchants has it as their owner.
func (h *Handlers) ownedMerchantTexts(pc *web.Page, e *apiv1.InboxEntry) (texts []string) {
	owned := h.Identifiers.Merchants.OwnedBy(web.SubjectOfEntry(e))
	for _, merchant := range owned[:min(len(owned), maxOwnedMerchants)] {
		texts = append(texts, pc.Translate("Your merchant: %s", pc.JoinWords(merchant.Number, merchant.Name)))
	}
	if more := len(owned) - maxOwnedMerchants; more > 0 {
		texts = append(texts, pc.Translate("More of your merchants: %d", more))
	}
	return texts
}
