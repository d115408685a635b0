package figures

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var domesticDims = Dimensions{Rail: "unionpay", Channel: "app", Scene: "domestic", Currency: "CNY"}

func noonOn(date string) time.Time {
	t, err := time.ParseInLocation(time.DateOnly, date, time.Local)
	if err != nil {
		panic(err)
	}
	return t.Add(12 * time.Hour)
}

// closedDay returns a day with one figure, submitted ("closed") on time.
func closedDay(institution, date string, count, amount int64) Day {
	return Day{Date: date, Version: 1, ClosedAt: noonOn(date).Add(18 * time.Hour).UnixMilli(), Institution: institution, Figures: []Figure{{domesticDims, count, amount}}}
}

func mustReport(t *testing.T, month string, days ...Day) *Month {
	t.Helper()
	m, err := ReportSinceLaunch(month, nil, days, nil, noonOn("2030-01-01"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestRepeatedPaymentCountsOnce(t *testing.T) {
	app, card := domesticDims, domesticDims
	card.Channel = "pos"
	for _, c := range []struct {
		name          string
		transactionID string
		date          string
		dims          Dimensions
		amount        int64
		wantError     string
	}{
		{"the same payment again", "T-1", "2026-12-03", app, 100, ""},
		{"the same id with another amount", "T-1", "2026-12-03", app, 101, "with a different amount (1.00 earlier, 1.01 here); correct"},
		{"the same id on another day", "T-1", "2026-12-04", app, 100, "with a different day; correct"},
		{"the same id in another channel", "T-1", "2026-12-03", card, 100, "with a different channel (app earlier, pos here); correct"},
		{"the same id with another rail and no channel", "T-1", "2026-12-03", Dimensions{Rail: "other", Scene: "domestic", Currency: "CNY"}, 100, "with a different rail (unionpay earlier, other here), channel (app earlier, none here); correct"},
		{"a negative amount", "T-2", "2026-12-03", app, -1, "amount: the amount is negative"},
		{"an amount in the wrong unit", "T-2", "2026-12-03", app, maxSum, "too large"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var b Book
			if err := b.AddWithParties(Parties{}, "T-1", noonOn("2026-12-03"), app, 100); err != nil {
				t.Fatal(err)
			}
			err := b.AddWithParties(Parties{}, c.transactionID, noonOn(c.date), c.dims, c.amount)
			if (err == nil) != (c.wantError == "") || err != nil && !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("got error %v, want %q", err, c.wantError)
			}
			if days := b.Days(); len(days) != 1 || len(days[0].Figures) != 1 || days[0].Figures[0] != (Figure{app, 1, 100}) {
				t.Errorf("got days %+v, want only the first payment", days)
			}
		})
	}
	var b Book
	for range 2 {
		if err := b.AddWithParties(Parties{}, "", noonOn("2026-12-03"), app, 100); err != nil {
			t.Fatal(err)
		}
	}
	if n := b.Days()[0].Payments(); n != 2 || b.Twice != 0 { // Twice counts duplicates
		t.Errorf("got %d payments without a transaction id, want 2", n)
	}
}

// Each table must add up to the sum of the payments, even if some payments are added more than
// once.
func TestReportTablesAddUpToThePayments(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type payment struct {
			day, amount int
			dims        Dimensions
		}
		payments := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) payment {
			w := Dimensions{Rail: rapid.SampledFrom(Rails).Draw(t, "rail"), Channel: rapid.SampledFrom(Channels()).Draw(t, "channel"), Scene: rapid.SampledFrom([]string{"domestic", "inbound", "outbound"}).Draw(t, "scene"),
				Currency: rapid.SampledFrom([]string{"CNY", "JPY", "THB"}).Draw(t, "currency")}
			if w.Scene != "domestic" {
				w.Country = rapid.SampledFrom([]string{"", "TH", "HK"}).Draw(t, "country")
			}
			return payment{rapid.IntRange(1, 31).Draw(t, "day"), rapid.IntRange(0, 1e9).Draw(t, "amount"), w}
		}), 1, 60).Draw(t, "payments")
		book, want, wantCrossBorder := Book{}, map[string]Total{}, map[string]Total{}
		for i, p := range payments {
			for range rapid.IntRange(1, 3).Draw(t, "times") {
				if err := book.AddWithParties(Parties{}, fmt.Sprint("T-", i), noonOn(fmt.Sprintf("2026-12-%02d", p.day)), p.dims, int64(p.amount)); err != nil {
					t.Fatal(err)
				}
			}
			sum := want[p.dims.Currency]
			sum.Count, sum.Amount = sum.Count+1, sum.Amount+int64(p.amount)
			want[p.dims.Currency] = sum
			if p.dims.Scene != "domestic" {
				sum = wantCrossBorder[p.dims.Currency]
				sum.Count, sum.Amount = sum.Count+1, sum.Amount+int64(p.amount)
				wantCrossBorder[p.dims.Currency] = sum
			}
		}
		days := book.Days()
		for i := range days {
			days[i].Institution = fmt.Sprint("member-", i%3)
			if err := days[i].Validate(); err != nil {
				t.Fatal(err)
			}
		}
		m, err := ReportSinceLaunch("2026-12", nil, days, nil, noonOn("2027-01-02"))
		if err != nil {
			t.Fatal(err)
		}
		for name, table := range map[string][]Line{"all": m.All, "by institution": m.By, "rails": m.Rails, "rails by channel": m.RailChannels, "scenes": m.Scenes, "wallets": m.Wallets} {
			got, wantSums := map[string]Total{}, want
			if name == "wallets" {
				wantSums = wantCrossBorder
			}
			for _, line := range table {
				got[line.Currency] = Total{got[line.Currency].Count + line.Count, got[line.Currency].Amount + line.Amount}
			}
			if fmt.Sprint(got) != fmt.Sprint(wantSums) {
				t.Fatalf("%s: the lines add up to %v, want %v", name, got, wantSums)
			}
		}
	})
}

func TestReportAveragesChangesAndYearToDate(t *testing.T) {
	for _, c := range []struct {
		name, month             string
		days                    []Day
		want                    Line
		closedDays, daysInMonth int
	}{
		{"two successive months", "2026-12", []Day{closedDay("a", "2026-11-01", 10, 1000), closedDay("a", "2026-12-01", 10, 1500), closedDay("a", "2026-12-02", 11, 1501)},
			Line{Count: 21, Amount: 3001, Daily: Average{11, 1501}, Change: &Change{50, 501}, Sum: Total{31, 4001}}, 2, 31},
		{"January resets the year's total, and is compared with December", "2027-01", []Day{closedDay("a", "2026-12-31", 4, 400), closedDay("a", "2027-01-01", 3, 100)},
			Line{Count: 3, Amount: 100, Daily: Average{3, 100}, Change: &Change{-250, -750}, Sum: Total{3, 100}}, 1, 31},
		{"a January without payments has a line, because December had payments", "2027-01", []Day{closedDay("a", "2026-12-31", 4, 400), {Date: "2027-01-01", Institution: "a"}},
			Line{Change: &Change{-1000, -1000}}, 1, 31},
		{"the first month with payments has no change", "2026-03", []Day{closedDay("a", "2026-03-31", 1, 5)}, Line{Count: 1, Amount: 5, Daily: Average{1, 5}, Sum: Total{1, 5}}, 1, 31},
		{"a leap year", "2028-02", []Day{closedDay("a", "2028-02-29", 1, 5), closedDay("a", "2028-03-01", 1, 7)}, Line{Count: 1, Amount: 5, Daily: Average{1, 5}, Sum: Total{1, 5}}, 1, 29},
		{"the year's total excludes the previous year", "2026-02", []Day{closedDay("a", "2025-02-01", 1, 9), closedDay("a", "2026-02-01", 1, 5)}, Line{Count: 1, Amount: 5, Daily: Average{1, 5}, Sum: Total{1, 5}}, 1, 28},
		{"two institutions on one day", "2026-02", []Day{closedDay("a", "2026-02-01", 1, 9), closedDay("b", "2026-02-01", 1, 5)}, Line{Count: 2, Amount: 14, Daily: Average{2, 14}, Sum: Total{2, 14}}, 1, 28},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := mustReport(t, c.month, c.days...)
			c.want.Currency, c.want.Days = "CNY", c.closedDays
			if len(m.All) != 1 || m.Closed != c.closedDays || m.Days != c.daysInMonth {
				t.Fatalf("got %d of %d days closed and %d lines", m.Closed, m.Days, len(m.All))
			}
			got := m.All[0]
			if (got.Change == nil) != (c.want.Change == nil) || got.Change != nil && *got.Change != *c.want.Change {
				t.Errorf("got change %+v, want %+v", got.Change, c.want.Change)
			}
			if got.Change, c.want.Change, got.SinceLaunch = nil, nil, (Total{}); got != c.want {
				t.Errorf("got line %+v, want %+v", got, c.want)
			}
		})
	}
}

// Month-on-month changes compare daily averages. An institution's row uses only the days that it
// reported. The total has a change only if the same institutions reported in both months.
func TestMonthlyChangeRequiresSameInstitutions(t *testing.T) {
	daysOfA := []Day{closedDay("a", "2026-11-01", 10, 1000), closedDay("a", "2026-12-01", 20, 2000), closedDay("a", "2026-12-02", 20, 2000)}
	for _, c := range []struct {
		name   string
		others []Day
		want   string // the total's change in per mille, then the institutions that are new this month
	}{
		{"one institution", nil, "1000 []"},
		{"a second institution closes other days", []Day{closedDay("b", "2026-11-02", 10, 1000), closedDay("b", "2026-12-03", 5, 500)}, "500 []"},
		{"a second institution joins", []Day{closedDay("b", "2026-12-03", 1000, 1), closedDay("b", "2026-12-05", 1000, 1)}, "- [{b 2026-12-03 2026-12-05 0}]"},
		{"a second institution has left", []Day{closedDay("b", "2026-11-03", 1000, 1)}, "- []"},
	} {
		m := mustReport(t, "2026-12", append(c.others, daysOfA...)...)
		total := "-"
		if change := m.All[0].Change; change != nil {
			total = fmt.Sprint(change.Count)
		}
		if got := fmt.Sprint(total, " ", m.Joined); got != c.want {
			t.Errorf("%s: got total %s, want %s", c.name, got, c.want)
		}
		for _, line := range m.By { // one line per institution; line.Of is its name
			if line.Of == "a" && (line.Change == nil || line.Change.Count != 1000 || line.Daily.Count != 20) {
				t.Errorf("%s: institution a: got change %+v and daily average %+v", c.name, line.Change, line.Daily)
			}
		}
	}
}

func TestInstitutionWithoutClosedDayIsMissing(t *testing.T) {
	m, err := ReportSinceLaunch("2026-12", nil, []Day{closedDay("a", "2026-12-01", 1, 1), closedDay("a", "2026-12-02", 1, 1)}, nil, noonOn("2026-12-03"))
	if err != nil {
		t.Fatal(err)
	}
	if m.AddMissingInstitutions([]string{"a", "b"}, noonOn("2026-12-03")); fmt.Sprint(m.Missing) != "[{b 2026-12-01 2026-12-02 0}]" {
		t.Errorf("got missing days %v, want both days of b", m.Missing)
	}
}

func TestSpanCoversYearToDateAndPreviousMonth(t *testing.T) {
	for month, want := range map[string]string{"2026-12": "2026-01-01 2026-12-31", "2027-01": "2026-12-01 2027-01-31", "2028-02": "2028-01-01 2028-02-29", "2026-13": " ", "12-2026": " ", "": " "} {
		from, to, err := Span(month)
		if from+" "+to != want || (err == nil) != (want != " ") {
			t.Errorf("%q: got %s to %s (%v), want %s", month, from, to, err, want)
		}
	}
}

func TestRemarksListMissingLateAndCorrectedDays(t *testing.T) {
	late, corrected := closedDay("a", "2026-12-02", 1, 1), closedDay("a", "2026-12-03", 1, 1)
	late.ClosedAt = noonOn("2026-12-04").UnixMilli()
	corrected.Version, corrected.FirstClosed, corrected.ClosedAt = 3, corrected.ClosedAt, noonOn("2026-12-20").UnixMilli()
	days := []Day{closedDay("a", "2026-12-01", 1, 1), late, corrected, closedDay("b", "2026-11-30", 1, 1), closedDay("left", "2026-10-30", 1, 1)}
	m, err := ReportSinceLaunch("2026-12", nil, days, []Remark{{Institution: "a", From: "2026-12-05", To: "2026-12-05"}}, noonOn("2026-12-07"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		got  []Remark
		want string
	}{
		"missing":   {m.Missing, "[{a 2026-12-04 2026-12-04 0} {a 2026-12-06 2026-12-06 0} {b 2026-12-01 2026-12-06 0}]"},
		"late":      {m.Late, "[{a 2026-12-02 2026-12-02 0}]"},
		"corrected": {m.Corrected, "[{a 2026-12-03 2026-12-03 3}]"},
		"unread":    {m.Unread, "[{a 2026-12-05 2026-12-05 0}]"},
	} {
		if got := fmt.Sprint(c.got); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// Figures are submitted encrypted, so they cannot be validated on arrival. One institution's bogus
// figures must not corrupt the rest of the report.
func TestBogusDayDoesNotAffectOtherFigures(t *testing.T) {
	validDay := closedDay("honest", "2026-12-01", 7, 700)
	for name, d := range map[string]Day{
		"a negative sum":     {Date: "2026-12-01", Figures: []Figure{{domesticDims, 1, -700}}},
		"no payments":        {Date: "2026-12-01", Figures: []Figure{{domesticDims, 0, 700}}},
		"a huge amount":      {Date: "2026-12-01", Figures: []Figure{{domesticDims, 1, math.MaxInt64}}},
		"a made-up currency": {Date: "2026-12-01", Figures: []Figure{{Dimensions{Scene: "domestic", Currency: "<b>"}, 1, 1}}},
		"a made-up country":  {Date: "2026-12-01", Figures: []Figure{{Dimensions{Scene: "inbound", Currency: "CNY", Country: "=1"}, 1, 1}}},
		"a made-up scene":    {Date: "2026-12-01", Figures: []Figure{{Dimensions{Scene: "13800138000", Currency: "CNY"}, 1, 1}}},
		"no date":            {Date: "", Figures: []Figure{{domesticDims, 1, 1}}},
		"too many figures":   {Date: "2026-12-01", Figures: make([]Figure, maxFigures+1)},
	} {
		if err := d.Validate(); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}

	hostileDay := Day{Date: "2026-12-01", Version: 1, Institution: "=cmd()", ClosedAt: 1, Figures: []Figure{{Dimensions{"<script>", "13800138000", "domestic", "TH", "CNY", "K"}, 1, 1},
		{Dimensions{Scene: "inbound", Currency: "CNY", Wallet: "13800138000"}, 1, 1}, {Dimensions{Scene: "inbound", Currency: "CNY", Wallet: "<script>"}, 1, 1}}}
	if err := hostileDay.Validate(); err != nil {
		t.Fatal(err) // unknown rails may come from a newer release
	}
	hugeDays := make([]Day, 0, 1200)
	for i := range cap(hugeDays) {
		hugeDays = append(hugeDays, closedDay("huge", noonOn("2026-01-01").AddDate(0, 0, i%365).Format(time.DateOnly), maxSum, maxSum))
	}
	m := mustReport(t, "2026-12", append(hugeDays, validDay, hostileDay)...)
	for _, line := range m.By {
		if line.Of == "honest" && (line.Count != 7 || line.Amount != 700) || line.Amount < 0 || line.Sum.Amount < line.Amount {
			t.Errorf("got unexpected line %+v", line)
		}
	}
	var page, sheet strings.Builder
	if err := m.WriteHTML(&page, English, noonOn("2027-01-02")); err != nil {
		t.Fatal(err)
	}
	if err := m.WriteCSV(&sheet, English); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{page.String(), sheet.String()} {
		if strings.Contains(text, "<script") || strings.Contains(text, "13800138000") {
			t.Error("untrusted text from an institution appears in the report")
		}
	}
	if !strings.Contains(sheet.String(), "\n'=cmd(),CNY,") {
		t.Error("the institution name was not escaped in the CSV")
	}
}

func TestFillDerivesMissingFields(t *testing.T) {
	for _, c := range []struct {
		name             string
		dims             Dimensions
		wallet, merchant string
		want             string
	}{
		{"no country, rail or scene", Dimensions{}, "", "", "other  domestic  CNY"},
		{"a foreign wallet", Dimensions{}, "TH", "CN", "cross_border  inbound TH CNY"},
		{"a merchant abroad", Dimensions{Channel: "app"}, "", "HK", "cross_border app outbound HK CNY"},
		{"digital yuan", Dimensions{Channel: "ecny"}, "CN", "CN", "ecny ecny domestic  CNY"},
		{"a given rail", Dimensions{Rail: "unionpay"}, "TH", "", "unionpay  inbound TH CNY"},
		{"a wallet and a merchant abroad", Dimensions{}, "TH", "HK", "scene: required"},
		{"a wallet and a merchant abroad, and a given scene", Dimensions{Scene: "outbound"}, "TH", "HK", "cross_border  outbound HK CNY"},
		{"an inbound payment with a Chinese wallet", Dimensions{Scene: "inbound"}, "CN", "CN", "scene: the payment is inbound"},
	} {
		w := c.dims
		w.Currency = "CNY"
		got := ""
		if err := w.Fill(c.wallet, c.merchant); err != nil {
			got = err.Error()
		} else {
			got = strings.Join([]string{w.Rail, w.Channel, w.Scene, w.Country, w.Currency}, " ")
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	for _, c := range []struct {
		parse      func(string) (string, error)
		text, want string
	}{
		{ParseRail, " 银联 ", "unionpay"}, {ParseRail, "NUCC", "netsunion"}, {ParseRail, "Cross-Border", "cross_border"}, {ParseRail, "6222021234567890", ""},
		{ParseChannel, "quick_pay", "other"}, {ParseChannel, "代扣", "other"}, {ParseChannel, "付款码", "qr_dynamic"},
		{ParseChannel, "小程序", "mini_program"}, {ParseChannel, "QR Static", "qr_static"}, {ParseChannel, "ＡＰＰ", "app"}, {ParseChannel, "13800138000", ""},
		{ParseScene, "外包内用", "inbound"}, {ParseScene, "abroad", ""},
	} {
		if got, err := c.parse(c.text); got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%q: got %q (%v), want %q", c.text, got, err, c.want)
		}
	}
}

func TestFormatNumbersAndCountries(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{Money(0, "CNY"), "0.00"}, {Money(123456789012345, "CNY"), "1,234,567,890,123.45"}, {Money(1234, "JPY"), "1,234"}, {Money(1234567, "KWD"), "1,234.567"},
		{percent(31), "+3.1%"}, {percent(-5), "-0.5%"}, {percent(0), "+0.0%"}, {percent(12345), "+1,234.5%"},
		{Chinese.shortNumber(1_234_567_890), "12.35亿"}, {English.shortNumber(1_234_567_890), "1.23 billion"}, {English.shortNumber(999_999), "999,999"}, {Chinese.shortNumber(1_500_000_000_000), "1.50万亿"},
		{Chinese.countryName("TW"), "中国台湾"}, {Chinese.countryName("TH"), "泰国"}, {English.countryName("TH"), "Thailand"}, {English.countryName(""), "Not stated"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestPageShowsFractionalAverageAndRiskTable(t *testing.T) {
	m := mustReport(t, "2026-12", closedDay("a", "2026-12-01", 1, 1), Day{Date: "2026-12-02", Institution: "a"}, Day{Date: "2026-12-03", Institution: "a"})
	m.Known = []RiskStatistic{{What: Checked, Count: 7}} // the risk statistics
	var page strings.Builder
	if err := m.WriteHTML(&page, English, noonOn("2027-01-02")); err != nil {
		t.Fatal(err)
	}
	if text := page.String(); !strings.Contains(text, "<td>0.3</td>") || !strings.Contains(text, "<b>0.3</b>") {
		t.Error("the daily average of one payment in three days is not shown as 0.3")
	}
	_, riskSection, _ := strings.Cut(page.String(), "<h2>Risk control</h2>")
	head, _, _ := strings.Cut(riskSection, "</thead>")
	if strings.Count(head, "<th") != 3 || !strings.Contains(head, ">Number</th>") { // two <th> cells, and <thead> matches too
		t.Errorf("risk control table: got header %s, want two columns", head)
	}
}

func TestChinesePageHasNoEnglishText(t *testing.T) {
	m := mustReport(t, "2026-12", closedDay("a", "2026-11-30", 1, 1), closedDay("a", "2026-12-01", 1, 1), closedDay("b", "2026-12-02", 1, 1))
	var page strings.Builder
	if err := m.WriteHTML(&page, Chinese, noonOn("2027-01-02")); err != nil {
		t.Fatal(err)
	}
	_, body, _ := strings.Cut(page.String(), "<body>")
	// An English label begins with a capitalised word. Currency codes do not.
	if text := regexp.MustCompile(`>[A-Z][a-z]{3,}[^<]*<`).FindString(body); text != "" {
		t.Errorf("%q is not translated", text)
	}
}

func BenchmarkBook(b *testing.B) {
	b.ReportAllocs()
	var book Book
	for i := range b.N {
		if err := book.AddWithParties(Parties{}, fmt.Sprint("2026120300000000", i), noonOn("2026-12-03"), domesticDims, 100); err != nil {
			b.Fatal(err)
		}
	}
}
