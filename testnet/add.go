package testnet

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Added describes a node that was added to a running network.
type Added struct {
	Node    PlannedNode
	Profile string // path of its institution's client profile
	Token   string // invitation token; already used by the new node
}

// inviteTTL is how long an invitation is valid. If the caller's context has a deadline, inviteTTL
// counts from that deadline, so that the invitation does not expire first.
const inviteTTL = time.Minute

// Add adds a node without data to the network, and returns when the node is ready. It performs the
// steps of both operators: the hub (the institution that operates the network) creates an
// invitation, and the new node joins with the invitation's token and starts. After an error,
// calling Add again resumes the work.
func (p *Processes) Add(ctx context.Context, voter bool) (*Added, error) {
	var added *Added
	// Concurrent calls would choose the same name. They take turns under a lock of their own, because
	// a join waits for a quorum, which may need the restart of a node.
	err := withLock(p.ProfileDir(), func() (err error) {
		added, err = p.joinAndStart(ctx, voter)
		return err
	})
	if err != nil {
		return nil, err
	}
	n := &p.Nodes[len(p.Nodes)-1]
	if err := p.awaitReady(ctx, n); err != nil {
		return nil, problem.Errorf("%s has joined the network, but its startup did not complete: %w", n.Name, err)
	}
	return added, nil
}

// joinAndStart appends a node to p.Nodes, and starts it.
func (p *Processes) joinAndStart(ctx context.Context, voter bool) (*Added, error) {
	if err := p.reload(); err != nil {
		return nil, err
	}
	plan := p.plan()
	adder := &nodeAdder{plan: plan, voter: voter, baseConfig: p.Nodes[0].Config}
	added, err := adder.prepare(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, problem.Errorf("%s is not running yet: timed out while %s; run `risknet testnet add --dir %s` to resume, or see %s for the log of %s",
			adder.name, adder.currentStep, p.Dir, p.Nodes[0].logFile(), p.Nodes[0].Name)
	}
	if err != nil {
		return nil, err
	}
	return added, p.update(func() error {
		p.Profiles = plan.Profiles
		p.Nodes = append(p.Nodes, newProcessNode(added.Node))
		n := &p.Nodes[len(p.Nodes)-1]
		if err := p.setClockOfNewNode(n); err != nil {
			return err
		}
		return p.start(n)
	})
}

// plan returns a Plan with only the fields that a nodeAdder needs.
func (p *Processes) plan() *Plan {
	plan := &Plan{Dir: p.Dir, Network: p.Network, Profiles: p.Profiles}
	for _, n := range p.Nodes {
		plan.Nodes = append(plan.Nodes, PlannedNode{Name: n.Name, Institution: n.Institution, API: n.API,
			HTTP: n.HTTP, Dir: filepath.Dir(n.Config), Config: n.Config})
	}
	return plan
}

// Add adds a node to the network, as [Processes.Add] does.
func (l *Local) Add(ctx context.Context, voter bool) (*Added, error) {
	adder := &nodeAdder{plan: l.Plan, voter: voter, baseConfig: l.Plan.Nodes[0].Config}
	added, err := adder.prepare(ctx)
	if err != nil {
		return nil, err
	}
	l.Plan.Nodes = append(l.Plan.Nodes, added.Node)
	if err := l.Start(added.Node.Name); err != nil {
		return nil, err
	}
	return added, l.AwaitReady(ctx, added.Node.Name)
}

// nodeAdder prepares one new node for a running network.
type nodeAdder struct {
	plan       *Plan
	voter      bool
	baseConfig string // file from which timeouts and limits are copied

	client      *client.Client
	author      *client.Author
	name        string // of the new node
	currentStep string // named in the error after a timeout
}

// prepare performs all steps of the hub and of the new node, up to the node's first start. If an
// earlier attempt has left the node's directory or its institution's profile, prepare reuses them.
func (a *nodeAdder) prepare(ctx context.Context) (_ *Added, err error) {
	if nodeCount := len(a.plan.Nodes); nodeCount >= MaxNodes {
		return nil, problem.Errorf("--dir: the network has %d nodes, and the limit for one machine is %d", nodeCount, MaxNodes)
	}
	a.name, a.currentStep = "the new node", "querying the network's members"
	hub, err := client.LoadProfile(a.plan.Profiles[hubName])
	if err != nil {
		return nil, err
	}
	if a.client, err = client.Dial(hub, ""); err != nil {
		return nil, err
	}
	defer a.client.Close()
	if a.author, err = client.NewAuthor(ctx, a.client); err != nil {
		return nil, err
	}
	a.author.AllowsOldProtocol = true // a rehearsal of an upgrade may need another institution
	index, err := a.findFreeIndex(ctx)
	if err != nil {
		return nil, err
	}
	name := nodeName(index)
	a.name, a.currentStep = name, "joining the network"
	dir := filepath.Join(a.plan.Dir, "nodes", name)
	added := &Added{Node: PlannedNode{Name: name, Institution: institutionOf(index), Voter: a.voter,
		Dir: dir, Config: filepath.Join(dir, "node.yaml")}}
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		if err := a.join(ctx, added); err != nil {
			return nil, err
		}
	}
	a.currentStep = "admitting " + institutionOf(index)
	// If we crash here, the next Add finds the node's directory and skips the join.
	return added, a.finishSetup(ctx, added)
}

func nodeName(i int) string { return fmt.Sprintf("n%d", i+1) }

// findFreeIndex returns the index of the first node name that is free. A name is taken if its node
// is in the plan, is running, or is registered for an unexpected institution. In the last two cases
// somebody has added the node by hand. Any other registered node is left over from a failed
// attempt, so its name counts as free.
func (a *nodeAdder) findFreeIndex(ctx context.Context) (int, error) {
	network, err := a.client.Network(ctx)
	if err != nil {
		return 0, err
	}
	rows, err := a.client.Status(ctx)
	if err != nil {
		return 0, err
	}
	taken := map[string]bool{}
	for _, n := range a.plan.Nodes {
		taken[n.Name] = true
	}
	for _, row := range rows {
		taken[row.Name] = taken[row.Name] || row.Role != "down"
	}
	index := len(a.plan.Nodes)
	for ; ; index++ {
		addedByHand := slices.ContainsFunc(network.Nodes, func(n *apiv1.Node) bool {
			return n.Name == nodeName(index) && n.Institution != institutionOf(index)
		})
		if !addedByHand && !taken[nodeName(index)] {
			return index, nil
		}
	}
}

// join opens an invitation on a loopback port, and joins the new node with it.
func (a *nodeAdder) join(ctx context.Context, added *Added) error {
	addresses, err := freeAddresses(a.plan.Dir, 4) // Raft, API, HTTP and Redis
	if err != nil {
		return err
	}
	ttl := inviteTTL
	if deadline, ok := ctx.Deadline(); ok {
		ttl = min(max(time.Until(deadline), 0)+inviteTTL, enrol.MaxTTL)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	invitation, err := a.invite(added.Node, ttl)
	if err != nil {
		return err
	}
	added.Token = invitation.Token().String()
	waitResult := make(chan error, 1)
	go func() {
		joined, err := invitation.Wait(ctx)
		if err == nil && !joined.Confirmed {
			err = errors.New("the new node did not confirm that it had joined")
		}
		waitResult <- err
	}()
	token, err := enrol.ParseToken(added.Token)
	if err == nil {
		_, err = enrol.Join(ctx, enrol.JoinOptions{Token: token, Dir: added.Node.Dir,
			Raft: addresses[0], API: addresses[1], HTTP: addresses[2], Tune: func(cfg *config.Config) {
				a.tune(cfg)
				cfg.Listen.Redis, cfg.Redis.Plain = addresses[3], true
			}})
	}
	if err != nil {
		cancel() // stop the invitation's wait for a join
	}
	return errors.Join(err, <-waitResult)
}

// invite opens an invitation, using the CA key in the network's directory. If an earlier attempt
// has registered a node of this name, the new node replaces it.
func (a *nodeAdder) invite(n PlannedNode, ttl time.Duration) (*enrol.Invitation, error) {
	ca, err := a.loadAuthority()
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	terms := enrol.Terms{Name: n.Name, Institution: n.Institution, Suffrage: risk.NonVoter}
	if n.Voter {
		terms.Suffrage = risk.Voter
	}
	invitation, err := enrol.Open(enrol.Offer{Terms: terms, Network: a.plan.Network, Inviter: hubName, Authority: ca,
		Registrar: &enrol.Hub{Client: a.client, Author: a.author, Replace: true},
		Listener:  listener, Advertise: listener.Addr().String(), TTL: ttl})
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return invitation, nil
}

func (a *nodeAdder) loadAuthority() (*identity.Authority, error) {
	cert, err := os.ReadFile(filepath.Join(a.plan.Dir, "ca.pem"))
	if err != nil {
		return nil, fmt.Errorf("--dir: %w", err)
	}
	key, err := os.ReadFile(filepath.Join(a.plan.Dir, "ca.key"))
	if err != nil {
		return nil, fmt.Errorf("--dir: %w", err)
	}
	return identity.LoadAuthority(cert, key)
}

// tune copies the timeouts and limits of the other nodes to the new node's configuration. It also
// enables the socket through which tests inject faults.
func (a *nodeAdder) tune(cfg *config.Config) {
	if base, err := config.Load(a.baseConfig); err == nil {
		cfg.Raft, cfg.Stale, cfg.Disk, cfg.Limits = base.Raft, base.Stale, base.Disk, base.Limits
		cfg.Log, cfg.Development = base.Log, base.Development
	}
	cfg.FaultControl = "fault.sock"
}

// finishSetup reads the addresses of a node that has joined. It then points the client profile of
// the node's institution at that node. If the institution has no profile yet, it is admitted first.
func (a *nodeAdder) finishSetup(ctx context.Context, added *Added) error {
	n := &added.Node
	cfg, err := config.Load(n.Config)
	if err != nil {
		return err
	}
	n.Raft, n.API, n.HTTP, n.Redis = cfg.Listen.Raft, cfg.Listen.API, cfg.Listen.HTTP, cfg.Listen.Redis
	if n.ID, err = risk.ParseID(cfg.ID); err != nil {
		return err
	}
	logKey, err := identity.LoadSigningKey(cfg.LogKey)
	if err != nil {
		return err
	}
	file, hasProfile := a.plan.Profiles[n.Institution]
	if hasProfile {
		err = setProfileNode(file, *n, node.LogVerifier(a.plan.origin(), logKey))
	} else {
		file, err = a.admitInstitution(ctx, *n, logKey)
	}
	added.Profile = file
	if err != nil || cfg.Reporter != "" {
		return err
	}
	return addReporterToConfig(n.Config, file)
}

// addReporterToConfig copies the reporter id (the pseudonym under which an institution reports)
// from the institution's profile into the node's configuration file.
func addReporterToConfig(config, profile string) error {
	p, err := client.LoadProfile(profile)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(config)
	if err != nil {
		return err
	}
	return writePrivateFile(config, fmt.Appendf(text, "reporter: %s\n", p.Reporter))
}

// admitInstitution admits the node's institution to the network, writes its profile, and returns
// the profile's path. If we crash between the two steps, the institution stays in the network, but
// its keys are lost.
func (a *nodeAdder) admitInstitution(ctx context.Context, home PlannedNode, logKey ed25519.PrivateKey) (string, error) {
	ca, err := a.loadAuthority()
	if err != nil {
		return "", err
	}
	p := newInstitution(home.Institution, risk.RoleMember, 1) // with one signing key
	_, err = a.author.Do(ctx, &risk.Admit{Reporter: p.reporter, Role: p.role, Commitment: p.commitment(), Keys: p.publicKeys()}, nil, nil)
	if err != nil {
		return "", fmt.Errorf("admit %s: %w", p.name, err)
	}
	oneNodePlan := &Plan{Dir: a.plan.Dir, Network: a.plan.Network, ID: a.author.Network, Nodes: []PlannedNode{home}, Profiles: a.plan.Profiles}
	w := &planWriter{plan: oneNodePlan, ca: ca, now: time.Now(), logKeys: map[string]ed25519.PrivateKey{home.Name: logKey}}
	err = errors.Join(w.writeProfile(p.name, p), w.appendToOpeningsFile(p))
	return oneNodePlan.Profiles[p.name], err
}

// setProfileNode points a client profile at another node.
func setProfileNode(file string, to PlannedNode, verifier string) error {
	text, err := settings.ReadFile(file, settings.MaxBytes)
	if err != nil {
		return err
	}
	var profile client.Profile // decoded directly, so its paths stay relative
	if err := settings.Decode(text, &profile); err != nil {
		return fmt.Errorf("profile %s: %w", file, err)
	}
	profile.Endpoint, profile.HTTP, profile.LogKey = to.API, to.HTTP, verifier
	if text, err = settings.Encode(profile, client.Profile{}); err != nil {
		return err
	}
	return writePrivateFile(file, text)
}
