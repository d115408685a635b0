package console

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// newsLine is a sentence on a start page that says whether a period was as usual.
type newsLine struct {
	Head  string
	Odd   bool // something was unusual
	Parts []newsPart
}

// newsPart is a part of the sentence in a newsLine. It is about one event, or about several events
// of one kind. Before is the punctuation in front of it.
type newsPart struct{ Before, Text, Link string }

// newNewsLine returns a sentence about unusual and usual events. The sentence begins with the text
// unusual if there are unusual events, and with the text usual if there are none.
func (l locale) newNewsLine(usual, unusual string, unusualParts, usualParts []newsPart) *newsLine {
	line := &newsLine{Head: usual}
	if len(unusualParts) > 0 {
		line.Head, line.Odd = unusual, true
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

// entryNews has the numbers of entries in a part of the ledger, by what they did.
type entryNews struct {
	refused, undone, rollbacks int // these are unusual
	rules, institutions, other int
}

// ruleChangeKinds are the kinds of commands that change the rules in force. admissionKinds belong
// to the admission of an institution.
var (
	ruleChangeKinds = []string{risk.KindActivateRules.String(), risk.KindStageRules.String(), risk.KindRestoreRules.String(), risk.KindSwitchRule.String()}
	admissionKinds  = []string{risk.KindApply.String(), risk.KindAdmit.String(), risk.KindAdvance.String()}
)

// add counts an entry by the kind of its command.
func (n *entryNews) add(kind string, refused bool) {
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

// unusualNews returns the entries that an auditor or the hub should look at.
func (v *visit) unusualNews(n *entryNews) []newsPart {
	return slices.Concat(
		v.countNews(n.undone, phrase{"%d imports taken back", "撤回导入 %d 次"}, "ledger?kind="+risk.KindUndo.String()),
		v.countNews(n.rollbacks, phrase{"%d rollbacks of the rules", "规则集回退 %d 次"}, "rules"),
		v.countNews(n.refused, phrase{"%d commands refused", "被拒指令 %d 条"}, refusedEntries))
}

// refusedEntries is the page with the commands that the network has refused.
const refusedEntries = "ledger?result=refused"

func (v *visit) ruleNews(n *entryNews) []newsPart {
	return v.countNews(n.rules, phrase{"the rules changed %d times", "规则变更 %d 次"}, "rules")
}
