package listfile

import (
	"strings"
	"testing"
)

var paymentFields = strings.Fields("transaction_id payer.phone payer.account payee.merchant payee.phone amount currency")

func TestHeaderIsFound(t *testing.T) {
	listFields := strings.Fields("merchant device phone code note expires")
	for name, c := range map[string]struct {
		fields []string
		text   string
		want   string // the fields and the first row, or a part of the error
	}{
		"column of identifier types":          {listFields, "名单类型,名单值\n设备,AbCd-3101\n设备,AbCd-3102\n", `"名单类型" is not a field`},
		"column of identifier types, one row": {listFields, "类型,名单值\n设备,AbCd-3101\n", `"类型" is not a field`},
		"column of mixed identifier types":    {listFields, "类型,名单值\n设备,甲\n手机,乙\n", `"类型" is not a field`},
		"a caption":                           {listFields, "高风险名单\n设备号,备注\nAbCd-1,x\n", "device,note: AbCd-1|x"},
		"a caption over one column":           {listFields, "高风险设备名单\n设备号\nAbCd-1\n", "device: AbCd-1"},
		"details above the header":            {listFields, "机构,示例支付\n日期,2026-12-23\n商户编号,风险类型\n0102/1,套现\n", "merchant,code: 0102/1|套现"},
		"thirty lines above the header":       {listFields, strings.Repeat("说明\n", 30) + "设备号,备注\nAbCd-1,x\n", "device,note: AbCd-1|x"},
		"a header without rows":               {listFields, "设备号,备注\n", "device,note: "},
		"payer and payee headings above the header": {paymentFields, "订单号,付款方,,收款方,,金额(元)\n,手机号,账号,商户编号,手机号,\nT-1,13800138000,102/1,102/2,13900139000,5\n",
			"transaction_id,payer.phone,payer.account,payee.merchant,payee.phone,amount: T-1|13800138000|102/1|102/2|13900139000|5"},
		"payer heading in English":          {paymentFields, "order_no,payer,,amount\n,phone,account,\nT-1,13800138000,102/1,5\n", "transaction_id,payer.phone,payer.account,amount: T-1|13800138000|102/1|5"},
		"one heading over two columns":      {listFields, "序号,商户信息,,风险类型\n,商户编号,商户名称,\n1,0102/1,某店,套现\n", "merchant,code: 0102/1|套现"},
		"a unit below the amount's heading": {paymentFields, "订单号,金额,币种\n,(元),\nT-1,5,CNY\n", "transaction_id,amount,currency: T-1|5|CNY"},
		"a data row with empty cells":       {listFields, "类型,商户编号,备注\n设备,,\n商户,0102/1,x\n", "merchant,note: |"},
		"a second header in English":        {listFields, "商户编号,风险类型\nmerchant_no,risk_type\n0102/1,套现\n", "merchant,code: 0102/1|套现"},
	} {
		// The option Repeat is set for payment files, in which a field may repeat in several
		// columns. Only payments have fields with a dot, such as payer.phone.
		r, err := NewRowReader(strings.NewReader(c.text), RowOptions{Format: FormatCSV, Fields: c.fields, Repeat: strings.Contains(c.fields[1], ".")})
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: got %v", name, err)
			}
			continue
		}
		var fields []string
		for _, c := range r.Columns {
			fields = append(fields, c.Field)
		}
		row, _ := r.Next()
		if got := strings.Join(fields, ",") + ": " + strings.Join(row.Cells, "|"); got != c.want {
			t.Errorf("%s:\n got %s %s\nwant %s", name, got, row.Fault, c.want)
		}
	}
}

func TestUnitAboveTableIsUsed(t *testing.T) {
	for above, isInYuan := range map[string]bool{
		"单位：元": true, "单位:元,,,": true, ",,,金额单位：人民币元": true, "单位：人民币（元）": true, "投诉订单（元）": true, "Amounts in yuan": true, "Unit: CNY": true, "（单位：元）": true,
		"单位：分,,,": false, "单位：元宝商行": false, "填报单位：示例支付": false, "payments in December": false,
	} {
		r, err := openTable(above+"\nip,金额\n203.0.113.7,5\n", RowOptions{})
		if err != nil || r.InYuan() != isInYuan {
			t.Errorf("%s: got %v, %v", above, r, err)
		}
	}
	if r, err := openTable("单位：元\nip,金额(分)\n203.0.113.7,5\n", RowOptions{}); err != nil || r.InYuan() {
		t.Errorf("the unit above the table overrode the unit in the title (error: %v)", err)
	}
}

func TestCommasAreRemovedFromIdentifiers(t *testing.T) {
	rows, err := NewRowReader(strings.NewReader("phone,order\n\"13,800,138,201\",\"4,200,001\"\n"), RowOptions{Format: FormatCSV, Fields: []string{"phone", "order"}})
	if err != nil {
		t.Fatal(err)
	}
	if row := rows.Peek()[0]; row.Cells[0] != "13800138201" || row.Cells[1] != "4200001" {
		t.Error(row.Cells)
	}
}
