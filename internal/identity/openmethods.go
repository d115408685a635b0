package identity

import "slices"

// CanCallOtherInstitutions reports whether nodes of other institutions answer a role's calls of a method. Clients
// send no other calls there. Package node has the whole table of permissions.
func CanCallOtherInstitutions(role, method string) bool {
	return slices.Contains(openMethods[method], role)
}

var (
	institutions  = []string{RoleHub, RoleMember, RoleAuditor}
	withOperators = append(slices.Clone(institutions), RoleOperator)
	everybody     = append(slices.Clone(withOperators), RoleNode)
)

// openMethods has the roles that may call a method at nodes of all institutions.
var openMethods = map[string][]string{
	"/risknet.v1.Checks/Check":       institutions,
	"/risknet.v1.Checks/CheckBatch":  institutions,
	"/risknet.v1.Checks/CheckStream": institutions,
	"/risknet.v1.Tokens/Keyring":     {RoleHub, RoleAuditor},

	"/risknet.v1.Commands/Submit": institutions,
	"/risknet.v1.Commands/Absent": institutions,

	"/risknet.v1.Registry/Network":          everybody,
	"/risknet.v1.Registry/Listings":         institutions,
	"/risknet.v1.Registry/ExportListings":   institutions,
	"/risknet.v1.Registry/FindListings":     institutions,
	"/risknet.v1.Registry/ListChanges":      institutions,
	"/risknet.v1.Registry/CompareReports":   institutions,
	"/risknet.v1.Registry/Protections":      institutions,
	"/risknet.v1.Registry/RuleSets":         withOperators,
	"/risknet.v1.Registry/RuleSource":       withOperators,
	"/risknet.v1.Registry/Institutions":     withOperators,
	"/risknet.v1.Registry/Policy":           withOperators,
	"/risknet.v1.Registry/Lives":            withOperators,
	"/risknet.v1.Registry/InstitutionCodes": withOperators,
	"/risknet.v1.Registry/Revocations":      withOperators,

	"/risknet.v1.Complaints/GetComplaint":   institutions,
	"/risknet.v1.Complaints/ListComplaints": institutions,
	"/risknet.v1.Complaints/SealingKeys":    institutions,
	"/risknet.v1.Permits/ListPermits":       withOperators,
	"/risknet.v1.Permits/CheckPermit":       institutions,
	"/risknet.v1.Figures/ListDays":          {RoleAuditor},
	"/risknet.v1.Figures/ListCommitments":   institutions,
	"/risknet.v1.Partners/ListMessages":     {RoleAuditor},

	"/risknet.v1.Cluster/Status":     withOperators,
	"/risknet.v1.Cluster/NodeStatus": everybody,

	"/grpc.health.v1.Health/Check": everybody,
	"/grpc.health.v1.Health/List":  everybody,
	"/grpc.health.v1.Health/Watch": everybody,
}
