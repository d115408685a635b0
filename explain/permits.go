package explain

import (
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// explainProducts explains commands that add payment products, or change which acquirers may use
// them.
func (e *Explainer) explainProducts(effect *Effect, params risk.Params) {
	switch p := params.(type) {
	case *risk.SetProducts:
		effect.addEffect("adds %d products, which the hub can then open to acquirers; products cannot be removed later", "登记 %d 个产品，之后清算机构可向收单机构开放；登记后不能删除", len(p.Products))
		for _, product := range p.Products {
			effect.addEffect("%[1]s: %[2]s", "%[1]s：%[3]s", product.ID, product.Name, product.Chinese)
		}
	case *risk.Permits:
		effect.addEffect("changes which acquirers may use a product for their merchants; the change is visible to every institution", "变更收单机构可为其商户使用的产品；所有机构均可查看")
		for i := range p.Changes {
			effect.Does = append(effect.Does, PermitChange(&p.Changes[i]))
		}
	}
}

// PermitChange explains one change of an acquirer's permit.
func PermitChange(c *risk.PermitChange) Text {
	english, chinese := c.Reason.NextStep()
	switch c.Act {
	case risk.GrantPermit:
		return Textf("opens %s to acquirer %s until %s", "向收单机构 %[2]s 开放 %[1]s，有效期至 %[3]s", c.Product, c.Acquirer, client.LastDay(c.Until))
	case risk.RefusePermit:
		return Textf("refuses %[1]s to acquirer %[2]s; any existing permit stays valid until it expires. Next step: %[3]s", "不向收单机构 %[2]s 开放 %[1]s；已开放的到期前仍有效。解决办法：%[4]s", c.Product, c.Acquirer, english, chinese)
	default:
		return Textf("revokes %[1]s from acquirer %[2]s immediately. Next step: %[3]s", "立即收回收单机构 %[2]s 的 %[1]s。解决办法：%[4]s", c.Product, c.Acquirer, english, chinese)
	}
}
