package recordlog

import (
	"math/bits"
	"slices"
	"sync/atomic"
)

// keysPerWord lets about 1% of the absent keys pass the filter. Each of them costs a read of the index.
const keysPerWord = 5

// keyFilter is a Bloom filter that has all bits of a key in one word.
type keyFilter []uint64

// bitsOf returns the word of a key, and its four bits in that word.
func (f keyFilter) bitsOf(key uint64) (word *uint64, mask uint64) {
	index, _ := bits.Mul64(key, uint64(len(f)))
	mixed := (key ^ key>>32) * 0x9e3779b97f4a7c15
	return &f[index], 1<<(mixed>>58) | 1<<(mixed>>52&63) | 1<<(mixed>>46&63) | 1<<(mixed>>40&63)
}

func (f keyFilter) add(key uint64) {
	word, mask := f.bitsOf(key)
	*word |= mask
}

func (f keyFilter) mayContain(key uint64) bool {
	word, mask := f.bitsOf(key)
	return *word&mask == mask
}

// indexDigest spares most reads of a sealed segment's index: an absent key needs none, and a present key one.
type indexDigest struct {
	filter   keyFilter
	lastKeys []uint64 // of each page
}

func readDigest(x *indexFile) (*indexDigest, error) {
	d := &indexDigest{filter: make(keyFilter, x.entries/keysPerWord+1)}
	for number := range x.pages() {
		page, err := x.read(number)
		if err != nil {
			return nil, err
		}
		for i := range page.len() {
			d.filter.add(page.key(i))
		}
		d.lastKeys = append(d.lastKeys, page.key(page.len()-1))
	}
	return d, nil
}

// find is like [indexFile.find].
func (d *indexDigest) find(x *indexFile, key uint64, limit int) ([]uint32, error) {
	number, _ := slices.BinarySearch(d.lastKeys, key)
	if number >= min(len(d.lastKeys), x.pages()) {
		return nil, nil
	}
	page, err := x.read(number)
	if err != nil {
		return nil, err
	}
	return x.collect(key, limit, number, page)
}

// pagesPerSearch is about what a search without a digest reads. Frequent keys make it miss its first guess.
const pagesPerSearch = 8

// digestCache holds the digest of a segment while it is searched often. The digest is built once the searches have
// cost as much as reading the whole index.
type digestCache struct {
	digest   atomic.Pointer[indexDigest]
	searches atomic.Int64
	isUsed   atomic.Bool // since the last call of freeIfIdle
}

// load returns the digest, or nil.
func (c *digestCache) load() *indexDigest {
	if !c.isUsed.Load() {
		c.isUsed.Store(true)
	}
	return c.digest.Load()
}

// rulesOut reports whether there is a digest, and the segment certainly lacks the key.
func (c *digestCache) rulesOut(key uint64) bool {
	digest := c.load()
	return digest != nil && !digest.filter.mayContain(key)
}

// recordSearch counts a search without a digest, and builds the digest when it is due.
func (c *digestCache) recordSearch(x *indexFile) error {
	if c.searches.Add(1) != int64(x.pages()/pagesPerSearch+1) {
		return nil
	}
	digest, err := readDigest(x)
	if err != nil {
		c.reset()
		return err
	}
	c.digest.Store(digest)
	return nil
}

// freeIfIdle frees the digest if no search has used it since the last call.
func (c *digestCache) freeIfIdle() {
	if !c.isUsed.Swap(false) {
		c.reset()
	}
}

func (c *digestCache) reset() {
	c.digest.Store(nil)
	c.searches.Store(0)
}
