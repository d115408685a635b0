package client_test

import (
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// readTable returns each row as space-separated FIELD=CELL pairs. Any invalid row fails the test.
func readTable(t *testing.T, text string, o client.RowOptions) (rows []string, reader *client.RowReader) {
	t.Helper()
	reader, err := client.NewRowReader(strings.NewReader(text), o)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	for {
		row, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return rows, reader
		}
		if err != nil || row.Fault != "" {
			t.Fatalf("%s: line %d: %v %s", text, row.Line, err, row.Fault)
		}
		var cells []string
		for i, c := range reader.Columns {
			if row.Cells[i] != "" {
				cells = append(cells, c.Field+"="+row.Cells[i])
			}
		}
		rows = append(rows, strings.Join(cells, " "))
	}
}

func listRowOptions(format client.Format, mappings ...string) client.RowOptions {
	// Identity is the field that holds the identifiers: a kind, or the generic "value".
	return client.RowOptions{Format: format, Fields: client.ReportFields(), Identity: "value", Columns: columns(mappings...)}
}

func paymentRowOptions(format client.Format, mappings ...string) client.RowOptions {
	return client.PaymentRowOptions(client.RowOptions{Format: format, Columns: columns(mappings...)})
}

// Mapping one column explicitly must not disable detection of the others.
func TestExplicitMappingKeepsColumnDetection(t *testing.T) {
	for _, c := range []struct {
		text    string
		options client.RowOptions
		want    string
	}{
		{"订单号,商户号,付款手机号,币种,渠道\nK-1,0102/1,13800138101,CNY,app\n", paymentRowOptions(client.FormatCSV, "渠道=channel"),
			"channel=app transaction_id=K-1 payee.merchant=0102/1 payer.phone=13800138101 currency=CNY"},
		{`{"渠道":"app","付款手机号":"13800138101","payee.merchant":"0102/1"}`, paymentRowOptions(client.FormatNDJSON, "渠道=channel"),
			"channel=app payee.merchant=0102/1 payer.phone=13800138101"},
		{`{"付款手机号":"13800138101","payee.merchant":"0102/1"}`, paymentRowOptions(client.FormatNDJSON), "payee.merchant=0102/1 payer.phone=13800138101"},
		{"why,商户号\nx,0102/1\n", listRowOptions(client.FormatCSV, "why=note"), "note=x merchant=0102/1"},
	} {
		if rows, _ := readTable(t, c.text, c.options); len(rows) != 1 || rows[0] != c.want {
			t.Errorf("%s: got %q, want %q", c.text, rows, c.want)
		}
	}
	_, reader := readTable(t, "订单号,流水号,渠道,卡号\nK-1,L-1,app,\n", paymentRowOptions(client.FormatCSV, "渠道=channel"))
	if !slices.Equal(reader.Unused, []string{"订单号", "流水号"}) {
		t.Errorf("got unused columns %q, want both ID columns", reader.Unused)
	}
}

// A key that first appears late in the file must be reported, not ignored.
func TestLateJSONKeyIsReported(t *testing.T) {
	text := strings.Repeat(`{"渠道":"app","ip":"192.0.2.1"}`+"\n", 100) + `{"渠道":"app","付款手机号":"13800138101"}`
	reader, err := client.NewRowReader(strings.NewReader(text), paymentRowOptions(client.FormatNDJSON, "渠道=channel"))
	var last client.Row
	for err == nil {
		var row client.Row
		if row, err = reader.Next(); err == nil {
			last = row
		}
	}
	if !errors.Is(err, io.EOF) || !strings.Contains(last.Fault, "--column '付款手机号=payer.phone'") {
		t.Errorf("got %v, %+v", err, last)
	}
}

// A merchant number is unique only within its acquirer, and an account number only within its bank.
// Many tables keep these institution codes in a separate column.
func TestInstitutionCodeIsAddedToNumber(t *testing.T) {
	for _, c := range []struct {
		text    string
		options client.RowOptions
		want    string
	}{
		{"收单机构代码,商户号\n48021000,898440358120181\n", listRowOptions(client.FormatCSV), "merchant=48021000/898440358120181"},
		{"商户号,收单机构代码\n`898440358120181,`48021000\n", listRowOptions(client.FormatCSV), "merchant=48021000/898440358120181"},
		{"收单机构代码,商户号\n48021000,0102/1\n", listRowOptions(client.FormatCSV), "merchant=0102/1"},
		{"机构,商户\n48021000,1\n", listRowOptions(client.FormatCSV, "机构=acquirer"), "merchant=48021000/1"},
		{"开户行,账号\nICBKCNBJ,6222029000000221\n", listRowOptions(client.FormatCSV), "account=ICBKCNBJ/6222029000000221"},
		{"bank,account\nICBKCNBJ,DE89370400440532013000\n", listRowOptions(client.FormatCSV), "account=DE89370400440532013000"},
		{"收款方开户行,收款方账号,付款方开户行,付款方账号\nICBKCNBJ,1,ABOCCNBJ,2\n", paymentRowOptions(client.FormatCSV), "payee.account=ICBKCNBJ/1 payer.account=ABOCCNBJ/2"},
		{"收单机构,终端号,商户号\n48021000,7,8\n", paymentRowOptions(client.FormatCSV), "payee.terminal=48021000/7 payee.merchant=48021000/8"},
		{`{"merchant":"898440358120181","acquirer":48021000}`, listRowOptions(client.FormatNDJSON), "merchant=48021000/898440358120181"},
	} {
		if rows, _ := readTable(t, c.text, c.options); len(rows) != 1 || rows[0] != c.want {
			t.Errorf("%s: got %q, want %q", c.text, rows, c.want)
		}
	}
}

func TestRowsWithEndedStateAreSkipped(t *testing.T) {
	const merchants = "merchant=0102/1 merchant=0102/3"
	for title, states := range map[string][3]string{
		"状态": {"生效中", "已解除", "待复核"}, "status": {"active", "Lifted", "pending review"}, "to_ids": {"1", "0", "1"}, "是否有效": {"是", "否", "是"}, "名单类型": {"黑名单", "白名单", "灰名单"},
		"active": {"true", "FALSE", ""}, "是否解除": {"否", "是", ""}, "whitelisted": {"0", "1", "no"},
		"deleted": {"0", "2020-11-30", ""}, "是否已删除": {"否", "2020年11月30日", ""},
	} {
		for _, o := range []client.RowOptions{listRowOptions(client.FormatCSV), listRowOptions(client.FormatCSV, "商户=merchant"), listRowOptions(client.FormatNDJSON)} {
			text := "商户," + title + "\n"
			if o.Format == client.FormatNDJSON {
				text = ""
			}
			for i, state := range states {
				if number := string(rune('1' + i)); o.Format == client.FormatNDJSON {
					text += `{"商户":"0102/` + number + `","` + title + `":"` + state + "\"}\n"
				} else {
					text += "0102/" + number + "," + state + "\n"
				}
			}
			rows, reader := readTable(t, text, o)
			if got := strings.Join(rows, " "); got != merchants {
				t.Errorf("%s: got %q", text, got)
			}
			if skipped := slices.Collect(maps.Values(reader.SkippedByReason())); !slices.Equal(skipped, []int{1}) {
				t.Errorf("%s: left out %v", text, reader.SkippedByReason())
			}
			if isReported := len(reader.UnknownStatusValues) > 0; isReported != strings.Contains(states[2], "复核") && isReported != strings.Contains(states[2], "review") {
				t.Errorf("%s: unknown states %q", text, reader.UnknownStatusValues)
			}
		}
	}
	if rows, _ := readTable(t, "商户号,名单状态,解除日期\n0102/1,失效,2026-01-01\n", listRowOptions(client.FormatCSV)); len(rows) != 1 {
		t.Error("a row with an end date was skipped; it is needed to end an existing listing")
	}
	if rows, _ := readTable(t, "商户号,处理情况\n0102/1,已解除\n", listRowOptions(client.FormatCSV, "处理情况=state")); len(rows) != 0 {
		t.Error("a column mapped to state was ignored")
	}
	for _, missingDate := range []string{"0000-00-00", "NULL"} { // databases write these for a missing date
		if rows, _ := readTable(t, "商户号,名单状态,解除日期\n0102/1,已解除,"+missingDate+"\n0102/2,生效中,"+missingDate+"\n", listRowOptions(client.FormatCSV)); len(rows) != 1 {
			t.Errorf("解除日期 %s: %d rows are read, want only 0102/2", missingDate, len(rows))
		}
	}
	if rows, _ := readTable(t, "商户号,状态\n0102/1,已解除\n", paymentRowOptions(client.FormatCSV)); len(rows) != 1 {
		t.Error("a payment is left out because of its status")
	}
}

func TestColumnKindMatchesRequestedKind(t *testing.T) {
	withKind := func(o client.RowOptions, kind string) client.RowOptions {
		o.Identity = kind
		return o
	}
	if rows, _ := readTable(t, "统一社会信用代码\n91990000MA0Q2X187T\n", withKind(listRowOptions(client.FormatCSV), "agent")); rows[0] != "agent=91990000MA0Q2X187T" {
		t.Errorf("an agent is read as %q", rows)
	}
	if rows, _ := readTable(t, "收款方企业\n91990000MA0Q2X187T\n", withKind(paymentRowOptions(client.FormatCSV), "agent")); rows[0] != "payee.agent=91990000MA0Q2X187T" {
		t.Errorf("got %q, want payee.agent", rows)
	}
	if rows, _ := readTable(t, `{"company":"91990000MA0Q2X187T"}`, withKind(listRowOptions(client.FormatNDJSON), "agent")); rows[0] != "agent=91990000MA0Q2X187T" {
		t.Errorf("an agent in JSON is read as %q", rows)
	}
	if _, err := client.NewRowReader(strings.NewReader(`{"phone":"13800138000"}`), withKind(listRowOptions(client.FormatNDJSON), "merchant")); err == nil {
		t.Error("got no error for a JSON file of phones when merchants were requested")
	}
	for _, o := range []client.RowOptions{withKind(listRowOptions(client.FormatCSV), "phone"), withKind(listRowOptions(client.FormatCSV, "商户号=merchant"), "phone"), withKind(paymentRowOptions(client.FormatCSV), "phone")} {
		_, err := client.NewRowReader(strings.NewReader("商户号,备注\n0102/1,x\n"), o)
		if err == nil || !strings.Contains(err.Error(), `the file has no phone column, only "商户号" (merchant)`) {
			t.Errorf("got %v, want an error about the missing phone column", err)
		}
	}
}
