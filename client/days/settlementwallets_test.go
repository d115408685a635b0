package days

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// fakeWalletNode serves a list of institution codes with two wallets. The program already knows
// "K PLUS", but not "NEW PAY".
type fakeWalletNode struct{}

func (fakeWalletNode) InstitutionCodes(context.Context) (*risk.InstitutionCodes, error) {
	return &risk.InstitutionCodes{List: []risk.InstitutionCodeEntry{
		{Kinds: 1 << risk.KindAccount, Names: []risk.InstitutionName{{Name: "48060001"}, {Name: "K PLUS"}}},
		{Kinds: 1 << risk.KindAccount, Names: []risk.InstitutionName{{Name: "48060002"}, {Name: "NEW PAY"}}},
		{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: "ACME"}}}}}, nil
}

func describeFigures(list []figures.Figure) string {
	var texts []string
	for _, f := range list {
		texts = append(texts, fmt.Sprint(f.Scene, "/", f.Country, "/", f.Wallet, " ", f.Count))
	}
	return strings.Join(texts, ", ")
}

func TestWalletNamer(t *testing.T) {
	for _, c := range []struct {
		name, titles, rows, want, warning string
	}{
		{"spellings of one wallet", "钱包名称,钱包国家", "K PLUS,TH|kbank,TH|开泰银行,TH|48060001,TH", "inbound/TH/kplus 4", ""},
		{"a foreign wallet without a country", "钱包名称", "TrueMoney|微信支付|", "domestic// 2, inbound/TH/truemoney 1", ""},
		{"the scene is given", "wallet_name,scene", "K PLUS,domestic|K PLUS,inbound|支付宝,outbound", "inbound//kplus 1, outbound// 1, domestic// 1", ""},
		{"the name is before the number", "payer.wallet,payer_country", "kplus:0812345678,TH|K PLUS 0812345678,TH|kplus:081***5678,TH|0812345678,TH", "inbound/TH/ 1, inbound/TH/kplus 3", ""},
		{"name and number distinguish payers", "订单号,钱包名称,钱包编号", "T-1,K PLUS,0812345678|T-1,K PLUS,0812345679|T-1,K PLUS,0812345679", "inbound/TH/kplus 2", ""},
		{"a wallet from the directory", "钱包名称,钱包国家", "New Pay,LA|48060002,LA", "inbound/LA/NEW PAY 2", ""},
		{"values that are not wallets", "钱包名称,钱包国家", "张三,TH|13800138000,TH|acme,TH|其他,TH", "inbound/TH/other 4", "other wallets: 13*******00, acme, 张三; correct"},
	} {
		const payment = "\n2026-12-03 10:00:00,100,"
		rows, err := client.NewRowReader(strings.NewReader("time,amount,"+c.titles+payment+strings.ReplaceAll(c.rows, "|", payment)), SettlementRowOptions(client.RowOptions{Format: client.FormatCSV}))
		if err != nil {
			t.Fatal(err)
		}
		s := &SettlementReader{Currency: "CNY", Reject: func(line int, err error) { t.Errorf("%s: line %d: %v", c.name, line, err) }}
		if err := s.ReadPayments(rows); err != nil {
			t.Fatal(err)
		}
		namer, err := NewWalletNamer(t.Context(), fakeWalletNode{})
		if err != nil {
			t.Fatal(err)
		}
		list := namer.Rename(s.Book.Days()[0].Figures)
		for want := range strings.SplitSeq(c.want, ", ") {
			if got := describeFigures(list); !strings.Contains(got, want) || len(got) != len(c.want) {
				t.Errorf("%s: got %s, want %s", c.name, got, c.want)
			}
		}
		if warning := namer.WarningText().String(); !strings.Contains(warning, c.warning) || (warning == "") != (c.warning == "") {
			t.Errorf("%s: the warning is %q, want %q", c.name, warning, c.warning)
		}
	}
}

// The files hold the "earlier totals": the payments from before daily reporting began.
func TestReadTotals(t *testing.T) {
	const titles = "清算渠道,支付方式,累计笔数,累计金额(元)\n"
	for _, c := range []struct{ name, file, want string }{
		{"rows of one category, subtotals and an empty row", titles + "银联,主扫,\"1,200\",10.50\n银联,被扫,300,1\n银联,小计,1500,11.50\n网联,app,0,0\n合计,,1500,11.50", "unionpay qr_dynamic 1500 1150"},
		{"a very large amount", titles + "网联,app,1,900000000000000.01", "netsunion app 1 90000000000000001"},
		{"a count in 万", titles + "银联,app,1.2万,1", `line 2: count: "1.2万" is not a valid number of payments`},
		{"a count with decimals", titles + "银联,app,1.5,1", "line 2: count: "},
		{"no count", titles + "银联,app,,1", "line 2: count: "},
		{"an amount without payments", titles + "银联,app,0,1", "line 2: count: the count is 0"},
		{"no amount", titles + "银联,app,1,", "line 2: amount: required"},
		{"a negative amount", titles + "银联,app,1,-1", "line 2: amount: "},
		{"amounts in 万元", "清算渠道,累计笔数,累计金额(万元)\n银联,1,1", "万元"},
		{"counts in 万笔", "清算渠道,累计笔数(万笔),累计金额(元)\n银联,12,1", "万笔"},
		{"no column of counts", "清算渠道,累计金额(元)\n银联,1", "count"},
	} {
		got := ""
		s := &SettlementReader{Currency: "CNY", Reject: func(line int, err error) { got += fmt.Sprintf("line %d: %v", line, err) }}
		rows, err := client.NewRowReader(strings.NewReader(c.file), EarlierTotalsRowOptions(client.RowOptions{Format: client.FormatCSV}))
		var list []figures.Figure
		if err == nil {
			list, err = s.ReadTotals(rows)
		}
		if err != nil {
			got = err.Error()
		}
		for _, f := range list {
			got += fmt.Sprint(f.Rail, " ", f.Channel, " ", f.Count, " ", f.Amount)
		}
		if !strings.Contains(got, c.want) || len(list) > 0 && got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
