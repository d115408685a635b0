package main

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/fields"
)

var testHoldDefaults = holdDefaults{texts: fields.Texts{"partner": "member-2", "currency": "CNY", "code": "12"}}

// Two columns of a table can match the same field. For example, a purchase order has one number
// from the merchant and another from the merchant's acquirer, and a hold request needs the latter.
// Likewise, a table may have both the order amount and the amount to hold.
func TestMoreSpecificColumnWins(t *testing.T) {
	for name, test := range map[string]struct {
		table, order string
		amount       int64
		notes        string // expected on stderr
	}{
		"the merchant's number first":      {"商户订单号,订单号,金额\nM-1,G-1,5\n", "G-1", 500, `the order is read from the column "订单号", and "商户订单号" is not used`},
		"the merchant's number last":       {"交易流水号,商户订单号,金额\nG-1,M-1,5\n", "G-1", 500, `"商户订单号" is not used`},
		"the merchant's number in English": {"Merchant Order No.,Transaction ID,Amount\nM-1,G-1,5\n", "G-1", 500, `"Merchant Order No." is not used`},
		"only the merchant's number":       {"商户单号,金额\nM-1,5\n", "M-1", 500, ""},
		"the amount to hold last":          {"订单号,订单金额,止付金额\nG-1,500,50\n", "G-1", 5000, `the amount is read from the column "止付金额", and "订单金额" is not used`},
		"the amount to hold first":         {"订单号,止付金额(元),订单金额(元)\nG-1,50,500\n", "G-1", 5000, `"订单金额(元)" is not used`},
		"an unused amount in thousands":    {"订单号,止付金额(元),订单金额(万元)\nG-1,50,500\n", "G-1", 5000, "is not used"},
	} {
		defaults := testHoldDefaults
		lines, notes, err := readHoldFileWithColumns(t, test.table, &defaults)
		if err != nil || len(lines) != 1 {
			t.Errorf("%s: got %d lines, error %v", name, len(lines), err)
			continue
		}
		if req := lines[0].request; req.Order != test.order || req.Amount != test.amount || !strings.Contains(notes, test.notes) || test.notes == "" && notes != "" {
			t.Errorf("%s: got %v, notes %q", name, req, notes)
		}
	}
}

func TestMissingOrderIsNotReadFromAnotherColumn(t *testing.T) {
	defaults := testHoldDefaults
	if _, err := readHoldFile(t, "订单号,商户订单号,金额\nG-1,M-1,5\n,M-2,6\nG-3,M-3,7\n", &defaults); err == nil || !strings.Contains(err.Error(), `line 3, column "订单号": order: is missing`) {
		t.Error(err)
	}
}

func TestAmbiguousColumnsNeedAFlag(t *testing.T) {
	for header, column := range map[string]string{"订单号,交易流水号,金额": "交易流水号=order", "金额,订单号,涉案金额": "涉案金额=amount", "订单号,金额,amount": "amount=amount"} {
		defaults := testHoldDefaults
		table := header + "\n1,2,3\n"
		if _, err := readHoldFile(t, table, &defaults); err == nil || !strings.Contains(err.Error(), "--column '"+column+"'") {
			t.Errorf("%s: got %v", header, err)
			continue
		}
		lines, _, err := readHoldFileWithColumns(t, table, &defaults, column)
		if err != nil || len(lines) != 1 {
			t.Errorf("%s: got %v", header, err)
			continue
		}
		if req := lines[0].request; strings.HasSuffix(column, "order") && req.Order != "2" || strings.HasSuffix(column, "amount") && req.Amount != 300 {
			t.Errorf("%s: got %v", header, req)
		}
	}
}

func TestAmountsInThousandsAreRefused(t *testing.T) {
	for _, table := range []string{"订单号,金额(万元)\nG-1,5\n", "订单号,金额（千元）\nG-1,5\n", "单位：万元\n订单号,金额\nG-1,5\n"} {
		defaults := testHoldDefaults
		if _, err := readHoldFile(t, table, &defaults); err == nil || !strings.Contains(err.Error(), "write each amount in full") {
			t.Errorf("%s: got %v", table, err)
		}
	}
}

func TestCurrencyInATitleMustMatchTheFlag(t *testing.T) {
	defaults := testHoldDefaults
	if _, err := readHoldFile(t, "订单号,金额(美元)\nG-1,5\n", &defaults); err == nil || !strings.Contains(err.Error(), `currency: the value is CNY, but the title "金额(美元)" says USD`) {
		t.Error(err)
	}
	if _, err := readHoldFile(t, "订单号,金额(美元),币种\nG-1,5,CNY\n", &holdDefaults{texts: fields.Texts{"partner": "member-2", "code": "12"}}); err == nil || !strings.Contains(err.Error(), `line 2, column "币种": currency: the value is CNY`) {
		t.Error(err)
	}
	for _, currency := range []string{"USD", ""} {
		defaults := holdDefaults{texts: fields.Texts{"partner": "member-2", "currency": currency, "code": "12"}}
		if lines, err := readHoldFile(t, "订单号,金额(美元)\nG-1,5\n", &defaults); err != nil || lines[0].request.Currency != "USD" {
			t.Error(err)
		}
	}
}

func TestCommonColumnTitlesAreRecognised(t *testing.T) {
	nextMonth := time.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	for field, titles := range map[string]string{
		"order":     "订单号 订单编号 交易订单号 交易单号 支付订单号 平台订单号 商户单号 商户订单号",
		"amount":    "金额 涉案金额 被骗金额 请求止付金额 止付金额 订单金额 金额(元)",
		"partner":   "机构 收单机构 收款机构 合作机构",
		"reference": "公安文号 文号 法律文书号 文书编号 案件编号",
		"until":     "冻结至 止付至 截止日期",
	} {
		for _, title := range strings.Fields(titles) {
			cells := map[string]string{"order": "G-1", "amount": "5", "partner": "member-2", "reference": "X-1", "until": nextMonth}
			header, line := title, cells[field]
			for other, cell := range cells {
				if other != field {
					header, line = header+","+other, line+","+cell
				}
			}
			lines, err := readHoldFile(t, header+",币种\n"+line+",人民币\n", &holdDefaults{texts: fields.Texts{"code": "12"}})
			if err != nil || len(lines) != 1 {
				t.Errorf("%s: got %v", title, err)
				continue
			}
			if req := lines[0].request; req.Order != "G-1" || req.Amount != 500 || req.Partner != "member-2" || req.Reference != "X-1" || req.UntilMs == 0 || req.Currency != "CNY" {
				t.Errorf("%s: got %v", title, req)
			}
		}
	}
}

// The console exports its list of holds as a table, in English or Chinese.
func TestReadHoldTableFromConsole(t *testing.T) {
	for language, table := range map[string]string{
		"en": "Id,Asked at,Direction,Partner,Order,Currency,Amount asked for,Amount held,State,Reason,Next step,By when,Risk type,Words,Reference of police or court,Answer of the acquirer,Ended on,Why the partner does not have it yet\n" +
			"8c1f,2026-12-23 05:00 UTC,sent,member-2,G-1,CNY,1250.00,,Lapsed without an answer,,,,High-risk merchant,deceived,,,2026-12-23 07:00 UTC,\n",
		"zh": "编号,请求时间,方向,合作机构,订单号,币种,请求止付金额,已止付金额,状态,理由说明,下一步,期限,风险类型,补充说明,公安机关或法院文书编号,收单机构答复,结束日期,未送达原因\n" +
			"8c1f,2026-12-23 05:00 UTC,本机构发出,member-2,G-1,CNY,1250.00,,已失效,,,,高风险商户,deceived,,,2026-12-23 07:00 UTC,\n",
	} {
		lines, err := readHoldFile(t, table, &holdDefaults{})
		if err != nil || len(lines) != 1 {
			t.Errorf("%s: got %v", language, err)
			continue
		}
		if req := lines[0].request; req.Order != "G-1" || req.Partner != "member-2" || req.Amount != 125000 || req.Words != "deceived" || req.Code != 12 {
			t.Errorf("%s: got %v", language, req)
		}
		table = strings.NewReplacer(",sent,", ",received,", "本机构发出", "本机构收到").Replace(table)
		if _, err := readHoldFile(t, table, &holdDefaults{}); err == nil || !strings.Contains(err.Error(), "this hold was requested by another institution") {
			t.Errorf("%s: got %v", language, err)
		}
	}
}

func TestTotalsRowIsSkipped(t *testing.T) {
	const table = "序号,订单号,金额,备注\n1,T-1,\"1,250.00\",\n2,T-2,80,\n"
	// The value "no sum" is not an error. It means that the last row is a normal order.
	for lastLine, wantErr := range map[string]string{
		",,1330.00,": "", ",共2笔,1330,": "", "合计,,1330,": "", ",合计,\"1,330.00\",": "", "Total,,¥1330,": "",
		",,1300,": "order: is missing; give the number", "合计,1330": "", ",T-3,1330,合计": "no sum",
	} {
		defaults := testHoldDefaults
		lines, notes, err := readHoldFileWithColumns(t, table+lastLine+"\n", &defaults)
		switch {
		case wantErr == "no sum":
			if err != nil || len(lines) != 3 {
				t.Errorf("%s: got %d lines, error %v", lastLine, len(lines), err)
			}
		case wantErr != "":
			if err == nil || !strings.Contains(err.Error(), wantErr) {
				t.Errorf("%s: got %v, want %s", lastLine, err, wantErr)
			}
		case err != nil || len(lines) != 2 || !strings.Contains(notes, "skipping line 4") && !strings.Contains(notes, "left out (1): sums"):
			t.Errorf("%s: %d lines, %v, notes %q", lastLine, len(lines), err, notes)
		}
	}
	defaults := testHoldDefaults
	if _, err := readHoldFile(t, "订单号,金额\nT-1,80\n,80\n", &defaults); err == nil || !strings.Contains(err.Error(), "order: is missing") {
		t.Errorf("row without an order number: got %v, want an error", err)
	}
}

func TestAmountsInFenAreRefused(t *testing.T) {
	for _, table := range []string{"单位：分\n订单号,金额\nG-1,1250\n", "订单号,金额,单位\nG-1,1250,分\n", "订单号,金额\nG-1,1250\n注：金额单位为分\n"} {
		defaults := testHoldDefaults
		if _, err := readHoldFile(t, table, &defaults); err == nil || !strings.Contains(err.Error(), "is in minor units") {
			t.Errorf("%q: %v", table, err)
		}
	}
}
