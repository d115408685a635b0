package client

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// AmountUnit is the unit of the amounts in a text or a file.
type AmountUnit string

const (
	// AmountsFen means minor units, such as cents or fen (hundredths of a yuan). Rules and nodes
	// use this unit.
	AmountsFen AmountUnit = "fen"
	// AmountsYuan means major units, such as yuan, each worth 100 minor units.
	AmountsYuan AmountUnit = "yuan"
)

// ParseAmountUnit parses the name of a unit. An empty name means minor units. In that case an
// amount with decimals is rejected, because 12500.00 could be in either unit.
func ParseAmountUnit(name string) (AmountUnit, error) {
	switch a := AmountUnit(name); a {
	case "", AmountsFen, AmountsYuan:
		return a, nil
	}
	return "", problem.Errorf("amounts: %q is not known; use yuan or fen", name)
}

// ErrNoUnit is returned if no unit was specified and an amount does not look like minor units.
var ErrNoUnit = problem.Errorf("so it may be in yuan or in fen; %s",
	problem.Remedy("specify --amounts yuan or --amounts fen", "choose the amount unit, or add it to the column's title, as in 金额（元）"))

// ParseMinor parses an amount in unit a and returns it in minor units.
func (a AmountUnit) ParseMinor(text string) (int64, error) {
	normalised := normaliseAmount(text)
	number := strings.TrimSpace(strings.TrimRight(strings.TrimLeft(normalised, "¥$€£ "), "元 "))
	if number != "" && !listfile.IsDigits(number) {
		number = yuanCode.ReplaceAllString(number, "")
	}
	whole, decimals, ok := listfile.SplitAmount(trimSurplusZeros(number))
	switch {
	case !ok:
		return 0, problem.Errorf("%q %w", mask.Text(text), a.explainInvalid(number))
	case a == "" && decimals != "":
		return 0, problem.Errorf("%q has decimals, %w", text, ErrNoUnit)
	case a == "" && number != normalised:
		return 0, problem.Errorf("%q has a currency sign, %w", text, ErrNoUnit)
	case strings.Trim(decimals, "0") != "" && a == AmountsFen:
		return 0, problem.Errorf("%q is not a whole number of fen", text)
	case a == AmountsYuan:
		whole += (decimals + "00")[:2]
	}
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil {
		return 0, problem.Errorf("%q is too large for an amount", mask.Text(text))
	}
	return n, nil
}

// normaliseAmount also removes the plus sign that a bank's statement has.
func normaliseAmount(text string) string {
	text = strings.TrimSpace(norm.NFKC.String(text))
	if before, after, _ := strings.Cut(text, "+"); after != "" && !strings.ContainsAny(before, "0123456789-") {
		return before + after
	}
	return text
}

// yuanCode matches the code of the yuan before or after an amount.
var yuanCode = regexp.MustCompile(`(?i)^(?:CNY|RMB)[ ¥]*| *(?:CNY|RMB)$`)

// trimSurplusZeros turns 12.5000 into 12.50.
func trimSurplusZeros(number string) string {
	if _, decimals, _ := strings.Cut(number, "."); len(decimals) <= 2 {
		return number
	}
	return simplifyAmount(number, "CNY")
}

var (
	negativeAmount     = regexp.MustCompile(`^[-−][¥$€£ ]*[0-9]|^\([0-9.,]+\)$`)
	amountWithExponent = regexp.MustCompile(`^[0-9.,]+[eE][+-]?[0-9]+$`)
)

// explainInvalid returns an error that says why number is not a valid amount, and how to fix it.
func (a AmountUnit) explainInvalid(number string) error {
	_, decimals, _ := strings.Cut(number, ".")
	switch {
	case negativeAmount.MatchString(number):
		return problem.Errorf("is negative; an amount must be 0 or more")
	case amountWithExponent.MatchString(number):
		return problem.Errorf("is in scientific notation; write out the amount in full")
	case a != AmountsYuan:
		return problem.Errorf("is not a whole number of minor units; write 1 yuan as 100")
	case listfile.IsDigits(decimals):
		return problem.Errorf("has %d decimals, but yuan amounts have 2; %s", len(decimals), useAmountDecimal)
	}
	return problem.Errorf("is not an amount in yuan; use digits and a decimal point, as in 1234.50")
}

var useAmountDecimal = i18n.Textf("use amount_decimal, which accepts a decimal amount in any currency")

// ValidateCurrency rejects AmountsYuan for a currency that does not have two decimal places.
func (a AmountUnit) ValidateCurrency(p *apiv1.Payment) error {
	if a != AmountsYuan || p.GetAmount() == 0 || p.Currency == "" {
		return nil
	}
	if decimals, ok := risk.Decimals(p.Currency); ok && decimals != 2 { // the node refuses an unknown currency
		return problem.Errorf("amount: %s has %d decimals, but yuan amounts have 2; %s",
			p.Currency, decimals, useAmountDecimal)
	}
	return nil
}

// refuseYuanInOtherCurrency rejects a row with an amount such as CNY 8.80 and another currency.
func refuseYuanInOtherCurrency(columns []Column, row *Row, currency string) error {
	if currency == "" || currency == "CNY" {
		return nil
	}
	if amount := listfile.CellByField(columns, row, "amount"); yuanCode.MatchString(amount) {
		code, _ := risk.Currencies.Canonical(currency)
		return ValidateCurrencySymbol(amount, code)
	}
	return nil
}

// bracketedCurrency matches a title such as Amount (CNY), which gives the currency as the unit.
var bracketedCurrency = regexp.MustCompile(`[(（](?:[A-Za-z]{3}|人民币)[)）]\s*$`)

// For returns a, or else the unit that a table declares. The plain title "amount" gives no unit, which means whole fen.
// Any other title without a unit is an error, because a wrong guess would be off by a factor of 100.
func (a AmountUnit) For(rows *RowReader) (AmountUnit, error) {
	if a != "" {
		return a, nil
	}
	for _, c := range rows.Columns {
		switch {
		case c.Field != "amount":
		case rows.InYuan():
			return AmountsYuan, nil
		case listfile.TitleSaysMinorUnits(c.Name):
			a = AmountsFen
		case bracketedCurrency.MatchString(c.Name) && len(listfile.FindCurrencies(c.Name)) == 1:
			return AmountsYuan, nil
		case !strings.EqualFold(strings.TrimPrefix(strings.TrimSpace(norm.NFKC.String(c.Name)), "payment."), "amount"):
			return "", problem.Errorf("amount: the column %q does not say whether it is in yuan or in fen; %s", c.Name,
				problem.Remedy("use --amounts yuan or --amounts fen", "choose the unit of the amounts in the form"))
		}
	}
	return a, nil
}

// withAmountUnit returns a copy of c that uses the unit declared by the file, unless the caller
// specified one. If there is no unit and the first rows contain an ambiguous amount, it returns an
// error.
func (c *Checker) withAmountUnit(rows *RowReader) (*Checker, error) {
	checker := *c
	rows.SetDefaultUnit(string(c.Template.Amounts))
	var err error
	if checker.Template.Amounts, err = c.Template.Amounts.For(rows); err != nil || !checker.Template.lacksUnit(rows) {
		return &checker, err
	}
	for _, row := range rows.Peek() {
		if err := findAmbiguousAmount(rows.Columns, &row); err != nil {
			return nil, err
		}
	}
	return &checker, nil
}

// ValidateAmountUnit reads the whole file and returns an error if the unit is unknown and any
// amount is ambiguous. Even one amount with decimals suggests that the integer amounts are in yuan
// too.
//
// If the file can be read twice, call ValidateAmountUnit before [Checker.Run]. Run only notices an
// ambiguous amount after it has treated the earlier amounts as minor units.
func (c *Checker) ValidateAmountUnit(rows *RowReader) error {
	rows.SetDefaultUnit(string(c.Template.Amounts))
	if unit, err := c.Template.Amounts.For(rows); err != nil || unit != "" || !c.Template.lacksUnit(rows) {
		return err
	}
	for {
		row, err := rows.Next()
		if errors.Is(err, listfile.ErrContradictingUnits) {
			return err
		}
		if err != nil {
			return nil // Run returns the same error
		}
		if err := findAmbiguousAmount(rows.Columns, &row); err != nil {
			return err
		}
	}
}

// lacksUnit reports whether the file has an amount column and q specifies no unit.
func (q *Question) lacksUnit(rows *RowReader) bool {
	return q.Amounts == "" && slices.ContainsFunc(rows.Columns, func(c Column) bool { return c.Field == "amount" })
}

// findAmbiguousAmount returns an error if an amount in the row could be in either yuan or fen.
func findAmbiguousAmount(columns []Column, row *Row) error {
	for i := range row.Cells {
		if columns[i].Field != "amount" || strings.Trim(row.Cells[i], "0123456789") == "" {
			continue
		}
		if _, err := AmountUnit("").ParseMinor(row.Cells[i]); errors.Is(err, ErrNoUnit) {
			return problem.Errorf("line %d: amount: %w", row.Line, err)
		}
	}
	return nil
}

// ambiguousUnitAfterRowsError wraps the error for an ambiguous amount with a warning that the earlier rows were
// read as minor units.
func ambiguousUnitAfterRowsError(line int, err error) error {
	return problem.Errorf("line %d: %w; the amounts before this line were read as fen, so their decisions may be wrong", line, err)
}

var (
	commaGrouped = regexp.MustCompile(`^[0-9]{1,3}(,[0-9]{3})+(\.[0-9]+)?$`)
	// amountWithCurrency splits an amount into a leading currency code, the number and a trailing code.
	amountWithCurrency = regexp.MustCompile(`^(?:[¥$€£]|([A-Za-z]{3}))? *([0-9][0-9.,]*) *(?:元|([A-Za-z]{3}))?$`)
	currencyWord       = regexp.MustCompile(`[A-Za-z]{3,}`)
)

// currencySigns maps each currency symbol to the currencies that it can stand for.
var currencySigns = map[string][]string{"$": {"USD", "HKD", "SGD", "AUD", "CAD", "NZD", "TWD", "MOP"}, "€": {"EUR"}, "£": {"GBP"}, "¥": {"CNY", "JPY"}, "元": {"CNY"}}

// CurrencyCode returns the ISO 4217 code for a currency name. For example, "cny" and "RMB" yield
// "CNY".
func CurrencyCode(text string) (string, error) {
	normalised := strings.TrimSpace(norm.NFKC.String(text))
	if normalised == "人民币" || normalised == "人民币元" {
		return "CNY", nil
	}
	code, ok := risk.Currencies.Canonical(normalised)
	if !ok {
		return "", problem.Errorf("currency: %q is not a currency code; use a three-letter code such as CNY", mask.Text(text))
	}
	return code, nil
}

// Money parses an amount in major units, such as "1,250.00" or "¥500", and returns it in minor
// units.
func Money(text, currency string) (int64, error) {
	currency, err := CurrencyCode(currency)
	if err != nil {
		return 0, err
	}
	normalised := normaliseAmount(text)
	if err := ValidateCurrencySymbol(normalised, currency); err != nil {
		return 0, err
	}
	match := amountWithCurrency.FindStringSubmatch(normalised)
	if match != nil && isCurrency(match[1], currency) && isCurrency(match[3], currency) {
		normalised = match[2]
	}
	amount, err := risk.ParseAmount(simplifyAmount(listfile.RemoveRoundingError(normalised), currency), currency)
	if err != nil && mask.Text(normalised) != normalised { // the error must not quote a card number
		return risk.ParseAmount(mask.Text(normalised), currency)
	}
	return amount, err
}

// isCurrency reports whether word is empty or names the given currency.
func isCurrency(word, currency string) bool {
	code, _ := risk.Currencies.Canonical(word)
	return word == "" || code == currency
}

// simplifyAmount removes thousands separators and surplus zero decimals: 5000.00 yen becomes 5000. It
// leaves 5.000 alone, because that could mean five thousand.
func simplifyAmount(amount, currency string) string {
	hasCommas := commaGrouped.MatchString(amount)
	if hasCommas {
		amount = strings.ReplaceAll(amount, ",", "")
	}
	decimals, _ := risk.Decimals(currency)
	whole, fraction, _ := strings.Cut(amount, ".")
	if len(fraction) <= decimals ||
		strings.Trim(fraction[decimals:], "0") != "" ||
		len(fraction) == 3 && len(whole) <= 3 && whole != "0" && !hasCommas {
		return amount
	}
	return strings.TrimSuffix(whole+"."+fraction[:decimals], ".")
}

// ValidateCurrencySymbol rejects an amount with the symbol or code of a different currency.
func ValidateCurrencySymbol(amount, currency string) error {
	amount = norm.NFKC.String(amount)
	for sign, currencies := range currencySigns {
		if strings.Contains(amount, sign) && !slices.Contains(currencies, currency) {
			return problem.Errorf("currency: the currency is %s, but the amount has the symbol %s; specify the correct currency", currency, sign)
		}
	}
	for _, word := range currencyWord.FindAllString(amount, -1) {
		if code, ok := risk.Currencies.Canonical(word); ok && code != currency {
			return problem.Errorf("currency: the currency is %s, but the amount is in %s; specify the correct currency", currency, word)
		}
	}
	return nil
}
