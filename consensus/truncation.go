package consensus

// This file makes up for two faults of raft-wal 0.4.0 when entries are deleted. It leaves a
// truncated segment without an index, so the log cannot be read after a restart. And a deletion can
// overtake the start of a new segment. Version 0.4.0 also mishandles a write after a failed write,
// which a node never attempts. Its file format is that of 0.4.2.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// addMissingIndex gives an index to a segment that was closed by a truncation. raft-wal does not
// learn of that index, so it is taken from the stored list at later commits. m.mu must be held.
func (m *metaStore) addMissingIndex(info *types.SegmentInfo) error {
	if info.SealTime.IsZero() || info.IndexStart != 0 {
		return nil
	}
	stored := m.cachedContent.Log.Segments
	at := slices.IndexFunc(stored, func(s types.SegmentInfo) bool { return s.ID == info.ID })
	if at >= 0 && stored[at].IndexStart != 0 {
		info.IndexStart = stored[at].IndexStart
		return nil
	}
	file, err := m.fileSystem.OpenWriter(m.dir, segment.FileName(*info))
	if err != nil {
		return err
	}
	// If we crash here, nothing is deleted yet, and the next start takes the file for a full one.
	info.IndexStart, err = appendIndex(file, *info)
	return errors.Join(err, file.Close())
}

// appendIndex ends a segment file with an index, unless it has one. It returns the index's offset.
func appendIndex(file types.WritableFile, info types.SegmentInfo) (offset uint64, err error) {
	scan, err := scanSegment(file)
	if err != nil {
		return 0, err
	}
	if !scan.checksumMatches || scan.lastIndex(info.BaseIndex) < info.MaxIndex {
		return 0, fmt.Errorf("%w: entry %d is not intact in %s", ErrDamaged, info.MaxIndex, segment.FileName(info))
	}
	if scan.indexOffset != 0 {
		return uint64(scan.indexOffset), nil
	}
	if _, err := file.WriteAt(indexAndCommitFrames(scan.offsets), scan.end); err != nil {
		return 0, err
	}
	return uint64(scan.end + frameHeadSize), file.Sync()
}

// indexAndCommitFrames returns an append that consists of an index alone. tail.go has the format.
func indexAndCommitFrames(offsets []uint32) []byte {
	raw := []byte{frameIndex, 0, 0, 0}
	raw = binary.LittleEndian.AppendUint32(raw, uint32(4*len(offsets)))
	for _, offset := range offsets {
		raw = binary.LittleEndian.AppendUint32(raw, offset)
	}
	padding := len(raw) % frameHeadSize
	raw = append(raw, make([]byte, padding)...)
	checksum := crc32.Checksum(raw, castagnoli)
	raw = append(raw, frameCommit, 0, 0, 0)
	return binary.LittleEndian.AppendUint32(raw, checksum)
}

// rotation is the start of a new segment, which raft-wal does in the background after an append has
// filled the last one. If a deletion came first, the rotation would close the wrong segment.
type rotation struct {
	mu    sync.Mutex
	begun chan struct{} // nil if no rotation is due
}

func (r *rotation) expect() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.begun == nil {
		r.begun = make(chan struct{})
	}
}

// release ends the wait. It is called when the rotation holds raft-wal's lock, or will never run.
func (r *rotation) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.begun != nil {
		close(r.begun)
		r.begun = nil
	}
}

func (r *rotation) wait() {
	r.mu.Lock()
	begun := r.begun
	r.mu.Unlock()
	if begun != nil {
		<-begun
	}
}

// rotationFiler makes segment writers that announce a rotation.
type rotationFiler struct {
	types.SegmentFiler
	rotation *rotation
}

func (f rotationFiler) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	writer, err := f.SegmentFiler.Create(info)
	return rotationWriter{writer, f.rotation}, err
}

func (f rotationFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	writer, err := f.SegmentFiler.RecoverTail(info)
	return rotationWriter{writer, f.rotation}, err
}

type rotationWriter struct {
	types.SegmentWriter
	rotation *rotation
}

// Sealed is called by raft-wal after each append. If the segment is full, a rotation follows.
func (w rotationWriter) Sealed() (isFull bool, indexStart uint64, err error) {
	isFull, indexStart, err = w.SegmentWriter.Sealed()
	if isFull && err == nil {
		w.rotation.expect()
	}
	return isFull, indexStart, err
}

// DeleteRange must not run together with an append; markedLog sees to that.
func (l fileLog) DeleteRange(from, to uint64) error {
	l.meta.rotation.wait()
	return l.WAL.DeleteRange(from, to)
}

func (l fileLog) Close() error {
	defer l.meta.rotation.release()
	return l.WAL.Close()
}
