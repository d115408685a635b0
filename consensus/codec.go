package consensus

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/types"
)

// An entry on disk, with all numbers in little endian:
//
//	 0  4  CRC-32C of the rest
//	 4  8  index
//	12  8  term
//	20  8  time when the leader appended it, in Unix nanoseconds, or 0 if unknown
//	28  1  raft's type
//	29  4  length of the extensions
//	33     extensions, then data to the end
//
// raft-wal verifies only the last batch, and treats an error there as a torn write.
// Without the checksums, damage in any other entry would be replicated and applied.
const entryHead = 33

// codecID identifies this layout. Lower ids belong to the library.
const codecID = wal.FirstExternalCodecID + 0x724e31

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type codec struct{}

var _ wal.Codec = codec{}

func (codec) ID() uint64 { return codecID }

func (codec) Encode(l *raft.Log, w io.Writer) error {
	record := make([]byte, entryHead, entryHead+len(l.Extensions)+len(l.Data))
	binary.LittleEndian.PutUint64(record[4:], l.Index)
	binary.LittleEndian.PutUint64(record[12:], l.Term)
	if !l.AppendedAt.IsZero() {
		binary.LittleEndian.PutUint64(record[20:], uint64(l.AppendedAt.UnixNano()))
	}
	record[28] = byte(l.Type)
	binary.LittleEndian.PutUint32(record[29:], uint32(len(l.Extensions)))
	record = append(append(record, l.Extensions...), l.Data...)
	binary.LittleEndian.PutUint32(record, crc32.Checksum(record[4:], castagnoli))
	_, err := w.Write(record)
	return err
}

// Decode copies the data, because the buffer of the record is reused.
func (codec) Decode(record []byte, l *raft.Log) error {
	if len(record) < entryHead {
		return fmt.Errorf("%w: an entry of %d bytes is shorter than its head", ErrDamaged, len(record))
	}
	if binary.LittleEndian.Uint32(record) != crc32.Checksum(record[4:], castagnoli) {
		return fmt.Errorf("%w: the checksum of an entry does not match", ErrDamaged)
	}
	body, extensions := record[entryHead:], binary.LittleEndian.Uint32(record[29:])
	if uint64(extensions) > uint64(len(body)) {
		return fmt.Errorf("%w: an entry's extensions are longer than the entry", ErrDamaged)
	}
	*l = raft.Log{
		Index:      binary.LittleEndian.Uint64(record[4:]),
		Term:       binary.LittleEndian.Uint64(record[12:]),
		Type:       raft.LogType(record[28]),
		Extensions: clone(body[:extensions]),
		Data:       clone(body[extensions:]),
	}
	if at := int64(binary.LittleEndian.Uint64(record[20:])); at != 0 {
		l.AppendedAt = time.Unix(0, at)
	}
	return nil
}

// clone returns nil for an empty slice, as raft does.
func clone(b []byte) []byte { return append([]byte(nil), b...) }

// codecSegmentFiler writes our codec's id into new files. raft-wal always writes the id of its own codec
// there, and could then not open a log that was written with another one.
type codecSegmentFiler struct{ types.SegmentFiler }

func (s codecSegmentFiler) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	info.Codec = codecID
	return s.SegmentFiler.Create(info)
}
