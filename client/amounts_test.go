package client_test

import (
	"context"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

func TestParseAmount(t *testing.T) {
	for _, c := range []struct {
		text      string
		unit      client.AmountUnit
		want      int64
		wantError string
	}{
		{"1250000", "", 1250000, ""},
		{"1,250,000", "", 1250000, ""},
		{"１２５０", "", 1250, ""},
		{"1 250 000", "", 1250000, ""},
		{"1\u00a0250", "", 1250, ""},
		{"12500.00", "", 0, "--amounts yuan or --amounts fen"},
		{"12500.00", client.AmountsYuan, 1250000, ""},
		{"12500.5", client.AmountsYuan, 1250050, ""},
		{"¥12,500.00", client.AmountsYuan, 1250000, ""},
		{"12500,50", client.AmountsYuan, 1250050, ""},
		{"12500元", client.AmountsYuan, 1250000, ""},
		{"300", client.AmountsYuan, 30000, ""},
		{"12500.00", client.AmountsFen, 12500, ""},
		{"12500.50", client.AmountsFen, 0, "not a whole number of fen"},
		{"1.250", "", 0, "not a whole number"},
		{"0,125", client.AmountsYuan, 0, "not an amount in yuan"},
		{"12,50,000", "", 0, "not a whole number"},
		{"-5", "", 0, "is negative"},
		{"-20.00", client.AmountsYuan, 0, "is negative"},
		{"(20.00)", client.AmountsYuan, 0, "is negative"},
		{"-", client.AmountsYuan, 0, "not an amount in yuan"},
		{"1e5", client.AmountsYuan, 0, "is in scientific notation"},
		{"1.25E+06", "", 0, "is in scientific notation"},
		{"1.234,50", client.AmountsYuan, 0, "not an amount in yuan; use digits and a decimal point, as in 1234.50"},
		{"12.505", client.AmountsYuan, 0, "has 3 decimals, but yuan amounts have 2; use amount_decimal"},
		{"¥600", "", 0, "--amounts yuan or --amounts fen"},
		{"600元", "", 0, "--amounts yuan or --amounts fen"},
		{"¥600", client.AmountsFen, 600, ""},
		{"99999999999999999999", "", 0, "too large"},
		{"92233720368547759.00", client.AmountsYuan, 0, "too large"},
		{".", "", 0, "not a whole number"},
		{"", client.AmountsYuan, 0, ""},
	} {
		q := client.Question{Amounts: c.unit}
		err := q.Set("amount", c.text)
		if c.wantError != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("%q in %q: got %v", c.text, c.unit, err)
			}
			continue
		}
		if err != nil || q.Payment.GetAmount() != c.want {
			t.Errorf("%q in %q: got %d, %v", c.text, c.unit, q.Payment.GetAmount(), err)
		}
	}
}

func TestAmountsYuanRequiresTwoDecimalCurrency(t *testing.T) {
	for currency, isAccepted := range map[string]bool{"CNY": true, "USD": true, "JPY": false, "KWD": false} {
		q := client.Question{Amounts: client.AmountsYuan}
		for field, value := range map[string]string{"amount": "100", "currency": currency, "ip": "192.0.2.1"} {
			if err := q.Set(field, value); err != nil {
				t.Fatal(err)
			}
		}
		if err := q.Validate(); (err == nil) != isAccepted || !isAccepted && !strings.Contains(err.Error(), "use amount_decimal") {
			t.Errorf("%s: got %v", currency, err)
		}
	}
}

// Spreadsheets drop a trailing .00. So if one amount has decimals, the integer amounts may be in
// yuan too.
func TestDecimalAmountWithoutUnitStopsRun(t *testing.T) {
	p := newPKI(t)
	c := dialNode(t, p, p.startNode(t, nil).address, "")
	keys, err := client.NewKeyring(keyringResponse(1))
	if err != nil {
		t.Fatal(err)
	}
	wholeAmounts := strings.Repeat("d,600,CNY\n", 3000)
	o := client.RowOptions{Format: client.FormatCSV}
	const unitError = `amount: "12.5" has decimals, so it may be in yuan or in fen; specify --amounts yuan`
	for name, test := range map[string]struct {
		text    string
		answers int // number of answers before the run stops
		want    string
	}{
		"decimals in the first rows": {"device,amount,currency\nd,600,CNY\nd,12.5,CNY\n" + wholeAmounts, 0, "line 3: " + unitError},
		"decimals in a later row":    {"device,amount,currency\n" + wholeAmounts + "d,12.5,CNY\n" + wholeAmounts, 3000, "line 3002: " + unitError},
		"no decimals":                {"device,amount,currency\n" + wholeAmounts, 3000, ""},
		"amounts in yuan":            {"device,金额(元),currency\n" + wholeAmounts + "d,12.5,CNY\n", 3001, ""},
	} {
		t.Run(name, func(t *testing.T) {
			answers, err := runChecker(t, &client.Checker{Client: c}, test.text, o)
			if len(answers) != test.answers || (err == nil) != (test.want == "") || err != nil && !strings.HasPrefix(err.Error(), test.want) {
				t.Errorf("%d answers, %v", len(answers), err)
			}
			if hasWarning := err != nil && strings.Contains(err.Error(), "the amounts before this line were read as fen"); hasWarning != (err != nil && test.answers > 0) {
				t.Errorf("got error %v; want a warning about earlier answers only if there were any", err)
			}
			openRows := func() *client.RowReader {
				rows, err := client.NewRowReader(strings.NewReader(test.text), client.PaymentRowOptions(o))
				if err != nil {
					t.Fatal(err)
				}
				return rows
			}
			if err := (&client.Checker{}).ValidateAmountUnit(openRows()); (err == nil) != (test.want == "") || err != nil && !strings.HasPrefix(err.Error(), test.want) {
				t.Errorf("ValidateAmountUnit: %v", err)
			}
			offline := &client.Checker{Answer: func(client.Answer) error { return nil }}
			count, err := offline.RunOffline(t.Context(), openRows(), keys, func(context.Context, *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
				return &apiv1.CheckResponse{Advice: "allow"}, nil
			})
			if count != test.answers || (err == nil) != (test.want == "") || err != nil && !strings.HasPrefix(err.Error(), test.want) {
				t.Errorf("offline: %d answers, %v", count, err)
			}
		})
	}
}

func TestUnitOfATableIsNeverGuessed(t *testing.T) {
	const refused = -1
	for _, c := range []struct {
		title, cell string
		flag        client.AmountUnit
		want        int64
	}{
		{"amount", "800", "", 800}, {"Amount", "+800", "", 800}, {"amount", "100.00", "", refused},
		{"金额", "800", "", refused}, {"交易金额", "8.00", "", refused}, {"分期金额", "800", "", refused},
		{"金额", "800", client.AmountsFen, 800}, {"金额", "+12.50", client.AmountsYuan, 1250},
		{"金额(元)", "¥+800", "", 80000}, {"金额（分）", "800.00", "", 800},
	} {
		options := client.RowOptions{Format: "csv", Columns: []client.Column{{Name: c.title, Field: "amount"}}}
		rows, err := client.NewRowReader(strings.NewReader("ip,"+c.title+"\n203.0.113.9,"+c.cell+"\n"), client.PaymentRowOptions(options))
		if err != nil {
			t.Fatal(err)
		}
		unit, err := c.flag.For(rows)
		got, parseErr := unit.ParseMinor(c.cell)
		if err != nil || parseErr != nil {
			got = refused
		}
		if got != c.want {
			t.Errorf("%s under %s with unit %q is %d fen, want %d", c.cell, c.title, c.flag, got, c.want)
		}
	}
}
