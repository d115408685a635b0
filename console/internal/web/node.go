package web

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// Node is the subset of [client.Client] that the pages use.
type Node interface {
	riskNode
	hubNode
	auditNode
	Profile() *client.Profile
	Endpoint() string // may differ from the profile's endpoint
	// Author returns a signer for commands, using the profile's keys.
	Author(ctx context.Context) (*client.Author, error)
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
}

// riskNode is the part of the node API used by the pages for risk officers.
type riskNode interface {
	complaintNode
	partnerNode
	escrowNode
	linkNode
	days.RiskNode
	days.ClosedDaySource
	explain.OwnRulesReader
	Check(ctx context.Context, q *client.Question) (*apiv1.CheckResponse, error)
	Decision(ctx context.Context, id string) (*apiv1.Decision, error)
	Decisions(
		ctx context.Context, filter *apiv1.ListDecisionsRequest, fn func(*apiv1.ListDecisionsResponse) error,
	) (next string, err error)
	Activity(ctx context.Context, request *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error)
	CountRefusals(ctx context.Context, request *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error)
	CountSilenced(ctx context.Context, correction risk.Correction) (int, error)
	CurrentListings(ctx context.Context, ids ...risk.ListingID) ([]risk.ListingID, error)
	LookupReporters(ctx context.Context, ids ...risk.ListingID) ([]string, error)
	PreviewAdvice(ctx context.Context, subject *apiv1.Subject) (*apiv1.PreviewAdviceResponse, error)
	OwnLists(ctx context.Context) ([]*apiv1.OwnList, error)
	DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error)
	Find(
		ctx context.Context, filter *apiv1.FindListingsRequest, fn func(*apiv1.FindListingsResponse) error,
	) (next string, err error)
	ListedSubject(ctx context.Context, kind risk.Kind, value string) (*apiv1.Subject, error)
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)

	Inbox(ctx context.Context, after uint64, states []string, fn func(*apiv1.InboxEntry) error) error
	// TellOfEntry reports to the network how the institution acted on an inbox entry.
	TellOfEntry(ctx context.Context, e *apiv1.InboxEntry, action risk.Advice, result string) (isSent bool, err error)
	HandleEntry(ctx context.Context, in *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error)
	// NameSubjects reads raw identifiers from in and computes their tokens.
	NameSubjects(
		ctx context.Context, kind risk.Kind, in io.Reader, reject func(line int, err error),
	) (client.IdentifiersByToken, []*apiv1.AskedToken, error)
	WatchSubjects(ctx context.Context, kind risk.Kind, tokens []*apiv1.AskedToken) (watched uint64, err error)
	WatchAlerts(ctx context.Context, after uint64, follow bool, fn func(*apiv1.Alert) error) error

	// The next four methods manage exceptions, which the API also calls overrides. An exception is
	// an institution's own advice about one identifier.
	OverridesWithoutListing(ctx context.Context, limit int) (list []*apiv1.Override, hasMore bool, err error)
	PutOverride(ctx context.Context, e client.Exception) ([]*apiv1.Override, error)
	PutOverrides(ctx context.Context, list []*apiv1.Override) (changed int, err error)
	EndOverrides(ctx context.Context, list []*apiv1.Override) (ended int, err error)

	usecase.ImportNode
	usecase.InspectionNode
	AddIdentityCheckOf(ctx context.Context, d *apiv1.Decision, check client.IdentityCheck) (*apiv1.IdentityCheckResponse, error)
	ReportOutcomes(ctx context.Context, outcomes []*apiv1.PaymentOutcome) ([]*apiv1.PaymentOutcomeResult, error)
}

// complaintNode is the part of the node API that the complaint pages use.
type complaintNode interface {
	client.SealingNode
	complaints.ForwardedRequestSource // reads the requests that were forwarded to the hub
	Complaint(ctx context.Context, id string, size uint64) (*apiv1.Complaint, error)
	Complaints(
		ctx context.Context,
		filter *apiv1.ListComplaintsRequest,
		visitPage func(*apiv1.ListComplaintsResponse) error,
	) (next string, err error)
	PassToHub(ctx context.Context, r *client.ComplaintRequest) (node string, err error)
}

// partnerNode is the part of the node API used by the pages about holds, warnings and partners. A
// hold is a request to withhold the money of an order. The partner is the institution at the other
// end.
type partnerNode interface {
	Holds(ctx context.Context, filter *apiv1.ListHoldsRequest, each func(*apiv1.Hold) error) error
	AskHolds(ctx context.Context, requests []*apiv1.AskHoldRequest) ([]*apiv1.Hold, error)
	usecase.HoldGroupNode
	WithdrawConcededHolds(ctx context.Context, complaint string) (*apiv1.WithdrawConcededHoldsResponse, error)
	ChangeHold(ctx context.Context, request *apiv1.ChangeHoldRequest) (*apiv1.Hold, error)
	AnswerHold(ctx context.Context, request *apiv1.AnswerHoldRequest) (*apiv1.Hold, error)
	HoldNotice(ctx context.Context, request *apiv1.GetHoldNoticeRequest) (string, error)
	Warnings(ctx context.Context, filter *apiv1.ListWarningsRequest, each func(*apiv1.OrderWarning) error) error
	SendWarning(ctx context.Context, request *apiv1.SendWarningRequest) (*apiv1.OrderWarning, error)
	AnswerWarning(ctx context.Context, request *apiv1.AnswerWarningRequest) (*apiv1.OrderWarning, error)
	Partners(ctx context.Context) ([]*apiv1.Partner, error)
	SetAcceptance(ctx context.Context, request *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error)
	PartnerMessages(ctx context.Context, about string, each func(*apiv1.KeptMessage) error) error
}

// escrowNode is the part of the node API that the escrow pages use.
type escrowNode interface {
	Escrows(ctx context.Context, id string) ([]*apiv1.Escrow, error)
	EscrowOrders(ctx context.Context, filter *apiv1.ListEscrowOrdersRequest) ([]*apiv1.EscrowOrder, error)
	EscrowNotice(ctx context.Context, request *apiv1.GetEscrowNoticeRequest) (string, error)
	ChangeEscrow(ctx context.Context, request *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error)
}

// linkNode is the part of the node API for links. A merchant reported for fraud may move to another
// acquirer and get a new merchant number. A link ties that number to the original fraud case. The
// new acquirer confirms the merchant's identity, and the hub then records the link.
type linkNode interface {
	AnswerLink(ctx context.Context, id, answer string) (*apiv1.MerchantLink, error)
	// EnterLink records the link that an acquirer requested. Only the hub may call it.
	EnterLink(ctx context.Context, id string) (*apiv1.MerchantLink, error)
	RefuseLink(ctx context.Context, id, reason string) (*apiv1.MerchantLink, error)
	// ReadWatched parses a table of customers to watch, including any company credit codes.
	ReadWatched(
		ctx context.Context,
		kind risk.Kind,
		rows *client.RowReader,
		exact bool,
		reject func(line int, err error),
	) ([]risk.TokenLookup, *client.CreditCodes, error)
	WatchCreditCodes(ctx context.Context, list *client.CreditCodes) ([]*apiv1.MerchantLink, client.IdentifiersByToken, error)
}

// hubNode is the part of the node API that the hub's pages use. The hub is the institution that
// operates the network.
type hubNode interface {
	explain.Node
	ruleNode
	draftNode
	admissionNode
	permitNode
}

type ruleNode interface {
	// CountHits counts how many of this institution's payments each active rule matched.
	CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
	// AskHits is like CountHits, except that the hub queries the members' nodes. Each member sets
	// a daily limit on such queries.
	AskHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
	// AskTrial replays past payments against a rule set. It queries the same nodes as AskHits.
	AskTrial(ctx context.Context, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error)
	PublishRules(ctx context.Context, author *client.Author, source []byte) (version uint32, err error)
}

// draftNode is the part of the node API for drafts. A draft is a command that is still collecting
// signatures.
type draftNode interface {
	Drafts(ctx context.Context) ([]client.StoredDraft, error)
	PutDraft(ctx context.Context, d *client.CommandDraft) error
	RemoveDraft(ctx context.Context, id string) error
	// Cosigner returns a signer for drafts written by others.
	Cosigner() (*client.Author, error)
	FreshKeyring(ctx context.Context) (*client.Keyring, error)
}

type admissionNode interface {
	// ItsNode looks up one of an institution's nodes by name. It fails if the node belongs to
	// another institution.
	ItsNode(ctx context.Context, institution client.CommitmentOpening, name string) (*apiv1.Node, error)
	Revocations(ctx context.Context) ([]*apiv1.Revocation, error)
	// KnowsItsReporter returns an error if the named node reports that it is not configured with
	// its institution's reporter id.
	KnowsItsReporter(ctx context.Context, name string) error
}

// permitNode is the part of the node API for permits. A permit allows an acquirer to offer a
// payment product.
type permitNode interface {
	Permits(ctx context.Context, product, acquirer string) (*apiv1.ListPermitsResponse, error)
	AskPermit(ctx context.Context, product, acquirer string) (node string, err error)
	// AskedPermits returns the pending permit requests made by this institution.
	AskedPermits(ctx context.Context) ([]client.WaitingPermit, error)
	// WaitingPermits returns the pending requests of all institutions. Only the hub may call it.
	WaitingPermits(ctx context.Context, drop ...string) ([]client.WaitingPermit, error)
	// DropAnswered removes the pending requests that the changes resolve.
	DropAnswered(ctx context.Context, changes []risk.PermitChange) error
}

// auditNode is the part of the node API that the auditor's pages use.
type auditNode interface {
	NetworkStatus(ctx context.Context) (*apiv1.StatusResponse, error)
	FindInstitution(ctx context.Context, reporter string) (*apiv1.Institution, error)
}

// IsNotFound reports whether err means that a record does not exist. A malformed id also counts as
// not found.
func IsNotFound(err error) bool {
	call, ok := errors.AsType[*client.CallError](err)
	return ok && (call.IsNotFound() || call.IsInvalidRequest())
}

var ErrLimitReached = errors.New("read limit reached")

var ErrTimeBudgetExceeded = errors.New("time budget exceeded")

// Author returns a signer that uses the profile's keys. The signer gives up sending a command after
// SendTimeout.
func (pc *Page) Author() (*client.Author, error) {
	author, err := pc.Session.Node.Author(pc.Context())
	if err == nil {
		author.Patience = SendTimeout
	}
	return author, err
}

// SendTimeout is how long a page keeps trying to send a command.
const SendTimeout = 20 * time.Second

// InboxEntries returns the entries, most recently changed first.
func (s *Session) InboxEntries(ctx context.Context, includeClosed bool) (entries []*apiv1.InboxEntry, err error) {
	states := []string{"new", "taken"}
	if includeClosed {
		states = nil
	}
	err = s.Node.Inbox(ctx, 0, states, func(e *apiv1.InboxEntry) error {
		entries = append(entries, e)
		return nil
	})
	slices.Reverse(entries)
	return entries, err
}

// LeafReader reads ledger entries, called leaves. [audit.Log] implements it.
type LeafReader interface {
	Checkpoint(ctx context.Context) (*audit.SignedCheckpoint, error)
	Leaves(ctx context.Context, from, size uint64, visit func(first uint64, leaves [][]byte) error) error
	Bodies(ctx context.Context, leaf uint64) ([]risk.Body, error)
	Close()
}

// openLog opens the ledger on the node configured in the user's profile.
func (s *Session) openLog() (LeafReader, error) {
	profile := s.Node.Profile()
	config, err := profile.TLS()
	if err != nil {
		return nil, err
	}
	return audit.OpenLog(profile.HTTP, profile.LogKey, config)
}

// Client is for pages that run a use case which needs a whole client.
func (s *Session) Client() (*client.Client, error) {
	if s.Desk != nil {
		return s.Desk.Client, nil
	}
	if whole, ok := s.Node.(*client.Client); ok {
		return whole, nil
	}
	return nil, Errorf("path: this page is not available in the program that runs this console; use risknet console")
}
