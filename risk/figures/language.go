package figures

import (
	"fmt"
	"strconv"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"github.com/risknet/risknet/internal/i18n"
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
const methodNote = "{report}Each row shows amounts in its own currency. Daily averages include only days with reported figures. An institution's averages include only the days reported by that institution. The Change columns compare this month's daily average with the previous month's. A dash (–) means that the previous month has no figures, or that different institutions reported in the two months."

// translate returns a text of the catalogue in this language. Texts of the report have the context "report".
func (l Language) translate(text string) string { return l.render(i18n.Textf(text)) }

func (l Language) render(text i18n.Text) string { return text.In(l == Chinese, nil) }

func (l Language) translateAll(texts []string) (translated []string) {
	for _, text := range texts {
		translated = append(translated, l.translate(text))
	}
	return translated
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
	return l.render(i18n.Textf("{report}Payments in %s", m.monthName(l)))
}

// Explanation returns the footnote that explains how the figures are computed.
func (l Language) Explanation() string { return l.translate(methodNote) }
