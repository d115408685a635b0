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
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// Local is a network whose nodes run inside this process, each with its own
// directory, ports and certificates. One goroutine uses it.
type Local struct {
	Plan *Plan
	Log  *slog.Logger

	environment func(node string) node.Environment
	running     map[string]*running
}

// running is one node that runs. It may live several lives; see node.Serve.
type running struct {
	life atomic.Pointer[node.Node]
	stop context.CancelFunc
	done chan error
}

// localSubjects is the number of subjects for which a node counts payments. It is small, because several nodes share
// one process, and each one allocates the memory for all of its subjects when it starts.
const localSubjects = 2048

// NewLocal writes a plan and starts its nodes; it returns when all are ready.
// The caller ends it with Stop, also after an error.
//
// On a busy machine the nodes are slow, but no leader steps down and no call is given up for
// that. Options.Tune may set shorter times, for a test that waits for an election or a refusal.
func NewLocal(ctx context.Context, o Options, log *slog.Logger) (*Local, error) {
	tune, machine := o.Tune, &Demo{begin: time.Now()}
	o.Tune = func(cfg *node.Config) {
		setElectionTimeout(cfg, maxElectionTimeout)
		cfg.Limits.SubmitWait, cfg.Limits.SizeWait, cfg.Limits.CheckWait = time.Minute, time.Minute, time.Minute
		cfg.Dynamics.Subjects, cfg.Dynamics.Habits = localSubjects, 16*localSubjects
		if tune != nil {
			tune(cfg)
			machine.setTimeouts(cfg)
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
	return l, l.awaitVotes(ctx)
}

// planLocal writes a plan and starts nothing yet.
func planLocal(o Options, log *slog.Logger) (*Local, error) {
	plan, err := NewPlan(o)
	if err != nil {
		return nil, err
	}
	return &Local{Plan: plan, Log: log, environment: o.Environment, running: map[string]*running{}}, nil
}

// awaitVotes waits until every voter of the plan has its vote.
func (l *Local) awaitVotes(ctx context.Context) error {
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

// awaitVoters waits until the network has as many voters as were planned: until
// then it does not survive its leader.
func awaitVoters(ctx context.Context, c *client.Client, want int) error {
	last := &fewVotersError{want: want, unasked: errors.New("no node has answered yet")}
	for {
		rows, err := c.Status(ctx)
		now := &fewVotersError{want: want, unasked: err}
		for _, row := range rows {
			if row.Role == "leader" || row.Role == "voter" {
				now.have = append(now.have, row.Name)
			}
		}
		if err == nil && len(now.have) >= want {
			return nil
		}
		if ctx.Err() == nil { // otherwise the error may only say that the time is over
			last = now
		}
		select {
		case <-ctx.Done():
			return last
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// fewVotersError is of a network that was not waited for any longer.
type fewVotersError struct {
	have    []string // names of nodes
	want    int
	unasked error // why no node could report the voters
}

func (e *fewVotersError) Error() string {
	if e.unasked != nil {
		return fmt.Sprintf("nobody says which nodes have a vote: %v", e.unasked)
	}
	return fmt.Sprintf("%d of %d voters are in the network", len(e.have), e.want)
}

// Start runs a node of the plan.
func (l *Local) Start(name string) error { return l.start(context.Background(), name) }

// start runs a node, and waits until it is open. The context limits only the wait. It may be long,
// because other nodes first have to rebuild a node whose data is untrusted.
func (l *Local) start(ctx context.Context, name string) error {
	planned, err := l.planned(name)
	if err != nil {
		return err
	}
	cfg, err := node.LoadConfig(planned.Config)
	if err != nil {
		return err
	}
	living, stop := context.WithCancel(context.Background())
	r := &running{stop: stop, done: make(chan error, 1)}
	opened := make(chan struct{}, 1)
	env := node.Environment{}
	if l.environment != nil {
		env = l.environment(name)
	}
	go func() {
		r.done <- node.Serve(living, cfg, env, l.Log.With("node", name), func(n *node.Node) {
			r.life.Store(n)
			select {
			case opened <- struct{}{}:
			default: // it was another life before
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
	return nil, fmt.Errorf("no node %q", name)
}

// AwaitReady waits until a node's view has caught up.
func (l *Local) AwaitReady(ctx context.Context, name string) error {
	r, ok := l.running[name]
	if !ok {
		return fmt.Errorf("%s is not running", name)
	}
	for {
		err := r.life.Load().Ready()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w", name, err)
		case ended := <-r.done:
			r.done <- ended
			return fmt.Errorf("%s ended: %w", name, ended)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// until waits until something holds of the nodes that run.
func (l *Local) until(ctx context.Context, holds func() bool) error {
	for !holds() {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return nil
}

// awaitSize waits until every running node shows a size.
func (l *Local) awaitSize(ctx context.Context, size uint64) error {
	return l.until(ctx, func() bool {
		return !slices.ContainsFunc(l.heads(), func(h risk.Head) bool { return h.Size < size })
	})
}

// progress returns a look at the nodes that run now. It may be called in another goroutine than the
// methods of l.
func (l *Local) progress() progressCheck {
	nodes := maps.Clone(l.running)
	names := slices.Sorted(maps.Keys(nodes))
	return func() (state string, sentence explain.Text, err error) {
		leads, first := explain.Textf("no node leads", "尚无主节点"), explain.Text{}
		for _, name := range names {
			select {
			case ended := <-nodes[name].done:
				nodes[name].done <- ended // Stop needs the error too
				return "", sentence, bilingual.Errorf("%s 已停止：%v", "%s has ended: %w", name, ended)
			default:
			}
			n := nodes[name].life.Load()
			size, why := n.Head().Size, n.Ready()
			state += fmt.Sprintf("%s %p %d %t\n", name, n, size, why == nil)
			if why != nil && first.String() == "" {
				first = explain.Textf("%s is %v, ", "%s 尚未就绪（%v），", name, why)
			}
			if why != nil && size == 0 {
				state += why.Error() // it names the nodes that the founding still waits for
			}
			if n.Leads() {
				leads = explain.Textf("%s leads", "主节点是 %s", name)
			}
		}
		return state, explain.Textf("%s%s", "%s%s", first, leads), nil
	}
}

// Node gives a running node; nil if it does not run.
func (l *Local) Node(name string) *node.Node {
	if r, ok := l.running[name]; ok {
		return r.life.Load()
	}
	return nil
}

// heads returns the heads of the running nodes, in the order of the plan.
func (l *Local) heads() []risk.Head {
	var heads []risk.Head
	for _, n := range l.Plan.Nodes {
		if r, ok := l.running[n.Name]; ok {
			heads = append(heads, r.life.Load().Head())
		}
	}
	return heads
}

// Leader names the node that leads; empty if none does.
func (l *Local) Leader() string {
	for _, n := range l.Plan.Nodes {
		if r, ok := l.running[n.Name]; ok && r.life.Load().Leads() {
			return n.Name
		}
	}
	return ""
}

// Kill drops a node as a crash would: it says goodbye to nobody.
func (l *Local) Kill(name string) error {
	r, ok := l.running[name]
	if !ok {
		return fmt.Errorf("%s is not running", name)
	}
	delete(l.running, name)
	r.life.Load().Abandon()
	r.stop()
	<-r.done
	return nil
}

// Stop ends all nodes cleanly.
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

// Client speaks under one of the plan's profiles; endpoint may name a node to
// ask instead of the profile's own.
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
