package console_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/risk/figures"
)

// endOfLastMonth returns the last day of the previous month.
func endOfLastMonth() time.Time { return time.Now().AddDate(0, 0, -time.Now().Day()) }

// dayFiguresJSON returns one day's figures as JSON. The institution, rail and channel are set to
// [hostileText].
func dayFiguresJSON(t *testing.T, date string) []byte {
	t.Helper()
	text, err := json.Marshal(figures.Day{Date: date, Version: 2, Institution: hostileText, Figures: []figures.Figure{
		{Dimensions: figures.Dimensions{Rail: hostileText, Channel: hostileText, Scene: "inbound", Country: "TH", Currency: "CNY"}, Count: 12, Amount: 123_456_789_012}}}) // Words: the dimensions of the figure
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// newClosedDay returns one day's final figures, encrypted for publicKey.
func newClosedDay(t *testing.T, publicKey []byte, date string) *apiv1.ClosedDay {
	t.Helper()
	ciphertext, err := sealed.SealLongText(dayFiguresJSON(t, date), publicKey)
	if err != nil {
		t.Fatal(err)
	}
	return &apiv1.ClosedDay{Institution: hostileText, Date: date, Version: 2, ClosedAtMs: time.Now().UnixMilli(), Sealed: ciphertext}
}

// hostileDays returns final figures for the first three days of last month. The third day holds
// [hostileText] instead of valid JSON.
func hostileDays(t *testing.T, publicKey []byte) (days []*apiv1.ClosedDay) {
	t.Helper()
	for number := 1; number <= 3; number++ {
		date := fmt.Sprintf("%s-%02d", endOfLastMonth().Format("2006-01"), number)
		text := dayFiguresJSON(t, date)
		if number == 3 {
			text = []byte(hostileText)
		}
		ciphertext, err := sealed.SealLongText(text, publicKey)
		if err != nil {
			t.Fatal(err)
		}
		days = append(days, &apiv1.ClosedDay{Institution: hostileText, Date: date, Version: 2, ClosedAtMs: time.Now().UnixMilli(), Sealed: ciphertext})
	}
	return days
}

// The test uses hostileComplaintNode only for its decryption key.
func TestMonthPageShowsDailyFigures(t *testing.T) {
	node := hostileComplaintNode(t)
	node.days = hostileDays(t, node.sealingKeys["1"])
	web := openConsole(t, node, "month")
	const name = "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;"
	page := web.get(200, "month")
	wantTexts(t, page, "2,469,135,780.24", "Thailand", "Cannot be read", "Closed late", name)
	for _, page := range []string{page, web.get(200, "month/print"), web.get(200, "month?lang=zh-CN"), web.get(200, "month/print")} {
		wantNoControlChars(t, page)
		if strings.Contains(page, "<script>") || strings.Contains(page, "<b>\\") {
			t.Errorf("the page has unescaped markup from the data: %s", page)
		}
	}
	table := web.get(200, "month.csv")
	wantNoControlChars(t, table)
	if wantTexts(t, table, "'=cmd()|"); strings.Contains(table, "\n=cmd") || strings.Contains(table, ",=cmd") || strings.Contains(table, ",\"=cmd") {
		t.Errorf("unescaped formula in CSV: %s", table)
	}
	workbook, err := excelize.OpenReader(strings.NewReader(web.get(200, "month.xlsx")))
	if err != nil {
		t.Fatal(err)
	}
	if amount, err := workbook.GetCellValue("按清算渠道和支付方式", "E3"); err != nil || amount != "2,469,135,780.24" {
		t.Errorf("workbook amount = %q, %v; want 2,469,135,780.24", amount, err)
	}
	wantTexts(t, web.get(200, "month"), "按清算渠道和支付方式", "上线以来累计数自首个报送日", "month.xlsx?month=", "月报", "泰国", "逾期报送")
	wantTexts(t, web.get(200, "month?month=2001-01"), "本月尚无已报送的日期")
	wantTexts(t, web.get(400, "month?month=soon"), "2026-12")

	node.days = node.days[2:] // keep only the unreadable day
	wantTexts(t, web.get(200, "month"), "该月已有报送数据")

	node.profile.SealingKeys = nil
	wantTexts(t, web.get(400, "month"), "risknet key seal")
}

// By default, the page shows the latest month that has figures.
func TestMonthPageDefaultsToLatestFigures(t *testing.T) {
	node := hostileComplaintNode(t)
	node.days = hostileDays(t, node.sealingKeys["1"])[:1]
	web := openConsole(t, node, "month")
	wantTexts(t, web.get(200, "month"), "<option selected>"+endOfLastMonth().Format("2006-01"))
	node.days = append(node.days, newClosedDay(t, node.sealingKeys["1"], time.Now().Format("2006-01-02")))
	wantTexts(t, web.get(200, "month"), "<option selected>"+time.Now().Format("2006-01"), "1,234,567,890.12")
}
