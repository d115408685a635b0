package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// explainHubEntry explains the hub's entries about suspensions and about a member's errors. It returns nil
// for other entries.
func explainHubEntry(e *apiv1.InboxEntry) []Text {
	listings := i18n.Count(int(e.Count), "listing")
	switch {
	case e.What == "suspension_open" && e.Count == 0:
		return []Text{i18n.Textf("these listings are no longer suspended")}
	case e.What == "suspension_open" && e.UndoTo > 0:
		resume := client.UndoCommand(e.UndoFrom, e.UndoTo) + " --reporter " + e.Reporter + " --resume"
		return []Text{i18n.Textf("still suspended and not in force: %[1]s from one import; ask the reporter to undo the import, or, if it was correct, run: %[2]s", listings, resume)}
	case e.What == "suspension_open":
		return []Text{i18n.Textf("still suspended and not in force: %[1]s; lift each one, or resume it with: risknet list resume %[2]s", listings, e.Listing)}
	case e.What == "member_takes_back":
		return []Text{i18n.Textf("%[1]s has undone %[2]d imports in %[3]d days; ask it why; if its reports are malicious, undo its imports with --abuse", e.Reporter, e.Count, risk.TakenBackImportDays)}
	case e.What == "member_errors" && e.Count == 0:
		return []Text{i18n.Textf("the errors of %[1]s no longer need a review", e.Reporter)}
	case e.What == "member_errors":
		return []Text{i18n.Textf("%[1]s has %[2]s, and the weight of its reports is %[3]s; review its listings, and suspend those that are wrong",
			e.Reporter, i18n.Count(int(e.Count), "error"), formatShare(e.Share))}
	case e.What == "member_silenced" && e.Count == 0:
		return []Text{i18n.Textf("errors by %[1]s no longer prevent any of its listings from stopping payments", e.Reporter)}
	case e.What == "member_silenced":
		return []Text{i18n.Textf("errors have lowered the weight of %[1]s to %[2]s, so payments are no longer stopped by %[3]s; if the errors should not count, see risknet institution strike",
			e.Reporter, formatShare(e.Share), listings)}
	}
	return nil
}

func (e *Explainer) explainStrike(effect *Effect, p *risk.StrikeErrors) {
	effect.addEffect("writes off %s of %s, so that its reports carry more weight",
		i18n.Count(int(min(p.Count, 1<<40)), "error"), e.NameInstitution(p.Reporter))
	if p.Comment != "" {
		effect.addEffect("comment for the ledger: %q", p.Comment)
	}
	if institution := e.institution(p.Reporter); institution != nil {
		effect.addRefusal(p.Validate(institution.Errors))
	}
}
