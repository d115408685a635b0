package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// explainUndone explains that the reports behind an inbox entry were undone, and says who undid
// them. If the entry is open, it also asks the reader to review any measure taken because of the
// reports, such as holding money.
func explainUndone(entry *apiv1.InboxEntry) Text {
	noun := Textf("report", "报送")
	if entry.UndoTo > 0 { // set only for imports
		noun = Textf("import", "批量导入")
	}
	text := Textf("this %[1]s was a mistake and was undone", "该%[1]s有误，已撤回", noun)
	switch {
	case entry.UndoneBy == "hub":
		text = Textf("the hub has undone this %[1]s as a mistake", "清算机构已将该%[1]s作为误报撤回", noun)
	case entry.UndoneBy == "reporter" && entry.Reporter == "":
		text = Textf("you have undone this %[1]s as a mistake", "贵机构已将该%[1]s作为误报撤回", noun)
	case entry.UndoneBy == "reporter":
		text = Textf("the reporter has undone this %[1]s as a mistake", "报送机构已将该%[1]s作为误报撤回", noun)
	}
	isStillListed := entry.What == "subject_listed" || entry.What == "payments_passed"
	switch measure := Keyword(entry.Action); { // Keyword marks the action for translation
	case entry.State == "done":
		return text
	case isStillListed && measure != "":
		return Textf("%[1]s, but other reports are still in force; review the restriction that you applied: %[2]s", "%[1]s，但仍有其他有效报送；请重新评估贵机构采取的措施：%[2]s", text, measure)
	case isStillListed:
		return Textf("%[1]s, but other reports are still in force; review any restriction that you applied", "%[1]s，但仍有其他有效报送；请重新评估贵机构采取的措施", text)
	case measure != "":
		return Textf("%[1]s; lift the restriction that you applied: %[2]s", "%[1]s；请解除贵机构采取的措施：%[2]s", text, measure)
	}
	return Textf("%[1]s; if you applied a restriction, lift it", "%[1]s；如已采取措施，请予以解除", text)
}

// explainImport describes how many of the institution's customers were listed by a single import.
func explainImport(e *apiv1.InboxEntry) Text {
	kind, _ := risk.ParseKind(e.Kind) // zero if there are several kinds
	english, chinese := englishPlurals[kind], rules.KindInChinese(kind)
	if english == "" {
		english, chinese = "customers", "客户"
	}
	if e.Reporter == "" {
		return Textf("%[1]s %[2]s of yours, all listed by one of your own imports", "本机构自行批量导入的名单涉及本机构 %[1]s 个%[3]s", FormatNumber(uint64(e.Count)), english, chinese)
	}
	return Textf("%[1]s %[2]s of yours, all listed by one import from %[4]s; the import may be a mistake, so ask that institution before you act",
		"涉及本机构 %[1]s 个%[3]s，均来自 %[4]s 的同一次批量导入，可能有误；采取措施前请先向该机构核实", FormatNumber(uint64(e.Count)), english, chinese, e.Reporter)
}
