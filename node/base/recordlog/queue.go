package recordlog

import (
	"sync"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

// chunkBytes is the maximum size of a chunk, the unit of writing. A record, including its header,
// must fit into one chunk.
const chunkBytes = 256 << 10

// MaxData is the maximum size of a record's data in bytes, unless [Options.QueueBytes] is smaller.
const MaxData = chunkBytes - headerBytes

// queue buffers records in reusable chunks until they are written. Its lock is never held during
// disk I/O.
type queue struct {
	wake      chan struct{} // signalled when the queue becomes non-empty
	size      int           // chunk size in bytes
	maxChunks int

	mu         sync.Mutex
	chunk      []byte   // the chunk that is being filled
	full       [][]byte // oldest first
	free       [][]byte
	chunkCount int // number of chunks in memory
	lost       uint64
	closed     bool
	keys       keyBits
}

func newQueue(bytes int) *queue {
	size := min(max(bytes, 8<<10)/2, chunkBytes) // at least two chunks: one is filled while another is written
	maxChunks := max(2, bytes/size)
	return &queue{wake: make(chan struct{}, 1), size: size, maxChunks: maxChunks, full: make([][]byte, 0, maxChunks), free: make([][]byte, 0, maxChunks)}
}

func (q *queue) add(timestamp int64, keys [2]uint64, data []byte) bool {
	q.mu.Lock()
	begin, frameLength := len(q.chunk), headerBytes+len(data)
	if q.closed || begin+frameLength > cap(q.chunk) {
		if q.closed || !q.nextChunk(frameLength) {
			q.lost++
			q.mu.Unlock()
			return false
		}
		begin = 0
	}
	q.chunk = q.chunk[:begin+frameLength]
	encodeFrame(q.chunk[begin:], timestamp, keys, data)
	for _, key := range keys {
		word, mask := q.keys.bitOf(key)
		*word |= mask
	}
	wasEmpty := begin == 0 && len(q.full) == 0
	rest := q.chunk[len(q.chunk):cap(q.chunk)]
	q.mu.Unlock()
	prefetch.Slice(rest[:min(len(rest), frameLength)]) // or the next record would wait for memory while it holds the lock
	if wasEmpty {
		select {
		case q.wake <- struct{}{}:
		default:
		}
	}
	return true
}

// nextChunk replaces the current chunk with an empty one. It returns false if the record is too
// large or the queue is full.
func (q *queue) nextChunk(frameLength int) bool {
	if frameLength > q.size || len(q.free) == 0 && q.chunkCount == q.maxChunks {
		return false
	}
	if len(q.chunk) > 0 {
		q.full = append(q.full, q.chunk)
	}
	q.chunk = q.takeEmptyChunk()
	return true
}

func (q *queue) takeEmptyChunk() []byte {
	last := len(q.free) - 1
	if last < 0 {
		q.chunkCount++
		return make([]byte, 0, q.size)
	}
	chunk := q.free[last]
	q.free = q.free[:last]
	return chunk
}

// takeChunks removes all non-empty chunks and appends them to dst, oldest first. The caller must pass
// each one to returnChunk.
func (q *queue) takeChunks(dst [][]byte) [][]byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	dst = append(dst, q.full...)
	q.full = q.full[:0]
	if len(q.chunk) > 0 {
		dst = append(dst, q.chunk)
		q.chunk, q.keys = nil, keyBits{}
	}
	return dst
}

func (q *queue) returnChunk(chunk []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.free = append(q.free, chunk[:0])
}

// countLost counts the records in frames as lost.
func (q *queue) countLost(frames []byte) {
	var n uint64
	for ; len(frames) > 0; n++ {
		frames = frames[frameBytes(frames):]
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lost += n
}

func (q *queue) lostRecords() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.lost
}

// shrink frees the extra chunks that were allocated during a burst.
func (q *queue) shrink() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for last := len(q.free) - 1; last >= 2; last-- {
		q.free[last] = nil
		q.free = q.free[:last]
		q.chunkCount--
	}
}

// close makes the queue refuse all later records.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
}

// keyBits has a bit for each queued key. A few hundred keys leave nearly all bits clear.
type keyBits [1024]uint64

func (b *keyBits) bitOf(key uint64) (word *uint64, mask uint64) {
	return &b[key/64%uint64(len(b))], 1 << (key % 64)
}

// mayHave reports whether a queued record may have the key. If mayBeDerived is set, any record may.
func (q *queue) mayHave(key uint64, mayBeDerived bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	word, mask := q.keys.bitOf(key)
	return mayBeDerived || *word&mask != 0
}
