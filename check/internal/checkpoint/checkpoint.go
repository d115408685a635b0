// Package checkpoint has the format in which a counter, or the table of payments, is saved and copied.
//
// A checkpoint is the magic, a version, and a series of frames: a header in JSON, and then each shard. A frame is its
// length and its CRC-32C, in four bytes each, and its data. A shard's tables are written as they lie in memory, each
// after its length and capacity. All numbers are little-endian, like every platform for which risknet is built.
package checkpoint

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"unsafe"
)

const (
	magic = "rncount"
	// Version is the one that is written. v0.10.0 wrote 2.
	Version = 3
	// Shards is the number of frames after the header. With 100 million subjects, a shard is rebuilt in some milliseconds.
	Shards = 256
)

var (
	byteOrder  = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	// ErrDamaged is the error for invalid data.
	ErrDamaged = errors.New("the counter is damaged, or was written by a newer release")
)

// Write writes a checkpoint.
func Write(w io.Writer, header any, appendShard func(data []byte, index int) ([]byte, error)) error {
	data, err := json.Marshal(header)
	if err == nil {
		_, err = w.Write(append([]byte(magic), Version))
	}
	for i := 0; err == nil; i++ {
		prefix := byteOrder.AppendUint32(nil, uint32(len(data)))
		if _, err = w.Write(byteOrder.AppendUint32(prefix, crc32.Checksum(data, castagnoli))); err == nil {
			_, err = w.Write(data)
		}
		if i == Shards || err != nil {
			break
		}
		data, err = appendShard(data[:0], i)
	}
	return err
}

// Read fills in the header, and then calls readShard for each shard, which reports whether its data is valid.
func Read(r io.Reader, header any, readShard func(data []byte, index int, version byte) bool) error {
	var start [len(magic) + 1]byte
	_, err := io.ReadFull(r, start[:])
	version := start[len(magic)]
	if err != nil || string(start[:len(magic)]) != magic || version < 2 || version > Version {
		return errors.Join(ErrDamaged, err)
	}
	var frame bytes.Buffer
	if err := readFrame(r, &frame); err != nil || json.Unmarshal(frame.Bytes(), header) != nil {
		return errors.Join(ErrDamaged, err)
	}
	for i := range Shards {
		if err := readFrame(r, &frame); err != nil || !readShard(frame.Bytes(), i, version) {
			return errors.Join(ErrDamaged, err)
		}
	}
	return nil
}

// readFrame reuses frame, which grows only as data arrives.
func readFrame(r io.Reader, frame *bytes.Buffer) error {
	var prefix [8]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return err
	}
	frame.Reset()
	_, err := io.CopyN(frame, r, int64(byteOrder.Uint32(prefix[:])))
	if err == nil && crc32.Checksum(frame.Bytes(), castagnoli) != byteOrder.Uint32(prefix[4:]) {
		return errors.New("a checksum does not match")
	}
	return err
}

// bytesOf returns the memory of a table whose elements have neither pointers nor padding.
func bytesOf[T any](table []T) []byte {
	var element T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(table))), len(table)*int(unsafe.Sizeof(element)))
}

// Append appends a table to the data of a shard.
func Append[T any](data []byte, table []T) []byte {
	return AppendItems(AppendLength(data, len(table), cap(table)), table)
}

// AppendLength begins a table that lies in several parts.
func AppendLength(data []byte, length, capacity int) []byte {
	return byteOrder.AppendUint32(byteOrder.AppendUint32(data, uint32(length)), uint32(capacity))
}

// AppendItems appends such a part.
func AppendItems[T any](data []byte, items []T) []byte { return append(data, bytesOf(items)...) }

// Take removes a table from the start of data. It returns false if that is too short.
func Take[T any](data *[]byte, into *[]T) bool {
	var element T
	if len(*data) < 8 {
		return false
	}
	length, capacity := int(byteOrder.Uint32(*data)), int(byteOrder.Uint32((*data)[4:]))
	if *data = (*data)[8:]; length*int(unsafe.Sizeof(element)) > len(*data) || capacity < length {
		return false
	}
	*into = make([]T, length, min(capacity, 2*length+8))
	*data = (*data)[copy(bytesOf(*into), *data):]
	return true
}
