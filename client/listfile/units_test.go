package listfile

import (
	"strings"
	"testing"
)

func openTable(text string, o RowOptions) (*RowReader, error) {
	o.Format = FormatCSV
	if o.Fields == nil {
		o.Fields = []string{"ip", "amount", "note"}
	}
	return NewRowReader(strings.NewReader(text), o)
}

func TestScaledUnitInTitleIsRefused(t *testing.T) {
	for title, unit := range map[string]string{
		"金额(万元)": "万元", "金额（千元）": "千元", "交易金额(百万)": "百万", "金额（亿元）": "亿元", "金额(百元)": "百元", "金额(万美元)": "万美元", "金额(人民币万元)": "万元", "金額(萬元)": "萬元",
		"Amount (thousand CNY)": "thousand", "amount (k)": "k", "Amount (CNY millions)": "millions", "amount (kCNY)": "kcny", "Amount (RMB '000)": "000", "Amount (1,000 yuan)": "1,000", "Amount (10000元)": "10000元",
		"金额/万元": "万元", "金额 万元": "万元", "amount_k": "k",
	} {
		o := RowOptions{Columns: []Column{{Name: title, Field: "amount"}}}
		_, err := openTable("ip,\""+title+"\"\n203.0.113.7,5\n", o)
		if err == nil || !strings.Contains(err.Error(), "in units of "+unit+"; write each amount in full") {
			t.Errorf("%s: got %v", title, err)
		}
	}
	for _, title := range []string{"金额", "金额(元)", "金额（分）", "Amount (CNY)", "amount", "万事达卡金额", "百货金额", "m", "Amount paid by market", "Bank amount"} {
		if _, err := openTable("ip,"+title+"\n203.0.113.7,5\n", RowOptions{Columns: []Column{{Name: title, Field: "amount"}}}); err != nil {
			t.Errorf("%s: got %v", title, err)
		}
	}
}

func TestScaledUnitAboveHeaderIsRefused(t *testing.T) {
	for above, wantErr := range map[string]bool{
		"单位：万元": true, "十二月投诉订单（单位：人民币万元）": true, "投诉订单（千元）": true, "Complaints, in thousands": true,
		"单位：元": false, "100万元以上的订单": false, "订单（2000笔）": false,
	} {
		_, err := openTable(above+"\nip,金额\n203.0.113.7,5\n", RowOptions{})
		if (err != nil) != wantErr {
			t.Errorf("%s: got %v", above, err)
		}
	}
	if _, err := openTable("单位：万元\nip,金额(元)\n203.0.113.7,5\n", RowOptions{}); err != nil {
		t.Errorf("the unit 万元 above the header is used although the title says yuan: %v", err)
	}
	if _, err := openTable("单位：万元\nip,note\n203.0.113.7,5\n", RowOptions{}); err != nil {
		t.Errorf("a table without amounts is refused: %v", err)
	}
}
