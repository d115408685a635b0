package merchants

import (
	"context"
	"io"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
)

// readOwners indexes the merchants by the tokens of their owners, and keeps no owner's identifier. The columns are
// optional, so it reads the file a second time and skips whatever is unreadable.
func (c *content) readOwners(ctx context.Context, tokens Tokens, file io.Reader, byLine map[int]*Merchant) {
	options := listfile.RowOptions{Format: listfile.FormatCSV}
	for _, kind := range append(slices.Clone(risk.OwnerKinds), risk.KindCard, risk.KindAgent) {
		options.Fields = append(options.Fields, kind.String())
	}
	rows, err := listfile.NewRowReader(file, options)
	if err != nil {
		return
	}
	for row, err := rows.Next(); err == nil; row, err = rows.Next() {
		merchant := byLine[row.Line]
		if merchant == nil || row.Fault != "" {
			continue
		}
		for _, t := range OwnerTokens(ctx, tokens, rows.Columns, row) {
			c.byOwner[string(t.Token)] = append(c.byOwner[string(t.Token)], merchant)
		}
	}
}

// OwnerTokens returns the tokens by which an inbox entry can name the identifiers in a merchant's row, other than
// its number. It skips invalid cells.
func OwnerTokens(ctx context.Context, tokens Tokens, columns []listfile.Column, row listfile.Row) (all []*apiv1.AskedToken) {
	add := func(kind risk.Kind, value string) {
		if kind != 0 && kind != risk.KindMerchant && value != "" {
			owner, _ := tokens.ListedSubject(ctx, kind, value)
			all = append(all, owner.GetTokens()...)
		}
	}
	for i, column := range columns {
		kind, _ := risk.ParseKind(column.Field)
		value := row.Cells[i]
		add(kind, value)
		if kind == risk.KindAccount {
			value = value[strings.LastIndexByte(value, '/')+1:] // a card number has no bank code
		}
		add(risk.RelatedKind(kind), value)
	}
	return all
}

// OwnedBy returns the merchants whose row has the subject as credit code, legal representative, account, card or phone.
func (t *Table) OwnedBy(owner *apiv1.Subject) (owned []*Merchant) {
	for _, asked := range owner.GetTokens() {
		for _, merchant := range t.content().byOwner[string(asked.GetToken())] {
			if !slices.Contains(owned, merchant) {
				owned = append(owned, merchant)
			}
		}
	}
	return owned
}
