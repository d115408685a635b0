package risk

import (
	"math"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// Decimals returns the number of decimal places of a currency, such as 2 for the yuan and 0 for the
// yen. The second result is false if the currency is unknown, or if ISO 4217 defines no decimal
// places for it, as with gold.
func Decimals(currency string) (n int, known bool) {
	code, ok := Currencies.Canonical(currency)
	if !ok {
		return 0, false
	}
	switch code {
	case "BIF", "BYR", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG", "RWF", "UGX", "UYI", "VND", "VUV", "XAF", "XOF", "XPF":
		return 0, true
	case "BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND":
		return 3, true
	case "CLF", "UYW":
		return 4, true
	case "XAG", "XAU", "XBA", "XBB", "XBC", "XBD", "XDR", "XPD", "XPT", "XSU", "XTS", "XUA", "XXX":
		return 0, false
	}
	return 2, true
}

// ParseAmount converts an amount in the main unit of the currency, such as 12.50, to minor units.
// Zeros after the last decimal of the currency are ignored, as in 1200.00 JPY. But 12.500 is
// accepted only for a currency with three decimals or more, because it may mean 12,500.
func ParseAmount(text, currency string) (int64, error) {
	decimals, known := Decimals(currency)
	if !known {
		return 0, problem.Errorf("%.40q cannot be converted, because ISO 4217 does not define the number of decimals for %.40q; use the amount field, in minor units", text, currency)
	}
	whole, fraction, hasPoint := strings.Cut(text, ".")
	switch {
	case !isDigits(whole) || hasPoint && !isDigits(fraction):
		return 0, problem.Errorf("%.40q is not an amount; use digits and an optional decimal point, as in 12.50", text)
	case hasSurplusZeros(whole, fraction, decimals):
		fraction = fraction[:decimals]
	case len(fraction) > decimals:
		return 0, problem.Errorf("%.40q has %d decimals, but %s has %d; specify the amount actually paid", text, len(fraction), currency, decimals)
	}
	minor, err := appendDigits(0, whole)
	if err == nil {
		minor, err = appendDigits(minor, fraction)
	}
	for range decimals - len(fraction) {
		if err == nil {
			minor, err = appendDigits(minor, "0")
		}
	}
	if err != nil {
		return 0, problem.Errorf("{amount}%.40q %w", text, err)
	}
	return minor, nil
}

func isDigits(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return text != ""
}

var errAmountTooLarge = problem.Errorf("is too large; the maximum amount is %d minor units", int64(math.MaxInt64))

func appendDigits(n int64, digits string) (int64, error) {
	for i := range len(digits) {
		digit := int64(digits[i] - '0')
		if n > (math.MaxInt64-digit)/10 {
			return 0, errAmountTooLarge
		}
		n = 10*n + digit
	}
	return n, nil
}

// hasSurplusZeros reports whether a fraction has more digits than decimals, but only zeros beyond
// them. It returns false if the point may separate thousands.
func hasSurplusZeros(whole, fraction string, decimals int) bool {
	mayBeThousands := len(fraction) == 3 && len(whole) <= 3 && whole != "0"
	return len(fraction) > decimals && strings.Trim(fraction[decimals:], "0") == "" && !mayBeThousands
}
