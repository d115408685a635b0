package client_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// dryRun imports a list without sending anything.
func dryRun(t *testing.T, kind risk.Kind, isExact bool, list string) (client.ImportResult, []client.Reject, error) {
	t.Helper()
	now := time.Now()
	template := client.NewReport(kind, now)
	rows, err := template.OpenRows(strings.NewReader(list), now, client.RowOptions{Format: client.FormatValues})
	if err != nil {
		t.Fatal(err)
	}
	var rejects []client.Reject
	im := &client.Importer{Template: template, Exact: isExact, Reject: func(r client.Reject) error { rejects = append(rejects, r); return nil }}
	result, err := im.Run(context.Background(), rows)
	return result, rejects, err
}

// Spreadsheets keep 15 digits and replace the rest with zeros. A single zero may be genuine, so it
// is accepted if another long number in the file is intact.
func TestRoundedNumbersAreRejected(t *testing.T) {
	const rounded, exactNumber = "102/6222020200112230000", "102/6222020200112233"
	for _, test := range []struct {
		name, list string
		isExact    bool
		accepted   int
	}{
		{"one rounded and one exact number", rounded + "\n" + exactNumber, false, 1},
		{"a rounded number, with --exact", rounded + "\n" + exactNumber, true, 2},
		{"a number that was issued with many zeros", "102/6222020000000000000", false, 1},
		{"one zero at the end, and no other number", "102/6222020200112240", false, 1},
		{"one zero at the end, which is a card's check digit", "102/6222020200112230", false, 1},
		{"one zero at the end, and an exact number", "102/6222020200112240\n" + exactNumber, false, 2},
		{"fifteen digits", "102/622202020011223", false, 1},
		{"a rounded number in groups", "102/6222 0202 0011 2230 000\n" + exactNumber, false, 1},
		{"several zeros, reported alone", rounded, false, 1},
		{"one zero, in groups and with a full-width slash", "102／6222 0202 0011 2240", false, 1},
		{"a short list in which each number ends in one zero", "102/6222020200112240\n102/6222020200112250", false, 2},
	} {
		result, rejects, err := dryRun(t, risk.KindAccount, test.isExact, test.list)
		if err != nil || result.Accepted != test.accepted {
			t.Errorf("%s: got %+v, %v, %v", test.name, result, rejects, err)
		}
		for _, r := range rejects {
			if !strings.Contains(r.Reason, "--exact") {
				t.Errorf("%s: got %s", test.name, r.Reason)
			}
		}
	}
}

func TestRoundedListIsRefused(t *testing.T) {
	var list strings.Builder
	for i := range 20 {
		fmt.Fprintf(&list, "102/62220%010d0000\n", 7*i+1234567891)
	}
	result, _, err := dryRun(t, risk.KindAccount, false, list.String())
	if err == nil || !strings.Contains(err.Error(), "20 of its first 20 long numbers") || result.Read != 0 {
		t.Errorf("got %+v, %v", result, err)
	}
	if result, _, err := dryRun(t, risk.KindAccount, true, list.String()); err != nil || result.Accepted != 20 {
		t.Errorf("with --exact: %+v, %v", result, err)
	}
}

func TestCardWithCheckDigitZeroIsAccepted(t *testing.T) {
	const card = "4111111111111210\n"
	if result, rejects, err := dryRun(t, risk.KindCard, false, card); err != nil || result.Accepted != 1 {
		t.Errorf("got %+v, %v, %v", result, rejects, err)
	}
	if _, _, err := dryRun(t, risk.KindCard, false, strings.Repeat(card, 10)); err == nil {
		t.Error("a file in which every card ends in zero was accepted")
	}
}

func TestValidCardAmongRoundedCardsIsRejected(t *testing.T) {
	result, rejects, _ := dryRun(t, risk.KindCard, false, "6222020200112230\n6222020200112240\n6222020200112250\n")
	if result.Accepted != 0 || len(rejects) != 3 {
		t.Errorf("got %+v, %v", result, rejects)
	}
	for _, r := range rejects {
		if !strings.Contains(r.Reason, "may have rounded") {
			t.Errorf("got %s", r.Reason)
		}
	}
	if result, _, err := dryRun(t, risk.KindCard, false, "6222020200112230\n4111111111111210\n"); err != nil || result.Accepted != 2 {
		t.Errorf("two valid cards: got %+v, %v", result, err)
	}
}

func TestOnlyAPrefixInTheSameCellVouchesForANumber(t *testing.T) {
	for file, accepted := range map[string]int{
		"wallet\nalipay:2088402915001470\n":                  1,
		"merchant,phone\n102/8984403581201230,13800138000\n": 1,
		`{"account":"102\/6222020200112240"}`:                1,
		"收单机构代码,商户号\n102,8984403581201230\n":                 0,
		"chain,wallet\nalipay,2088402915001470\n":            0,
		`{"chain":"alipay","wallet":2088402915001470}`:       0,
	} {
		template := client.NewReport(0, time.Now())
		rows, err := template.OpenRows(strings.NewReader(file), time.Now(), client.RowOptions{Format: client.FormatValues, Guess: true})
		if err != nil {
			t.Fatal(file, err)
		}
		var reason string
		importer := &client.Importer{Template: template, Cases: true, Reject: func(r client.Reject) error { reason = r.Reason; return nil }}
		result, err := importer.Run(t.Context(), rows)
		if err != nil || result.Accepted != accepted || accepted == 0 && !strings.Contains(reason, "--exact") {
			t.Errorf("%s: accepted %d, want %d: %s, %v", file, result.Accepted, accepted, reason, err)
		}
	}
}
