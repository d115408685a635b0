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
	"github.com/risknet/risknet/figures"
)

// lastMonth returns the last day of the month before this one.
func lastMonth() time.Time { return time.Now().AddDate(0, 0, -time.Now().Day()) }

// figuresOf returns the figures of one day as JSON. The institution, the rail and the channel are
// named [hostile], a text with markup, a formula and control characters.
func figuresOf(t *testing.T, date string) []byte {
	t.Helper()
	text, err := json.Marshal(figures.Day{Date: date, Version: 2, Institution: hostile, Figures: []figures.Figure{
		{Words: figures.Words{Rail: hostile, Channel: hostile, Scene: "inbound", Country: "TH", Currency: "CNY"}, Count: 12, Amount: 123_456_789_012}}})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// closedDay returns a day that an institution has closed, so its figures are final. They are
// encrypted for this public key. Package sealed calls the encrypted text a letter.
func closedDay(t *testing.T, publicKey []byte, date string) *apiv1.ClosedDay {
	t.Helper()
	letter, err := sealed.SealLetter(figuresOf(t, date), publicKey)
	if err != nil {
		t.Fatal(err)
	}
	return &apiv1.ClosedDay{Institution: hostile, Date: date, Version: 2, ClosedAtMs: time.Now().UnixMilli(), Sealed: letter}
}

// hostileDays returns the first three days of last month, which an institution named [hostile] has
// closed. In place of figures, the third day has the text [hostile].
func hostileDays(t *testing.T, publicKey []byte) (days []*apiv1.ClosedDay) {
	t.Helper()
	for number := 1; number <= 3; number++ {
		date := fmt.Sprintf("%s-%02d", lastMonth().Format("2006-01"), number)
		text := figuresOf(t, date)
		if number == 3 {
			text = []byte(hostile)
		}
		letter, err := sealed.SealLetter(text, publicKey)
		if err != nil {
			t.Fatal(err)
		}
		days = append(days, &apiv1.ClosedDay{Institution: hostile, Date: date, Version: 2, ClosedAtMs: time.Now().UnixMilli(), Sealed: letter})
	}
	return days
}

// The node of hostileComplaints also has a sealing key, with which the console decrypts the
// figures. The public half of this key is in its field sealingKeys.
func TestMonthShowsClosedDays(t *testing.T) {
	n := hostileComplaints(t)
	n.days = hostileDays(t, n.sealingKeys["1"])
	p := openConsole(t, n, "month")
	const name = "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;"
	page := p.read(200, "month")
	wantTexts(t, page, "2,469,135,780.24", "Thailand", "Cannot be read", "Closed late", name)
	for _, page := range []string{page, p.read(200, "month/print"), p.read(200, "month?lang=zh-CN"), p.read(200, "month/print")} {
		wantNoControls(t, page)
		if strings.Contains(page, "<script>") || strings.Contains(page, "<b>\\") {
			t.Errorf("the page has unescaped markup from the data: %s", page)
		}
	}
	table := p.read(200, "month.csv")
	wantNoControls(t, table)
	if wantTexts(t, table, "'=cmd()|"); strings.Contains(table, "\n=cmd") || strings.Contains(table, ",=cmd") || strings.Contains(table, ",\"=cmd") {
		t.Errorf("the name of an institution is a formula: %s", table)
	}
	book, err := excelize.OpenReader(strings.NewReader(p.read(200, "month.xlsx")))
	if err != nil {
		t.Fatal(err)
	}
	if amount, err := book.GetCellValue("按清算渠道和支付方式", "E3"); err != nil || amount != "2,469,135,780.24" {
		t.Errorf("the workbook has the amount %q (%v)", amount, err)
	}
	wantTexts(t, p.read(200, "month"), "按清算渠道和支付方式", "上线以来累计数自首个报送日", "month.xlsx?month=", "月报", "泰国", "逾期报送")
	wantTexts(t, p.read(200, "month?month=2001-01"), "risknet report close")
	wantTexts(t, p.read(400, "month?month=soon"), "2026-12")

	n.days = n.days[2:] // only the day that cannot be read
	wantTexts(t, p.read(200, "month"), "该月已有报送数据")

	n.profile.SealingKeys = nil
	wantTexts(t, p.read(400, "month"), "risknet key seal")
}

// If the address names no month, the page shows the newest month that has a closed day.
func TestMonthPageFirstShowsNewestMonthWithFigures(t *testing.T) {
	n := hostileComplaints(t)
	n.days = hostileDays(t, n.sealingKeys["1"])[:1]
	p := openConsole(t, n, "month")
	wantTexts(t, p.read(200, "month"), "<option selected>"+lastMonth().Format("2006-01"))
	n.days = append(n.days, closedDay(t, n.sealingKeys["1"], time.Now().Format("2006-01-02")))
	wantTexts(t, p.read(200, "month"), "<option selected>"+time.Now().Format("2006-01"), "1,234,567,890.12")
}
