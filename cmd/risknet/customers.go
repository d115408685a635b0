package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// customerFile has the flags for reading a file of the institution's own customers.
type customerFile struct {
	kind  *string
	table *tableFlags
	exact *bool
}

func customerFlags(cmd *cobra.Command, kindUsage string) *customerFile {
	flags := cmd.Flags()
	f := &customerFile{
		kind:  kindFlag(cmd, kindUsage+" (default merchant)"),
		table: addTableFlags(cmd, listFormats),
		exact: flags.Bool("exact", false, "accept numbers with only zeros after their 15th digit, which a spreadsheet may have rounded"),
	}
	f.table.defaultFormat = client.FormatValues
	return f
}

func (f *customerFile) kindOrDefault() (risk.Kind, error) {
	return parseKind(cmp.Or(*f.kind, risk.KindMerchant.String()))
}

// customerList has the customers in a file. Their identifiers stay on this computer, and nodes get
// only tokens.
type customerList struct {
	names      client.Named // identifiers by their tokens, if they were requested
	tokens     []risk.Asked // tokens alone, if the identifiers were not requested
	faults     []string     // the first unreadable lines, with the reason
	faultCount int          // number of unreadable lines

	creditCodes *client.CreditCodes // of merchants, if the identifiers were not requested
}

// read reads the customers in a file. If names is true, it also keeps their identifiers. It skips
// lines that cannot be read, and returns an error if no line can be read.
func (f *customerFile) read(cmd *cobra.Command, c *client.Client, path string, keepsIdentifiers bool) (*customerList, error) {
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
		if customers.faultCount++; customers.faultCount <= shownLines {
			customers.faults = append(customers.faults, fmt.Sprintf("line %d: %v", line, err))
		}
	}
	if keepsIdentifiers {
		customers.names, err = c.ReadNamed(cmd.Context(), kind, rows, *f.exact, reject)
	} else {
		customers.tokens, customers.creditCodes, err = c.ReadWatched(cmd.Context(), kind, rows, *f.exact, reject)
	}
	noteRows(cmd, rows)
	if err == nil && len(customers.tokens)+len(customers.names) == 0 {
		err = fmt.Errorf("file: no line of %s can be read: %s", path, customers.firstFaults())
	}
	return customers, err
}

// shownLines is the largest number of unreadable lines in a message.
const shownLines = 3

func (customers *customerList) firstFaults() string {
	text := strings.Join(customers.faults, "; ")
	if more := customers.faultCount - shownLines; more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}

// noteFaults prints the number of lines that were left out, with the errors of the first few.
func (customers *customerList) noteFaults(cmd *cobra.Command, path string) {
	if customers.faultCount > 0 {
		note(cmd, "%s of %s left out: %s", countText(customers.faultCount, "line"), path, customers.firstFaults())
	}
}

// watchCreditCodes gives the node the credit codes of watched merchants, and returns the open questions whether one of
// these merchants belongs to a case.
func (customers *customerList) watchCreditCodes(cmd *cobra.Command, c *client.Client) ([]*linkJSON, error) {
	if list := customers.creditCodes; list != nil && list.Unread > 0 {
		note(cmd, "warning: %s cannot be read, so these merchants are not compared with cases: %v", countText(list.Unread, "credit code"), list.FirstUnread)
	}
	questions, numbers, err := c.WatchCreditCodes(cmd.Context(), customers.creditCodes)
	if client.LacksLinks(err) {
		note(cmd, "warning: %v; upgrade your nodes", err)
		return nil, nil
	}
	return linkRows(questions, numbers), err
}
