package simulation

import (
	"slices"
	"testing"
)

func TestRulesReadDeclinesFraudsAndRefunds(t *testing.T) {
	h := readHistory(t, "transaction_id,time,payer,payee,amount_decimal,result,reported",
		"guess,2026-03-01 10:00,1,a,10,declined,",
		"guess,2026-03-01 10:01,1,a,10,declined,",
		"guess,2026-03-01 10:02,1,a,10,approved,",
		"huge-1,2026-03-01 11:00,2,a,5000,declined,",
		"guess-later,2026-03-01 11:01,1,a,10,approved,",
		"fraud,2026-03-02 10:00,3,b,10,charged_back,2026-03-04 10:00",
		"before-report,2026-03-04 09:59,4,b,10,approved,",
		"after-report,2026-03-04 10:01,5,b,10,approved,",
		"a-day-later,2026-03-05 10:01,6,b,10,approved,",
		"sale,2026-03-06 10:00,7,c,100,approved,",
		"sale,2026-03-06 11:00,7,c,-40,,",
		"after-refund,2026-03-06 12:00,8,c,100,approved,",
		"diluted,2026-03-06 13:00,9,c,100,approved,",
	)
	o := oneInstitution()
	o.OwnRules = ruleSet("",
		[4]string{"declines", "in", "payer.declined_count_10m >= 2", "on"},
		[4]string{"frauds", "in", "payee.fraud_count_24h > 0", "on"},
		[4]string{"refunds", "in", "payee.refund_amount_7d * 100 > 30 * payee.amount_7d", "on"},
	)
	want := []string{"guess", "huge-1", "after-report", "after-refund"}
	if _, stopped := mustRun(t, h, o); !slices.Equal(stopped, want) {
		t.Errorf("got %q, want %q", stopped, want)
	}
}
