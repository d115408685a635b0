package client

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/payment/cell"
	"github.com/risknet/risknet/internal/payment/counted"
	paymentoutcome "github.com/risknet/risknet/internal/payment/outcome"
	"github.com/risknet/risknet/risk"
)

// paymentCells reads the cells that decide whether a row makes a payer. Unlike a check, it rejects nothing,
// because each payer that is left out raises the share of victims.
type paymentCells struct {
	columns       []Column
	hasMajorUnits bool // the file says so, or an amount has decimals
}

func newPaymentCells(rows *RowReader) *paymentCells {
	return &paymentCells{columns: rows.Columns, hasMajorUnits: rows.InYuan()}
}

func (c *paymentCells) text(row *Row, field string) string { return cellByField(c.columns, row, field) }

func (c *paymentCells) detectUnit(row *Row) {
	if text := c.text(row, "amount"); !c.hasMajorUnits && text != "" && !isNumber(text) {
		_, err := AmountUnit("").parseMinor(text)
		c.hasMajorUnits = errors.Is(err, errNoUnit)
	}
}

// timeOf returns zero if the time is missing or invalid.
func (c *paymentCells) timeOf(row *Row) int64 {
	atMs, err := parseLocalTime(c.text(row, "time"))
	if err != nil {
		return 0
	}
	return atMs
}

// amountOf returns the amount in minor units, with its currency.
func (c *paymentCells) amountOf(row *Row, hasMajorUnits bool) (amount int64, currency string, isKnown bool) {
	currency, _ = risk.Currencies.Canonical(c.text(row, "currency"))
	currency = cmp.Or(currency, "CNY") // only its two decimals matter
	decimal := c.text(row, "amount_decimal")
	text := cmp.Or(decimal, c.text(row, "amount"))
	var err error
	switch {
	case text == "":
		return 0, "", false
	case decimal != "" || hasMajorUnits:
		if amount, err = risk.ParseAmount(text, currency); err != nil {
			amount, err = Money(text, currency)
		}
	case isNumber(text):
		amount, err = strconv.ParseInt(text, 10, 64)
	default:
		amount, err = AmountsFen.parseMinor(text)
	}
	return amount, currency, err == nil
}

// isTiny returns false if the amount is unknown.
func (c *paymentCells) isTiny(row *Row, hasMajorUnits bool) bool {
	amount, _, isKnown := c.amountOf(row, hasMajorUnits)
	return isKnown && blame.IsTiny(amount)
}

// isPaid returns false for a refund, a screening, and a payment whose status says that no money moved.
func (c *paymentCells) isPaid(row *Row) bool {
	for _, field := range [...]string{"result", cell.PaymentStatus} {
		if text := c.text(row, field); text != "" {
			if result := listfile.ParsePaymentResult(text); result == paymentoutcome.Declined.String() || result == "unpaid" {
				return false
			}
		}
	}
	if purpose := c.text(row, "purpose"); purpose != "" && !counted.IsPaymentByName(risk.PhasePre.String(), strings.ToLower(purpose), true) {
		return false
	}
	return !isRefundByType(c.columns, row)
}
