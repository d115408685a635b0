package check

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"

	"github.com/risknet/risknet/risk"
)

// hasher computes the 64-bit fingerprint of a key. Its coefficients are derived from a secret
// per-process seed, so an attacker cannot search for colliding tokens. Storing the filter would
// require writing the seed to disk, so the filter is rebuilt at each start.
//
// The method is multilinear hashing: multiply each part of the key by a secret 128-bit coefficient,
// add the products, and use the upper 64 bits. Two keys chosen without knowledge of the
// coefficients collide with probability 2^-64 (Lemire and Kaser, Strongly Universal String Hashing
// is Fast, The Computer Journal 57(11), 2014). A final, reversible mixing step spreads similar keys
// over the buckets. For a 17-byte key, this method is five times as fast as maphash.
type hasher struct{ kind, left, right, offset uint128 }

type uint128 struct{ high, low uint64 }

// times returns the lower 128 bits of the product.
func (a uint128) times(b uint64) uint128 {
	high, low := bits.Mul64(a.low, b)
	return uint128{high + a.high*b, low}
}

func (a uint128) add(b uint128) uint128 {
	low, carry := bits.Add64(a.low, b.low, 0)
	high, _ := bits.Add64(a.high, b.high, carry)
	return uint128{high, low}
}

func newHasher(seed maphash.Seed) hasher {
	number := func(i byte) uint128 {
		return uint128{maphash.Bytes(seed, []byte{i, 0}), maphash.Bytes(seed, []byte{i, 1})}
	}
	return hasher{number(0), number(1), number(2), number(3)}
}

func (h *hasher) fingerprint(k Key) uint64 { return h.fingerprintOf(k.Kind, &k.Token) }

// fingerprintOf is like fingerprint, but takes a pointer because copying a token is slower than
// hashing it.
func (h *hasher) fingerprintOf(kind risk.Kind, token *risk.Token) uint64 {
	sum := h.left.times(binary.LittleEndian.Uint64(token[:8])).
		add(h.right.times(binary.LittleEndian.Uint64(token[8:]))).
		add(h.kind.times(uint64(kind))).add(h.offset)
	p := sum.high
	p = (p ^ p>>32) * 0x9e3779b97f4a7c15
	return p ^ p>>29
}
