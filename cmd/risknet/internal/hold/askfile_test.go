package hold

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/fields"
)

func readHoldFile(t *testing.T, text string, defaults *HoldDefaults) ([]holdLine, error) {
	t.Helper()
	lines, _, err := readHoldFileWithColumns(t, text, defaults)
	return lines, err
}

// readHoldFileWithColumns reads a table like `risknet hold ask --file` with the given --column
// values. It also returns the standard error output.
func readHoldFileWithColumns(t *testing.T, text string, defaults *HoldDefaults, columns ...string) (lines []holdLine, notes string, err error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "orders.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := &cobra.Command{}
	var out bytes.Buffer
	cmd.SetErr(&out)
	cmd.SetContext(t.Context())
	defaults.riskTypes = &cli.RiskTypeReader{Cmd: cmd}
	lines, err = (&holdFile{path: path, table: &cli.TableFlags{Columns: columns}}).readLines(cmd, defaults)
	return lines, out.String(), err
}

func TestHoldTableIsReadInAllEncodings(t *testing.T) {
	const table = "订单号,收单机构,金额(元),币种,风险类型,备注\n'4200002817202612231234567890,member-2,\"1,250.00\",rmb,套现,付款人被骗\n"
	gb18030, err := simplifiedchinese.GB18030.NewEncoder().String(table)
	if err != nil {
		t.Fatal(err)
	}
	utf16Text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.NewReplacer(`"1,250.00"`, "1250", ",", "\t").Replace(table))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"UTF-8": table, "with a byte order mark": "\ufeff" + table, "GB 18030": gb18030, "Windows line ends": strings.ReplaceAll(table, "\n", "\r\n"), "a title above": "十二月投诉订单\n\n" + table,
		"UTF-16 with tabs": utf16Text,
		"NDJSON":           `{"order":"4200002817202612231234567890","partner":"member-2","amount":1250.00,"currency":"CNY","code":2,"note":"付款人被骗"}`} {
		lines, err := readHoldFile(t, text, &HoldDefaults{})
		if err != nil || len(lines) != 1 {
			t.Errorf("%s: got %d lines, error %v", name, len(lines), err)
			continue
		}
		// req.Words is the note, from the column 备注.
		if req := lines[0].request; req.Order != "4200002817202612231234567890" || req.Partner != "member-2" || req.Amount != 125000 || req.Currency != "CNY" || req.Code != 2 || req.Words != "付款人被骗" {
			t.Errorf("%s: %v", name, req)
		}
	}
}

func TestFlagsSupplyMissingCells(t *testing.T) {
	defaults := &HoldDefaults{texts: fields.Texts{"partner": "member-2", "note": "deceived", "currency": "CNY", "code": "12", "hours": "24"}, amount: amountFlags{minor: 700}}
	lines, err := readHoldFile(t, "order,amount,note,hours\nT-1,5.00,,\nT-2,,paid twice,48\n", defaults)
	if err != nil {
		t.Fatal(err)
	}
	if first, second := lines[0].request, lines[1].request; first.Amount != 500 || first.Words != "deceived" || first.Hours != 24 || second.Amount != 700 || second.Words != "paid twice" || second.Hours != 48 || second.Partner != "member-2" {
		t.Errorf("flags were not applied to the empty cells only:\n%v\n%v", first, second)
	}
}

func TestHoldTableErrorsIncludeLineNumber(t *testing.T) {
	defaults := &testHoldDefaults
	for row, want := range map[string]string{
		"T-2,0,":                "line 3: amount: must be more than 0",
		"T-2,,":                 "line 3: amount: required; enter an amount",
		"T-2,-5,":               `line 3: amount: "-5" is not an amount`,
		"13800138000,5,":        "line 3: order: the value looks like personal data (phone)",
		"unknown,5,":            "line 3: order: required",
		"########,5,":           "line 3: order: \"########\" is how a spreadsheet shows a number in a narrow column",
		"T-1,6,":                "line 3: order: line 2 has the same order number",
		"T-2,5,100":             "line 3: hours: 100 must be from 1 to 72",
		"T-2,5,a day":           `line 3: hours: "a day" is not a whole number`,
		"T-2,5":                 "line 3: the record has 2 fields, but the header has 3",
		"T 2,5,":                "line 3: order: ",
		"T-2,5.000,":            `line 3: amount: "5.000" has 3 decimals`,
		"T-2,USD 5,":            "line 3: currency: the currency is CNY",
		"420000281720261E+27,5": "line 3: ",
	} {
		if _, err := readHoldFile(t, "order,amount,hours\nT-1,5,\n"+row+"\n", defaults); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %s", row, err, want)
		}
	}
	for table, want := range map[string]string{"order,amount\n4200002817202610,5\n420000281720261000,5\n": "a spreadsheet has rounded the long order numbers", "order,amount\n": "has no orders", "amount\n5\n": "--column NAME=order", "order\nT-1\n": "use --amount-decimal for all lines", "order,金额(分)\nT-1,500\n": "is in minor units"} {
		if _, err := readHoldFile(t, table, defaults); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v; want %s", table, err, want)
		}
	}
}

func TestOrderNumberMayEndInZeros(t *testing.T) {
	defaults := &testHoldDefaults
	for _, table := range []string{"order,amount\n4200002817202610,5\n", "order,amount\n420000281720261000,5\n420000281720261234,5\n", "order,amount\n420000,5\n4200000,5\n"} {
		if lines, err := readHoldFile(t, table, defaults); err != nil {
			t.Errorf("%q: %d lines, %v", table, len(lines), err)
		}
	}
}

var testHoldDefaults = HoldDefaults{texts: fields.Texts{"partner": "member-2", "currency": "CNY", "code": "12"}}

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
	if _, err := readHoldFile(t, "订单号,商户订单号,金额\nG-1,M-1,5\n,M-2,6\nG-3,M-3,7\n", &defaults); err == nil || !strings.Contains(err.Error(), `line 3, column "订单号": order: required`) {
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
	if _, err := readHoldFile(t, "订单号,金额(美元)\nG-1,5\n", &defaults); err == nil || !strings.Contains(err.Error(), `currency: the value is CNY, but the heading "金额(美元)" says USD`) {
		t.Error(err)
	}
	if _, err := readHoldFile(t, "订单号,金额(美元),币种\nG-1,5,CNY\n", &HoldDefaults{texts: fields.Texts{"partner": "member-2", "code": "12"}}); err == nil || !strings.Contains(err.Error(), `line 2, column "币种": currency: the value is CNY`) {
		t.Error(err)
	}
	for _, currency := range []string{"USD", ""} {
		defaults := HoldDefaults{texts: fields.Texts{"partner": "member-2", "currency": currency, "code": "12"}}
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
			lines, err := readHoldFile(t, header+",币种\n"+line+",人民币\n", &HoldDefaults{texts: fields.Texts{"code": "12"}})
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
		lines, err := readHoldFile(t, table, &HoldDefaults{})
		if err != nil || len(lines) != 1 {
			t.Errorf("%s: got %v", language, err)
			continue
		}
		if req := lines[0].request; req.Order != "G-1" || req.Partner != "member-2" || req.Amount != 125000 || req.Words != "deceived" || req.Code != 12 {
			t.Errorf("%s: got %v", language, req)
		}
		table = strings.NewReplacer(",sent,", ",received,", "本机构发出", "本机构收到").Replace(table)
		if _, err := readHoldFile(t, table, &HoldDefaults{}); err == nil || !strings.Contains(err.Error(), "this hold was requested by another institution") {
			t.Errorf("%s: got %v", language, err)
		}
	}
}

func TestTotalsRowIsSkipped(t *testing.T) {
	const table = "序号,订单号,金额,备注\n1,T-1,\"1,250.00\",\n2,T-2,80,\n"
	// The value "no sum" is not an error. It means that the last row is a normal order.
	for lastLine, wantErr := range map[string]string{
		",,1330.00,": "", ",共2笔,1330,": "", "合计,,1330,": "", ",合计,\"1,330.00\",": "", "Total,,¥1330,": "",
		",,1300,": "order: required; enter the order number", "合计,1330": "", ",T-3,1330,合计": "no sum",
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
	if _, err := readHoldFile(t, "订单号,金额\nT-1,80\n,80\n", &defaults); err == nil || !strings.Contains(err.Error(), "order: required") {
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

// A user may submit the same table again, after an interruption or a correction.
func TestCompareWithRequests(t *testing.T) {
	const endedAt = 1
	newHold := func(state string, change func(h *apiv1.Hold)) *apiv1.Hold {
		h := &apiv1.Hold{Id: "8c1f", Partner: "member-2", Order: "T-1", Currency: "CNY", State: state, Amount: 500, Code: 12, Hours: 72, Words: "phone 13*******00", AskedAtMs: 10, HeldUntilMs: 1000}
		if change != nil {
			change(h)
		}
		return h
	}
	withdraw := func(askedAt int64) func(h *apiv1.Hold) {
		return func(h *apiv1.Hold) { h.Withdrawn, h.EndedAtMs, h.AskedAtMs = true, endedAt, askedAt }
	}
	addCourtOrder := func(req *apiv1.AskHoldRequest) { req.Reference, req.UntilMs = "court 7", 2000 }
	for name, test := range map[string]struct {
		earlier          []*apiv1.Hold                   // for the same order
		change           func(req *apiv1.AskHoldRequest) // modifies the new request
		wantSent         bool
		wantIgnoredField string // field that differs, although nothing is sent
		wantErr          string
	}{
		"no earlier request":          {wantSent: true},
		"the request is not answered": {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}},
		"the money is held":           {earlier: []*apiv1.Hold{newHold(partner.Held, nil)}},
		"refused":                     {earlier: []*apiv1.Hold{newHold(partner.Refused, nil)}},
		"withdrawn":                   {earlier: []*apiv1.Hold{newHold(partner.Lapsed, withdraw(10))}},
		"withdrawn, and corrected":    {earlier: []*apiv1.Hold{newHold(partner.Lapsed, withdraw(10))}, change: addCourtOrder, wantSent: true},
		"withdrawn while held":        {earlier: []*apiv1.Hold{newHold(partner.Held, withdraw(10))}},
		"withdrawn, but the money went back to the payer": {earlier: []*apiv1.Hold{newHold(partner.Returned, withdraw(10))}},
		"lapsed":                                            {earlier: []*apiv1.Hold{newHold(partner.Lapsed, nil)}, wantSent: true},
		"refused, then a second request lapsed":             {earlier: []*apiv1.Hold{newHold(partner.Lapsed, func(h *apiv1.Hold) { h.AskedAtMs = 20 }), newHold(partner.Refused, nil)}, wantSent: true},
		"withdrawn, then requested again":                   {earlier: []*apiv1.Hold{newHold(partner.Asked, func(h *apiv1.Hold) { h.AskedAtMs = 20 }), newHold(partner.Lapsed, withdraw(10))}},
		"held, then a request for more money was withdrawn": {earlier: []*apiv1.Hold{newHold(partner.Held, nil), newHold(partner.Lapsed, func(h *apiv1.Hold) { withdraw(20)(h); h.Amount = 700 })}},
		"more money than is held":                           {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Amount = 400 })}, wantSent: true},
		"less money than is held":                           {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Amount = 600 })}, wantIgnoredField: "amount"},
		"refused, and a different note":                     {earlier: []*apiv1.Hold{newHold(partner.Refused, func(h *apiv1.Hold) { h.Words = "" })}, wantSent: true},
		"held, and a different note":                        {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Words = "" })}, wantIgnoredField: "note"},
		"another amount":                                    {earlier: []*apiv1.Hold{newHold(partner.Asked, func(h *apiv1.Hold) { h.Amount = 400 })}, wantErr: "amount: member-2 was asked to hold 4.00 CNY of order T-1, and has not responded"},
		"another risk type":                                 {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: func(req *apiv1.AskHoldRequest) { req.Code = 2 }, wantErr: "code: member-2 was asked"},
		"another note":                                      {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: func(req *apiv1.AskHoldRequest) { req.Words = "a false shop" }, wantErr: "note: member-2 was asked"},
		"fewer hours":                                       {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: func(req *apiv1.AskHoldRequest) { req.Hours = 24 }, wantErr: "hours: member-2 was asked"},
		"a court order for an unanswered request":           {earlier: []*apiv1.Hold{newHold(partner.Asked, nil)}, change: addCourtOrder, wantErr: "reference: member-2 was asked to hold 5.00 CNY of order T-1 without a reference, and has not responded"},
		"another date":                                      {earlier: []*apiv1.Hold{newHold(partner.Asked, func(h *apiv1.Hold) { h.Reference, h.WantedUntilMs, h.Hours = "court 7", 3000, 0 })}, change: addCourtOrder, wantErr: "until: member-2 was asked"},
		"a court order for held money":                      {earlier: []*apiv1.Hold{newHold(partner.Held, nil)}, change: addCourtOrder, wantErr: "reference: member-2 is already holding funds for order T-1 until"},
		"the same reference":                                {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Reference, h.WantedUntilMs = "court 7", 2000 })}, change: addCourtOrder},
		"extended by a court order":                         {earlier: []*apiv1.Hold{newHold(partner.Held, func(h *apiv1.Hold) { h.Reference, h.WantedUntilMs = "court 7", 2000 })}},
	} {
		line := &holdLine{request: &apiv1.AskHoldRequest{Partner: "member-2", Order: "T-1", Amount: 500, Currency: "CNY", Code: 12, Words: " phone 13800138000"}}
		if test.change != nil {
			test.change(line.request)
		}
		requestBefore := proto.CloneOf(line.request)
		err := line.compareWithRequests(test.earlier)
		if test.wantErr != "" {
			if err == nil || !strings.HasPrefix(err.Error(), test.wantErr) {
				t.Errorf("%s: got error %v", name, err)
			}
			if strings.Contains(test.wantErr, "was asked") && (err == nil || !strings.HasSuffix(err.Error(), "withdraw that request first and then run this command again: risknet hold withdraw 8c1f")) {
				t.Errorf("%s: the next step is missing: %v", name, err)
			}
			continue
		}
		if err != nil || (line.coveredBy == nil) != test.wantSent || line.ignoredChangedField != test.wantIgnoredField || !proto.Equal(line.request, requestBefore) {
			t.Errorf("%s: got sent %v, ignored field %q, error %v", name, line.coveredBy == nil, line.ignoredChangedField, err)
		}
	}
}
