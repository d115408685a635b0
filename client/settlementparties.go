package client

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// partyColumns are the columns that identify the payee and the payer, in priority order. They
// distinguish payments that have the same transaction ID. For each party, the first column with a
// value is used.
var partyColumns = []string{"merchant", "payee.merchant", "payee.wallet", "payee.account", "payee.card", "payee.phone",
	"payer.phone", "payer.wallet", "payer.account", "payer.card", "phone", "wallet", "account", "card"}

func partyFields() (fields []listfile.Field) {
	for _, name := range partyColumns {
		fields = append(fields, listfile.Field{Name: name})
	}
	return fields
}

// hashParties returns hashes of the payee and payer of a row. It ignores invalid values, such as a
// masked card.
func hashParties(columns []Column, row *Row) (parties figures.Parties) {
	for kindIndex, name := range partyColumns {
		col := slices.IndexFunc(columns, func(c Column) bool { return c.Field == name })
		if col < 0 || row.Cells[col] == "" {
			continue
		}
		party, isMerchant := &parties.Payer, strings.HasSuffix(name, "merchant")
		if isMerchant || strings.HasPrefix(name, "payee.") {
			party = &parties.Payee
		}
		if *party != 0 {
			continue
		}
		field, text := subjectFields[name], row.Cells[col]
		if brand := cellByField(columns, row, walletNameField.Name); field.kind == risk.KindWallet && brand != "" && field.parse(text).invalidReason != "" {
			text = brand + ":" + text // the wallet brand is in a separate column
		}
		if isMerchant { // drop the acquirer's code, which other files may lack
			text, kindIndex = text[strings.LastIndexByte(text, '/')+1:], 0
			if text = token.TrimQuotationMarks(text); text == "" || token.IsMissingNumber(text) || strings.Contains(text, "*") {
				continue
			}
		} else if subject := field.parse(text); subject.invalidReason == "" {
			text = subject.subject.Value
		} else {
			continue
		}
		*party = figures.HashParty(kindIndex+1, text)
	}
	return parties
}
