// Package sst reads and writes badger's table files. It verifies parts of a table that badger does
// not verify, and it writes tables faster than badger does.
package sst

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"google.golang.org/protobuf/proto"
)

// Checker verifies the checksums of table files. It reads the files instead of memory-mapping them,
// because a disk error in a mapped file would kill the process. It is not safe for concurrent use.
//
// The layout of a table is:
//
//	blocks | index | u32 index length | checksum | u32 checksum length
type Checker struct {
	f    *os.File
	data []byte
}

// tableTail is the number of bytes that CheckEnds first reads from the end of a table. It covers
// the checksum and usually the index.
const tableTail = 64 << 10

// open opens a table and resizes the buffer to the size of the file.
func (c *Checker) open(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	c.f, c.data = f, slices.Grow(c.data[:0], int(info.Size()))[:info.Size()]
	return nil
}

func (c *Checker) read(from, to int) error {
	if from < 0 || to > len(c.data) || from > to {
		return errors.New("its section lengths are invalid")
	}
	_, err := io.ReadFull(io.NewSectionReader(c.f, int64(from), int64(to-from)), c.data[from:to])
	return err
}

// CheckAll verifies the checksum of every block of a table.
func (c *Checker) CheckAll(path string, compression options.CompressionType) (err error) {
	if err := c.open(path); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.f.Close()) }()
	defer recoverBadger(&err)
	if err := c.read(0, len(c.data)); err != nil {
		return err
	}
	if err := checkFooter(c.data); err != nil {
		return err
	}
	tbl, err := c.table(compression)
	if err != nil {
		return err
	}
	return tbl.VerifyChecksum()
}

// CheckEnds verifies the index and the last block, which badger reads when it opens a table. It
// returns the table's first and last key, which are valid until the next call.
//
// CheckEnds also verifies the first block, to guard against a bug in badger. If a compaction cannot
// read the first block of a table, it treats the remaining tables of the merge as finished, and
// their data is lost.
func (c *Checker) CheckEnds(path string, compression options.CompressionType) (first, last []byte, err error) {
	if err := c.open(path); err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, c.f.Close()) }()
	defer recoverBadger(&err)
	size := len(c.data)
	tailOffset := max(0, size-tableTail)
	if err := c.read(tailOffset, size); err != nil {
		return nil, nil, err
	}
	index, length, err := findIndex(c.data, tailOffset)
	if err != nil {
		return nil, nil, err
	}
	if index < tailOffset {
		if err := c.read(index, tailOffset); err != nil {
			return nil, nil, err
		}
	}
	if err := checkFooter(c.data); err != nil {
		return nil, nil, err
	}
	tableIndex := fb.GetRootAsTableIndex(c.data[index:index+length], 0)
	for _, i := range []int{0, tableIndex.OffsetsLength() - 1} {
		var block fb.BlockOffset
		if !tableIndex.Offsets(&block, i) {
			return nil, nil, errors.New("it has no blocks")
		}
		if err := c.read(int(block.Offset()), int(block.Offset())+int(block.Len())); err != nil {
			return nil, nil, err
		}
	}
	tbl, err := c.table(compression) // reads the last block
	if err != nil {
		return nil, nil, err
	}
	it := tbl.NewIterator(table.NOCACHE)
	defer it.Close()
	if it.Rewind(); !it.Valid() {
		return nil, nil, errors.New("its first block cannot be read")
	}
	return tbl.Smallest(), tbl.Biggest(), nil
}

func (c *Checker) table(compression options.CompressionType) (*table.Table, error) {
	return table.OpenInMemoryTable(c.data, 0, &table.Options{ChkMode: options.OnBlockRead, Compression: compression})
}

// recoverBadger converts a panic into an error. Badger can panic on invalid data.
func recoverBadger(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%v", p)
	}
}

// findIndex returns the offset and length of a table's index. It reads only data[tailOffset:].
func findIndex(data []byte, tailOffset int) (start, length int, err error) {
	offset := len(data)
	for _, sectionSize := range []*int{new(int), &length} { // skip the checksum, then find the index
		if offset -= 4; offset < tailOffset {
			return 0, 0, errors.New("it is truncated")
		}
		size := binary.BigEndian.Uint32(data[offset:])
		if uint64(size) > uint64(offset) {
			return 0, 0, errors.New("it is truncated")
		}
		*sectionSize = int(size)
		offset -= *sectionSize
	}
	return offset, length, nil
}

// checkFooter verifies the checksum of a table's index. A damaged index would crash badger.
func checkFooter(data []byte) error {
	rest, sum, ok := cutTail(data)
	if !ok {
		return errors.New("it is truncated")
	}
	index, ok := []byte(nil), false
	if rest, index, ok = cutTail(rest); !ok || len(rest) == 0 {
		return errors.New("it is truncated")
	}
	var want pb.Checksum
	if err := proto.Unmarshal(sum, &want); err != nil {
		return err
	}
	return y.VerifyChecksum(index, &want)
}

// cutTail splits b, which has the layout rest | part | u32 length of part.
func cutTail(b []byte) (rest, part []byte, ok bool) {
	n := len(b) - 4
	if n < 0 {
		return nil, nil, false
	}
	size := binary.BigEndian.Uint32(b[n:])
	if uint64(size) > uint64(n) {
		return nil, nil, false
	}
	return b[:n-int(size)], b[n-int(size) : n], true
}
