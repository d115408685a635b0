package consensus

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	metaName  = "meta"
	metaMagic = "risknet log meta 1\n"
)

// metaStore persists the log's metadata: the list of segment files, the term and the vote. They are
// stored in one small file, which is always replaced as a whole. A checksum protects the contents,
// because a corrupted term could make this server vote twice without anyone noticing.
//
// The file consists of metaMagic, a four-byte CRC-32C of the JSON, and the JSON itself.
type metaStore struct {
	fileSystem        types.VFS // used to read and repair the last segments
	acknowledgedIndex uint64    // the log must extend at least to this index; see markedLog
	dir               string
	rotation          rotation

	mu              sync.Mutex
	cachedContent   metaContent
	pendingVoteTerm []byte // the term of the next vote; see SetStable
}

type metaContent struct {
	Log    types.PersistentState
	Stable map[string][]byte
}

var _ types.MetaStore = (*metaStore)(nil)

// Load reads the meta file and repairs the last segments. If the meta file does not exist, the log
// must be empty.
func (m *metaStore) Load(dir string) (types.PersistentState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dir = dir
	raw, err := os.ReadFile(filepath.Join(dir, metaName))
	if errors.Is(err, fs.ErrNotExist) {
		return types.PersistentState{}, m.requireNoSegments()
	}
	if err != nil {
		return types.PersistentState{}, err
	}
	if m.cachedContent, err = decodeMeta(raw); err != nil {
		return types.PersistentState{}, err
	}
	if err := m.repair(); err != nil {
		return types.PersistentState{}, err
	}
	return m.cachedContent.Log, nil
}

// requireNoSegments returns an error if segment files exist. It is called when the meta file is
// missing.
func (m *metaStore) requireNoSegments() error {
	files, err := filepath.Glob(filepath.Join(m.dir, "*.wal"))
	if err == nil && len(files) > 0 {
		err = fmt.Errorf("%w: %s is missing", ErrDamaged, metaName)
	}
	return err
}

func decodeMeta(raw []byte) (content metaContent, err error) {
	head := len(metaMagic) + 4
	if len(raw) < head || string(raw[:len(metaMagic)]) != metaMagic {
		return content, fmt.Errorf("%w: %s has an invalid header", ErrDamaged, metaName)
	}
	if binary.LittleEndian.Uint32(raw[head-4:]) != crc32.Checksum(raw[head:], castagnoli) {
		return content, fmt.Errorf("%w: the checksum of %s does not match", ErrDamaged, metaName)
	}
	if err := json.Unmarshal(raw[head:], &content); err != nil {
		return content, fmt.Errorf("%w: %s: %w", ErrDamaged, metaName, err)
	}
	return content, nil
}

// repair fixes the last two segments if a crash interrupted a write to them. It runs before
// raft-wal opens them.
func (m *metaStore) repair() error {
	last := len(m.cachedContent.Log.Segments) - 1
	if last > 0 {
		if err := m.repairFullSegment(m.cachedContent.Log.Segments[last-1]); err != nil {
			return err
		}
	}
	if last < 0 || !m.cachedContent.Log.Segments[last].SealTime.IsZero() {
		return nil
	}
	tail := m.cachedContent.Log.Segments[last]
	file, err := m.fileSystem.OpenWriter(m.dir, segment.FileName(tail))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // listed, but not yet created; raft-wal creates it
	}
	if err != nil {
		return err
	}
	full, err := m.repairTail(tail, file)
	if err := errors.Join(err, file.Close()); err != nil || full == nil {
		return err
	}
	return m.rotate(*full)
}

// repairTail erases the remains of a torn write from the last segment. If the segment is full, it
// returns the segment's updated metadata.
func (m *metaStore) repairTail(tail types.SegmentInfo, file types.WritableFile) (full *types.SegmentInfo, err error) {
	scan, err := scanSegment(file)
	if err != nil {
		return nil, err
	}
	end := scan.lastIndex(tail.BaseIndex)
	if end < m.acknowledgedIndex {
		return nil, nil // entries are lost; leave the file unchanged, and let markedLog report the loss
	}
	if !scan.checksumMatches && scan.end > 0 {
		// More data follows the last batch, so that batch was complete and acknowledged.
		return nil, fmt.Errorf("%w: the checksum of the batch ending at entry %d does not match", ErrDamaged, end)
	}
	// If we crash here, the next start repeats the repair.
	if err := clearAfter(file, scan.end); err != nil || scan.indexOffset == 0 {
		return nil, err
	}
	tail.IndexStart, tail.MaxIndex, tail.SealTime = uint64(scan.indexOffset), end, time.Now()
	return &tail, repairIndex(file, scan.indexOffset, scan.offsets)
}

// repairFullSegment rebuilds a full segment's index if it is missing. Versions up
// to the first release marked a segment as full even if a torn write had left only part of its
// index. They could then not read their own log.
func (m *metaStore) repairFullSegment(full types.SegmentInfo) error {
	file, err := m.fileSystem.OpenWriter(m.dir, segment.FileName(full))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // raft-wal reports the missing file
	}
	if err != nil {
		return err
	}
	entries := full.MaxIndex + 1 - full.BaseIndex
	found, err := hasPlausibleIndex(file, int64(full.IndexStart), entries)
	if err == nil && !found {
		var scan segmentScan
		scan, err = scanSegment(file)
		if err == nil && uint64(len(scan.offsets)) >= entries && scan.end <= int64(full.IndexStart) {
			err = repairIndex(file, int64(full.IndexStart), scan.offsets[:entries])
		}
	}
	return errors.Join(err, file.Close())
}

// rotate marks the last segment as full and adds a new one. Normally, raft-wal does this after the
// append that fills a segment. If a crash prevents that, raft-wal would reopen the full segment for
// writing and reject every entry.
func (m *metaStore) rotate(full types.SegmentInfo) error {
	state := m.cachedContent.Log
	state.Segments = slices.Clone(state.Segments)
	state.Segments[len(state.Segments)-1] = full
	state.Segments = append(state.Segments, types.SegmentInfo{
		ID: state.NextSegmentID, BaseIndex: full.MaxIndex + 1, MinIndex: full.MaxIndex + 1,
		SizeLimit: full.SizeLimit, Codec: codecID, CreateTime: time.Now(),
	})
	state.NextSegmentID++
	return m.write(metaContent{Log: state, Stable: m.cachedContent.Stable})
}

// CommitState stores the list of segments, and sets each segment's codec to codecID. See
// codecSegmentFiler for the reason. It also adds the index that a truncated segment lacks.
func (m *metaStore) CommitState(state types.PersistentState) error {
	m.rotation.release()
	m.mu.Lock()
	defer m.mu.Unlock()
	state.Segments = slices.Clone(state.Segments)
	for i := range state.Segments {
		state.Segments[i].Codec = codecID
		if err := m.addMissingIndex(&state.Segments[i]); err != nil {
			return err
		}
	}
	return m.write(metaContent{Log: state, Stable: m.cachedContent.Stable})
}

// firstIndexOfLastBytes implements logStore.Newest. In a full segment, the index follows the
// entries, so IndexStart approximates their total size.
func (m *metaStore) firstIndexOfLastBytes(bytes uint64) (first uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	files, total := m.cachedContent.Log.Segments, uint64(0)
	for i := len(files) - 1; i >= 0; i-- {
		if total += files[i].IndexStart; total >= bytes {
			return files[i].MinIndex
		}
	}
	return 0
}

func (m *metaStore) GetStable(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.cachedContent.Stable[string(key)]), nil
}

// SetStable stores a value. Raft records a vote in two calls: first the term, then the candidate.
// SetStable writes both at the second call. This saves two fsyncs, and a crash cannot pair the new
// term with the old candidate.
func (m *metaStore) SetStable(key, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if string(key) == keyVoteTerm {
		m.pendingVoteTerm = slices.Clone(value)
		return nil
	}
	stable := maps.Clone(m.cachedContent.Stable)
	if stable == nil {
		stable = make(map[string][]byte)
	}
	stable[string(key)] = slices.Clone(value)
	if string(key) == keyVoteCandidate && m.pendingVoteTerm != nil {
		stable[keyVoteTerm] = m.pendingVoteTerm
	}
	return m.write(metaContent{Log: m.cachedContent.Log, Stable: stable})
}

// write replaces the file. If we crash before the rename, the old file is still complete. The
// content in memory is always the same as on disk.
func (m *metaStore) write(next metaContent) error {
	body, err := json.Marshal(next)
	if err != nil {
		return err
	}
	raw := binary.LittleEndian.AppendUint32([]byte(metaMagic), crc32.Checksum(body, castagnoli))
	if err := atomicFileWriter.Write(filepath.Join(m.dir, metaName), append(raw, body...)); err != nil {
		return err
	}
	m.cachedContent = next
	return nil
}

func (m *metaStore) Close() error { return nil }

// atomicFileWriter atomically replaces the meta and mark files. All releases use the same suffix,
// so a temporary file left by a crash is overwritten.
var atomicFileWriter = durable.Replacement{TempSuffix: ".next"}
