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
	"github.com/risknet/risknet/risk"
)

// Asker sends the checks of many goroutines to nodes, as a payment system needs it. The calling goroutine makes the
// tokens. Checks travel in batches, over a few streams that stay open to each of a few nodes. A batch has the checks
// that came while earlier ones were on their way, so no check waits for a batch to fill, and a single one is sent at
// once.
//
// The client's own node is asked first. If it is silent, refuses or ends its stream, another node is asked, within the
// time of the check. If no node answers, the check fails, or returns the advice in AskerConfig.NoAnswer. The nodes of
// other institutions do not know the exceptions of the asking institution (risknet override). So the Asker keeps a copy
// of these exceptions, and applies them to the answers of such nodes.
//
// A check may reach two nodes, or one node twice, if a stream breaks or if the check is hedged. Each node that answers
// it counts the payment in its velocity counters.
type Asker struct {
	client *Client
	cfg    AskerConfig

	// The next three fields are set before keys is stored for the first time.
	nodes                []*askedNode
	hasOtherInstitutions bool     // nodes of other institutions may answer
	ownAddresses         []string // further nodes of the own institution

	keys       atomic.Pointer[Keyring] // nil until the first contact
	startError atomic.Pointer[error]   // why there was no first contact yet
	starting   sync.WaitGroup          // for the goroutine that makes the first contact

	exceptions atomic.Pointer[ownExceptions] // nil until they are known
	changed    atomic.Pointer[chan struct{}] // closed when a lane comes up
	recent     latencies
	hedges     hedgeBudget
	calls      sync.Pool // of *call
	began      time.Time
	ctx        context.Context
	cancel     context.CancelCauseFunc
	fetching   atomic.Pointer[fetch] // nil when no keyring is being fetched
	mu         sync.Mutex            // guards the fields below; not held while sending
	fetched    time.Time
	closed     bool
	group      sync.WaitGroup
}

// askedNode is a node and the streams to it.
type askedNode struct {
	address string
	index   int
	lanes   []*lane
}

// AskerConfig configures an Asker. The zero value suits a payment system that has its own node beside it.
type AskerConfig struct {
	// Nodes are the gRPC addresses of further nodes, in the order in which they are asked after the client's own. If
	// Nodes is empty, the nodes of the same institution are used, from the network's records. A client that was given
	// an endpoint asks only that node.
	Nodes []string
	// OtherInstitutions also allows nodes of other institutions, after the ones of the own institution. Such a node
	// gets tokens and no identifiers. But it learns of the payment, it sees that this institution asks about tokens
	// that are listed, and it sees the lengths of the prefixes and domains in the institution's exceptions. The
	// exceptions themselves are not sent. CheckResponse.OtherInstitution names the institution whose node has answered.
	// If OtherInstitutions is false, each node must have a certificate of the own institution.
	OtherInstitutions bool
	// MostNodes is the largest number of nodes to which streams are kept. Zero means 3.
	MostNodes int
	// Streams is the number of streams to each node. Zero means 2.
	Streams int
	// Batch is how many checks one message carries at most; zero means 128.
	Batch int
	// Window is how many messages may be on their way on a stream; zero means 2.
	Window int
	// Queue is how many checks may wait for a stream. When the queues of all nodes are
	// full, a check is refused at once with RESOURCE_EXHAUSTED; zero means 4,096.
	Queue int
	// Timeout is how long a check goes on at most, if its context does not end before;
	// zero means 2 seconds.
	Timeout time.Duration
	// AnswerWithin is how long a stream may be silent while answers are due. After that, the stream is given up, and
	// its checks are sent to other nodes. Zero means 500 ms.
	AnswerWithin time.Duration
	// MaxAge is the greatest age of a node's data, for questions that do not set their own; see [Question].
	MaxAge time.Duration
	// Stale says what to do with an answer that is made from older data than MaxAge allows.
	Stale StalePolicy
	// NoAnswer is the advice that a check returns if no node has answered in time, with the reason "no_answer". It
	// cannot be allow. If it is zero, the check returns an error instead.
	NoAnswer risk.Advice
	// Hedge says whether a second node is asked before the first one has failed.
	Hedge Hedge
}

// StalePolicy says what to do with a stale answer. No policy turns such an answer into an allow, because the node has
// already applied its own policy for stale data.
type StalePolicy uint8

const (
	// StaleTake returns the answer unchanged, with the reason "stale" and with Stale set. If the node has just started
	// and has not found the others yet, another node of the institution is asked first.
	StaleTake StalePolicy = iota
	// StaleAskAnother asks the other nodes first. If none of them has a fresh answer, it returns the one from the
	// newest data.
	StaleAskAnother
	// StaleRefuse asks the other nodes first. If none of them has a fresh answer, it returns an error.
	StaleRefuse
)

// Hedge says when a second node is asked before the first one has failed. The first
// answer counts.
type Hedge struct {
	On bool
	// After is how long to wait for the first node. Zero means the 95th percentile of recent checks.
	After time.Duration
	// Share is the largest share of all checks that a second node is asked about. Zero means 0.05.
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
	maxMessageChecks    = 1024 // a node accepts no more; see check.proto
)

// ErrAskerClosed is the error of checks that wait during Close or begin after it.
var ErrAskerClosed = errors.New("asker: it was closed")

func (c AskerConfig) withDefaults() (AskerConfig, error) {
	c.MostNodes, c.Streams = cmp.Or(c.MostNodes, defaultMostNodes), cmp.Or(c.Streams, defaultStreams)
	c.Batch, c.Window, c.Queue = cmp.Or(c.Batch, defaultBatch), cmp.Or(c.Window, defaultWindow), cmp.Or(c.Queue, defaultQueue)
	c.Timeout, c.AnswerWithin = cmp.Or(c.Timeout, defaultTimeout), cmp.Or(c.AnswerWithin, defaultAnswerWithin)
	c.Hedge.Share = cmp.Or(c.Hedge.Share, defaultHedgeShare)
	switch {
	case c.MostNodes < 1 || c.MostNodes > maxTried || c.Streams < 1 || c.Window < 1 || c.Queue < 1 || c.Timeout < 0 || c.AnswerWithin < 0 || c.MaxAge < 0 || c.Hedge.After < 0:
		return c, fmt.Errorf("asker: a limit or duration is negative, or MostNodes is more than %d; correct it, or leave it at zero for the default", maxTried)
	case c.Batch < 1 || c.Batch > maxMessageChecks:
		return c, fmt.Errorf("asker: batch: %d; a message carries 1 to %d checks", c.Batch, maxMessageChecks)
	case c.NoAnswer == risk.Allow || c.NoAnswer != 0 && !c.NoAnswer.Valid():
		return c, fmt.Errorf("asker: no_answer: %v; an unanswered check must not be allowed, so use observe or a stricter advice", c.NoAnswer)
	case c.Stale > StaleRefuse:
		return c, fmt.Errorf("asker: stale: %d is not a known policy", c.Stale)
	case c.Hedge.Share < 0 || c.Hedge.Share > 1:
		return c, fmt.Errorf("asker: hedge share: %g; give a share from 0 to 1", c.Hedge.Share)
	}
	return c, c.validateNodes()
}

// NewAsker fetches the token keys and the records of the nodes from the client's own node, and opens the streams. The
// caller ends it with Close, and closes c after it.
//
// If the client's own node is down or refuses the certificate, NewAsker still returns an Asker, which keeps trying to
// reach a node. Without the token keys it cannot make a request. It gets them only from nodes of the own institution:
// the client's own node, and the ones in AskerConfig.Nodes. Until it has the keys, a check waits as long as it would
// wait for an answer, and then returns AskerConfig.NoAnswer or an error, with the cause. Await returns as soon as a
// node can be asked.
func NewAsker(ctx context.Context, c *Client, cfg AskerConfig) (*Asker, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	a := &Asker{client: c, cfg: cfg, began: time.Now(), ownAddresses: cfg.Nodes}
	a.ctx, a.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	a.hedges.share = int64(cfg.Hedge.Share * hedgeUnit)
	a.calls.New = func() any { return newCall() }
	never := make(chan struct{})
	a.changed.Store(&never)
	if err := a.start(ctx); err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

// nodesToAsk returns the addresses of the nodes to ask, with the client's own node first. Allowed are the institutions to
// which these nodes may belong, and exceptions are the nodes from which the own exceptions can be copied. If network is
// nil, only the client's own node is asked.
func (c *Client) nodesToAsk(network *apiv1.NetworkResponse, cfg AskerConfig) (addresses, allowed []string, exceptions []*Client) {
	addresses = []string{c.Endpoint()}
	if network == nil {
		return addresses, nil, nil
	}
	c.addNodes(network)
	allowed = c.ownInstitutions(network)
	further := cfg.Nodes
	if len(further) == 0 {
		further = recordedAddresses(network, allowed, cfg.OtherInstitutions)
	}
	for _, address := range further {
		if !slices.Contains(addresses, address) && len(addresses) < cfg.MostNodes {
			addresses = append(addresses, address)
		}
	}
	return addresses, allowed, c.ownNodes(network)
}

// ownInstitutions returns the names under which the network's records may have the own institution, and all
// institutions that the client's own node serves.
func (c *Client) ownInstitutions(network *apiv1.NetworkResponse) []string {
	names := []string{c.profile.Institution, c.institution()}
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() { // it may serve several institutions
			names = append(names, n.Institution)
		}
	}
	return names
}

// recordedAddresses returns the addresses of the nodes of some institutions. If others is set, the addresses of all other nodes
// follow.
func recordedAddresses(network *apiv1.NetworkResponse, institutions []string, others bool) (list []string) {
	for _, same := range []bool{true, false} {
		for _, n := range network.Nodes {
			ours := n.Institution != "" && slices.Contains(institutions, n.Institution)
			if n.Api != "" && ours == same && (same || others) {
				list = append(list, n.Api)
			}
		}
	}
	return list
}

// Close ends all streams. Checks that wait are answered with [ErrAskerClosed].
func (a *Asker) Close() {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	a.cancel(ErrAskerClosed)
	a.starting.Wait()
	closeLanes(a.nodes)
	a.group.Wait()
}

// spawn starts a goroutine that Close waits for.
func (a *Asker) spawn(work func()) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return false
	}
	a.group.Go(work)
	return true
}

// Check asks one question. It may be called by many goroutines at a time, and does not change the question. An error
// has the gRPC code of its cause, such as RESOURCE_EXHAUSTED if too many checks wait or a node sheds load.
func (a *Asker) Check(ctx context.Context, q *Question) (*apiv1.CheckResponse, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	question := *q
	question.MaxAge = cmp.Or(question.MaxAge, a.cfg.MaxAge)
	asking := pendingCheck{asker: a, question: &question, began: a.sinceBegun()}
	answer, err := asking.run(ctx)
	if err == nil {
		q.addReasonsForDummyValues(answer)
		q.reportUnknownCodes(a.keys.Load(), answer)
	}
	if err == nil || a.cfg.NoAnswer == 0 || !unanswered(err) {
		return answer, err
	}
	return a.noAnswer(err), nil
}

// reasonNoAnswer is the reason in a response that no node has given.
const reasonNoAnswer = "no_answer"

// noAnswer returns a response with the advice that the caller has configured for this case.
func (a *Asker) noAnswer(err error) *apiv1.CheckResponse {
	advice := a.cfg.NoAnswer.String()
	return &apiv1.CheckResponse{Advice: advice, Stale: true, Reasons: []*apiv1.Reason{{Rule: reasonNoAnswer, Advice: advice,
		Subject: -1, Text: "no node has answered: " + err.Error(), TextZh: "没有节点作出应答"}}}
}

// unanswered reports whether an error means that no node could answer. It is false if the question is invalid or if the
// caller has cancelled the check.
func unanswered(err error) bool {
	return retryable(err) || errors.Is(err, ErrStale) || status.Code(err) == codes.FailedPrecondition
}
