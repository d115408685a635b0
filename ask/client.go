package ask

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/savednodes"
	"github.com/risknet/risknet/internal/problem"
)

// Config specifies the nodes to query and the client's credentials.
type Config struct {
	// Nodes are the host:port addresses (listen.http) of your institution's nodes. The client uses
	// the first, and fails over to the others if it is down, slow, not ready or stale, or if only
	// they have current data. Given only one address, the client discovers the others from that node.
	// Give two addresses if the program may start while the first node is down.
	Nodes []string
	// CA, Certificate and Key are paths of PEM files: the network's CA, and this program's
	// certificate and key. If the files change, new connections use the new contents.
	CA, Certificate, Key string
	// Institution is your institution's name. It is required if the certificate does not contain
	// the name, as with certificates issued by your own CA.
	Institution string
	// Host is for a guest: the institution whose nodes may read your identifiers. They get no facts.
	Host string

	// Mode is required for [Client.Decide]. In shadow, New also succeeds with unusable PEM files.
	Mode Mode
	// Deadline is how long a check of Decide may take, at most two seconds. Zero means 500 ms.
	Deadline time.Duration
	// OnNoAnswer is the action in Enforce if the status is NoAnswer: StepUp or OwnSystemDecides. Empty
	// means StepUp.
	OnNoAnswer Advice
	// OnResult, if set, gets each check that Decide has sent. In shadow, this is where the advice
	// arrives. Several goroutines call it.
	OnResult func(Payment, Result)

	// nodesFile caches discovered addresses across restarts. Empty disables the cache.
	nodesFile string
	// dial opens a connection. Nil means a net.Dialer.
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

const (
	// requestTimeout bounds a whole request, including retries.
	requestTimeout = 2 * time.Second
	// nodeTimeout is how long [Client.Call] waits for one node before trying the next.
	nodeTimeout = 500 * time.Millisecond
	// downTimeout replaces nodeTimeout while all nodes are known to be down, so that payments do
	// not queue up behind hung nodes. It is still long enough for a node that has recovered to
	// answer.
	downTimeout = 100 * time.Millisecond
	// minBackoff and maxBackoff bound the pause before retrying after all nodes have failed.
	minBackoff, maxBackoff = 5 * time.Millisecond, 250 * time.Millisecond
	// probeInterval is how often a healthy node is asked whether its data is current.
	probeInterval = 2 * time.Second
	// maxNodes limits the number of nodes in use after discovery.
	maxNodes = 3
)

var (
	// ErrNoAnswer is wrapped by the error returned when no node answers in time. Other errors, such
	// as an invalid or unauthorized request, are returned without retrying.
	ErrNoAnswer error = problem.Errorf("no node has answered")
	// ErrClosed is returned for requests made after [Client.Close].
	ErrClosed = errors.New("ask: the client was closed")
)

// Client queries the nodes of one institution. It is safe for concurrent use.
type Client struct {
	config Config
	loaded atomic.Pointer[credentials]
	hedges hedgeBudget
	shadow shadowQueue
	warned warnings
	nodes  atomic.Pointer[[]*node]

	ctx      context.Context
	cancel   context.CancelFunc
	mu       sync.Mutex // guards isClosed
	isClosed bool
	wg       sync.WaitGroup // goroutines that Close waits for
}

// New returns a client for the given nodes. [Open] reads them from a profile instead.
func New(config Config) (*Client, error) {
	if len(config.Nodes) == 0 {
		return nil, problem.Errorf("nodes: no address was specified; use your node's listen.http address (host:port)")
	}
	for _, address := range config.Nodes {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return nil, problem.Errorf("nodes: %q is not host:port", address)
		}
	}
	for _, file := range []struct{ key, path string }{{"ca", config.CA}, {"certificate", config.Certificate}, {"key", config.Key}} {
		if file.path == "" {
			return nil, problem.Errorf("%s: the path of a PEM file is required", file.key)
		}
	}
	if config.Mode != "" && config.Mode != Shadow && config.Mode != Enforce {
		return nil, errNoMode
	}
	if config.Deadline != 0 && (config.Deadline < 10*time.Millisecond || config.Deadline > requestTimeout) {
		return nil, problem.Errorf("deadline: must be from 10 ms to 2 s")
	}
	if config.OnNoAnswer != "" && config.OnNoAnswer != StepUp && config.OnNoAnswer != OwnSystemDecides {
		return nil, problem.Errorf("on_no_answer: choose ask.StepUp or ask.OwnSystemDecides in the Config")
	}
	if config.dial == nil {
		// Keep-alive probes detect a dead connection before a request uses it.
		config.dial = (&net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 2 * time.Second, Count: 3}}).DialContext
	}
	c := &Client{config: config}
	if _, err := c.credentials(); err != nil && config.Mode != Shadow {
		return nil, err
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.nodes.Store(&[]*node{})
	saved := savednodes.Read(config.nodesFile)
	c.setNodes(slices.Concat(config.Nodes, saved[:min(len(saved), maxNodes-1)]))
	if len(config.Nodes) == 1 {
		c.startGoroutine(c.discoverNodes)
	}
	c.startGoroutine(c.probeHealthyNodes)
	if config.Mode == Shadow {
		c.shadow.start(c)
	}
	return c, nil
}

// credentials are the client's files, and the institution whose nodes it trusts.
type credentials struct {
	files       *identity.ClientTLSFiles
	institution string
}

// credentials reads the files until that has succeeded once.
func (c *Client) credentials() (*credentials, error) {
	if loaded := c.loaded.Load(); loaded != nil {
		return loaded, nil
	}
	config := &c.config
	files, err := identity.OpenOwnFiles(identity.Files{CA: config.CA, Certificate: config.Certificate, Key: config.Key})
	if err != nil {
		return nil, err
	}
	institution, err := institutionName(files, config.Institution)
	if err != nil {
		return nil, err
	}
	c.loaded.CompareAndSwap(nil, &credentials{files, cmp.Or(config.Host, institution)})
	return c.loaded.Load(), nil
}

// institutionName returns the institution named in the certificate, or the configured name if the
// certificate has none. It is an error for the two to differ.
func institutionName(files *identity.ClientTLSFiles, configured string) (string, error) {
	id, _ := identity.FromCertificate(files.Current().Certificate.Leaf)
	switch {
	case id.Institution == "" && configured == "":
		return "", problem.Errorf("institution: a name is required, because the certificate %s does not contain one; specify your institution's name", files.Certificate)
	case id.Institution == "":
		return configured, nil
	case configured != "" && configured != id.Institution:
		return "", problem.Errorf("institution: the configured name is %q, but the certificate %s belongs to %q; correct the name or use another certificate", configured, files.Certificate, id.Institution)
	}
	return id.Institution, nil
}

// Close closes all connections. Pending requests fail. It first waits up to five seconds for the queue of shadow.
func (c *Client) Close() {
	c.shadow.drain()
	c.mu.Lock()
	c.isClosed = true
	c.mu.Unlock()
	c.cancel()
	c.wg.Wait()
	for _, n := range *c.nodes.Load() {
		n.transport.CloseIdleConnections()
	}
}

// Nodes returns the addresses of the nodes in use.
func (c *Client) Nodes() (addresses []string) {
	for _, n := range *c.nodes.Load() {
		addresses = append(addresses, n.address)
	}
	return addresses
}

// startGoroutine starts a goroutine that Close waits for.
func (c *Client) startGoroutine(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isClosed {
		c.wg.Go(fn)
	}
}

// setNodes replaces the list of nodes and starts connecting to them in the background.
func (c *Client) setNodes(addresses []string) {
	oldNodes, nodes := *c.nodes.Load(), []*node{}
	for _, address := range addresses {
		hasAddress := func(n *node) bool { return n.address == address }
		if slices.ContainsFunc(nodes, hasAddress) {
			continue
		}
		if index := slices.IndexFunc(oldNodes, hasAddress); index >= 0 {
			nodes = append(nodes, oldNodes[index])
		} else {
			nodes = append(nodes, c.newNode(address))
		}
	}
	c.nodes.Store(&nodes)
	for _, n := range oldNodes {
		if !slices.Contains(nodes, n) {
			n.transport.CloseIdleConnections()
		}
	}
	for _, n := range nodes {
		c.watchNode(n)
	}
}

// discoverNodes fetches the addresses of the institution's other nodes for failover. It retries
// until a node responds.
func (c *Client) discoverNodes() {
	for wait := minBackoff; ; wait = min(2*wait, requestTimeout) {
		canRetry := false
		for _, n := range c.nodesInOrder() {
			addresses, err := n.fetchNodeAddresses(c.ctx)
			if err == nil {
				first := c.config.Nodes[0]
				addresses = slices.DeleteFunc(addresses, func(address string) bool { return address == first })
				addresses = addresses[:min(len(addresses), maxNodes-1)]
				c.setNodes(append([]string{first}, addresses...))
				savednodes.Save(c.config.nodesFile, addresses)
				return
			}
			_, isNodeErr := errors.AsType[*nodeError](err)
			canRetry = canRetry || isNodeErr
		}
		if !canRetry || !sleepWithJitter(c.ctx, wait) {
			return
		}
	}
}

// Check asks whether a payment may proceed. It returns when ctx is done, or after two seconds at
// the latest. If a node has not answered after a quarter of that time, the next is asked as well.
// While all nodes are known to be down, Check allows only a tenth of a second per node and does not retry.
//
// If Check returns an error, do not authorize. Verify the payer as for [StepUp]. [Client.Decide] does
// that for you, and is safe in shadow.
func (c *Client) Check(ctx context.Context, p Payment) (Answer, error) {
	if c.config.Host != "" {
		p.Facts = nil
	}
	p.ensureID()
	request, err := p.encode()
	if err != nil {
		return Answer{}, err
	}
	r := &race{client: c, request: request, header: p.header()}
	if err := c.send(ctx, r.round); err != nil {
		return Answer{}, err
	}
	c.warned.log(&r.best.Answer)
	return r.best.Answer, nil
}

// Call invokes any other API method, such as Decisions/ReportOutcomes. The request and response use
// the JSON schema that the node serves at /openapi.json. Because of retries, a request may be
// delivered more than once.
func (c *Client) Call(ctx context.Context, method string, request, response any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	var answer json.RawMessage
	handle := func(body []byte) error { return json.Unmarshal(body, &answer) }
	err = c.send(ctx, func(ctx context.Context) error { return c.tryEachNode(ctx, method, body, handle) })
	if err != nil {
		return err
	}
	return json.Unmarshal(answer, response)
}

// responseHandler processes a response body.
type responseHandler func(body []byte) error

// send repeats a round of the nodes, with backoff, until it succeeds or time runs out.
func (c *Client) send(ctx context.Context, round func(context.Context) error) error {
	if c.ctx.Err() != nil {
		return ErrClosed
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	deadline, _ := ctx.Deadline()
	nodes := *c.nodes.Load()
	allDown := !slices.ContainsFunc(nodes, func(n *node) bool { return n.state.Load() != unreachable })
	if allDown {
		var cancelEarly context.CancelFunc
		ctx, cancelEarly = context.WithTimeout(ctx, time.Duration(len(nodes))*downTimeout)
		defer cancelEarly()
	}
	for wait := minBackoff; ; wait = min(2*wait, maxBackoff) {
		err := round(ctx)
		if err == nil {
			return nil
		}
		noAnswer, canRetry := errors.AsType[*noAnswerError](err)
		canRetry = canRetry && !allDown && noAnswer.retryAfter() != noRetry && noAnswer.retryAfter() < time.Until(deadline) && sleepWithJitter(ctx, max(wait, noAnswer.retryAfter()))
		switch {
		case c.ctx.Err() != nil:
			return ErrClosed
		case errors.Is(ctx.Err(), context.Canceled):
			return ctx.Err()
		case !canRetry:
			return err
		}
	}
}

// tryEachNode sends the request to one node after the other, until one answers.
func (c *Client) tryEachNode(ctx context.Context, method string, request []byte, handle responseHandler) error {
	noAnswer := &noAnswerError{}
	nodes := c.nodesInOrder()
	for i, n := range nodes {
		err := n.send(ctx, len(nodes)-i-1, method, request, handle)
		nodeErr, ok := errors.AsType[*nodeError](err)
		if !ok {
			return err // nil, or the other nodes would refuse it too
		}
		noAnswer.nodeErrors = append(noAnswer.nodeErrors, nodeErr)
		if errors.Is(ctx.Err(), context.Canceled) {
			break // cancellation is not the node's fault
		}
		c.recordFailure(n, nodeErr.state)
		if ctx.Err() != nil {
			break
		}
	}
	return noAnswer
}

// timeoutPerNode divides the remaining time among the given number of nodes, up to nodeTimeout
// each.
func timeoutPerNode(ctx context.Context, nodeCount int) time.Duration {
	deadline, _ := ctx.Deadline()
	return min(nodeTimeout, time.Until(deadline)/time.Duration(nodeCount))
}

// nodesInOrder returns the nodes sorted by rank, with ready and current nodes first.
func (c *Client) nodesInOrder() []*node {
	nodes := *c.nodes.Load()
	if !slices.ContainsFunc(nodes, func(n *node) bool { return n.rank() > 0 }) {
		return nodes
	}
	nodes = slices.Clone(nodes)
	slices.SortStableFunc(nodes, func(a, b *node) int { return cmp.Compare(a.rank(), b.rank()) })
	return nodes
}

// recordFailure sets the state of a failed node, so that it is tried after the healthy nodes until
// it is ready again.
func (c *Client) recordFailure(n *node, state int32) {
	if state != ready {
		n.setState(state)
		c.watchNode(n)
	}
}

// probeHealthyNodes runs until the client is closed. A check does not show that its node is cut off.
func (c *Client) probeHealthyNodes() {
	for sleepWithJitter(c.ctx, probeInterval) {
		if nodes := *c.nodes.Load(); len(nodes) > 1 {
			for _, n := range nodes {
				c.watchNode(n)
			}
		}
	}
}

// watchNode polls a node in the background until it is ready or no longer in use.
func (c *Client) watchNode(n *node) {
	if n.isWatched.Swap(true) {
		return
	}
	c.startGoroutine(func() {
		for wait := minBackoff; ; wait = min(2*wait, time.Second) {
			if n.state.Load() == slow && !sleepWithJitter(c.ctx, maxBackoff) { // or the waiting checks would not notice
				return
			}
			state := n.probeState(c.ctx)
			if state == ready {
				n.isWatched.Store(false) // before setState, so a new failure can start a watch
			}
			n.setState(state)
			if state == ready || !slices.Contains(*c.nodes.Load(), n) || !sleepWithJitter(c.ctx, wait) {
				return
			}
		}
	})
}

// sleepWithJitter sleeps for wait plus up to 50%. It returns false if ctx is done first.
func sleepWithJitter(ctx context.Context, wait time.Duration) bool {
	timer := time.NewTimer(wait + rand.N(wait/2))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
