package listfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// A table may declare its currency in a column title, such as 金额(美元) for US dollars, or in a line
// above the header. Ignoring the declaration would silently treat the amounts as yuan.

// currencyWords maps currency names and signs to ISO codes. Longer names come first, so that US$ is
// not read as $.
var currencyWords = []struct{ names, codes string }{
	{"美元 美金 us$ usd$", "USD"}, {"新台币 台币 nt$", "TWD"}, {"新加坡元 新加坡币 新币 s$", "SGD"}, {"澳门元 澳门币 mop$", "MOP"}, {"新西兰元 纽元 nz$", "NZD"},
	{"港元 港币 港幣 港纸 hk$", "HKD"}, {"欧元 歐元 € euros", "EUR"}, {"日元 日圆 日圓 日币 yen", "JPY"}, {"英镑 英鎊 £", "GBP"}, {"韩元 韩币 韩圆 ₩", "KRW"}, {"泰铢 ฿", "THB"},
	{"林吉特 令吉", "MYR"}, {"澳元 澳币 a$", "AUD"}, {"加元 加币 c$", "CAD"}, {"卢布 ₽", "RUB"}, {"瑞士法郎 瑞郎", "CHF"}, {"越南盾 ₫", "VND"}, {"印尼盾 印尼卢比", "IDR"}, {"人民币 人民幣", "CNY"},
	{"$", "USD HKD SGD AUD CAD NZD TWD MOP"}, {"¥", "CNY JPY"},
}

// commonCodes are the currency codes that are also recognised in lower case. The rest must be upper
// case, because codes such as ALL and TOP are also English words.
var commonCodes = strings.Fields("cny rmb cnh usd eur hkd jpy gbp krw thb sgd myr twd aud cad nzd chf")

// FindCurrencies returns the currency codes that a title could refer to. A sign such as $ yields
// several codes. The result is empty if the title mentions no currency or conflicting currencies.
func FindCurrencies(title string) (codes []string) {
	narrowTo := func(candidates ...string) {
		if codes == nil {
			codes = candidates
		} else {
			codes = slices.DeleteFunc(codes, func(code string) bool { return !slices.Contains(candidates, code) })
		}
	}
	normalised := norm.NFKC.String(title)
	lower := strings.ToLower(normalised)
	for _, entry := range currencyWords {
		for word := range strings.FieldsSeq(entry.names) {
			if strings.Contains(lower, word) {
				lower = strings.ReplaceAll(lower, word, " ")
				narrowTo(strings.Fields(entry.codes)...)
			}
		}
	}
	isNotAllCaps := strings.ContainsFunc(normalised, unicode.IsLower) ||
		strings.ContainsFunc(normalised, func(c rune) bool { return c > unicode.MaxASCII || c == '(' })
	endsWord := func(c rune) bool { return c > unicode.MaxASCII || !unicode.IsLetter(c) }
	for _, word := range strings.FieldsFunc(normalised, endsWord) {
		isCommon := slices.Contains(commonCodes, strings.ToLower(word))
		if isCommon || isNotAllCaps && len(word) == 3 && word == strings.ToUpper(word) {
			if code, ok := risk.Currencies.Canonical(word); ok {
				narrowTo(code)
			}
		}
	}
	return codes
}

// tableCurrency is the currency that a table declares for its amounts.
type tableCurrency struct {
	codes   []string        // candidates; empty if none is declared
	source  declarationSite // where the currency is declared
	column  int             // index of the currency column, or -1
	isAdded bool            // the column was added by findCurrency
}

// currencyDeclaration matches a currency declaration above the header. Group 1 is set for text such
// as "unit: USD" or "in USD", which also says that the amounts are in dollars rather than cents.
var currencyDeclaration = regexp.MustCompile(`(?i)(?:(单位|\bunits?\b|\bin\b)|币种|币别|货币|\bcurrency\b)(.*)`)

// findCurrency looks for a declared currency in the titles and in the lines above the header. If
// the declaration identifies exactly one currency and the table has no currency column,
// findCurrency adds such a column.
func (r *RowReader) findCurrency(o *RowOptions, linesAbove []string) error {
	currency := &r.currency
	currency.column = -1
	firstAmount := -1
	for i, c := range r.Columns {
		if !isAmount(c) {
			continue
		}
		if firstAmount < 0 {
			firstAmount = i
		}
		codes := FindCurrencies(c.Name)
		if len(codes) > 0 &&
			len(currency.codes) > 0 &&
			!slices.ContainsFunc(codes, func(code string) bool { return slices.Contains(currency.codes, code) }) {
			return problem.Errorf("column: %s and the heading %q specify different currencies; %s", currency.source, c.Name,
				problem.Remedy("select one amount column with --column NAME=amount",
					"select one amount column with NAME=amount under “Columns”"))
		}
		if len(codes) > 0 {
			currency.codes = codes
			currency.source = declarationSite{text: c.Name}
		}
	}
	if firstAmount < 0 || !slices.Contains(o.Fields, "currency") {
		currency.codes = nil
		return nil
	}
	for _, text := range linesAbove {
		parts := currencyDeclaration.FindStringSubmatch(norm.NFKC.String(text))
		if parts == nil || len(currency.codes) > 0 {
			continue
		}
		currency.codes = FindCurrencies(parts[2])
		if len(currency.codes) > 0 {
			currency.source = declarationSite{strings.Trim(text, " ,;|\t\""), true}
			r.hasMajorUnits = r.hasMajorUnits || parts[1] != "" && !TitleSaysMinorUnits(r.Columns[firstAmount].Name)
		}
	}
	currency.column = slices.IndexFunc(r.Columns, func(c Column) bool { return c.Field == "currency" })
	if currency.column < 0 && len(currency.codes) == 1 {
		currency.column = len(r.Columns)
		r.Columns = append(r.Columns, Column{Name: r.Columns[firstAmount].Name, Field: "currency"})
		r.columnIndexes = append(r.columnIndexes, r.columnIndexes[firstAmount])
		currency.isAdded = true
	}
	return nil
}

// setRowCurrency fills in the table's currency if the row has none. It rejects a row with a
// conflicting currency.
func (r *RowReader) setRowCurrency(row *Row) {
	currency := &r.currency
	if len(currency.codes) == 0 || currency.column < 0 || row.err != nil {
		return
	}
	cell := row.Cells[currency.column]
	rowCodes := FindCurrencies(cell)
	switch {
	case currency.isAdded:
		row.Cells[currency.column] = currency.codes[0]
	case len(rowCodes) > 0 &&
		!slices.ContainsFunc(rowCodes, func(code string) bool { return slices.Contains(currency.codes, code) }):
		row.setError(problem.Errorf("currency: the value is %s, but %s says %s; specify the right currency",
			cell, currency.source, strings.Join(currency.codes, ", ")))
		row.Cells = nil
	case keywordCellType.normalise(cell) == "" && len(currency.codes) == 1:
		row.Cells[currency.column] = currency.codes[0]
	}
}

// RefuseOtherCurrency returns an error if the table declares a currency other than code.
func (r *RowReader) RefuseOtherCurrency(code string) error {
	if currency := &r.currency; len(currency.codes) > 0 && !slices.Contains(currency.codes, code) {
		return problem.Errorf("currency: the value is %s, but %s says %s; specify the right currency",
			code, currency.source, strings.Join(currency.codes, ", "))
	}
	if len(r.unreadCurrencies) > 0 && code != "CNY" {
		return unreadCurrencyError(r.unreadCurrencies[0].title)
	}
	return nil
}

// Amounts without a currency count as yuan. That is wrong if the currency is in a column with an
// unknown title. The reader does not guess, because such a column may be the currency of a fee. It
// accepts the column while it says yuan, and otherwise asks the user to map it or leave it out.

// currencyColumn is an unused column that seems to have currencies.
type currencyColumn struct {
	title string
	index int
}

var (
	currencyTitle = regexp.MustCompile(`currenc|ccy|(?:^|_)curr?(?:_|$)|币种|币别|币名|货币|幣|通貨|währung|devise|moneda`)
	// numericCurrency matches a numeric code of ISO 4217, such as 840.
	numericCurrency = regexp.MustCompile(`^[0-9]{3}$`)
	yuanWords       = wordSet("CNY RMB CNH 156 人民币 人民幣 人民币元 元 分 ¥ YUAN")
	// ordinaryWords are currency codes that usually mean something else. CUP is also China UnionPay.
	ordinaryWords = wordSet("ALL CUP TOP XXX")
)

// maxCurrencyName is the length of the longest name in currencyWords, in characters.
const maxCurrencyName = 5

// isCurrencyName reports whether a cell is nothing but the code or name of a currency.
func isCurrencyName(cell string) bool {
	word := normaliseCell(cell)
	if utf8.RuneCountInString(word) > maxCurrencyName || ordinaryWords[word] || strings.ContainsAny(word, "0123456789") {
		return false
	}
	isCode := word == strings.ToUpper(word) && risk.Currencies.Has(word) // Bob is not BOB
	return isCode || len(FindCurrencies(word)) > 0
}

// mayBeOtherCurrency reports whether a cell in a column of currencies says anything but yuan.
func mayBeOtherCurrency(cell string) bool {
	if yuanWords[cell] {
		return false
	}
	word := strings.ToUpper(keywordCellType.normalise(cell))
	if word == "" || yuanWords[word] || slices.Contains(FindCurrencies(word), "CNY") {
		return false
	}
	return !isNumber(word) || numericCurrency.MatchString(word)
}

func unreadCurrencyError(title string) error {
	return problem.Errorf("currency: column %q seems to contain currencies, but is not used; %s", title,
		problem.Remedy("if they are the currencies of the amounts, add --column %s; if not, add --column %s",
			"if they are the currencies of the amounts, enter %s under “Columns”; if not, enter %s there",
			problem.Mapping{Title: title, Field: "currency"}, problem.Mapping{Title: title, Field: "-"}))
}

// watchCurrencyColumns finds the unused columns that seem to have currencies, by their titles or by
// their cells in the first lines. It returns an error if one of these cells is not yuan.
func (r *RowReader) watchCurrencyColumns(o *RowOptions, titles, firstLines []string) error {
	if !slices.Contains(o.Fields, "currency") || r.hasField("currency") || !slices.ContainsFunc(r.Columns, isAmount) {
		return nil
	}
	cellsByColumn := make([][]string, len(titles))
	for _, text := range firstLines {
		cells := Cells(text, r.lines.separator)
		if !r.layout.isClearlyData(cells) {
			continue
		}
		for col, cell := range cells[:min(len(cells), len(titles))] {
			if keywordCellType.normalise(cell) != "" {
				cellsByColumn[col] = append(cellsByColumn[col], cell)
			}
		}
	}
	for col, title := range titles {
		cells := cellsByColumn[col]
		hasCurrencies := currencyTitle.MatchString(NormaliseTitle(title)) || len(cells) > 0 && allCells(cells, isCurrencyName)
		if !hasCurrencies || !slices.Contains(r.Unused, title) {
			continue
		}
		if len(cells) > 0 && mayBeOtherCurrency(cells[0]) || slices.ContainsFunc(cells, isOtherCurrency) {
			return unreadCurrencyError(title)
		}
		r.unreadCurrencies = append(r.unreadCurrencies, currencyColumn{title, col})
	}
	return nil
}

func isOtherCurrency(cell string) bool { return isCurrencyName(cell) && mayBeOtherCurrency(cell) }

// refuseUnreadCurrency returns an error if a row has another currency than yuan in an unused column.
func (r *RowReader) refuseUnreadCurrency(cellAt func(col int) string) error {
	for _, column := range r.unreadCurrencies {
		if mayBeOtherCurrency(cellAt(column.index)) {
			return unreadCurrencyError(column.title)
		}
	}
	return nil
}

// refuseUnreadCurrencyKey returns an error if a JSON row has an amount without a currency, and a key
// that is not used seems to have another currency than yuan.
func (r *RowReader) refuseUnreadCurrencyKey(object map[string]any, fields []string) error {
	if !slices.Contains(r.options.Fields, "currency") || len(r.currency.codes) == 1 {
		return nil
	}
	if !r.isFilled(fields, "amount", "amount_decimal") || r.isFilled(fields, "currency") {
		return nil
	}
	title := ""
	for key, value := range object {
		if r.isUsedKey(key) || r.options.isLeftOut(key) || r.options.isUnitOrZone(key) && r.unit.unitName != "" {
			continue
		}
		text, _ := scalarText(value)
		if isOtherCurrency(text) || currencyTitle.MatchString(NormaliseTitle(key)) && mayBeOtherCurrency(text) {
			title = max(title, key)
		}
	}
	if title == "" {
		return nil
	}
	return unreadCurrencyError(title)
}
