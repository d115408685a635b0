package recordlog

import (
	"hash/crc32"
	"io"
	"slices"
)

// segmentHeaderBytes is the length of a segment's header.
const segmentHeaderBytes = 16

// reader reads the records of a segment. It reads ahead, so the data of a record is valid only until
// the next read.
type reader struct {
	from      io.ReaderAt
	number    uint32 // number of the segment being read
	size      int64  // bytes after this offset are not read
	readAhead int    // minimum size of a read, in bytes

	data            []byte
	begin           int64 // offset of data in the segment
	unreadableBytes int   // bytes skipped after the last read error; 0 if there was none
	err             error // the last read error
}

// record is an intact record and its byte range in the segment.
type record struct {
	start, end int64
	timeMillis int64 // time of the record
	keys       [2]uint64
	data       []byte
}

// record returns the record at an offset. If only its data is damaged, ok is false but rec.end is
// set, so that the caller can skip it. If its header is damaged, rec.end is 0.
func (r *reader) record(start int64) (rec record, ok bool) {
	b := r.bytes(start, headerBytes)
	if b == nil || !isValidHeader(b, newPosition(r.number, start)) {
		return record{}, false
	}
	h := readHeader(b)
	rec = record{start: start, end: start + headerBytes + int64(h.length), timeMillis: h.timeMillis, keys: h.keys}
	if b = r.bytes(start, headerBytes+h.length); b == nil || crc32.Checksum(b[headerBytes:], castagnoli) != h.dataChecksum {
		return rec, false
	}
	rec.data = b[headerBytes:]
	return rec, true
}

// next returns the first intact record at or after an offset.
func (r *reader) next(start int64) (record, bool) {
	for start+headerBytes <= r.size {
		rec, ok := r.record(start)
		if ok {
			return rec, true
		}
		start = max(start+1, rec.end)
	}
	return record{}, false
}

// bytes returns n bytes of the segment, or nil if the segment ends earlier.
func (r *reader) bytes(start int64, n int) []byte {
	if start+int64(n) > r.size {
		return nil
	}
	if start < r.begin || start+int64(n) > r.begin+int64(len(r.data)) {
		r.read(start, int(min(int64(max(n, r.readAhead)), r.size-start)))
	}
	return r.data[start-r.begin:][:n]
}

// read fills r.data. After a read error, it skips some bytes and fills them with zeros, which
// callers see as damaged records. A failing disk can take seconds per error, so the number of
// skipped bytes doubles with each error.
func (r *reader) read(start int64, n int) {
	r.data, r.begin = slices.Grow(r.data[:0], n)[:n], start
	for rest := r.data; len(rest) > 0; {
		readBytes, err := r.from.ReadAt(rest, start+int64(n-len(rest)))
		rest = rest[readBytes:]
		if err == io.EOF {
			clear(rest)
			return
		}
		if err != nil {
			r.err = err
			r.unreadableBytes = min(max(4096, 2*r.unreadableBytes), 1<<30)
			skip := min(r.unreadableBytes, len(rest))
			clear(rest[:skip])
			rest = rest[skip:]
		}
	}
}
