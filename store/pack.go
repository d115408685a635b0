package store

import (
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// The ledger is a Merkle tree whose leaves are commands. Leaves are never deleted, and most are
// small and similar. For example, a signed command that imports a single listing takes 300
// bytes, half of which are the same in every such command.
//
// A tile is a group of 256 consecutive leaves. Once two complete tiles follow it, a tile is
// compressed into a single record, called a pack. Tree hashes that can be recomputed from the pack
// are deleted. The key and value of a pack are:
//
//	P | u64 tile  ->  zstd(ledger.EncodeEntries of its 256 leaves)
//
// Packing halves the ledger's size on disk and is invisible to readers. It happens inside the
// transactions that apply commands, so no version of the database lacks a leaf. If an older release
// left a backlog of unpacked tiles, each transaction packs a few of them.
const (
	// firstProtocolWithPacks is the first protocol version that packs leaves. Under earlier versions, an
	// operator may still downgrade to a release that cannot read packs.
	firstProtocolWithPacks = 5

	// maxPackBytes is the maximum uncompressed size of a pack. Larger tiles stay unpacked: large
	// commands have little in common, and a pack must fit in a transaction along with other
	// changes.
	maxPackBytes = maxUnpackedBytes

	// maxPacksAtOnce is the maximum number of tiles that one transaction packs.
	maxPacksAtOnce = 4

	// deletedHashesPerTile is the number of hashes below the root of a tile. They are deleted when the tile
	// is packed.
	deletedHashesPerTile = 2*ledger.TileWidth - 2

	// tileLevel is the level of a tile's root in the tree.
	tileLevel = 8
)

// packing tracks the progress of packing. It is used only by the goroutine that applies entries.
type packing struct {
	hasBegun bool // nextTile has been initialized
	nextTile uint64
}

// packLeaves packs up to maxPacksAtOnce tiles that are old enough. It does nothing while the ledger
// is still being copied from other nodes.
func (c *stateTxn) packLeaves() error {
	// gen.firstStoredLeaf is above 0 while older leaves are still being fetched.
	gen, current := c.meta.gen, c.store.committed.Load()
	if c.store.opts.StateOnly || gen.firstStoredLeaf.Load() > 0 || !gen.packing.isDue(current.head.Size) {
		return nil
	}
	if network, err := risk.LoadNetwork(&reader{meta: current}); err != nil || network == nil || network.Protocol < firstProtocolWithPacks {
		return err
	}
	txn := gen.db.NewTransactionAt(current.version(), false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefixLeaf}})
	defer it.Close()
	if !gen.packing.hasBegun {
		it.Rewind()
		if !it.Valid() {
			return nil // no leaves; VerifyAll reports this
		}
		first, _ := readNumber(it.Item().Key()[1:])
		gen.packing = packing{hasBegun: true, nextTile: first / ledger.TileWidth}
	}
	for n := 0; n < maxPacksAtOnce && gen.packing.isDue(current.head.Size); n++ {
		leaves, err := tileToPack(it, gen.packing.nextTile)
		if err != nil {
			return err
		}
		if leaves != nil {
			if packed, err := c.packTile(gen.packing.nextTile, leaves); err != nil || !packed {
				return err
			}
		}
		gen.packing.nextTile++
	}
	return nil
}

// isDue reports whether two complete tiles follow nextTile in a ledger of the given size.
func (p *packing) isDue(size uint64) bool { return (p.nextTile+3)*ledger.TileWidth <= size }

// tileToPack reads the leaves of a tile. It returns nil if the tile cannot be packed, because
// leaves are missing or too large.
func tileToPack(it *badger.Iterator, tile uint64) ([][]byte, error) {
	leaves, size := make([][]byte, 0, ledger.TileWidth), 0
	for it.Seek(numberedKey(prefixLeaf, tile*ledger.TileWidth)); it.Valid() && len(leaves) < ledger.TileWidth; it.Next() {
		index, ok := readNumber(it.Item().Key()[1:])
		if !ok || index != tile*ledger.TileWidth+uint64(len(leaves)) {
			return nil, nil
		}
		leaf, err := it.Item().ValueCopy(nil)
		if err != nil {
			return nil, err
		}
		if size += len(leaf); size > maxPackBytes-2*ledger.TileWidth {
			return nil, nil
		}
		leaves = append(leaves, leaf)
	}
	if len(leaves) < ledger.TileWidth {
		return nil, nil
	}
	return leaves, nil
}

// packTile replaces a tile's leaves and hashes with a pack. It returns false if the pack does not
// fit in this transaction.
func (c *stateTxn) packTile(tile uint64, leaves [][]byte) (done bool, err error) {
	bundle, err := ledger.EncodeEntries(leaves)
	if err != nil {
		return false, err
	}
	pack := CompressPack(bundle)
	db := c.meta.gen.db
	writes := int64(1 + len(leaves) + deletedHashesPerTile)
	if c.bytes+int64(len(pack))+writes*(9+entryOverhead) > db.MaxBatchSize()*9/10 || c.writes+writes > db.MaxBatchCount()*9/10 {
		return false, nil
	}
	if err := c.set(numberedKey(prefixPack, tile), pack); err != nil {
		return false, err
	}
	first := tile * ledger.TileWidth
	for i := range uint64(len(leaves)) {
		if err := c.delete(numberedKey(prefixLeaf, first+i)); err != nil {
			return false, err
		}
	}
	for i := range uint64(deletedHashesPerTile) {
		if err := c.delete(numberedKey(prefixHash, ledger.StoredCount(first)+i)); err != nil {
			return false, err
		}
	}
	return true, nil
}

// unpackedTile is a decoded pack.
type unpackedTile struct {
	tile   uint64
	leaves [][]byte
	hashes []ledger.Hash // the deleted hashes in index order, then the root
}

// unpack reads and decodes the pack of a tile. It returns nil if the tile is not packed.
func unpack(txn *badger.Txn, tile uint64) (*unpackedTile, error) {
	pack, err := get(txn, numberedKey(prefixPack, tile))
	if err != nil || pack == nil {
		return nil, err
	}
	decoded := &unpackedTile{tile: tile}
	bundle, err := decompressPack(pack)
	if err == nil {
		decoded.leaves, err = ledger.DecodeEntries(bundle, ledger.TileWidth)
	}
	if err != nil {
		return nil, damageErrorf("cannot decode the pack that starts at leaf %d: %w", tile*ledger.TileWidth, err)
	}
	var edge ledger.Edge // hash the tile as a separate tree
	for _, leaf := range decoded.leaves {
		decoded.hashes = edge.Append(decoded.hashes, ledger.LeafHash(leaf))
	}
	return decoded, nil
}

// unpack is like the function unpack, but caches the last tile, because callers often read
// consecutive leaves.
func (g *generation) unpack(txn *badger.Txn, tile uint64) (*unpackedTile, error) {
	if cached := g.unpacked.Load(); cached != nil && cached.tile == tile {
		return cached, nil
	}
	decoded, err := unpack(txn, tile)
	if decoded != nil {
		g.unpacked.Store(decoded)
	}
	return decoded, err
}

// leaf reads a leaf, whether it is packed or not. It returns nil if this replica does not have the
// leaf.
func (g *generation) leaf(txn *badger.Txn, index uint64) ([]byte, error) {
	leaf, err := get(txn, numberedKey(prefixLeaf, index))
	if err != nil || leaf != nil {
		return leaf, err
	}
	decoded, err := g.unpack(txn, index/ledger.TileWidth)
	if err != nil || decoded == nil {
		return nil, err
	}
	return decoded.leaves[index%ledger.TileWidth], nil
}

// hash reads a hash of the tree. It returns nil if this replica does not have the hash.
func (g *generation) hash(txn *badger.Txn, index uint64) ([]byte, error) {
	hash, err := get(txn, numberedKey(prefixHash, index))
	if err != nil || hash != nil {
		return hash, err
	}
	return g.packedHash(txn, index)
}

// hashes returns a function that reads hashes of the tree. A missing hash is an error.
func (g *generation) hashes(txn *badger.Txn) ledger.HashReader {
	return func(indexes []uint64, target []ledger.Hash) error {
		for i, index := range indexes {
			raw, err := g.hash(txn, index)
			if err != nil {
				return err
			}
			if len(raw) != len(target[i]) {
				return fmt.Errorf("%w: hash %d of the tree is missing", ErrDamaged, index)
			}
			copy(target[i][:], raw)
		}
		return nil
	}
}

// packedHash recomputes a hash that was deleted by packing. It returns nil for any other hash.
func (g *generation) packedHash(txn *badger.Txn, index uint64) ([]byte, error) {
	tile := index / (2 * ledger.TileWidth) // may be one too low, because n leaves have fewer than 2n hashes
	if index >= ledger.StoredCount((tile+1)*ledger.TileWidth) {
		tile++
	}
	offset := index - ledger.StoredCount(tile*ledger.TileWidth)
	if offset >= deletedHashesPerTile {
		return nil, nil
	}
	decoded, err := g.unpack(txn, tile)
	if err != nil || decoded == nil {
		return nil, err
	}
	return decoded.hashes[offset][:], nil
}
