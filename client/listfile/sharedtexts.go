package listfile

import (
	"encoding/binary"
	"strconv"
)

// sharedStringTable is a workbook's shared string table, which cells refer to by index. The strings are
// length-prefixed and packed into large blocks. Millions of separate Go strings would need
// several times the memory.
type sharedStringTable struct {
	part   string // path of the table in the workbook's ZIP archive; may be empty
	isRead bool
	blocks [][]byte
	starts []uint32 // for each string, (block index << blockBits) | offset
}

const (
	blockBits = 20
	// maxTexts is the maximum number of shared strings. It is enough for a sheet of 1,048,576 rows
	// with 12 distinct strings in each row.
	maxTexts = 12 << 20
)

func (s *sharedStringTable) add(text string) error {
	last := len(s.blocks) - 1
	if last < 0 || len(s.blocks[last])+len(text)+binary.MaxVarintLen32 > cap(s.blocks[last]) {
		if len(s.blocks) == maxSharedStringsBytes>>blockBits {
			return errWorkbookTooLarge
		}
		s.blocks = append(s.blocks, make([]byte, 0, 1<<blockBits))
		last++
	}
	if len(s.starts) == maxTexts {
		return errWorkbookTooLarge
	}
	if len(text) > 1<<blockBits-binary.MaxVarintLen32 {
		return errCellTooLong
	}
	block := s.blocks[last]
	s.starts = append(s.starts, uint32(last<<blockBits|len(block)))
	s.blocks[last] = append(binary.AppendUvarint(block, uint64(len(text))), text...)
	return nil
}

// text returns the shared string at the given decimal index.
func (b *workbook) text(index string) (string, error) {
	if err := b.readTexts(); err != nil {
		return "", err
	}
	n, err := strconv.Atoi(index)
	if err != nil || n < 0 || n >= len(b.texts.starts) {
		return "", errInvalidWorkbook
	}
	start := b.texts.starts[n]
	block := b.texts.blocks[start>>blockBits][start&(1<<blockBits-1):]
	length, size := binary.Uvarint(block)
	return string(block[size : size+int(length)]), nil
}

// readTexts loads the whole table on first use, because a sheet can refer to any entry.
func (b *workbook) readTexts() error {
	if b.texts.isRead {
		return nil
	}
	b.texts.isRead = true
	if b.parts[b.texts.part] == nil {
		return nil
	}
	return b.eachElement(b.texts.part, maxSheetBytes, func(r *xmlReader, e element) error {
		if e.name != "si" {
			return nil
		}
		text, err := r.text("si")
		if err != nil {
			return err
		}
		return b.texts.add(text)
	})
}
