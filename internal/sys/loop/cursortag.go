package loop

import (
	"crypto/sha256"
	"encoding/binary"
)

// A CursorTag identifies the sequence in which a cursor is a position, so that a node can recognize
// the cursors of other nodes. A tagged cursor has 53 bits, which every JSON parser reads exactly:
//
//	a set bit | 32 bits of position | 20 bits of hash
//
// The set bit makes it larger than any plain position. The zero tag stands for plain positions.
type CursorTag uint64

const (
	taggedBit = 1 << 52
	hashBits  = 20
	hashMask  = 1<<hashBits - 1
)

// NewCursorTag returns the tag of the sequence with the given name. One pair of names in a million
// shares a tag.
func NewCursorTag(sequence string) CursorTag {
	hash := sha256.Sum256([]byte(sequence))
	return CursorTag(taggedBit | binary.BigEndian.Uint64(hash[:])&hashMask)
}

// Cursor returns the cursor of a position. It rises with the position.
func (t CursorTag) Cursor(position uint64) uint64 {
	if t == 0 {
		return position
	}
	return uint64(t) + position<<hashBits
}

// SplitCursor is the inverse of [CursorTag.Cursor].
func SplitCursor(cursor uint64) (tag CursorTag, position uint64) {
	if cursor < taggedBit {
		return 0, cursor
	}
	return CursorTag(taggedBit | cursor&hashMask), (cursor - taggedBit) >> hashBits
}
