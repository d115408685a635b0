package explain

import (
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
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
	english, chinese := englishPlurals[kind], rules.KindInChinese(kind)
	if english == "" {
		english, chinese = "subjects", "主体"
	}
	auxiliary, predicate := "were", "involved in payments"
	if paid == 1 {
		auxiliary = "was"
	}
	switch kind {
	case risk.KindMerchant, risk.KindStore, risk.KindTerminal, risk.KindMiniProgram: // these kinds are always payees
		predicate = "paid"
	}
	return Textf("%[1]s of these %[2]s %[3]s "+auxiliary+" "+predicate+" since %[5]s", "自%[5]s起，这 %[2]s 个%[4]s中有 %[1]s 个发生过交易",
		FormatNumber(paid), FormatNumber(subjects), english, chinese, formatRecentTime(since, now))
}

// formatRecentTime formats t using "today" or "yesterday" where possible, and the date otherwise.
func formatRecentTime(t, now time.Time) Text {
	t = t.In(now.Location())
	clock := t.Format("15:04")
	switch t.Format(time.DateOnly) {
	case now.Format(time.DateOnly):
		return Textf("%[1]s today", "今天 %[1]s", clock)
	case now.AddDate(0, 0, -1).Format(time.DateOnly):
		return Textf("yesterday %[1]s", "昨天 %[1]s", clock)
	}
	return Textf("%[1]s", "%[1]s", t.Format(time.DateOnly+" 15:04"))
}
