// Package lthash computes hashes of multisets of records. When one record changes, the hash can be
// updated without reading the other records. There are two hashes. [Lanes] is a cryptographic hash.
// Its digest is part of the ledger, so all replicas must agree on it. [Multiset] is a cheaper hash
// for use within a single process.
package lthash

import (
	"crypto/sha256"
	"encoding/binary"

	zeebo "github.com/zeebo/blake3"
	"lukechampine.com/blake3"

	"github.com/risknet/risknet/risk"
)

// Lanes is the state of an LtHash, a hash of a multiset. It consists of 1,024 lanes of 16 bits.
// Each record is hashed to an "element", which also has 1,024 lanes. Adding a record adds its
// element lane by lane, modulo 2^16. The result does not depend on the order in which records are
// added and removed.
//
// The construction is by Bellare and Micciancio (A New Paradigm for Collision-Free Hashing, 1997),
// with the parameters of Lewi, Kim, Maykov and Weis (Securing Update Propagation with Homomorphic
// Hashing, 2019). Elements are computed with BLAKE3. AES in counter mode would be faster, but it is
// not a hash function.
//
//	element = BLAKE3-XOF(u16 key length | key | value), 2,048 bytes
//	lane i  = bytes 2i and 2i+1, little-endian
//	digest  = SHA-256("risknet/v1 state\0" | lanes)
//
// In memory, four lanes share a word.
type Lanes [laneWords]uint64

// Size is the size of encoded [Lanes] in bytes.
const Size = 2048

const laneWords = Size / 8

// Hasher computes the elements of records. It is not safe for concurrent use.
type Hasher struct {
	record []byte
	hash   *blake3.Hasher
	narrow *zeebo.Hasher // if set, it replaces hash
	bytes  [Size]byte
}

// NewHasher returns a new hasher. It needs lukechampine.com/blake3 1.5.3 or later. Older versions
// do not clear the vector registers (VZEROUPPER) after their AVX-512 code, which makes the next
// SHA-256 computation a hundred times slower. TestDigestIsNotSlowedByElements detects that.
func NewHasher() *Hasher { return &Hasher{hash: blake3.New(Size, nil)} }

// NewBackgroundHasher returns a slower hasher that uses no 512-bit instructions. On some Intel processors, even
// their occasional use slows down all other work on the core.
func NewBackgroundHasher() *Hasher { return &Hasher{narrow: zeebo.New()} }

// expand computes the element of a record into h.bytes. It concatenates the parts first, because
// one long write is faster than three short writes.
func (h *Hasher) expand(key, value []byte) {
	h.record = binary.BigEndian.AppendUint16(h.record[:0], uint16(len(key)))
	h.record = append(append(h.record, key...), value...)
	if h.narrow != nil {
		h.narrow.Reset()
		_, _ = h.narrow.Write(h.record)
		_, _ = h.narrow.Digest().Read(h.bytes[:])
		return
	}
	h.hash.Reset()
	_, _ = h.hash.Write(h.record) // writing to a hash never fails
	_, _ = h.hash.XOF().Read(h.bytes[:])
}

// Add adds a record to the multiset.
func (l *Lanes) Add(h *Hasher, key, value []byte) {
	h.expand(key, value)
	addElement(l, &h.bytes)
}

// Join adds all records of another multiset.
func (l *Lanes) Join(other *Lanes) {
	for i, b := range other {
		a := l[i]
		l[i] = ((a & lowBits) + (b & lowBits)) ^ ((a ^ b) & highBits)
	}
}

// Remove removes a record from the multiset.
func (l *Lanes) Remove(h *Hasher, key, value []byte) {
	h.expand(key, value)
	subtractElement(l, &h.bytes)
}

// Digest returns the digest of the multiset. Every ledger entry contains this digest of the state.
func (l *Lanes) Digest() risk.Hash {
	h := sha256.New()
	h.Write([]byte("risknet/v1 state\x00"))
	h.Write(l.Bytes())
	var sum risk.Hash
	h.Sum(sum[:0])
	return sum
}

// Bytes encodes the lanes.
func (l *Lanes) Bytes() []byte {
	dst := make([]byte, 0, Size)
	for _, word := range l {
		dst = binary.LittleEndian.AppendUint64(dst, word)
	}
	return dst
}

// Parse decodes the result of [Lanes.Bytes].
func Parse(b []byte) (l Lanes) {
	for i := range l {
		l[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	return l
}
