package risk

import (
	"github.com/risknet/risknet/internal/i18n"
)

// OwnerKinds are the identifiers that an owner keeps when a merchant gets a new number at another acquirer.
var OwnerKinds = []Kind{KindCompany, KindPerson, KindAccount, KindPhone}

// IsOnboardingOnly reports whether purposes, as the API writes them, name nothing but onboarding.
func IsOnboardingOnly(purposes ...string) bool {
	return len(purposes) == 1 && purposes[0] == PurposeOnboarding.String()
}

// OnboardingNote tells the reader of such a listing what it means. kind is the kind of the listed identifier.
func OnboardingNote(kind string) i18n.Text {
	if kind == KindPhone.String() {
		return i18n.Textf("the listing concerns only onboarding, and stops no payment; the phone number may have changed hands, so compare the other identifiers")
	}
	return i18n.Textf("the listing concerns only onboarding, and stops no payment")
}

// IsUnrelatedOnboarding reports whether a listing concerns only onboarding, and was not reported together with an exception
// that has this leaf and expiry. Such a listing lasts for years, so it must not keep the exception of a later listing
// in force after that listing has ended.
func IsUnrelatedOnboarding(detail *ListingDetail, leaf uint64, expires int64) bool {
	l := &detail.Listing
	return detail.Body.Purposes == PurposeOnboarding && leaf != 0 && l.ID.Leaf != leaf && l.Item.Expiry != expires
}

// RelatedKind returns the other kind under which a check finds the listings of a subject, or zero. An account
// number may be a card number, and an agent is a company.
func RelatedKind(kind Kind) Kind {
	if kind == KindAccount {
		return KindCard
	}
	return kind.Twin()
}
