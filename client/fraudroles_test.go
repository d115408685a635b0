package client

import (
	"testing"

	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/risk"
)

func TestADefraudedPayerIsNoSuspectByDefault(t *testing.T) {
	checked := payment.Parties{{Role: risk.RolePayer, Kind: risk.KindPhone}}
	for _, c := range []struct {
		field, flag string
		code        uint16
		want        string
	}{
		{"payer.card", "", 99, skippedVictim},
		{"payer.device", "", 99, skippedVictim},
		{"card", "", 99, skippedVictim},
		{"payer.card", "tier", 99, skippedVictim},
		{"payer.card", "code", 12, skippedVictim},
		{"payer.card", "code", 1004, ""},
		{"payer.card", "role", 99, ""},
		{"account", "", 99, skippedNoRole},
		{"account", "code", 12, ""},
		{"phone", "code", 12, skippedNoRole},
		{"payee.phone", "", 99, ""},
		{"merchant", "", 99, ""},
		{"device", "", 99, ""},
	} {
		f := &FraudFinder{UserFields: map[string]bool{c.flag: true}, Template: &Report{Item: risk.Item{Code: c.code}}}
		if got := f.whyProtected(subjectFields[c.field], checked); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestThresholdsApplyToEveryPayee(t *testing.T) {
	for field, want := range map[string]bool{
		"payee.account": true, "payee.card": true, "payee.wallet": true, "payee.device": true, "terminal": true, "domain": true,
		"payer.merchant": false, "card": false, "device": false, "ip": false,
	} {
		if got := subjectFields[field].hasPayers(); got != want {
			t.Errorf("%s: got %v, want %v", field, got, want)
		}
	}
}
