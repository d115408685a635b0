package simulation

import (
	"fmt"
	"slices"
	"testing"
)

// newShop returns 20 payments on 10 March, with two frauds that are known a day later, and a third after a week.
func newShop(amount string) []string {
	lines := []string{"transaction_id,time,payer,payee,amount_decimal,fraud,reported"}
	labels := append([]string{"1,2026-03-11 10:00", "1,2026-03-11 10:00", "1,2026-03-17 11:00"}, slices.Repeat([]string{"0,"}, 17)...)
	for i, label := range labels {
		lines = append(lines, fmt.Sprintf("t%d,2026-03-10 10:00,%[1]d,shop,%s,%s", i, amount, label))
	}
	return append(lines, "day-7,2026-03-18 09:00,90,shop,80,0,", "day-8,2026-03-18 11:00,91,shop,80,0,")
}

func TestANewPayeeIsListedForAWeek(t *testing.T) {
	for name, c := range map[string]struct {
		historyFrom, amount, assumedCurrency string
		want                                 []string
	}{
		"a week of history":   {"03-03 10:00", "80", "", []string{"day-7"}},
		"less history":        {"03-03 10:01", "80", "", nil},
		"tiny amounts":        {"03-01 10:00", "0.5", "", nil},
		"an assumed currency": {"03-01 10:00", "0.5", "CNY", []string{"day-7"}},
	} {
		h := readHistory(t, append(newShop(c.amount), "first,2026-"+c.historyFrom+",99,other,80,0,")...)
		h.AssumedCurrency = c.assumedCurrency
		result, stopped := mustRun(t, h, oneInstitution())
		if !slices.Equal(stopped, c.want) {
			t.Errorf("%s: stopped %q, want %q", name, stopped, c.want)
		}
		if p := result.Payees[0]; h.PayeeName(p.Fraud.Payee) != "shop" || p.Good != len(c.want) || p.Reporters != len(c.want) {
			t.Errorf("%s: got the payee %+v", name, p)
		}
	}
}

func TestARecentFraudDoesNotHideOlderOnes(t *testing.T) {
	lines := []string{"transaction_id,time,payer,payee,amount_decimal,fraud,reported"}
	for i := range 14 {
		date, label := "03-01", "0,"
		if i >= 10 {
			date = "04-03"
		}
		if i < 8 || i == 10 {
			label = "1,2026-04-05 10:00"
		}
		lines = append(lines, fmt.Sprintf("t%d,2026-%s 10:00,%[1]d,shop,80,%[3]s", i, date, label))
	}
	lines = append(lines, "later,2026-04-06 10:00,90,shop,80,0,")
	if _, stopped := mustRun(t, readHistory(t, lines...), oneInstitution()); !slices.Equal(stopped, []string{"later"}) {
		t.Errorf("stopped %q, want only the later payment", stopped)
	}
}
