package main

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// customerFileFlags holds the flags for reading a file of the institution's customers.
type customerFileFlags struct {
	kind                  *string
	table                 *tableFlags
	acceptsRoundedNumbers *bool
}

func addCustomerFileFlags(cmd *cobra.Command, kindUsage string) *customerFileFlags {
	flags := cmd.Flags()
	f := &customerFileFlags{
		kind:                  kindFlag(cmd, kindUsage+" (default merchant)"),
		table:                 addTableFlags(cmd, listFormatsHelp),
		acceptsRoundedNumbers: flags.Bool("exact", false, "accept numbers that look rounded by a spreadsheet (only zeros after the 15th digit)"),
	}
	f.table.defaultFormat = client.FormatValues
	return f
}

func (f *customerFileFlags) kindOrDefault() (risk.Kind, error) {
	return parseKind(cmp.Or(*f.kind, risk.KindMerchant.String()))
}

// customerList holds the customers read from a file. Their identifiers never leave this machine;
// nodes receive only tokens, which are keyed hashes.
type customerList struct {
	identifiers client.IdentifiersByToken // identifiers by token; set only if keepIdentifiers is true
	tokens      []risk.TokenLookup        // set only if keepIdentifiers is false
	lineErrors  []i18n.Text               // errors for the first few unreadable lines
	errorCount  int                       // number of unreadable lines

	creditCodes *client.CreditCodes // merchants' credit codes; set only if keepIdentifiers is false
}

// read reads the customers from a file. It skips unreadable lines, and fails if no line is
// readable.
func (f *customerFileFlags) read(cmd *cobra.Command, c *client.Client, path string, keepIdentifiers bool) (*customerList, error) {
	kind, err := f.kindOrDefault()
	if err != nil {
		return nil, err
	}
	file, _, _, err := openInputUpTo(cmd, path, maxIDFileBytes)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := f.table.open(cmd, file, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		return client.SubjectRows(in, kind, options)
	})
	if err != nil {
		return nil, err
	}
	customers := &customerList{}
	reject := func(line int, err error) {
		if customers.errorCount++; customers.errorCount <= maxShownLines {
			customers.lineErrors = append(customers.lineErrors, i18n.Textf("line %d: %v", line, err))
		}
	}
	if keepIdentifiers {
		customers.identifiers, err = c.ReadIdentifiers(cmd.Context(), kind, rows, *f.acceptsRoundedNumbers, reject)
	} else {
		customers.tokens, customers.creditCodes, err = c.ReadWatched(cmd.Context(), kind, rows, *f.acceptsRoundedNumbers, reject)
	}
	noteSkippedRows(cmd, rows)
	if err == nil && len(customers.tokens)+len(customers.identifiers) == 0 {
		err = problem.Errorf("file: %s has no readable lines: %s", path, customers.errorSummary())
	}
	return customers, err
}

// maxShownLines limits how many unreadable lines a message shows.
const maxShownLines = 3

func (customers *customerList) errorSummary() (text i18n.Text) {
	for i, lineError := range customers.lineErrors {
		if i > 0 {
			lineError = i18n.Textf("{unreadable lines}%s; %s", text, lineError)
		}
		text = lineError
	}
	if omitted := customers.errorCount - maxShownLines; omitted > 0 {
		return i18n.Textf("{unreadable lines}%s; and %d more", text, omitted)
	}
	return text
}

// noteSkippedLines prints how many lines were skipped, with the first few errors.
func (customers *customerList) noteSkippedLines(cmd *cobra.Command, path string) {
	if customers.errorCount > 0 {
		note(cmd, "skipped %s in %s: %s", i18n.Count(customers.errorCount, "line"), path, customers.errorSummary())
	}
}

// watchCreditCodes registers the merchants' credit codes (Chinese company registration numbers)
// with the node. It returns the possible matches between these merchants and reported cases. The
// institution still has to confirm or reject each match.
func (customers *customerList) watchCreditCodes(cmd *cobra.Command, c *client.Client) ([]*linkJSON, error) {
	if codes := customers.creditCodes; codes != nil && codes.Unreadable > 0 {
		note(cmd, "warning: failed to read %s, so the affected merchants are not compared with reported cases: %v", i18n.Count(codes.Unreadable, "credit code"), codes.FirstError)
	}
	matches, merchantNumbers, err := c.WatchCreditCodes(cmd.Context(), customers.creditCodes)
	if client.IsLinksServiceUnavailable(err) { // the node is too old to find such matches
		note(cmd, "warning: %v; upgrade your nodes", err)
		return nil, nil
	}
	return newLinksJSON(matches, merchantNumbers), err
}
