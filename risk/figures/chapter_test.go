package figures

import (
	"fmt"
	"strings"
	"testing"
)

func domesticFigure(rail, channel string, count, amount int64) Figure {
	return Figure{Dimensions{Rail: rail, Channel: channel, Scene: "domestic", Currency: "CNY"}, count, amount}
}

func walletFigure(wallet, country string, count, amount int64) Figure {
	return Figure{Dimensions{Rail: "cross_border", Channel: "qr_static", Scene: "inbound", Country: country, Currency: "CNY", Wallet: wallet}, count, amount}
}

func newDay(date string, figures ...Figure) Day {
	return Day{Date: date, Version: 1, Institution: "a", Figures: figures}
}

func wantRows(t *testing.T, table *Table, want ...string) {
	t.Helper()
	var got []string
	for _, row := range table.Rows {
		got = append(got, strings.Join(row, "|"))
	}
	if got, want := strings.Join(got, "\n"), strings.Join(want, "\n"); got != want {
		t.Errorf("%s: got\n%s\nwant\n%s", table.Title, got, want)
	}
}

// The ledger stores hashes of these texts, so they must never change. The text without wallets
// has the original format, from release v0.2.0.
func TestCommitmentTextIsStable(t *testing.T) {
	day := newDay("2026-12-03", walletFigure("", "TH", 2, 300), domesticFigure("unionpay", "app", 1, 5))
	day.Salt = []byte{1, 2}
	dayWithWallets := day
	dayWithWallets.Figures = []Figure{walletFigure("kplus", "TH", 2, 300), day.Figures[1]}
	earlier := EarlierTotals{Launched: "2023-09-01", Until: "2026-09-30", Version: 2, Salt: []byte{3}, Figures: dayWithWallets.Figures}
	const withWallets = `"cross_border" "qr_static" "inbound" "TH" "CNY" [6b706c7573] 2 300` + "\n" + `"unionpay" "app" "domestic" "" "CNY" [] 1 5` + "\n"
	for want, got := range map[string][]byte{
		"2026-12-03\n1\n0102\n" + `"cross_border" "qr_static" "inbound" "TH" "CNY" 2 300` + "\n" + `"unionpay" "app" "domestic" "" "CNY" 1 5` + "\n": day.CommitmentText(),
		"closed day 2\n2026-12-03\n1\n0102\n" + withWallets:             dayWithWallets.CommitmentText(),
		"earlier totals\n2023-09-01\n2026-09-30\n2\n03\n" + withWallets: earlier.CommitmentText(),
	} {
		if string(got) != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
	if string(dayWithWallets.WithoutWallets().CommitmentText()) != string(day.CommitmentText()) {
		t.Error("WithoutWallets did not restore the first format")
	}
}

func TestRailAndWalletTables(t *testing.T) {
	m := mustReport(t, "2027-01",
		newDay("2025-06-01", domesticFigure("unionpay", "app", 1000, 1000)),
		newDay("2026-12-31", domesticFigure("unionpay", "qr_static", 100, 10_000), walletFigure("kplus", "TH", 4, 800)),
		newDay("2027-01-01", domesticFigure("netsunion", "app", 2, 90_000), domesticFigure("unionpay", "qr_static", 100, 8_000), domesticFigure("unionpay", "qr_dynamic", 120, 10_000)),
		newDay("2027-01-02", domesticFigure("unionpay", "mini_program", 1, 1), walletFigure("kplus", "TH", 3, 600), walletFigure("kplus", "", 5, 1000), walletFigure("", "KR", 1, 2)),
		newDay("2027-02-01", domesticFigure("ecny", "app", 7, 7)))
	wantRows(t, m.RailTable(Chinese),
		"银联|小程序|CNY|1|0.01|0.5|0.01|–|–|1|0.01",
		"银联|App|CNY|0|0.00|0.0|0.00|–|–|1,000|10.00",
		"银联|扫码|CNY|220|180.00|110|90.00|+10.0%|-10.0%|320|280.00",
		"银联|小计|CNY|221|180.01|111|90.01|+10.5%|-10.0%|1,321|290.01",
		"网联|App|CNY|2|900.00|1.0|450.00|–|–|2|900.00",
		"跨境统一网关|扫码|CNY|9|16.02|4.5|8.01|+12.5%|+0.1%|13|24.02",
		"合计||CNY|232|1,096.03|116|548.02|+11.5%|+407.4%|1,336|1,214.03")
	wantRows(t, m.WalletTable(English),
		"K PLUS|Thailand|CNY|8|16.00|4.0|8.00|+0.0%|+0.0%|12|24.00",
		"Not stated|South Korea|CNY|1|0.02|0.5|0.01|–|–|1|0.02",
		"Total||CNY|9|16.02|4.5|8.01|+12.5%|+0.1%|13|24.02")
	const want = "银联：日均111笔、90.01元，环比分别增长10.5%、下降10.0%；上线以来累计1,321笔、290.01元。其中，小程序日均0.5笔、0.01元；扫码日均110笔、90.00元，环比分别增长10.0%、下降10.0%。"
	if got := m.Summary(Chinese).Rails[0]; got != want {
		t.Errorf("got summary\n%s\nwant\n%s", got, want)
	}
	if got := m.Summary(English).Overview; !strings.Contains(got, "up 11.5% and 407.4% from the previous month") || !strings.Contains(got, "Some days were not reported") {
		t.Errorf("got unexpected overview %q", got)
	}
}

func TestTotalsSinceLaunchCountEachPaymentOnce(t *testing.T) {
	days := []Day{closedDay("a", "2026-10-31", 1, 1), closedDay("a", "2026-11-15", 10, 10), closedDay("a", "2026-11-16", 100, 100)}
	for _, c := range []struct {
		name, until, note string
		want              int64
	}{
		{"earlier totals end before the first closed day", "2026-10-30", "totals (2023-09-01 to 2026-10-30", 5111},
		{"earlier totals include two closed days", "2026-11-15", "totals (2023-09-01 to 2026-11-15", 5100},
		{"earlier totals end with the month", "2026-11-30", "totals (2023-09-01 to 2026-11-30", 5000},
		{"earlier totals end after the month", "2026-12-01", "the first reported day, 2026-10-31", 111},
	} {
		earlier := &EarlierTotals{Launched: "2023-09-01", Until: c.until, Version: 1, Figures: []Figure{{domesticDims, 5000, 5000}}}
		m, err := ReportSinceLaunch("2026-11", earlier, days, nil, noonOn("2026-12-05"))
		if err != nil {
			t.Fatal(err)
		}
		line, note := m.RailChannels[0], m.RailTable(English).Note
		// m.By has one line per institution.
		if line.SinceLaunch != (Total{c.want, c.want}) || line.Count != 110 || line.Sum.Count != 111 || len(m.By) != 1 || !strings.Contains(note, c.note) {
			t.Errorf("%s: got line %+v and note %q; want %d since launch", c.name, line, note, c.want)
		}
	}
}

// When an institution starts reporting wallet names, each wallet would appear to grow even if
// payments are unchanged. The report must omit the month-on-month change in that case.
func TestWalletChangeOmittedWhenNamesAreIncomplete(t *testing.T) {
	m := mustReport(t, "2026-12", newDay("2026-11-01", walletFigure("", "TH", 9, 9)), newDay("2026-11-02", walletFigure("kplus", "TH", 9, 9)), newDay("2026-12-01", walletFigure("kplus", "TH", 9, 9)))
	if wallet, total := m.ForeignWallets[0], m.AllForeignWallets[0]; wallet.Of != "kplus" || wallet.Change != nil || total.Change == nil || *total.Change != (Change{}) {
		t.Errorf("got wallet %+v and total %+v, want a change only for the total", wallet, total)
	}
	if note := m.WalletTable(English).Note; !strings.Contains(note, "only some days") {
		t.Errorf("got unexpected note %q", note)
	}
}

func TestDuplicatePaymentKeepsWallet(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"kplus", "", "kplus 1 100"}, {"", "kplus", "kplus 1 100"}, {"kplus", "kplus", "kplus 1 100"},
		{"kplus", "truemoney", "a different wallet (kplus earlier, truemoney here)"},
	} {
		var b Book
		got := ""
		for _, wallet := range []string{c.first, c.second, c.first} {
			// The field Words holds the figure's Dimensions.
			if err := b.AddWithParties(Parties{}, "T-1", noonOn("2026-12-03"), walletFigure(wallet, "TH", 0, 0).Dimensions, 100); err != nil {
				got = err.Error()
			}
		}
		if figures := b.Days()[0].Figures; got == "" && len(figures) == 1 {
			got = fmt.Sprint(figures[0].Wallet, " ", figures[0].Count, " ", figures[0].Amount)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q and then %q: got %q, want %q", c.first, c.second, got, c.want)
		}
	}
}
