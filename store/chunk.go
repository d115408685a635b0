package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/risknet/risknet/store/ledger"
)

// Chunk has consecutive leaves of the ledger, for a replica that has got its state from an image,
// without the leaves. The receiver can verify a chunk: if its leaves are appended to its edge, the
// result must be the edge that the receiver already trusts. So chunks are sent from the newest to
// the oldest.
//
// A chunk has no bodies. They are part of the state and come with the image. If the state no longer
// has a body, it was destroyed and must not come back.
//
//	u8 version=1 | u64 from | u16 edge | u16 leaves { u16 leaf }
type Chunk struct {
	From   uint64   // index of the first leaf
	Edge   []byte   // the tree's right edge at size From; see ledger.Edge
	Leaves [][]byte // all of one tile
}

// ErrChunk means that a chunk is damaged or forged.
var ErrChunk = errors.New("the chunk of the ledger is damaged or forged")

func badChunk(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrChunk, fmt.Sprintf(format, args...))
}

const (
	chunkVersion = 1

	// chunkBytes is the maximum size of the leaves in a chunk, so that it fits into a
	// message and a transaction. A single leaf is always smaller.
	chunkBytes = 1 << 20

	// MaxChunkBytes is the maximum size of an encoded chunk.
	MaxChunkBytes = chunkBytes + 8<<10
)

// Encode returns the encoding of the chunk.
func (c *Chunk) Encode() []byte {
	dst := append(make([]byte, 0, c.size()), chunkVersion)
	dst = binary.BigEndian.AppendUint64(dst, c.From)
	dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(c.Edge))), c.Edge...)
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(c.Leaves)))
	for _, leaf := range c.Leaves {
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(leaf))), leaf...)
	}
	return dst
}

func (c *Chunk) size() int {
	n := 1 + 8 + 2 + len(c.Edge) + 2
	for _, leaf := range c.Leaves {
		n += 2 + len(leaf)
	}
	return n
}

// DecodeChunk decodes a chunk, and refuses any other data.
func DecodeChunk(data []byte) (*Chunk, error) {
	if len(data) > MaxChunkBytes {
		return nil, badChunk("it has %d bytes; at most %d are possible", len(data), MaxChunkBytes)
	}
	if len(data) < 9 || data[0] != chunkVersion {
		return nil, badChunk("it does not begin as one of version %d", chunkVersion)
	}
	c := &Chunk{From: binary.BigEndian.Uint64(data[1:])}
	edge, rest, ok := short(data[9:])
	if !ok || len(rest) < 2 {
		return nil, badChunk("it is cut short")
	}
	c.Edge = bytes.Clone(edge)
	count := int(binary.BigEndian.Uint16(rest))
	if count == 0 || count > ledger.TileWidth {
		return nil, badChunk("it has %d leaves; 1 to %d are possible", count, ledger.TileWidth)
	}
	rest = rest[2:]
	for range count {
		var leaf []byte
		if leaf, rest, ok = short(rest); !ok {
			return nil, badChunk("it is cut short")
		}
		c.Leaves = append(c.Leaves, bytes.Clone(leaf))
	}
	if len(rest) > 0 {
		return nil, badChunk("it has extra data after its end")
	}
	return c, nil
}

// short splits off a part that begins with its u16 length.
func short(b []byte) (part, rest []byte, ok bool) {
	if len(b) < 2 || len(b)-2 < int(binary.BigEndian.Uint16(b)) {
		return nil, nil, false
	}
	n := 2 + int(binary.BigEndian.Uint16(b))
	return b[2:n:n], b[n:], true
}

// verifyAgainstEdge verifies that the leaves lead to the trusted edge. It returns the data to store: the edge at
// From, and the hashes that the leaves complete.
func (c *Chunk) verifyAgainstEdge(trusted *ledger.Edge) (first ledger.Edge, hashes []ledger.Hash, err error) {
	before, count := trusted.Size(), uint64(len(c.Leaves))
	if count == 0 || count > ledger.TileWidth || c.From >= before || before-c.From != count {
		return first, nil, badChunk("it has %d leaves from %d on; wanted were those before %d", count, c.From, before)
	}
	if n := c.size(); n > MaxChunkBytes {
		return first, nil, badChunk("it has %d bytes; at most %d are possible", n, MaxChunkBytes)
	}
	if first, err = ledger.ParseEdge(c.Edge); err != nil {
		return first, nil, badChunk("its edge: %v", err)
	}
	if first.Size() != c.From {
		return first, nil, badChunk("its edge is of size %d, and its first leaf %d", first.Size(), c.From)
	}
	edge := first
	for _, leaf := range c.Leaves {
		hashes = edge.Append(hashes, ledger.LeafHash(leaf))
	}
	if edge != *trusted {
		return first, nil, badChunk("its leaves do not lead to the root at size %d", before)
	}
	return first, hashes, nil
}
