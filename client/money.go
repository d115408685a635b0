package client

import (
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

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
		return "", problem.Errorf("currency: %q is not a currency code; use a three-letter code such as CNY", text)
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
	normalised := strings.TrimSpace(norm.NFKC.String(text))
	if err := validateCurrencySymbol(normalised, currency); err != nil {
		return 0, err
	}
	if match := amountWithCurrency.FindStringSubmatch(normalised); match != nil && isCurrency(match[1], currency) && isCurrency(match[3], currency) {
		normalised = match[2]
	}
	return risk.ParseAmount(simplifyAmount(listfile.RemoveRoundingError(normalised), currency), currency)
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
	if len(fraction) <= decimals || strings.Trim(fraction[decimals:], "0") != "" || len(fraction) == 3 && len(whole) <= 3 && whole != "0" && !hasCommas {
		return amount
	}
	return strings.TrimSuffix(whole+"."+fraction[:decimals], ".")
}

// validateCurrencySymbol rejects an amount with the symbol or code of a different currency.
func validateCurrencySymbol(amount, currency string) error {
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

// ValidateTitleCurrency returns an error if an amount column's title specifies a different currency.
func ValidateTitleCurrency(title, currency string) error {
	if codes := listfile.FindCurrencies(title); len(codes) > 0 && !slices.Contains(codes, currency) {
		return problem.Errorf("currency: the currency is %s, but the column title %q indicates %s; specify the correct currency", currency, title, strings.Join(codes, ", "))
	}
	return nil
}
