package listfile

import (
	"strings"
	"testing"
	"time"
)

func openBlacklist(t *testing.T, text string, o RowOptions) (r *RowReader, rows []Row) {
	t.Helper()
	o.Format, o.Guess, o.Fields = FormatCSV, true, strings.Fields("merchant note advice delisted expires")
	r, err := NewRowReader(strings.NewReader(text), o)
	if err != nil {
		t.Fatal(err)
	}
	for row, err := r.Next(); err == nil; row, err = r.Next() {
		rows = append(rows, row)
	}
	return r, rows
}

func TestATitleDecidesWhetherAColumnCouldHoldAVerdict(t *testing.T) {
	for couldHold, titles := range map[bool]string{
		true:  "审核结果 申请状态 备注 remark 解除原因 处置 是否同意 是否本人 verdict X1 驳回日期 rejected_on",
		false: "商户名称 序号 审核人 审核日期 决定书编号 所属分公司 涉案金额 merchant_name approved_by decision_date letter_no",
	} {
		for title := range strings.FieldsSeq(titles) {
			for _, text := range []string{
				"merchant,delisted," + title + "\n0102/A,2026-01-05,7\n",
				`{"merchant":"0102/A","delisted":"2026-01-05","` + title + `":"7"}` + "\n",
			} {
				for _, isLift := range []bool{false, true} {
					r, rows := openBlacklist(t, text, RowOptions{OnlyRemoved: isLift})
					if err := r.Doubts(&rows[0]).Removal; (err != nil) != couldHold {
						t.Errorf("%q: got %v", text, err)
					}
					if _, hasAny := r.ConfirmVerdictColumns(); hasAny != couldHold || r.Doubts(&rows[0]).Removal != nil {
						t.Errorf("%q: a confirmation does not settle the column", text)
					}
					for _, field := range []string{"-", "note"} {
						r, _ = openBlacklist(t, text, RowOptions{OnlyRemoved: isLift, Columns: []Column{{Name: title, Field: field}}})
						if err := r.RefuseVerdictColumns(); err != nil {
							t.Errorf("%q with the field %s: %v", text, field, err)
						}
					}
				}
			}
		}
	}
	for _, text := range []string{
		"merchant,date removed\n0102/A,2026-01-05\n0102/B,\n",
		strings.Repeat(`{"merchant":"0102/A"}`+"\n", 2*headerSearchLines) + `{"merchant":"0102/B","verdict":"no"}` + "\n",
		strings.Repeat(`{"merchant":"0102/A"}`+"\n", 2*headerSearchLines) + `{"merchant":"0102/B","note":"refused"}` + "\n",
	} {
		if r, _ := openBlacklist(t, text, RowOptions{OnlyRemoved: true}); r.RefuseVerdictColumns() == nil {
			t.Errorf("%q is lifted", text[len(text)-30:])
		}
	}
}

func TestDoubtsAboutRows(t *testing.T) {
	dates := strings.NewReplacer("PAST", "2026-01-05", "SOON", time.Now().AddDate(1, 0, 0).Format(time.DateOnly))
	for _, test := range []struct {
		table, mappings string
		want            string // for each returned row: L if it must not list, N if it lists nobody new, R if it must not lift
	}{
		{"状态|有效|已冻结|核实无风险|待复核|已注销|", "", "--LL-"},
		{"状态|待复核|已注销", "待复核=state:listed 已注销=state:removed", "-"},
		{"核查结果|属实|正常", "", "-L"},
		{"状态|冻结|正常", "", "-L"},
		{"状态|冻结|正常", "正常=state:listed", "--"},
		{"状态,是否解除|正常,是", "", ""},
		{"处理状态|已拉黑|已解除|待定", "", "-L"},
		{"处置结果|已冻结|已终止|核实无风险", "", "-L"},
		{"账户状态|冻结|正常|已解冻", "", "-L"},
		{"Case Status|Confirmed|Cleared", "", "-"},
		{"经营状态,Billing State|正常,CA|已注销,NY|已解除,NY", "", "--L"},
		{"状态,备注|有效,已解除合作|有效,已解除|有效,9月3日：核实无风险。|已解除,已解除", "", "-LL"},
		{"备注,X1|已解除,Cleared", "备注=note X1=-", "-"},
		{"解冻日期|PAST", "", "N"},
		{"Unblocked On|PAST", "", "N"},
		{"实际解冻时间,解除合作日期|PAST,|,PAST|0,", "", "L--"},
		{"解除日期,审批通过日期|PAST,PAST|,", "", "--"},
		{"解除日期,审批通过日期|PAST,|,", "", "R-"},
		{"是否冻结|是|否", "", "--"},
		{"状态,解除日期|已解除,PAST|有效,PAST|,PAST|驳回,PAST|有效,SOON|误报,SOON|有效,", "", "-RRL-N-"},
		{"是否解除,解除日期|是,PAST|否,PAST|否,SOON|否,", "", "-RR-"},
		{"申诉结果,解除日期|通过,PAST|驳回,SOON|,PAST|,", "申诉结果=state 通过=state:removed 驳回=state:listed", "-RR-"},
		{"解除日期|SOON|SOON", "", "NN"},
		{"解除日期|SOON|SOON", "解除日期=delisted", "--"},
		{"解除日期|SOON|", "", "--"},
	} {
		var o RowOptions
		for mapping := range strings.FieldsSeq(test.mappings) {
			column, _ := ParseColumn(mapping)
			o.Columns = append(o.Columns, column)
		}
		r, rows := openBlacklist(t, "商户号,"+strings.ReplaceAll(dates.Replace(test.table), "|", "\n0102/A,")+"\n", o)
		got := ""
		for i := range rows {
			switch doubts := r.Doubts(&rows[i]); {
			case doubts.Listing != nil:
				got += "L"
			case doubts.NewListing != nil:
				got += "N"
			case doubts.Removal != nil:
				got += "R"
			default:
				got += "-"
			}
		}
		if got != test.want {
			t.Errorf("%s with %q: got %s, want %s", test.table, test.mappings, got, test.want)
		}
	}
}

func TestANoticeWithOpenOrRefusedRemovalsLiftsNothing(t *testing.T) {
	for text, want := range map[string]bool{
		"商户号,审批通过日期\n0102/A,2026/1/5\n0102/B,\n":          false,
		"商户号,审批通过日期\n0102/A,2026/1/5\n":                   true,
		"以下商户申诉未通过，维持黑名单,\n商户号,商户名称\n0102/A,乙公司\n":        false,
		"以下商户申诉通过，移出黑名单,\n商户号,商户名称\n0102/A,乙公司\n":         true,
		"Appeals rejected,\nmerchant,name\n0102/A,Acme\n": false,
		"商户号,商户名称\n0102/A,乙公司\n以下暂不解除,\n0102/B,丙公司\n":     false,
	} {
		r, err := NewRowReader(strings.NewReader(text), RowOptions{Format: FormatCSV, Fields: blacklistFields, OnlyRemoved: true})
		for err == nil {
			_, err = r.Next()
		}
		if isLifted := isEOF(err) && r.RefuseVerdictColumns() == nil; isLifted != want {
			t.Errorf("%q: lifted is %v: %v", text, isLifted, err)
		}
	}
}

func TestAClearedPaymentIsNoFraud(t *testing.T) {
	o := RowOptions{Format: FormatCSV, Fields: []string{"transaction_id", "decision_id", "result"}, Finding: "confirmed_fraud"}
	const file = "订单号,状态\nQ3,欺诈\nQ5,排除嫌疑\nQ6,核实无风险\n"
	if got := strings.Join(describeRows(file, o), "|"); got != "Q3|rejected|rejected" {
		t.Errorf("got %s", got)
	}
	if got := strings.Join(describeRows(file, o, "状态=-"), "|"); got != "Q3|Q5|Q6" {
		t.Errorf("without the column: got %s", got)
	}
}

func TestARowOfCountAndSumIsNoPayment(t *testing.T) {
	o := RowOptions{Format: FormatCSV, Repeat: true, Fields: []string{"transaction_id", "payer.phone", "amount"}}
	const file = "订单号,付款人手机号,订单金额（元）\nQ5,13922220001,10\n2 items,13922220002,10\n共1笔,,10\n合计,共1笔,10\n"
	if got := strings.Join(describeRows(file, o), "|"); got != "Q5 13922220001 10|2 items 13922220002 10" {
		t.Errorf("got %s", got)
	}
}

func TestNeverIsNoDateOfRemoval(t *testing.T) {
	never := []string{
		"0", "0.0", "0000-00-00 00:00:00", "1970-01-01 08:00:00", "1970-01-01T00:00:00Z", "1970/1/1 8:00", "1969-12-31 19:00:00", "19700101", "1970年1月1日",
		"01/01/1970", "1900-01-01", "1899-12-30", "0001-01-01T00:00:00Z", "1753-01-01 00:00:00.000", "1/1/1900", "19000101000000", "25569", "-28800",
	}
	for _, hours := range []int{-5, 0, 8} {
		o := RowOptions{Zone: time.FixedZone("", hours*3600)}
		for _, title := range []string{"删除时间", "deleted"} {
			for _, cell := range never {
				text := "merchant," + title + "\n0102/A," + cell + "\n"
				o.OnlyRemoved = false
				if r, rows := openBlacklist(t, text, o); len(rows) != 1 || strings.Join(rows[0].Cells, "") != "0102/A" || len(r.UnknownStatusValues) > 0 {
					t.Errorf("%s %q in UTC%+d: an import reads %v", title, cell, hours, rows)
				}
				o.OnlyRemoved = true
				if _, rows := openBlacklist(t, text+"0102/B,1971-01-01\n", o); len(rows) != 1 || rows[0].Cells[0] != "0102/B" {
					t.Errorf("%s %q in UTC%+d: a lift reads %v", title, cell, hours, rows)
				}
			}
		}
	}
	if _, rows := openBlacklist(t, "merchant,expires\n0102/A,1970-01-01\n", RowOptions{}); rows[0].Cells[1] == "" {
		t.Error("an expiry in 1970 is read as no date")
	}
}
