package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/api/ownkinds"
	"github.com/risknet/risknet/internal/i18n"
)

// explainDataLoss explains an inbox entry about a node that has lost or restored its own data.
func explainDataLoss(e *apiv1.InboxEntry) []Text {
	if e.Reason == ownkinds.ReasonFirstCopy {
		return explainFirstCopy(e)
	}
	loss, isRestored := e.Loss, e.What == "data_restored"
	first := i18n.Textf("node %[1]s started without its own data", loss.Node)
	if isRestored {
		first = i18n.Textf("node %[1]s was restored from a backup of %[2]s",
			loss.Node, formatUTC(e.SinceMs))
	}
	texts, kinds := []Text{first}, ownkinds.Text(loss.Kinds...)
	switch {
	case len(loss.Kinds) == 0:
		texts = append(texts, i18n.Textf("all data was recovered from your other nodes"))
	case isRestored:
		texts = append(texts, i18n.Textf("later changes to this data could not be recovered from your other nodes (%[1]s)", kinds))
	default:
		texts = append(texts, i18n.Textf("this data could not be recovered from your other nodes (%[1]s)", kinds))
	}
	if loss.CopiedUntilMs != 0 {
		texts = append(texts, i18n.Textf("other data may be missing changes made after %[1]s", formatUTC(loss.CopiedUntilMs)))
	}
	if e.State == "done" {
		return texts
	}
	if loss.LacksControls {
		texts = append(texts, i18n.Textf("without your own rules, lists and exceptions, the node is not ready and its decisions are marked stale"))
	}
	if isRestored && ownkinds.IsOpenLossOfFindings(e) {
		texts = append(texts, i18n.Textf("first record the missing findings again, or the hourly report may accuse a payee that you have cleared"))
	}
	switch {
	case loss.PausesEscrows:
		return append(texts, i18n.Textf("orders in escrow have no to_do: record what your settlement system has paid since the backup, then close this task"))
	case isRestored:
		return append(texts, i18n.Textf("close this task to acknowledge the restore"))
	}
	return append(texts, i18n.Textf("restore a backup, or close this task to accept the loss"))
}

func explainFirstCopy(e *apiv1.InboxEntry) []Text {
	first := i18n.Textf("node %[1]s is new, and could not copy your own rules, lists and exceptions from your other nodes", e.Loss.Node)
	if e.State == "done" {
		return []Text{first}
	}
	return []Text{
		first,
		i18n.Textf("without your own rules, lists and exceptions, the node is not ready and its decisions are marked stale"),
		i18n.Textf("check that they are running, and that this node can reach their recorded addresses (behind NAT, record host names)"),
		i18n.Textf("this task closes when the copy arrives; if you close it earlier, the node decides without the copy"),
	}
}
