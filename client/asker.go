package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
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
// twice. Each node that answers it adds the payment to its payment counters.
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
	// stream is closed, and its checks are sent to other nodes. Zero means 500 ms.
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
	// if the node has just started and has not found its peers yet, another node of the institution
	// is asked first.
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
func (c *Client) nodesToAsk(network *apiv1.NetworkResponse, cfg AskerConfig) (addresses, allowedInstitutions []string, exceptionSources []*Client) {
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
	question := *q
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
		Subject: -1, Text: "no node has answered: " + err.Error(), TextZh: "没有节点作出应答"}}}
}

// isUnanswered reports whether err means that no node could answer. It returns false if the
// question is invalid or if the caller has cancelled the check.
func isUnanswered(err error) bool {
	return retryable(err) || errors.Is(err, ErrStale) || status.Code(err) == codes.FailedPrecondition
}
