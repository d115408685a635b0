package node

import (
	"context"
	"fmt"
	"path/filepath"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/peerledger"
	"github.com/risknet/risknet/node/statemachine"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// MissingData describes commands that another node has and this node does not. A network that has
// lost most of its voters can be recovered from the data of one surviving node. If it were
// recovered from this node, these commands would be lost.
type MissingData struct {
	Node        string    // the other node; empty if no node has more data
	Institution string    // institution that runs the other node
	Size        uint64    // number of entries (leaves) in its ledger
	Confirmed   string    // institutions that cosigned this size, such as "hub, member-1"
	Leaves      uint64    // number of those entries that this node lacks
	Since       time.Time // time of the first missing entry; zero if unknown
	// Forked is true if the two ledgers diverge after a common prefix. Leaves then counts the other
	// ledger's entries after that prefix.
	Forked bool
}

// MissingDataError returns an error if another node has proven that it has more data. In that case
// the network must not be recovered from this node. The error says what to do instead.
func (info *RecoverInfo) MissingDataError() error {
	lacked := &info.ProvenData
	switch {
	case lacked.Node == "":
		return nil
	case lacked.Forked:
		return fmt.Errorf("data: the ledger of %s of %s has %d leaves, as nodes of %s confirm, and does not continue this node's: the histories differ since %s. Find out which ledger is the network's. To continue from the other node's, restore a backup of it here. To continue from this node's, add --without-it",
			lacked.Node, lacked.Institution, lacked.Size, lacked.Confirmed, lacked.since())
	}
	return fmt.Errorf("data: %s of %s holds %d leaves, as nodes of %s confirm: %d more than this node, the first of %s. Add --fetch-from %s to fetch them first, or --without-it to lose them",
		lacked.Node, lacked.Institution, lacked.Size, lacked.Confirmed, lacked.Leaves, lacked.since(), lacked.Node)
}

func (lacked *MissingData) since() string {
	if lacked.Since.IsZero() {
		return "an unknown time"
	}
	return lacked.Since.UTC().Format("2006-01-02 15:04 UTC")
}

// findLackedData compares this node's data with the ledgers of all other running nodes.
func (info *RecoverInfo) findLackedData(ctx context.Context, cfg *Config, creds *Credentials, s *store.Store) error {
	ledgers, err := fetchPeerLedgers(ctx, cfg, creds, s)
	if err != nil {
		return err
	}
	logged, err := commandsInLog(cfg, s)
	if err != nil {
		return err
	}
	for _, peerLedger := range ledgers {
		defer peerLedger.Close()
		extra := findExtraData(ctx, peerLedger, s, logged)
		largest := &info.ProvenData
		if !peerLedger.IsCosigned() {
			largest = &info.ClaimedData
		}
		// Prefer a ledger that extends ours over a forked ledger, because only the former can be
		// fetched.
		if extra.Node != "" && (largest.Node == "" || largest.Forked && !extra.Forked || largest.Forked == extra.Forked && extra.Size > largest.Size) {
			*largest = extra
		}
	}
	return ctx.Err() // an interrupted comparison is incomplete
}

// fetchPeerLedgers returns the ledgers of all peers that respond with a signed size and root hash.
func fetchPeerLedgers(ctx context.Context, cfg *Config, creds *Credentials, s *store.Store) (signedLedgers []*peerledger.SignedLedger, err error) {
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

// loggedCommands is the set of hashes of commands that are in the raft log but not yet applied.
type loggedCommands map[risk.Hash]bool

// commandsInLog returns the commands that are in the raft log but not yet applied. There can be
// many after a crash. They are not lost, because recovery applies them first.
func commandsInLog(cfg *Config, s *store.Store) (loggedCommands, error) {
	commands := loggedCommands{}
	err := consensus.VisitUnapplied(filepath.Join(cfg.Data, "raft"), statemachine.ToConsensusPosition(s.Position()), func(e consensus.Entry) error {
		if e.Kind == consensus.Command {
			if entry, err := risk.DecodeEntry(e.Data); err == nil { // invalid entries never reach the ledger
				commands[risk.Hash(ledger.LeafHash(entry.Signed.Header))] = true
			}
		}
		return nil
	})
	return commands, err
}

func (logged loggedCommands) has(leaf *risk.Leaf) bool {
	return logged[risk.Hash(ledger.LeafHash(leaf.Header))]
}

// findExtraData describes the commands in the peer's ledger l that are in neither the local store
// nor the local raft log.
func findExtraData(ctx context.Context, l *peerledger.SignedLedger, s *store.Store, logged loggedCommands) MissingData {
	localHead := s.Head()
	lacked := MissingData{Node: l.Node.Name, Institution: l.Node.Institution, Size: l.Size, Confirmed: strings.Join(l.Cosigners, ", ")}
	from := localHead.Size
	switch relation, err := l.Compare(ctx, localHead, s.Hashes); {
	case err != nil && l.Size > localHead.Size:
		lacked.Leaves = l.Size - localHead.Size // the peer stopped responding
		return lacked
	case err != nil, relation == peerledger.Equal, relation == peerledger.Shorter:
		return MissingData{}
	case relation == peerledger.Forked:
		lacked.Forked = true
		from = countCommonLeaves(ctx, l, localHead, s.Hashes)
	case len(logged) > 0:
		from = searchFirst(from, l.Size, func(index uint64) bool {
			leaf, err := l.Leaf(ctx, index)
			return err != nil || !logged.has(leaf)
		})
	}
	if lacked.Leaves = l.Size - from; lacked.Leaves == 0 {
		return MissingData{} // all of them are in the raft log
	}
	if first, err := l.Leaf(ctx, from); err == nil {
		lacked.Since = time.UnixMilli(first.At)
	}
	return lacked
}

// countCommonLeaves returns the length of the common prefix of two ledgers. A part that cannot be
// read counts as different.
func countCommonLeaves(ctx context.Context, l *peerledger.SignedLedger, localHead risk.Head, hashes ledger.HashReader) uint64 {
	peerHashes := l.Hashes(ctx)
	return searchFirst(1, min(localHead.Size, l.Size), func(size uint64) bool {
		localRoot, err := ledger.RootAt(size, hashes)
		peerRoot, readErr := ledger.RootAt(size, peerHashes)
		return err != nil || readErr != nil || localRoot != peerRoot
	}) - 1
}

// searchFirst is like sort.Search for the range [from, to).
func searchFirst(from, to uint64, matches func(n uint64) bool) uint64 {
	return from + uint64(sort.Search(int(to-from), func(i int) bool { return matches(from + uint64(i)) }))
}
