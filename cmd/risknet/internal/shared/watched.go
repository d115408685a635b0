package shared

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// Kinds returns the kinds of a --kind flag that may name several, separated by commas.
func (f *customerFileFlags) Kinds() (kinds []risk.Kind, err error) {
	for name := range strings.SplitSeq(strings.ReplaceAll(cmp.Or(*f.kind, risk.KindMerchant.String()), "，", ","), ",") {
		kind, err := cli.ParseKind(strings.TrimSpace(name))
		if err != nil {
			return nil, err
		}
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds, nil
}

// ReadWatched returns the customers of each kind, with Tokens set, and the file's other kinds.
func (f *customerFileFlags) ReadWatched(
	cmd *cobra.Command, c *client.Client, path string, kinds []risk.Kind,
) (lists map[risk.Kind]*CustomerList, otherKinds []string, err error) {
	content, err := f.load(cmd, path)
	if err != nil {
		return nil, nil, err
	}
	lists = map[risk.Kind]*CustomerList{}
	for i, kind := range kinds {
		rows, err := f.table.OpenQuietly(bytes.NewReader(content), subjectRowsOf(kind))
		if err != nil {
			return nil, nil, err
		}
		if len(kinds) > 1 && !slices.Contains(usecase.FileFields(rows), kind.String()) { // or one column would count as every kind
			return nil, nil, cli.Usagef("kind: several kinds need a table with a column for each, and none is titled %s; add --column NAME=%[1]s, or name only one kind", kind.String())
		}
		if i == 0 {
			cli.NoteTable(cmd, rows)
			otherKinds = usecase.UnwatchedKinds(rows, kinds...)
			defer cli.NoteSkippedRows(cmd, rows)
		}
		customers := &CustomerList{}
		customers.Tokens, customers.creditCodes, err = c.ReadWatched(cmd.Context(), kind, rows, *f.acceptsRoundedNumbers, customers.reject)
		if err = cmp.Or(err, customers.errorIfEmpty(path)); err != nil {
			return nil, nil, err
		}
		lists[kind] = customers
	}
	return lists, otherKinds, nil
}

// ReadOwners returns the merchants of a table by the tokens of the other identifiers in their rows.
func (f *customerFileFlags) ReadOwners(cmd *cobra.Command, c *client.Client, path string) map[string][]string {
	owners := map[string][]string{}
	content, _ := f.load(cmd, path) // Read reports the errors
	rows, err := f.table.OpenQuietly(bytes.NewReader(content), subjectRowsOf(risk.KindMerchant))
	if err != nil {
		return owners
	}
	number := slices.IndexFunc(rows.Columns, func(c client.Column) bool { return c.Field == risk.KindMerchant.String() })
	for row, err := rows.Next(); err == nil && number >= 0; row, err = rows.Next() {
		if row.Fault != "" || row.Cells[number] == "" {
			continue
		}
		for _, t := range merchants.OwnerTokens(cmd.Context(), c, rows.Columns, row) {
			owners[string(t.Token)] = append(owners[string(t.Token)], row.Cells[number])
		}
	}
	return owners
}
