package history

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// The units of amounts, as [Remarks] names them.
const (
	MajorUnits = "major"
	MinorUnits = "minor"
)

// maxAmount is in minor units. A float64 holds it exactly.
const maxAmount = 1e15

// amount is a cell that has been read.
type amount struct {
	minor     int64
	isRefund  bool
	isRounded bool
	isMissing bool
}

var minusSigns = strings.NewReplacer("-", "", "−", "", "(", "", ")", "")

// parseAmount reads an amount in the given unit. decimals is the number that its currency has.
func parseAmount(text, unit, currency string, decimals int) (amount, error) {
	number, err := strconv.ParseFloat(text, 64)
	if err != nil && unit == MajorUnits {
		return parseMoney(text, currency)
	}
	if err != nil || math.IsNaN(number) {
		return amount{}, invalidAmountError(text)
	}
	if unit == MajorUnits {
		number *= math.Pow10(decimals)
	}
	rounded := math.Round(number)
	// The product has the error of a float, which is no rounding.
	isRounded := math.Abs(number-rounded) > math.Abs(number)*1e-14
	switch {
	case math.Abs(rounded) > maxAmount:
		return amount{}, problem.Errorf("amount: %.40q is too large; use a larger unit for the amounts", mask.Text(text))
	case isRounded && unit == MinorUnits:
		return amount{}, problem.Errorf("amount: %.40q is not a whole number of minor units; if the amounts are in major units, add --amounts yuan", mask.Text(text))
	}
	return amount{minor: int64(rounded), isRefund: number < 0, isRounded: isRounded}, nil
}

// parseMoney reads an amount with a currency sign or brackets, such as $-77.00 or (77.00).
func parseMoney(text, currency string) (amount, error) {
	unsigned := minusSigns.Replace(text)
	if !strings.ContainsAny(unsigned, "0123456789") {
		return amount{}, invalidAmountError(text)
	}
	minor, err := client.Money(unsigned, currency)
	if err != nil {
		return amount{}, problem.Errorf("amount: %w", err)
	}
	return amount{minor: minor, isRefund: minor > 0 && unsigned != text}, nil
}

func invalidAmountError(text string) error {
	return problem.Errorf("amount: %.40q is not a number; write it like 57.16", mask.Text(text))
}

// decimalsOf returns the decimals of a currency. One for which ISO 4217 defines none, such as gold, gets two.
func decimalsOf(currency string) int {
	if decimals, isDefined := risk.Decimals(currency); isDefined {
		return decimals
	}
	return 2
}

// decimalPoints watches for a table in which 1.250 is above a thousand, and must not be rounded to 1.25.
type decimalPoints struct {
	hasComma     bool // as in 12,50
	hasThousands bool // perhaps
}

var pointBeforeThousands = regexp.MustCompile(`^-?[1-9][0-9]{0,2}\.[0-9]{3}$`)

func (d *decimalPoints) add(row *listfile.Row, amount, amountDecimal []int) error {
	text := cmp.Or(firstFilled(row.Cells, amount), firstFilled(row.Cells, amountDecimal))
	whole, decimals, hasPoint := strings.Cut(text, ".")
	switch {
	case len(decimals) == 3:
		d.hasThousands = d.hasThousands || pointBeforeThousands.MatchString(text)
	case hasPoint && !strings.Contains(row.Text, text): // the reader has changed it
		d.hasComma = d.hasComma || strings.Contains(row.Text, whole[max(0, len(whole)-1):]+","+decimals)
	}
	if d.hasComma && d.hasThousands {
		return problem.Errorf("amount: the table uses decimal commas, so amounts such as 1.250 may mean thousands; write all amounts with their decimals")
	}
	return nil
}
