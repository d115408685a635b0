package ledger

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"
)

// Hash is the SHA-256 hash of a leaf, of a node or of a whole tree.
type Hash = [sha256.Size]byte

// MaxSize is the maximum number of leaves. Larger sizes from outside are refused, so no index can
// overflow.
const MaxSize = 1 << maxLevel

// maxLevel is the level of the root of a tree with MaxSize leaves. Leaves have level 0, and a node
// of level l is the root of 2^l leaves.
const maxLevel = 48

var errTooLarge = errors.New("is above 2^48 leaves, the largest tree")

// EmptyRoot returns the root of a tree without leaves, which is the SHA-256 of the empty string.
func EmptyRoot() Hash { return sha256.Sum256(nil) }

// LeafHash returns SHA-256(0x00 ‖ leaf).
func LeafHash(leaf []byte) Hash { return Hash(tlog.RecordHash(leaf)) }

// NodeHash returns SHA-256(0x01 ‖ left ‖ right).
func NodeHash(left, right Hash) Hash {
	return Hash(tlog.NodeHash(tlog.Hash(left), tlog.Hash(right)))
}

// HashReader reads the stored hashes with the given indexes into a slice of the same length. The
// indexes can be in any order.
//
// The stored hashes are those that [Edge.Append] returns, numbered from zero in the same order. So
// each subtree follows the leaf that completes it. For a tree of n leaves, all indexes are below
// [StoredCount](n).
type HashReader func(indexes []uint64, into []Hash) error

// StoredCount returns the number of stored hashes of a tree with this size. This is also the index
// of the first hash of the next leaf. The size may be at most MaxSize.
func StoredCount(size uint64) uint64 { return uint64(tlog.StoredHashCount(int64(size))) }

// StoredIndex returns the index of the hash of the n-th complete subtree of a level. Level 0 has
// the hashes of the leaves. The subtree must be below MaxSize.
func StoredIndex(level int, n uint64) uint64 {
	return uint64(tlog.StoredHashIndex(level, int64(n)))
}

// RootAt computes the root that the tree had at a size, from stored hashes.
func RootAt(size uint64, read HashReader) (Hash, error) {
	edge, err := EdgeAt(size, read)
	if err != nil {
		return Hash{}, err
	}
	return edge.Root(), nil
}

// tlogReader implements tlog's HashReader.
type tlogReader HashReader

func (read tlogReader) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	at := make([]uint64, len(indexes))
	for i, index := range indexes {
		at[i] = uint64(index)
	}
	into := make([]Hash, len(at))
	if err := read(at, into); err != nil {
		return nil, fmt.Errorf("read %d stored hashes: %w", len(at), err)
	}
	hashes := make([]tlog.Hash, len(into))
	for i, h := range into {
		hashes[i] = tlog.Hash(h)
	}
	return hashes, nil
}
