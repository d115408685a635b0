package client_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

// mapHeader returns the fields that a header maps to, and its unused titles.
func mapHeader(t *testing.T, header string, o client.RowOptions) (fields, unused []string) {
	t.Helper()
	rows, err := client.NewRowReader(strings.NewReader(header+"\n"), o)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range rows.Columns {
		fields = append(fields, c.Field)
	}
	return fields, rows.Unused
}

func TestColumnTitlesAreRecognised(t *testing.T) {
	listOptions := client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields(), Identity: "value"}
	personOptions := listOptions
	personOptions.Columns = columns("法人证件号=person")
	noteOptions := listOptions
	noteOptions.Columns = columns("why=note")
	paymentOptions := client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV})
	amountOptions := paymentOptions
	amountOptions.Columns = columns("Amount=amount")
	for _, c := range []struct {
		header  string
		options client.RowOptions
		fields  string
		unused  string
	}{
		{"Card No.,Card Holder,Amount (RMB)", listOptions, "card", "Card Holder,Amount (RMB)"},
		{"手机号,经办,解除日期,列入日期", listOptions, "phone,delisted,listed", "经办"},
		{"手机号,移除时间,失效时间", listOptions, "phone,delisted,expires", ""},
		{"phone,deleted_at,Expired At,created_at", listOptions, "phone,delisted,expires", "created_at"},
		{"商户编号,手机号,法人证件号,备注", personOptions, "person,note", "商户编号,手机号"},
		{"merchant,phone,why", noteOptions, "note,merchant,phone", ""},
		{"收款人手机号", listOptions, "phone", ""},
		{"交易时间,收款方手机号,付款人账号,金额(元)", paymentOptions, "time,payee.phone,payer.account,amount", ""},
		{"amount,Amount,ip", amountOptions, "amount,ip", "amount"},
		{"payer.phone,付款人手机号", paymentOptions, "payer.phone,payer.phone", ""},
		{"payee_phone,payer account", paymentOptions, "payee.phone,payer.account", ""},
	} {
		fields, unused := mapHeader(t, c.header, c.options)
		if strings.Join(fields, ",") != c.fields || strings.Join(unused, ",") != c.unused {
			t.Errorf("%s: got fields %v and unused columns %v", c.header, fields, unused)
		}
	}
}

func TestAmountUnitIsReadFromColumnTitle(t *testing.T) {
	for title, want := range map[string]bool{"金额(元)": true, "交易金额（元）": true, "金额(分)": false, "amount": false} {
		rows, err := client.NewRowReader(strings.NewReader("ip,"+title+"\n"), client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV}))
		if err != nil || rows.InYuan() != want || !slices.ContainsFunc(rows.Columns, func(c client.Column) bool { return c.Field == "amount" }) {
			t.Errorf("%s: got %v, %v", title, rows, err)
		}
	}
}

func TestACurrencyInBracketsMeansMajorUnits(t *testing.T) {
	for table, want := range map[string]client.AmountUnit{
		"ip,Amount (CNY)": client.AmountsYuan, "ip,金额（人民币）": client.AmountsYuan, "ip,订单金额（元）": client.AmountsYuan,
		"单位：分\nip,Amount (CNY)": client.AmountsFen, "ip,Amount (net)": "",
	} {
		rows, err := client.NewRowReader(strings.NewReader(table+"\n"), client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV}))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := client.AmountUnit("").For(rows); got != want {
			t.Errorf("%q: got %q, %v", table, got, err)
		}
	}
}

func TestRiskCodeIsParsedByName(t *testing.T) {
	for name, want := range map[string]uint16{"套现": 2, "2": 2, "02": 2, "虚假申请": 1, "套现、套积分": 2} {
		r := client.NewReport(0, time.Now())
		if err := r.Set("code", name); err != nil || r.Item.Code != want {
			t.Errorf("%s: got %d, %v", name, r.Item.Code, err)
		}
	}
	r := client.NewReport(0, time.Now())
	if err := r.Set("code", "套"); err == nil || !strings.Contains(err.Error(), "risknet codes") {
		t.Error(err)
	}
}
