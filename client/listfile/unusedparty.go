package listfile

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// withRole adds a payment role to a user's column mapping if the title implies one. For example,
// mapping "payer mobile" to "phone" yields "payer.phone".
// It changes only payment files. These are the files with o.Repeat set, since a payment can have
// several columns for one field.
func (o *RowOptions) withRole(c Column, title string) Column {
	if _, isKind := fieldKind(c.Field); !isKind || !o.Repeat || strings.Contains(c.Field, ".") {
		return c
	}
	role, _ := splitRole(title)
	if partyRole, _, found := strings.Cut(o.field(title), "."); found {
		role = partyRole + "."
	} else if partyRole := paymentRoles[strings.TrimSuffix(role, ".")]; partyRole != "" {
		role = partyRole
	}
	if slices.Contains(o.Fields, role+c.Field) {
		c.Field = role + c.Field
	}
	return c
}

// refuseOverlookedColumn returns an error if a payment file has no column for the amount, payer or
// payee, but has an unused column that might hold it. Without this information, a risky payment
// could be allowed.
func (r *RowReader) refuseOverlookedColumn() error {
	if !r.isPayments {
		return nil
	}
	hasParty := func(role string) bool {
		return slices.ContainsFunc(r.Columns, func(c Column) bool {
			_, isKind := fieldKind(c.Field)
			return isKind && (strings.HasPrefix(c.Field, role) || role == "payer." && !strings.Contains(c.Field, "."))
		})
	}
	for _, title := range r.Unused {
		field := fieldAtEnd(title)
		kind, isKind := fieldKind(field)
		switch {
		case field == "amount" && !r.hasField("amount") && !r.hasField("amount_decimal"):
			return bilingual.Errorf("第 %[1]d 行（表头）：没有金额列，%[2]q 可能是金额；请用 --column '%[3]s=amount' 指定，或删除该列",
				"line %d: header: no amount column was recognised, but %q may be one; if so, use --column '%s=amount'; if not, remove that column", r.headerLine, title, title)
		case !isKind || !slices.Contains(personalKinds, kind) && kind != risk.KindMerchant:
		case !hasParty("payee."), !hasParty("payer."):
			return bilingual.Errorf("第 %[1]d 行（表头）：%[2]q 可能属于付款人，也可能属于收款人；请用 --column '%[3]s=payer.%[4]s' 或 --column '%[5]s=payee.%[6]s' 指明，均不是则用 %[7]s",
				"line %d: header: %q may belong to the payer or to the payee; use --column '%s=payer.%s' or --column '%s=payee.%s'; if it belongs to neither, map it to %s", r.headerLine, title, title, field, title, field, "other."+field)
		}
	}
	return nil
}

// fieldAtEnd returns the field for the longest known suffix of a title: "amount" for paid_amount.
func fieldAtEnd(title string) string {
	name := NormaliseTitle(title)
	for i := range name {
		if i > 0 && (name[i-1] == '_' || name[i] >= utf8.RuneSelf) && fieldsByTitle[name[i:]] != "" {
			return fieldsByTitle[name[i:]]
		}
	}
	return ""
}
