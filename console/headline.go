package console

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// headline is the summary at the top of a start page. It reports whether anything unusual happened
// in a period.
type headline struct {
	Text      string
	IsUnusual bool
	Parts     []headlinePart
}

// headlinePart is a headline fragment that describes one kind of event. Separator is the
// punctuation before the fragment.
type headlinePart struct{ Separator, Text, Link string }

// newHeadline joins the parts into a headline. It starts with unusualIntro if there are unusual
// parts, and with usualIntro otherwise.
func (l locale) newHeadline(usualIntro, unusualIntro string, unusualParts, usualParts []headlinePart) *headline {
	line := &headline{Text: usualIntro}
	if len(unusualParts) > 0 {
		line.Text, line.IsUnusual = unusualIntro, true
	}
	for i, p := range slices.Concat(unusualParts, usualParts) {
		switch p.Separator = l.translate(", "); {
		case i == len(unusualParts) && line.IsUnusual:
			p.Separator = l.translate(". Other news: ")
		case i == len(unusualParts):
			p.Separator = l.translate("; ")
		case i == 0:
			p.Separator = l.translate(": ")
		}
		line.Parts = append(line.Parts, p)
	}
	return line
}

// entryCounts counts ledger entries by category.
type entryCounts struct {
	refused, undone, rollbacks                   int // these count as unusual
	ruleChangeCount, admissionChangeCount, other int
}

// Command kinds that change the active rules, and kinds used to admit an institution.
var (
	ruleChangeKinds = []string{risk.KindActivateRules.String(), risk.KindSetRulesStage.String(), risk.KindRestoreRules.String(), risk.KindSwitchRule.String()}
	admissionKinds  = []string{risk.KindRecordApplication.String(), risk.KindAdmit.String(), risk.KindChangeStage.String()}
)

// add counts an entry by the kind of its command.
func (n *entryCounts) add(kind string, refused bool) {
	switch {
	case refused:
		n.refused++
	case kind == risk.KindUndo.String():
		n.undone++
	case kind == risk.KindRollbackRules.String():
		n.rollbacks++
	case slices.Contains(ruleChangeKinds, kind):
		n.ruleChangeCount++
	case slices.Contains(admissionKinds, kind):
		n.admissionChangeCount++
	default:
		n.other++
	}
}

// partForCount returns a headline part that reports n events, or nil if n is zero.
func (pc *pageContext) partForCount(n int, text phrase, page string) []headlinePart {
	if n == 0 {
		return nil
	}
	return []headlinePart{{Text: pc.withCount(text, n), Link: pc.absoluteURL(page)}}
}

// unusualEntryParts describes the entries that an auditor or the hub should review.
func (pc *pageContext) unusualEntryParts(n *entryCounts) []headlinePart {
	return slices.Concat(
		pc.partForCount(n.undone, phrase("%d imports undone"), "ledger?kind="+risk.KindUndo.String()),
		pc.partForCount(n.rollbacks, phrase("%d rollbacks of the rule set"), "rules"),
		pc.partForCount(n.refused, phrase("%d commands refused"), refusedEntriesURL))
}

// refusedEntriesURL is the URL of the list of refused commands.
const refusedEntriesURL = "ledger?result=refused"

func (pc *pageContext) ruleChangeParts(n *entryCounts) []headlinePart {
	return pc.partForCount(n.ruleChangeCount, phrase("the rules changed %d times"), "rules")
}
