package explain

import (
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// explainProducts explains commands that add payment products, or change which acquirers may use
// them.
func (e *Explainer) explainProducts(effect *Effect, params risk.Params) {
	switch p := params.(type) {
	case *risk.SetProducts:
		effect.addEffect("adds %d products, which the hub can then enable for acquirers; products cannot be removed later", len(p.Products))
		for _, product := range p.Products {
			effect.addEffect("%s: %s", product.ID, pairText(product.Name, product.Chinese))
		}
	case *risk.Permits:
		effect.addEffect("changes which acquirers may use a product for their merchants; the change is visible to every institution")
		for i := range p.Changes {
			effect.Does = append(effect.Does, PermitChange(&p.Changes[i]))
		}
	}
}

// PermitChange explains one change of an acquirer's permit.
func PermitChange(c *risk.PermitChange) Text {
	nextStep := pairText(c.Reason.NextStep())
	switch c.Act {
	case risk.GrantPermit:
		return i18n.Textf("enables %s for acquirer %s until %s", c.Product, c.Acquirer, client.LastDay(c.Until))
	case risk.RefusePermit:
		return i18n.Textf("declines %[1]s for acquirer %[2]s; any existing permit stays valid until it expires. Next step: %[3]s", c.Product, c.Acquirer, nextStep)
	default:
		return i18n.Textf("revokes %[1]s from acquirer %[2]s immediately. Next step: %[3]s", c.Product, c.Acquirer, nextStep)
	}
}
