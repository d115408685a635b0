package explain

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

func TestPaidSubjectsTextInBothLanguages(t *testing.T) {
	now := time.Date(2026, 12, 18, 9, 30, 0, 0, time.FixedZone("", 8*3600))
	december := func(day, hour int) time.Time { return time.Date(2026, 12, day, hour, 0, 0, 0, now.Location()).UTC() }
	for _, c := range []struct {
		paid, subjects   uint64
		kind             risk.Kind
		since            time.Time
		english, chinese string
	}{
		{240, 3000, risk.KindMerchant, december(17, 18), "240 of these 3,000 merchants were paid since yesterday 18:00", "自昨天 18:00起，这 3,000 个商户中有 240 个发生过交易"},
		{21, 40, risk.KindCard, december(18, 7), "21 of these 40 cards were involved in payments since 07:00 today", "自今天 07:00起，这 40 个银行卡中有 21 个发生过交易"},
		{1, 40, risk.KindStore, december(18, 7), "1 of these 40 stores was paid since 07:00 today", "自今天 07:00起，这 40 个门店中有 1 个发生过交易"},
		{21, 40, 0, december(2, 0), "21 of these 40 subjects were involved in payments since 2026-12-02 00:00", "自2026-12-02 00:00起，这 40 个主体中有 21 个发生过交易"},
	} {
		text := PaidSubjects(c.paid, c.subjects, c.kind, c.since, now)
		if text.String() != c.english {
			t.Errorf("got %q, want %q", text.String(), c.english)
		}
		if got := text.In(true, nil); got != c.chinese {
			t.Errorf("got %q, want %q", got, c.chinese)
		}
	}
}

func TestAllKindsHavePlural(t *testing.T) {
	for _, kind := range risk.AllKinds() {
		if englishPlurals[kind] == "" {
			t.Errorf("%s has no plural", kind)
		}
	}
}
