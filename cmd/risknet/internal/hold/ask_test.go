package hold

import (
	"testing"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/fields"
)

// Scripts may pass --hours 0 to mean the default. That must work even with --reference, the number
// of a police or court order. Such an order has its own end date, so it excludes any other value of
// --hours.
func TestReadFormFlagsOmitsDefaults(t *testing.T) {
	cmd := newHoldAskCommand()
	if err := cmd.ParseFlags([]string{"--hours", "0", "--reference", "No. 7", "--until", "2027-03-31", "--note", ""}); err != nil {
		t.Fatal(err)
	}
	texts := readFormFlags(cmd, fields.HoldRequestForm)
	if len(texts) != 2 || texts["reference"] != "No. 7" || texts["until"] != "2027-03-31" {
		t.Errorf("got %v, want only reference and until", texts)
	}
}

// ISO 4217 defines no decimals for gold, so such amounts can be given only in minor units.
func TestMinorUnitsWorkForCurrenciesWithoutKnownDecimals(t *testing.T) {
	for _, currency := range []string{"XAU", "jpy", "人民币"} {
		defaults := &HoldDefaults{amount: amountFlags{minor: 50_000}, riskTypes: &cli.RiskTypeReader{Cmd: newHoldAskCommand()}}
		req, err := defaults.buildRequest(fields.Texts{"order": "T-1", "partner": "member-2", "currency": currency, "code": "12"})
		if err != nil || req.Amount != 50_000 {
			t.Errorf("%s: %v, %v", currency, req, err)
		}
	}
}

// With a police or court reference, the hours column may be empty, 0, or the default, which the console's form has.
func TestHoursCannotBeCombinedWithAReference(t *testing.T) {
	defaults := &HoldDefaults{riskTypes: &cli.RiskTypeReader{Cmd: newHoldAskCommand()}}
	for hours, wantOK := range map[string]bool{"": true, "0": true, "72": true, "24": false} {
		req, err := defaults.buildRequest(fields.Texts{"order": "T-1", "partner": "member-2", "amount": "5", "currency": "CNY", "code": "12", "hours": hours, "reference": "No. 7", "until": "2099-03-31"})
		if (err == nil) != wantOK {
			t.Errorf("hours %q: got %v, %v", hours, req, err)
		}
	}
}
