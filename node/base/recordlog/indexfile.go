package recordlog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"slices"
	"sort"
)

const (
	indexMagic       = "rnrecidx"
	indexVersion     = 2 // version 1 has the same format; see Log.KeysSince
	indexHeaderBytes = 52
	blockEntryBytes  = 24
	entryBytes       = 12
	pageBytes        = 4096
	pageEntries      = (pageBytes - checksumBytes) / entryBytes
	checksumBytes    = 4
)

var (
	// errBadIndex means that the index must be rebuilt.
	errBadIndex = errors.New("the index is damaged or belongs to another segment")
	// errTruncatedSegment means that the segment is shorter than its index says.
	errTruncatedSegment = errors.New("the file is truncated")
)

// fileBytes returns the length of the index file.
func (x *index) fileBytes() int64 { return indexFileBytes(len(x.keys), len(x.blocks)) }

func indexFileBytes(entries, blocks int) int64 {
	pages := (entries + pageEntries - 1) / pageEntries
	return int64(indexHeaderBytes + blocks*blockEntryBytes + checksumBytes + entries*entryBytes + pages*checksumBytes)
}

// encode returns the content of the index file for a segment of this size.
func (x *index) encode(size int64) []byte {
	b := make([]byte, 0, x.fileBytes())
	b = append(b, indexMagic...)
	b = byteOrder.AppendUint32(b, indexVersion)
	b = byteOrder.AppendUint64(b, uint64(size))
	b = byteOrder.AppendUint32(b, uint32(x.records))
	b = byteOrder.AppendUint32(b, uint32(len(x.keys)))
	b = byteOrder.AppendUint32(b, uint32(len(x.blocks)))
	b = byteOrder.AppendUint64(b, uint64(x.oldest))
	b = byteOrder.AppendUint64(b, uint64(x.newest))
	b = appendChecksum(b, 0)
	begin := len(b)
	for _, blk := range x.blocks {
		b = byteOrder.AppendUint32(b, blk.start)
		b = byteOrder.AppendUint32(b, blk.end)
		b = byteOrder.AppendUint64(b, uint64(blk.oldest))
		b = byteOrder.AppendUint64(b, uint64(blk.newest))
	}
	b = appendChecksum(b, begin)
	file := b[:x.fileBytes()]
	x.writeSorted(file[len(b):])
	for page := range slices.Chunk(file[len(b):], pageBytes) {
		end := len(page) - checksumBytes
		byteOrder.PutUint32(page[end:], crc32.Checksum(page[:end], castagnoli))
	}
	return file
}

func appendChecksum(b []byte, begin int) []byte {
	return byteOrder.AppendUint32(b, crc32.Checksum(b[begin:], castagnoli))
}

// readWithChecksum fills buf, verifies the checksum at its end, and returns the data before the
// checksum.
func readWithChecksum(r io.ReaderAt, offset int64, buf []byte) ([]byte, error) {
	if _, err := r.ReadAt(buf, offset); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadIndex, err)
	}
	data := buf[:len(buf)-checksumBytes]
	if byteOrder.Uint32(buf[len(data):]) != crc32.Checksum(data, castagnoli) {
		return nil, errBadIndex
	}
	return data, nil
}

// indexFile finds keys in the index file of a sealed segment without reading the whole file.
type indexFile struct {
	summary
	source          io.ReaderAt
	entries, blocks int
	hasOldKeys      bool

	page [pageBytes]byte
	// The page that was read last, and its number. Sorted keys often need it again.
	last       entries
	lastNumber int
}

// openIndex reads the header of an index and verifies that it matches a segment of this size.
func openIndex(r io.ReaderAt, size int64) (*indexFile, error) {
	f := &indexFile{source: r}
	b, err := readWithChecksum(r, 0, f.page[:indexHeaderBytes])
	if err != nil {
		return nil, err
	}
	version := byteOrder.Uint32(b[8:])
	f.hasOldKeys = version < indexVersion
	switch indexedSize := int64(byteOrder.Uint64(b[12:])); {
	case string(b[:8]) != indexMagic || version > indexVersion || indexedSize < size:
		return nil, errBadIndex
	case indexedSize > size:
		return nil, errTruncatedSegment
	}
	f.records, f.entries, f.blocks = int(byteOrder.Uint32(b[20:])), int(byteOrder.Uint32(b[24:])), int(byteOrder.Uint32(b[28:]))
	f.oldest, f.newest = int64(byteOrder.Uint64(b[32:])), int64(byteOrder.Uint64(b[40:]))
	return f, nil
}

func (f *indexFile) pages() int { return (f.entries + pageEntries - 1) / pageEntries }

func (f *indexFile) allBlocks() ([]block, error) {
	b, err := readWithChecksum(f.source, indexHeaderBytes, make([]byte, f.blocks*blockEntryBytes+checksumBytes))
	if err != nil {
		return nil, err
	}
	blocks := make([]block, f.blocks)
	for i := range blocks {
		row := b[i*blockEntryBytes:]
		blocks[i] = block{start: byteOrder.Uint32(row), end: byteOrder.Uint32(row[4:]),
			oldest: int64(byteOrder.Uint64(row[8:])), newest: int64(byteOrder.Uint64(row[16:]))}
	}
	return blocks, nil
}

func (f *indexFile) read(page int) (_ entries, err error) {
	if f.last != nil && f.lastNumber == page {
		return f.last, nil
	}
	n := min(pageEntries, f.entries-page*pageEntries)
	offset := int64(indexHeaderBytes+f.blocks*blockEntryBytes+checksumBytes) + int64(page)*pageBytes
	f.last, err = readWithChecksum(f.source, offset, f.page[:n*entryBytes+checksumBytes])
	f.lastNumber = page
	return f.last, err
}

// entries are the encoded entries of a page.
type entries []byte

func (e entries) len() int           { return len(e) / entryBytes }
func (e entries) key(i int) uint64   { return byteOrder.Uint64(e[i*entryBytes:]) }
func (e entries) start(i int) uint32 { return byteOrder.Uint32(e[i*entryBytes+8:]) }

// find returns the offsets of the records with a key, in ascending order. It starts at the page
// where the key would be if keys were evenly distributed, and then tries the neighboring pages.
// After that it falls back to binary search, so it also works for keys that are not hashes.
func (f *indexFile) find(key uint64, limit int) ([]uint32, error) {
	if f.entries == 0 {
		return nil, nil
	}
	if f.last != nil && f.last.key(0) < key && key <= f.last.key(f.last.len()-1) {
		return f.collect(key, limit, f.lastNumber, f.last)
	}
	rank, _ := bits.Mul64(key, uint64(f.entries))
	// The target is the first page whose last key is >= key. If it exists, it lies between the
	// pages low and high, inclusive.
	low, high := 0, (f.entries-1)/pageEntries
	for pageIndex, reads := int(rank)/pageEntries, 1; ; reads++ {
		page, err := f.read(pageIndex)
		if err != nil {
			return nil, err
		}
		neighbor := pageIndex - 1
		switch {
		case page.key(page.len()-1) < key:
			if pageIndex == high {
				return nil, nil
			}
			low, neighbor = pageIndex+1, pageIndex+1
		case pageIndex > low && page.key(0) >= key:
			high = pageIndex
		default:
			return f.collect(key, limit, pageIndex, page)
		}
		if pageIndex = neighbor; reads > 2 {
			pageIndex = (low + high) / 2
		}
	}
}

// collect returns the offsets for a key, starting at the given page.
func (f *indexFile) collect(key uint64, limit, pageIndex int, page entries) (offsets []uint32, err error) {
	for {
		first := sort.Search(page.len(), func(i int) bool { return page.key(i) >= key })
		for i := first; i < page.len(); i++ {
			if page.key(i) > key || len(offsets) == limit {
				return offsets, nil
			}
			offsets = append(offsets, page.start(i))
		}
		if pageIndex++; pageIndex*pageEntries >= f.entries {
			return offsets, nil
		}
		if page, err = f.read(pageIndex); err != nil {
			return nil, err
		}
	}
}
