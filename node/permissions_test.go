package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/docs"
	"github.com/risknet/risknet/risk"
)

// doors returns all methods and patterns that a node answers, with or without a row in the table.
func doors(t *testing.T) []string {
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
	registered := doors(t)
	for _, door := range registered {
		if byDoor[door] == nil {
			t.Errorf("%s is in no row of the table of permissions: nobody may use it", door)
		}
	}
	for _, row := range permissions {
		if !slices.Contains(registered, row.Door) {
			t.Errorf("%s has a row and is nowhere registered", row.Door)
		}
	}
	if len(byDoor) != len(permissions) {
		t.Errorf("%d rows are of %d doors", len(permissions), len(byDoor))
	}
}

func TestMethodWithoutAPermissionIsRefused(t *testing.T) {
	a := newStoppedNode(t).access
	for _, role := range append([]string{"", "inviter", "root"}, Roles...) {
		caller := Identity{Network: "net", Institution: a.creds.Identity.Institution, Role: role, Name: "n1"}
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
	for at, want := range map[listener]string{raftListener: "node", apiListener: "hub member auditor operator node", httpListener: "hub member auditor operator node", redisListener: "hub member auditor operator"} {
		if got := strings.Join(rolesAt(at), " "); got != want {
			t.Errorf("%s is for %s, want %s", at, got, want)
		}
	}
}

// The page in the docs is written from the tables.
func TestPermissionsPageMatchesTheTables(t *testing.T) {
	docs.Check(t, "../docs/permissions.md", permissionsPage())
}

const permissionsHead = `# Who may do what

Written by a test from the tables in the code: ` + "`node/permissions.go` and `risk/commandkinds.go`" + `. Change these, and run ` + "`go generate ./docs`" + `.

The **certificate** of a connection names a network, an institution, a role and a person or program. It decides which methods and paths of a node the connection may use. The **keys** that sign a command decide which institution writes it into the ledger. It does not matter who brings a signed command to a node.

## Methods and paths, by the role in the certificate

| | who may use it |
|---|---|
| ` + "`all`" + ` | this role, of every institution |
| ` + "`own`" + ` | this role, of the institution that runs the node |
| ` + "`served`" + ` | the same, and of the institutions in the node's setting ` + "`serves`" + ` |
| ` + "`recorded`" + ` | nodes that have a record in the ledger, under that name and institution |
| – | nobody |

What has no row is refused to everybody. A revoked certificate is refused everywhere.

A certificate of an institution's own CA (setting ` + "`tls.programs`" + `) counts as a member or operator of the institution that runs the node. Other nodes refuse it.
`

func permissionsPage() string {
	page := &strings.Builder{}
	page.WriteString(permissionsHead)
	for _, at := range everyListener {
		fmt.Fprintf(page, "\n### %s\n\nAt the handshake: %s.\n\n| | %s |\n|---|%s\n", at, strings.Join(rolesAt(at), ", "), strings.Join(Roles, " | "), strings.Repeat("---|", len(Roles)))
		for _, row := range permissions {
			if row.listener() != at {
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
` + "`Witness`" + ` tells a node only about itself. Callers check that the certificate names the node that they called. Reflection is available only with the setting ` + "`development`" + `.

## Commands, by the role of the institution whose keys sign

`)
	page.WriteString("| command | may be sent by | hub keys |\n|---|---|---|\n")
	for _, a := range risk.CommandPermissions() {
		keys := "–"
		if a.Quorum {
			keys = "the founding threshold"
		}
		if a.Least > 0 {
			keys += fmt.Sprintf(", and at least %d", a.Least)
		}
		if len(a.To) > 0 {
			keys += " to " + wordsOf(a.To)
		}
		fmt.Fprintf(page, "| %s | %s | %s |\n", a.Kind, wordsOf(a.Roles), keys)
	}
	page.WriteString(`
An institution changes only its own keys; the hub changes everybody's. The founding threshold is also needed for the hub's own keys, for a key that the hub adds to another institution, for listings of broad prefixes, and for an undo of what another institution has changed. One of the applicant's own keys signs an application (apply) too. The hub's new keys sign replace_hub_keys, and so do the nodes with a vote. From protocol 5 on, activate_rules also needs the threshold for a rule set whose text was never in force, and switch_rule to turn a rule off for more than a day in a week. From protocol 8 on, stage_rules needs it for such a rule set too, unless that runs in shadow, and for a rule set that may stop more than 1% of all payments.

## Stages of an institution

What an institution other than the hub may send in each stage, if its role allows it, and the stages to which the hub can move it next.

| stage | may send | next stages |
|---|---|---|
`)
	for _, row := range risk.Stages() {
		sends := wordsOf(row.May)
		if row.Stage == risk.StageQuarantined {
			sends = strings.Replace(sends, risk.KindListings.String(), risk.KindListings.String()+" (its own lifts alone)", 1)
			sends = strings.Replace(sends, risk.KindUndo.String(), risk.KindUndo.String()+" (which brings none back)", 1)
		}
		fmt.Fprintf(page, "| %s | %s | %s |\n", row.Stage, sends, wordsOf(row.Ways))
	}
	return page.String()
}

func wordsOf[T fmt.Stringer](list []T) string {
	if len(list) == 0 {
		return "–"
	}
	var names []string
	for _, one := range list {
		names = append(names, one.String())
	}
	return strings.Join(names, ", ")
}
