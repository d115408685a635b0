package decision

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

func TestTypedFindingAndTheColumnsOfAFile(t *testing.T) {
	for _, c := range []struct{ typed, table, want string }{
		{"confirmed_fraud", "订单号,交易结果\nA,成功\nB,失败\nC,误报\n", "A confirmed_fraud B confirmed_fraud C confirmed_good"},
		{"confirmed_fraud", "订单号,交易结果,是否欺诈\nA,成功,是\nB,成功,否\n", "A confirmed_fraud"},
		{"confirmed_fraud", "订单号,交易结果,label\nA,成功,1\nB,成功,0\n", "refused"},
		{"confirmed_fraud", "订单号,是否拒付\nA,否\nB,是\n", "B confirmed_fraud"},
		{"confirmed_fraud", "订单号,是否欺诈\nA,是\nB,否\nC,\nD,待定\nE,legit\n", "A confirmed_fraud rejected"},
		{"confirmed_fraud", "订单号,是否欺诈,是否拒付\nA,是,否\nB,否,是\n", "A confirmed_fraud"},
		{"confirmed_fraud", "订单号,是否欺诈,是否误报\nA,是,否\nB,是,是\n", "A confirmed_fraud"},
		{"confirmed_fraud", "订单号,交易结果\nA,已退款\nB,正常\nC,OK\nD,ChargebackReversed\n", "A confirmed_fraud B confirmed_fraud C confirmed_fraud D dispute_won"},
		{"confirmed_fraud", "订单号,核查结论\nA,正常\nB,欺诈\n", "rejected B confirmed_fraud"},
		{"confirmed_good", "order_id,is_fraud\nA,1\nB,0\nC,\n", "B confirmed_good"},
		{"charged_back", "订单号,是否欺诈,是否拒付\nA,否,否\nB,否,是\nC,是,否\n", "B charged_back C confirmed_fraud"},
		{"charged_back", "订单号,交易结果,是否欺诈,是否拒付\nA,成功,否,是\n", "A charged_back"},
		{"charged_back", "订单号,是否拒付\nA,×\nB,未发生\nC,#N/A\nD,待定\nE,无\nF,正常\nG,Y\n", "rejected rejected rejected rejected G charged_back"},
		{"charged_back", "订单号,拒付状态\nA,否\nB,已拒付\nC,抗辩成功\n", "B charged_back C dispute_won"},
		{"charged_back", "order_id,dispute_status\nA,lost\nB,won\nC,under_review\n", "A charged_back B dispute_won"},
		{"charged_back", `{"order_id":"A","status":"won"}` + "\n", "A dispute_won"},
		{"", "订单号,交易类型,交易结果\nA,消费,成功\nA,退款,失败\nB,退款,欺诈\n", "A approved B confirmed_fraud"},
		{"", "order_id,result\nA,ACCEPT\n", "A approved"},
		{"charged_back", "订单号,CB Flag\nA,否\nB,是\n", "B charged_back"},
		{"", "订单号,是否欺诈\nA,是\nB,否\n", "A confirmed_fraud B confirmed_good"},
		{"charged_back", "订单号,是否拒付\nA,是\nB,否\nC,\n", "A charged_back"},
		{"charged_back", "order_id,result,is_chargeback\nA,success,1\nB,success,0\nC,fraud,0\n", "A charged_back C confirmed_fraud"},
		{"charged_back", `{"order_id":"A","chargeback":true}` + "\n" + `{"order_id":"B","chargeback":false}` + "\n", "A charged_back"},
		{"approved", "订单号,交易结果\nA,失败\n", "A declined"},
		{"", "order_id,result,time(UTC+8)\nA,fraud,2026-01-02\nB,fraud,2026-01-02 00:00:01\nC,approved,2026-01-02\n",
			"A confirmed_fraud 2026-01-02T15:59:59Z B confirmed_fraud C approved"},
	} {
		if got := describeOutcomes(t, c.typed, c.table); got != c.want {
			t.Errorf("%s with %q: got %q, want %q", c.typed, c.table, got, c.want)
		}
	}
}

func describeOutcomes(t *testing.T, typed, table string) string {
	t.Helper()
	cmd := &cobra.Command{}
	o := OutcomeOptions{file: "-", table: cli.AddTableFlags(cmd, cli.TableFormatsHelp)}
	o.outcome.Result = typed
	cmd.SetContext(t.Context())
	cmd.SetIn(strings.NewReader(table))
	cmd.SetErr(io.Discard)
	rows, _, closeFile, err := openOutcomes(cmd, &o)
	if err != nil {
		t.Log(err)
		return "refused"
	}
	defer closeFile()
	var words []string
	for _, row := range rows.Peek() {
		outcome, err := o.readRow(rows.Columns, &row)
		if err != nil {
			t.Log(err)
			words = append(words, "rejected")
			continue
		}
		words = append(words, outcome.TransactionId, outcome.Result)
		if outcome.DayEndMs != 0 {
			words = append(words, time.UnixMilli(outcome.DayEndMs).UTC().Format(time.RFC3339))
		}
	}
	return strings.Join(words, " ")
}

func TestTotalIncludesRowsThatAreLeftOut(t *testing.T) {
	var got strings.Builder
	printOutcomes(&got, &outcomesJSON{Read: 1, Recorded: 1, LeftOut: 7})
	if want := "8 read: 1 recorded, 0 failed, 7 left out\n"; got.String() != want {
		t.Errorf("got %q, want %q", got.String(), want)
	}
}
