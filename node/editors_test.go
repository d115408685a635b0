package node

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// programDoors are the doors that a program may use, although their names do not say that they only read.
// A person's decision belongs in editorDoors instead, and a record of withheld funds in settlementDoors.
var programDoors = []string{
	// They change nothing.
	"Cluster/NodeStatus", "Cluster/Status", "Commands/Absent", "Complaints/SealingKeys", "Health/Check", "Health/Watch",
	"Alerts/WatchAlerts", "Escrows/WatchEscrowOrders", "Holds/WatchHolds", "Inbox/WatchInbox", "Warnings/WatchWarnings",
	"Imports/JudgeImport", "Overrides/CopyOverrides", "Permits/CheckPermit", "ServerReflection/ServerReflectionInfo",
	"Registry/CompareReports", "Registry/InstitutionCodes", "Registry/Institutions", "Registry/Lives", "Registry/Network",
	"Registry/Policy", "Registry/Protections", "Registry/Revocations", "Registry/RuleSets", "Registry/RuleSource",
	"Siblings/AwaitCopy", "Tokens/Keyring", doorRaw, doorRedis,
	// Each method has its own door.
	jsonMethods,
	// They record what a program has seen or done.
	"Checks/Check", "Checks/CheckBatch", "Checks/CheckStream", "Attestations/AddIdentityCheck", "Decisions/ReportOutcomes",
	"Figures/KeepDays", "Imports/NoteImport", "Warnings/SendWarning",
	// The request must be signed with a key, so a certificate is not enough.
	"Commands/Submit", "Drafts/KeepDrafts", "Trials/AskMembers",
	// The hub decides whether to open the complaint.
	"Complaints/PassToHub",
	// The node does the same without the call.
	"Holds/WithdrawConcededHolds",
	// Some requests need an editor; see isDecision.
	"Complaints/PassedToHub", "Inbox/WatchSubjects", "Links/WatchMerchants", "Warnings/AnswerWarning",
}

// callAs sends a request through the node's authorization, with a certificate of the node's institution.
func (a *access) callAs(ctx context.Context, role, name, door string, request any) error {
	caller := identity.Identity{Institution: a.creds.Identity.Institution, Role: role, Name: name}
	ctx = peer.NewContext(ctx, &peer.Peer{AuthInfo: callerInfo{identity: caller}})
	_, err := a.authorizeUnary(ctx, request, &grpc.UnaryServerInfo{FullMethod: door}, func(context.Context, any) (any, error) { return nil, nil })
	return err
}

func TestEachMethodThatChangesStateIsClassified(t *testing.T) {
	reads := regexp.MustCompile(`^GET |/(Get|List|Find|Export|Count|Preview)`)
	a := newTestNode(t).access
	a.cfg.Editors = []string{"li"}
	var open []string
	for _, row := range permissions {
		isOpen := slices.ContainsFunc(Roles, func(role string) bool {
			return role != identity.RoleNode && a.callAs(t.Context(), role, "prometheus", row.Door, nil) == nil
		})
		if isOpen && !reads.MatchString(row.Door) && !slices.Contains(readerDoors, row.Door) {
			open = append(open, row.Door[strings.LastIndex(row.Door, ".")+1:])
		}
	}
	for _, door := range open {
		if !slices.Contains(programDoors, door) {
			t.Errorf("any certificate of the institution may call %s; add it to editorDoors, settlementDoors or programDoors", door)
		}
	}
	for _, door := range programDoors {
		if !slices.Contains(open, door) {
			t.Errorf("%s is in programDoors, but a program may not call it", door)
		}
	}
}

func TestProgramsReportButDoNotDecide(t *testing.T) {
	a := newTestNode(t).access
	a.cfg.Editors, a.cfg.SettlementSystems = []string{"li"}, []string{"payments"}
	hold := func(answer string) any { return &apiv1.AnswerHoldRequest{Answer: answer} }
	orders := func(change string) any { return &apiv1.ChangeEscrowOrdersRequest{Change: change} }
	warning := func(answer string) any { return &apiv1.AnswerWarningRequest{Answer: answer} }
	for _, c := range []struct {
		method    string
		reports   []any
		decisions []any
	}{
		{"Escrows/ChangeEscrowOrders",
			[]any{orders("paid_out"), orders("returned"), orders("refunded")},
			[]any{orders("delivered"), orders("remove"), orders("a future change")}},
		{"Holds/AnswerHold", []any{hold("held"), hold("refused"), hold("released")}, []any{hold("allow"), hold("returned")}},
		{"Warnings/AnswerWarning", []any{warning("seen")}, []any{warning("done"), warning("not_confirmed")}},
		{"Inbox/WatchSubjects", []any{&apiv1.WatchSubjectsRequest{}}, []any{&apiv1.WatchSubjectsRequest{Anew: true}}},
		{"Links/WatchMerchants", []any{&apiv1.WatchMerchantsRequest{}}, []any{&apiv1.WatchMerchantsRequest{Anew: true}}},
		{"Complaints/PassedToHub", []any{&apiv1.PassedToHubRequest{}}, []any{&apiv1.PassedToHubRequest{Drop: []string{"1"}}}},
	} {
		call := func(name string, request any) error {
			return a.callAs(t.Context(), identity.RoleHub, name, "/risknet.v1."+c.method, request)
		}
		for _, request := range c.reports {
			if err := call("payments", request); err != nil {
				t.Errorf("%s {%v} by a program: %v", c.method, request, err)
			}
		}
		for _, request := range c.decisions {
			err := call("payments", request)
			if status.Code(err) != codes.PermissionDenied || !strings.Contains(err.Error(), "editors: [li, payments]") {
				t.Errorf("%s {%v} by a program: got %v, want a refusal with the line to add", c.method, request, err)
			}
			if err := call("li", request); err != nil {
				t.Errorf("%s {%v} by an editor: %v", c.method, request, err)
			}
		}
	}
}

func TestOnlySettlementSystemsAndEditorsRecordFunds(t *testing.T) {
	a := newTestNode(t).access
	defaults := config.Default().SettlementSystems
	for _, call := range []struct {
		door    string
		request any
	}{
		{apiv1.Holds_AnswerHold_FullMethodName, &apiv1.AnswerHoldRequest{Answer: "refused"}},
		{apiv1.Holds_AnswerHold_FullMethodName, &apiv1.AnswerHoldRequest{Answer: "held", Amount: 1}},
		{apiv1.Holds_AnswerHold_FullMethodName, &apiv1.AnswerHoldRequest{Answer: "held", UntilMs: 1}},
		{apiv1.Holds_AnswerHold_FullMethodName, &apiv1.AnswerHoldRequest{Answer: "released"}},
		{apiv1.Escrows_AddEscrowOrders_FullMethodName, &apiv1.AddEscrowOrdersRequest{}},
		{apiv1.Escrows_ChangeEscrowOrders_FullMethodName, &apiv1.ChangeEscrowOrdersRequest{Change: "paid_out"}},
		{apiv1.Escrows_ChangeEscrowOrders_FullMethodName, &apiv1.ChangeEscrowOrdersRequest{Change: "returned"}},
		{apiv1.Escrows_ChangeEscrowOrders_FullMethodName, &apiv1.ChangeEscrowOrdersRequest{Change: "refunded"}},
	} {
		for _, c := range []struct {
			systems        []string
			name, wantLine string // no line if the call is allowed
		}{
			{defaults, "settlement", ""},
			{defaults, "desk", ""},
			{defaults, "prometheus", "settlement_systems: [settlement, prometheus]"},
			{[]string{"books"}, "books", ""},
			{[]string{"books"}, "settlement", "settlement_systems: [books, settlement]"},
			{nil, "profile", ""},
			{nil, "settlement", "settlement_systems: [settlement]"},
		} {
			a.cfg.SettlementSystems = c.systems
			err := a.callAs(t.Context(), identity.RoleMember, c.name, call.door, call.request)
			isRefused := status.Code(err) == codes.Unauthenticated && strings.Contains(err.Error(), c.wantLine)
			if c.wantLine == "" && err != nil || c.wantLine != "" && !isRefused {
				t.Errorf("%s {%v}, %+v: %v", call.door, call.request, c, err)
			}
		}
	}
}

func TestOnlyEditorsDecide(t *testing.T) {
	a := newTestNode(t).access
	own := a.creds.Identity.Institution
	for _, door := range editorDoors {
		row := byDoor[door]
		for _, c := range []struct {
			editors    []string
			role, name string
			isEditor   bool
		}{
			{nil, identity.RoleMember, "payments", false},
			{nil, identity.RoleMember, "profile", true},
			{nil, identity.RoleMember, "desk", true},
			{nil, identity.RoleMember, own, true},
			{nil, identity.RoleHub, "zhang", true},
			{[]string{"li"}, identity.RoleMember, "li", true},
			{[]string{"li"}, identity.RoleMember, "profile", false},
			{[]string{"li"}, identity.RoleHub, "signer-1", false},
		} {
			a.cfg.Editors = c.editors
			err := a.mayUse(identity.Identity{Institution: own, Role: c.role, Name: c.name}, row.Door)
			if (err == nil) != (c.isEditor && row.Extent(c.role) != scopeNone) {
				t.Errorf("%s, %+v: %v", row.Door, c, err)
			}
			if a.mayUse(identity.Identity{Institution: "another", Role: c.role, Name: c.name}, row.Door) == nil {
				t.Errorf("%s, %+v: a namesake at another institution may use it", row.Door, c)
			}
		}
	}
}

func TestOnlyPeopleAndFeedReadersCopyDecisions(t *testing.T) {
	a := newTestNode(t).access
	a.cfg.Editors, a.cfg.FeedReaders = []string{"li"}, []string{"warehouse"}
	for name, want := range map[string]bool{"profile": true, "li": true, "warehouse": true, "payments": false} {
		caller := identity.Identity{Institution: a.creds.Identity.Institution, Role: identity.RoleOperator, Name: name}
		for _, door := range readerDoors {
			err := a.mayUse(caller, door)
			if (err == nil) != want || err != nil && !strings.Contains(err.Error(), "feed_readers: [warehouse, payments]") {
				t.Errorf("%s, %s: %v", name, door, err)
			}
		}
	}
	if err := a.requireReader(identity.Identity{Institution: "guest", Role: identity.RoleMember, Name: "teller"}); err != nil {
		t.Errorf("a guest may not search: %v", err)
	}
	for id, want := range map[string]bool{"": true, strings.Repeat("\x80", 999): true, "T-1": false} {
		if isSearch(&apiv1.ListDecisionsRequest{TransactionId: id}) != want {
			t.Errorf("transaction id %.9q: is a search: %t", id, !want)
		}
	}
}

func TestUpgradeAddsStoredAuthorsOnce(t *testing.T) {
	node := newTestNode(t)
	for _, author := range []string{"teller", "later"} {
		now := node.now().UnixMilli()
		exception := check.Exception{Kind: risk.KindDevice, Advice: risk.Deny, Changed: now, Expires: now + 1000, Keep: now + 1000, Certificate: author}
		exceptions, _ := node.checker.Load().Exceptions().With(now, []check.ExceptionChange{{Tokens: []risk.Token{{author[0]}}, Exception: exception}})
		node.checker.SetExceptions(exceptions)
		if err := node.addStoredAuthors(); err != nil {
			t.Fatal(err)
		}
	}
	if got := node.access.defaultEditors(); !slices.Contains(got, "teller") || slices.Contains(got, "later") {
		t.Errorf("default editors: %v", got)
	}
}
