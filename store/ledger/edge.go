package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"
)

// Edge is the right edge of a tree: the roots of the complete subtrees into which its leaves can be
// divided, one for each bit that is set in the size. It is enough to append leaves and to compute
// the root.
//
// The zero Edge is an empty tree. An Edge has about 1.5 KB, and copies are independent. Two edges
// are equal (==) if their trees are equal.
type Edge struct {
	size uint64
	// roots[l] is the root of a subtree with 2^l leaves if bit l of size is set, or zero.
	roots [maxLevel + 1]Hash
}

// Size returns the number of leaves.
func (e *Edge) Size() uint64 { return e.size }

// Root returns the root hash of the tree. It is [EmptyRoot] if there are no leaves.
func (e *Edge) Root() Hash {
	if e.size == 0 {
		return EmptyRoot()
	}
	level := bits.TrailingZeros64(e.size)
	root := e.roots[level]
	for rest := e.size & (e.size - 1); rest != 0; rest &= rest - 1 {
		root = NodeHash(e.roots[bits.TrailingZeros64(rest)], root)
	}
	return root
}

// Append adds a leaf with this hash. It appends to stored the hashes that are now complete: the
// leaf's own, and that of each subtree that it completes, from the lowest up. They belong at
// consecutive indexes, from [StoredCount] of the previous size on. On average there are two. A
// caller can pass the same slice again to save allocations.
func (e *Edge) Append(stored []Hash, leaf Hash) []Hash {
	stored = append(stored, leaf)
	// To add a leaf is like adding 1 to a binary number. Each carried bit is a left
	// sibling, which is joined with this subtree.
	level, h := 0, leaf
	for e.size>>level&1 == 1 {
		h = NodeHash(e.roots[level], h)
		e.roots[level] = Hash{} // equal trees must be equal with ==
		stored = append(stored, h)
		level++
	}
	e.roots[level] = h
	e.size++
	return stored
}

// EdgeAt computes the edge that the tree had at a size, from stored hashes.
func EdgeAt(size uint64, read HashReader) (Edge, error) {
	if size > MaxSize {
		return Edge{}, fmt.Errorf("tree size %d %w", size, errTooLarge)
	}
	levels := levelsOf(size)
	if len(levels) == 0 {
		return Edge{}, nil
	}
	indexes := make([]uint64, len(levels))
	for i, level := range levels {
		// This is the last complete subtree of its level.
		indexes[i] = StoredIndex(level, size>>level-1)
	}
	hashes := make([]Hash, len(levels))
	if err := read(indexes, hashes); err != nil {
		return Edge{}, fmt.Errorf("read the edge at size %d: %w", size, err)
	}
	edge := Edge{size: size}
	for i, level := range levels {
		edge.roots[level] = hashes[i]
	}
	return edge, nil
}

// levelsOf returns the bits that are set in a size, the highest first. This is the order of the
// subtrees from left to right.
func levelsOf(size uint64) []int {
	levels := make([]int, 0, bits.OnesCount64(size))
	for ; size != 0; size &= size - 1 {
		levels = append(levels, bits.TrailingZeros64(size))
	}
	slices.Reverse(levels)
	return levels
}

// The encoding of an edge has a version byte, the size in 8 bytes big-endian, and the roots of the
// subtrees from left to right, one for each bit that is set in the size.
const (
	edgeVersion = 1
	edgeHeader  = 1 + 8
)

// MarshalBinary encodes the edge. It never returns an error.
func (e *Edge) MarshalBinary() ([]byte, error) {
	levels := levelsOf(e.size)
	data := make([]byte, 0, edgeHeader+len(levels)*len(Hash{}))
	data = append(data, edgeVersion)
	data = binary.BigEndian.AppendUint64(data, e.size)
	for _, level := range levels {
		data = append(data, e.roots[level][:]...)
	}
	return data, nil
}

// ParseEdge decodes an edge, and refuses any other data. The caller must verify the hashes by
// comparing the root.
func ParseEdge(data []byte) (Edge, error) {
	if len(data) < edgeHeader {
		return Edge{}, errors.New("edge is cut short: the version and size take 9 bytes")
	}
	if data[0] != edgeVersion {
		return Edge{}, fmt.Errorf("edge has version %d; this binary reads version %d", data[0], edgeVersion)
	}
	edge := Edge{size: binary.BigEndian.Uint64(data[1:])}
	if edge.size > MaxSize {
		return Edge{}, fmt.Errorf("edge size %d %w", edge.size, errTooLarge)
	}
	levels, rest := levelsOf(edge.size), data[edgeHeader:]
	if want := len(levels) * len(Hash{}); len(rest) != want {
		return Edge{}, fmt.Errorf("edge of %d leaves has %d bytes of hashes, not %d", edge.size, len(rest), want)
	}
	for _, level := range levels {
		edge.roots[level] = Hash(rest)
		rest = rest[len(Hash{}):]
	}
	return edge, nil
}

// Subtree is one complete subtree of the edge: the subtree number N of those with 2^Level leaves.
type Subtree struct {
	Level int
	N     uint64
	Hash  Hash
}

// Subtrees returns the subtrees of the edge from left to right. If they are stored at their
// [StoredIndex], [EdgeAt] can compute the edge at this size.
func (e *Edge) Subtrees() []Subtree {
	levels := levelsOf(e.size)
	list := make([]Subtree, len(levels))
	for i, level := range levels {
		list[i] = Subtree{Level: level, N: e.size>>level - 1, Hash: e.roots[level]}
	}
	return list
}
