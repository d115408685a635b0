package recordlog

import (
	"hash/crc32"
	"io"
	"slices"
)

// segmentHeadBytes is the length of a segment's head. The first record follows it.
const segmentHeadBytes = 16

// reader reads the records of a segment. It reads ahead, so the data of a record is valid only until
// the next read.
type reader struct {
	from   io.ReaderAt
	number uint32
	size   int64 // bytes after this offset are not read
	ahead  int   // smallest number of bytes to read at once

	data  []byte
	begin int64 // offset of data in the segment
	gap   int   // bytes skipped after the last read error
}

// record is a whole record and its place in the segment.
type record struct {
	start, end int64
	at         int64 // time of the record
	keys       [2]uint64
	data       []byte
}

// record returns the record at this offset. If only the record's data is damaged, ok is false, but
// found.end is set, so the caller can skip the record. If the record's head is damaged, found.end is 0.
func (r *reader) record(start int64) (found record, ok bool) {
	b := r.bytes(start, headBytes)
	if b == nil || !isValidHead(b, positionOf(r.number, start)) {
		return record{}, false
	}
	h := readHead(b)
	found = record{start: start, end: start + headBytes + int64(h.length), at: h.at, keys: h.keys}
	if b = r.bytes(start, headBytes+h.length); b == nil || crc32.Checksum(b[headBytes:], castagnoli) != h.sum {
		return found, false
	}
	found.data = b[headBytes:]
	return found, true
}

// next returns the first whole record at this offset or after it.
func (r *reader) next(start int64) (record, bool) {
	for start+headBytes <= r.size {
		found, ok := r.record(start)
		if ok {
			return found, true
		}
		start = max(start+1, found.end)
	}
	return record{}, false
}

// bytes returns n bytes of the segment, or nil if the segment ends earlier.
func (r *reader) bytes(start int64, n int) []byte {
	if start+int64(n) > r.size {
		return nil
	}
	if start < r.begin || start+int64(n) > r.begin+int64(len(r.data)) {
		r.read(start, int(min(int64(max(n, r.ahead)), r.size-start)))
	}
	return r.data[start-r.begin:][:n]
}

// read fills data. Bytes that the disk cannot read become zeros, so that callers see them as damaged
// records. A failing disk may take seconds for each error, so the number of skipped bytes doubles
// with each error.
func (r *reader) read(start int64, n int) {
	r.data, r.begin = slices.Grow(r.data[:0], n)[:n], start
	for rest := r.data; len(rest) > 0; {
		got, err := r.from.ReadAt(rest, start+int64(n-len(rest)))
		rest = rest[got:]
		if err == io.EOF {
			clear(rest)
			return
		}
		if err != nil {
			r.gap = min(max(4096, 2*r.gap), 1<<30)
			gap := min(r.gap, len(rest))
			clear(rest[:gap])
			rest = rest[gap:]
		}
	}
}
