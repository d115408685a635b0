// Package onboarding describes the listings whose only purpose is onboarding, such as those of a terminated merchant.
package onboarding

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// OwnerKinds are the identifiers that an owner keeps when a merchant gets a new number at another acquirer.
var OwnerKinds = []risk.Kind{risk.KindCompany, risk.KindPerson, risk.KindAccount, risk.KindPhone}

// IsOnly reports whether purposes, as the API writes them, name nothing but onboarding.
func IsOnly(purposes ...string) bool {
	return len(purposes) == 1 && purposes[0] == risk.PurposeOnboarding.String()
}

// Note tells the reader of such a listing what it means. kind is the kind of the listed identifier.
func Note(kind string) i18n.Text {
	if kind == risk.KindPhone.String() {
		return i18n.Textf("the listing concerns only onboarding, and stops no payment; the phone number may have changed hands, so compare the other identifiers")
	}
	return i18n.Textf("the listing concerns only onboarding, and stops no payment")
}

// IsUnrelatedTo reports whether a listing concerns only onboarding, and was not reported together with an exception
// that has this leaf and expiry. Such a listing lasts for years, so it must not keep the exception of a later listing
// in force after that listing has ended.
func IsUnrelatedTo(detail *risk.ListingDetail, leaf uint64, expires int64) bool {
	l := &detail.Listing
	return detail.Body.Purposes == risk.PurposeOnboarding && leaf != 0 && l.ID.Leaf != leaf && l.Item.Expiry != expires
}

// RelatedKind returns the other kind under which a check finds the listings of a subject, or zero. An account
// number may be a card number, and an agent is a company.
func RelatedKind(kind risk.Kind) risk.Kind {
	if kind == risk.KindAccount {
		return risk.KindCard
	}
	return kind.Twin()
}
