// Package recordfile stores records in a single append-only file that a program reads in full at
// startup. When most records are obsolete, the program rewrites the file. For data that does not
// fit in memory, use [recordlog].
//
// Each record is stored as:
//
//	u32 length | u32 CRC-32 of the data | data
//
// Read skips damaged bytes up to the next intact record. After a crash, the last record may be
// truncated, or the file system may have left zeros at the end. Zeros look like empty records, so
// Read does not return empty records.
//
// [recordlog]: github.com/risknet/risknet/node/base/recordlog
package recordfile

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	headerBytes = 8
	// MaxRecord is the maximum size of a record in bytes.
	MaxRecord = 6 << 20
)

// File is a record file that is open for appending. It is not safe for concurrent use.
type File struct {
	file *os.File
	end  int64
	// RecordCount is the number of records in the file.
	RecordCount int
}

// Damage describes where a file is damaged.
type Damage int

const (
	Undamaged     Damage = iota
	CutShort             // damaged only at the end, as after a crash
	DamagedInside        // damaged before the last intact record
)

// Read calls visit for each intact record of a file. If visit returns an error, the record counts
// as damaged. A missing file has no records.
func Read(path string, visit func(record []byte) error) (Damage, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Undamaged, nil
	}
	if err != nil {
		return CutShort, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return CutShort, err
	}
	reader := bufio.NewReaderSize(file, int(min(info.Size(), headerBytes+MaxRecord)))
	isDamaged, hasZeros := false, false // both describe the bytes since the last intact record
	for damage := Undamaged; ; {
		record, err := readRecord(reader)
		skipBytes := headerBytes + len(record)
		switch {
		case errors.Is(err, io.EOF):
			if isDamaged || hasZeros {
				damage = max(damage, CutShort)
			}
			return damage, nil
		case err != nil && !errors.Is(err, errDamaged):
			return CutShort, err
		case err == nil && len(record) == 0 && !isDamaged:
			hasZeros = true
		case err != nil || len(record) == 0:
			isDamaged, skipBytes = true, 1 // the next record may begin anywhere
		case visit(record) != nil:
			isDamaged = true
		default:
			if isDamaged {
				damage = DamagedInside
			}
			isDamaged, hasZeros = false, false
		}
		if _, err := reader.Discard(skipBytes); err != nil {
			return CutShort, err
		}
	}
}

var errDamaged = errors.New("damaged")

// readRecord returns the record at the current position without consuming it. The result is valid
// until the next read.
func readRecord(reader *bufio.Reader) ([]byte, error) {
	header, err := reader.Peek(headerBytes)
	if len(header) < headerBytes {
		if len(header) > 0 && errors.Is(err, io.EOF) {
			return nil, errDamaged
		}
		return nil, err
	}
	n, sum := binary.BigEndian.Uint32(header), binary.BigEndian.Uint32(header[4:])
	if n > MaxRecord {
		return nil, errDamaged
	}
	data, err := reader.Peek(headerBytes + int(n))
	// A damaged length can exceed the buffer or the rest of the file.
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull) {
		return nil, err
	}
	if err != nil || crc32.ChecksumIEEE(data[headerBytes:]) != sum {
		return nil, errDamaged
	}
	return data[headerBytes:], nil
}

// Create atomically replaces the file at path with a new file that contains the records. If it
// returns both a file and an error, the new file is in place, but a crash may bring back the old
// one.
func Create(path string, records iter.Seq[[]byte]) (*File, error) {
	temp, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	f, writer := &File{file: temp}, bufio.NewWriter(temp)
	for record := range records {
		if err = f.write(writer, record); err != nil {
			break
		}
	}
	if err = errors.Join(err, writer.Flush(), temp.Sync()); err == nil {
		// After a crash here, the old file remains, and the next Create overwrites the temporary file.
		err = os.Rename(path+".new", path)
	}
	if err != nil { // remove the temporary file, as the disk may be full
		return nil, errors.Join(err, temp.Close(), os.Remove(path+".new"))
	}
	return f, durable.SyncDir(filepath.Dir(path))
}

func (f *File) write(writer io.Writer, record []byte) error {
	if len(record) > MaxRecord {
		return fmt.Errorf("record is too large (%d bytes); the limit is %d bytes", len(record), MaxRecord)
	}
	header := make([]byte, headerBytes, headerBytes+len(record))
	binary.BigEndian.PutUint32(header, uint32(len(record)))
	binary.BigEndian.PutUint32(header[4:], crc32.ChecksumIEEE(record))
	if _, err := writer.Write(append(header, record...)); err != nil {
		return err
	}
	f.RecordCount++
	f.end += int64(headerBytes + len(record))
	return nil
}

// Append appends a record. The record is durable only after [File.Sync]. If the write fails, for
// example on a full disk, Append removes the partial record.
func (f *File) Append(record []byte) error {
	err := f.write(io.NewOffsetWriter(f.file, f.end), record)
	if err != nil {
		_ = f.file.Truncate(f.end) // if this fails, the next record overwrites the partial one
	}
	return err
}

// Size returns the length of the file in bytes.
func (f *File) Size() int64 { return f.end }

// Sync waits until the appended records are on disk.
func (f *File) Sync() error { return f.file.Sync() }

// Close closes the file. It does nothing if f is nil.
func (f *File) Close() error {
	if f == nil {
		return nil
	}
	return f.file.Close()
}
