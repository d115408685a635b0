package velocity

import (
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/risknet/risknet/check"
)

const (
	magic      = "rnveloc"
	version    = 1
	headerSize = 48
	pageSize   = 4096
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	byteOrder  = binary.LittleEndian
)

// block is a decoded block header. See doc.go for the file format.
type block struct {
	origin           uint64 // identifies the node and its network
	fileNumber, page uint32 // page is the block's offset, in units of pageSize
	writtenAt        int64  // Unix milliseconds
	length           uint32
	checksum         uint32 // of the data
	hasPayments      bool
}

// finishBlock fills in the header at the start of buf, and pads buf with zeros to a multiple of
// pageSize.
func finishBlock(buf []byte, origin uint64, fileNumber, page uint32, writtenAt int64) []byte {
	header, data := buf[:headerSize], buf[headerSize:]
	copy(header, magic)
	header[len(magic)] = version
	byteOrder.PutUint64(header[8:], origin)
	byteOrder.PutUint32(header[16:], fileNumber)
	byteOrder.PutUint32(header[20:], page)
	byteOrder.PutUint64(header[24:], uint64(writtenAt))
	byteOrder.PutUint32(header[32:], uint32(len(data)))
	byteOrder.PutUint32(header[36:], 0)
	if check.IsPaymentsPortion(data) { // true if the data holds payments
		byteOrder.PutUint32(header[36:], 1)
	}
	byteOrder.PutUint32(header[40:], crc32.Checksum(data, castagnoli))
	byteOrder.PutUint32(header[44:], crc32.Checksum(header[:44], castagnoli))
	return append(buf, make([]byte, pageCount(len(buf))*pageSize-len(buf))...)
}

// pageCount returns the number of pages needed for n bytes.
func pageCount(n int) int { return (n + pageSize - 1) / pageSize }

// parseHeader decodes a block header. ok is false if the header is damaged or was written by a
// newer release. isNewer distinguishes the two cases.
func parseHeader(header []byte) (b block, ok, isNewer bool) {
	if string(header[:len(magic)]) != magic || byteOrder.Uint32(header[44:]) != crc32.Checksum(header[:44], castagnoli) {
		return b, false, false
	}
	if header[len(magic)] != version {
		return b, false, true
	}
	b = block{origin: byteOrder.Uint64(header[8:]), fileNumber: byteOrder.Uint32(header[16:]), page: byteOrder.Uint32(header[20:]), writtenAt: int64(byteOrder.Uint64(header[24:])),
		length: byteOrder.Uint32(header[32:]), hasPayments: byteOrder.Uint32(header[36:]) == 1, checksum: byteOrder.Uint32(header[40:])}
	return b, b.length <= check.MaxPortion, false
}

// skippedPages counts unusable pages, by reason.
type skippedPages struct{ damaged, foreign, newer int }

// findBlocks returns the blocks in a file that have an intact header and were written by this node,
// oldest first.
func findBlocks(reader io.ReaderAt, size int64, origin uint64, fileNumber uint32, skipped *skippedPages) (blocks []block) {
	header := make([]byte, headerSize)
	for page := uint32(0); int64(page)*pageSize < size; {
		if _, err := reader.ReadAt(header, int64(page)*pageSize); err != nil {
			clear(header) // treat a read error as damage
		}
		b, ok, isNewer := parseHeader(header)
		if isNewer {
			skipped.newer += pageCount(int(size)) - int(page)
			break
		}
		if !ok || b.fileNumber != fileNumber || b.page != page {
			skipped.damaged++
			page++
			continue
		}
		if b.origin == origin {
			blocks = append(blocks, b)
		} else {
			skipped.foreign += b.pageCount()
		}
		page += uint32(b.pageCount())
	}
	return blocks
}

// pageCount returns the number of pages that the block occupies.
func (b block) pageCount() int { return pageCount(headerSize + int(b.length)) }

// read reads the block's data into buffer and returns it. It returns nil if the data is damaged.
func (b block) read(file io.ReaderAt, buffer []byte) []byte {
	data := buffer[:b.length]
	if _, err := file.ReadAt(data, int64(b.page)*pageSize+headerSize); err != nil || crc32.Checksum(data, castagnoli) != b.checksum {
		return nil
	}
	return data
}
