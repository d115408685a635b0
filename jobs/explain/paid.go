package explain

import (
	"slices"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// englishPlurals maps each kind of identifier to its plural.
var englishPlurals = map[risk.Kind]string{
	risk.KindMerchant: "merchants", risk.KindStore: "stores", risk.KindTerminal: "terminals", risk.KindMiniProgram: "mini programs",
	risk.KindPerson: "persons", risk.KindCompany: "companies", risk.KindAccount: "accounts", risk.KindCard: "cards",
	risk.KindPhone: "phones", risk.KindEmail: "e-mail addresses", risk.KindDevice: "devices", risk.KindIP: "IP addresses",
	risk.KindDomain: "domains", risk.KindURL: "URLs", risk.KindWallet: "wallets", risk.KindAgent: "agents",
}

// PaidSubjects describes how many of the identifiers (subjects) in a list took part in
// payments, such as "240 of these 3,000 merchants were paid since yesterday 18:00". A zero kind
// means that the kinds are mixed.
func PaidSubjects(paid, subjects uint64, kind risk.Kind, since, now time.Time) Text {
	args := []any{FormatNumber(paid), FormatNumber(subjects), pluralOf(kind, i18n.Textf("{mixed kinds}subjects")), formatRecentTime(since, now)}
	isPayee := slices.Contains([]risk.Kind{risk.KindMerchant, risk.KindStore, risk.KindTerminal, risk.KindMiniProgram}, kind)
	switch {
	case isPayee && paid == 1:
		return i18n.Textf("%s of these %s %s was paid since %s", args...)
	case isPayee:
		return i18n.Textf("%s of these %s %s were paid since %s", args...)
	case paid == 1:
		return i18n.Textf("%s of these %s %s was involved in payments since %s", args...)
	}
	return i18n.Textf("%s of these %s %s were involved in payments since %s", args...)
}

// pluralOf returns the plural of a kind, or mixed if the kind is zero or not known.
func pluralOf(kind risk.Kind, mixed Text) Text {
	if english := englishPlurals[kind]; english != "" {
		return pairText(english, kind.Chinese())
	}
	return mixed
}

// formatRecentTime formats t using "today" or "yesterday" where possible, and the date otherwise.
func formatRecentTime(t, now time.Time) Text {
	t = t.In(now.Location())
	clock := t.Format("15:04")
	switch t.Format(time.DateOnly) {
	case now.Format(time.DateOnly):
		return i18n.Textf("%[1]s today", clock)
	case now.AddDate(0, 0, -1).Format(time.DateOnly):
		return i18n.Textf("yesterday %[1]s", clock)
	}
	return i18n.Textf("%s", t.Format(time.DateOnly+" 15:04"))
}
