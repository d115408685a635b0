package audit

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

var kindGroups = map[string][]risk.CommandKind{
	"rules": {
		risk.KindPublishRules, risk.KindActivateRules, risk.KindSetRulesStage, risk.KindRollbackRules,
		risk.KindRestoreRules, risk.KindSwitchRule,
	},
	"reports": {
		risk.KindListings, risk.KindExtend, risk.KindEndImport, risk.KindFeedback, risk.KindFindings, risk.KindTestimony, risk.KindUndo,
		risk.KindProtect, risk.KindErase,
	},
	"complaints": {risk.KindComplain, risk.KindAnswerComplaints, risk.KindSetHolidays},
	"institutions": {
		risk.KindRecordApplication, risk.KindAdmit, risk.KindChangeStage, risk.KindSetPurposes, risk.KindStrikeErrors,
		risk.KindSetInstitutionCodes, risk.KindCloseDays,
	},
	"products": {risk.KindSetProducts, risk.KindPermits},
	"policy":   {risk.KindSetPolicy, risk.KindRollbackPolicy, risk.KindSetMaxLifetimes},
	"keys": {
		risk.KindAddKey, risk.KindRetireKey, risk.KindReplaceHubKeys, risk.KindSetSealingKey, risk.KindRevokeCertificate,
		risk.KindOpenEpoch, risk.KindCloseEpoch,
	},
}

// KindsInGroup returns a group of related command kinds: rules, reports, complaints, institutions,
// products, policy or keys. It returns nil for any other name.
func KindsInGroup(group string) []risk.CommandKind { return slices.Clone(kindGroups[group]) }

func isInGroup(kind, group string) bool {
	return slices.ContainsFunc(kindGroups[group], func(k risk.CommandKind) bool { return k.String() == kind })
}
