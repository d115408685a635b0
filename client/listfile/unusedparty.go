package listfile

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/problem"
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
			return problem.Errorf("line %d: header: no amount column was recognised, but %q may be one; if so, %s; if not, remove that column",
				r.headerLine, title, mapColumnRemedy(title, "amount"))
		case !isKind || !slices.Contains(personalKinds, kind) && kind != risk.KindMerchant:
		case !hasParty("payee."), !hasParty("payer."):
			return problem.Errorf("line %d: header: %q may belong to the payer or to the payee; %s; if it belongs to neither, map it to %s", r.headerLine, title,
				problem.Remedy("use --column '%[1]s=payer.%[2]s' or --column '%[1]s=payee.%[2]s'", "enter %[1]s=payer.%[2]s or %[1]s=payee.%[2]s under “Columns”", title, field),
				"other."+field)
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
