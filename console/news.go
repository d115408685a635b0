package console

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// newsLine is the headline of a start page. It states whether a period was normal.
type newsLine struct {
	Head  string
	Odd   bool // something was unusual
	Parts []newsPart
}

// newsPart is a fragment of a newsLine about one kind of event. Before is the punctuation that
// precedes it.
type newsPart struct{ Before, Text, Link string }

// newNewsLine joins the parts into a headline. It starts with unusualHead if there are unusual
// parts, and with usualHead otherwise.
func (l locale) newNewsLine(usualHead, unusualHead string, unusualParts, usualParts []newsPart) *newsLine {
	line := &newsLine{Head: usualHead}
	if len(unusualParts) > 0 {
		line.Head, line.Odd = unusualHead, true
	}
	for i, p := range slices.Concat(unusualParts, usualParts) {
		switch p.Before = l.either(", ", "，"); {
		case i == len(unusualParts) && line.Odd:
			p.Before = l.either(". Other news: ", "。其他情况：")
		case i == len(unusualParts):
			p.Before = l.either("; ", "；")
		case i == 0:
			p.Before = l.either(": ", "：")
		}
		line.Parts = append(line.Parts, p)
	}
	return line
}

// entryCounts counts ledger entries by category.
type entryCounts struct {
	refused, undone, rollbacks int // these count as unusual
	rules, institutions, other int
}

// Command kinds that change the active rules, and kinds that belong to an institution's admission.
var (
	ruleChangeKinds = []string{risk.KindActivateRules.String(), risk.KindStageRules.String(), risk.KindRestoreRules.String(), risk.KindSwitchRule.String()}
	admissionKinds  = []string{risk.KindRecordApplication.String(), risk.KindAdmit.String(), risk.KindAdvance.String()}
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
		n.rules++
	case slices.Contains(admissionKinds, kind):
		n.institutions++
	default:
		n.other++
	}
}

// countNews returns a part for n events, or nothing if n is zero.
func (v *visit) countNews(n int, text phrase, page string) []newsPart {
	if n == 0 {
		return nil
	}
	return []newsPart{{Text: v.withCount(text, n), Link: v.link(page)}}
}

// unusualNews describes the entries that an auditor or the hub should review.
func (v *visit) unusualNews(n *entryCounts) []newsPart {
	return slices.Concat(
		v.countNews(n.undone, phrase{"%d imports taken back", "撤回导入 %d 次"}, "ledger?kind="+risk.KindUndo.String()),
		v.countNews(n.rollbacks, phrase{"%d rollbacks of the rules", "规则集回退 %d 次"}, "rules"),
		v.countNews(n.refused, phrase{"%d commands refused", "被拒指令 %d 条"}, refusedEntriesURL))
}

// refusedEntriesURL is the URL of the list of refused commands.
const refusedEntriesURL = "ledger?result=refused"

func (v *visit) ruleNews(n *entryCounts) []newsPart {
	return v.countNews(n.rules, phrase{"the rules changed %d times", "规则变更 %d 次"}, "rules")
}
