package check

import (
	"math"
	"sync/atomic"
)

// statistics are written by those who change the view, and by checks that find a token in the filter.
// A check of unlisted subjects does not write to them.
type statistics struct {
	_ [64]byte // keeps them out of the cache line with the pointers that every check reads

	lookups               atomic.Uint64 // added in steps; see workspace.countLookups
	filterHits            atomic.Uint64
	falseHits             atomic.Uint64
	retries               atomic.Uint64
	damage                atomic.Uint64
	rulesFailed           atomic.Uint64
	builds                atomic.Uint64
	buildsFailed          atomic.Uint64
	falsePositiveRateBits atomic.Uint64 // bits of the false-positive rate of the newest base

	_ [64]byte
}

// Stats has the counts of a checker since it was made, and the current size of its filter.
type Stats struct {
	Lookups        uint64 // looked-up tokens; each query adds its own from time to time
	FilterHits     uint64 // tokens that the bloom filters did not exclude
	FalsePositives uint64 // filter hits that were not listed
	Retries        uint64 // checks that started again because their version was deleted
	Damage         uint64 // listed tokens for which the source has no listing
	RulesFailed    uint64 // rule sets that did not compile
	Builds         uint64
	BuildsFailed   uint64

	// FalsePositiveRate is measured on the newest base with random fingerprints.
	FalsePositiveRate float64

	Tokens int // listed tokens; approximate, because changes since the last build can count twice
	Recent int // changes since the last build
	Bytes  int // memory of the filter

	Seen int // subjects with counts of payments
}

// Stats returns counters and sizes for metrics.
func (c *Checker) Stats() Stats {
	n, f := &c.counters, &c.Load().filter
	s := Stats{
		Lookups: n.lookups.Load(), FilterHits: n.filterHits.Load(), FalsePositives: n.falseHits.Load(),
		Retries: n.retries.Load(), Damage: n.damage.Load(), RulesFailed: n.rulesFailed.Load(),
		Builds: n.builds.Load(), BuildsFailed: n.buildsFailed.Load(),
		FalsePositiveRate: math.Float64frombits(n.falsePositiveRateBits.Load()),
		Tokens:            len(f.base.fingerprints), Bytes: f.base.size(),
	}
	for _, l := range []*layer{f.recent, f.frozen} {
		if l != nil {
			s.Tokens += len(l.added.fingerprints) - len(l.removed)
			s.Recent += l.size()
			s.Bytes += l.added.size() + 17*len(l.removed)
		}
	}
	if d := c.config.Dynamics; d != nil {
		s.Seen = d.Subjects()
	}
	return s
}
