package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// explainUndone explains that the reports behind an inbox entry were undone, and says who undid
// them. If the entry is open, it also asks the reader to review any measure taken because of the
// reports, such as holding money.
func explainUndone(entry *apiv1.InboxEntry) Text {
	text := undoneReportText(entry)
	if entry.UndoTo > 0 { // set only for imports
		text = undoneImportText(entry)
	}
	isStillListed := entry.What == "subject_listed" || entry.What == "payments_passed"
	switch measure := Keyword(entry.Action); { // Keyword marks the action for translation
	case entry.State == "done":
		return text
	case isStillListed && measure != "":
		return i18n.Textf("%[1]s, but other reports are still in force; review the restriction that you applied: %[2]s", text, measure)
	case isStillListed:
		return i18n.Textf("%[1]s, but other reports are still in force; review any restriction that you applied", text)
	case measure != "":
		return i18n.Textf("%[1]s; lift the restriction that you applied: %[2]s", text, measure)
	}
	return i18n.Textf("%[1]s; if you applied a restriction, lift it", text)
}

func undoneReportText(entry *apiv1.InboxEntry) Text {
	switch {
	case entry.UndoneBy == "hub":
		return i18n.Textf("the hub has undone this report as a mistake")
	case entry.UndoneBy == "reporter" && entry.Reporter == "":
		return i18n.Textf("you have undone this report as a mistake")
	case entry.UndoneBy == "reporter":
		return i18n.Textf("the reporter has undone this report as a mistake")
	}
	return i18n.Textf("this report was a mistake and was undone")
}

func undoneImportText(entry *apiv1.InboxEntry) Text {
	switch {
	case entry.UndoneBy == "hub":
		return i18n.Textf("the hub has undone this import as a mistake")
	case entry.UndoneBy == "reporter" && entry.Reporter == "":
		return i18n.Textf("you have undone this import as a mistake")
	case entry.UndoneBy == "reporter":
		return i18n.Textf("the reporter has undone this import as a mistake")
	}
	return i18n.Textf("this import was a mistake and was undone")
}

// explainImport describes how many of the institution's customers were listed by a single import.
func explainImport(e *apiv1.InboxEntry) Text {
	kind, _ := risk.ParseKind(e.Kind) // zero if there are several kinds
	customers := pluralOf(kind, i18n.Textf("{mixed kinds}customers"))
	if e.Reporter == "" {
		return i18n.Textf("%[1]s of your %[2]s, all listed by one of your own imports", FormatNumber(uint64(e.Count)), customers)
	}
	return i18n.Textf("%[1]s of your %[2]s, all listed by one import from %[3]s; the import may be a mistake, so ask that institution before you act", FormatNumber(uint64(e.Count)), customers, e.Reporter)
}
