package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/docs"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// registeredEndpoints returns all RPC methods and HTTP patterns that a node serves. The permissions
// table calls them doors.
func registeredEndpoints(t *testing.T) []string {
	t.Helper()
	n := newStoppedNode(t).Node
	n.cfg.Development = true
	n.health, n.metrics = newHealth(), n.newMetrics()
	list := []string{doorRaft, doorRaw, doorRedis}
	for service, info := range n.newServer(n.newChecks()).GetServiceInfo() {
		for _, method := range info.Methods {
			list = append(list, "/"+service+"/"+method.Name)
		}
	}
	return append(list, n.routes().patterns...)
}

func TestEachMethodHasAPermission(t *testing.T) {
	registered := registeredEndpoints(t)
	for _, door := range registered {
		if byDoor[door] == nil {
			t.Errorf("%s is in no row of the table of permissions: nobody may use it", door)
		}
	}
	for _, row := range permissions {
		if !slices.Contains(registered, row.Door) {
			t.Errorf("%s is in the permissions table, but is not registered", row.Door)
		}
	}
	if len(byDoor) != len(permissions) {
		t.Errorf("got %d rows for %d endpoints, want one row each", len(permissions), len(byDoor))
	}
}

func TestMethodWithoutAPermissionIsRefused(t *testing.T) {
	a := newStoppedNode(t).access
	for _, role := range append([]string{"", "inviter", "root"}, Roles...) {
		caller := identity.Identity{Network: "net", Institution: a.creds.Identity.Institution, Role: role, Name: "n1"}
		if err := a.mayUse(caller, "/risknet.v1.Future/Method"); err == nil || !strings.Contains(err.Error(), "nobody may") {
			t.Errorf("role %q: %v", role, err)
		}
		if err := a.mayUse(caller, "GET /livez"); (err == nil) != slices.Contains(Roles, role) {
			t.Errorf("role %q at /livez: %v", role, err)
		}
	}
}

var everyListener = []listener{raftListener, apiListener, httpListener, redisListener}

func TestListenersAdmitOnlyRolesWithAPermission(t *testing.T) {
	for port, want := range map[listener]string{raftListener: "node", apiListener: "hub member auditor operator node", httpListener: "hub member auditor operator node", redisListener: "hub member auditor operator"} {
		if got := strings.Join(rolesAllowedOnPort(port), " "); got != want {
			t.Errorf("%s is for %s, want %s", port, got, want)
		}
	}
}

// docs/reference/permissions.md is generated from the permission tables in the code.
func TestPermissionsPageMatchesTheTables(t *testing.T) {
	docs.Check(t, "../docs/reference/permissions.md", permissionsPage())
}

const permissionsHead = `# Permissions

This page is generated from ` + "`node/permissions.go` and `risk/command.go`" + ` by ` + "`go generate ./docs`" + `.

A node verifies two things:

- The **certificate** of a connection determines which gRPC methods and HTTP paths the caller may use. It identifies a network, an institution, a role, and a person or program.
- The **keys** that sign a command determine which institution is its author in the ledger. It does not matter who delivers the signed command to a node.

## Methods and paths by certificate role

| | who may use it |
|---|---|
| ` + "`all`" + ` | callers with this role, from any institution |
| ` + "`own`" + ` | callers with this role, from the institution that runs the node |
| ` + "`served`" + ` | callers with this role, from the node's institution or from one listed in the node's ` + "`serves`" + ` setting |
| ` + "`recorded`" + ` | nodes that are registered in the ledger with the name and institution in their certificate |
| – | no one |

Changes to exceptions, own lists, own rules, holds, escrows and tasks, as well as backups and searches, also depend on [the certificate's name](../desk/exceptions.md). Any method or path that is not in these tables is forbidden to everyone. A revoked certificate is rejected everywhere. A suspended institution cannot export listings from its own nodes, or from a [host](../deploy/hosted.md) that is configured with its reporter id.

An institution can also issue certificates from its own CA (the ` + "`tls.programs`" + ` setting). A node with this setting treats the caller as a member or operator of its own institution. Other nodes reject these certificates.
`

func permissionsPage() string {
	page := &strings.Builder{}
	page.WriteString(permissionsHead)
	for _, port := range everyListener {
		fmt.Fprintf(page, "\n### %s\n\nRoles that may connect: %s.\n\n| | %s |\n|---|%s\n", port, strings.Join(rolesAllowedOnPort(port), ", "), strings.Join(Roles, " | "), strings.Repeat("---|", len(Roles)))
		for _, row := range permissions {
			if row.listener() != port {
				continue
			}
			fmt.Fprintf(page, "| `%s` |", strings.TrimPrefix(row.Door, "/risknet.v1."))
			for _, role := range Roles {
				fmt.Fprintf(page, " %s |", row.Extent(role))
			}
			page.WriteString("\n")
		}
	}
	page.WriteString(`
` + "`Witness`" + ` lets a node ask only about itself. Callers verify the node's name in its certificate. gRPC reflection is available only if the ` + "`development`" + ` setting is enabled.

## Commands by the signing institution's role

`)
	page.WriteString("| command | may be sent by | hub keys needed |\n|---|---|---|\n")
	for _, a := range risk.CommandPermissions() {
		keys := "–"
		if a.Quorum {
			keys = "the founding threshold"
		}
		if minKeys := a.Least; minKeys > 0 {
			keys += fmt.Sprintf(", and at least %d", minKeys)
		}
		if targetStages := a.To; len(targetStages) > 0 {
			keys += " when moving to " + joinNames(targetStages)
		}
		fmt.Fprintf(page, "| %s | %s | %s |\n", a.Kind, joinNames(a.Roles), keys)
	}
	page.WriteString(`
The *founding threshold* is the number of hub keys that must sign together, usually two. It is set when the network is created. The hub also needs this many signatures to:

- add or retire one of its own keys, or add a key for another institution;
- undo another institution's changes;
- activate a rule set whose text has never been active (activate_rules);
- turn a rule off for more than one day in a week (switch_rule);
- roll out a rule set that has never been active, or that may stop more than 1% of all payments (stage_rules). One key is enough to run a set in shadow mode.

Other signing rules:

- An institution can change only its own keys. The hub can change any institution's keys.
- A very broad listing, such as an IPv4 prefix shorter than /16, needs two hub keys.
- An application (apply) must also be signed with one of the applicant's keys.
- replace_hub_keys is signed with the hub's new keys, and by the voting nodes.

## Institution stages

An institution's stage further limits the commands that its role may send. The hub has no stage itself, and moves the other institutions between stages. With the founding threshold of signatures, it can also undo a suspension within a day. An auditor may send set_sealing_key only when it is live, and before protocol 11 the same applies to members.

| stage | may send | next stages |
|---|---|---|
`)
	for _, row := range risk.Stages() {
		sends := joinNames(row.May) // May lists the allowed commands, and Ways the next stages
		if row.Stage == risk.StageQuarantined {
			sends = strings.Replace(sends, risk.KindListings.String(), risk.KindListings.String()+" (only to lift its own)", 1)
			sends = strings.Replace(sends, risk.KindUndo.String(), risk.KindUndo.String()+" (only if it restores no listing)", 1)
		}
		fmt.Fprintf(page, "| %s | %s | %s |\n", row.Stage, sends, joinNames(row.Ways))
	}
	return page.String()
}

func joinNames[T fmt.Stringer](list []T) string {
	if len(list) == 0 {
		return "–"
	}
	var names []string
	for _, one := range list {
		names = append(names, one.String())
	}
	return strings.Join(names, ", ")
}
