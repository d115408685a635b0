package client

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client/listfile"
)

func TestRefundsAndPlaceholdersInAFileOfChecks(t *testing.T) {
	const header = "payee.merchant,payer.account,amount,交易类型,type,is_refund\n"
	for _, c := range []struct {
		row      string
		isRefund bool
		subjects int
	}{
		{"0102/1,102/77,500,消费,JSAPI,", false, 2},
		{"0102/1,102/77,-500,退款,JSAPI,", true, 2},
		{"0102/1,102/77,500,,Partial Refund,", true, 2},
		{"0102/1,102/77,500,退货运费险,,false", false, 2},
		{"0102/1,102/未知,500,,,", false, 1},
		{"0102/1,d41d8cd98f00b204e9800998ecf8427e,500,,,", false, 1},
		{"0102/1,6222****1234,500,,,", false, 2},
	} {
		rows, err := NewRowReader(strings.NewReader(header+c.row), PaymentRowOptions(RowOptions{Format: FormatCSV}))
		if err != nil {
			t.Fatal(err)
		}
		run := &checkRun{Checker: &Checker{}, columns: rows.Columns, sameFieldPairs: columnsSharingField(rows.Columns)}
		q, err := run.makeQuestion(&rows.Peek()[0], &rowResult{})
		if err != nil || q.Payment.GetRefund() != c.isRefund || q.Payment.GetAmount() != 500 || len(q.subjects) != c.subjects {
			t.Errorf("%s: got %v with %d subjects, %v", c.row, q.Payment, len(q.subjects), err)
		}
	}
}

func TestPlaceholdersInAnyPayerColumn(t *testing.T) {
	for text, want := range map[string]bool{
		"payer.email=none@none.com": true, "payer.email=test@test.com": true, "payer.email=NULL@null.com": true,
		"payer.wallet=alipay:null": true, "payer.account=102/6222****1234": true, "payer.person=name/unknown": true,
		"payer.email=li@test.com": false, "payer.email=l***@evil.example": false, "payer.wallet=near:1111111111": false,
		"payer.card=6222****1234": false, "payer.device=null": false, "payee.email=none@none.com": false,
	} {
		field, value, _ := strings.Cut(text, "=")
		if got := listfile.IsPayerPlaceholder(field, value); got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}

func TestPreviewMasksRoundedNumbers(t *testing.T) {
	for _, c := range []struct{ field, cell, want string }{
		{"payee.card", "6222023814480920", "62************20"},
		{"card", "6222 0238 1448 0921", "62************21"},
		{"account", "102/6222023814480920", "102/62************20"},
		{"merchant", "0102/8981101581200010", "0102/8981101581200010"},
	} {
		if got := maskCell(c.field, c.cell); got != c.field+" "+c.want {
			t.Errorf("%s: got %s, want %s", c.cell, got, c.want)
		}
	}
}
