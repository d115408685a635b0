package explain

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

func purposeList(purposes risk.Purpose) i18n.List {
	return keywordList(strings.Split(purposes.String(), "+"))
}

// explainPurposes explains a change of the purposes for which an institution may use the shared data.
func (e *Explainer) explainPurposes(effect *Effect, p *risk.SetPurposes) {
	effect.addEffect("lets %s use shared data for %s", e.NameInstitution(p.Reporter), purposeList(p.To))
	if added := p.To &^ p.From; added != 0 {
		effect.addEffect("new: %s", purposeList(added))
	}
	if removed := p.From &^ p.To; removed != 0 {
		effect.addEffect("removed: %s; the institution's nodes immediately reject checks for any removed purpose", purposeList(removed))
	}
	if p.Comment != "" {
		effect.addEffect("comment for the ledger: %q", p.Comment)
	}
	if p.From&^p.To&risk.PurposeScreening != 0 {
		effect.Warnings = append(effect.Warnings, i18n.Textf("the institution's payment systems will no longer get decisions, because their checks use the purpose transaction_screening"))
	}
	if institution := e.institution(p.Reporter); institution != nil {
		effect.addRefusal(client.ValidatePurposes(p, institution))
	}
}

// explainPurposesEntry explains the inbox entry that an institution receives when its purposes
// change.
func explainPurposesEntry(e *apiv1.InboxEntry) Text {
	text := i18n.Textf("you may now use the shared data for %s", keywordList(e.Purposes))
	if len(e.EndedPurposes) == 0 {
		return text
	}
	return i18n.Textf("%s; your nodes reject checks for %s", text, keywordList(e.EndedPurposes))
}
