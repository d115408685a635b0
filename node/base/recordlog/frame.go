package recordlog

import (
	"encoding/binary"
	"hash/crc32"
)

const (
	// headerBytes is the length of the header that precedes a record's data. A frame is a header plus
	// data.
	headerBytes = 36
	// frameMark is stored in the highest byte of a record's length field. It distinguishes a record
	// from the zeros that a file system may leave after a power failure.
	frameMark = 0xb7
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	byteOrder  = binary.LittleEndian
)

// A Position identifies a record by its segment number and its offset in the segment. Later records
// have higher positions. Positions stay valid when the log is reopened.
type Position uint64

func newPosition(segmentNumber uint32, offset int64) Position {
	return Position(segmentNumber)<<32 | Position(offset)
}

func (p Position) segment() uint32 { return uint32(p >> 32) }
func (p Position) offset() int64   { return int64(uint32(p)) }

// seed returns the initial value for the checksum of a record's header.
func (p Position) seed() uint32 { return p.segment()*0x9e3779b1 + uint32(p) }

// encodeFrame encodes a record into frame. setChecksums adds the checksums once the position is known.
// The keys are hashes by which the record can be looked up later.
func encodeFrame(frame []byte, timestamp int64, keys [2]uint64, data []byte) {
	header := frame[:headerBytes]
	byteOrder.PutUint32(header[4:], uint32(len(data))|frameMark<<24)
	byteOrder.PutUint64(header[8:], uint64(timestamp))
	byteOrder.PutUint64(header[16:], keys[0])
	byteOrder.PutUint64(header[24:], keys[1])
	copy(frame[headerBytes:], data)
}

// setChecksums fills in the checksums of a frame that will be written at p.
func setChecksums(frame []byte, p Position) {
	byteOrder.PutUint32(frame[32:], crc32.Checksum(frame[headerBytes:], castagnoli))
	byteOrder.PutUint32(frame, crc32.Update(p.seed(), castagnoli, frame[4:headerBytes]))
}

// frameBytes returns the length of the first frame in the slice. It trusts the header, so data from
// disk must be verified first.
func frameBytes(frame []byte) int { return headerBytes + int(byteOrder.Uint32(frame[4:])&0xffffff) }

// header is the decoded header of a record.
type header struct {
	timeMillis   int64
	keys         [2]uint64
	length       int
	dataChecksum uint32
}

func readHeader(b []byte) header {
	return header{
		timeMillis:   int64(byteOrder.Uint64(b[8:])),
		keys:         [2]uint64{byteOrder.Uint64(b[16:]), byteOrder.Uint64(b[24:])},
		length:       frameBytes(b) - headerBytes,
		dataChecksum: byteOrder.Uint32(b[32:]),
	}
}

// isValidHeader reports whether b begins with the undamaged header of a record at position p.
func isValidHeader(b []byte, p Position) bool {
	return b[7] == frameMark && byteOrder.Uint32(b) == crc32.Update(p.seed(), castagnoli, b[4:headerBytes])
}
