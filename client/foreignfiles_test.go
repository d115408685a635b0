package client_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

var beijing = time.FixedZone("", 8*3600)

// closeFile returns the days of a file of payments with its errors and warnings.
func closeFile(file string, mappings ...string) string {
	var lines []string
	s := &days.SettlementReader{Currency: "CNY"}
	s.Reject = func(line int, err error) { lines = append(lines, fmt.Sprintf("line %d: %v", line, err)) }
	options := client.RowOptions{Format: client.FormatCSV, Guess: true, Columns: columns(mappings...)}
	rows, err := client.NewRowReader(strings.NewReader(file), days.SettlementRowOptions(options))
	if err == nil {
		err = s.ReadPayments(rows)
	}
	if err != nil {
		return err.Error()
	}
	for _, day := range s.Book.Days() {
		for _, f := range day.Figures {
			sum := figures.Sum{Currency: f.Currency, Amount: f.Amount}
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %d %s %s", day.Date, f.Count, sum.Text(), f.Wallet)))
		}
	}
	lines = append(lines, rows.Warnings()...)
	for _, warning := range s.WarningTexts() {
		lines = append(lines, warning.String())
	}
	return strings.Join(lines, "\n")
}

// matches reports whether got is want. In want, … stands for any text.
func matches(got, want string) bool {
	first, rest, hasGap := strings.Cut(want, "…")
	got, hasPrefix := strings.CutPrefix(got, first)
	if !hasGap || !hasPrefix {
		return hasPrefix && got == ""
	}
	for i := range len(got) + 1 {
		if matches(got[i:], rest) {
			return true
		}
	}
	return false
}

func TestBillsOfOtherSystems(t *testing.T) {
	const (
		at        = "2026-11-05 10:00:00,"
		oneOfTen  = "2026-11-05 1 10.00 CNY"
		yuan      = "time,金额(元),"
		jsonStart = `{"time":"2026-11-05 10:00:00","amount_decimal":"10.00"`
	)
	for _, c := range []struct{ name, file, mapping, want string }{
		{"a currency under an unknown title", yuan + "货币\n" + at + "10,USD", "", "currency: …'货币=currency'…'货币=-'"},
		{"currencies under any title", yuan + "x\n" + at + "10,CNY\n" + at + "10,PHP", "", "currency: …'x=currency'…"},
		{"another currency far down", yuan + "Gross Currency\n" + strings.Repeat(at+"1,CNY\n", 60) + at + "1,EUR", "",
			"line 62: currency: …"},
		{"an unused column of yuan", yuan + "货币\n" + at + "10,CNY", "", oneOfTen},
		{"a card scheme that is also a currency", yuan + "x\n" + at + "10,CUP", "", oneOfTen},
		{"a mapped currency", yuan + "货币\n" + at + "10,USD", "货币=currency", "2026-11-05 1 10.00 USD"},
		{"a currency that is left out", yuan + "Fee Currency\n" + at + "10,USD", "Fee Currency=-", oneOfTen},
		{"a currency under an unknown key", jsonStart + `,"ccy_cd":"USD"}`, "", "line 1: currency: …"},
		{"rows of refunds", yuan + "交易状态\n" + at + "10,已退款\n" + at + "0,REFUND\n" + at + "10,退款", "", oneOfTen},
		{"stray quotes", yuan + "a,b\n" + at + "10,点击\"领取\",\"A\"\t", "", oneOfTen},
		{"two stray quotes that join rows", yuan + "a\n" + at + "5,\"tea\n" + at + "10,12\"", "",
			"line 2: a quote is not closed…\n" + oneOfTen},
		{"a title with another meaning", yuan + "支付方式\n" + at + "10,零钱", "", "line 2: channel: …--column '支付方式=-'"},
		{"a column that is left out", yuan + "支付方式\n" + at + "10,零钱", "支付方式=-", oneOfTen},
		{"a missing column that is left out", yuan + "a\n" + at + "10,", "b=-", `column: "b" is not in the header…`},
		{"a code before yuan", yuan + "a\n" + at + "CNY 10.00,", "", oneOfTen},
		{"a code that contradicts", yuan + "currency\n" + at + "CNY 10.00,USD", "", "line 2: currency: …"},
		{"surplus zeros in yuan", yuan + "a\n" + at + "10.0000,", "", oneOfTen},
		{"surplus zeros in yen", "time,amount_decimal,currency\n" + at + "1200.00,JPY", "", "2026-11-05 1 1,200 JPY"},
		{"afternoons", "date,time,amount\n2026-11-05,下午2:10:00,400\n2026-11-05,2:10 PM,300\n,2026/11/5下午2:10,300", "",
			"2026-11-05 3 10.00 CNY"},
		{"one more key", jsonStart + `,"shop_name":"a","tags":[1]}`, "", oneOfTen},
		{"one more key far down", strings.Repeat(jsonStart+"}\n", 60) + jsonStart + `,"trace":1}`, "",
			"2026-11-05 61 610.00 CNY\nkeys that were ignored: trace;…"},
		{"a key close to a field", jsonStart + `,"curency":"CNY"}`, "", `line 1: "curency": …`},
		{"foreign wallets", yuan + "钱包名称\n" + at + "1,WeChat港币钱包\n" + at + "2,LiquidPay\n" + at + "3,Boost\n" +
			at + "4,Tap & Go\n" + at + "5,PayMe by HSBC", "",
			"…5.00 CNY payme\n…4.00 CNY tapgo\n…1.00 CNY wechatpayhk\n…3.00 CNY boost\n…2.00 CNY liquidpay"},
		{"unknown wallets", yuan + "钱包名称\n" + at + "1,13800138001\n" + at + "2,NewPay\n" + at + "3,NewPay\n" + at + "4,支付宝",
			"", `…count as domestic…钱包名称: "NewPay" (2, 5.00 CNY), "13*******01" (1, 1.00 CNY)`},
		{"unknown types", yuan + "交易类型\n" + at + "4,消费\n" + at + "6,提现", "", `…交易类型: "提现" (1, 6.00 CNY)`},
	} {
		var mappings []string
		if c.mapping != "" {
			mappings = []string{c.mapping}
		}
		if got := closeFile(c.file, mappings...); !matches(got, c.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
}

func TestDateAndTimeInTwoColumnsKeepTheTimeOfDay(t *testing.T) {
	const file = "Date,Time,TimeZone,amount\n2026-11-05,06:30:00,PST,1\n2026-11-05 00:00:00,8:15 PM,PST,1\n" +
		"2026-11-05,930,PST,1"
	options := days.SettlementRowOptions(client.RowOptions{Format: client.FormatCSV})
	got, err := readColumn(file, options, 1)
	if want := "2026-11-05T06:30:00-08:00 2026-11-05T20:15:00-08:00 time: …"; err != nil || !matches(got, want) {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}

func TestPaymentsOnAnotherDayInAnotherZoneAreCounted(t *testing.T) {
	const file = "time,amount\n2026-11-05T15:59:59Z,1\n2026-11-05T16:00:00Z,1\n2026-11-05 23:00:00,1"
	options := days.SettlementRowOptions(client.RowOptions{Format: client.FormatCSV, Zone: time.UTC})
	rows, err := client.NewRowReader(strings.NewReader(file), options)
	if err != nil {
		t.Fatal(err)
	}
	s := &days.SettlementReader{Currency: "CNY"}
	if err := s.ReadPayments(rows); err != nil {
		t.Fatal(err)
	}
	if total, moved := s.CountZonedPayments(beijing); total != 2 || moved != 1 || len(s.Book.Days()) != 1 {
		t.Errorf("got %d of %d on another day, and %d days; want 1 of 2, and 1 day", moved, total, len(s.Book.Days()))
	}
}

// readColumn returns the cell with this index, or the fault, of each row.
func readColumn(file string, options client.RowOptions, index int) (string, error) {
	rows, err := client.NewRowReader(strings.NewReader(file), options)
	var cells []string
	for err == nil {
		var row client.Row
		if row, err = rows.Next(); err == nil && row.Fault == "" {
			cells = append(cells, row.Cells[index])
		} else if err == nil {
			cells = append(cells, row.Fault)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.Join(cells, " "), err
}

func TestListsOfOtherSystems(t *testing.T) {
	for _, c := range []struct {
		name, file string
		kind       risk.Kind
		mapping    []string
		want       string
	}{
		{"AdBlock rules", "||a.example.\n||b.link^", risk.KindDomain, nil, "file: …AdBlock…"},
		{"one AdBlock rule", "a.example\n||b.example.", risk.KindDomain, nil, "a.example the line is an AdBlock…"},
		{"a hosts file", "# x\n127.0.0.1\tlocalhost\n0.0.0.0 a.example", risk.KindDomain, nil, "file: …hosts file…"},
		{"dnsmasq", "address=/a.example/0.0.0.0", risk.KindDomain, nil, "file: …dnsmasq…"},
		{"a JSON document", "{\n \"objects\": []\n}", risk.KindDomain, nil, "file: …one JSON document…"},
		{"a JSON document in one line", `{"Event":{"Attribute":[{"value":"a"}]}}`, 0, nil, "file: …one JSON document…"},
		{"values that end like titles", "type,domain\ndomain,a.link\ndomain,b.host", 0, nil, "a.link b.host"},
		{"a first value that ends like a title", "a.link\nb.example", risk.KindDomain, nil, "a.link b.example"},
		{"titles with dots", "source.ip,source.port\n192.0.2.1,80", risk.KindIP, nil, "192.0.2.1"},
		{"a second table", "type,domain\ndomain,a.link\nphone,note", 0, nil, "a.link a second table…"},
		{"names by their title", "企业名称,备注\n示例1号店,x\n91110000MA0000000,x", 0, []string{"企业名称=company"},
			"name/示例1号店 91110000MA0000000"},
		{"names by their mapping", "被执行人,备注\n张三,x\nE12345,x", 0, []string{"被执行人=person_name"}, "name/张三 E12345"},
		{"no names in another column", "号码,备注\n待补充,x", 0, []string{"号码=person"}, "待补充"},
		{"agents by their Chinese title", "外包服务机构\nname/a1", 0, nil, "name/a1"},
	} {
		options := client.RowOptions{Format: client.FormatValues, Guess: true, Fields: client.ReportFields(),
			Identity: "value", Kind: c.kind, Columns: columns(c.mapping...)}
		got, err := readColumn(c.file, options, 0)
		if err != nil {
			got = err.Error()
		}
		if !matches(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
