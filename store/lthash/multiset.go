package lthash

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"

	"github.com/zeebo/blake3"
)

// Multiset holds the number of elements and the sum of their keyed hashes, modulo 2^128. The order
// of the elements does not matter, so two scans of a state can be compared without storing the
// elements.
//
// The key is secret, so an attacker who forges a snapshot cannot construct different elements with
// the same sum. The construction is MSet-Add-Hash by Clarke, Devadas, van Dijk, Gassend and Suh
// (Incremental Multiset Hash Functions and Their Application to Memory Integrity Checking, 2003),
// instantiated with keyed BLAKE3.
type Multiset struct{ Count, low, high uint64 }

// KeyedHasher hashes elements with a random key that is never stored. It is not safe for concurrent
// use.
type KeyedHasher struct {
	hasher *blake3.Hasher
	bytes  [16]byte
}

// NewKeyedHasher returns a hasher with a new key.
func NewKeyedHasher() *KeyedHasher {
	key := make([]byte, 0, 32)
	for range 4 {
		key = binary.BigEndian.AppendUint64(key, maphash.Bytes(maphash.MakeSeed(), nil))
	}
	hasher, err := blake3.NewKeyed(key)
	if err != nil {
		panic(err) // cannot happen, because the key has 32 bytes
	}
	return &KeyedHasher{hasher: hasher}
}

// Clone returns a hasher with the same key, for another goroutine.
func (k *KeyedHasher) Clone() *KeyedHasher { return &KeyedHasher{hasher: k.hasher.Clone()} }

// Add adds an element.
func (m *Multiset) Add(k *KeyedHasher, element []byte) {
	k.hasher.Reset()
	_, _ = k.hasher.Write(element) // writing to a hash never fails
	_, _ = k.hasher.Digest().Read(k.bytes[:])
	var carry uint64
	m.low, carry = bits.Add64(m.low, binary.LittleEndian.Uint64(k.bytes[:]), 0)
	m.high, _ = bits.Add64(m.high, binary.LittleEndian.Uint64(k.bytes[8:]), carry)
	m.Count++
}

// Join adds the elements of another multiset, which must have the same key.
func (m *Multiset) Join(other *Multiset) {
	var carry uint64
	m.low, carry = bits.Add64(m.low, other.low, 0)
	m.high, _ = bits.Add64(m.high, other.high, carry)
	m.Count += other.Count
}
