package check

import "errors"

// indexBuilder collects the keys of a whole state for an index. There are many of them, and they
// come in the order of the store. So they are divided into parts by the highest bits of their
// fingerprints. Each part is then sorted and verified while it fits into the processor's cache.
// This takes 10 bytes for each key.
type indexBuilder struct {
	parts [builderParts]builderPart
	count int
}

const (
	partBits     = 8
	builderParts = 1 << partBits
	// A part grows by chunks, from firstChunk to maxChunk keys.
	firstChunk, maxChunk = 16, 4096
)

type builderPart struct {
	fingerprints [][]uint64
	sums         [][]ListingChecksum // in the same chunks as the fingerprints
}

func (b *indexBuilder) add(fingerprint uint64, sum ListingChecksum) {
	b.count++
	p := &b.parts[fingerprint>>(64-partBits)]
	last := len(p.fingerprints) - 1
	if last < 0 || len(p.fingerprints[last]) == cap(p.fingerprints[last]) {
		size := firstChunk
		if last >= 0 {
			size = min(maxChunk, 2*cap(p.fingerprints[last]))
		}
		p.fingerprints, p.sums = append(p.fingerprints, make([]uint64, 0, size)), append(p.sums, make([]ListingChecksum, 0, size))
		last++
	}
	p.fingerprints[last], p.sums[last] = append(p.fingerprints[last], fingerprint), append(p.sums[last], sum)
}

// appendTo appends the entries of a part to a list, in the order in which they came.
func (p *builderPart) appendTo(list []entry) []entry {
	for i, fingerprints := range p.fingerprints {
		for j, fingerprint := range fingerprints {
			list = append(list, entry{fingerprint: fingerprint, sum: p.sums[i][j]})
		}
	}
	return list
}

// build returns an index of all collected keys.
func (b *indexBuilder) build() *index {
	x := emptyIndex(baseBlocks(b.count))
	x.fingerprints, x.sums = make([]uint64, 0, b.count), make([]ListingChecksum, 0, b.count)
	var list []entry
	for i := range b.parts {
		list = sortEntries(b.parts[i].appendTo(list[:0]))
		x.appendEntries(list)
	}
	x.buildBuckets()
	return x
}

var errMisses = errors.New("the new filter misses a token that is listed")

// verify looks up all collected keys in the index.
func (b *indexBuilder) verify(x *index) error {
	for i := range b.parts {
		p := &b.parts[i]
		for j, fingerprints := range p.fingerprints {
			for k, fingerprint := range fingerprints {
				want := p.sums[j][k]
				if s, found := x.find(fingerprint); !found || !x.mayContain(fingerprint) || s.sum() != want && s.sum() != 0 {
					return errMisses
				}
			}
		}
	}
	return nil
}
