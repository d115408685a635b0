package explain

import (
	"github.com/risknet/risknet/internal/i18n"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// explainConflict explains an inbox entry about steps that were acknowledged at different nodes.
func explainConflict(e *apiv1.InboxEntry) []Text {
	texts := []Text{i18n.Textf("two of your nodes accepted conflicting actions")}
	for _, step := range e.Steps {
		text := i18n.Textf("at %[1]s, %[2]s", formatUTC(step.AtMs), step.What)
		if step.By != "" {
			text = i18n.Textf("%[1]s, by %[2]s", text, step.By)
		}
		if step.Node != "" {
			text = i18n.Textf("%[1]s, at node %[2]s", text, step.Node)
		}
		texts = append(texts, text)
	}
	if e.State == "done" {
		return texts
	}
	if e.Hold != "" || e.Escrow != "" {
		return append(texts, i18n.Textf("check your settlement system for a duplicate transfer"))
	}
	return append(texts, i18n.Textf("check the current state, and repeat the correct action if it was dropped"))
}
