package explain

import apiv1 "github.com/risknet/risknet/api/v1"

// explainConflict explains an inbox entry about steps that were acknowledged at different nodes.
func explainConflict(e *apiv1.InboxEntry) []Text {
	texts := []Text{Textf("two of your nodes have acknowledged steps that cannot both count",
		"本机构的两个节点各自受理了相互冲突的操作")}
	for _, step := range e.Steps {
		text := Textf("at %[1]s, %[2]s", "%[1]s，%[2]s", formatUTC(step.AtMs), step.What)
		if step.By != "" {
			text = Textf("%[1]s, by %[2]s", "%[1]s，经办人 %[2]s", text, step.By)
		}
		if step.Node != "" {
			text = Textf("%[1]s, at node %[2]s", "%[1]s，节点 %[2]s", text, step.Node)
		}
		texts = append(texts, text)
	}
	if e.State == "done" {
		return texts
	}
	if e.Hold != "" || e.Escrow != "" {
		return append(texts, Textf("check in your settlement system whether the money has moved twice",
			"请在结算系统中核对资金是否重复划转"))
	}
	return append(texts, Textf("check the present state, and repeat the right step if it was dropped",
		"请核对当前状态；如正确的操作未生效，请重新执行"))
}
