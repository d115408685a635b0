package consensus

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"

	"github.com/hashicorp/raft-wal/types"
)

// The log's file format is defined by raft-wal. A file consists of a header followed by a series of
// "appends", each the result of a single write. An append contains one frame per entry and ends
// with a commit frame, which holds the CRC-32C of the write. The append that fills the file also
// contains an index frame, just before the commit frame. The index lists the offsets of all entries
// in the file.
//
// A frame consists of a type byte, three reserved bytes, a length, and the payload padded to a
// multiple of eight bytes. A commit frame stores the CRC-32C in place of the length.
const (
	fileHeadSize  = 32
	frameHeadSize = 8
	frameEntry    = 1
	frameIndex    = 2
	frameCommit   = 3
)

// segmentScan describes the complete appends of one file. See scanSegment.
type segmentScan struct {
	offsets []uint32 // offset of each entry's frame
	end     int64    // end of the last complete append
	// indexOffset is the file offset of the index frame's payload, or zero if the file has no index.
	indexOffset     int64
	checksumMatches bool // whether the checksum of the last complete append matches
}

// lastIndex returns the raft index of the file's last entry, given that its first entry has index
// base.
func (s *segmentScan) lastIndex(base uint64) uint64 { return base + uint64(len(s.offsets)) - 1 }

// scanSegment reads a log file up to the end of its last complete append. An append is complete if
// its checksum matches or if another append follows it. A later append is sufficient proof because
// a write starts only after the previous write is on disk.
func scanSegment(file io.ReaderAt) (complete segmentScan, err error) {
	in := &frameReader{in: bufio.NewReaderSize(io.NewSectionReader(file, 0, math.MaxInt64), 1<<20)}
	var offsets []uint32
	var indexOffset int64
	var newest segmentScan // the newest append; not yet known to be complete
	err = in.skip(fileHeadSize)
	for err == nil {
		var header [frameHeadSize]byte
		if header, err = in.peekHeader(); err != nil {
			break
		}
		kind, lengthOrCRC := header[0], binary.LittleEndian.Uint32(header[4:])
		if kind < frameEntry || kind > frameCommit {
			break // zeros, or the rest of a torn write
		}
		if newest.end > 0 {
			complete, newest = newest, segmentScan{}
		}
		start := in.offset
		if kind == frameCommit {
			isValid := lengthOrCRC == in.checksum
			err = in.skip(frameHeadSize)
			in.checksum = 0
			newest = segmentScan{offsets: offsets, end: in.offset, indexOffset: indexOffset, checksumMatches: isValid}
			continue
		}
		if kind == frameEntry {
			offsets = append(offsets, uint32(start))
		} else {
			indexOffset = start + frameHeadSize
		}
		err = in.skip(frameHeadSize + (int64(lengthOrCRC)+frameHeadSize-1)/frameHeadSize*frameHeadSize)
	}
	if newest.checksumMatches {
		complete = newest
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return complete, err
}

// frameReader reads a file sequentially and computes the CRC-32C of the bytes since the last commit
// frame.
type frameReader struct {
	in       *bufio.Reader
	offset   int64
	checksum uint32
}

func (r *frameReader) peekHeader() (header [frameHeadSize]byte, err error) {
	raw, err := r.in.Peek(frameHeadSize)
	copy(header[:], raw)
	return header, err
}

func (r *frameReader) skip(n int64) error {
	for n > 0 {
		part, err := r.in.Peek(int(min(n, 1<<16)))
		if err != nil {
			return err
		}
		r.checksum = crc32.Update(r.checksum, castagnoli, part)
		if _, err := r.in.Discard(len(part)); err != nil {
			return err
		}
		r.offset += int64(len(part))
		n -= int64(len(part))
	}
	return nil
}

// clearAfter zeroes the file from offset end onwards, to remove any frames left by a torn write.
// Otherwise a later, shorter append at that offset could be followed by stale frames, which
// raft-wal would read. A stale index would make raft-wal treat the file as full.
func clearAfter(file types.WritableFile, end int64) error {
	chunk, zeros := make([]byte, 1<<16), make([]byte, 1<<16)
	hasCleared := false
	for offset := end; ; {
		n, err := file.ReadAt(chunk, offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if !bytes.Equal(chunk[:n], zeros[:n]) {
			if _, err := file.WriteAt(zeros[:n], offset); err != nil {
				return err
			}
			hasCleared = true
		}
		if offset += int64(n); n < len(chunk) {
			break
		}
	}
	if !hasCleared {
		return nil
	}
	return file.Sync()
}

// repairIndex rewrites the index of a full file if it does not match offsets.
func repairIndex(file types.WritableFile, indexOffset int64, offsets []uint32) error {
	want := make([]byte, 0, 4*len(offsets))
	for _, offset := range offsets {
		want = binary.LittleEndian.AppendUint32(want, offset)
	}
	got := make([]byte, len(want))
	if n, err := file.ReadAt(got, indexOffset); err != nil && !errors.Is(err, io.EOF) {
		return err
	} else if n == len(want) && bytes.Equal(got, want) {
		return nil
	}
	if _, err := file.WriteAt(want, indexOffset); err != nil {
		return err
	}
	return file.Sync()
}

// hasPlausibleIndex reports whether the data at indexOffset looks like an index. The index must
// have one offset per entry. The first offset must point just past the file header, and the offsets
// must increase and stay below indexOffset.
func hasPlausibleIndex(file io.ReaderAt, indexOffset int64, entryCount uint64) (bool, error) {
	in := bufio.NewReaderSize(io.NewSectionReader(file, indexOffset, 4*int64(entryCount)), 1<<16)
	previous := uint32(0)
	for i := range entryCount {
		var raw [4]byte
		if _, err := io.ReadFull(in, raw[:]); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		offset := binary.LittleEndian.Uint32(raw[:])
		if i == 0 && offset != fileHeadSize || offset <= previous || int64(offset) >= indexOffset {
			return false, nil
		}
		previous = offset
	}
	return true, nil
}
