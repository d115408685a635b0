package attempts

import (
	"math/bits"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Identifiers holds the first identifiers of payer and payee. Each has its role and kind above hashBits bits of
// its hash. Unused elements are zero.
type Identifiers [6]uint32

const hashBits = 26

// Add adds an identifier if there is room.
func (ids *Identifiers) Add(role risk.Role, kind risk.Kind, hash uint64) {
	slot := uint32(kind) << 1
	if role == risk.RolePayer {
		slot++
	}
	ids.Put(slot<<hashBits | uint32(MixBits(hash))&(1<<hashBits-1))
}

// Put adds an element of other Identifiers.
func (ids *Identifiers) Put(id uint32) {
	for i, known := range ids {
		if known == 0 || known == id {
			ids[i] = id
			return
		}
	}
}

// Standing returns the best standing among the identifiers of a role. If there are none, it is that of an address.
func (ids *Identifiers) Standing(role risk.Role) payment.Standing {
	best := payment.Address
	for _, id := range ids {
		if slot := id >> hashBits; id != 0 && (slot&1 == 1) == (role == risk.RolePayer) {
			best = min(best, payment.StandingOf(role, risk.Kind(slot>>1)))
		}
	}
	return best
}

// differs reports whether both have an identifier of the same role and kind that the other lacks.
func (ids *Identifiers) differs(other *Identifiers) bool {
	for _, a := range ids {
		if a == 0 || slices.Contains(other[:], a) {
			continue
		}
		for _, b := range other {
			if a>>hashBits == b>>hashBits && !slices.Contains(ids[:], b) {
				return true
			}
		}
	}
	return false
}

// mainPayee returns only the payee's identifier of the lowest kind, which is part of Check.Hash.
func (ids *Identifiers) mainPayee() (main Identifiers) {
	for _, id := range ids {
		if isPayee := id != 0 && id>>hashBits&1 == 0; isPayee && (main[0] == 0 || id < main[0]) {
			main[0] = id
		}
	}
	return main
}

// hash does not depend on the order of the identifiers.
func (ids *Identifiers) hash() (sum uint64) {
	for _, id := range ids {
		sum += MixBits(uint64(id))
	}
	return sum
}

// MixBits scrambles a hash, because test tokens differ in only a few bits. It is part of saved data, like [MixHashes].
func MixBits(p uint64) uint64 {
	p ^= p >> 32
	p *= 0x9e3779b97f4a7c15
	return p ^ p>>29
}

// MixHashes combines a and b into a hash that depends on all of their bits.
func MixHashes(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xd6e8feb86659fd93)
	return high ^ low
}
