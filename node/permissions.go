package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/wire"
	"github.com/risknet/risknet/store"
)

// Only this file decides what a connection may do. A door is a gRPC method, an HTTP pattern, or raft.
// Everybody is refused at a door that is not in the table. What an author may write into the ledger is
// decided by keys and not by certificates: see package risk.

// access decides what a caller may do on this node:
//
//   - permissions.go: the table, and the decision before each method and pattern
//   - noderecords.go: what the node records say of other nodes' certificates
//   - revoked.go: certificates that the ledger has revoked are let in at no port
type access struct {
	*base
	store   *store.Store
	records atomic.Pointer[nodeRecords] // nil until load
}

// newAccess is called when the state is open. It knows no other nodes until load.
func newAccess(b *base, s *store.Store) *access { return &access{base: b, store: s} }

// load reads the revocations and the node records from the state.
func (a *access) load() error { return errors.Join(a.loadRevoked(), a.loadRecords()) }

// listener is one of a node's four ports.
type listener = identity.Listener

const (
	raftListener  listener = "raft"
	apiListener   listener = "the API"
	httpListener  listener = "HTTP"
	redisListener listener = "the Redis door"
)

// Doors that are no method and no pattern.
const (
	doorRaft = "raft"
	// doorRaw is needed for a check that contains identifiers and not tokens.
	doorRaw = env.RawIdentifiers
	// jsonMethods is the pattern of the methods that are answered as JSON.
	jsonMethods = "POST /{service}/{method}"
	// doorRedis accepts only raw identifiers; see newRedis.
	doorRedis = "the Redis door"
)

// AccessScope says from which institutions the programs of a role may use a door.
type AccessScope uint8

const (
	no       AccessScope = iota
	own                  // of the institution that runs the node
	served               // these, and of institutions in the node's setting serves
	all                  // of every institution
	recorded             // of every institution, and the ledger has a record of the node
)

func (e AccessScope) String() string {
	return [...]string{"–", "own", "served", "all", "recorded"}[e]
}

// Permission is one row of the table.
type Permission struct {
	Door                                 string
	hub, member, auditor, operator, node AccessScope
}

// Permissions returns the whole table.
func Permissions() []Permission { return slices.Clone(permissions) }

var permissions = []Permission{
	//                                                                hub  member   auditor  operator node
	// Consensus verifies that each raft message is from the server that it names: see raftPeer.SpeaksFor,
	// which also accepts some nodes without a record here.
	{doorRaft, no, no, no, no, all},
	{"/risknet.v1.Peers/Chunk", no, no, no, no, recorded},
	{"/risknet.v1.Peers/Cosign", no, no, no, no, recorded},
	// An institution's own exceptions go to no other's machine.
	{"/risknet.v1.Peers/Exceptions", no, no, no, no, own},
	{"/risknet.v1.Peers/IdentityChecks", no, no, no, no, own},
	{"/risknet.v1.SharedRecords/CopyRecords", no, no, no, no, own},
	// The hub's nodes accept hints about doubtful listings, and return to each institution the hints about its own
	// listings. Hints have no data about payments.
	{"/risknet.v1.Hints/ExchangeHints", no, no, no, no, recorded},
	{"/risknet.v1.Peers/Forward", no, no, no, no, recorded},
	{"/risknet.v1.Peers/ReadIndex", no, no, no, no, recorded},
	{"/risknet.v1.Peers/Witness", no, no, no, no, recorded},

	{"/risknet.v1.Checks/Check", all, all, all, own, no},
	{"/risknet.v1.Checks/CheckBatch", all, all, all, own, no},
	{"/risknet.v1.Checks/CheckStream", all, all, all, own, no},
	{doorRaw, all, served, served, own, own},
	{doorRedis, all, served, served, own, no},
	{"/risknet.v1.Tokens/Keyring", all, served, all, own, no},

	{"/risknet.v1.Commands/Submit", all, all, all, own, no},
	{"/risknet.v1.Commands/Absent", all, all, all, own, no},

	{"/risknet.v1.Registry/Network", all, all, all, all, all},
	{"/risknet.v1.Registry/Listings", all, all, all, own, no},
	{"/risknet.v1.Registry/ExportListings", all, all, all, own, no},
	{"/risknet.v1.Registry/FindListings", all, all, all, own, no},
	{"/risknet.v1.Registry/ListChanges", all, all, all, own, no},
	{"/risknet.v1.Registry/CompareReports", all, all, all, own, no},
	{"/risknet.v1.Registry/RuleSets", all, all, all, all, no},
	{"/risknet.v1.Registry/RuleSource", all, all, all, all, no},
	{"/risknet.v1.Registry/Institutions", all, all, all, all, no},
	{"/risknet.v1.Registry/Policy", all, all, all, all, no},
	{"/risknet.v1.Registry/Lives", all, all, all, all, no},
	{"/risknet.v1.Registry/InstitutionCodes", all, all, all, all, no},
	{"/risknet.v1.Registry/Revocations", all, all, all, all, no},
	{"/risknet.v1.Registry/Protections", all, all, all, own, no},

	// Texts are sealed. Anybody who has the receipt of a complaint can ask at any node.
	{"/risknet.v1.Complaints/GetComplaint", all, all, all, own, no},
	{"/risknet.v1.Complaints/ListComplaints", all, all, all, own, no},
	{"/risknet.v1.Complaints/SealingKeys", all, all, all, own, no},
	{"/risknet.v1.Complaints/PassToHub", own, served, no, no, no},
	{"/risknet.v1.Complaints/KeepForHub", no, no, no, no, recorded},
	{"/risknet.v1.Complaints/PassedToHub", own, no, no, no, no},

	// Everybody may read which acquirer has which product. A merchant is asked about as in a check.
	{"/risknet.v1.Permits/ListPermits", all, all, all, all, no},
	{"/risknet.v1.Permits/CheckPermit", all, all, all, own, no},

	// Only the institution itself sees its tasks and its merchants.
	{"/risknet.v1.Inbox/ListInbox", own, own, no, own, no},
	{"/risknet.v1.Inbox/WatchInbox", own, own, no, own, no},
	{"/risknet.v1.Inbox/HandleEntry", own, own, no, own, no},
	{"/risknet.v1.Inbox/WatchSubjects", own, own, no, own, no},

	// Only the institution itself says whether a merchant belongs to a case. Only the hub's nodes accept its answers.
	{"/risknet.v1.Links/WatchMerchants", own, own, no, own, no},
	{"/risknet.v1.Links/ListLinks", own, own, no, own, no},
	{"/risknet.v1.Links/AnswerLink", own, own, no, no, no},
	{"/risknet.v1.Links/RefuseLink", own, no, no, no, no},
	{"/risknet.v1.LinkNodes/PassLinks", no, no, no, no, recorded},

	// Closed days are sealed for the institution, the hub and the auditors.
	{"/risknet.v1.Figures/KeepDays", own, own, no, no, recorded},
	{"/risknet.v1.Figures/ListDays", own, own, all, no, recorded},
	{"/risknet.v1.Figures/ListCommitments", all, all, all, own, no},

	// Holds and warnings are between two institutions. Operators may not hold money, because they only
	// run the machines.
	{"/risknet.v1.Holds/AskHold", own, own, no, no, no},
	{"/risknet.v1.Holds/AskHolds", own, own, no, no, no},
	{"/risknet.v1.Holds/ChangeHold", own, own, no, no, no},
	{"/risknet.v1.Holds/AnswerHold", own, own, no, no, no},
	{"/risknet.v1.Holds/AnswerHoldGroup", own, own, no, no, no},
	{"/risknet.v1.Holds/WithdrawConcededHolds", own, own, no, no, no},
	{"/risknet.v1.Holds/ListHolds", own, own, no, own, no},
	{"/risknet.v1.Holds/WatchHolds", own, own, no, own, no},
	{"/risknet.v1.Holds/GetHoldNotice", own, own, no, own, no},
	{"/risknet.v1.Warnings/SendWarning", own, own, no, no, no},
	{"/risknet.v1.Warnings/AnswerWarning", own, own, no, no, no},
	{"/risknet.v1.Warnings/ListWarnings", own, own, no, own, no},
	{"/risknet.v1.Warnings/WatchWarnings", own, own, no, own, no},
	{"/risknet.v1.Partners/ListPartners", own, own, no, own, no},
	{"/risknet.v1.Partners/SetAcceptance", own, own, no, no, no},
	{"/risknet.v1.Partners/ListMessages", own, own, all, no, no},
	{"/risknet.v1.PartnerNodes/DeliverMessages", no, no, no, no, recorded},
	{"/risknet.v1.PartnerNodes/CopyMessages", no, no, no, no, recorded},

	// An escrow is the acquirer's own affair. The node of another institution gets only the orders of its own customers.
	{"/risknet.v1.Escrows/StartEscrow", own, own, no, no, no},
	{"/risknet.v1.Escrows/ChangeEscrow", own, own, no, no, no},
	{"/risknet.v1.Escrows/ListEscrows", own, own, no, own, no},
	{"/risknet.v1.Escrows/GetEscrowNotice", own, own, no, own, no},
	{"/risknet.v1.Escrows/AddEscrowOrders", own, own, no, no, no},
	{"/risknet.v1.Escrows/ChangeEscrowOrders", own, own, no, no, no},
	{"/risknet.v1.Escrows/ListEscrowOrders", own, own, no, own, no},
	{"/risknet.v1.Escrows/WatchEscrowOrders", own, own, no, own, no},
	{"/risknet.v1.Escrows/ListCustomerOrders", own, own, no, own, no},
	{"/risknet.v1.Escrows/ConfirmDeliveries", own, own, no, no, no},
	{"/risknet.v1.Escrows/ListConfirmations", own, own, no, own, no},
	{"/risknet.v1.EscrowNodes/FindCustomerOrders", no, no, no, no, recorded},
	{"/risknet.v1.EscrowNodes/SendConfirmations", no, no, no, no, recorded},

	{"/risknet.v1.Overrides/PutOverride", own, own, no, own, no},
	{"/risknet.v1.Overrides/RemoveOverride", own, own, no, own, no},
	{"/risknet.v1.Overrides/PutOverrides", own, own, no, own, no},
	{"/risknet.v1.Overrides/RemoveOverrides", own, own, no, own, no},
	{"/risknet.v1.Overrides/ListOverrides", own, own, own, own, no},
	{"/risknet.v1.Overrides/ExportOverrides", own, own, own, own, no},
	{"/risknet.v1.Overrides/CopyOverrides", own, own, own, own, no},

	// A program that may send checks for the institution may also report whom it has identified.
	{"/risknet.v1.Attestations/AddIdentityCheck", own, served, no, own, no},

	// Of payments of the institution itself: not even the hub asks for them.
	{"/risknet.v1.Alerts/WatchAlerts", no, own, no, own, no},
	{"/risknet.v1.Imports/FindPaid", no, own, no, own, own},
	{"/risknet.v1.Imports/JudgeImport", no, own, no, own, no},
	{"/risknet.v1.Imports/NoteImport", no, own, no, own, no},
	// Each institution sees only its own answers; see package answers.
	{"/risknet.v1.Decisions/GetDecision", own, served, no, own, own},
	{"/risknet.v1.Decisions/ListDecisions", own, served, no, own, own},
	{"/risknet.v1.Decisions/ReportOutcomes", own, served, no, own, own},
	{"/risknet.v1.Decisions/FindPayments", no, no, no, no, own},
	{"/risknet.v1.Counts/CountPayments", own, served, no, own, no},

	{"/risknet.v1.Trials/TryRules", own, served, no, own, own},
	{"/risknet.v1.Trials/CountHits", own, served, no, own, own},
	{"/risknet.v1.Trials/CountRefusals", own, served, no, own, own},
	// Also signed with a key of the hub. What leaves the institution are counts: see package trials.
	{"/risknet.v1.Trials/AskMembers", own, no, no, no, no},
	{"/risknet.v1.Trials/AnswerHub", no, no, no, no, recorded},
	{"/risknet.v1.Trials/AnswerHubDaily", no, no, no, no, recorded},
	{"/risknet.v1.Trials/ListQuestions", own, own, no, own, own},

	// How many payments a rule set stops is the institution's own affair. The hub's nodes learn which rules run as before.
	{"/risknet.v1.Brakes/GetBrake", own, own, no, own, no},
	{"/risknet.v1.Brakes/SwitchBrake", own, own, no, own, no},
	{"/risknet.v1.Brakes/NoteBraked", no, no, no, no, recorded},

	// Also signed with a key of the hub: see package drafts.
	{"/risknet.v1.Drafts/KeepDrafts", own, no, no, no, no},

	{"/risknet.v1.Cluster/Status", all, all, all, all, no},
	{"/risknet.v1.Cluster/NodeStatus", all, all, all, all, all},
	// Every node has the replicated data anyway, and may need this method after all voters are lost.
	{"/risknet.v1.Cluster/Backup", own, own, own, own, recorded},
	{"/risknet.v1.Cluster/ConfirmBackup", own, own, own, own, no},

	{"/grpc.health.v1.Health/Check", all, all, all, all, all},
	{"/grpc.health.v1.Health/List", all, all, all, all, all},
	{"/grpc.health.v1.Health/Watch", all, all, all, all, all},
	// Only with the setting development.
	{"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", own, own, own, own, no},
	{"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", own, own, own, own, no},

	{"GET /livez", all, all, all, all, all},
	{"GET /readyz", all, all, all, all, all},
	{"GET /metrics", all, served, all, own, no},
	{"GET /openapi.json", all, all, all, all, all},
	// Each method also needs the permission in its own row; see jsonAPI.
	{jsonMethods, all, all, all, all, all},
	{"GET /checkpoint", all, all, all, all, all},
	{"GET /tile/", all, all, all, all, all},
	{"GET /bodies/{leaf}", all, served, all, own, recorded},
	{"GET /state/records", all, no, all, own, recorded},
	{"GET /state/verify", all, no, all, own, no},
}

// Roles are the columns, in their order.
var Roles = []string{RoleHub, RoleMember, RoleAuditor, RoleOperator, RoleNode}

// Extent returns the field of a role. It returns no for a text that is not a role.
func (p *Permission) Extent(role string) AccessScope {
	columns := [...]AccessScope{p.hub, p.member, p.auditor, p.operator, p.node}
	if i := slices.Index(Roles, role); i >= 0 {
		return columns[i]
	}
	return no
}

// listener returns the port at which the door is.
func (p *Permission) listener() listener {
	switch {
	case p.Door == doorRaft:
		return raftListener
	case p.Door == doorRedis:
		return redisListener
	case strings.HasPrefix(p.Door, "GET "), p.Door == jsonMethods:
		return httpListener
	default:
		return apiListener
	}
}

// rolesAt returns the roles that may use at least one door of a listener.
func rolesAt(at listener) []string {
	return slices.DeleteFunc(slices.Clone(Roles), func(role string) bool {
		return !slices.ContainsFunc(permissions, func(p Permission) bool { return p.listener() == at && p.Extent(role) != no })
	})
}

// byDoor finds the row of a door.
var byDoor = func() map[string]*Permission {
	rows := map[string]*Permission{}
	for i := range permissions {
		rows[permissions[i].Door] = &permissions[i]
	}
	return rows
}()

// mayUse decides whether a caller may use a door. There is no other place that decides this.
func (a *access) mayUse(caller Identity, door string) error {
	row := byDoor[door]
	if row == nil {
		return fmt.Errorf("role %q of %s may not use %s: nobody may", caller.Role, caller.Institution, door)
	}
	var allowed bool
	switch row.Extent(caller.Role) {
	case own:
		allowed = a.isOwnInstitution(caller)
	case served:
		allowed = a.isServed(caller)
	case all:
		allowed = true
	case recorded:
		if err := a.requireRecord(caller); err != nil {
			return fmt.Errorf("role %q of %s may not use %s: %w", caller.Role, caller.Institution, door, err)
		}
		allowed = true
	}
	if allowed {
		return nil
	}
	return fmt.Errorf("role %q of %s may not use %s on a node of %s: %s", caller.Role, caller.Institution, door, a.creds.Identity.Institution, row.describe())
}

// isOwnInstitution reports whether a caller belongs to the institution that runs this node.
func (a *access) isOwnInstitution(caller Identity) bool {
	return caller.Institution == a.creds.Identity.Institution
}

// isServed reports whether this node answers a caller as the caller's own institution would.
func (a *access) isServed(caller Identity) bool {
	return a.isOwnInstitution(caller) || slices.Contains(a.cfg.Serves, caller.Institution)
}

// describe describes who may use a door.
func (p *Permission) describe() string {
	var list []string
	for _, role := range Roles {
		switch p.Extent(role) {
		case own:
			list = append(list, role+" of its own institution")
		case served:
			list = append(list, role+" of an institution that it serves")
		case all:
			list = append(list, role)
		case recorded:
			list = append(list, role+" with a record")
		}
	}
	return "it is for " + strings.Join(list, ", ")
}

// authorizeUnary and authorizeStream run before every gRPC method.
func (a *access) authorizeUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if err := a.authorize(ctx, info.FullMethod); err != nil {
		return nil, err
	}
	out, err := next(ctx, req)
	return out, wire.AddErrorDetails(err)
}

func (a *access) authorizeStream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if err := a.authorize(stream.Context(), info.FullMethod); err != nil {
		return err
	}
	return wire.AddErrorDetails(next(srv, stream))
}

func (a *access) authorize(ctx context.Context, method string) error {
	caller := callerOf(ctx)
	if caller.Role == RoleNode && a.gate.IsCut() {
		return status.Error(codes.Unavailable, "this node is cut off from the network, on purpose")
	}
	if err := a.mayUse(caller, method); err != nil {
		return status.Error(codes.PermissionDenied, err.Error())
	}
	return nil
}

// authorizeHTTP decides before every HTTP pattern. Other paths are answered with "not found".
func (a *access) authorizeHTTP(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, pattern := mux.Handler(r)
		if pattern != "" {
			if err := a.mayUse(a.callerOfHTTP(r), pattern); err != nil {
				http.Error(w, err.Error(), http.StatusForbidden)
				return
			}
		}
		mux.ServeHTTP(w, r)
	})
}
