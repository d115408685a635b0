package mistakes

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/sim"
)

const (
	walletName   = "member-1"
	acquirerName = "member-2"
)

// network is nodes in a synctest bubble, and the clients of their institutions. The last two nodes are siblings.
type network struct {
	plan    *testnet.Plan
	wires   *sim.Switch
	nodes   []*process
	running sync.WaitGroup
	clients []*client.Client

	hub       *party
	reporters [2]*party // the first is also the wallet, whose customers pay the orders
	acquirer  [2]*party // one client for each of its nodes
	isCut     bool
	// bodies has the bodies of all commands, by header. The ledger keeps only their hashes.
	bodies sync.Map
}

// party is an institution's client at one node.
type party struct {
	*client.Client
	name   string
	author *client.Author
}

// start starts four nodes, which run until ctx is canceled.
func (n *network) start(ctx context.Context, dir string) {
	n.wires = sim.NewSwitch(1)
	n.plan = must(testnet.NewPlan(testnet.Options{
		Dir: dir, Nodes: 4, Voters: 1, Now: time.Now(), Tune: tuneNode,
		Institutions: []string{"hub", walletName, acquirerName, acquirerName},
	}))
	for _, planned := range n.plan.Nodes {
		n.nodes = append(n.nodes, n.startNode(ctx, planned))
	}
	n.waitUntilReady()
	n.hub = n.dial(ctx, "hub", 0)
	n.reporters = [2]*party{n.dial(ctx, walletName, 1), n.dial(ctx, "member-3", 0)}
	n.acquirer = [2]*party{n.dial(ctx, acquirerName, 2), n.dial(ctx, acquirerName, 3)}
}

func tuneNode(c *config.Config) {
	sim.Unhurried(c)
	c.Stale.AskEvery = 500 * time.Millisecond
	c.FaultControl, c.Listen.Redis = "", "" // a real socket would block the fake clock
	c.Journal.Keep = 0                      // its search for earlier payments is slow, and no invariant reads it
	c.Dynamics.Subjects, c.Dynamics.Habits = 64, 1024
}

// process is one run of a node, from its start to its stop.
type process struct {
	opened atomic.Pointer[node.Node] // changes if the node opens itself again
	cancel context.CancelFunc
	ended  chan error
}

func (p *process) Ready() error    { return p.opened.Load().Ready() }
func (p *process) Head() risk.Head { return p.opened.Load().Head() }

func (p *process) stop() error {
	p.cancel()
	return <-p.ended
}

func (n *network) startNode(ctx context.Context, planned testnet.PlannedNode) *process {
	config := must(config.Load(planned.Config))
	environment := node.Environment{
		Now:    wallclock.Now,
		Listen: func(address string) (net.Listener, error) { return n.wires.Listen(planned.Name, address) },
		Dial:   n.dialerOf(planned.Name),
	}
	ctx, cancel := context.WithCancel(ctx)
	p := &process{cancel: cancel, ended: make(chan error, 1)}
	isOpen := make(chan struct{})
	n.running.Go(func() {
		p.ended <- node.Serve(ctx, config, environment, slog.New(slog.DiscardHandler), func(open *node.Node) {
			if p.opened.Swap(open) == nil {
				close(isOpen)
			}
		})
	})
	select {
	case <-isOpen:
		return p
	case err := <-p.ended:
		panic(failure{"start " + planned.Name, err})
	}
}

func (n *network) dialerOf(host string) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		return n.wires.Dial(ctx, host, address)
	}
}

func (n *network) dial(ctx context.Context, name string, nodeIndex int) *party {
	profile := must(client.LoadProfile(n.plan.Profiles[name]))
	c := must(client.DialVia(n.dialerOf("desk"), profile, n.plan.Nodes[nodeIndex].API))
	n.clients = append(n.clients, c)
	author := must(client.NewAuthor(ctx, c))
	author.To, author.Outbox = bodyRecorder{c, &n.bodies}, nil
	return &party{Client: c, name: name, author: author}
}

// bodyRecorder records the bodies of the commands that it submits.
type bodyRecorder struct {
	client.Submitter
	bodies *sync.Map
}

func (r bodyRecorder) Submit(ctx context.Context, request *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	signed, err := risk.DecodeSigned(request.Signed)
	if err != nil {
		return nil, err
	}
	r.bodies.Store(string(signed.Header), signed.Bodies)
	return r.Submitter.Submit(ctx, request)
}

// close waits for the nodes to stop, and resets the clock of the process.
func (n *network) close() {
	for _, c := range n.clients {
		c.Close()
	}
	n.running.Wait()
	if n.plan != nil {
		_ = wallclock.Follow(n.plan.Dir) // it has no offset
	}
}

func (n *network) ledgerSize() uint64 { return n.nodes[0].Head().Size }

// waitUntilReady waits until all nodes are ready and have the whole ledger.
func (n *network) waitUntilReady() {
	eventually("all nodes are ready", time.Minute, func() error {
		var errs []error
		for _, each := range n.nodes {
			errs = append(errs, each.Ready())
			if each.Head().Size != n.ledgerSize() {
				errs = append(errs, errors.New("a node lags behind"))
			}
		}
		return errors.Join(errs...)
	})
}

// advanceClocks moves the clocks of all nodes and clients. Living through days would be too slow.
func (n *network) advanceClocks(by time.Duration) {
	profiles := filepath.Dir(n.plan.Profiles["hub"])
	mustSucceed(wallclock.Advance(profiles, by))
	mustSucceed(wallclock.Follow(profiles))
	time.Sleep(2 * time.Second) // let the nodes confirm each other's clocks
}

func nowMillis() int64 { return wallclock.Now().UnixMilli() }

// setCut disconnects the siblings from each other, or connects them again.
func (n *network) setCut(isCut bool) {
	n.setSiblingLink(func(f *sim.Faults) { f.Cut = isCut })
	n.isCut = isCut
}

func (n *network) setSiblingLink(change func(*sim.Faults)) {
	siblings := n.plan.Nodes[len(n.plan.Nodes)-2:]
	n.wires.Set(siblings[0].Name, siblings[1].Name, change)
	n.wires.Set(siblings[1].Name, siblings[0].Name, change)
}

// openEntries returns the inbox entries of one type that are not done.
func (p *party) openEntries(ctx context.Context, what string) (entries []*apiv1.InboxEntry) {
	mustSucceed(p.Inbox(ctx, 0, []string{"new", "taken"}, func(e *apiv1.InboxEntry) error {
		if e.What == what {
			entries = append(entries, e)
		}
		return nil
	}))
	return entries
}
