package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/node"
)

// Titles of the command groups that topHelpGroupsByRole refers to.
const (
	listsTitle   = "Lists and complaints"
	networkTitle = "Run the network"
	verifyTitle  = "Verify"
	nodeTitle    = "Run a node"
)

// topHelpGroupsByRole lists, by role, the groups shown at the top of the help. The other groups follow in
// the order of commandMap, which suits members.
var topHelpGroupsByRole = map[string][]string{
	node.RoleHub:      {networkTitle, listsTitle},
	node.RoleAuditor:  {verifyTitle},
	node.RoleOperator: {nodeTitle},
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
		hub            = node.RoleHub
		member         = node.RoleMember
		reportingRoles = hub + " " + member                       // institutions that report listings
		ownNodeRoles   = reportingRoles + " " + node.RoleOperator // work with their institution's own nodes
		readingRoles   = reportingRoles + " " + node.RoleAuditor  // read the shared data
		allRoles       = readingRoles + " " + node.RoleOperator
	)
	return []commandGroup{
		{"Payments", []commandEntry{
			{newCheckCommand, nil},
			{newDecisionCommand, map[string]string{ownNodeRoles: "list show count outcome report rest"}},
			{newInboxCommand, map[string]string{ownNodeRoles: "tail take done watch"}},
			{newConsoleCommand, nil},
			{newAlertsCommand, map[string]string{member + " " + node.RoleOperator: "tail"}},
			{newAttestCommand, map[string]string{ownNodeRoles: "add"}},
			{newReportCommand, map[string]string{reportingRoles: "close", hub: "earlier", readingRoles: "month"}},
		}},
		{listsTitle, []commandEntry{
			{newListCommand, map[string]string{reportingRoles: "import republish lift undo", hub: "suspend resume", allRoles: "get find export lives"}},
			{newComplaintCommand, map[string]string{reportingRoles: "open notice answer share", hub: "take decide erase", allRoles: "list show closed"}},
			{newLinkCommand, map[string]string{ownNodeRoles: "list", reportingRoles: "yes no", hub: "enter refuse"}},
			{newOverrideCommand, map[string]string{ownNodeRoles: "put remove", allRoles: "list"}},
			{newFeedbackCommand, nil},
			{newProtectCommand, map[string]string{hub: "add end", allRoles: "list"}},
			{newCodesCommand, nil},
		}},
		{"Other institutions", []commandEntry{
			{newHoldCommand, map[string]string{reportingRoles: "ask allow refuse place release return extend withdraw", ownNodeRoles: "list watch notice"}},
			{newEscrowCommand, map[string]string{reportingRoles: "start add delivered refunded paid returned remove decide end rekey confirm", ownNodeRoles: "list show orders notice customers confirmations"}},
			{newWarningCommand, map[string]string{reportingRoles: "send seen done", ownNodeRoles: "list"}},
			{newPartnerCommand, map[string]string{reportingRoles: "accept", ownNodeRoles: "list"}},
			{newPermitCommand, map[string]string{member: "ask", hub: "grant refuse revoke product", allRoles: "list check"}},
		}},
		{networkTitle, []commandEntry{
			{newInstitutionCommand, map[string]string{hub: "apply admit advance suspend purposes strike", hub + " " + node.RoleAuditor: "names", allRoles: "list code conformance"}},
			{newRulesCommand, map[string]string{allRoles: "lint test diff facts history", ownNodeRoles: "try hits brake", reportingRoles: "asked", hub: "add publish activate stage rollback off"}},
			{newSignCommand, nil},
			{newDraftCommand, map[string]string{hub: "list remove", allRoles: "show send"}},
			{newPolicyCommand, map[string]string{hub: "set rollback", ownNodeRoles: "try", allRoles: "show"}},
			{newClusterCommand, map[string]string{hub: "remove", allRoles: "status wait protocol recover"}},
			{newEpochCommand, map[string]string{hub: "new open close", allRoles: "list"}},
			{newNetworkCommand, map[string]string{hub: "new"}},
		}},
		{verifyTitle, []commandEntry{
			{newAuditCommand, map[string]string{allRoles: "verify prove replay monitor evidence messages tail"}},
		}},
		{nodeTitle, []commandEntry{
			{newNodeCommand, map[string]string{hub: "invite move", allRoles: "run join backup restore config clean rejoin"}},
			{newKeyCommand, map[string]string{hub: "rescue", allRoles: "new show list add retire seal"}},
			{newCACommand, map[string]string{hub: "new issue revoke", allRoles: "request"}},
			{newVersionCommand, nil},
		}},
		{"Try and measure", []commandEntry{
			{newDemoCommand, nil},
			{newTestnetCommand, map[string]string{allRoles: "up down status add later kill stop pause resume restart cut heal"}},
			{newReplayCommand, map[string]string{allRoles: "generate"}},
			{newBenchCommand, map[string]string{reportingRoles: "publish import", allRoles: "check"}},
		}},
	}
}
