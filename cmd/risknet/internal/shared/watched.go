package shared

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/usecase"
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
	file, _, _, err := cli.OpenInputUpTo(cmd, path, cli.MaxIDFileBytes)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(file) // a pipe can be read only once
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
