package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Asker asks nodes to check payments. It is meant for payment systems with many goroutines. The calling
// goroutine turns the identifiers into tokens (keyed hashes). The checks are sent in batches over
// long-lived streams to a few nodes. A batch contains the checks that arrived while earlier batches
// were in flight. So no check waits for a batch to fill, and a single check is sent at once.
//
// The client's own node is asked first. If that node does not respond, refuses the check or ends
// its stream, another node is asked before the check times out. If no node answers, the check
// fails, or returns the advice in AskerConfig.NoAnswer.
//
// An institution can override the advice for an identifier with `risknet override`. Other
// institutions' nodes do not know these exceptions, so the Asker caches them and applies them to
// answers from those nodes.
//
// If a stream breaks or a check is hedged (see [Hedge]), the check may reach two nodes, or one node
// twice. It counts once, because a payment without a transaction id gets a random one.
type Asker struct {
	client *Client
	cfg    AskerConfig

	// The next three fields are set before keys is stored for the first time.
	nodes                []*askerTarget
	hasOtherInstitutions bool     // nodes of other institutions may answer
	ownAddresses         []string // the institution's other nodes

	keys       atomic.Pointer[Keyring] // nil until a node has been reached
	startError atomic.Pointer[error]   // why no node has been reached yet
	starting   sync.WaitGroup          // tracks the goroutine that retries the initial connection

	exceptions      atomic.Pointer[ownExceptions] // nil until they have been fetched
	changed         atomic.Pointer[chan struct{}] // replaced and closed to wake waiting checks
	recentLatencies latencies
	hedges          hedgeBudget
	calls           sync.Pool // contains *call values
	createdAt       time.Time
	ctx             context.Context
	cancel          context.CancelCauseFunc
	keyringFetch    atomic.Pointer[keyringRequest] // nil when no keyring is being fetched
	mu              sync.Mutex                     // guards the fields below; not held while sending
	keysFetchedAt   time.Time
	closed          bool
	group           sync.WaitGroup
}

// askerTarget is a node that the Asker sends checks to. Each lane is one stream to the node.
type askerTarget struct {
	address string
	index   int
	lanes   []*lane
}

// AskerConfig configures an Asker. The zero value suits a payment system that runs next to its
// institution's node.
type AskerConfig struct {
	// Nodes are the gRPC addresses of additional nodes. They are asked in this order, after the
	// client's own node. If Nodes is empty, the Asker uses the nodes that the network has on record
	// for the client's institution. If the client was dialed with an endpoint other than the one in
	// its profile, only that endpoint is used.
	Nodes []string
	// OtherInstitutions also allows nodes of other institutions. They are asked after the nodes of
	// the client's institution. Such a node receives no identifiers and no exceptions, but it
	// learns:
	// - the payment's data and tokens;
	// - which listed tokens the client's institution asks about;
	// - the lengths of the IP prefixes and domains in the institution's exceptions.
	//
	// CheckResponse.OtherInstitution identifies the institution whose node answered. If
	// OtherInstitutions is false, each node must have a certificate of the client's institution.
	OtherInstitutions bool
	// MostNodes limits the number of nodes to connect to. Zero means 3.
	MostNodes int
	// Streams is the number of streams to each node. Zero means 2.
	Streams int
	// Batch is the largest number of checks in one message. Zero means 128.
	Batch int
	// Window is the largest number of unanswered messages on one stream. Zero means 2.
	Window int
	// Queue is the largest number of checks that may wait for one stream. If the queues of all
	// nodes are full, a check fails at once with RESOURCE_EXHAUSTED. Zero means 4,096.
	Queue int
	// Timeout is the time limit of a check. The check's context may end it earlier. Zero means 2
	// seconds.
	Timeout time.Duration
	// AnswerWithin is how long a stream may stay silent while checks are pending. After that, the
	// stream is closed, and its checks are sent to other nodes. Zero means 500 ms. With several nodes,
	// it is at most 100 ms once one of those checks has been hedged or given up.
	AnswerWithin time.Duration
	// MaxAge is the maximum age of a node's data. It applies if Question.MaxAge is zero.
	MaxAge time.Duration
	// Stale selects how to handle an answer whose data is older than MaxAge.
	Stale StalePolicy
	// NoAnswer is the advice that a check returns if no node has answered in time. The response
	// then has the reason "no_answer". NoAnswer must not be risk.Allow. If it is zero, the check
	// returns an error instead.
	NoAnswer risk.Advice
	// Hedge controls whether a slow check is also sent to a second node.
	Hedge Hedge
}

// StalePolicy selects how to handle a stale answer, which is an answer based on data that is too
// old. Under every policy, a stale answer has an advice stricter than allow, because the node has
// already applied its stale-data setting.
type StalePolicy uint8

const (
	// StaleTake takes the answer as it is, with the reason "stale" and with Stale set. However,
	// if the node has just started or has been cut off for 30 seconds, the institution's other nodes
	// are asked first.
	StaleTake StalePolicy = iota
	// StaleAskAnother asks the other nodes first. If none of them has a fresh answer, the check
	// returns the answer with the newest data.
	StaleAskAnother
	// StaleRefuse asks the other nodes first. If none of them has a fresh answer, the check returns
	// an error.
	StaleRefuse
)

// Hedge configures hedging: a slow check is also sent to a second node, before the first node has
// failed. The answer that arrives first is used.
type Hedge struct {
	On bool
	// After is how long to wait for the first node. Zero means the 95th percentile of recent
	// latencies.
	After time.Duration
	// Share is the largest fraction of all checks that may be hedged. Zero means 0.05.
	Share float64
}

const (
	defaultMostNodes    = 3
	defaultStreams      = 2
	defaultBatch        = 128
	defaultWindow       = 2
	defaultQueue        = 4096
	defaultTimeout      = 2 * time.Second
	defaultAnswerWithin = 500 * time.Millisecond
	defaultHedgeShare   = 0.05
	maxMessageChecks    = 1024 // a node's limit per message; see check.proto
)

// ErrAskerClosed is returned by checks that are waiting when Close is called, and by later checks.
var ErrAskerClosed = errors.New("asker: already closed")

func (c AskerConfig) withDefaults() (AskerConfig, error) {
	c.MostNodes, c.Streams = cmp.Or(c.MostNodes, defaultMostNodes), cmp.Or(c.Streams, defaultStreams)
	c.Batch, c.Window, c.Queue = cmp.Or(c.Batch, defaultBatch), cmp.Or(c.Window, defaultWindow), cmp.Or(c.Queue, defaultQueue)
	c.Timeout, c.AnswerWithin = cmp.Or(c.Timeout, defaultTimeout), cmp.Or(c.AnswerWithin, defaultAnswerWithin)
	c.Hedge.Share = cmp.Or(c.Hedge.Share, defaultHedgeShare)
	switch {
	case c.MostNodes < 1 || c.MostNodes > maxAskerNodes || c.Streams < 1 || c.Window < 1 || c.Queue < 1 || c.Timeout < 0 || c.AnswerWithin < 0 || c.MaxAge < 0 || c.Hedge.After < 0:
		return c, problem.Errorf("asker: a limit or duration is negative, or MostNodes is more than %d; correct the value, or use zero for the default", maxAskerNodes)
	case c.Batch < 1 || c.Batch > maxMessageChecks:
		return c, problem.Errorf("asker: batch: %d is out of range; use 1 to %d checks per message", c.Batch, maxMessageChecks)
	case c.NoAnswer == risk.Allow || c.NoAnswer != 0 && !c.NoAnswer.Valid():
		return c, problem.Errorf("asker: no_answer: %v is not permitted; an unanswered check must not pass, so use observe or a stricter advice", c.NoAnswer)
	case c.Stale > StaleRefuse:
		return c, fmt.Errorf("asker: stale: %d is not a known policy", c.Stale)
	case c.Hedge.Share < 0 || c.Hedge.Share > 1:
		return c, problem.Errorf("asker: hedge share: %g is out of range; use a value from 0 to 1", c.Hedge.Share)
	}
	return c, c.validateNodes()
}

// NewAsker fetches the token keys and the list of nodes from the client's own node, and opens the
// streams. The caller must close the Asker before closing c.
//
// If the client's own node is down or refuses the certificate, NewAsker still returns an Asker,
// which keeps trying to reach a node. The Asker needs the token keys to make a request. It fetches
// them only from nodes of the client's institution: the client's own node and AskerConfig.Nodes.
// While the keys are missing, a check waits for them as long as it would wait for an answer. The
// check then returns AskerConfig.NoAnswer or an error. Either result includes the cause. Use
// [Asker.Await] to wait until a node can be asked.
func NewAsker(ctx context.Context, c *Client, cfg AskerConfig) (*Asker, error) {
	i18n.Preload() // reasons have a Chinese text, and no check should wait for the catalogue
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	a := &Asker{client: c, cfg: cfg, createdAt: time.Now(), ownAddresses: cfg.Nodes}
	a.ctx, a.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	a.hedges.share = int64(cfg.Hedge.Share * hedgeUnit)
	a.calls.New = func() any { return newCall() }
	firstChange := make(chan struct{})
	a.changed.Store(&firstChange)
	if err := a.start(ctx); err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

// nodesToAsk returns:
// - addresses: the nodes to ask, with the client's own node first;
// - allowedInstitutions: the institutions to which these nodes may belong;
// - exceptionSources: the nodes from which the institution's exceptions can be copied.
//
// If network is nil, it returns only the address of the client's own node.
func (c *Client) nodesToAsk(
	network *apiv1.NetworkResponse, cfg AskerConfig,
) (addresses, allowedInstitutions []string, exceptionSources []*Client) {
	addresses = []string{c.Endpoint()}
	if network == nil {
		return addresses, nil, nil
	}
	c.addNodes(network)
	allowedInstitutions = c.ownInstitutions(network)
	otherAddresses := cfg.Nodes
	if len(otherAddresses) == 0 {
		otherAddresses = recordedAddresses(network, allowedInstitutions, cfg.OtherInstitutions)
	}
	for _, address := range otherAddresses {
		if !slices.Contains(addresses, address) && len(addresses) < cfg.MostNodes {
			addresses = append(addresses, address)
		}
	}
	return addresses, allowedInstitutions, c.ownNodes(network)
}

// ownInstitutions returns the names that the client's institution may have in the network's
// records. It adds all institutions that the client's own node serves.
func (c *Client) ownInstitutions(network *apiv1.NetworkResponse) []string {
	names := []string{c.profile.Institution, c.institution()}
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() { // one node may serve several institutions
			names = append(names, n.Institution)
		}
	}
	return names
}

// recordedAddresses returns the addresses of the nodes that belong to the given institutions. If
// includeOthers is set, it appends the addresses of all other nodes.
func recordedAddresses(network *apiv1.NetworkResponse, institutions []string, includeOthers bool) (list []string) {
	for _, wantOurs := range []bool{true, false} {
		for _, n := range network.Nodes {
			isOurs := n.Institution != "" && slices.Contains(institutions, n.Institution)
			if n.Api != "" && isOurs == wantOurs && (wantOurs || includeOthers) {
				list = append(list, n.Api)
			}
		}
	}
	return list
}

// Close closes all streams. Waiting checks return [ErrAskerClosed].
func (a *Asker) Close() {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	a.cancel(ErrAskerClosed)
	a.starting.Wait()
	closeLanes(a.nodes)
	a.group.Wait()
}

// spawn runs work in a goroutine that Close waits for. If the Asker is closed, spawn starts nothing
// and returns false.
func (a *Asker) spawn(work func()) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return false
	}
	a.group.Go(work)
	return true
}

// Check sends one check and returns the answer. It is safe for concurrent use, and does not change
// q. An error has the gRPC code of its cause. For example, the code is RESOURCE_EXHAUSTED if too
// many checks are waiting or a node sheds load.
func (a *Asker) Check(ctx context.Context, q *Question) (*apiv1.CheckResponse, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	question := q.withTransactionID()
	question.MaxAge = cmp.Or(question.MaxAge, a.cfg.MaxAge)
	pending := pendingCheck{asker: a, question: &question, began: a.timeSinceStart()}
	answer, err := pending.run(ctx)
	if err == nil {
		q.addReasonsForDummyValues(answer)
		q.addReasonsForUnknownCodes(a.keys.Load(), answer)
	}
	if err == nil || a.cfg.NoAnswer == 0 || !isUnanswered(err) {
		return answer, q.explainRefusal(err)
	}
	return a.noAnswer(err), nil
}

// reasonNoAnswer marks a response generated by the Asker because no node answered.
const reasonNoAnswer = "no_answer"

// noAnswer returns a response with the advice in AskerConfig.NoAnswer, and with err as its reason.
func (a *Asker) noAnswer(err error) *apiv1.CheckResponse {
	advice := a.cfg.NoAnswer.String()
	return &apiv1.CheckResponse{Advice: advice, Stale: true, Reasons: []*apiv1.Reason{{Rule: reasonNoAnswer, Advice: advice,
		Subject: -1, Text: "no node has answered: " + err.Error(), TextZh: i18n.Chinese("no node has answered")}}}
}

// isUnanswered reports whether err means that no node could answer. It returns false if the
// question is invalid or if the caller has cancelled the check.
func isUnanswered(err error) bool {
	return retryable(err) || errors.Is(err, ErrStale) || status.Code(err) == codes.FailedPrecondition
}

// start connects to a node. If no node responds, start returns nil and keeps retrying in the
// background.
func (a *Asker) start(ctx context.Context) error {
	err := a.connect(ctx)
	if err == nil || !isUnanswered(err) || errors.Is(ctx.Err(), context.Canceled) {
		return err
	}
	a.startError.Store(&err)
	a.starting.Go(func() {
		for wait := minRetryPause; loop.Pause(a.ctx, jitter(wait)); wait = nextWait(wait) {
			err := a.connect(a.ctx)
			if err == nil {
				return
			}
			a.startError.Store(&err)
		}
	})
	return nil
}

// connect fetches the node list and the keys for hashing identifiers, and opens the streams.
func (a *Asker) connect(ctx context.Context) error {
	keys, network, err := a.fetchKeysAndNodes(ctx)
	if err != nil {
		return err
	}
	addresses, allowedInstitutions, ownNodeClients := a.client.nodesToAsk(network, a.cfg)
	nodes, err := a.dial(addresses, allowedInstitutions)
	if err != nil {
		return err
	}
	a.nodes = nodes
	a.hasOtherInstitutions = a.cfg.OtherInstitutions && len(addresses) > 1
	if network != nil {
		a.ownAddresses = recordedAddresses(network, []string{a.client.institution()}, false)
	}
	a.copyOwnExceptions(ownNodeClients)
	a.keys.Store(keys) // from here on, checks can be sent
	a.notifyChange()
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			a.group.Go(l.run)
		}
	}
	return nil
}

// fetchKeysAndNodes fetches the hashing keys and the node list from one of our own nodes. network
// is nil if the client is pinned to a single node.
func (a *Asker) fetchKeysAndNodes(ctx context.Context) (keys *Keyring, network *apiv1.NetworkResponse, err error) {
	err = a.callOwnNodes(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		if keys, err = fetchKeyring(ctx, conn); err != nil || a.client.pinned {
			return err
		}
		network, err = apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
		return err
	})
	return keys, network, err
}

// callOwnNodes tries call on each of our institution's nodes until one responds. On failure it
// returns the first node's error.
func (a *Asker) callOwnNodes(
	ctx context.Context, call func(context.Context, grpc.ClientConnInterface) error,
) (firstErr error) {
	for _, node := range a.client.trustedNodes(a.ownAddresses) {
		attemptCtx, cancel := context.WithTimeout(ctx, retryTimeout)
		address, err := node.attempt(attemptCtx, false, call)
		cancel()
		node.Close()
		if err == nil {
			return nil
		}
		if firstErr == nil {
			firstErr = explainNoFailover(wrapCallError(address, err))
		}
		if !isUnanswered(err) {
			break
		}
	}
	return firstErr
}

// trustedNodes returns clients for the nodes that we accept keys and node lists from: the node in
// the client's configuration file, followed by otherAddresses. If the client is pinned to one
// endpoint, that endpoint is used instead of otherAddresses.
func (c *Client) trustedNodes(otherAddresses []string) []*Client {
	nodes := []*Client{c.configuredNodeClient()}
	if c.pinned {
		otherAddresses = []string{c.Endpoint()}
	} else if len(otherAddresses) == 0 {
		otherAddresses = c.saved
	}
	for _, address := range otherAddresses {
		if c.institution() != "" && address != c.profile.Endpoint {
			nodes = append(nodes, c.ownNodeClient(address))
		}
	}
	return nodes
}

// ownNodeClient returns a client for address that accepts only our institution's certificates.
func (c *Client) ownNodeClient(address string) *Client {
	ownNode := c.configuredNodeClient()
	ownNode.useOnlyNode(address)
	ownNode.tls = acceptInstitutions(ownNode.tls, []string{c.institution()})
	return ownNode
}

// dial creates the lanes (gRPC streams) to each node. The first address is the configured node.
func (a *Asker) dial(addresses, allowedInstitutions []string) (nodes []*askerTarget, err error) {
	for i, address := range addresses {
		node := &askerTarget{address: address, index: i}
		nodes = append(nodes, node)
		for range a.cfg.Streams {
			l := newLane(a, node)
			config := a.client.tls
			switch {
			case i == 0: // the configured node is trusted
			case a.cfg.OtherInstitutions:
				config = acceptAnyInstitution(config, allowedInstitutions, &l.otherInstitution)
			default:
				config = acceptInstitutions(config, allowedInstitutions)
			}
			if l.conn, err = a.client.DialNode(address, config); err != nil {
				closeLanes(nodes)
				return nil, err
			}
			node.lanes = append(node.lanes, l)
		}
	}
	return nodes, nil
}

func closeLanes(nodes []*askerTarget) {
	for _, node := range nodes {
		for _, l := range node.lanes {
			_ = l.conn.Close()
		}
	}
}

// Await blocks until the Asker can reach a node. If ctx expires first, the error explains why, for
// example that a node is down or a certificate is wrong.
func (a *Asker) Await(ctx context.Context) error {
	for {
		changed := *a.changed.Load() // load first, so that no change is missed
		if a.canReachNode() {
			return nil
		}
		select {
		case <-changed:
		case <-a.ctx.Done():
			return ErrAskerClosed
		case <-ctx.Done():
			if cause := a.firstError(); cause != nil && !errors.Is(ctx.Err(), context.Canceled) {
				return cause
			}
			return ctx.Err()
		}
	}
}

func (a *Asker) canReachNode() bool {
	if a.keys.Load() == nil {
		return false
	}
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if l.state.Load() != laneDown {
				return true
			}
		}
	}
	return false
}

// firstError returns the error of the first node that cannot be reached, or nil.
func (a *Asker) firstError() error {
	if a.keys.Load() == nil {
		return loadError(a.startError.Load())
	}
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if cause := loadError(l.lastError.Load()); cause != nil && l.state.Load() == laneDown {
				return wrapCallError(node.address, cause)
			}
		}
	}
	return nil
}

func loadError(err *error) error {
	if err == nil {
		return nil
	}
	return *err
}

// waitForKeys blocks until the keys for hashing identifiers have been fetched.
func (s *pendingCheck) waitForKeys(ctx context.Context) error {
	for {
		changed := *s.asker.changed.Load()
		if s.asker.keys.Load() != nil {
			return nil
		}
		s.call.timer.Reset(max(0, s.timeLeft()))
		select {
		case <-changed:
		case <-s.call.timer.C:
			return s.timeout()
		case <-ctx.Done():
			return ctx.Err()
		case <-s.asker.ctx.Done():
			return ErrAskerClosed
		}
	}
}

// validateNodes rejects malformed addresses up front, so that checks do not waste time on
// unreachable nodes.
func (c *AskerConfig) validateNodes() error {
	for _, address := range c.Nodes {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return problem.Errorf("asker: nodes: %q is not host:port", address)
		}
	}
	return nil
}

// keyringRequest is a request for a new keyring. The done channel is closed when the request finishes.
type keyringRequest struct {
	old  *Keyring
	done chan struct{}
}

// minRenewInterval is the minimum time between two keyring requests. Without it, a node that is ahead of the
// client's own node would trigger useless requests until the client's node caught up.
const minRenewInterval = 50 * time.Millisecond

// renewKeys fetches a new keyring in the background, unless old has already been replaced or a fetch is in
// progress. It is safe for concurrent use.
func (a *Asker) renewKeys(old *Keyring) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed || a.keyringFetch.Load() != nil || a.keys.Load() != old || time.Since(a.keysFetchedAt) < minRenewInterval {
		return
	}
	f := &keyringRequest{old: old, done: make(chan struct{})}
	a.keyringFetch.Store(f)
	a.group.Go(func() {
		ctx, cancel := context.WithTimeout(a.ctx, askTimeout)
		defer cancel()
		var keys *Keyring
		err := a.callOwnNodes(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			keys, err = fetchKeyring(ctx, conn)
			return err
		})
		if err == nil {
			a.keys.Store(keys)
		}
		a.mu.Lock()
		a.keysFetchedAt = time.Now()
		a.mu.Unlock()
		a.keyringFetch.Store(nil)
		close(f.done)
	})
}

// notifyChange wakes the checks that are waiting for a node.
func (a *Asker) notifyChange() {
	next := make(chan struct{})
	close(*a.changed.Swap(&next))
}

func (a *Asker) timeSinceStart() time.Duration { return time.Since(a.createdAt) }

// hedgeAfter returns how long a check waits for its first node before it asks a second one. Zero means that no second
// node is asked.
func (a *Asker) hedgeAfter() time.Duration {
	switch {
	case !a.cfg.Hedge.On || len(a.nodes) < 2:
		return 0
	case a.cfg.Hedge.After > 0:
		return a.cfg.Hedge.After
	default:
		return a.recentLatencies.p95()
	}
}

// timeUntilLaneReady returns how long it will be until any lane (a stream to a node) is usable again.
func (a *Asker) timeUntilLaneReady() time.Duration {
	now := a.timeSinceStart()
	shortest := maxOverloadPause
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			shortest = min(shortest, max(0, time.Duration(max(l.pausedUntil.Load(), l.shedUntil.Load()))-now))
		}
	}
	return shortest
}

// isShedding reports whether an overloaded node has requested a pause.
func (a *Asker) isShedding() bool {
	now := a.timeSinceStart()
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if time.Duration(l.shedUntil.Load()) > now {
				return true
			}
		}
	}
	return false
}

var errShedding = status.Error(codes.ResourceExhausted, "asker: the nodes are overloaded and will not accept this check before its deadline; try again later, or use more nodes")

func (a *Asker) queueFullError() error {
	return status.Errorf(codes.ResourceExhausted, "asker: queue: all queues are full, with %d checks waiting for each stream; send fewer checks at a time, or use more nodes or a longer queue", a.cfg.Queue)
}

// An exception is an institution's private override of the advice for one identifier. Only the
// institution's own nodes know its exceptions. When the client fails over to another institution's
// node, the client itself applies the exceptions to the answer, following the same rules as package
// check.

// reasonUnknownExceptions marks an answer to which the exceptions could not be applied.
const reasonUnknownExceptions = "exceptions_unknown"

// maxClockSkewMillis is the clock skew that [ownException.mayBelongToListing] allows when it has to compare
// timestamps. It must match package check.
const maxClockSkewMillis = int64(time.Hour / time.Millisecond)

// applyOwnExceptions applies our exceptions if the answer came from another institution, as shown
// by the node's certificate or by answer.OtherInstitution. connection is the stream that delivered
// the answer.
func (s *pendingCheck) applyOwnExceptions(answer *apiv1.CheckResponse, connection *lane) error {
	institution := connection.otherInstitution.Load()
	name := ""
	switch {
	case institution != nil:
		name = *institution
	case answer.OtherInstitution == nil:
		return nil
	}
	applier := exceptionApplier{
		exceptions:  s.asker.exceptions.Load(),
		errorAdvice: s.asker.cfg.NoAnswer,
		question:    s.question,
		keys:        s.keys,
		buffer:      s.call.buffer,
	}
	err := applier.apply(answer, name)
	s.call.buffer = applier.buffer
	return err
}

// exceptionApplier applies our institution's exceptions to one answer.
type exceptionApplier struct {
	exceptions  *ownExceptions // nil until the first download
	errorAdvice risk.Advice    // AskerConfig.NoAnswer; zero if not set
	question    *Question
	keys        *Keyring // the keys that the question was hashed with
	buffer      []risk.TokenLookup
}

// apply adjusts another institution's answer to match what our own node would have returned.
func (a *exceptionApplier) apply(answer *apiv1.CheckResponse, institution string) error {
	defer mergeReasonsByCase(answer)
	if answer.OtherInstitution == nil {
		answer.OtherInstitution = &apiv1.OtherInstitution{Name: institution} // a node leaves it unset for its guests
	}
	exceptions := a.exceptions
	if exceptions == nil {
		return a.raiseToErrorAdvice(answer, reasonUnknownExceptions, i18n.Textf("your institution's exceptions have not been loaded yet"))
	}
	if answer.OtherInstitution.OnError == "" && answer.Listed && slices.ContainsFunc(answer.Reasons, isExceptionReason) {
		// The other institution applied one of its own exceptions. That may have removed listings
		// from the answer, and we cannot restore them.
		return a.raiseToErrorAdvice(answer, reasonUnknownExceptions,
			i18n.Textf("one of that institution's exceptions may have hidden some listings"))
	}
	if _, err := risk.ParseAdvice(answer.Advice); err != nil {
		return err
	}
	now := wallclock.Now().UnixMilli()
	var newReasons []*apiv1.Reason
	var replacedSubjects []int32 // subjects whose listings are overridden
	for i := range a.question.subjects {
		subject := &a.question.subjects[i]
		if !a.keys.sendsTokens(subject) {
			continue
		}
		a.buffer = a.keys.tokensForCheck(subject.subject, a.buffer)
		for j := range a.buffer {
			lookup := &a.buffer[j]
			exception := exceptions.find(lookup, now)
			second := exceptions.findSecond(lookup, exception, now)
			hasSecond := second != nil && second.hasCurrentListing(answer, lookup, int32(i))
			if hasSecond {
				newReasons = append(newReasons, second.reason(int32(i)))
			}
			switch {
			case exception == nil, exception.reporter != "" && !exception.hasCurrentListing(answer, lookup, int32(i)),
				exception.reporter != "" && a.isAllowedUnderOlderKey(j, now):
				continue
			case exception.reporter == "" && !hasSecond &&
				!hasAuthorityListing(answer, int32(i)) &&
				!a.hasNewListing(answer, int32(i), exception) &&
				!slices.Contains(replacedSubjects, int32(i)):
				replacedSubjects = append(replacedSubjects, int32(i))
			}
			newReasons = append(newReasons, exception.reason(int32(i)))
		}
	}
	if len(replacedSubjects) == 0 || !answer.Listed {
		return addReasons(answer, newReasons...)
	}
	answer.Reasons = append(answer.Reasons, newReasons...)
	cancelListingsOfSubjects(answer, replacedSubjects)
	return recomputeAdvice(answer, risk.Allow)
}

// raiseToErrorAdvice is the fallback when exceptions cannot be applied. It makes the advice at
// least as strict as the advice configured for errors, and appends a reason.
func (a *exceptionApplier) raiseToErrorAdvice(answer *apiv1.CheckResponse, rule string, cause i18n.Text) error {
	errorAdvice := max(a.errorAdvice, risk.StepUp)
	if name := answer.OtherInstitution.OnError; name != "" {
		var err error
		if errorAdvice, err = risk.ParseAdvice(name); err != nil {
			return err
		}
	}
	return addReasons(answer, &apiv1.Reason{
		Rule:    rule,
		Advice:  errorAdvice.String(),
		Subject: -1,
		OfPayer: errorAdvice.StopsPayer(),
		Text:    fmt.Sprintf("the response came from a node of %s, but %s", answer.OtherInstitution.Name, cause),
		TextZh:  i18n.Fill("the response came from another institution's node, but %s", cause.Chinese()),
	})
}

func isExceptionReason(r *apiv1.Reason) bool { return r.Rule == risk.ReasonOverride }

func (e *ownException) reason(subject int32) *apiv1.Reason {
	text := e.comment
	if text == "" {
		text = "this institution's own exception"
	}
	return &apiv1.Reason{
		Rule:        risk.ReasonOverride,
		Advice:      e.advice.String(),
		Text:        text,
		TextZh:      i18n.Chinese("this institution's own exception"),
		Subject:     subject,
		ExpiresAtMs: e.expiresMs,
		OfPayer:     e.advice.StopsPayer(),
	}
}

// hasCurrentListing reports whether the exception's listing appears in OtherInstitution.Standing,
// which holds the current listings. A node sends its guests neither Standing nor
// OnError, so in that case it searches the answer's reasons instead.
func (e *ownException) hasCurrentListing(answer *apiv1.CheckResponse, lookup *risk.TokenLookup, subject int32) bool {
	if answer.OtherInstitution.OnError == "" {
		return slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool {
			id, err := risk.ParseItemID(r.Listing)
			return err == nil &&
				r.Subject == subject &&
				r.Reporter == e.reporter &&
				e.mayBelongToListing(id.Leaf, r.ReportedAtMs)
		})
	}
	return slices.ContainsFunc(answer.OtherInstitution.Standing, func(l *apiv1.StandingListing) bool {
		return string(l.Token) == string(lookup.Token[:]) &&
			l.Reporter == e.reporter &&
			e.mayBelongToListing(l.ReportedAtLeaf, l.ReportedAtMs)
	})
}

// mayBelongToListing reports whether a listing already existed when the exception was last changed. It compares
// ledger positions if the exception has one, and timestamps otherwise. Package check uses the same
// rule.
func (e *ownException) mayBelongToListing(leaf uint64, reportedAt int64) bool {
	if e.leaf == 0 {
		return reportedAt <= e.changedMs+maxClockSkewMillis
	}
	return leaf <= e.leaf
}

// hasAuthorityListing reports whether the subject has an authority's listing that permits the deny
// advice. Exceptions never override such a listing.
func hasAuthorityListing(answer *apiv1.CheckResponse, subject int32) bool {
	return slices.ContainsFunc(answer.Weights, func(w *apiv1.Weight) bool {
		return w.Subject == subject && w.Authority && w.AtMost == risk.Deny.String()
	})
}

// cancelListingsOfSubjects removes the effect of the given subjects' listings from an answer's reasons and weights.
//
// Listings also affect the results of rules. OtherInstitution.Unlisted holds the results that the
// rules would return if nothing were listed, so it can be used only if no other subject is listed.
// Otherwise the results are kept, and the advice may be stricter than our own node's.
func cancelListingsOfSubjects(answer *apiv1.CheckResponse, subjects []int32) {
	hasReplaced, hasOther := false, false
	for _, r := range answer.Reasons {
		if r.Listing == "" {
			continue
		}
		if slices.Contains(subjects, r.Subject) {
			hasReplaced = true
			r.Advice = risk.Allow.String()
		} else {
			hasOther = true
		}
	}
	if hasReplaced && !hasOther && answer.OtherInstitution.OnError != "" {
		answer.Reasons = append(slices.DeleteFunc(answer.Reasons, isRuleReason), answer.OtherInstitution.Unlisted...)
	}
	for _, w := range answer.Weights {
		if slices.Contains(subjects, w.Subject) {
			w.WarnsPayer = false
			w.DelaysSettlement = false
			w.SettlementUntilMs = 0
		}
	}
}

// isRuleReason reports whether a reason comes from a rule rather than from a listing, the input or
// the node's state.
func isRuleReason(r *apiv1.Reason) bool {
	switch r.Rule {
	case "", risk.ReasonStale, risk.ReasonDamage, risk.ReasonProtected, risk.ReasonOverride, risk.ReasonInput:
		return false
	default:
		return true
	}
}
