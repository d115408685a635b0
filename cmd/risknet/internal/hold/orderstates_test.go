package hold

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/jobs/ordertable"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

func TestTableOfOrdersWithStatesAndRefunds(t *testing.T) {
	const header = "订单号,金额(元),交易状态,退款金额(元)\nT-1,100,支付成功,0.00\n"
	for _, c := range []struct{ table, orders, message string }{
		{header + "T-2,100,已退款,\nT-3,100,已关闭,\nT-4,100,失败,-\nT-5,100,成功,100.00\n合计,500,,\n", "T-1", "4 orders left out as failed, closed or refunded: line 3, 4, 5, 6"},
		{header + "T-2,100,成功,30\n", "", `line 3, column "退款金额(元)": refunded_amount: the refund differs from the order amount`},
		{header + "T-2,100,已退款,-30\n", "", "clear the status and refund cells"},
		{header + "T-2,100,部分退款,\n", "", "does not say how much was refunded"},
		{header + "T-2,100,成功,some\n", "", "refunded_amount: "},
		{header + "T-1,100,已退款,100\n", "", "line 2 has the same order number"},
		{header + "T-2,100,待发货,\n", "T-1T-2", `treated as paid: 交易状态: "待发货" (1, 100.00 CNY)`},
		{"订单号,金额,订单状态\nT-1,100,已关闭\n", "", "all orders in"},
		{"order,amount,trade_state\nT-1,100,SUCCESS\nT-2,100,ACCEPT\n", "T-1", "1 order left out"},
		{"order,amount,trade_state\nT-1,100,SUCCESS\nT-2,100,REFUND\n", "", "does not say how much was refunded"},
		{header + "T-2,100,转入退款,\n", "", "does not say how much was refunded"},
		{header + "T-2,100,REFUND,100\n", "T-1", "1 order left out"},
		{header + "T-2,100,退款失败,100\nT-3,100,REFUND_CLOSED,\n", "T-1T-2T-3", ""},
		{"订单号,金额(元),退款金额(元),退款状态\nT-1,100,100,FAIL\nT-2,100,100,SUCCESS\n", "T-1", "1 order left out"},
	} {
		compare := func(command, orders, notes string, err error) {
			if err != nil {
				orders = ""
			}
			if orders != c.orders || !strings.Contains(fmt.Sprint(notes, err), c.message) {
				t.Errorf("%s, %q: got %q, %q, %v", command, c.table, orders, notes, err)
			}
		}
		defaults, heldOrders, addedOrders := testHoldDefaults, "", ""
		lines, notes, err := readHoldFileWithColumns(t, c.table, &defaults)
		for _, l := range lines {
			heldOrders += l.request.GetOrder()
		}
		compare("hold ask", heldOrders, notes, err)

		escrowOptions := &EscrowAddOptions{path: filepath.Join(t.TempDir(), "orders.csv"), EscrowTable: ordertable.EscrowTable{PaidBy: "other", Currency: "CNY"}, table: &cli.TableFlags{}}
		if err := os.WriteFile(escrowOptions.path, []byte(c.table), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd, out := &cobra.Command{}, &bytes.Buffer{}
		cmd.SetErr(out)
		cmd.SetContext(t.Context())
		orders, err := escrowOptions.readTable(cmd)
		for _, o := range orders {
			addedOrders += o.Order
		}
		compare("escrow add", addedOrders, out.String(), err)
	}
}
