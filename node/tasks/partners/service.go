package partners

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/tasks/messages"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/store/ledger"
)

// State is the part of the replicated state that holds and warnings need. The store implements it.
type State interface {
	Network() (*risk.Network, error)
}

// Inbox holds the entries that the institution's staff read.
type Inbox interface {
	Get(id string) *apiv1.InboxEntry
	// Put adds or changes an entry. change returns true if a person has to act, in which case the
	// entry is marked as new again.
	Put(id string, change func(*apiv1.InboxEntry) (needsAction bool)) error
}

// Dependencies contains the other parts of the node that a [Service] uses.
type Dependencies struct {
	State State
	Inbox Inbox
	// Signer returns a signer that uses the node's log key. origin is the name of the network's
	// ledger.
	Signer func(origin string) (ledger.Signer, error)
	// MembershipError returns an error if the institution has left the network.
	MembershipError func() error
	// RequireEditor returns an error unless the caller may take a person's decisions.
	RequireEditor func(identity.Identity) error
	// IsLive reports whether the hub has admitted the institution to live operation.
	IsLive func() bool
	// IsClockConfirmed reports whether other nodes have confirmed this node's clock.
	IsClockConfirmed func() bool
	// Answers provides the stored answers to checks, which reveal the merchant of an order. It may
	// be nil.
	Answers Answers
	// Tokenize returns the tokens of an identifier under all token keys of the node.
	Tokenize   func(risk.Kind, string) ([]risk.TokenLookup, error)
	Complaints Complaints
	// Listing returns a listing from the latest state, even if the listing has ended. It returns
	// nil if there is none.
	Listing func(risk.ListingID) (*risk.ListingDetail, error)
	// ReporterID returns the institution's reporter id. It is zero if the node does not know it yet.
	ReporterID func() risk.ID
}

// Service exchanges holds and warnings, and answers calls about them.
type Service struct {
	apiv1.UnimplementedHoldsServer
	apiv1.UnimplementedWarningsServer
	apiv1.UnimplementedPartnersServer
	apiv1.UnimplementedPartnerNodesServer
	*env.Env
	Dependencies

	messageStore *messages.Box
	outgoingLock sync.Mutex // held while a request or answer is checked and added
	deliveryLock sync.Mutex // serializes incoming messages and automatic approvals
	entryLock    sync.Mutex // held while entries are computed and written
	schedule     holdSchedule
	wakeSignal   chan struct{} // signals that there are messages to deliver
	copies       copyProgress
	copyStep     *owndata.CopyStep
	// partnersToRecount is the set of partners whose count of mistaken hold requests is out of
	// date; see updateMistakenRequestEntries.
	partnersToRecount sync.Map
	failures          failedAttempts
	delivering        sync.Map // institutions with a delivery under way
	backgroundTasks   sync.WaitGroup
	outgoingProgress  deliveryProgress
}

// Open reads the messages in the node's data directory. incarnation is a number that increases each
// time the node's data is rebuilt. Partners refuse messages from the future, so e.Now must return
// the network's time if this node's clock is wrong.
func Open(e *env.Env, incarnation uint64, deps Dependencies) (*Service, error) {
	s := &Service{Env: e, Dependencies: deps, wakeSignal: make(chan struct{}, 1)}
	var err error
	if s.messageStore, err = messages.Open(filepath.Join(e.Config.Data, "messages"), incarnation, e.Now); err != nil {
		return nil, err
	}
	s.register()
	if s.messageStore.WasDamaged() {
		s.Log.Error("alarm", "error", alarmkind.MessagesDamaged.Errorf("holds and warnings were damaged on the disk"))
	}
	if s.messageStore.HasDroppedAcceptances() {
		s.Log.Warn("the limits for automatic holds were discarded because the data was old or damaged, so every hold needs a manual decision. The limits will be copied from another node of this institution; if there is no other node, set them with risknet partner accept")
	}
	return s, nil
}

// Run delivers messages, copies messages from partners and ends expired holds.
// It returns when ctx is done.
func (s *Service) Run(ctx context.Context) error {
	s.backgroundTasks.Go(func() { s.repeat(ctx, nil, func() error { return s.copyFromPartners(ctx) }) })
	defer s.backgroundTasks.Wait()
	if err := s.updateOpenEntries(); err != nil {
		s.Log.Warn("open holds and warnings may be missing from the inbox", "error", err)
	}
	s.backgroundTasks.Go(func() {
		s.repeat(ctx, nil, func() error {
			changedThreads, err := s.messageStore.Tick(s.mayDelete())
			changedThreads = append(changedThreads, s.schedule.takeDueNotices(s.Now().UnixMilli())...)
			return errors.Join(err, s.updateInboxEntries(changedThreads), s.updateMistakenRequestEntries())
		})
	})
	s.backgroundTasks.Go(func() {
		scan := &complaintScan{complaints: map[risk.ID]*successfulComplaint{}}
		s.repeat(ctx, nil, func() error { return s.handleNewComplaints(ctx, scan) })
	})
	s.repeat(ctx, s.wakeSignal, func() error { return s.deliverPending(ctx) })
	return nil
}

// mayDelete reports whether old messages may be deleted now. A node without other clocks to compare
// counts as confirmed, so IsClockConfirmed is not enough.
func (s *Service) mayDelete() bool {
	return s.IsClockConfirmed() && s.TrustedTime.IsTrusted(s.Now().UnixMilli())
}

// repeat runs task every second and on each signal from wake, until the context ends.
func (s *Service) repeat(ctx context.Context, wake <-chan struct{}, task func() error) {
	schedule := loop.Schedule{Every: tickInterval, Wake: wake}
	for range schedule.Rounds(ctx) {
		if err := task(); err != nil && ctx.Err() == nil {
			s.Log.Warn("failed to process holds and warnings; retrying every second", "error", err)
		}
	}
}

// requireLiveInstitution returns an error unless the institution is in live operation.
func (s *Service) requireLiveInstitution() error {
	if err := s.MembershipError(); err != nil {
		return rpcerror.From(err, problem.WrongState)
	}
	if !s.IsLive() {
		return rpcerror.Errorf(problem.WrongState, "your institution is not live yet; it can request holds and send warnings once the hub admits it to live operation")
	}
	return nil
}

// validatePartner returns an error unless name is another institution that has a node.
func (s *Service) validatePartner(name string) error {
	names, err := s.partnerNames()
	if err != nil {
		return env.InternalError(err)
	}
	switch {
	case name == s.Institution():
		return rpcerror.Errorf(problem.Invalid, "partner: is your own institution; name another one")
	case !slices.Contains(names, name):
		return rpcerror.Errorf(problem.Invalid, "partner: %q has no node in this network; these institutions have one: %s", name, strings.Join(names[:min(len(names), 20)], ", "))
	}
	return nil
}

// partnerNames returns the names of the other institutions that have a node.
func (s *Service) partnerNames() ([]string, error) {
	nodes, err := s.Nodes()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, record := range nodes {
		if record.Institution != s.Institution() {
			names = append(names, record.Institution)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func newThreadID() string {
	id := make([]byte, partner.IDBytes)
	_, _ = rand.Read(id) // rand.Read never fails
	return hex.EncodeToString(id)
}

// maskFreeText masks personal data in free text, such as phone numbers, before the message is signed.
func maskFreeText(m *apiv1.PartnerMessage) {
	m.Words, m.Reference = mask.Text(strings.TrimSpace(m.Words)), mask.Reference(strings.TrimSpace(m.Reference))
	// Only the answers that use these two fields validate them.
	m.Reason = mask.Text(m.Reason)
	if m.What != partner.Held {
		m.PaidBy = mask.Text(m.PaidBy)
	}
}

// validateOrders rejects an order number that is missing, is a placeholder such as "null", or is
// personal data such as a phone number. It accepts card and account numbers, because many order
// numbers look like them.
func validateOrders(orders ...string) error {
	for _, order := range orders {
		if serving.IsMissingTransactionID(order) {
			return rpcerror.Errorf(problem.Invalid, "order: required; enter the order number")
		}
		matches := mask.Find(order)
		if len(matches) == 1 && matches[0].From == 0 && matches[0].To == len(order) && slices.Contains([]risk.Kind{risk.KindPerson, risk.KindPhone, risk.KindEmail}, matches[0].Kind) {
			return rpcerror.Errorf(problem.Invalid, "order: looks like personal data (%s), which must not be sent to another institution; specify the order number", matches[0].Kind)
		}
	}
	return nil
}

// validateRiskType rejects an unknown risk type in an outgoing message. Incoming messages may have
// any code, because a sender with a newer version may know more codes.
func validateRiskType(code uint32) error {
	if _, isKnown := risk.RiskTypeOf(uint16(code)); !isKnown || code > 0xffff {
		return rpcerror.Errorf(problem.Invalid, "code: %d must be the number of a risk type (risknet codes)", code)
	}
	return nil
}

// setTime sets the time of a message. The time is always later than that of the last message about
// the same hold or warning.
func (s *Service) setTime(m *apiv1.PartnerMessage, thread []partner.Message) {
	m.AtMs = s.Now().UnixMilli()
	if len(thread) > 0 {
		m.AtMs = max(m.AtMs, thread[len(thread)-1].AtMs+1)
	}
}

// signAndStore signs and stores messages. If any message is invalid, it stores none. The messages
// are delivered at once if the partner can be reached.
func (s *Service) signAndStore(outgoing ...*apiv1.PartnerMessage) error {
	signedMessages := make([]*apiv1.KeptMessage, len(outgoing))
	for i, m := range outgoing {
		signed, err := s.encodeAndSign(m)
		if err != nil {
			return err
		}
		signedMessages[i] = &apiv1.KeptMessage{Signed: signed}
	}
	changedThreads, err := s.messageStore.Put(signedMessages...)
	if err != nil {
		return env.InternalError(err)
	}
	if slices.ContainsFunc(outgoing, func(m *apiv1.PartnerMessage) bool { return m.From != m.To }) {
		s.wakeDelivery()
	}
	if err := s.updateInboxEntries(changedThreads); err != nil {
		return env.InternalError(err)
	}
	return nil
}

func (s *Service) encodeAndSign(m *apiv1.PartnerMessage) (*apiv1.SignedMessage, error) {
	maskFreeText(m)
	if err := partner.Validate(m); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	data, err := m.MarshalVT()
	if err != nil {
		return nil, env.InternalError(err)
	}
	signed, err := s.sign(data)
	if err != nil {
		return nil, env.InternalError(err)
	}
	return signed, nil
}

// wakeDelivery makes Run deliver messages now.
func (s *Service) wakeDelivery() {
	select {
	case s.wakeSignal <- struct{}{}:
	default: // a signal is pending
	}
}

func (s *Service) sign(message []byte) (*apiv1.SignedMessage, error) {
	signer, err := s.signer()
	if err != nil {
		return nil, err
	}
	signature, err := ledger.SignMessage(sha256.Sum256(message), signer)
	return &apiv1.SignedMessage{Message: message, Node: s.ID.String(), Signature: signature}, err
}

func (s *Service) signer() (ledger.Signer, error) {
	net, err := s.State.Network()
	if err != nil {
		return nil, err
	}
	if net == nil {
		return nil, errors.New("this node knows no network yet")
	}
	return s.Signer(net.Origin)
}

// findNode returns the record of the node with this id, or nil if there is none.
func (s *Service) findNode(node string) (*risk.NodeRecord, error) {
	nodes, err := s.Nodes()
	if err != nil {
		return nil, err
	}
	for _, record := range nodes {
		if record.Node.String() == node {
			return record, nil
		}
	}
	return nil, nil
}

func holdNotFoundError(id string) error {
	return rpcerror.Errorf(problem.NotFound, "id: hold %q was not found on this node; records are deleted %d days after they are closed", id, retentionDays)
}

func warningNotFoundError(id string) error {
	return rpcerror.Errorf(problem.NotFound, "id: warning %q was not found on this node; records are deleted %d days after they are closed", id, retentionDays)
}

const retentionDays = int(partner.Retention / (24 * time.Hour))

// WaitingTimes returns the ages of the oldest unanswered incoming hold request and of the oldest
// outgoing message without a receipt.
func (s *Service) WaitingTimes() (asked, undelivered time.Duration) {
	age := func(sinceMillis int64) time.Duration {
		if sinceMillis == 0 {
			return 0
		}
		return max(0, s.Now().Sub(time.UnixMilli(sinceMillis)))
	}
	oldestHold, oldestMessage := s.messageStore.WaitingSince(s.Institution())
	return age(oldestHold), age(oldestMessage)
}

// Close closes the message store. It does nothing if s is nil.
func (s *Service) Close() error {
	if s == nil {
		return nil
	}
	return s.messageStore.Close()
}
