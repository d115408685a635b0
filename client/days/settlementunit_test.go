package days

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

func TestFooterUnitMustMatchGivenUnit(t *testing.T) {
	table := "订单号,交易时间,金额,币种\n" + strings.Repeat("S-1,2026-12-20 12:00:00,5.00,CNY\n", 100) + "单位：元,,,\n"
	for givenUnit, wantError := range map[client.AmountUnit]bool{client.AmountsYuan: false, client.AmountsFen: true} {
		rows, err := client.NewRowReader(strings.NewReader(table), SettlementRowOptions(client.RowOptions{Format: client.FormatCSV}))
		if err != nil {
			t.Fatal(err)
		}
		s := &SettlementReader{Amounts: givenUnit, Rail: "unionpay", Reject: func(int, error) {}}
		if err := s.ReadPayments(rows); (err != nil) != wantError {
			t.Errorf("%s: got %v", givenUnit, err)
		}
	}
}
