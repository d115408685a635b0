package client

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// settledParties are the columns of a settlement file that distinguish payments with the same
// number. For the payee and for the payer, only the first of these columns that has a value is
// used.
var settledParties = []string{"merchant", "payee.merchant", "payee.wallet", "payee.account", "payee.card", "payee.phone",
	"payer.phone", "payer.wallet", "payer.account", "payer.card", "phone", "wallet", "account", "card"}

func partyFields() (fields []listfile.Field) {
	for _, name := range settledParties {
		fields = append(fields, listfile.Field{Name: name})
	}
	return fields
}

// partiesOf reads the payee and the payer of a row. It ignores values that cannot be read, such as
// a masked card.
func partiesOf(columns []Column, row *Row) (parties figures.Parties) {
	for partyKind, name := range settledParties {
		at := slices.IndexFunc(columns, func(c Column) bool { return c.Field == name })
		if at < 0 || row.Cells[at] == "" {
			continue
		}
		party, isMerchant := &parties.Payer, strings.HasSuffix(name, "merchant")
		if isMerchant || strings.HasPrefix(name, "payee.") {
			party = &parties.Payee
		}
		if *party != 0 {
			continue
		}
		field, text := subjectFields[name], row.Cells[at]
		if brand := cellOf(columns, row, walletNameField.Name); field.kind == risk.KindWallet && brand != "" && field.read(text).unread != "" {
			text = brand + ":" + text // the brand of the wallet has its own column
		}
		if isMerchant { // the acquirer before the number may be missing in other files
			text, partyKind = text[strings.LastIndexByte(text, '/')+1:], 0
			if text = token.TrimQuotationMarks(text); text == "" || token.IsMissingNumber(text) || strings.Contains(text, "*") {
				continue
			}
		} else if subject := field.read(text); subject.unread == "" {
			text = subject.subject.Value
		} else {
			continue
		}
		*party = figures.HashParty(partyKind+1, text)
	}
	return parties
}
