package merchants

import (
	"context"
	"io"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/listing/onboarding"
	"github.com/risknet/risknet/risk"
)

// readOwners indexes the merchants by the tokens of their owners, and keeps no owner's identifier. The columns are
// optional, so it reads the file a second time and skips whatever is unreadable.
func (c *content) readOwners(ctx context.Context, tokens Tokens, file io.Reader, byLine map[int]*Merchant) {
	options := listfile.RowOptions{Format: listfile.FormatCSV}
	for _, kind := range onboarding.OwnerKinds {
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
		for i, column := range rows.Columns {
			kind, _ := risk.ParseKind(column.Field)
			owner, _ := tokens.ListedSubject(ctx, kind, row.Cells[i]) // nil for an invalid cell
			for _, t := range owner.GetTokens() {
				c.byOwner[string(t.Token)] = append(c.byOwner[string(t.Token)], merchant)
			}
		}
	}
}

// OwnedBy returns the merchants whose row has the subject as credit code, legal representative, account or phone.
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
