package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/node/statemachine"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// RecoverInfo describes the data with which a recovered node continues. If several nodes can be
// recovered, choose the one whose Last has the highest term, and among equal terms the highest index. It
// has everything that was ever acknowledged and still exists.
type RecoverInfo struct {
	Server string
	consensus.Prospect
	Size        uint64
	Root        risk.Hash
	Listings    uint64
	Asked       PeerSurvey
	MissingData MissingData // data that another node proves to have beyond this one's
	ClaimedData MissingData // the same, but no node of another institution confirms it
	Record      Addresses
	Listen      Addresses // where the node will listen, by its settings
}

// Addresses are the addresses of a node, by its record or by its settings.
type Addresses struct{ Raft, API, HTTP string }

// PeerSurvey says how many other nodes are known, and what they answered.
type PeerSurvey struct {
	Nodes, Answered int
	Refused         int    // how many of these have no record of this node
	Live            bool   // a majority follows a node that answered
	Size            uint64 // leaves of the longest ledger of such a node
}

// Inspect returns the data with which Recover would continue, and changes nothing.
func Inspect(ctx context.Context, cfg Config) (RecoverInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return RecoverInfo{}, err
	}
	defer lock.Close()
	return withState(&cfg, func(s *store.Store, info *RecoverInfo) error { return info.inspect(ctx, &cfg, s) })
}

// inspect reads the log and asks the others.
func (info *RecoverInfo) inspect(ctx context.Context, cfg *Config, s *store.Store) (err error) {
	if info.Prospect, err = consensus.PreviewRecovery(filepath.Join(cfg.Data, "raft"), statemachine.ToConsensusPosition(s.Position())); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	creds, err := LoadCredentials(cfg.TLS.CA, cfg.TLS.Certificate, cfg.TLS.Key)
	if err != nil {
		return err
	}
	if info.Record, err = recordedAddresses(cfg, s); err != nil {
		return err
	}
	info.Listen = Addresses{Raft: cfg.Listen.Raft, API: cfg.Listen.API, HTTP: cfg.Listen.HTTP}
	if info.Asked, err = askAllNodes(ctx, cfg, creds, s); err != nil || info.Asked.Live {
		return err
	}
	return info.findMissingData(ctx, cfg, creds, s)
}

func recordedAddresses(cfg *Config, s *store.Store) (at Addresses, err error) {
	nodes, err := s.Nodes()
	for _, record := range nodes {
		if record.Node.String() == cfg.ID {
			at = Addresses{Raft: record.Raft, API: record.API, HTTP: record.HTTP}
		}
	}
	return at, err
}

// askAllNodes asks all known nodes whether they have a majority. It finds their addresses in the state,
// in the founding file and in the saved lists.
func askAllNodes(ctx context.Context, cfg *Config, creds *Credentials, s *store.Store) (asked PeerSurvey, err error) {
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return asked, err
	}
	var founding []*risk.Signed
	if cfg.Founding != "" {
		if founding, err = loadFounding(cfg.Founding, self.Network); err != nil {
			return asked, err
		}
	}
	known := newKnownPeers(cfg, self.Node, founding)
	known.store = s
	if _, err := known.fromStore(); err != nil {
		return asked, err // without this list, a node might not be asked
	}
	addresses := known.addresses()
	peers := newPeers(creds, Environment{}.withDefaults().Dial)
	defer peers.closeAll()
	answers, refused := gatherEvidence(ctx, peers, self.Node, addresses)
	if ctx.Err() != nil {
		return asked, ctx.Err() // a node that has not answered may lead the network
	}
	asked = PeerSurvey{Nodes: len(addresses), Answered: len(answers) + refused, Refused: refused}
	for _, seen := range answers {
		if seen.Ready {
			asked.Live, asked.Size = true, max(asked.Size, seen.Size)
		}
	}
	return asked, nil
}

// Recover makes this node, which must not run, the only voter of its network. It is for a network that
// has lost a majority for good. Data that only the lost nodes had is gone. If a majority comes back after
// all, it is another network. All entries in this node's log count as committed. Recover refuses while
// another node answers that a majority follows it, because there would be two networks. It also refuses
// while another node proves that it has more data; see [RecoverWith].
func Recover(ctx context.Context, cfg Config, log *slog.Logger) (RecoverInfo, error) {
	return RecoverWith(ctx, cfg, RecoverOptions{}, log)
}

// RecoverOptions says what to do if another node proves that it has more data.
type RecoverOptions struct {
	FetchFrom  string // the name of the node whose state replaces this one's
	AcceptLoss bool   // continue without that data
}

// RecoverWith is Recover with a decision about the data that another node has.
func RecoverWith(ctx context.Context, cfg Config, o RecoverOptions, log *slog.Logger) (RecoverInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return RecoverInfo{}, err
	}
	defer lock.Close()
	self, err := nextIncarnation(&cfg)
	if err != nil {
		return RecoverInfo{}, err
	}
	if o.FetchFrom != "" {
		if err := fetchState(ctx, &cfg, o.FetchFrom); err != nil {
			return RecoverInfo{}, err
		}
	}
	info, err := withState(&cfg, func(s *store.Store, info *RecoverInfo) error {
		if err := errors.Join(info.inspect(ctx, &cfg, s), info.Asked.refuseRecovery()); err != nil {
			return err
		}
		if err := info.MissingDataError(); err != nil && !o.AcceptLoss {
			return err
		}
		return recoverAlone(&cfg, self, s, log)
	})
	if err != nil {
		return info, err
	}
	info.Server = self.server()
	if err := os.Remove(filepath.Join(cfg.Data, "doubt")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return info, err
	}
	if err := removeSavedPosition(cfg.Anchor); err != nil {
		return info, err
	}
	return info, self.write(cfg.Anchor)
}

// refuseRecovery returns why this node must not continue alone, or nil.
func (a *PeerSurvey) refuseRecovery() error {
	if a.Live {
		return fmt.Errorf("yes: a node with %d leaves is up and in touch with a majority, so the network is still running; start this node instead. If it does not become ready, stop it, run `risknet node rejoin --config node.yaml --yes`, and start it", a.Size)
	}
	if a.Refused > 0 {
		return fmt.Errorf("yes: %d nodes of the network are up and have no record of this one, so it has left the network; ask the hub to invite a new node", a.Refused)
	}
	return nil
}

func recoverAlone(cfg *Config, self incarnation, s *store.Store, log *slog.Logger) error {
	// The data directory gets the new incarnation first. If we crash from here on, the anchor is older,
	// and the node does not start until it is recovered again.
	if err := self.write(cfg.Data); err != nil {
		return err
	}
	raftDir := filepath.Join(cfg.Data, "raft")
	if err := os.MkdirAll(raftDir, 0o700); err != nil { // a restored backup brings no log
		return fmt.Errorf("data: %w", err)
	}
	return consensus.Recover(consensus.RecoverConfig{
		Dir:    raftDir,
		Term:   anchoredTerm(cfg, self),
		Server: consensus.Server{ID: self.server(), Address: cfg.Listen.Raft, Voter: true},
		Logger: log,
	}, statemachine.New(s, func() {}, nil))
}

// anchoredTerm returns the highest term in the anchor, or 0 if it cannot be read.
func anchoredTerm(cfg *Config, self incarnation) uint64 {
	a, err := openAnchor(cfg.Anchor, self)
	if err != nil {
		return 0
	}
	return a.load().Term
}

// withState opens the state of a node that does not run, and calls use with it.
func withState(cfg *Config, use func(*store.Store, *RecoverInfo) error) (info RecoverInfo, err error) {
	hasData, err := dirHasData(cfg.Data)
	if err != nil || !hasData {
		return info, errors.Join(err, fmt.Errorf("data: %s has no state; restore a backup first", cfg.Data))
	}
	network, err := risk.ParseHash(cfg.Network)
	if err != nil {
		return info, err
	}
	s, err := store.Open(filepath.Join(cfg.Data, "state"), store.Options{Network: network, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return info, fmt.Errorf("data: %w", err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := use(s, &info); err != nil {
		return info, err
	}
	head := s.Head()
	info.Size, info.Root, info.Listings = head.Size, head.Root, s.Count()
	return info, nil
}
