package client

import (
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/tally"
	"github.com/risknet/risknet/risk"
)

// settlementDefaults counts the cells that were not understood, and so fell to a default.
type settlementDefaults struct {
	types           tally.Values
	domesticWallets tally.Values
	namelessWallets tally.Values
}

// recordTypes records the types of a payment that are not known to mean a payment.
func (d *settlementDefaults) recordTypes(columns []Column, row *Row, f *figures.Figure) {
	for i, c := range columns {
		cell := row.Cells[i]
		if cell != "" && strings.HasSuffix(c.Field, "_type") && !paymentTypes.MatchString(risk.FoldWord(cell)) {
			d.types.Add(c.Name, cell, f.Count, f.Currency, f.Amount)
		}
	}
}

// recordWallet records an unknown wallet that is missing from the foreign wallets of the report.
// isSceneStated reports whether the row itself says whether its payer is foreign.
func (d *settlementDefaults) recordWallet(columns []Column, row *Row, f *figures.Figure, isSceneStated bool) {
	title, text := walletText(columns, row)
	if text == "" {
		return
	}
	switch {
	case f.Scene == "inbound" && f.Wallet == "":
		d.namelessWallets.Add(title, text, f.Count, f.Currency, f.Amount)
	case f.Scene == "domestic" && !isSceneStated && !isDomesticWallet(text):
		d.domesticWallets.Add(title, text, f.Count, f.Currency, f.Amount)
	}
}

// Warnings describes the cells that were not understood in the rows that were counted. Each warning
// names a column and its most frequent values, with count and sum. Personal numbers are masked.
func (s *SettlementReader) Warnings() []string { return englishLines(s.WarningTexts()) }

// WarningTexts is like [SettlementReader.Warnings], but its texts can also be shown in Chinese.
func (s *SettlementReader) WarningTexts() []i18n.Text {
	return slices.Concat(
		describeValues(&s.defaults.types, i18n.Textf("rows of these unknown types count as payments; remove them if they are not")),
		describeValues(&s.defaults.domesticWallets, i18n.Textf("these unknown wallets count as domestic; "+
			"if they are foreign, add a column scene (业务方向) or payer_country (钱包国家)")),
		describeValues(&s.defaults.namelessWallets, i18n.Textf("these are not names of wallets, so their payments have no wallet")))
}

// describeValues returns a text for each column: the effect on its rows, then its most frequent values.
func describeValues(values *tally.Values, effect i18n.Text) (texts []i18n.Text) {
	for _, line := range values.Describe("") {
		texts = append(texts, i18n.Textf("{unknown values}%s: %s", effect, strings.TrimPrefix(line, ": ")))
	}
	return texts
}

func (s *SettlementReader) recordZonedTime(paidAt time.Time) {
	if s.zonedPayments == nil {
		s.zonedPayments = map[int64]int{}
	}
	s.zonedPayments[paidAt.Unix()/60]++
}

// CountZonedPayments returns the number of payments whose times have their own zone, and how many of
// them would be on another day if days began at midnight in zone.
func (s *SettlementReader) CountZonedPayments(zone *time.Location) (total, onOtherDay int) {
	for minute, count := range s.zonedPayments {
		paidAt := time.Unix(60*minute, 0)
		total += count
		if paidAt.In(zone).YearDay() != paidAt.In(s.zone).YearDay() {
			onOtherDay += count
		}
	}
	return total, onOtherDay
}
