package main

import (
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/problem"
)

// openRows opens a table of orders. A column is optional if a flag supplies its value.
func (defaults *holdDefaults) openRows(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	columns := fields.HoldRequestForm.Columns()
	for i, f := range columns {
		columns[i].Required = f.Required && defaults.texts[f.Name] == "" && (f.Name != "amount" || defaults.amount == (amountFlags{}))
	}
	return openOrderRows(in, options, columns, defaults.texts["currency"])
}

// openOrderRows opens a table of purchase orders, for `hold ask` or `escrow add`. currency is the
// value of --currency, and may be empty.
func openOrderRows(in io.Reader, options client.RowOptions, columns []listfile.Field, currency string) (*client.RowReader, error) {
	options.RefusesHiddenRows = true
	rows, err := client.NewRowReader(in, options.WithFields(slices.Concat(columns, orderStateColumns)))
	if err != nil {
		return nil, err
	}
	if code, err := client.CurrencyCode(currency); err == nil {
		if err := rows.RefuseOtherCurrency(code); err != nil {
			return nil, problem.Usage.Wrap(err)
		}
	}
	rows.SetDefaultUnit(string(client.AmountsYuan))
	for _, c := range rows.Columns {
		title := strings.ToLower(c.Name)
		if c.Field == "amount" && slices.ContainsFunc([]string{"分", "fen", "cent", "minor"}, func(unit string) bool { return strings.Contains(title, unit) }) {
			return nil, cli.Usagef("column: %q is in minor units; write the amounts as decimal numbers, such as 500.00", c.Name)
		}
	}
	return rows, nil
}
