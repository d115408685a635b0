package client_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

// rowsAsText formats each row as field=cell pairs. It returns "file error: …" for a file error and
// "line: …" for a row error.
func rowsAsText(rows *client.RowReader, err error) string {
	if err != nil {
		return "file error: " + err.Error()
	}
	var values []string
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return strings.Join(values, "; ")
		}
		if err != nil || row.Fault != "" {
			return "line: " + row.Fault
		}
		var cells []string
		for i, c := range rows.Columns {
			if row.Cells[i] != "" {
				cells = append(cells, c.Field+"="+row.Cells[i])
			}
		}
		values = append(values, strings.Join(cells, " "))
	}
}

func csvOptions(t *testing.T, values ...string) (o client.RowOptions) {
	t.Helper()
	o.Format = client.FormatCSV
	for _, text := range values {
		column, err := client.ParseColumn(text)
		if err != nil {
			t.Fatal(err)
		}
		o.Columns = append(o.Columns, column)
	}
	return o
}

func readList(text string, o client.RowOptions) string {
	template := client.NewReport(0, time.Now())
	return rowsAsText(template.OpenRows(strings.NewReader(text), time.Time{}, o))
}

func readPayments(text string, o client.RowOptions) string {
	return rowsAsText(client.NewRowReader(strings.NewReader(text), client.PaymentRowOptions(o)))
}

func TestImportPicksSuspectColumns(t *testing.T) {
	for name, c := range map[string]struct{ table, want string }{
		"a two-row header": {"受害人,嫌疑人\n手机号,手机号\n13700109005,13700109006\n", "phone=13700109006"},
		"a suspect, a victim, an officer and a contact": {"案件编号,嫌疑人手机号,受害人手机号,承办民警,联系电话\nA1,13700137001,13700137002,李警官,13700137003\n", "reference=A1 phone=13700137001"},
		"English titles":                                     {"victim_phone,suspect_phone,officer_phone\n13700109005,13700109006,13700109007\n", "phone=13700109006"},
		"the counterparty's account":                         {"姓名,身份证号,手机号,被骗金额,对方账号\n张三,11010519491231002X,13700136051,5000,6228480402564890018\n", "account=6228480402564890018"},
		"a column with the role":                             {"手机号,角色\n13700109007,受害人\n", "phone=13700109007 role=受害人"},
		"only victims":                                       {"受害人手机号,备注\n13700109005,a\n", "phone=13700109005 note=a role=victim"},
		"merchants and victims":                              {"商户号,受害人手机号\n0102/7101,13700109005\n", "merchant=0102/7101"},
		"the name of a victim and a phone without a role":    {"受害人姓名,手机号\n张三,13700109005\n", "file error"},
		"the name of a suspect and the phone of a contact":   {"嫌疑人姓名,联系电话\n张三,13700109005\n", "file error"},
		"a payer and a payee":                                {"付款手机号,收款账号\n13700109005,6228480402564890018\n", "file error"},
		"a phone without a role and the phone of an officer": {"手机号,民警电话\n13700109005,13700109006\n", "phone=13700109005"},
		"the name of a suspect and numbers without a role":   {"嫌疑人姓名,身份证号,手机号\n张三,11010519491231002X,13700136051\n", "person=11010519491231002X phone=13700136051"},
		"amounts and counts":                                 {"手机号,涉案金额,受害人数\n13700109005,500,2\n", "phone=13700109005"},
		"merchants and contacts":                             {"商户号,联系人手机号\n0102/7101,13700109005\n", "merchant=0102/7101 phone=13700109005"},
	} {
		if got := readList(c.table, csvOptions(t)); got != c.want && (c.want != "file error" || !strings.HasPrefix(got, "file error: line 1: header: ")) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	for _, c := range [][]string{
		{"受害人手机号,嫌疑人手机号\n13700109005,13700109006\n", "phone=13700109005 role=victim", "受害人手机号=phone"},
		{"受害人姓名,手机号\n张三,13700109005\n", "phone=13700109005", "手机号=phone"},
		{"受害人手机号,嫌疑人账号\n13700109005,6228480402564890018\n", `file error: column: "受害人手机号" identifies victims, but "嫌疑人账号" does not; import the two columns separately`, "受害人手机号=phone", "嫌疑人账号=account"},
	} {
		if got := readList(c[0], csvOptions(t, c[2:]...)); got != c[1] {
			t.Errorf("%s with %q: got %s, want %s", c[0], c[2:], got, c[1])
		}
	}
	jsonOptions := client.RowOptions{Format: client.FormatNDJSON}
	if got := readList(`{"victim_phone":"13700109005","suspect_phone":"13700109006"}`, jsonOptions); got != "phone=13700109006" {
		t.Error("JSON:", got)
	}
	if got := readList(`{"受害人手机号":"13700109005"}`, jsonOptions); got != "phone=13700109005 role=victim" && got != "role=victim phone=13700109005" {
		t.Error("JSON with only victims:", got)
	}
}

func TestPayerAndPayeeColumnsAreRecognised(t *testing.T) {
	for table, want := range map[string]string{
		"转出账号,转入账号\n1,2\n":                    "payer.account=1 payee.account=2",
		"汇款人账号,收款人账号\n1,2\n":                  "payer.account=1 payee.account=2",
		"from_account,to_account\n1,2\n":      "payer.account=1 payee.account=2",
		"sender_iban,beneficiary_iban\n1,2\n": "payer.account=1 payee.account=2",
		"受害人账号,嫌疑人账号,承办民警电话\n1,2,3\n":         "payer.account=1 payee.account=2",
	} {
		if got := readPayments(table, csvOptions(t)); got != want {
			t.Errorf("%s: got %s, want %s", table, got, want)
		}
	}
}

func TestMappedColumnKeepsRole(t *testing.T) {
	const table = "收款商户,付款卡,收款人\n1,2,3\n"
	if got, want := readPayments(table, csvOptions(t, "收款商户=merchant", "付款卡=card", "收款人=account")), "payee.merchant=1 payer.card=2 payee.account=3"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := readPayments(table, csvOptions(t, "收款商户=other.merchant")), "other.merchant=1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTableWithUnclearPartyIsRefused(t *testing.T) {
	for table, mapping := range map[string]string{
		"订单号,会员手机号,商户号\n1,13700109005,0102/7101\n":                     "会员手机号=payer.phone",
		"付款账号,清算账号\n1,2\n":                                             "清算账号=payee.account",
		"订单号,商户号,付款手机号,订单金额(元),实付金额(元)\n1,0102/7101,13700109005,5,4\n": "订单金额(元)=amount",
	} {
		got := readPayments(table, csvOptions(t))
		if !strings.HasPrefix(got, "file error: ") || !strings.Contains(got, "--column '"+mapping+"'") {
			t.Errorf("%s: got %s", table, got)
		}
		if got := readPayments(table, csvOptions(t, mapping)); strings.HasPrefix(got, "file error: ") || !strings.Contains(got, mapping[strings.IndexByte(mapping, '=')+1:]+"=") {
			t.Errorf("%s with the suggested mapping: got %s", table, got)
		}
	}
	for _, table := range []string{"商户号,付款手机号,店员手机号,金额,优惠金额\n1,2,3,4,5\n", "商户号,终端号,金额\n1,2,3\n"} {
		if got := readPayments(table, csvOptions(t)); strings.HasPrefix(got, "file error: ") {
			t.Errorf("%s: got %s", table, got)
		}
	}
}
