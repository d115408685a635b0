package node

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/store"
)

// This file has the table that decides which callers may use which parts of a node. Each row
// guards one "door": a gRPC method, an HTTP pattern, the Raft or Redis port, or the right to send raw
// identifiers. If a door is not in the table, all callers are refused.
//
// Callers are identified by their TLS certificates. The right to write a command to the ledger is
// separate: it depends on the command's signing keys; see package risk.

// access decides which calls this node accepts. Its methods are in five files:
//
//   - permissions.go has the table, and applies it to each gRPC call and HTTP request.
//   - noderecords.go compares the certificates of other nodes with the node records, which are the
//     ledger's list of nodes.
//   - guests.go follows the stage and purposes of the institutions in the setting "serves".
//   - editors.go limits decisions, settlement, backups, searches and the feed to named certificates.
//   - revoked.go rejects revoked certificates on all ports.
type access struct {
	*base
	store   *store.Store
	records atomic.Pointer[nodeRecords] // nil until load is called
	guests  map[string]*guest           // by institution
	authors *shared.Set                 // see defaulteditors.go; nil until openAuthors is called
}

// newAccess returns the access control for an open store. Call load to read the node records.
func newAccess(b *base, s *store.Store) *access {
	return &access{base: b, store: s, guests: newGuests(b)}
}

// load reads the revocations, the node records and the stages of guests from the state.
func (a *access) load() error { return errors.Join(a.loadRevoked(), a.loadRecords(), a.loadGuests()) }

// listener is one of a node's four ports.
type listener = identity.Listener

const (
	raftListener  listener = "raft"
	apiListener   listener = "the API"
	httpListener  listener = "HTTP"
	redisListener listener = "the Redis door"
)

// Special doors, and the pattern of the JSON API.
const (
	doorRaft = "raft"
	// doorRaw is the permission to send raw identifiers, such as card numbers, in place of their
	// tokens (keyed hashes).
	doorRaw = env.RawIdentifiers
	// jsonMethods is the HTTP pattern that offers the gRPC methods as a JSON API.
	jsonMethods = "POST /{service}/{method}"
	// doorRedis is the port for the Redis protocol. It accepts only raw identifiers; see newRedis.
	doorRedis = "the Redis door"
)

// AccessScope specifies which callers with a given role may use a door, depending on their
// institution.
type AccessScope uint8

const (
	scopeNone     AccessScope = iota // nobody
	scopeOwn                         // callers from the institution that runs this node
	scopeServed                      // like scopeOwn, plus institutions in the setting "serves"
	scopeAll                         // callers from any institution
	scopeRecorded                    // any node that is in the ledger's list of nodes
)

func (e AccessScope) String() string {
	return [...]string{"–", "own", "served", "all", "recorded"}[e]
}

// Permission is one row of the table: a door, and the scope of each role. The hub is the
// institution that operates the network. Members are the institutions that use it, auditors verify
// it, and operators run the machines.
type Permission struct {
	Door                                 string
	hub, member, auditor, operator, node AccessScope
}

// Permissions returns the whole table.
func Permissions() []Permission { return slices.Clone(permissions) }

var permissions = []Permission{
	//                                                                hub  member   auditor  operator node
	// Any node may connect, because package consensus verifies the sender of each Raft message itself.
	// See raftPeer.SpeaksFor, which also accepts some nodes that have no node record yet.
	{doorRaft, scopeNone, scopeNone, scopeNone, scopeNone, scopeAll},
	{"/risknet.v1.Peers/Chunk", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Peers/Cosign", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	// An institution's exceptions to the blacklist are never sent to another institution's node.
	{"/risknet.v1.Peers/Exceptions", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Peers/IdentityChecks", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.SharedRecords/CopyRecords", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Siblings/CopyNow", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Siblings/FollowCounts", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Siblings/CopyLogs", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Siblings/CopyCounter", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Siblings/AwaitCopy", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	// A hint reports that a listing may be wrong. It contains no payment data.
	// The hub's nodes collect hints, and pass them on to the institution that made the listing.
	{"/risknet.v1.Hints/ExchangeHints", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Peers/Forward", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Peers/ReadIndex", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Peers/Witness", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},

	{"/risknet.v1.Checks/Check", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Checks/CheckBatch", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Checks/CheckStream", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Subjects/PreviewAdvice", scopeOwn, scopeServed, scopeAll, scopeOwn, scopeNone},
	{doorRaw, scopeAll, scopeServed, scopeServed, scopeOwn, scopeOwn},
	{doorRedis, scopeAll, scopeServed, scopeServed, scopeOwn, scopeNone},
	{"/risknet.v1.Tokens/Keyring", scopeAll, scopeServed, scopeAll, scopeOwn, scopeNone},

	{"/risknet.v1.Commands/Submit", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Commands/Absent", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},

	{"/risknet.v1.Registry/Network", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"/risknet.v1.Registry/Listings", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Registry/ExportListings", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Registry/FindListings", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Registry/ListChanges", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Registry/PreviewUndo", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Registry/CompareReports", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Registry/RuleSets", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/RuleSource", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/Institutions", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/Policy", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/Lives", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/InstitutionCodes", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/Revocations", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Registry/Protections", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},

	// Complaint texts are encrypted, so anyone who has a complaint's receipt may look it up on any
	// node.
	{"/risknet.v1.Complaints/GetComplaint", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Complaints/ListComplaints", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Complaints/SealingKeys", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},
	{"/risknet.v1.Complaints/PassToHub", scopeOwn, scopeServed, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Complaints/KeepForHub", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Complaints/PassedToHub", scopeOwn, scopeNone, scopeNone, scopeNone, scopeNone},

	// All institutions may see which acquirer may use which payment product. CheckPermit is about a
	// single merchant, so it has the same scopes as Check.
	{"/risknet.v1.Permits/ListPermits", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Permits/CheckPermit", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},

	// Only the institution itself may see its inbox and the merchants that it watches.
	{"/risknet.v1.Inbox/ListInbox", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Inbox/WatchInbox", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Inbox/HandleEntry", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Inbox/WatchSubjects", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},

	// A link connects a merchant to an earlier report about the same company. Only the merchant's
	// institution may confirm a link. Its node then sends the confirmation to the hub with
	// PassLinks. Only the hub's nodes accept that call.
	{"/risknet.v1.Links/WatchMerchants", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Links/ListLinks", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Links/AnswerLink", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Links/RefuseLink", scopeOwn, scopeNone, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.LinkNodes/PassLinks", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},

	// An institution's daily payment totals are encrypted. Only that institution, the hub and the
	// auditors can read them.
	{"/risknet.v1.Figures/KeepDays", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Figures/ListDays", scopeOwn, scopeOwn, scopeAll, scopeNone, scopeRecorded},
	{"/risknet.v1.Figures/ListCommitments", scopeAll, scopeAll, scopeAll, scopeOwn, scopeNone},

	// One institution can ask another to hold the money of an order, or warn it about an order.
	// Operators may not place or change holds, because they only run the machines.
	{"/risknet.v1.Holds/AskHold", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Holds/AskHolds", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Holds/ChangeHold", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Holds/AnswerHold", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Holds/AnswerHoldGroup", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Holds/WithdrawConcededHolds", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Holds/ListHolds", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Holds/WatchHolds", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Holds/GetHoldNotice", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Warnings/SendWarning", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Warnings/AnswerWarning", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Warnings/ListWarnings", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Warnings/WatchWarnings", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Partners/ListPartners", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Partners/SetAcceptance", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Partners/ListMessages", scopeOwn, scopeOwn, scopeAll, scopeNone, scopeNone},
	{"/risknet.v1.PartnerNodes/DeliverMessages", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.PartnerNodes/CopyMessages", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},

	// In an escrow, an acquirer pays a merchant only after delivery. Escrows are private to the
	// acquirer. Another institution's node gets only the orders of that institution's customers.
	{"/risknet.v1.Escrows/StartEscrow", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Escrows/ChangeEscrow", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Escrows/ListEscrows", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Escrows/GetEscrowNotice", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Escrows/AddEscrowOrders", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Escrows/ChangeEscrowOrders", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Escrows/ListEscrowOrders", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Escrows/WatchEscrowOrders", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Escrows/ListCustomerOrders", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Escrows/ConfirmDeliveries", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Escrows/ListConfirmations", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.EscrowNodes/FindCustomerOrders", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.EscrowNodes/SendConfirmations", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},

	{"/risknet.v1.Overrides/PutOverride", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Overrides/RemoveOverride", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Overrides/PutOverrides", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Overrides/RemoveOverrides", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Overrides/ListOverrides", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},
	{"/risknet.v1.Overrides/ExportOverrides", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},
	{"/risknet.v1.Overrides/CopyOverrides", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},

	// A program that may send checks for the institution may also report that it has verified a
	// person's identity.
	{"/risknet.v1.Attestations/AddIdentityCheck", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeNone},

	// These methods concern the institution's own payments, so the hub may call them only at its own nodes.
	{"/risknet.v1.Alerts/WatchAlerts", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Alerts/ListAlerts", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Imports/FindPaid", scopeNone, scopeOwn, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Imports/JudgeImport", scopeNone, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Imports/NoteImport", scopeNone, scopeOwn, scopeNone, scopeOwn, scopeNone},
	// Each institution sees only the answers to its own checks; see package answers.
	{"/risknet.v1.Decisions/GetDecision", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Decisions/ListDecisions", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Decisions/FindEarlierTokens", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Decisions/ReportOutcomes", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Decisions/FindPayments", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	// The index of tokens has no checks of guests.
	{"/risknet.v1.Activity/GetActivity", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Activity/FindAnswers", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	// The setting feed_readers must also name the certificate.
	{"/risknet.v1.Feed/ReadFeed", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Counts/CountPayments", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeNone},

	{"/risknet.v1.Trials/TryRules", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Trials/CountHits", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Trials/OpenTotal", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Trials/CountRefusals", scopeOwn, scopeServed, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.Trials/SurveyHistory", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.Trials/ReadHistory", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	// These requests must also be signed with a key of the hub. The replies contain only counts;
	// see package trials.
	{"/risknet.v1.Trials/AskMembers", scopeOwn, scopeNone, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.Trials/AnswerHub", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Trials/AnswerHubDaily", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},
	{"/risknet.v1.Trials/ListQuestions", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeOwn},

	// The brake reverts a rule that stops too many payments. The number of stopped payments is
	// private to the institution. The hub's nodes learn only which rules were reverted.
	{"/risknet.v1.Brakes/GetBrake", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Brakes/SwitchBrake", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.Brakes/NoteBraked", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},

	// A change must also be signed with a key of the institution, which a payment system lacks.
	{"/risknet.v1.OwnRules/GetOwnRules", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.OwnRules/ChangeOwnRules", scopeOwn, scopeOwn, scopeNone, scopeNone, scopeNone},
	{"/risknet.v1.OwnLists/ListOwnLists", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeOwn},
	{"/risknet.v1.OwnLists/ListOwnListEntries", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.OwnLists/ImportOwnList", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},
	{"/risknet.v1.OwnLists/UndoOwnList", scopeOwn, scopeOwn, scopeNone, scopeOwn, scopeNone},

	// This request must also be signed with a key of the hub; see package drafts.
	{"/risknet.v1.Drafts/KeepDrafts", scopeOwn, scopeNone, scopeNone, scopeNone, scopeNone},

	{"/risknet.v1.Cluster/Status", scopeAll, scopeAll, scopeAll, scopeAll, scopeNone},
	{"/risknet.v1.Cluster/NodeStatus", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	// Other nodes may fetch a backup, because they may need one after all voters are lost. They
	// already have the same replicated data.
	{"/risknet.v1.Cluster/Backup", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeRecorded},
	{"/risknet.v1.Cluster/ConfirmBackup", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},
	// Own data reach no node, not even one of the same institution.
	{"/risknet.v1.OwnData/BackupOwnData", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},
	{"/risknet.v1.OwnDataNodes/MeetSibling", scopeNone, scopeNone, scopeNone, scopeNone, scopeOwn},
	{"/risknet.v1.OwnDataNodes/GetFirstServer", scopeNone, scopeNone, scopeNone, scopeNone, scopeRecorded},

	{"/grpc.health.v1.Health/Check", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"/grpc.health.v1.Health/List", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"/grpc.health.v1.Health/Watch", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	// Reflection is available only with the setting "development".
	{"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},
	{"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", scopeOwn, scopeOwn, scopeOwn, scopeOwn, scopeNone},

	{"GET /livez", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"GET /readyz", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"GET /metrics", scopeAll, scopeServed, scopeAll, scopeOwn, scopeNone},
	{"GET /openapi.json", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	// Each method also needs the permission in its own row; see jsonAPI.
	{jsonMethods, scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"GET /checkpoint", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"GET /tile/", scopeAll, scopeAll, scopeAll, scopeAll, scopeAll},
	{"GET /bodies/{leaf}", scopeAll, scopeServed, scopeAll, scopeOwn, scopeRecorded},
	{"GET /state/records", scopeAll, scopeNone, scopeAll, scopeOwn, scopeRecorded},
	{"GET /state/verify", scopeAll, scopeNone, scopeAll, scopeOwn, scopeNone},
}

// Roles lists the roles in the order of the table's columns.
var Roles = []string{identity.RoleHub, identity.RoleMember, identity.RoleAuditor, identity.RoleOperator, identity.RoleNode}

// Extent returns the [AccessScope] that this row grants to a role. An unknown role has no access.
func (p *Permission) Extent(role string) AccessScope {
	columns := [...]AccessScope{p.hub, p.member, p.auditor, p.operator, p.node}
	if i := slices.Index(Roles, role); i >= 0 {
		return columns[i]
	}
	return scopeNone
}

// listener returns the port that serves the door.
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

// rolesAllowedOnPort returns the roles that may use at least one door of a listener.
func rolesAllowedOnPort(port listener) []string {
	return slices.DeleteFunc(slices.Clone(Roles), func(role string) bool {
		return !slices.ContainsFunc(permissions, func(p Permission) bool { return p.listener() == port && p.Extent(role) != scopeNone })
	})
}

// byDoor indexes the table by door.
var byDoor = func() map[string]*Permission {
	rows := map[string]*Permission{}
	for i := range permissions {
		rows[permissions[i].Door] = &permissions[i]
	}
	return rows
}()

// mayUse returns an error unless the caller may use the door. All such decisions are made here.
func (a *access) mayUse(caller identity.Identity, door string) error {
	row := byDoor[door]
	if row == nil {
		return problem.Errorf("role %q of %s may not use %s: nobody may use it", caller.Role, caller.Institution, door)
	}
	var allowed bool
	scope := row.Extent(caller.Role)
	switch scope {
	case scopeOwn:
		allowed = a.isOwnInstitution(caller)
	case scopeServed:
		allowed = a.isServed(caller)
	case scopeAll:
		allowed = true
	case scopeRecorded:
		if err := a.requireRecord(caller); err != nil {
			return problem.Errorf("role %q of %s may not use %s: %w", caller.Role, caller.Institution, door, err)
		}
		allowed = true
	}
	if allowed {
		return cmp.Or(a.requireName(caller, door), a.validateGuestStage(caller, door))
	}
	reason := problem.Errorf("allowed callers: %s", row.allowedCallers())
	if scope == scopeOwn && a.isServed(caller) {
		reason = errNeedsOwnNode
	}
	return problem.Errorf("role %q of %s may not use %s on a node of %s: %w",
		caller.Role, caller.Institution, door, a.creds.Identity.Institution, reason)
}

// isOwnInstitution reports whether a caller belongs to the institution that runs this node.
func (a *access) isOwnInstitution(caller identity.Identity) bool {
	return caller.Institution == a.creds.Identity.Institution
}

// isServed reports whether the caller's institution runs this node, or is listed in the node's
// setting "serves".
func (a *access) isServed(caller identity.Identity) bool {
	return a.isOwnInstitution(caller) || a.guests[caller.Institution] != nil
}

// allowedCallers lists the callers that may use the door, for an error message.
func (p *Permission) allowedCallers() i18n.Text {
	var list i18n.List
	for _, role := range Roles {
		switch p.Extent(role) {
		case scopeOwn:
			list = append(list, i18n.Textf("%s of its own institution", role))
		case scopeServed:
			list = append(list, i18n.Textf("%s of an institution served by this node", role))
		case scopeAll:
			list = append(list, role)
		case scopeRecorded:
			list = append(list, i18n.Textf("%s with a membership record", role))
		}
	}
	return i18n.Textf("%s", list)
}

// authorizeUnary and authorizeStream are the interceptors that authorize every gRPC call.
func (a *access) authorizeUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if err := a.authorize(ctx, info.FullMethod); err != nil {
		return nil, err
	}
	if err := a.requireNameForRequest(ctx, req); err != nil {
		return nil, wire.AddErrorDetails(rpcerror.From(err, problem.Forbidden))
	}
	if err := a.requireSettlementSystem(callerOf(ctx), info.FullMethod); err != nil {
		return nil, wire.AddErrorDetails(rpcerror.WrongCertificate(err))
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
	if caller.Role == identity.RoleNode && a.gate.IsCut() {
		return status.Error(codes.Unavailable, "this node has been deliberately cut off from the network")
	}
	if err := a.mayUse(caller, method); err != nil {
		return wire.AddErrorDetails(rpcerror.From(err, problem.Forbidden))
	}
	return nil
}

// authorizeHTTP returns a handler that authorizes each request for a pattern before it calls next.
func (a *access) authorizeHTTP(pattern string, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := a.mayUse(a.callerOfHTTP(r), pattern); err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		next(w, r)
	}
}
