package listfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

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
	return problem.Errorf("currency: the column %q seems to have currencies, but is not used; %s", title,
		problem.Remedy("if they are the currencies of the amounts, add --column '%[1]s=currency'; if not, add --column '%[1]s=-'",
			"if they are the currencies of the amounts, enter %[1]s=currency under “Columns”; if not, enter %[1]s=- there", title))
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
