package node

import (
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

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/peerledger"
	"github.com/risknet/risknet/node/system"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// fetchState replaces the store of this stopped node with a copy from the named peer. The peer must
// prove that its ledger extends the local ledger. The old store is kept until the copy is complete,
// verified and on disk.
func fetchState(ctx context.Context, cfg *Config, name string) error {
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
func findSource(ctx context.Context, cfg *Config, creds *Credentials, s *store.Store, name string) (*peerledger.SignedLedger, error) {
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
		return nil, fmt.Errorf("fetch-from: the local data has no record of a peer named %q; choose one of %s, or restore a backup of that node", name, peerNames(nodes, cfg.ID))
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
			err = fmt.Errorf("%s cannot be reached (%w); start it, or choose another node that is up", name, unreachable.Err)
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
		return false, fmt.Errorf("no node of another institution confirms the ledger of %s. If you trust that ledger, %s", peerLedger.Node.Name, manualRecoveryAdvice)
	}
	relation, err := peerLedger.Compare(ctx, s.Head(), s.Hashes)
	if err == nil && relation == peerledger.Forked {
		err = fmt.Errorf("the ledger of %s conflicts with the local ledger: the histories differ. If that node's ledger is authoritative, %s", peerLedger.Node.Name, manualRecoveryAdvice)
	}
	return relation == peerledger.Longer, err
}

const manualRecoveryAdvice = "ask that node's institution for a backup (risknet node backup --shared-only). Then move the state and raft directories out of the local data directory, restore the backup (risknet node restore), and run the recovery again"

// copyState downloads a peer's backup to file, and unpacks it into the directory newState. It
// returns an error if the result does not match the signed size and root hash in peerLedger.
func copyState(ctx context.Context, peerLedger *peerledger.SignedLedger, cfg *Config, creds *Credentials, file, newState string) error {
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
		return fmt.Errorf("that node sent a ledger of size %d with root %s, but other nodes have confirmed size %d with root %s; try again, and if the error persists, choose another node", info.Size, info.Root, peerLedger.Size, risk.Hash(peerLedger.Root))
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
	free, err := system.FreeBytes(filepath.Dir(f.Name()))
	if err != nil {
		return 0, err
	}
	if free < f.reserve+uint64(len(data)) {
		return 0, fmt.Errorf("%s: not enough disk space (%d bytes free, disk.reserve is %d); free up space and try again", filepath.Dir(f.Name()), free, f.reserve)
	}
	return f.File.Write(data)
}

func downloadState(ctx context.Context, record *risk.NodeRecord, creds *Credentials, w io.Writer) error {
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
			return fmt.Errorf("that node runs an older release that does not send its state to other nodes; %s", manualRecoveryAdvice)
		case err != nil:
			return fmt.Errorf("the transfer was interrupted (%s); try again", status.Convert(err).Message())
		}
		if _, err := w.Write(part.Data); err != nil {
			return err
		}
	}
}
