package payers

import (
	"os"
	"slices"
)

// A spool keeps at most 32 MiB in memory.
const (
	spoolBuckets    = 4096
	spoolChunkBytes = 8 << 10
)

// spool partitions records by a hash. Full chunks go to a temporary file. The zero value is empty.
type spool struct {
	buckets [spoolBuckets]bucket
	file    *os.File
	size    int64
}

type bucket struct {
	written []chunk
	pending []byte
}

type chunk struct {
	offset int64
	length int
}

func (s *spool) add(hash uint64, record []byte) error {
	b := &s.buckets[hash%spoolBuckets]
	if len(b.pending)+len(record) > spoolChunkBytes {
		if err := s.flush(b); err != nil {
			return err
		}
	}
	b.pending = append(b.pending, record...)
	return nil
}

func (s *spool) flush(b *bucket) (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "risknet-payers-"); err != nil {
			return err
		}
		_ = os.Remove(s.file.Name()) // so that a crash leaves no file; fails on Windows
	}
	if _, err := s.file.Write(b.pending); err != nil {
		return err
	}
	b.written = append(b.written, chunk{s.size, len(b.pending)})
	s.size += int64(len(b.pending))
	b.pending = b.pending[:0]
	return nil
}

// read calls visit with runs of whole records until it returns false. They include records of other hashes.
func (s *spool) read(hash uint64, visit func(records []byte) bool) error {
	b := &s.buckets[hash%spoolBuckets]
	var records []byte
	for _, c := range b.written {
		records = slices.Grow(records[:0], c.length)[:c.length]
		if _, err := s.file.ReadAt(records, c.offset); err != nil {
			return err
		}
		if !visit(records) {
			return nil
		}
	}
	visit(b.pending)
	return nil
}

func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}
