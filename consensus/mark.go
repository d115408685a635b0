package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

const (
	markName = "mark"
	markSize = 20
)

// markedLog records the log's last index in a small file, the mark. If raft-wal finds its last
// batch damaged, it assumes that a crash interrupted the write, and silently deletes the batch. But
// a single flipped bit looks the same, and the server would then lose entries that it has
// acknowledged. The mark distinguishes the two cases.
//
// The mark is written after every append. It is not synced, so the write is cheap. The mark
// survives a process crash, but may lag behind the log after a power failure; damage to the newest
// entries can then go undetected. The mark is never ahead of an intact log, because it is lowered
// and synced before entries are deleted from the end.
//
// The file contains a write counter (8 bytes), the last index (8 bytes) and the CRC-32C of both,
// all little-endian. It fits in one disk sector.
type markedLog struct {
	logStore
	file *os.File

	mu     sync.Mutex // appends and deletions can run concurrently
	writes uint64
	last   uint64
}

// openMark opens the mark file. If the log is new, it first creates and syncs an empty mark.
func openMark(dir string, fresh bool) (*markedLog, error) {
	name := filepath.Join(dir, markName)
	if fresh {
		if err := atomicFileWriter.Write(name, encodeMark(0, 0)); err != nil {
			return nil, err
		}
	}
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: the file %s is missing", ErrDamaged, markName)
	}
	if err != nil {
		return nil, err
	}
	m := &markedLog{file: file}
	raw, err := io.ReadAll(io.LimitReader(file, markSize+1))
	if err == nil {
		m.writes, m.last, err = decodeMark(raw)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return m, nil
}

func encodeMark(writes, last uint64) []byte {
	raw := binary.LittleEndian.AppendUint64(nil, writes)
	raw = binary.LittleEndian.AppendUint64(raw, last)
	return binary.LittleEndian.AppendUint32(raw, crc32.Checksum(raw, castagnoli))
}

func decodeMark(raw []byte) (writes, last uint64, err error) {
	if len(raw) != markSize || binary.LittleEndian.Uint32(raw[16:]) != crc32.Checksum(raw[:16], castagnoli) {
		return 0, 0, fmt.Errorf("%w: the checksum of %s does not match", ErrDamaged, markName)
	}
	return binary.LittleEndian.Uint64(raw), binary.LittleEndian.Uint64(raw[8:]), nil
}

// checkAgainstMark returns ErrDamaged if the log ends before the mark, and advances the mark if the
// log is longer. The log must already be synced to disk.
func (m *markedLog) checkAgainstMark() error {
	last, err := m.LastIndex()
	if err != nil {
		return err
	}
	if last < m.last {
		return fmt.Errorf("%w: it ends at entry %d, but entry %d was previously written to disk", ErrDamaged, last, m.last)
	}
	if last > m.last {
		return m.writeMark(last)
	}
	return nil
}

func (m *markedLog) writeMark(last uint64) error {
	m.writes, m.last = m.writes+1, last
	if _, err := m.file.WriteAt(encodeMark(m.writes, last), 0); err != nil {
		return fmt.Errorf("%s: %w", markName, err)
	}
	return nil
}

func (m *markedLog) StoreLogs(logs []*raft.Log) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.logStore.StoreLogs(logs); err != nil || len(logs) == 0 {
		return err
	}
	return m.writeMark(logs[len(logs)-1].Index)
}

func (m *markedLog) StoreLog(l *raft.Log) error { return m.StoreLogs([]*raft.Log{l}) }

func (m *markedLog) DeleteRange(from, to uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	first, err1 := m.FirstIndex()
	last, err2 := m.LastIndex()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	// The range may already be deleted, because raft compacts its log from two code paths.
	if overlaps := first <= to && from <= last; overlaps && to >= m.last {
		newLast := uint64(0)
		if from > first {
			newLast = min(from-1, m.last)
		}
		if err := errors.Join(m.writeMark(newLast), m.file.Sync()); err != nil {
			return err
		}
		// If we crash here, the mark lags behind the log, which is harmless.
	}
	return m.logStore.DeleteRange(from, to)
}

func (m *markedLog) Close() error { return errors.Join(m.logStore.Close(), m.file.Close()) }
