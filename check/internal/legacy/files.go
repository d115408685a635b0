// Package legacy converts the files in which releases up to v0.10.0 have saved the built-in counters.
//
// A file NUMBER.velocity consists of blocks aligned to 4,096 bytes, so that reading can resume after a damaged block.
// All numbers are little-endian, and all checksums are CRC-32C. A block has these fields, with sizes in bytes:
//
//	8  "rnveloc" and the format version, 1
//	8  hash of the node and its network
//	4  file number
//	4  offset of the block, in units of 4,096 bytes
//	8  write time, in Unix milliseconds
//	4  length of the data
//	4  1 if the data is about repeated payments
//	4  checksum of the data
//	4  checksum of the preceding 44 bytes
//	   the data, which is a portion; see portions.go
//
// Each save appended what had changed, so only the newest record of each entry counts.
package legacy

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	magic                             = "rnveloc\x01"
	headerBytes, pageBytes, maxLength = 48, 4096, 1 << 17
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	byteOrder  = binary.LittleEndian
)

// Files are the files in one directory.
type Files struct {
	Paths []string // oldest first
	// Until is the time of the last save, and Damaged the number of pages that could not be used so far.
	Until   int64
	Damaged int
	// HasAttempts is set by Convert, unless the files are from before v0.5.0.
	HasAttempts bool

	blocks [][]block // for each path
}

type block struct {
	offset, writtenAt int64
	length, checksum  uint32
	hasBounds         bool
}

// Find lists the files in a directory, and their blocks.
func Find(dir string) (f *Files, err error) {
	f = &Files{}
	if f.Paths, err = durable.GlobDir(dir, "*.velocity"); err != nil {
		return nil, err
	}
	slices.Sort(f.Paths)
	for i, name := range f.Paths {
		f.Paths[i] = filepath.Join(dir, name)
		file, err := os.Open(f.Paths[i])
		if err != nil {
			return nil, err
		}
		f.blocks = append(f.blocks, f.findBlocks(file))
		_ = file.Close() // only read
	}
	return f, nil
}

func (f *Files) findBlocks(file *os.File) (blocks []block) {
	header := make([]byte, headerBytes+1)
	for offset := int64(0); ; offset += pageBytes {
		if _, err := file.ReadAt(header, offset); err != nil {
			if durable.IsReadError(err) {
				f.Damaged++
			}
			return blocks
		}
		b := block{offset + headerBytes, int64(byteOrder.Uint64(header[24:])), byteOrder.Uint32(header[32:]), byteOrder.Uint32(header[40:]), header[headerBytes] == boundsPortion}
		isIntact := string(header[:len(magic)]) == magic && byteOrder.Uint32(header[44:]) == crc32.Checksum(header[:44], castagnoli)
		if !isIntact || b.length > maxLength || int64(byteOrder.Uint32(header[20:]))*pageBytes != offset {
			f.Damaged++
			continue
		}
		blocks, f.Until = append(blocks, b), max(f.Until, b.writtenAt)
		offset += int64(headerBytes+b.length-1) / pageBytes * pageBytes
	}
}

// eachPortion visits the portions with bounds or the others, newest first. visit reports whether one was valid.
func (f *Files) eachPortion(hasBounds bool, visit func(portion []byte, savedAt int64) bool) error {
	buffer := make([]byte, maxLength)
	for i, path := range slices.Backward(f.Paths) {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		for _, b := range slices.Backward(f.blocks[i]) {
			if b.hasBounds != hasBounds {
				continue
			}
			data := buffer[:b.length]
			if _, err := file.ReadAt(data, b.offset); err != nil || crc32.Checksum(data, castagnoli) != b.checksum || !visit(data, b.writtenAt) {
				f.Damaged++
			}
		}
		_ = file.Close() // only read
	}
	return nil
}
