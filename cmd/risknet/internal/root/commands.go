package root

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/audit"
	"github.com/risknet/risknet/cmd/risknet/internal/complaint"
	"github.com/risknet/risknet/cmd/risknet/internal/console"
	"github.com/risknet/risknet/cmd/risknet/internal/decision"
	"github.com/risknet/risknet/cmd/risknet/internal/hold"
	"github.com/risknet/risknet/cmd/risknet/internal/institution"
	"github.com/risknet/risknet/cmd/risknet/internal/keys"
	"github.com/risknet/risknet/cmd/risknet/internal/list"
	nodecmd "github.com/risknet/risknet/cmd/risknet/internal/node"
	"github.com/risknet/risknet/cmd/risknet/internal/report"
	rulescmd "github.com/risknet/risknet/cmd/risknet/internal/rules"
	"github.com/risknet/risknet/cmd/risknet/internal/status"
	"github.com/risknet/risknet/cmd/risknet/internal/try"
	"github.com/risknet/risknet/internal/access/identity"
)

// Titles of the command groups that topHelpGroupsByRole refers to.
const (
	startTitle   = "Get started"
	listsTitle   = "Lists and complaints"
	networkTitle = "Run the network"
	verifyTitle  = "Verify"
	toolsTitle   = "Keys and tools"
)

// topHelpGroupsByRole lists, by role, the groups shown at the top of the help. The other groups follow in
// the order of commandMap, which suits members.
var topHelpGroupsByRole = map[string][]string{
	identity.RoleHub:      {startTitle, networkTitle, listsTitle},
	identity.RoleAuditor:  {startTitle, verifyTitle},
	identity.RoleOperator: {startTitle, toolsTitle},
}

// A commandGroup is a heading of `risknet --help` with the commands below it.
type commandGroup struct {
	title    string
	commands []commandEntry
}

// A commandEntry describes a top-level command such as `risknet hold`. The verbsByRoles field maps user
// roles to the subcommands (verbs) that they use. Both keys and values are space-separated lists.
type commandEntry struct {
	newCommand   func() *cobra.Command
	verbsByRoles map[string]string
}

// rolesForVerb returns the roles that use a verb.
func (entry commandEntry) rolesForVerb(verb string) string {
	for roles, verbs := range entry.verbsByRoles {
		if slices.Contains(strings.Fields(verbs), verb) {
			return roles
		}
	}
	return ""
}

// commandMap returns all commands, grouped by task. Help, completion and man pages show them in
// this order.
func commandMap() []commandGroup {
	const (
		hub            = identity.RoleHub
		member         = identity.RoleMember
		reportingRoles = hub + " " + member                           // institutions that report listings
		ownNodeRoles   = reportingRoles + " " + identity.RoleOperator // work with their institution's own nodes
		readingRoles   = reportingRoles + " " + identity.RoleAuditor  // read the shared data
		allRoles       = readingRoles + " " + identity.RoleOperator
	)
	return []commandGroup{
		{startTitle, []commandEntry{
			{try.NewDemoCommand, nil},
			{try.NewReplayCommand, map[string]string{allRoles: "generate"}},
			{institution.NewNetworkCommand, map[string]string{hub: "new"}},
			{
				nodecmd.NewNodeCommand,
				map[string]string{hub: "invite move", allRoles: "run list join backup restore config clean rejoin"},
			},
			{status.NewStatusCommand, nil},
			{decision.NewCheckCommand, nil},
			{
				list.NewListCommand,
				map[string]string{
					reportingRoles: "add import republish lift undo",
					hub:            "suspend resume",
					allRoles:       "get find export lives",
				},
			},
			{
				rulescmd.NewRulesCommand,
				map[string]string{
					allRoles:       "lint test show diff facts history suggest",
					ownNodeRoles:   "try hits brake",
					reportingRoles: "asked add publish rollback off",
					hub:            "activate stage",
				},
			},
			{decision.NewDecisionCommand, map[string]string{ownNodeRoles: "list show count compare merchants outcome tokens report rest"}},
			{console.NewConsoleCommand, nil},
		}},
		{"Payments", []commandEntry{
			{decision.NewInboxCommand, map[string]string{ownNodeRoles: "tail take done watch"}},
			{decision.NewAlertsCommand, map[string]string{member + " " + identity.RoleOperator: "tail"}},
			{list.NewAttestCommand, map[string]string{ownNodeRoles: "add"}},
			{report.NewReportCommand, map[string]string{reportingRoles: "close", hub: "earlier", readingRoles: "month"}},
		}},
		{listsTitle, []commandEntry{
			{
				complaint.NewComplaintCommand,
				map[string]string{
					reportingRoles: "open notice answer share",
					hub:            "take decide erase",
					allRoles:       "list show closed",
				},
			},
			{list.NewLinkCommand, map[string]string{ownNodeRoles: "list", reportingRoles: "yes no", hub: "enter refuse"}},
			{list.NewOverrideCommand, map[string]string{ownNodeRoles: "put remove", allRoles: "list"}},
			{list.NewFeedbackCommand, nil},
			{list.NewProtectCommand, map[string]string{hub: "add end", allRoles: "list"}},
			{list.NewCodesCommand, nil},
		}},
		{"Other institutions", []commandEntry{
			{
				hold.NewHoldCommand,
				map[string]string{
					reportingRoles: "ask allow refuse place release return extend withdraw",
					ownNodeRoles:   "list watch notice",
				},
			},
			{
				hold.NewEscrowCommand,
				map[string]string{
					reportingRoles: "start add delivered refunded paid returned remove decide end rekey confirm",
					ownNodeRoles:   "list show orders notice customers confirmations",
				},
			},
			{hold.NewWarningCommand, map[string]string{reportingRoles: "send seen done", ownNodeRoles: "list"}},
			{hold.NewPartnerCommand, map[string]string{reportingRoles: "accept", ownNodeRoles: "list"}},
			{
				institution.NewPermitCommand,
				map[string]string{member: "ask", hub: "grant refuse revoke product", allRoles: "list check"},
			},
		}},
		{networkTitle, []commandEntry{
			{
				institution.NewInstitutionCommand,
				map[string]string{
					hub:                              "approve apply admit advance suspend purposes strike",
					hub + " " + identity.RoleAuditor: "names",
					allRoles:                         "list request join code conformance",
				},
			},
			{keys.NewSignCommand, nil},
			{keys.NewDraftCommand, map[string]string{hub: "list remove", allRoles: "show send"}},
			{rulescmd.NewPolicyCommand, map[string]string{hub: "set rollback", ownNodeRoles: "try", allRoles: "show"}},
			{nodecmd.NewClusterCommand, map[string]string{hub: "remove", allRoles: "status wait protocol recover"}},
			{keys.NewEpochCommand, map[string]string{hub: "new open close", allRoles: "list"}},
		}},
		{verifyTitle, []commandEntry{
			{audit.NewAuditCommand, map[string]string{allRoles: "verify prove replay monitor evidence messages tail"}},
		}},
		{toolsTitle, []commandEntry{
			{console.NewDeskCommand, map[string]string{member + " " + identity.RoleOperator: "run backup"}},
			{keys.NewKeyCommand, map[string]string{hub: "rescue", allRoles: "new show list add retire seal protect"}},
			{keys.NewCACommand, map[string]string{hub: "new sign issue revoke", allRoles: "request"}},
			{newVersionCommand, nil},
		}},
		{"Tests and benchmarks", []commandEntry{
			{
				try.NewTestnetCommand,
				map[string]string{allRoles: "up down status add later kill stop pause resume restart cut heal"},
			},
			{try.NewBenchCommand, map[string]string{reportingRoles: "publish import", allRoles: "check"}},
		}},
	}
}
