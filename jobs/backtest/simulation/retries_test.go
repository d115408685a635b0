package simulation

import (
	"slices"
	"testing"
)

func TestRetriedPaymentCountsOnceAndAnyAttemptStopsIt(t *testing.T) {
	h := readHistory(t, "transaction_id,time,payer,payee,amount_decimal,result,mcc",
		"first,2026-03-01 10:00,1,a,10,declined,7995",
		"last,2026-03-01 10:01,2,a,10,declined,5411",
		"last,2026-03-01 10:02,2,a,10,declined,5411",
		"first,2026-03-01 10:03,1,a,10,approved,5411",
		"last,2026-03-01 10:04,2,a,10,approved,5411",
		"never,2026-03-01 10:05,3,a,10,declined,5411",
		"never,2026-03-01 10:06,3,a,10,approved,5411",
	)
	o := oneInstitution()
	o.OwnRules = ruleSet("",
		[4]string{"betting", "in", `payment.mcc == "7995"`, "on"},
		[4]string{"declines", "in", "payer.declined_count_10m >= 2", "on"},
	)
	result, stopped := mustRun(t, h, o)
	if all := result.Card.All; all.Payments() != 3 || all.Good.Payments != 3 || !slices.Equal(stopped, []string{"first", "last"}) {
		t.Errorf("got %+v, and stopped %q", all, stopped)
	}
}
