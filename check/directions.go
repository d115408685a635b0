package check

import (
	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/risk"
)

// The money that a subject pays and the money that it receives have separate counters. The direction that is usual for
// its kind uses the subject's own hash, which up to protocol 10 counts both. So those counts survive the upgrade.

// oppositeDirection is mixed into the hash for the other direction. It is part of the saved format.
const oppositeDirection = 0x6f70706f73697465

// usuallyReceives reports whether a kind identifies a merchant or one of its outlets. A company often pays too.
func usuallyReceives(kind risk.Kind) bool {
	return kind != risk.KindCompany && risk.IsOnPayeesSide(kind, risk.RoleOther)
}

// directedHash returns the hash of the counters for the subject's side of a payment. Zero stays zero.
func directedHash(s *Subject, hash uint64) uint64 {
	if hash == 0 || s.isOnPayeesSide() == usuallyReceives(s.Kind) {
		return hash
	}
	return max(1, attempts.MixHashes(hash, oppositeDirection))
}

// counterHash is directedHash once all nodes know both directions.
func (v *View) counterHash(s *Subject, hash uint64) uint64 {
	if v.predatesDuties() {
		return hash
	}
	return directedHash(s, hash)
}
