package client

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Reasons to skip a subject that is, or may be, the victim.
const (
	skippedVictim = "the payer is the victim; add a victim's risk type, such as --code 1004 for a stolen card, or else --role suspect"
	skippedNoRole = "the subject may be the victim; use a payee field, such as payee.account, or add --role"
)

// paymentRole returns the role in a payment that the field states or implies.
func (f subjectField) paymentRole() risk.Role {
	stated, err := risk.ParseRole(f.role)
	if err != nil {
		stated = risk.RoleOther
	}
	return payment.RoleOf(stated, f.kind)
}

// withCheckedRole makes a field without a role the payee's, if the check named one of its hashes as the payee.
func (f subjectField) withCheckedRole(hashes, checked payment.Parties) subjectField {
	for _, id := range hashes {
		id.Role = risk.RolePayee
		if f.paymentRole() == risk.RoleOther && slices.Contains(checked, id) {
			f.role = risk.RolePayee.String()
		}
	}
	return f
}

// hasPayers reports whether the reporting thresholds apply. Without a role, a device or an IP address is the source
// of a payment. Any other subject, such as a shop's domain, can have satisfied payers.
func (f subjectField) hasPayers() bool {
	if role := f.paymentRole(); role != risk.RoleOther {
		return role == risk.RolePayee
	}
	return f.kind != risk.KindDevice && f.kind != risk.KindIP
}

// whyProtected returns the reason not to report a field of a fraud, or "". A defrauded payer is a suspect
// only if the user says so.
func (f *FraudFinder) whyProtected(field subjectField, checked payment.Parties) string {
	role := field.paymentRole()
	hasCaseRole := f.UserFields["role"] || f.Template != nil && risk.IsVictimType(f.Template.Item.Code)
	isPayersKind := slices.ContainsFunc(checked, func(id payment.Identifier) bool { return id.Role == risk.RolePayer && id.Kind == field.kind })
	switch {
	case hasCaseRole || role == risk.RolePayee:
		return ""
	case role == risk.RolePayer:
		return skippedVictim
	case isPayersKind || f.isAutomatic() && payment.IdentifiesPayer(field.kind):
		return skippedNoRole
	}
	return ""
}
