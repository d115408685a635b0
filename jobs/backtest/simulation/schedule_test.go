package simulation

import (
	"fmt"
	"slices"
	"testing"
)

// salesOn returns payments by different payers on a day in March. knownAt is empty for good payments.
func salesOn(date string, count int, knownAt string) (lines []string) {
	payer, label := "good"+date, "0,"
	if knownAt != "" {
		payer, label = "victim"+date, "1,2026-03-"+knownAt
	}
	for i := range count {
		lines = append(lines, fmt.Sprintf("%s-%d,2026-03-%s 09:00,%[1]s-%[2]d,0102/880011,80,%[4]s", payer, i, date, label))
	}
	return lines
}

func TestHourlyRunsApplyTheThresholdsToEveryPayee(t *testing.T) {
	probes := []string{"before,2026-03-29 10:59,a,0102/880011,80,0,", "after,2026-03-29 11:00,b,0102/880011,80,0,"}
	for name, c := range map[string]struct {
		payee       string
		sales, want []string
	}{
		"a mule account":               {"payee.account", salesOn("28", 3, "29 10:01"), []string{"after"}},
		"a busy account":               {"payee.account", slices.Concat(salesOn("27", 199, ""), salesOn("28", 1, "29 10:01")), nil},
		"a busy card":                  {"payee.card", slices.Concat(salesOn("27", 199, ""), salesOn("28", 1, "29 10:01")), nil},
		"good payers leave the period": {"payee", slices.Concat(salesOn("01", 40, ""), salesOn("28", 3, "29 08:30")), nil},
		"a burst at a large payee": {
			"payee", slices.Concat(salesOn("26", largePayments, ""), salesOn("27", 1, "29 08:00"), salesOn("28", 120, "29 10:01")), []string{"after"},
		},
	} {
		head := []string{"transaction_id,time,payer," + c.payee + ",amount_decimal,fraud,reported"}
		result, stopped := mustRun(t, readHistory(t, slices.Concat(head, c.sales, probes)...), oneInstitution())
		if !slices.Equal(stopped, c.want) || result.Payees[0].Reporters != len(c.want) {
			t.Errorf("%s: stopped %q with %d reporters, want %q", name, stopped, result.Payees[0].Reporters, c.want)
		}
		if result.Reviewed != 0 {
			t.Errorf("%s: %d good payments were marked for review", name, result.Reviewed)
		}
	}
}

func TestOneWeakReportMarksGoodPaymentsForReview(t *testing.T) {
	head := []string{"transaction_id,time,payer,payee.account,amount_decimal,fraud,reported"}
	lines := slices.Concat(head, salesOn("10", 1, "11 10:00"), salesOn("12", 5, ""), salesOn("13", 1, "20 10:00"))
	if result, stopped := mustRun(t, readHistory(t, lines...), oneInstitution()); result.Reviewed != 5 || len(stopped) != 0 {
		t.Errorf("marked %d payments for review and stopped %q, want 5 and none", result.Reviewed, stopped)
	}
}
