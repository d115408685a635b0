package node

import (
	"context"
	"path/filepath"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/node/replica/statemachine"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/envelope"
	"github.com/risknet/risknet/store/ledger"
)

// MissingData describes commands that another node has and this node does not. A network that has
// lost most of its voters can be recovered from the data of one surviving node. If it were
// recovered from this node, these commands would be lost.
type MissingData struct {
	Node        string    // the other node; empty if no node has more data
	Institution string    // institution that runs the other node
	Size        uint64    // number of entries (leaves) in its ledger
	Cosigners   string    // names of the institutions that cosigned Size
	Leaves      uint64    // number of those entries that this node lacks
	Since       time.Time // time of the first missing entry; zero if unknown
	// Forked is true if the two ledgers diverge after a common prefix. Leaves then counts the other
	// ledger's entries after that prefix.
	Forked bool
}

// MissingDataError returns an error if another node has proven that it has more data. In that case
// the network must not be recovered from this node. The error says what to do instead.
func (info *RecoverInfo) MissingDataError() error {
	missing := &info.MissingData
	switch {
	case missing.Node == "":
		return nil
	case missing.Forked:
		return problem.Errorf("data: node %s (%s) has a ledger of %d leaves, confirmed by %s. That ledger conflicts with the local one: the histories differ since %s. Find out which ledger is authoritative. To continue from the other ledger, restore a backup of that node here. To continue from the local ledger without that node's data, add --without-it",
			missing.Node, missing.Institution, missing.Size, missing.Cosigners, missing.since())
	}
	return problem.Errorf("data: %s of %s holds %d leaves, confirmed by %s. That is %d more than this node has. The oldest missing leaf dates from %s. Add --fetch-from %s to fetch the missing leaves first, or --without-it to continue and lose those leaves",
		missing.Node, missing.Institution, missing.Size, missing.Cosigners, missing.Leaves, missing.since(), missing.Node)
}

func (missing *MissingData) since() string {
	if missing.Since.IsZero() {
		return "an unknown time"
	}
	return missing.Since.UTC().Format("2006-01-02 15:04 UTC")
}

// findMissingData compares this node's data with the ledgers of all other running nodes.
func (info *RecoverInfo) findMissingData(ctx context.Context, cfg *config.Config, creds *identity.Credentials, s *store.Store) error {
	ledgers, err := fetchPeerLedgers(ctx, cfg, creds, s)
	if err != nil {
		return err
	}
	var unapplied unappliedCommands
	if !info.IsLogDamaged {
		if unapplied, err = readUnappliedCommands(cfg, s); err != nil {
			return err
		}
	}
	for _, peerLedger := range ledgers {
		defer peerLedger.Close()
		missing := findMissingInPeer(ctx, peerLedger, s, unapplied)
		best := &info.MissingData
		if !peerLedger.IsCosigned() {
			best = &info.ClaimedData
		}
		// Prefer a ledger that extends ours over a forked ledger, because only the former can be
		// fetched.
		if missing.Node != "" && (best.Node == "" || best.Forked && !missing.Forked || best.Forked == missing.Forked && missing.Size > best.Size) {
			*best = missing
		}
	}
	return ctx.Err() // an interrupted comparison is incomplete
}

// fetchPeerLedgers returns the ledgers of all peers that respond with a signed size and root hash.
func fetchPeerLedgers(ctx context.Context, cfg *config.Config, creds *identity.Credentials, s *store.Store) (signedLedgers []*peerledger.SignedLedger, err error) {
	network, err := s.Network()
	if err != nil || network == nil {
		return nil, err
	}
	nodes, err := s.Nodes()
	if err != nil {
		return nil, err
	}
	ledgers := make([]*peerledger.SignedLedger, len(nodes))
	var wg sync.WaitGroup
	for i, record := range nodes {
		if record.Node.String() == cfg.ID {
			continue
		}
		wg.Go(func() {
			p := peerledger.New(creds, Environment{}.withDefaults().Dial, record)
			signed, err := p.Checkpoint(ctx, network.Origin, nodes)
			if err != nil {
				p.Close()
				return
			}
			ledgers[i] = signed
		})
	}
	wg.Wait()
	for _, l := range ledgers {
		if l != nil {
			signedLedgers = append(signedLedgers, l)
		}
	}
	return signedLedgers, nil
}

// unappliedCommands is the set of hashes of commands that are in the raft log but not yet applied.
type unappliedCommands map[risk.Hash]bool

// readUnappliedCommands returns the commands that are in the raft log but not yet applied. There
// can be many after a crash. They are not lost, because recovery applies them first.
func readUnappliedCommands(cfg *config.Config, s *store.Store) (unappliedCommands, error) {
	commands := unappliedCommands{}
	err := consensus.VisitUnapplied(filepath.Join(cfg.Data, "raft"), statemachine.ToConsensusPosition(s.Position()), func(e consensus.Entry) error {
		if e.Kind == consensus.Command {
			if entry, err := envelope.DecodeEntry(e.Data); err == nil { // invalid entries never reach the ledger
				commands[risk.Hash(ledger.LeafHash(entry.Signed.Header))] = true
			}
		}
		return nil
	})
	return commands, err
}

func (unapplied unappliedCommands) has(leaf *risk.Leaf) bool {
	return unapplied[risk.Hash(ledger.LeafHash(leaf.Header))]
}

// findMissingInPeer describes the commands in peerLedger that are in neither the local store nor
// the local raft log.
func findMissingInPeer(ctx context.Context, peerLedger *peerledger.SignedLedger, s *store.Store, unapplied unappliedCommands) MissingData {
	localHead := s.Head()
	missing := MissingData{Node: peerLedger.Node.Name, Institution: peerLedger.Node.Institution, Size: peerLedger.Size, Cosigners: strings.Join(peerLedger.Cosigners, ", ")}
	from := localHead.Size
	switch relation, err := peerLedger.Compare(ctx, localHead, s.Hashes); {
	case err != nil && peerLedger.Size > localHead.Size:
		missing.Leaves = peerLedger.Size - localHead.Size // no response; assume that it extends our ledger
		return missing
	case err != nil, relation == peerledger.Equal, relation == peerledger.Shorter:
		return MissingData{}
	case relation == peerledger.Forked:
		missing.Forked = true
		from = countCommonLeaves(ctx, peerLedger, localHead, s.Hashes)
	case len(unapplied) > 0:
		from = searchFirst(from, peerLedger.Size, func(index uint64) bool {
			leaf, err := peerLedger.Leaf(ctx, index)
			return err != nil || !unapplied.has(leaf)
		})
	}
	if missing.Leaves = peerLedger.Size - from; missing.Leaves == 0 {
		return MissingData{} // all of them are in the raft log
	}
	if first, err := peerLedger.Leaf(ctx, from); err == nil {
		missing.Since = time.UnixMilli(first.At)
	}
	return missing
}

// countCommonLeaves returns the length of the common prefix of two ledgers. A part that cannot be
// read counts as different.
func countCommonLeaves(ctx context.Context, peerLedger *peerledger.SignedLedger, localHead risk.Head, hashes ledger.HashReader) uint64 {
	peerHashes := peerLedger.Hashes(ctx)
	return searchFirst(1, min(localHead.Size, peerLedger.Size), func(size uint64) bool {
		localRoot, err := ledger.RootAt(size, hashes)
		peerRoot, readErr := ledger.RootAt(size, peerHashes)
		return err != nil || readErr != nil || localRoot != peerRoot
	}) - 1
}

// searchFirst is like sort.Search for the range [from, to).
func searchFirst(from, to uint64, matches func(n uint64) bool) uint64 {
	return from + uint64(sort.Search(int(to-from), func(i int) bool { return matches(from + uint64(i)) }))
}
