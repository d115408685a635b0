package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/system"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/node/replica/statemachine"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// RecoverInfo describes the data that a node will have after recovery. If several nodes could be
// recovered, compare their last log positions (Prospect.Last). Choose the node with the highest term,
// and break ties by the highest index. That node has every acknowledged command that still exists.
type RecoverInfo struct {
	Server             string
	consensus.Prospect // last positions of the raft log and the state
	Size               uint64
	Root               risk.Hash
	Listings           uint64
	Asked              PeerSurvey  // what the peers replied
	MissingData        MissingData // additional data that another node has proven it holds
	ClaimedData        MissingData // like MissingData, but not cosigned by a second institution
	Record             Addresses   // this node's addresses according to its membership record
	Listen             Addresses   // this node's addresses according to its configuration
	IsLogDamaged       bool        // the recovery moves the raft log aside, and continues from the state
}

// Addresses holds a node's network addresses.
type Addresses struct{ Raft, API, HTTP string }

// PeerSurvey summarizes the responses of all known peers.
type PeerSurvey struct {
	Nodes, Answered int
	Refused         int    // responding peers that have no record of this node
	Live            bool   // a responding peer is in contact with a majority
	Size            uint64 // size of the longest ledger among such peers
}

// Inspect is a dry run of Recover.
func Inspect(ctx context.Context, cfg config.Config) (RecoverInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return RecoverInfo{}, err
	}
	defer lock.Close()
	inspect := func(s *store.Store, info *RecoverInfo) error { return info.inspect(ctx, &cfg, s) }
	var info RecoverInfo
	switch stateErr := verifyState(ctx, &cfg); {
	case stateErr == nil:
		return withState(&cfg, inspect)
	case errors.Is(stateErr, store.ErrDamaged):
		err = withReplayedState(ctx, &cfg, func(dir string) (err error) {
			info, err = withStateIn(&cfg, dir, inspect)
			return err
		})
		return info, explainUnusableState(stateErr, err)
	default:
		return info, stateErr
	}
}

// inspect reads the local raft log and queries the peers.
func (info *RecoverInfo) inspect(ctx context.Context, cfg *config.Config, s *store.Store) (err error) {
	info.Prospect, err = consensus.PreviewRecovery(filepath.Join(cfg.Data, "raft"), statemachine.ToConsensusPosition(s.Position()))
	info.IsLogDamaged = errors.Is(err, consensus.ErrDamaged)
	if err != nil && !info.IsLogDamaged {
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

func recordedAddresses(cfg *config.Config, s *store.Store) (at Addresses, err error) {
	nodes, err := s.Nodes()
	for _, record := range nodes {
		if record.Node.String() == cfg.ID {
			at = Addresses{Raft: record.Raft, API: record.API, HTTP: record.HTTP}
		}
	}
	return at, err
}

// askAllNodes asks all known nodes whether they are in contact with a majority. It takes their
// addresses from the store, the founding file and the saved peer lists.
func askAllNodes(ctx context.Context, cfg *config.Config, creds *identity.Credentials, s *store.Store) (asked PeerSurvey, err error) {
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
	answers, refused := gatherWitnessReplies(ctx, peers, self.Node, addresses)
	if ctx.Err() != nil {
		return asked, ctx.Err() // a node that has not responded yet might be the leader
	}
	asked = PeerSurvey{Nodes: len(addresses), Answered: len(answers) + refused, Refused: refused}
	for _, seen := range answers {
		if seen.Ready {
			asked.Live, asked.Size = true, max(asked.Size, seen.Size)
		}
	}
	return asked, nil
}

// RecoverOptions specifies what to do if another node proves that it has more data.
type RecoverOptions struct {
	FetchFrom  string // the name of the node from which to copy the state
	AcceptLoss bool   // continue without that data
}

// Recover makes this node the only voter of its network. The node must be stopped. Use Recover when
// a majority of the voters is permanently lost. All entries in this node's log are treated as
// committed, and data that existed only on the lost nodes is gone. If the lost majority returns, it
// forms a separate network.
//
// A damaged log is moved aside. A damaged state is rebuilt if the log is complete.
//
// To avoid creating two networks, Recover fails if a peer is still in contact with a majority. It
// also fails if a peer proves that it has more data, unless o says what to do then.
func Recover(ctx context.Context, cfg config.Config, o RecoverOptions, log *slog.Logger) (RecoverInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return RecoverInfo{}, err
	}
	defer lock.Close()
	self, err := nextIncarnation(&cfg)
	if err != nil {
		return RecoverInfo{}, err
	}
	if err := repairState(ctx, &cfg); err != nil {
		return RecoverInfo{}, err
	}
	if o.FetchFrom != "" {
		if err := fetchState(ctx, &cfg, o.FetchFrom); err != nil {
			return RecoverInfo{}, err
		}
	}
	info, err := withState(&cfg, func(s *store.Store, info *RecoverInfo) error {
		if err := errors.Join(info.inspect(ctx, &cfg, s), info.Asked.checkRecoveryAllowed()); err != nil {
			return err
		}
		if err := info.MissingDataError(); err != nil && !o.AcceptLoss {
			return err
		}
		if err := info.lostEntriesError(&cfg, s); err != nil && !o.AcceptLoss {
			return err
		}
		return info.recoverAsOnlyVoter(&cfg, self, s, log)
	})
	if err != nil {
		return info, err
	}
	info.Server = self.raftServerID()
	if err := removeIfExists(untrustedPath(&cfg)); err != nil {
		return info, err
	}
	if err := removeSavedPosition(cfg.Anchor); err != nil {
		return info, err
	}
	return info, self.write(cfg.Anchor)
}

// repairState verifies the state, and rebuilds it from the log if it is damaged.
func repairState(ctx context.Context, cfg *config.Config) error {
	stateErr := verifyState(ctx, cfg)
	if !errors.Is(stateErr, store.ErrDamaged) {
		return stateErr
	}
	err := withReplayedState(ctx, cfg, func(dir string) error { return replaceDamagedState(cfg, dir, time.Now()) })
	return explainUnusableState(stateErr, err)
}

// lostEntriesError returns an error if the log is lost, and the state is older than the anchor. That
// can happen after a power failure, because the state is synced less often than the log.
func (info *RecoverInfo) lostEntriesError(cfg *config.Config, s *store.Store) error {
	size, anchoredSize := s.Head().Size, readAnchoredPosition(cfg).Size
	if info.Log.Index > 0 || size >= anchoredSize {
		return nil
	}
	return problem.Errorf("data: the log is lost, and the state contains only %d of the %d ledger entries that this node had; use another voter or a newer backup, or add --without-it to continue and lose those entries", size, anchoredSize)
}

// checkRecoveryAllowed returns an error if this node must not become the only voter. The prefix "yes:"
// refers to the flag --yes.
func (a *PeerSurvey) checkRecoveryAllowed() error {
	if a.Live {
		return problem.Errorf("yes: a node with %d leaves is in contact with a majority, so the network is still running; start this node instead of recovering it. If this node does not become ready, stop it, run `risknet node rejoin --config node.yaml --yes`, and start it", a.Size)
	}
	if a.Refused > 0 {
		return problem.Errorf("yes: this node has left the network: %d running nodes have no record of it; ask the hub to invite a new node", a.Refused)
	}
	return nil
}

func (info *RecoverInfo) recoverAsOnlyVoter(cfg *config.Config, self incarnation, s *store.Store, log *slog.Logger) error {
	if err := losses.MarkRecovered(cfg.Data); err != nil {
		return err
	}
	// Write the new incarnation number to the data directory now, and to the anchor directory last.
	// After a crash in between, the numbers differ, so the node cannot start until recovery is rerun.
	if err := self.write(cfg.Data); err != nil {
		return err
	}
	if info.IsLogDamaged {
		if err := putAside(cfg.Data, self.Number, "raft"); err != nil {
			return fmt.Errorf("data: %w", err)
		}
	}
	raftDir := filepath.Join(cfg.Data, "raft")
	if err := os.MkdirAll(raftDir, 0o700); err != nil { // a restored backup has no raft log
		return fmt.Errorf("data: %w", err)
	}
	return consensus.Recover(consensus.RecoverConfig{
		Dir:    raftDir,
		Term:   readAnchoredPosition(cfg).Term,
		Server: consensus.Server{ID: self.raftServerID(), Address: cmp.Or(info.Record.Raft, cfg.Listen.Raft), Voter: true},
		Logger: log,
	}, statemachine.New(s, func() {}, nil))
}

// withState opens the store of a stopped node and passes it to the callback.
func withState(cfg *config.Config, use func(*store.Store, *RecoverInfo) error) (info RecoverInfo, err error) {
	hasData, err := dirHasData(cfg.Data)
	if err != nil || !hasData {
		return info, errors.Join(err, problem.Errorf("data: no node state was found in %s; restore a backup first", cfg.Data))
	}
	if isStateMissing(cfg) {
		return info, fmt.Errorf("data: %w", errStateMissing)
	}
	return withStateIn(cfg, filepath.Join(cfg.Data, "state"), use)
}

// withStateIn is like withState for the store in dir, which it creates if necessary.
func withStateIn(cfg *config.Config, dir string, use func(*store.Store, *RecoverInfo) error) (info RecoverInfo, err error) {
	network, err := risk.ParseHash(cfg.Network)
	if err != nil {
		return info, err
	}
	s, err := store.Open(dir, store.Options{Network: network, Logger: slog.New(slog.DiscardHandler)})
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

// fetchState replaces the store of this stopped node with a copy from the named peer. The peer must
// prove that its ledger extends the local ledger. The old store is kept until the copy is complete,
// verified and on disk.
func fetchState(ctx context.Context, cfg *config.Config, name string) error {
	creds, err := LoadCredentials(cfg.TLS.CA, cfg.TLS.Certificate, cfg.TLS.Key)
	if err != nil {
		return err
	}
	var source *peerledger.SignedLedger
	_, err = withState(cfg, func(s *store.Store, _ *RecoverInfo) error {
		responses, err := askAllNodes(ctx, cfg, creds, s)
		if err := errors.Join(err, responses.checkRecoveryAllowed()); err != nil {
			return err
		}
		source, err = findSource(ctx, cfg, creds, s, name)
		return err
	})
	if err != nil || source == nil {
		return err
	}
	defer source.Close()
	if err := removeIncomplete(cfg); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	tempDir := filepath.Join(cfg.Data, restoreDir)
	defer os.RemoveAll(tempDir)
	if err := os.MkdirAll(tempDir, 0o700); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	newState := filepath.Join(tempDir, "state")
	if err := copyState(ctx, source, cfg, creds, filepath.Join(tempDir, "backup"), newState); err != nil {
		if ctx.Err() != nil {
			err = ctx.Err() // clearer than the gRPC error
		}
		return fmt.Errorf("fetch-from: %s: %w", name, err)
	}
	// After a crash here, the next start removes the fetched files.
	return store.ReplaceState(filepath.Join(cfg.Data, "state"), newState)
}

// findSource returns the named peer's ledger, or an error if the peer cannot prove that its ledger
// extends the local ledger. It returns nil if the peer has nothing new, for example because an
// earlier call already fetched its data.
func findSource(ctx context.Context, cfg *config.Config, creds *identity.Credentials, s *store.Store, name string) (*peerledger.SignedLedger, error) {
	network, err := s.Network()
	if err != nil || network == nil {
		return nil, errors.Join(errNoState, err)
	}
	nodes, err := s.Nodes()
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(nodes, func(r *risk.NodeRecord) bool { return r.Name == name && r.Node.String() != cfg.ID })
	if index < 0 {
		return nil, problem.Errorf("fetch-from: the local data has no record of a peer named %q; choose one of %s, or restore a backup of that node", name, peerNames(nodes, cfg.ID))
	}
	peerClient := peerledger.New(creds, Environment{}.withDefaults().Dial, nodes[index])
	peerLedger, err := peerClient.Checkpoint(ctx, network.Origin, nodes)
	hasMore := false
	if err == nil {
		hasMore, err = extendsLocalLedger(ctx, peerLedger, s)
	}
	if err != nil {
		peerClient.Close()
		if unreachable, ok := errors.AsType[*url.Error](err); ok {
			err = problem.Errorf("%s cannot be reached (%w); start it, or choose another node that is up", name, unreachable.Err)
		}
		return nil, fmt.Errorf("fetch-from: %w", err)
	}
	if !hasMore {
		peerClient.Close()
		return nil, nil
	}
	return peerLedger, nil
}

func peerNames(nodes []*risk.NodeRecord, self string) string {
	var names []string
	for _, n := range nodes {
		if n.Node.String() != self {
			names = append(names, n.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// extendsLocalLedger reports whether peerLedger is a strict extension of the local ledger. It
// returns an error if no other institution has cosigned it, or if the ledgers have forked.
func extendsLocalLedger(ctx context.Context, peerLedger *peerledger.SignedLedger, s *store.Store) (hasMore bool, err error) {
	if !peerLedger.IsCosigned() {
		return false, problem.Errorf("no node of another institution confirms the ledger of %s. If you trust that ledger, %s", peerLedger.Node.Name, manualRecoveryAdvice)
	}
	relation, err := peerLedger.Compare(ctx, s.Head(), s.Hashes)
	if err == nil && relation == peerledger.Forked {
		err = problem.Errorf("the ledger of %s conflicts with the local ledger: the histories differ. If that node's ledger is authoritative, %s", peerLedger.Node.Name, manualRecoveryAdvice)
	}
	return relation == peerledger.Longer, err
}

var manualRecoveryAdvice = i18n.Textf("ask that node's institution for a backup (risknet node backup --shared-only). Then move the state and raft directories out of the local data directory, restore the backup (risknet node restore), and run the recovery again")

// copyState downloads a peer's backup to file, and unpacks it into the directory newState. It
// returns an error if the result does not match the signed size and root hash in peerLedger.
func copyState(ctx context.Context, peerLedger *peerledger.SignedLedger, cfg *config.Config, creds *identity.Credentials, file, newState string) error {
	archive, err := os.OpenFile(file, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer archive.Close()
	if err := downloadState(ctx, peerLedger.Node, creds, &spaceCheckedFile{archive, uint64(cfg.Disk.Reserve)}); err != nil {
		return err
	}
	stat, err := archive.Stat()
	if err != nil {
		return err
	}
	if _, err := archive.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := requireSpaceToUnpack(stat.Size(), filepath.Dir(file)); err != nil {
		return err
	}
	network, err := risk.ParseHash(cfg.Network)
	if err != nil {
		return err
	}
	info, err := store.ReadArchive(newState, contextReader{ctx, archive}, store.Options{Network: network, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	if info.Size != peerLedger.Size || info.Root != risk.Hash(peerLedger.Root) {
		return problem.Errorf("that node sent a ledger of size %d with root %s, but other nodes have confirmed size %d with root %s; try again, and if the error persists, choose another node", info.Size, info.Root, peerLedger.Size, risk.Hash(peerLedger.Root))
	}
	return nil
}

// spaceCheckedFile rejects writes that would leave fewer than reserve bytes free on the disk. This
// protects against a peer that sends too much data.
type spaceCheckedFile struct {
	*os.File
	reserve uint64
}

func (f *spaceCheckedFile) Write(data []byte) (int, error) {
	if err := requireReserve(filepath.Dir(f.Name()), f.reserve, uint64(len(data))); err != nil {
		return 0, err
	}
	return f.File.Write(data)
}

// requireReserve returns an error if writing size bytes to dir would leave fewer than reserve bytes free.
func requireReserve(dir string, reserve, size uint64) error {
	free, err := system.FreeBytes(dir)
	if err != nil {
		return err
	}
	if free < reserve+size {
		return problem.Errorf("%s: not enough disk space (%d bytes free, disk.reserve is %d); free up space and try again", dir, free, reserve)
	}
	return nil
}

func downloadState(ctx context.Context, record *risk.NodeRecord, creds *identity.Credentials, w io.Writer) error {
	peers := newPeers(creds, Environment{}.withDefaults().Dial)
	defer peers.closeAll()
	conn, err := peers.dial(addressOf(record))
	if err != nil {
		return err
	}
	stream, err := apiv1.NewClusterClient(conn).Backup(ctx, &apiv1.BackupRequest{})
	if err != nil {
		return err
	}
	for {
		part, err := stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case status.Code(err) == codes.PermissionDenied:
			return problem.Errorf("that node refuses to send its state to this node; %s", manualRecoveryAdvice)
		case err != nil:
			return problem.Errorf("the transfer was interrupted (%s); try again", status.Convert(err).Message())
		}
		if _, err := w.Write(part.Data); err != nil {
			return err
		}
	}
}
