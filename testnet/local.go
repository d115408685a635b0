package testnet

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Local is a network whose nodes run inside this process, each with its own directory, ports and
// certificates. It is not safe for concurrent use.
type Local struct {
	Plan *Plan
	Log  *slog.Logger

	environment func(node string) node.Environment
	running     map[string]*runningNode
}

// runningNode is a node that has been started. node.Serve reopens the node after a recoverable
// failure, and current then points to the new instance.
type runningNode struct {
	current atomic.Pointer[node.Node]
	stop    context.CancelFunc
	done    chan error
}

// localSubjects is the number of subjects (such as cards or merchants) for which a node counts
// payments. It is small because several nodes share one process, and each allocates all of its
// counters at startup.
const localSubjects = 2048

// NewLocal writes the files of a network, starts its nodes, and returns when all are ready. If the
// result is not nil, the caller must call Stop, even after an error.
//
// The timeouts are long, so that a busy machine causes no elections and no failed calls. A test
// that waits for an election or a timeout can set shorter ones with Options.Tune.
func NewLocal(ctx context.Context, o Options, log *slog.Logger) (*Local, error) {
	tune, setupTimer := o.Tune, &Demo{begin: time.Now()} // only for setTimeouts, which adapts to a slow machine
	o.Tune = func(cfg *config.Config) {
		setElectionTimeout(cfg, maxElectionTimeout)
		cfg.Limits.SubmitWait, cfg.Limits.SizeWait, cfg.Limits.CheckWait = time.Minute, time.Minute, time.Minute
		cfg.Dynamics.Subjects, cfg.Dynamics.Habits = localSubjects, 16*localSubjects
		if tune != nil {
			tune(cfg)
			setupTimer.setTimeouts(cfg)
		}
	}
	l, err := planLocal(o, log)
	if err != nil {
		return nil, err
	}
	for _, n := range l.Plan.Nodes {
		if err := l.start(ctx, n.Name); err != nil {
			return l, err
		}
	}
	for _, n := range l.Plan.Nodes {
		if err := l.AwaitReady(ctx, n.Name); err != nil {
			return l, err
		}
	}
	return l, l.awaitPlannedVoters(ctx)
}

// planLocal writes the files of a network, but starts no node.
func planLocal(o Options, log *slog.Logger) (*Local, error) {
	plan, err := NewPlan(o)
	if err != nil {
		return nil, err
	}
	return &Local{Plan: plan, Log: log, environment: o.Environment, running: map[string]*runningNode{}}, nil
}

// awaitPlannedVoters waits until all voters of the plan have become Raft voters.
func (l *Local) awaitPlannedVoters(ctx context.Context) error {
	voters := 0
	for _, n := range l.Plan.Nodes {
		if n.Voter {
			voters++
		}
	}
	c, err := l.Client(hubName, "")
	if err != nil {
		return err
	}
	defer c.Close()
	return awaitVoters(ctx, c, voters)
}

// awaitVoters waits until the network has at least want voters. With fewer voters, the network may
// not survive the loss of its leader.
func awaitVoters(ctx context.Context, c *client.Client, want int) error {
	lastErr := &fewVotersError{want: want, statusErr: errors.New("no node has answered yet")}
	for {
		rows, err := c.Status(ctx)
		current := &fewVotersError{want: want, statusErr: err}
		for _, row := range rows {
			if row.Role == "leader" || row.Role == "voter" {
				current.have = append(current.have, row.Name)
			}
		}
		if err == nil && len(current.have) >= want {
			return nil
		}
		if ctx.Err() == nil { // otherwise err may only be the context's error
			lastErr = current
		}
		select {
		case <-ctx.Done():
			return lastErr
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// fewVotersError means that the wait ended before the network had enough voters.
type fewVotersError struct {
	have      []string // names of the voters
	want      int
	statusErr error // error from the status request, if any
}

func (e *fewVotersError) Error() string {
	if e.statusErr != nil {
		return fmt.Sprintf("failed to get the list of voters: %v", e.statusErr)
	}
	return fmt.Sprintf("%d of %d voters have joined", len(e.have), e.want)
}

// Start starts a node of the plan.
func (l *Local) Start(name string) error { return l.start(context.Background(), name) }

// start starts a node, and waits until it has opened its data. The context applies only to startup.
// Startup can be slow, because damaged or outdated data must first be rebuilt from other nodes.
func (l *Local) start(ctx context.Context, name string) error {
	planned, err := l.planned(name)
	if err != nil {
		return err
	}
	cfg, err := config.Load(planned.Config)
	if err != nil {
		return err
	}
	serveCtx, stop := context.WithCancel(context.Background())
	r := &runningNode{stop: stop, done: make(chan error, 1)}
	opened := make(chan struct{}, 1)
	env := node.Environment{}
	if l.environment != nil {
		env = l.environment(name)
	}
	go func() {
		r.done <- node.Serve(serveCtx, cfg, env, l.Log.With("node", name), func(n *node.Node) {
			r.current.Store(n)
			select {
			case opened <- struct{}{}:
			default: // the node was reopened, and nobody is waiting
			}
		})
	}()
	select {
	case <-opened:
		l.running[name] = r
		return nil
	case err := <-r.done:
		stop()
		return fmt.Errorf("start %s: %w", name, err)
	case <-ctx.Done():
		stop()
		return errors.Join(fmt.Errorf("start %s: %w", name, context.Cause(ctx)), <-r.done)
	}
}

func (l *Local) planned(name string) (*PlannedNode, error) {
	for i := range l.Plan.Nodes {
		if l.Plan.Nodes[i].Name == name {
			return &l.Plan.Nodes[i], nil
		}
	}
	return nil, fmt.Errorf("node %q not found", name)
}

// AwaitReady waits until a node has caught up and can answer checks. If only a person can give it its own
// rules, lists and exceptions back, its answers are still stale.
func (l *Local) AwaitReady(ctx context.Context, name string) error {
	r, ok := l.running[name]
	if !ok {
		return fmt.Errorf("%s is not running", name)
	}
	for {
		err := r.current.Load().Ready()
		if err == nil || errors.Is(err, readiness.ErrNeedsOperator) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w", name, err)
		case serveErr := <-r.done:
			r.done <- serveErr
			return fmt.Errorf("%s stopped: %w", name, serveErr)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// pollUntil polls a condition until it is true or ctx is done.
func (l *Local) pollUntil(ctx context.Context, condition func() bool) error {
	for !condition() {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return nil
}

// awaitSize waits until the ledger of every running node has at least size entries.
func (l *Local) awaitSize(ctx context.Context, size uint64) error {
	return l.pollUntil(ctx, func() bool {
		return !slices.ContainsFunc(l.heads(), func(h risk.Head) bool { return h.Size < size })
	})
}

// progress returns a function that reports the state of the nodes that are running now. That
// function may be called concurrently with the methods of l.
func (l *Local) progress() progressCheck {
	nodes := maps.Clone(l.running)
	names := slices.Sorted(maps.Keys(nodes))
	return func() (state string, statusText explain.Text, err error) {
		leaderText, notReadyText := i18n.Textf("no leader yet"), explain.Text{}
		for _, name := range names {
			select {
			case serveErr := <-nodes[name].done:
				nodes[name].done <- serveErr // Stop needs the error too
				return "", statusText, problem.Errorf("%s has stopped: %w", name, serveErr)
			default:
			}
			n := nodes[name].current.Load()
			size, readyErr := n.Head().Size, n.Ready()
			state += fmt.Sprintf("%s %p %d %t\n", name, n, size, readyErr == nil)
			if readyErr != nil && notReadyText.String() == "" {
				notReadyText = i18n.Textf("%s is %v, ", name, readyErr)
			}
			if readyErr != nil && size == 0 {
				state += readyErr.Error() // the error lists the nodes that a new network is still waiting for
			}
			if n.Leads() {
				leaderText = i18n.Textf("%s is the leader", name)
			}
		}
		return state, i18n.Textf("%s%s", notReadyText, leaderText), nil
	}
}

// Node returns the named node, or nil if it is not running.
func (l *Local) Node(name string) *node.Node {
	if r, ok := l.running[name]; ok {
		return r.current.Load()
	}
	return nil
}

// heads returns the size and root hash of each running node's ledger, in the order of the plan.
func (l *Local) heads() []risk.Head {
	var heads []risk.Head
	for _, n := range l.Plan.Nodes {
		if r, ok := l.running[n.Name]; ok {
			heads = append(heads, r.current.Load().Head())
		}
	}
	return heads
}

// Leader returns the name of the leader, or "" if there is none.
func (l *Local) Leader() string {
	for _, n := range l.Plan.Nodes {
		if r, ok := l.running[n.Name]; ok && r.current.Load().Leads() {
			return n.Name
		}
	}
	return ""
}

// Kill stops a node as a crash would, without notifying the other nodes.
func (l *Local) Kill(name string) error {
	r, ok := l.running[name]
	if !ok {
		return fmt.Errorf("%s is not running", name)
	}
	delete(l.running, name)
	r.current.Load().Abandon()
	r.stop()
	<-r.done
	return nil
}

// Stop shuts all nodes down cleanly.
func (l *Local) Stop() error {
	var errs []error
	for _, r := range l.running {
		r.stop()
	}
	for name, r := range l.running {
		errs = append(errs, <-r.done)
		delete(l.running, name)
	}
	return errors.Join(errs...)
}

// Client returns a client that uses the named profile of the plan. It connects to the node
// nodeName, or to the profile's own node if nodeName is empty.
func (l *Local) Client(profile, nodeName string) (*client.Client, error) {
	p, err := client.LoadProfile(l.Plan.Profiles[profile])
	if err != nil {
		return nil, err
	}
	endpoint := ""
	if nodeName != "" {
		planned, err := l.planned(nodeName)
		if err != nil {
			return nil, err
		}
		endpoint = planned.API
	}
	return client.Dial(p, endpoint)
}
