package figures

import (
	"fmt"
	"strconv"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"github.com/risknet/risknet/risk"
)

// Language is the language of a report.
type Language string

// The supported languages.
const (
	English Language = "en"
	Chinese Language = "zh"
)

// methodNote is the footnote that explains the tables.
const methodNote = "Each row shows amounts in its own currency. Daily averages include only days with reported figures. An institution's averages include only the days reported by that institution. The Change columns compare this month's daily average with the previous month's. A dash (–) means that the previous month has no figures, or that different institutions reported in the two months."

// translations maps the English strings of a report to Chinese. Names of clearing networks,
// channels and so on are in separate maps.
var translations = map[string]string{
	"Payments in %s": "%s支付业务月报", "Institutions": "报送机构", "Closed days": "已报送天数", "%d of %d": "%d／%d", "Created on": "制表日期",
	"All payments": "总计", "By institution (CNY only)": "按机构（仅人民币）", "By rail": "按清算渠道", "By scenario": "按支付场景", "Cross-border wallets": "跨境钱包",
	"Institution": "机构", "Rail": "清算渠道", "Scenario": "支付场景", "Wallet": "业务方向", "Country or region": "国家和地区", "Currency": "币种",
	"Payments": "笔数", "Amount": "金额", "Daily payments": "日均笔数", "Daily amount": "日均金额", "Change in daily payments": "日均笔数环比",
	"Change in daily amount": "日均金额环比", "Payments since January": "本年累计笔数", "Amount since January": "本年累计金额",
	"This month": "本月", "Daily average": "日均", "Change": "日均环比", "Since January": "本年累计",
	"Payments each day": "每日笔数", "Amount each day, CNY": "每日金额（人民币元）", "Payments in CNY": "人民币笔数", "Amount, CNY": "金额（人民币元）", "Daily amount, CNY": "日均金额（人民币元）", "Remarks": "报送情况说明", "Remark": "情况", "From": "起", "To": "止",
	"Not closed": "未报送", "No figures for the previous month": "上月未报送", "Corrected": "已更正", "Closed late": "逾期报送", "Cannot be read": "无法读取，未计入", "Does not match the ledger": "与账本不一致", "Risk control": "风险防控", "Figure": "指标", "Number": "数量", "version %d": "第 %d 版",
	"By rail and channel": "按清算渠道和支付方式", "Channel": "支付方式", "Foreign wallets by name": "境外钱包（按名称）", "Foreign wallet": "钱包名称", "Subtotal": "小计", "Total": "合计",
	"Since launch": "上线以来累计", "Payments since launch": "上线以来累计笔数", "Amount since launch": "上线以来累计金额",
	"Daily amount by rail and channel, CNY": "各清算渠道、支付方式日均金额（人民币元）", "Daily amount of the largest foreign wallets, CNY": "主要境外钱包日均金额（人民币元）",
	"Payments this month": "业务开展情况", "Rails": "各清算渠道业务情况", "Foreign wallets": "境外钱包业务情况", "Day by day": "每日交易情况", "Further tables": "分类统计",
	"Peak day": "日交易峰值", "Change on the year before": "同比",
	"Payments a year before": "上年同月笔数", "Amount a year before": "上年同月金额",
	"Daily payments, year on year": "日均笔数同比", "Daily amount, year on year": "日均金额同比",
	"How the figures are calculated": "统计口径", "Date": "日期",
	methodNote: "金额单位为该行币种的元（或该币种的基本单位）。日均按已报送天数计算，各机构按其自身已报送天数计算。环比为本月日均与上月日均之比较，“–”表示上月无数据，或两个月的报送机构不同。",
}

func (l Language) translate(text string) string {
	if zh, ok := translations[text]; l == Chinese && ok {
		return zh
	}
	return text
}

func (l Language) translateAll(texts []string) (translated []string) {
	for _, text := range texts {
		translated = append(translated, l.translate(text))
	}
	return translated
}

// format is fmt.Sprintf with a separate format string for each language.
func (l Language) format(english, chinese string, args ...any) string {
	return fmt.Sprintf(l.choose(localizedName{english, chinese}), args...)
}

func (l Language) choose(n localizedName) string {
	if l == Chinese {
		return n.zh
	}
	return n.en
}

func (l Language) displayName(names map[string]localizedName, key string) string {
	if n, ok := names[key]; ok {
		return l.choose(n)
	}
	return key
}

// officialRegions holds the region names used in official Chinese documents. They take precedence
// over the names from golang.org/x/text/language/display.
var officialRegions = map[string]string{"HK": "中国香港", "MO": "中国澳门", "TW": "中国台湾"}

// countryName returns the name for an ISO 3166 country code.
func (l Language) countryName(code string) string {
	region, err := language.ParseRegion(code)
	if code == "" || err != nil {
		return l.displayName(scenarioNames, "")
	}
	if l == Chinese {
		if name := officialRegions[code]; name != "" {
			return name
		}
		return display.Regions(language.Chinese).Name(region)
	}
	return display.English.Regions().Name(region)
}

// percent formats a per mille value as a signed percentage, such as +3.1%.
func percent(perMille int64) string {
	sign := "+"
	if perMille < 0 {
		sign, perMille = "-", -perMille
	}
	return fmt.Sprintf("%s%s.%d%%", sign, withCommas(perMille/10), perMille%10)
}

// withCommas formats a number with separators, as in 1,234,567.
func withCommas(n int64) string {
	digits := strconv.FormatInt(n, 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Money formats an amount in the main unit of the currency, without the currency's code.
func Money(minor int64, currency string) string {
	decimals, ok := risk.Decimals(currency)
	if !ok {
		decimals = 2
	}
	digits := fmt.Sprintf("%0*d", decimals+1, minor)
	wholeUnits, _ := strconv.ParseInt(digits[:len(digits)-decimals], 10, 64)
	if decimals == 0 {
		return withCommas(wholeUnits)
	}
	return withCommas(wholeUnits) + "." + digits[len(digits)-decimals:]
}

// numberUnits lists the units for large numbers, largest first. A unit applies to numbers of at
// least minimum, which is also its divisor.
var numberUnits = map[Language][]struct {
	minimum int64
	name    string
}{English: {{1e12, " trillion"}, {1e9, " billion"}, {1e6, " million"}}, Chinese: {{1e12, "万亿"}, {1e8, "亿"}, {1e4, "万"}}}

// shortNumber formats a large number in millions, billions and so on, with two decimals. In
// Chinese, it uses 万 and 亿.
func (l Language) shortNumber(n int64) string {
	for _, unit := range numberUnits[l] {
		if n >= unit.minimum {
			hundredths := divideRounded(n, int(unit.minimum/100))
			return withCommas(hundredths/100) + "." + fmt.Sprintf("%02d", hundredths%100) + unit.name
		}
	}
	return withCommas(n)
}

// shortYuan converts fen (0.01 yuan) to yuan and abbreviates the result like shortNumber. Small
// amounts are shown exactly.
func (l Language) shortYuan(fen int64) string {
	if fen < 10_000*100 {
		return Money(fen, "CNY")
	}
	return l.shortNumber(divideRounded(fen, 100))
}

// monthName returns the name of the month, as in December 2026 or 2026年12月.
func (m *Month) monthName(l Language) string {
	return m.start.Format(l.choose(localizedName{"January 2006", "2006年1月"}))
}

// Title returns the title of the report, with its month.
func (m *Month) Title(l Language) string {
	return fmt.Sprintf(l.translate("Payments in %s"), m.monthName(l))
}

// Explanation returns the footnote that explains how the figures are computed.
func (l Language) Explanation() string { return l.translate(methodNote) }
