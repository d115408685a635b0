package client_test

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

func TestYesNoColumnExcludesRows(t *testing.T) {
	for title, cells := range map[string][2]string{
		"是否黑名单": {"是", "否"}, "是否涉案": {"是", "否"}, "是否上报": {"Y", "N"}, "is_fraud": {"1", "0"}, "blacklisted": {"true", "false"}, "是否欺诈商户": {"是", "否"},
		"action": {"add", "remove"}, "操作类型": {"新增", "删除"}, "核查结果": {"属实", "不属实"}, "涉案标志": {"1", "0"}, "是否误报": {"否", "是"}, "是否已解除": {"否", "是"},
	} {
		table := "商户编号," + title + "\n0102/1," + cells[0] + "\n0102/2," + cells[1] + "\n"
		if got := readList(table, csvOptions(t)); got != "merchant=0102/1" {
			t.Errorf("%s: got %s", title, got)
		}
	}
	if got := readList("商户编号,是否境外\n0102/1,否\n", csvOptions(t)); got != "merchant=0102/1" {
		t.Error("an unrelated yes/no column excluded the row:", got)
	}
}

func TestYesAndNoAreReadAsResults(t *testing.T) {
	for table, want := range map[string]string{
		"订单号,是否欺诈\nO-8,是\nO-9,否\n":     "transaction_id=O-8 result=confirmed_fraud; transaction_id=O-9 result=confirmed_good",
		"订单号,is_fraud\nO-8,1\nO-9,0\n": "transaction_id=O-8 result=confirmed_fraud; transaction_id=O-9 result=confirmed_good",
		"订单号,是否支付成功\nO-8,是\nO-9,否\n":   "transaction_id=O-8 result=approved; transaction_id=O-9 result=declined",
		"订单号,核查结论\nO-8,非欺诈\n":          "transaction_id=O-8 result=非欺诈",
	} {
		o := csvOptions(t)
		if got := rowsAsText(client.NewRowReader(strings.NewReader(table), client.OutcomeRows(o))); got != want {
			t.Errorf("%s: got %s, want %s", table, got, want)
		}
	}
}
