package exceptions

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"sync"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// bucketBits is the number of leading token bits that select the bucket.
const bucketBits = 10

func bucketIndex(token *risk.Token) int {
	return int(binary.BigEndian.Uint16(token[:]) >> (16 - bucketBits))
}

func bucketOf(set *check.Exceptions, index int) iter.Seq2[risk.Token, *check.Exception] {
	return set.Between(index<<(16-bucketBits), (index+1)<<(16-bucketBits))
}

// checksumOf must not change between releases, or nodes would keep refetching the same exceptions.
func checksumOf(token *risk.Token, e *check.Exception) uint64 {
	hash := binary.BigEndian.Uint64(token[:]) ^ uint64(e.Kind)
	for _, value := range [...]uint64{binary.BigEndian.Uint64(token[8:]), uint64(e.Changed), e.By, uint64(e.Expires), uint64(e.Advice)} {
		hash = (hash ^ value) * 0x9e3779b97f4a7c15
		hash ^= hash >> 32
	}
	return hash
}

// checksumCache keeps the bucket checksums of a set. They are needed every second, so neither a change nor the end
// of a record may cost a pass over the whole set.
type checksumCache struct {
	mu        sync.Mutex
	set       *check.Exceptions
	validFrom int64 // the clock may be set back
	sums      [1 << bucketBits]uint64
	// A checksum omits the records whose retention has ended, so it is valid only until the next one ends.
	validUntil [1 << bucketBits]int64
}

func (c *checksumCache) add(index int, token *risk.Token, e *check.Exception) {
	c.sums[index] += checksumOf(token, e)
	c.validUntil[index] = min(c.validUntil[index], e.Keep)
}

// currentWithSums returns the set and its checksums. An empty set has no checksums.
func (s *replicatedSet) currentWithSums() (*check.Exceptions, []uint64) {
	c := &s.checksums
	c.mu.Lock()
	defer c.mu.Unlock()
	set, now := s.currentSet(), s.Now().UnixMilli()
	for index := range c.sums {
		if c.set == set && c.validFrom <= now && now < c.validUntil[index] {
			continue
		}
		c.sums[index], c.validUntil[index] = 0, math.MaxInt64
		for token, e := range bucketOf(set, index) {
			if e.Keep > now {
				c.add(index, &token, e)
			}
		}
	}
	c.set, c.validFrom = set, now
	if c.sums == [len(c.sums)]uint64{} {
		return set, nil
	}
	return set, slices.Clone(c.sums[:])
}

// replaceSet stores the set that the changes have made of the current one, and updates the checksums. It requires s.mu.
func (s *replicatedSet) replaceSet(next *check.Exceptions, applied []check.ExceptionChange) {
	c := &s.checksums
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.set.Swap(next) != c.set {
		return
	}
	changed := map[check.Key]bool{} // several changes may name one token
	for i := range applied {
		for _, token := range applied[i].Tokens {
			changed[check.Key{Kind: applied[i].Kind, Token: token}] = true
		}
	}
	for key := range changed {
		index := bucketIndex(&key.Token)
		if old := c.set.Lookup(key); old != nil && old.Keep > c.validFrom {
			c.sums[index] -= checksumOf(&key.Token, old)
		}
		c.add(index, &key.Token, next.Lookup(key))
	}
	c.set = next
}
