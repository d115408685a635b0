package surface

import (
	"github.com/risknet/risknet/risk"
)

func _() {
	var _ risk.AppealInstructions
	var _ risk.Body
	var _ risk.Comparison
	var _ risk.ComparisonResult
	var _ risk.Difference
	var _ risk.Epoch
	var _ risk.Evidence
	var _ risk.Hash
	var _ risk.ID
	var _ risk.Item
	var _ risk.ItemID
	var _ risk.Level
	var _ risk.ListingBody
	var _ risk.ListingID
	var _ risk.Match
	var _ risk.Origin
	var _ risk.Params
	var _ risk.Scope
	var _ risk.Signed
	var _ risk.Tier
	var _ risk.Token
}

var _ = []risk.Advice{
	risk.Allow, risk.Observe, risk.StepUp, risk.Limit, risk.DelaySettlement,
	risk.HoldFunds, risk.Deny,
}

var _ = []risk.CaseRole{
	risk.CaseRoleSuspect, risk.CaseRoleVictim, risk.CaseRoleLinked,
}

var _ = []risk.CodeTable{
	risk.MerchantTable, risk.PersonTable,
}

var _ = []risk.Family{
	risk.FamilyNone, risk.FamilyIPv4, risk.FamilyIPv6, risk.FamilyDomain,
}

var _ = []risk.ItemOp{
	risk.ItemPublish, risk.ItemLift, risk.ItemDocument, risk.ItemSuspend, risk.ItemResume,
	risk.ItemProtect, risk.ItemUnprotect, risk.ItemAddIdentifier, risk.ItemSealedText,
}

var _ = []risk.Kind{
	risk.KindMerchant, risk.KindPerson, risk.KindCompany, risk.KindAccount, risk.KindCard,
	risk.KindPhone, risk.KindEmail, risk.KindDevice, risk.KindTerminal, risk.KindIP,
	risk.KindDomain, risk.KindURL, risk.KindWallet, risk.KindMiniProgram, risk.KindAgent,
	risk.KindStore,
}

var _ = []risk.LiftReason{
	risk.LiftWithdrawn, risk.LiftWrongReport, risk.LiftKeepingCase,
}

var _ = []risk.List{
	risk.ListBlack, risk.ListHint, risk.ListWatch,
}

var _ = []risk.OriginKind{
	risk.OriginOwn, risk.OriginAuthority, risk.OriginCopy, risk.OriginLink,
}

var _ = []risk.Purpose{
	risk.PurposeOnboarding, risk.PurposeScreening, risk.PurposeAML, risk.PurposeInvestigation, risk.AllPurposes,
}

var _ = []risk.Refusal{
	risk.Accepted, risk.Malformed, risk.UnknownKey, risk.BadSignature, risk.WrongNetwork,
	risk.KeyRetired, risk.TooNew, risk.TooOld, risk.BadLifetime, risk.NotPermitted,
	risk.NeedsCosigner, risk.AlreadyExists, risk.NotFound, risk.Ended, risk.BadField,
	risk.BadExpiry, risk.EpochClosed, risk.TooMany, risk.BodyMismatch, risk.Unsupported,
	risk.NothingToDo, risk.Cleared,
}

var _ = []risk.Status{
	risk.Created, risk.Unchanged, risk.Revised, risk.Extended, risk.Lifted,
	risk.Refused, risk.Kept, risk.WasSuspended, risk.WasResumed, risk.WasRenewed,
	risk.Noted, risk.CreatedAdditional, risk.TooManyListings, risk.Erased, risk.StatusUndone,
	risk.StatusRestored,
}
