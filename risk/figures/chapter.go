package figures

import (
	"cmp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// This file renders the first chapter of a monthly report as tables, charts and prose. The chapter
// breaks payments down by rail and channel, and then by foreign wallet.
//
// A rail is the clearing network that carries a payment. A channel is the payment method, such as
// an app or a QR code. In each table row, the field Line.Of holds the name of the rail or wallet.
// The field is empty in a total row.

// channelDisplayOrder lists the channels in display order.
var channelDisplayOrder = []string{"mini_program", "app", "code", "pos", "offline", "web", "transfer", "ecny", otherKey, ""}

// chapterChannelNames holds display names for channels. Channels not listed here use
// scenarioNames.
var chapterChannelNames = map[string]localizedName{"code": {"QR code", "扫码"}, "pos": {"Terminal", "POS 终端"}, "offline": {"Other offline", "其他线下"}}

// displayedChannel returns the channel under which a payment is shown. Static and dynamic QR codes
// are combined.
func (d *Dimensions) displayedChannel() string {
	switch d.Channel {
	case "qr_static", "qr_dynamic":
		return "code"
	case "pos":
		return d.Channel
	}
	return d.scenario()
}

func (l Language) channelName(channel string) string {
	if n, ok := chapterChannelNames[channel]; ok {
		return l.choose(n)
	}
	return l.displayName(scenarioNames, channel)
}

// sortByRailAndChannel sorts lines into a fixed order that does not depend on the amounts.
func sortByRailAndChannel(lines []Line) {
	slices.SortFunc(lines, func(a, b Line) int {
		return cmp.Or(compareCurrencies(a.Currency, b.Currency), slices.Index(Rails, a.Of)-slices.Index(Rails, b.Of),
			slices.Index(channelDisplayOrder, a.Channel)-slices.Index(channelDisplayOrder, b.Channel))
	})
}

// findLine returns the line with the given name (Line.Of) and currency, or nil.
func findLine(lines []Line, name, currency string) *Line {
	if i := slices.IndexFunc(lines, func(line Line) bool { return line.Of == name && line.Currency == currency }); i >= 0 {
		return &lines[i]
	}
	return nil
}

func newChapterTable(l Language, title string, textColumns ...string) *Table {
	// Texts is the number of text columns, including the currency.
	table := &Table{Title: l.translate(title), Texts: len(textColumns) + 1, Groups: l.translateAll(slices.Concat(columnGroups[:3], []string{"{report}Since launch"}))}
	table.Head = l.translateAll(slices.Concat(textColumns, []string{"{report}Currency"}, numberColumns[:6], []string{"{report}Payments since launch", "{report}Amount since launch"}))
	return table
}

func (t *Table) addChapterRow(line *Line, texts ...string) {
	t.Rows = append(t.Rows, append(texts, line.numberCells(line.SinceLaunch)...))
}

func (t *Table) addSumRow(line *Line, texts ...string) {
	t.SumRows = append(t.SumRows, len(t.Rows))
	t.addChapterRow(line, texts...)
}

// RailTable returns the table of rails by channel, or nil if there are no payments. It includes a
// total per currency, and a subtotal for each rail with several channels.
func (m *Month) RailTable(l Language) *Table {
	lines := m.RailChannels
	if len(lines) == 0 {
		return nil
	}
	table := newChapterTable(l, "{report}By rail and channel", "{report}Rail", "{report}Channel")
	table.Note = m.launchNote(l)
	isSameRail := func(i, j int) bool {
		return j >= 0 && j < len(lines) && lines[i].Of == lines[j].Of && lines[i].Currency == lines[j].Currency
	}
	for i := range lines {
		line := &lines[i]
		rail := l.displayName(railNames, line.Of)
		table.addChapterRow(line, rail, l.channelName(line.Channel))
		if isSameRail(i, i-1) && !isSameRail(i, i+1) {
			table.addSumRow(findLine(m.Rails, line.Of, line.Currency), rail, l.translate("{report}Subtotal"))
		}
		if i+1 == len(lines) || lines[i+1].Currency != line.Currency {
			table.addSumRow(findLine(m.All, "", line.Currency), l.translate("{report}Total"), "")
		}
	}
	return table
}

// WalletTable returns the table of foreign wallets, with a total per currency. It returns nil if no
// foreign wallet was used.
func (m *Month) WalletTable(l Language) *Table {
	lines := m.ForeignWallets
	if len(lines) == 0 {
		return nil
	}
	table := newChapterTable(l, "{report}Foreign wallets by name", "{report}Foreign wallet", "{report}Country or region")
	table.Note = l.render(i18n.Textf("{report}These payments are also included in the table by rail and channel."))
	if m.walletsPartlyNamed {
		table.Note = l.joinSentences(table.Note, i18n.Textf("{report}Month-on-month changes are omitted for individual wallets, because an institution reported wallet names for only some days of this month and the previous one."))
	}
	for i := range lines {
		line := &lines[i]
		table.addChapterRow(line, l.walletName(line.Of), l.countryName(line.Country))
		if i+1 == len(lines) || lines[i+1].Currency != line.Currency {
			table.addSumRow(findLine(m.AllForeignWallets, "", line.Currency), l.translate("{report}Total"), "")
		}
	}
	return table
}

// NamedLine is a [Line] with a display name, such as "UnionPay · App".
type NamedLine struct {
	Name string
	*Line
}

// yuanLines returns the CNY lines that have payments this month, with their display names.
func yuanLines(lines []Line, displayName func(*Line) string) (named []NamedLine) {
	for i := range lines {
		if line := &lines[i]; line.Currency == "CNY" && line.Count > 0 {
			named = append(named, NamedLine{displayName(line), line})
		}
	}
	return named
}

// Comparison is a bar chart that compares the average daily CNY amounts of several lines.
type Comparison struct {
	Title string
	Lines []NamedLine
}

// maxChartedWallets limits the number of wallets in a chart. The table lists all wallets.
const maxChartedWallets = 12

// RailComparison returns the chart of rails by channel, or nil if there is nothing to compare.
func (m *Month) RailComparison(l Language) *Comparison {
	return newComparison(l.translate("{report}Daily amount by rail and channel, CNY"),
		yuanLines(m.RailChannels, func(line *Line) string {
			return l.displayName(railNames, line.Of) + " · " + l.channelName(line.Channel)
		}))
}

// WalletComparison returns the chart of the largest foreign wallets, or nil if there is nothing to
// compare.
func (m *Month) WalletComparison(l Language) *Comparison {
	lines := m.foreignWalletLines(l)
	return newComparison(l.translate("{report}Daily amount of the largest foreign wallets, CNY"), lines[:min(len(lines), maxChartedWallets)])
}

func newComparison(title string, lines []NamedLine) *Comparison {
	if len(lines) < 2 || !slices.ContainsFunc(lines, func(line NamedLine) bool { return line.Daily.Amount > 0 }) {
		return nil
	}
	return &Comparison{title, lines}
}

// foreignWalletLines returns the foreign wallets with CNY payments this month, largest amount first.
func (m *Month) foreignWalletLines(l Language) []NamedLine {
	return yuanLines(m.ForeignWallets, func(line *Line) string {
		brand := l.walletName(line.Of)
		switch line.Of {
		case "":
			brand = l.render(i18n.Textf("{report}Wallets without a name"))
		case OtherWallet:
			brand = l.render(i18n.Textf("{report}Other wallets"))
		}
		if line.Country == "" {
			return brand
		}
		return l.render(i18n.Textf("{report}%s (%s)", brand, l.countryName(line.Country)))
	})
}

// Summary is the first chapter in prose. It covers only CNY payments.
type Summary struct {
	Overview string
	Rails    []string // a paragraph for each rail
	Wallets  string   // empty if no foreign wallet was used
}

// maxDescribedWallets limits the wallets mentioned in the summary.
const maxDescribedWallets = 5

// Summary returns the first chapter in prose.
func (m *Month) Summary(l Language) (s Summary) {
	total := findLine(m.All, "", "CNY")
	if total == nil {
		return s
	}
	s.Overview = l.render(i18n.Textf("{report}In %s, the number of payments in yuan was %s, for a total of %s CNY. ",
		m.monthName(l), l.shortNumber(total.Count), l.shortYuan(total.Amount))) + l.describe(l.render(i18n.Textf("{report}All rails: ")), total, nil)
	if len(m.Missing)+len(m.Unread) > 0 {
		s.Overview = l.joinSentences(s.Overview, i18n.Textf("{report}Some days were not reported or cannot be read, so they are not included; see the remarks."))
	}
	for _, rail := range Rails {
		if line := findLine(m.Rails, rail, "CNY"); line != nil && line.Count > 0 {
			channels := yuanLines(m.RailChannels, func(line *Line) string { return l.channelName(line.Channel) })
			channels = slices.DeleteFunc(channels, func(c NamedLine) bool { return c.Of != rail })
			s.Rails = append(s.Rails, l.describe(l.render(i18n.Textf("{report}%s: ", l.displayName(railNames, rail))), line, channels))
		}
	}
	if line := findLine(m.AllForeignWallets, "", "CNY"); line != nil && line.Count > 0 {
		largest := m.foreignWalletLines(l)
		s.Wallets = l.describe(l.render(i18n.Textf("{report}Foreign wallets used domestically: ")), line, largest[:min(len(largest), maxDescribedWallets)])
	}
	return s
}

// describe returns a paragraph about a table line and its breakdown into parts. The breakdown is
// omitted if it has only one part.
func (l Language) describe(prefix string, line *Line, parts []NamedLine) string {
	text := l.render(i18n.Textf("{report}%s%s; since launch, %s payments and %s CNY.", prefix, l.describeAverage(line),
		l.shortNumber(line.SinceLaunch.Count), l.shortYuan(line.SinceLaunch.Amount)))
	if len(parts) < 2 {
		return text
	}
	var clauses []string
	for _, part := range parts {
		clauses = append(clauses, l.render(i18n.Textf("{report}%s: %s", part.Name, l.describeAverage(part.Line))))
	}
	return l.render(i18n.Textf("{report}%s %s.", text, strings.Join(clauses, l.render(i18n.Textf("{report}. ")))))
}

func (l Language) describeAverage(line *Line) string {
	text := l.render(i18n.Textf("{report}%s payments and %s CNY a day", line.shortDailyCount(l), l.shortYuan(line.Daily.Amount)))
	if line.Change == nil {
		return text
	}
	count, amount := line.Change.Count, line.Change.Amount
	amountChange := l.describeChange(amount)
	if count > 0 && amount > 0 || count < 0 && amount < 0 { // same direction: "up 1% and 2%"
		amountChange = percent(amount)[1:]
	}
	return l.render(i18n.Textf("{report}%s, %s and %s from the previous month", text, l.describeChange(count), amountChange))
}

func (l Language) describeChange(perMille int64) string {
	switch {
	case perMille > 0:
		return l.render(i18n.Textf("{report}up %s", percent(perMille)[1:]))
	case perMille < 0:
		return l.render(i18n.Textf("{report}down %s", percent(perMille)[1:]))
	}
	return l.render(i18n.Textf("{report}unchanged"))
}

// joinSentences returns a text with one more sentence.
func (l Language) joinSentences(text string, sentence i18n.Text) string {
	return l.render(i18n.Textf("{sentences}%s %s", text, l.render(sentence)))
}
