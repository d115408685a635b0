package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Config has the settings of a replica. Zero durations and counts mean the defaults that the
// comments name.
type Config struct {
	ID        string // id of this server; it never changes, and is never used again after the server was removed
	Advertise string // host:port at which other servers reach Listener
	Dir       string // directory of the log; only this replica may write there

	Listener net.Listener // must authenticate callers; Stop closes it
	Dial     Dialer       // must authenticate the other server
	Gate     *Gate        // optional; can disconnect this server

	// Peer, if set, identifies the other end of each connection. If it returns an error,
	// the connection is closed. A peer can only act as one of its own
	// servers.
	Peer func(ctx context.Context, conn net.Conn) (Peer, error)

	// Vouch, if set, asks the other servers whether a server leads in a term. It is called
	// for a leader for which this server has not voted. Until Vouch returns true, the
	// entries and images of this leader are refused. Each term has only one leader.
	// Vouch may take some time, and must return when its context ends.
	Vouch func(ctx context.Context, server string, term uint64) bool

	Now    func() time.Time // clock for the stamps; default time.Now
	Logger *slog.Logger     // default slog.Default

	// Admit, if set, checks a payload from another server before it is written to
	// the log. If a voter refuses an entry, it does not count for the leader's
	// majority, and gets the entry again and again. So Admit may only refuse something
	// that becomes valid with time, such as a stamp in the future, or that needs an alarm.
	//
	// The proposer is the server that leads in the term of the entry, and has proposed
	// it. It is empty for an entry of an earlier term.
	Admit func(proposer string, payload []byte) error

	// Permit, if set, checks a change of the configuration before it is written to the log,
	// here or on the leader. It must only use its arguments and the state
	// of the machine after the pending entries. The state may have some of them already.
	Permit func(before, after []Server, pending []Entry) error

	// OnTerm, if set, is called before a higher term, or a vote in it, is stored.
	// It must store the term durably in another place before it returns nil. After an
	// error nothing is stored, and this server does not vote, or stops (see Failed).
	OnTerm func(term uint64) error

	// Hold, if set, returns an error while this server accepts nothing new: no proposals,
	// no entries and no images. Heartbeats and votes continue, and a leader hands
	// over. Hold is called often, from many goroutines, and must be quick.
	Hold func() error

	// Placed, if set, checks the place of a peer that sends as a server of the configuration: do
	// the others reach this same peer at the configured address? It returns an error if the peer is
	// not to be followed. The last argument is the address that the peer itself names. Placed is
	// called for each message, and must not wait.
	Placed func(peer Peer, server Server, address string) error

	// Unfit, if set, returns an error if this server should not lead, though it may follow. Such a
	// server proposes nothing and hands leadership over. Unfit is called as often as Hold.
	Unfit func() error

	// Room, if set, returns an error if there is no space for an image of this size. It is called
	// before the first byte of the image is accepted, because an interrupted image counts as
	// a failed one.
	Room func(bytes uint64) error

	// OnMisdirected, if set, is called for each connection that is meant for another server,
	// with the id of that server. It must not wait.
	OnMisdirected func(id string)

	// OnDropped, if set, gets the payload of each command that is deleted from this server's
	// log because the leader of a later term did not have it.
	// The command can be proposed again. OnDropped must not wait.
	OnDropped func(payload []byte)

	// StallAfter is how long one write to the log may take before this server closes
	// its connections until the write returns. Otherwise the heartbeats of a leader with a
	// hanging disk would prevent an election. After StallLimit, this server fails (see Failed).
	StallAfter time.Duration // 2 s
	StallLimit time.Duration // 30 s

	Heartbeat     time.Duration // 1 s: how long a follower waits for its leader
	Election      time.Duration // 1 s: how long a candidate waits for votes
	Lease         time.Duration // 500 ms: how long a leader continues without a majority
	CommitTimeout time.Duration // 2 ms: time until followers learn of a commit
	IOTimeout     time.Duration // 5 s: time for one message

	// TrailingLogs and TrailingBytes limit the applied entries that the log keeps for slow
	// followers: 8,192 entries, and about 128 MiB unless
	// a follower is known to be late, or four times as much if this server does not lead.
	// At least 512 entries stay.
	TrailingLogs      uint64
	TrailingBytes     uint64
	SnapshotThreshold uint64        // 8192: number of entries between two cuts of the log
	SnapshotInterval  time.Duration // 30 s: how often this number is checked

	store logStore // replaces the log on disk in tests
}

func (c Config) withDefaults() (Config, error) {
	switch {
	case c.ID == "":
		return c, errors.New("consensus: ID: is empty; give the server's id")
	case len(c.ID) > maxID:
		return c, fmt.Errorf("consensus: ID: is %d bytes long; the limit is %d", len(c.ID), maxID)
	case c.Advertise == "":
		return c, errors.New("consensus: Advertise: is empty; give the host:port at which other servers reach this one")
	case c.Listener == nil || c.Dial == nil:
		return c, errors.New("consensus: Listener and Dial: one is missing; give both")
	case c.Dir == "" && c.store == nil:
		return c, errors.New("consensus: Dir: is empty; give a directory for the log")
	}
	c.Heartbeat = or(c.Heartbeat, time.Second)
	c.Election = or(c.Election, time.Second)
	c.Lease = or(c.Lease, 500*time.Millisecond)
	c.CommitTimeout = or(c.CommitTimeout, 2*time.Millisecond)
	c.IOTimeout = or(c.IOTimeout, 5*time.Second)
	c.TrailingLogs = or(c.TrailingLogs, 8192)
	c.TrailingBytes = or(c.TrailingBytes, 128<<20)
	c.SnapshotThreshold = or(c.SnapshotThreshold, 8192)
	c.SnapshotInterval = or(c.SnapshotInterval, 30*time.Second)
	c.StallAfter = or(c.StallAfter, 2*time.Second)
	c.StallLimit = or(c.StallLimit, 30*time.Second)
	if c.Gate == nil {
		c.Gate = new(Gate)
	}
	if c.Room == nil {
		c.Room = func(uint64) error { return nil }
	}
	if c.Peer == nil {
		c.Peer = func(context.Context, net.Conn) (Peer, error) { return anybody{}, nil }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	return c, nil
}

func or[T comparable](value, otherwise T) T {
	var zero T
	if value == zero {
		return otherwise
	}
	return value
}

// raftConfig returns the settings for raft. A removed leader continues as a follower without a
// vote, because after raft's own shutdown some callers would never get an answer.
func (c *Config) raftConfig(logger *raftLogger, notify chan<- bool) *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = raft.ServerID(c.ID)
	rc.HeartbeatTimeout = c.Heartbeat
	rc.ElectionTimeout = c.Election
	rc.LeaderLeaseTimeout = c.Lease
	rc.CommitTimeout = c.CommitTimeout
	rc.MaxAppendEntries = maxAppendEntries
	rc.BatchApplyCh = true
	rc.ShutdownOnRemove = false
	rc.TrailingLogs = min(c.TrailingLogs, minTrailing) // trail keeps more entries
	rc.SnapshotThreshold = c.SnapshotThreshold
	rc.SnapshotInterval = c.SnapshotInterval
	rc.NoSnapshotRestoreOnStart = true
	rc.NoLegacyTelemetry = true
	rc.NotifyCh = notify
	rc.Logger = logger
	return rc
}

// Replica is a running server of the network.
type Replica struct {
	cfg      Config
	raft     *raft.Raft
	disk     *disk
	terms    *terms
	delivery *delivery
	trans    *transport
	peers    *peers
	lead     leadership
	stamps   *stamps
	fate     *fate
	trail    *trail

	slots chan struct{} // has a value for each pending proposal
	reads chan chan error
	turn  chan struct{} // held by the running call of Reconcile

	// Start and Bootstrap may both call campaign while this server is still a follower. A second
	// election would end the term of the first, and refuse the proposals of that moment.
	firstElection sync.Once

	// When raft shuts down, it does not answer the callers in its queues. So Stop first closes
	// stopping, and waits for the pending calls.
	stopping chan struct{}
	landing  sync.Mutex
	stopped  bool
	flights  sync.WaitGroup

	quit chan struct{} // closed when raft has ended
	work sync.WaitGroup
	once sync.Once
	err  error
}

// Start opens the log, compares it with the machine's position and runs the server. It first
// verifies the entries after this position. It reads the older ones while the server is running,
// and damage there is a failure (see Failed). If the log and the machine are empty, the server
// waits until it is added to a network, or until Bootstrap founds one.
func Start(cfg Config, machine Machine) (*Replica, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	logger := newRaftLogger(cfg.Logger.With("room", "consensus"))
	at := machine.Position()
	store := cfg.store
	if store == nil {
		if store, err = openLogUpTo(cfg.Dir, logger, verifyBehind(max(at.Index, 1)-1)); err != nil {
			return nil, err
		}
	}
	if err := reconcileLog(store, at); err != nil {
		return nil, errors.Join(fmt.Errorf("consensus: %w", err), store.Close())
	}
	term, err := storedTerm(store)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("consensus: read the term: %w", err), store.Close())
	}
	r := &Replica{
		cfg:      cfg,
		delivery: newDelivery(machine, at),
		peers:    newPeers(),
		lead:     leadership{changes: make(chan struct{}, 1), moved: make(chan struct{})},
		stamps:   newStamps(cfg.Now, machine.LastAt),
		fate:     newFate(cfg.OnDropped),
		slots:    make(chan struct{}, maxInFlight),
		reads:    make(chan chan error),
		turn:     make(chan struct{}, 1),
		stopping: make(chan struct{}),
		quit:     make(chan struct{}),
	}
	r.disk = newDisk(store, &r.cfg, r.delivery.fail, logger)
	r.terms = &terms{StableStore: r.disk, onTerm: cfg.OnTerm, fail: r.delivery.fail, told: term}
	r.terms.known.Store(term)
	r.trans = newTransport(r, logger)
	r.trail = newTrail(&r.cfg, r.late)
	r.delivery.committed = r.trans.hints.committed
	if last, err := store.LastIndex(); at.Index > 0 || last > 0 || err != nil {
		// Until raft is running, this only shows that the server knows a network.
		unknown := func() []Server { return make([]Server, 1) }
		r.trans.servers.Store(&unknown)
	}
	notify := make(chan bool, 16)
	if err := r.startRaft(machine, logger, notify); err != nil {
		return nil, errors.Join(err, r.trans.Close(), store.Close())
	}
	r.watch(notify)
	r.work.Go(r.campaign)
	r.work.Go(r.yield)
	r.work.Go(func() { r.verifyOld(at.Index) })
	r.work.Go(r.cutLong)
	r.flights.Go(r.verifyReads)
	return r, nil
}

// startRaft starts raft, and turns the panics that raft raises on disk errors into errors. There is
// no raft.LogCache, because a leader with a cache would not notice damage in its log, and such a
// leader has to stop.
func (r *Replica) startRaft(machine Machine, logger *raftLogger, notify chan<- bool) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
			if failed := r.delivery.broken.Load(); failed != nil {
				err = *failed
			}
		}
		if err != nil {
			err = fmt.Errorf("consensus: start raft: %w", err)
		}
	}()
	r.raft, err = raft.NewRaft(r.cfg.raftConfig(logger, notify), r.delivery, guardedLog{r.disk, r.delivery, r.trail, r.fate},
		r.terms, newImages(machine, &r.delivery.counts, r.trail.kept, r.leadsIn, r.stopping), r.trans)
	if err == nil {
		servers := r.Servers
		r.trans.servers.Store(&servers)
		r.trans.replica.Store(r)
	}
	return err
}

// Bootstrap founds a network with this server as the only voter. Only one server may do this, and
// only once. If there is a log or a state already, the error is ErrNotEmpty.
func (r *Replica) Bootstrap() error {
	founder := raft.Server{
		Suffrage: raft.Voter,
		ID:       raft.ServerID(r.cfg.ID),
		Address:  raft.ServerAddress(r.cfg.Advertise),
	}
	// After an error during the founding, raft would lack one of its goroutines.
	if last, _ := r.disk.LastIndex(); last == 0 && r.raft.CurrentTerm() == 0 {
		if err := r.terms.tell(1); err != nil {
			return fmt.Errorf("bootstrap: %w", err)
		}
	}
	err := r.await(context.Background(), func() error {
		return r.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{founder}}).Error()
	})
	if errors.Is(err, raft.ErrCantBootstrap) {
		return ErrNotEmpty
	}
	if err != nil {
		return fmt.Errorf("bootstrap: %w", err)
	}
	r.campaign()
	return nil
}

// campaign starts an election at once if this server is the only voter. It need not wait for the
// heartbeats of a leader. Nothing happens if the server is not fit to lead.
func (r *Replica) campaign() {
	isOther := func(s Server) bool { return s.Voter != (s.ID == r.cfg.ID) }
	if servers := r.Servers(); len(servers) == 0 || slices.ContainsFunc(servers, isOther) || r.raft.State() != raft.Follower {
		return
	}
	order := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(r.cfg.ID)}}
	if r.trans.check(order) == nil {
		r.firstElection.Do(func() { r.trans.deliver(raft.RPC{Command: order, RespChan: make(chan raft.RPCResponse, 1)}) })
	}
}

// Failed returns a channel that delivers at most one error: the machine or the disk has failed, a
// term could not be reported, the log is damaged (ErrDamaged), or images arrive without effect
// (ErrRestart). The replica then applies nothing more, and has to be stopped.
func (r *Replica) Failed() <-chan error { return r.delivery.failure }
