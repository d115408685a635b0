package loop

import (
	"iter"
	"time"
)

// maxSlowItems bounds a chunk whose slow items turn out to be slower than those before them.
const maxSlowItems = 100

// TimedChunks is like slices.Chunk, for a loop whose body has a time limit. The first chunk has at most one slow
// item. Each later chunk has about as many as fit into a third of the limit, judging by the chunk before it.
func TimedChunks[T any](items []T, maxItems int, limit time.Duration, isSlow func(T) bool) iter.Seq[[]T] {
	return func(yield func([]T) bool) {
		for rest, maxSlow := items, 1; len(rest) > 0; {
			size, slow := 0, 0
			for ; size < min(len(rest), maxItems) && (slow < maxSlow || !isSlow(rest[size])); size++ {
				if isSlow(rest[size]) {
					slow++
				}
			}
			start := time.Now()
			if !yield(rest[:size:size]) {
				return
			}
			fitting := int(limit / 3 * time.Duration(slow) / max(1, time.Since(start)))
			rest, maxSlow = rest[size:], min(1+fitting, 1+2*slow, maxSlowItems)
		}
	}
}
