package frauds

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// paymentCells reads the cells that decide whether a row makes a payer. Unlike a check, it rejects nothing,
// because each payer that is left out raises the share of victims.
type paymentCells struct {
	columns       []client.Column
	hasMajorUnits bool // the file says so, an amount has decimals, or settleUnit chose them
	isUnitGuessed bool
}

func newPaymentCells(rows *client.RowReader) *paymentCells {
	return &paymentCells{columns: rows.Columns, hasMajorUnits: rows.InYuan()}
}

func (c *paymentCells) text(row *client.Row, field string) string {
	return listfile.CellByField(c.columns, row, field)
}

func (c *paymentCells) detectUnit(row *client.Row) {
	if text := c.text(row, "amount"); !c.hasMajorUnits && text != "" && !listfile.IsDigits(text) {
		_, err := client.AmountUnit("").ParseMinor(text)
		c.hasMajorUnits = errors.Is(err, client.ErrNoUnit)
	}
}

// settleUnit chooses the unit after the last row, unless the file has shown it. The stored amounts of the frauds
// come first, and then the title. Otherwise it assumes major units, so that a guess makes no amount tiny.
func (c *paymentCells) settleUnit(frauds []*stored.Payment, rowsByID map[string][]*fraudRow) {
	i := slices.IndexFunc(c.columns, func(column client.Column) bool { return column.Field == "amount" })
	if c.hasMajorUnits || i < 0 || listfile.TitleSaysMinorUnits(c.columns[i].Name) {
		return
	}
	agreeIn := func(majorUnits bool) bool {
		return slices.ContainsFunc(frauds, func(p *stored.Payment) bool {
			return !isOnlyFinding(p) && p.Amount > 0 && slices.ContainsFunc(rowsByID[p.First().TransactionID], func(row *fraudRow) bool {
				amount, _, isKnown := c.amountOf(&row.Row, majorUnits)
				return isKnown && amount == p.Amount && row.matches(p)
			})
		})
	}
	switch {
	case agreeIn(false):
	case agreeIn(true):
		c.hasMajorUnits = true
	case listfile.NormaliseTitle(c.columns[i].Name) != "amount":
		c.hasMajorUnits, c.isUnitGuessed = true, true
	}
}

// timeOf returns zero if the time is missing or invalid.
func (c *paymentCells) timeOf(row *client.Row) int64 {
	at, err := listfile.ParseSpan(c.text(row, "time"), time.Local)
	if err != nil {
		return 0
	}
	return max(0, at.First)
}

// amountOf returns the amount in minor units, with its currency.
func (c *paymentCells) amountOf(row *client.Row, hasMajorUnits bool) (amount int64, currency string, isKnown bool) {
	currency, _ = risk.Currencies.Canonical(c.text(row, "currency"))
	currency = cmp.Or(currency, "CNY") // only its two decimals matter
	decimal := c.text(row, "amount_decimal")
	text := cmp.Or(decimal, c.text(row, "amount"))
	var err error
	switch {
	case text == "":
		return 0, "", false
	case decimal != "" || hasMajorUnits:
		if amount, err = risk.ParseAmount(strings.TrimPrefix(text, "+"), currency); err != nil {
			amount, err = client.Money(text, currency)
		}
	case listfile.IsDigits(text):
		amount, err = strconv.ParseInt(text, 10, 64)
	default:
		amount, err = client.AmountsFen.ParseMinor(text)
	}
	return amount, currency, err == nil
}

// isTiny returns false if the amount is unknown.
func (c *paymentCells) isTiny(row *client.Row, hasMajorUnits bool) bool {
	amount, _, isKnown := c.amountOf(row, hasMajorUnits)
	return isKnown && blame.IsTiny(amount)
}

var statusFields = []string{"result", listfile.PaymentStatus}

// isDisputed reports whether a row's status, type or label says fraud or chargeback.
func (c *paymentCells) isDisputed(row *client.Row) bool {
	for i, column := range c.columns {
		var result string
		switch column.Field {
		case "result", listfile.PaymentStatus, listfile.TransactionType, listfile.BusinessType:
			result = listfile.ParsePaymentResult(row.Cells[i])
		case listfile.FraudMark, listfile.ChargebackMark, listfile.Label:
			result = listfile.ParseLabel(row.Cells[i])
		}
		if result != "" && paymentoutcome.Parse(result).IsFraud() {
			return true
		}
	}
	return false
}

// statusOf returns what a row's status says about the money.
func (c *paymentCells) statusOf(row *client.Row) payers.Status {
	for i, column := range c.columns {
		if text := row.Cells[i]; text != "" && slices.Contains(statusFields, column.Field) {
			if result := column.PaymentResult(text); result == paymentoutcome.Declined.String() || result == "unpaid" {
				return payers.UnpaidStatus(text)
			}
		}
	}
	return payers.Paid
}

// isOrder returns false for a refund and a screening. Their status is not that of the order with the same id.
func (c *paymentCells) isOrder(row *client.Row) bool {
	if purpose := c.text(row, "purpose"); purpose != "" && !payment.IsCountedByName(risk.PhasePre.String(), strings.ToLower(purpose), true) {
		return false
	}
	return !listfile.IsRefundByType(c.columns, row)
}

func (c *paymentCells) isPaid(row *client.Row) bool {
	return c.statusOf(row) == payers.Paid && c.isOrder(row)
}
