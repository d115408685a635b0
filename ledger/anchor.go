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

// AnchorRelation is the result of comparing a node's present head with its anchor.
type AnchorRelation uint8

// The results of [Anchor.Compare]. Only with the first two may a node continue under its identity.
const (
	Unmoved AnchorRelation = iota // the same head
	Ahead                         // a larger tree; the caller must still compare the root at the anchor's size
	Behind                        // a smaller tree, an older log or an older term, so the data is older
	Forked                        // the same size with another root, so the history differs
	Foreign                       // the anchor of another network or another node
)

var standingNames = [...]string{"unmoved", "ahead", "behind", "forked", "foreign"}

func (s AnchorRelation) String() string {
	if int(s) < len(standingNames) {
		return standingNames[s]
	}
	return fmt.Sprintf("standing(%d)", uint8(s))
}

// Compare compares the node's present head with its anchor. If the result is Ahead, the caller must
// also compare the anchor's root with [RootAt] the anchor's size, if it has the stored hashes,
// because the longer tree may have another history.
func (a Anchor) Compare(head Anchor) AnchorRelation {
	switch {
	case head.Network != a.Network || head.Node != a.Node:
		return Foreign
	case head.Size == a.Size && head.Root != a.Root:
		return Forked
	case head.Size < a.Size || head.LogIndex < a.LogIndex || head.Term < a.Term:
		return Behind
	case head == a:
		return Unmoved
	}
	return Ahead
}
