package explain

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func purposeList(purposes risk.Purpose) commaList {
	return keywordList(strings.Split(purposes.String(), "+"))
}

// explainPurposes explains a change of the purposes for which an institution may use the shared data.
func (e *Explainer) explainPurposes(effect *Effect, p *risk.SetPurposes) {
	effect.addEffect("lets %s use shared data for %s", "将%s的数据用途变更为：%s", e.NameInstitution(p.Reporter), purposeList(p.To))
	if added := p.To &^ p.From; added != 0 {
		effect.addEffect("new: %s", "新增用途：%s", purposeList(added))
	}
	if removed := p.From &^ p.To; removed != 0 {
		effect.addEffect("removed: %s; the institution's nodes immediately refuse checks for any removed purpose", "取消用途：%s；其节点将立即拒绝此类查询", purposeList(removed))
	}
	if p.Comment != "" {
		effect.addEffect("comment for the ledger: %q", "写入账本的备注：%q", p.Comment)
	}
	if p.From&^p.To&risk.PurposeScreening != 0 {
		effect.Warnings = append(effect.Warnings, Textf("the institution's payment systems will get no more answers, because their checks use the purpose transaction_screening", "其支付系统以“交易筛查”为用途查询，此后将无法获得应答"))
	}
	if institution := e.institution(p.Reporter); institution != nil {
		effect.addWarning("网络将拒绝该指令", client.ValidatePurposes(p, institution))
	}
}

// explainPurposesEntry explains the inbox entry that an institution receives when its purposes
// change.
func explainPurposesEntry(e *apiv1.InboxEntry) Text {
	text := Textf("you may now use the shared data for %s", "贵机构现可将共享数据用于：%s", keywordList(e.Purposes))
	if len(e.EndedPurposes) == 0 {
		return text
	}
	return Textf("%s; your nodes refuse checks for %s", "%s；贵机构节点将拒绝以下用途的查询：%s", text, keywordList(e.EndedPurposes))
}
