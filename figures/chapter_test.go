package figures

import (
	"fmt"
	"strings"
	"testing"
)

func inYuanBy(rail, channel string, count, amount int64) Figure {
	return Figure{Words{Rail: rail, Channel: channel, Scene: "domestic", Currency: "CNY"}, count, amount}
}

func byWallet(wallet, country string, count, amount int64) Figure {
	return Figure{Words{Rail: "cross_border", Channel: "qr_static", Scene: "inbound", Country: country, Currency: "CNY", Wallet: wallet}, count, amount}
}

func dayWith(date string, list ...Figure) Day {
	return Day{Date: date, Version: 1, Institution: "a", Figures: list}
}

func wantRows(t *testing.T, table *Table, want ...string) {
	t.Helper()
	var got []string
	for _, row := range table.Rows {
		got = append(got, strings.Join(row, "|"))
	}
	if got, want := strings.Join(got, "\n"), strings.Join(want, "\n"); got != want {
		t.Errorf("%s has\n%s\nwant\n%s", table.Title, got, want)
	}
}

// The ledger has the hashes of these texts, so they must never change. The first is the text of
// release e40fe86b.
func TestTextsOfHashesAreFrozen(t *testing.T) {
	day := dayWith("2026-12-03", byWallet("", "TH", 2, 300), inYuanBy("unionpay", "app", 1, 5))
	day.Salt = []byte{1, 2}
	named := day
	named.Figures = []Figure{byWallet("kplus", "TH", 2, 300), day.Figures[1]}
	earlier := EarlierTotals{Launched: "2023-09-01", Until: "2026-09-30", Version: 2, Salt: []byte{3}, Figures: named.Figures}
	const withWallets = `"cross_border" "qr_static" "inbound" "TH" "CNY" [6b706c7573] 2 300` + "\n" + `"unionpay" "app" "domestic" "" "CNY" [] 1 5` + "\n"
	for want, got := range map[string][]byte{
		"2026-12-03\n1\n0102\n" + `"cross_border" "qr_static" "inbound" "TH" "CNY" 2 300` + "\n" + `"unionpay" "app" "domestic" "" "CNY" 1 5` + "\n": day.Commits(),
		"closed day 2\n2026-12-03\n1\n0102\n" + withWallets:             named.Commits(),
		"earlier totals\n2023-09-01\n2026-09-30\n2\n03\n" + withWallets: earlier.Commits(),
	} {
		if string(got) != want {
			t.Errorf("the text is\n%s\nwant\n%s", got, want)
		}
	}
	if string(named.WithoutWallets().Commits()) != string(day.Commits()) {
		t.Error("without its wallets, a day does not have the text of the first format")
	}
}

func TestFirstChapterHasRailsByChannelAndWalletsByName(t *testing.T) {
	m := makeReport(t, "2027-01",
		dayWith("2025-06-01", inYuanBy("unionpay", "app", 1000, 1000)),
		dayWith("2026-12-31", inYuanBy("unionpay", "qr_static", 100, 10_000), byWallet("kplus", "TH", 4, 800)),
		dayWith("2027-01-01", inYuanBy("netsunion", "app", 2, 90_000), inYuanBy("unionpay", "qr_static", 100, 8_000), inYuanBy("unionpay", "qr_dynamic", 120, 10_000)),
		dayWith("2027-01-02", inYuanBy("unionpay", "mini_program", 1, 1), byWallet("kplus", "TH", 3, 600), byWallet("kplus", "", 5, 1000), byWallet("", "KR", 1, 2)),
		dayWith("2027-02-01", inYuanBy("ecny", "app", 7, 7)))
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
		t.Errorf("the summary says\n%s\nwant\n%s", got, want)
	}
	if got := m.Summary(English).Overview; !strings.Contains(got, "up 11.5% and 407.4% on the month before") || !strings.Contains(got, "Some days are not closed") {
		t.Errorf("the overview is %q", got)
	}
}

func TestTotalsSinceLaunchCountEachPaymentOnce(t *testing.T) {
	days := []Day{closedDay("a", "2026-10-31", 1, 1), closedDay("a", "2026-11-15", 10, 10), closedDay("a", "2026-11-16", 100, 100)}
	for _, c := range []struct {
		name, until, note string
		want              int64
	}{
		{"earlier totals end before the first closed day", "2026-10-30", "for 2023-09-01 to 2026-10-30", 5111},
		{"they include two closed days", "2026-11-15", "for 2023-09-01 to 2026-11-15", 5100},
		{"they end with the month", "2026-11-30", "for 2023-09-01 to 2026-11-30", 5000},
		{"they end after the month", "2026-12-01", "the first closed day, 2026-10-31", 111},
	} {
		earlier := &EarlierTotals{Launched: "2023-09-01", Until: c.until, Version: 1, Figures: []Figure{{domesticWords, 5000, 5000}}}
		m, err := ReportSinceLaunch("2026-11", earlier, days, nil, noonOf("2026-12-05"))
		if err != nil {
			t.Fatal(err)
		}
		line, note := m.RailChannels[0], m.RailTable(English).Note
		if line.SinceLaunch != (Total{c.want, c.want}) || line.Count != 110 || line.Sum.Count != 111 || len(m.By) != 1 || !strings.Contains(note, c.note) {
			t.Errorf("%s: %+v, %q; want %d since launch", c.name, line, note, c.want)
		}
	}
}

// If an institution begins to name wallets, each wallet seems to grow, although no payment has changed.
func TestWalletHasNoChangeIfItWasNamedOnSomeDaysOnly(t *testing.T) {
	m := makeReport(t, "2026-12", dayWith("2026-11-01", byWallet("", "TH", 9, 9)), dayWith("2026-11-02", byWallet("kplus", "TH", 9, 9)), dayWith("2026-12-01", byWallet("kplus", "TH", 9, 9)))
	if wallet, all := m.ForeignWallets[0], m.AllForeignWallets[0]; wallet.Of != "kplus" || wallet.Change != nil || all.Change == nil || *all.Change != (Change{}) {
		t.Errorf("the wallet has %+v, and all wallets have %+v", wallet, all)
	}
	if note := m.WalletTable(English).Note; !strings.Contains(note, "only some days") {
		t.Errorf("the note is %q", note)
	}
}

func TestPaymentInTwoFilesKeepsItsWallet(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"kplus", "", "kplus 1 100"}, {"", "kplus", "kplus 1 100"}, {"kplus", "kplus", "kplus 1 100"},
		{"kplus", "truemoney", "another wallet (kplus, and here truemoney)"},
	} {
		var b Book
		got := ""
		for _, wallet := range []string{c.first, c.second, c.first} {
			if err := b.Add("T-1", noonOf("2026-12-03"), byWallet(wallet, "TH", 0, 0).Words, 100); err != nil {
				got = err.Error()
			}
		}
		if list := b.Days()[0].Figures; got == "" && len(list) == 1 {
			got = fmt.Sprint(list[0].Wallet, " ", list[0].Count, " ", list[0].Amount)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q and then %q: %q, want %q", c.first, c.second, got, c.want)
		}
	}
}
