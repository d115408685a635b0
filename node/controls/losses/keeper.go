package losses

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// Inbox holds the entries that the institution's staff read.
type Inbox interface {
	Get(id string) *apiv1.InboxEntry
	Put(id string, change func(*apiv1.InboxEntry) (mustAct bool)) error
	Changed() <-chan struct{}
}

// Dependencies holds the other parts of the node that a [Keeper] uses.
type Dependencies struct {
	Inbox Inbox
	// Ready returns an error until the node has caught up with the network.
	Ready func() error
	// Servers returns the Raft server of each node in the network's configuration.
	Servers func() map[risk.ID]string
	// OwnServer is the Raft server of this node.
	OwnServer string
	// HasControls reports whether any own rule, list or exception is in force.
	HasControls func() bool
	// OnControls is called with the state of the own controls, at the start and after each round.
	OnControls func(Controls)
}

// Keeper watches over a node's own data, and serves the API OwnDataNodes.
type Keeper struct {
	apiv1.UnimplementedOwnDataNodesServer
	*env.Env
	deps Dependencies

	wasSeenBefore atomic.Bool // see RecordEarlierServer

	// Only Open, Start and Run use the following fields.
	staged       []*staged
	openedAt     time.Time
	lastMeet     time.Time
	lastAsk      time.Time
	awaitedSince time.Time // when a new node first got no copy of the controls
	lastAnchored time.Time

	anchorLock sync.Mutex // held while the anchor is written; taken before mu
	anchored   []byte

	writeLock sync.Mutex // held while the state is written
	written   []byte

	mu       sync.Mutex // never held during I/O
	state    *state
	siblings map[risk.ID]*sibling
	// isAssessed is true once the node has caught up, and has tried to reach its siblings.
	isAssessed bool
	loss       *apiv1.DataLoss // of the incident, as last computed
	waiting    []string        // kinds of a backup that wait for a sibling
	failures   map[string]error
	// unreachable lists the siblings that did not answer while the node lacked its controls.
	unreachable string
}

// Open reads the state that [Prepare] has written. Call it before any kind registers.
func Open(e *env.Env) (*Keeper, error) {
	k := &Keeper{Env: e, openedAt: time.Now(), siblings: map[risk.ID]*sibling{}, failures: map[string]error{}}
	var err error
	if k.state, err = readState(e.Config.Data); err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	k.written = k.state.encode()
	k.findMissingFiles()
	if err := k.openStaged(); err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	if err := k.save(); err != nil {
		return nil, err
	}
	e.OwnData.Generation = k.state.Generation
	e.OwnData.OnRegister = k.restoreAtRegistration
	k.registerContacts()
	return k, nil
}

// findMissingFiles begins an incident if the files of some kinds have disappeared.
func (k *Keeper) findMissingFiles() {
	s := k.state
	var missing []string
	for _, kind := range slices.Sorted(maps.Keys(s.Files)) {
		if !exists(filepath.Join(k.Config.Data, s.Files[kind])) {
			missing = append(missing, kind)
			delete(s.Files, kind)
		}
	}
	if len(missing) > 0 {
		k.beginLoss(missing)
	}
}

// beginLoss begins an incident about some kinds, and those of the open incident.
func (k *Keeper) beginLoss(missing []string) {
	s := k.state
	if old := s.Incident; old != nil && len(old.Kinds) == 0 {
		missing = nil
	} else if old != nil {
		missing = slices.Concat(old.Kinds, missing)
	}
	// The node no longer has all that it has received, so its contacts prove nothing.
	s.Generation, s.Contacts, s.LostAtMs = rand.Text(), nil, k.Now().UnixMilli()
	s.beginIncident(&incident{AtMs: s.LostAtMs, Kinds: missing}, k.Config.Name)
}

// Start merges what it can of a restored backup. Call it when all kinds have registered, before the
// node answers checks.
func (k *Keeper) Start(deps Dependencies) error {
	k.deps = deps
	nodes, err := k.Nodes()
	if err != nil {
		return err
	}
	anchored, err := readAnchor(k.Config.Anchor)
	if err != nil {
		return err
	}
	k.findLostControls(anchored)
	k.update(func(s *state) {
		if s.IsUndecided && !slices.Contains(s.OwnServers, deps.OwnServer) {
			s.OwnServers = append(s.OwnServers, deps.OwnServer)
		}
		if s.WasRecovered {
			k.recordRecovery(s, nodes)
		}
	})
	siblings, err := k.Siblings()
	if err != nil {
		return err
	}
	if err := k.save(); err != nil { // a merge raises the versions, and would hide the loss from the next start
		return err
	}
	k.restoreCopiedKinds(knowledge{isAnnounced: len(nodes) > 0 && len(siblings) == 0})
	k.OwnData.OnControlSaved = k.updateAnchor
	k.updateAnchor()
	k.describeLoss()
	k.reportControls()
	return k.save()
}

// serverBeforeRecovery stands for the unknown first server of a node.
const serverBeforeRecovery = "before the recovery"

func (k *Keeper) recordRecovery(s *state, nodes []*risk.NodeRecord) {
	for _, node := range nodes {
		s.recordServer(node, serverBeforeRecovery)
	}
	if s.IsUndecided {
		s.beginIncident(&incident{AtMs: s.LostAtMs}, k.Config.Name)
	}
	s.WasRecovered = false
}

func nodeKey(institution, name string) string { return institution + "/" + name }

func (s *state) recordServer(node *risk.NodeRecord, server string) {
	if s.FirstServers == nil {
		s.FirstServers = map[string]string{}
	}
	if key := nodeKey(node.Institution, node.Name); s.FirstServers[key] == "" && server != "" {
		s.FirstServers[key] = server
	}
}

func (k *Keeper) update(change func(*state)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change(k.state)
}

// save writes the state if it has changed.
func (k *Keeper) save() error {
	k.writeLock.Lock()
	defer k.writeLock.Unlock()
	k.mu.Lock()
	data := k.state.encode()
	k.mu.Unlock()
	if bytes.Equal(data, k.written) {
		return nil
	}
	if err := env.WriteFile(filepath.Join(k.Config.Data, StateFile), data); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	k.written = data
	return nil
}

const (
	roundInterval = time.Second
	// startInterval applies until the node has caught up, so that a restore is complete soon after.
	startInterval = 50 * time.Millisecond
	// lackInterval applies while the node lacks its controls, until it has told a person.
	lackInterval = 200 * time.Millisecond
	callTimeout  = 2 * time.Second
)

// Run keeps the state, the incident and a restore up to date until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	lastError := ""
	schedule := loop.Schedule{WaitFirst: true}
	round := func() {
		err := k.round(ctx)
		if err != nil && ctx.Err() == nil && err.Error() != lastError {
			lastError = err.Error()
			k.Log.Warn("cannot record the state of the own data; retrying every second", "error", err)
		}
		k.mu.Lock()
		isAssessed, hasIncident := k.isAssessed, k.state.Incident != nil
		isLacking := k.state.Controls.areLacking()
		k.mu.Unlock()
		switch {
		case !isAssessed:
			schedule.Pause = startInterval
		case isLacking && !hasIncident:
			schedule.Pause = lackInterval
		default:
			schedule.Pause = roundInterval
		}
		schedule.Changed = nil
		if hasIncident && err == nil {
			schedule.Changed = k.deps.Inbox.Changed()
		}
	}
	round() // even if ctx is done, so that a round always precedes the record of the files below
	for cause := range schedule.Rounds(ctx) {
		if cause == loop.Woken {
			loop.Pause(ctx, startInterval) // a busy inbox must not make this loop spin
		}
		round()
	}
	k.recordFiles()
	_ = k.save() // the data directory may be gone, and the node reports that
	return nil
}

func (k *Keeper) round(ctx context.Context) error {
	defer k.reportControls()
	k.recordFiles()
	if time.Since(k.lastAnchored) >= meetInterval { // controls also end by time
		k.updateAnchor()
		k.lastAnchored = time.Now()
	}
	nodes, err := k.OtherNodes()
	if err != nil {
		return err
	}
	servers := k.deps.Servers()
	k.update(func(s *state) {
		for _, node := range nodes {
			s.recordServer(node, servers[node.Node])
		}
	})
	k.acceptAcknowledgement()
	if k.deps.Ready() == nil {
		k.decide(ctx, nodes)
		if err := k.assess(ctx); err != nil {
			return err
		}
	} else if k.wasSeenBefore.Load() {
		k.decide(ctx, nil)
	}
	err = k.endFirstStart()
	k.describeLoss()
	return errors.Join(err, k.save(), k.updateEntry())
}

// recordFiles notes the kinds that have written their first file.
func (k *Keeper) recordFiles() {
	for _, kind := range k.OwnData.Kinds() {
		if _, err := os.Stat(filepath.Join(k.Config.Data, kind.Files[0])); err != nil || kind.IsAuxiliary {
			continue
		}
		k.update(func(s *state) {
			if s.Files == nil {
				s.Files = map[string]string{}
			}
			s.Files[kind.Name] = kind.Files[0]
		})
	}
}

// RecordEarlierServer records that another node has called this one by an earlier Raft server. This reveals
// a loss even before the node is ready to ask the others.
func (k *Keeper) RecordEarlierServer(server string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.state.IsUndecided && !slices.Contains(k.state.OwnServers, server) {
		k.wasSeenBefore.Store(true)
	}
}

// decide asks the other nodes whether they have seen this node before its data directory was made.
func (k *Keeper) decide(ctx context.Context, nodes []*risk.NodeRecord) {
	k.mu.Lock()
	isUndecided, ownServers := k.state.IsUndecided, k.state.OwnServers
	k.mu.Unlock()
	if !isUndecided || time.Since(k.lastAsk) < roundInterval {
		return
	}
	k.lastAsk = time.Now()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answers, errs := env.CallEach(k.Env, nodes, func(conn grpc.ClientConnInterface) (string, error) {
		answer, err := apiv1.NewOwnDataNodesClient(conn).GetFirstServer(ctx, &apiv1.GetFirstServerRequest{})
		return answer.GetServer(), err
	})
	isEarlier := func(server string) bool { return server != "" && !slices.Contains(ownServers, server) }
	k.update(func(s *state) {
		switch {
		case k.wasSeenBefore.Load() || slices.ContainsFunc(answers, isEarlier):
			s.beginIncident(&incident{AtMs: s.LostAtMs}, k.Config.Name)
		case len(nodes) == 0 || slices.Contains(errs, nil):
			s.IsUndecided, s.OwnServers, s.LostAtMs = false, nil, 0
		}
	})
}

// GetFirstServer implements the RPC.
func (k *Keeper) GetFirstServer(
	ctx context.Context, _ *apiv1.GetFirstServerRequest,
) (*apiv1.GetFirstServerResponse, error) {
	caller := k.Caller(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	return &apiv1.GetFirstServerResponse{Server: k.state.FirstServers[nodeKey(caller.Institution, caller.Name)]}, nil
}

// Origin describes the own data for a backup that begins now.
func (k *Keeper) Origin() *apiv1.OwnDataOrigin {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.state
	return &apiv1.OwnDataOrigin{
		Network: k.Config.Network, Institution: k.Institution(), Node: k.Config.Name,
		Generation: s.Generation, MadeAtMs: k.Now().UnixMilli(),
		LostAtMs: s.LostAtMs, IsLossOpen: s.LostAtMs != 0 && (s.IsUndecided || s.Incident != nil),
	}
}

// LostAt returns when the node has started without its own data, unless a backup has replaced them. Otherwise it is zero.
func (k *Keeper) LostAt() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	if i := k.state.Incident; k.state.IsUndecided || i != nil && (i.IsFirstStart || !i.names("answers")) {
		return 0
	}
	return k.state.LostAtMs
}

// IsUndecided reports whether the node does not know yet if it is new or has lost its data.
func (k *Keeper) IsUndecided() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.state.IsUndecided
}

// concerns reports whether a person is told about a kind in this incident.
func (i *incident) concerns(kind *owndata.Kind) bool {
	return !kind.IsAuxiliary && i.names(kind.Name)
}

func (i *incident) names(kind string) bool {
	return len(i.Kinds) == 0 || slices.Contains(i.Kinds, kind)
}
