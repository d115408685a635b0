package recordlog

import "github.com/risknet/risknet/internal/sys/prefetch"

// secondKeysPerWord lets about one absent key in 1,000 pass, because an approval may search a hundred segments.
const secondKeysPerWord = 2

// sealedKeys holds the second keys of a sealed segment in memory, for a log with [Options.MoreKeys].
// Derived keys make a digest ten times as large, and it is built only after hundreds of searches in the file.
type sealedKeys struct {
	filter keyFilter
	list   *keyList // only for the newest sealed segment, because the key that is sought was usually just written
}

// keepSecondKeys must be called before s, the segment of l.index, is added to the sealed ones. It requires l.writeMu.
func (l *Log) keepSecondKeys(s *segment) {
	if last := len(l.sealed) - 1; last >= 0 {
		if kept := l.sealed[last].secondKeys.Load(); kept != nil {
			l.sealed[last].secondKeys.Store(&sealedKeys{filter: kept.filter})
		}
	}
	l.mu.Lock()
	list := l.index.snapshot().secondKeys
	l.mu.Unlock()
	s.secondKeys.Store(&sealedKeys{filterOf(list.keys), &list})
}

func filterOf(keys []uint64) keyFilter {
	filter := make(keyFilter, len(keys)/secondKeysPerWord+1)
	for _, key := range keys {
		filter.add(key)
	}
	return filter
}

// prefetchSecond lets the cache misses of the segments' filters overlap.
func prefetchSecond(segments []*segment, key uint64) {
	for _, s := range segments {
		if kept := s.secondKeys.Load(); kept != nil {
			word, _ := kept.filter.bitsOf(key)
			prefetch.Line(word)
		}
	}
}

// findSecond returns the offsets of the records with a second key. It returns false if only the index file can tell.
func (s *segment) findSecond(key uint64, limit int) (starts []uint32, isKnown bool) {
	switch kept := s.secondKeys.Load(); {
	case s.index != nil:
		starts, _ = s.index.secondKeys.find(key, limit) // only a file can fail
	case kept == nil:
		return nil, false
	case !kept.filter.mayContain(key):
	case kept.list == nil:
		return nil, false
	default:
		starts, _ = kept.list.find(key, limit)
	}
	return starts, true
}
