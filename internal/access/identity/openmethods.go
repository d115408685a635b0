package identity

import "slices"

// CanCallOtherInstitutions reports whether a role may call a method on another institution's nodes.
// Clients use it to avoid sending calls that would be refused. The full permission table is in
// package node.
//
// It returns false for checks, although nodes accept them. Another institution's node lacks the caller's
// own lists, rules and counters, so a client must not fail over to it.
func CanCallOtherInstitutions(role, method string) bool {
	return slices.Contains(openMethods[method], role)
}

var (
	institutionRoles            = []string{RoleHub, RoleMember, RoleAuditor}
	institutionAndOperatorRoles = append(slices.Clone(institutionRoles), RoleOperator)
	allRoles                    = append(slices.Clone(institutionAndOperatorRoles), RoleNode)
)

// openMethods maps a method to the roles that may call it on any institution's nodes.
var openMethods = map[string][]string{
	"/risknet.v1.Tokens/Keyring": {RoleHub, RoleAuditor},

	"/risknet.v1.Subjects/PreviewAdvice": {RoleAuditor},

	"/risknet.v1.Commands/Submit": institutionRoles,
	"/risknet.v1.Commands/Absent": institutionRoles, // asks a node to confirm that a command is not in the ledger

	"/risknet.v1.Registry/Network":          allRoles,
	"/risknet.v1.Registry/Listings":         institutionRoles,
	"/risknet.v1.Registry/ExportListings":   institutionRoles,
	"/risknet.v1.Registry/FindListings":     institutionRoles,
	"/risknet.v1.Registry/ListChanges":      institutionRoles,
	"/risknet.v1.Registry/PreviewUndo":      institutionRoles,
	"/risknet.v1.Registry/CompareReports":   institutionRoles,
	"/risknet.v1.Registry/Protections":      institutionRoles,
	"/risknet.v1.Registry/RuleSets":         institutionAndOperatorRoles,
	"/risknet.v1.Registry/RuleSource":       institutionAndOperatorRoles,
	"/risknet.v1.Registry/Institutions":     institutionAndOperatorRoles,
	"/risknet.v1.Registry/Policy":           institutionAndOperatorRoles,
	"/risknet.v1.Registry/Lives":            institutionAndOperatorRoles, // maximum lifetimes of listings
	"/risknet.v1.Registry/InstitutionCodes": institutionAndOperatorRoles,
	"/risknet.v1.Registry/Revocations":      institutionAndOperatorRoles,

	"/risknet.v1.Complaints/GetComplaint":   institutionRoles,
	"/risknet.v1.Complaints/ListComplaints": institutionRoles,
	"/risknet.v1.Complaints/SealingKeys":    institutionRoles,
	"/risknet.v1.Permits/ListPermits":       institutionAndOperatorRoles,
	"/risknet.v1.Permits/CheckPermit":       institutionRoles,
	"/risknet.v1.Figures/ListDays":          {RoleAuditor},
	"/risknet.v1.Figures/ListCommitments":   institutionRoles,
	"/risknet.v1.Partners/ListMessages":     {RoleAuditor},

	"/risknet.v1.Cluster/Status":     institutionAndOperatorRoles,
	"/risknet.v1.Cluster/NodeStatus": allRoles,

	"/grpc.health.v1.Health/Check": allRoles,
	"/grpc.health.v1.Health/List":  allRoles,
	"/grpc.health.v1.Health/Watch": allRoles,
}
