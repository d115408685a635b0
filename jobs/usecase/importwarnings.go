package usecase

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The warnings about what an import has read, and what it has left as it was.
const (
	WarnLongPipe      WarningKind = "long pipe"
	WarnIgnoredColumn WarningKind = "ignored column"
	WarnDateZone      WarningKind = "zone of dates"
	WarnUnnamedCode   WarningKind = "unnamed code"
	WarnUnlistedCode  WarningKind = "unlisted institution code"
	WarnRowsLeftOut   WarningKind = "rows left out"
	WarnFileFaults    WarningKind = "faults of the file"
	WarnStaleFile     WarningKind = "stale file"
	WarnMissingFile   WarningKind = "missing file"
	WarnListingsKept  WarningKind = "listings kept"
	WarnStaySuspended WarningKind = "stay suspended"
	WarnAdviceKept    WarningKind = "advice kept"
	WarnCardsLeftOut  WarningKind = "cards left out"
	WarnCleared       WarningKind = "cleared identifier"
	WarnNotesCut      WarningKind = "notes cut"
	WarnWouldBeHeld   WarningKind = "sync would be held back"
)

func (p *ImportPlan) warnOfLongPipe() {
	p.Warnings.add(WarnLongPipe, i18n.Textf("the list came from a pipe and is too long to keep in memory, so it was neither compared with payments nor checked in advance for sections that must not be imported, such as 白名单 (allowlist); pass a file name instead"))
}

func (p *ImportPlan) warnOfIgnoredColumns() {
	if !p.request.OnlyHere || p.Rows.Format() != client.FormatCSV {
		return
	}
	for _, column := range p.Rows.Columns {
		if slices.Contains([]string{"effective", "purposes", "phases"}, column.Field) {
			p.Warnings.add(WarnIgnoredColumn, i18n.Textf("the column %q is ignored, because own lists apply immediately and to every check", column.Name))
		}
	}
}

func (p *ImportPlan) warningsAfter(result *client.ImportResult, keys *client.Keyring) (w Warnings) {
	if result.Zone != "" {
		w.add(WarnDateZone, i18n.Textf("dates are read in the time zone %s", result.Zone))
	}
	if result.Unnamed != nil {
		w.addUnnamedCodes(result.Unnamed.Records)
	}
	w.addUnlistedCodes(result.Unlisted, keys)
	w.addRowsLeftOut(p.Rows)
	w.addCardsLeftOut(result)
	w.addCutNotes(result.CutNotes)
	p.warnOfOldFile(&w, result)
	w.addListingsKept(result, p.Rows.MissingFile())
	w.addSuspended(result)
	w.addUnmoved(result.Unmoved)
	if result.OwnKept > 0 {
		w.add(WarnAdviceKept, i18n.Textf("--here did not change the advice for %s, because that would drop a duty from another of your listings, or replace a manual exception; to add the advice, import with --only-here, or to replace it, run risknet override remove and import again",
			i18n.Count(result.OwnKept, "identifier")))
	}
	w.addPredictedShrinkage(result.PredictedShrinkage)
	return w
}

func (w *Warnings) addUnnamedCodes(records map[uint16]int) {
	for _, code := range slices.Sorted(maps.Keys(records)) {
		text := i18n.Textf("code %d (used in %s) is not a PCAC risk type; the nearest is %d",
			code, i18n.Count(records[code], "record"), rules.NearestRiskCode(int64(code)))
		w.addWithRemedy(WarnUnnamedCode, text, problem.Remedy("see risknet codes", "see the choices under “Risk type”"))
	}
}

func (w *Warnings) addUnlistedCodes(unlisted *client.UnlistedCodes, keys *client.Keyring) {
	if unlisted == nil {
		return
	}
	for _, line := range unlisted.LineTexts(keys) {
		w.add(WarnUnlistedCode, line)
	}
}

func (w *Warnings) addRowsLeftOut(rows *client.RowReader) {
	skipped := rows.SkippedByReason()
	mostFirst := func(a, b string) int { return cmp.Or(skipped[b]-skipped[a], strings.Compare(a, b)) }
	for _, reason := range slices.SortedFunc(maps.Keys(skipped), mostFirst) {
		w.add(WarnRowsLeftOut, i18n.Textf("left out (%s): %s", i18n.Number(skipped[reason]), i18n.Textf(reason)))
	}
	for _, text := range rows.WarningTexts() {
		w.add(WarnFileFaults, i18n.Textf("warning: %s", text))
	}
	if name := rows.MissingFile(); name != "" {
		w.addWithRemedy(WarnMissingFile, i18n.Textf("%s is missing", name), problem.Remedy(
			"it contains further identifiers, so pass sdn.csv, alt.csv and sdn_comments.csv together",
			"it contains further identifiers, so import sdn.csv, alt.csv and sdn_comments.csv with risknet list import"))
	}
}

func (p *ImportPlan) warnOfClearedCells(w *Warnings, cells []client.CellPosition) {
	for _, cell := range cells {
		title := cell.Kind.String()
		if i := slices.IndexFunc(p.Rows.Columns, func(c client.Column) bool { return c.Field == title }); i >= 0 {
			title = p.Rows.Columns[i].Name
		}
		w.add(WarnCleared, i18n.Textf("line %d, column %q: left out, because its listing was cleared; to list it again, report it alone with new evidence", cell.Line, title))
	}
}

func (w *Warnings) addCutNotes(records int) {
	if records > 0 {
		w.add(WarnNotesCut, i18n.Textf("the notes of %s were cut to %d bytes, the most that a listing can hold", i18n.Count(records, "record"), risk.MaxTextBytes))
	}
}

func (w *Warnings) addCardsLeftOut(result *client.ImportResult) {
	if result.WithOtherCard > 0 {
		w.add(WarnCardsLeftOut, i18n.Textf("warning: the account number in %s is also a card number, but was not listed as a card, because a different card is named too; report that number as a card in a separate record",
			i18n.Count(result.WithOtherCard, "record")))
	}
}

func (p *ImportPlan) warnOfOldFile(w *Warnings, result *client.ImportResult) {
	day := time.UnixMilli(p.Template.Item.SourceDate).Format(time.DateOnly)
	if result.Stale > 0 {
		text := i18n.Textf("%s has not changed since %s, so it is too old to renew its listings", cmp.Or(p.request.Input.Name, "-"), day)
		w.addWithRemedy(WarnStaleFile, text, problem.Remedy(
			"download the file again, or set --source-date if the file is up to date", "download the file again"))
	}
	if result.Kept > 0 {
		w.add(WarnListingsKept, i18n.Textf("kept %s that the file omits or ends earlier, because the file's date (%s) is earlier than the report date; if the file is newer than that, set a later --source-date",
			i18n.Count(result.Kept, "listing"), day))
	}
}

func (w *Warnings) addListingsKept(result *client.ImportResult, missingFile string) {
	if result.KeptUnnamed > 0 {
		w.add(WarnListingsKept, i18n.Textf("kept %s of yours without a list name; import each of these lists with its own --source, and lift the rest with risknet list lift",
			i18n.Count(result.KeptUnnamed, "listing")))
	}
	if result.Elsewhere > 0 {
		w.add(WarnListingsKept, i18n.Textf("kept %s not found in the file, because %s may contain the missing identifiers",
			i18n.Count(result.Elsewhere, "listing"), missingFile))
	}
}

func (w *Warnings) addLaterListings(ids []string) {
	if len(ids) > 0 {
		w.add(WarnListingsKept, i18n.Textf("kept %s, because your report, or its fraud, is later than the removal; to lift anyway, run risknet list lift %s",
			i18n.Count(len(ids), "listing"), strings.Join(ids, " ")))
	}
}

func (w *Warnings) addCasesWithoutColumn(count int) {
	if count > 0 {
		w.add(WarnListingsKept, i18n.Textf("identifiers for which the file has no column stay listed (cases: %d); to end them, keep the column and empty its cells", count))
	}
}

func (w *Warnings) addSuspended(result *client.ImportResult) {
	listings := i18n.Count(result.Suspended, "listing")
	switch result.Suspended {
	case 0:
	case 1:
		w.add(WarnStaySuspended, i18n.Textf("1 listing stays suspended by the hub. If this list is correct, ask the hub to resume the listing. Alternatively, undo the earlier import with \"risknet list undo\" and repeat this import"))
	default:
		w.add(WarnStaySuspended, i18n.Textf("%s stay suspended by the hub. If this list is correct, ask the hub to resume them. Alternatively, undo the earlier import with \"risknet list undo\" and repeat this import", listings))
	}
}

func (w *Warnings) addUnmoved(count int) {
	if count > 0 {
		w.add(WarnListingsKept, i18n.Textf("kept %s under the old token key, because moving to the new key would override a suspension, a complaint, an advice cap or a link; keep importing the list as usual",
			i18n.Count(count, "listing")))
	}
}

func (w *Warnings) addPredictedShrinkage(shrunk *client.ShrunkError) {
	switch {
	case shrunk == nil:
	case shrunk.Unnamed:
		w.add(WarnWouldBeHeld, i18n.Textf("sync: the import would fail and keep the %s listings that are missing, because they may belong to a list without a name; give each list from a pipe its own name with --source",
			i18n.Number(shrunk.Dropped)))
	case shrunk.Other:
		w.add(WarnWouldBeHeld, i18n.Textf("sync: the import would fail and keep the %s listings that are missing from the file, because the file seems to be another list with the same name; give each list its own name with --source",
			i18n.Number(shrunk.Dropped)))
	default:
		w.add(WarnWouldBeHeld, i18n.Textf("sync: the import lifts the missing listings only with --anyway, and fails otherwise; the file is missing %s of %s current listings, so it may be truncated",
			i18n.Number(shrunk.Dropped), i18n.Number(shrunk.Stood)))
	}
}
