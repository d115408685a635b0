package client

import (
	"strings"
	"testing"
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
		q, err := run.makeQuestion(&rows.Peek()[0])
		if err != nil || q.Payment.GetRefund() != c.isRefund || q.Payment.GetAmount() != 500 || len(q.subjects) != c.subjects {
			t.Errorf("%s: got %v with %d subjects, %v", c.row, q.Payment, len(q.subjects), err)
		}
	}
}
