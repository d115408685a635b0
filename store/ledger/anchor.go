package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
)

// Anchor records the largest head that a node has signed. The node keeps it outside its data
// directory, to notice if the directory was replaced by an older copy.
type Anchor struct {
	Network  [32]byte
	Node     [16]byte
	Size     uint64 // number of leaves in the tree
	Root     Hash   // root hash of this tree
	LogIndex uint64 // last entry in the node's log
	Term     uint64 // last term of the node's log
}

// The encoding of an anchor has a version byte, the fields in order, with numbers in 8 bytes
// big-endian, and the SHA-256 of all this. The checksum detects damage, but not forgery, because
// anybody who can write the file can compute it.
const (
	anchorVersion = 1
	anchorBody    = 1 + 32 + 16 + 8 + 32 + 8 + 8

	// AnchorLength is the length of an encoded anchor in bytes.
	AnchorLength = anchorBody + sha256.Size
)

// MarshalBinary encodes the anchor. It never returns an error.
func (a Anchor) MarshalBinary() ([]byte, error) {
	data := make([]byte, 0, AnchorLength)
	data = append(data, anchorVersion)
	data = append(data, a.Network[:]...)
	data = append(data, a.Node[:]...)
	data = binary.BigEndian.AppendUint64(data, a.Size)
	data = append(data, a.Root[:]...)
	data = binary.BigEndian.AppendUint64(data, a.LogIndex)
	data = binary.BigEndian.AppendUint64(data, a.Term)
	sum := sha256.Sum256(data)
	return append(data, sum[:]...), nil
}

// ParseAnchor decodes an anchor, and refuses any other data.
func ParseAnchor(data []byte) (Anchor, error) {
	if len(data) != AnchorLength {
		return Anchor{}, fmt.Errorf("anchor has %d bytes, not %d; it is damaged or not an anchor", len(data), AnchorLength)
	}
	if data[0] != anchorVersion {
		return Anchor{}, fmt.Errorf("anchor has version %d; this binary reads version %d", data[0], anchorVersion)
	}
	if sha256.Sum256(data[:anchorBody]) != [sha256.Size]byte(data[anchorBody:]) {
		return Anchor{}, errors.New("anchor is damaged: its checksum does not match")
	}
	var a Anchor
	rest := data[1:]
	rest = rest[copy(a.Network[:], rest):]
	rest = rest[copy(a.Node[:], rest):]
	a.Size, rest = binary.BigEndian.Uint64(rest), rest[8:]
	rest = rest[copy(a.Root[:], rest):]
	a.LogIndex, rest = binary.BigEndian.Uint64(rest), rest[8:]
	a.Term = binary.BigEndian.Uint64(rest)
	if a.Size > MaxSize {
		return Anchor{}, fmt.Errorf("anchor size %d %w", a.Size, errTooLarge)
	}
	return a, nil
}
