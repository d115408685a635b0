package store

import (
	"context"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/store/ledger"
)

// ErrNotHeld means that this replica does not have the requested leaves. Ask another replica, or
// request a smaller ledger size.
var ErrNotHeld = errors.New("this node does not have the requested ledger leaves")

// ReadChunk returns the leaves that precede the index before, back to the start of their tile (a
// group of 256 leaves). It returns fewer if this replica lacks some, or if they are large. It is
// safe for concurrent use.
func (s *Store) ReadChunk(before uint64) (*Chunk, error) {
	var c *Chunk
	err := s.queryNewest(func(m *meta, txn *badger.Txn) (err error) {
		c, err = readChunk(m, txn, before)
		return err
	})
	return c, err
}

func readChunk(m *meta, txn *badger.Txn, before uint64) (*Chunk, error) {
	firstStoredLeaf := m.gen.firstStoredLeaf.Load()
	if before <= firstStoredLeaf || before > m.head.Size {
		return nil, fmt.Errorf("%w: leaves before %d were requested, but the available range is [%d, %d)", ErrNotHeld, before, firstStoredLeaf, m.head.Size)
	}
	from, size := before, 0
	var leaves [][]byte // from the last to the first
	for tile := (before - 1) / ledger.TileWidth * ledger.TileWidth; from > max(tile, firstStoredLeaf); from-- {
		leaf, err := m.gen.leaf(txn, from-1)
		if err != nil {
			return nil, err
		}
		if leaf == nil {
			return nil, fmt.Errorf("%w: leaf %d is missing", ErrDamaged, from-1)
		}
		if size += len(leaf); size > chunkBytes {
			break
		}
		leaves = append(leaves, leaf)
	}
	edge, err := ledger.EdgeAt(from, m.gen.hashes(txn))
	if err != nil {
		return nil, err
	}
	c := &Chunk{From: from, Leaves: make([][]byte, len(leaves))}
	for i, leaf := range leaves {
		c.Leaves[len(leaves)-1-i] = leaf
	}
	c.Edge, err = edge.MarshalBinary()
	return c, err
}

// AddChunk verifies a chunk and stores its leaves, so that the local ledger begins at c.From. If
// the chunk is invalid, AddChunk returns [ErrChunk] and changes nothing. If the chunk does not end
// where the local ledger begins, it returns [ErrNotHeld]. It is safe for concurrent use, even
// during Apply.
func (s *Store) AddChunk(before uint64, c *Chunk) error {
	if err := s.WaitForChecksums(context.Background()); err != nil {
		return err
	}
	return s.committed.Load().gen.addChunk(before, c)
}

// addChunk writes at g.base, the version at which the state was opened, so that all readers see the
// chunk. Writing at an old version is safe, because these keys never had another value.
func (g *generation) addChunk(before uint64, c *Chunk) (err error) {
	g.chunkMu.Lock()
	defer g.chunkMu.Unlock()
	g.openMu.RLock()
	defer g.openMu.RUnlock()
	if g.closed {
		return ErrVersionGone
	}
	defer g.recoverBadgerPanic(&err)
	if from := g.firstStoredLeaf.Load(); before != from {
		return fmt.Errorf("%w: the local ledger begins at %d, but the chunk ends at %d", ErrNotHeld, from, before)
	}
	txn := g.db.NewTransactionAt(g.versionAtOpen, true)
	defer txn.Discard()
	trustedEdge, err := ledger.EdgeAt(before, g.hashes(txn))
	if err != nil {
		return err
	}
	startEdge, hashes, err := c.verifyAgainstEdge(&trustedEdge)
	if err != nil {
		return err
	}
	if err := putChunk(txn, before, c, &startEdge, hashes); err != nil {
		return err
	}
	// If we crash here, the chunk is not stored, and is fetched again.
	fault.Point("store: chunk before commit")
	if err := txn.CommitAt(g.versionAtOpen, nil); err != nil {
		return fmt.Errorf("commit a chunk: %w", err)
	}
	// If we crash here, the chunk is stored. If the machine has lost unsynced data,
	// this chunk and the older ones are fetched again.
	fault.Point("store: chunk after commit")
	g.firstStoredLeaf.Store(c.From)
	return nil
}

func putChunk(txn *badger.Txn, before uint64, c *Chunk, startEdge *ledger.Edge, hashes []ledger.Hash) error {
	for i, leaf := range c.Leaves {
		if err := txn.Set(numberedKey(prefixLeaf, c.From+uint64(i)), leaf); err != nil {
			return err
		}
	}
	at := ledger.StoredCount(c.From)
	for i := range hashes {
		if err := txn.Set(numberedKey(prefixHash, at+uint64(i)), hashes[i][:]); err != nil {
			return err
		}
	}
	for _, t := range startEdge.Subtrees() {
		if err := txn.Set(numberedKey(prefixHash, ledger.StoredIndex(t.Level, t.N)), append([]byte(nil), t.Hash[:]...)); err != nil {
			return err
		}
	}
	return txn.Set(numberedKey(prefixChunk, before), numberedKey(prefixChunk, c.From)[1:])
}

// findFirstStoredLeaf returns the index of the first leaf on disk. It starts at the installed image's leaf
// and follows the chunks backward, using the start index that each one records. If a chunk was
// lost, the search ends there, and the older chunks are fetched again.
func findFirstStoredLeaf(m *meta, txn *badger.Txn) (uint64, error) {
	for from := m.initialFirstLeaf; ; {
		raw, err := get(txn, numberedKey(prefixChunk, from))
		if err != nil || raw == nil {
			return from, err
		}
		next, ok := readNumber(raw)
		if !ok || next >= from {
			return 0, fmt.Errorf("%w: the chunk before leaf %d begins at %x", ErrDamaged, from, raw)
		}
		from = next
	}
}
