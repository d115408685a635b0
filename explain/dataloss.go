package explain

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// explainDataLoss explains an inbox entry about a node that has lost or restored its own data.
func explainDataLoss(e *apiv1.InboxEntry) []Text {
	loss, isRestored := e.Loss, e.What == "data_restored"
	first := Textf("node %[1]s has started without its own data", "节点 %[1]s 启动时缺少本机构自有数据", loss.Node)
	if isRestored {
		first = Textf("node %[1]s was restored from a backup of %[2]s", "节点 %[1]s 已从 %[2]s 的备份恢复",
			loss.Node, formatUTC(e.SinceMs))
	}
	texts, kinds := []Text{first}, strings.Join(loss.Kinds, ", ")
	switch {
	case kinds == "":
		texts = append(texts, Textf("your other nodes gave everything back", "本机构其他节点已补回全部数据"))
	case isRestored:
		texts = append(texts, Textf("no other node of yours gave back the later changes of these kinds (%[1]s)",
			"以下数据在备份之后的变更没有其他节点可以补回：%[1]s", kinds))
	default:
		texts = append(texts, Textf("no other node of yours gave back these kinds (%[1]s)",
			"以下数据没有其他节点可以补回：%[1]s", kinds))
	}
	if loss.CopiedUntilMs != 0 {
		texts = append(texts, Textf("the other kinds may lack changes after %[1]s",
			"其余数据可能缺少 %[1]s 之后的变更", formatUTC(loss.CopiedUntilMs)))
	}
	switch {
	case e.State == "done":
		return texts
	case loss.PausesEscrows:
		return append(texts, Textf("orders in escrow have no to_do: record what your settlement system has paid "+
			"since the backup, then close this entry",
			"监管中的订单暂不下发结算任务：请先补录结算系统在备份之后已划转的款项，再办结本待办"))
	case isRestored:
		return append(texts, Textf("close this entry to acknowledge the restore", "办结本待办即确认此次恢复"))
	}
	return append(texts, Textf("restore a backup, or close this entry to accept the loss",
		"请从备份恢复，或办结本待办以确认数据丢失"))
}
