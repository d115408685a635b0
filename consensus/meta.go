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

	"github.com/risknet/risknet/internal/durable"
)

const (
	metaName  = "meta"
	metaMagic = "risknet log meta 1\n"
)

// metaStore stores the data that must survive beside the entries: the list of the log's files, the
// term and the vote. It is one small file, which is always replaced as a whole. Its checksum covers
// every byte, because with a wrong bit in the term this server could vote twice, and nobody would
// notice.
//
// The file has the magic line, the CRC-32C of the rest in four bytes, and JSON.
type metaStore struct {
	files        types.VFS // to read and repair the last files
	acknowledged uint64    // the last entry that must be there; see markedLog
	dir          string

	mu   sync.Mutex
	held metaContent
}

type metaContent struct {
	Log    types.PersistentState
	Stable map[string][]byte
}

var _ types.MetaStore = (*metaStore)(nil)

// Load reads the file, and repairs the last files of the log. Without a file, the log must be
// empty.
func (m *metaStore) Load(dir string) (types.PersistentState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dir = dir
	raw, err := os.ReadFile(filepath.Join(dir, metaName))
	if errors.Is(err, fs.ErrNotExist) {
		return types.PersistentState{}, m.noFiles()
	}
	if err != nil {
		return types.PersistentState{}, err
	}
	if m.held, err = decodeMeta(raw); err != nil {
		return types.PersistentState{}, err
	}
	if err := m.repair(); err != nil {
		return types.PersistentState{}, err
	}
	return m.held.Log, nil
}

// noFiles returns an error if there are log files, although the meta file that lists them is
// missing.
func (m *metaStore) noFiles() error {
	files, err := filepath.Glob(filepath.Join(m.dir, "*.wal"))
	if err == nil && len(files) > 0 {
		err = fmt.Errorf("%w: %s is missing", ErrDamaged, metaName)
	}
	return err
}

func decodeMeta(raw []byte) (held metaContent, err error) {
	head := len(metaMagic) + 4
	if len(raw) < head || string(raw[:len(metaMagic)]) != metaMagic {
		return held, fmt.Errorf("%w: %s does not begin like a meta file", ErrDamaged, metaName)
	}
	if binary.LittleEndian.Uint32(raw[head-4:]) != crc32.Checksum(raw[head:], castagnoli) {
		return held, fmt.Errorf("%w: the checksum of %s does not match", ErrDamaged, metaName)
	}
	if err := json.Unmarshal(raw[head:], &held); err != nil {
		return held, fmt.Errorf("%w: %s: %w", ErrDamaged, metaName, err)
	}
	return held, nil
}

// repair completes changes of the last files that a crash interrupted, before the log opens them.
func (m *metaStore) repair() error {
	last := len(m.held.Log.Segments) - 1
	if last > 0 {
		if err := m.repairFull(m.held.Log.Segments[last-1]); err != nil {
			return err
		}
	}
	if last < 0 || !m.held.Log.Segments[last].SealTime.IsZero() {
		return nil
	}
	tail := m.held.Log.Segments[last]
	file, err := m.files.OpenWriter(m.dir, segment.FileName(tail))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // listed, but not yet created; the log creates it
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

// repairTail clears the rest of a torn write in the last file. If the file is full, it returns the
// file's new entry for the list.
func (m *metaStore) repairTail(tail types.SegmentInfo, file types.WritableFile) (full *types.SegmentInfo, err error) {
	scan, err := scanSegment(file)
	if err != nil {
		return nil, err
	}
	end := scan.lastIndex(tail.BaseIndex)
	if end < m.acknowledged {
		return nil, nil // entries are lost: markedLog reports it, nothing is changed
	}
	if !scan.isValid && scan.end > 0 {
		// Something was written behind the last append, so that append was acknowledged.
		return nil, fmt.Errorf("%w: the checksum of the append that ends with entry %d does not match", ErrDamaged, end)
	}
	// If we crash here, the next start repeats the repair.
	if err := clearAfter(file, scan.end); err != nil || scan.index == 0 {
		return nil, err
	}
	tail.IndexStart, tail.MaxIndex, tail.SealTime = uint64(scan.index), end, time.Now()
	return &tail, repairIndex(file, scan.index, scan.offsets)
}

// repairFull restores the index of a full file if it is missing. Versions up to the first release
// listed a file as full when a torn write had left the beginning of an index, and could then not
// read their own log.
func (m *metaStore) repairFull(full types.SegmentInfo) error {
	file, err := m.files.OpenWriter(m.dir, segment.FileName(full))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the log reports the missing file
	}
	if err != nil {
		return err
	}
	entries := full.MaxIndex + 1 - full.BaseIndex
	found, err := isIndex(file, int64(full.IndexStart), entries)
	if err == nil && !found {
		var scan segmentScan
		scan, err = scanSegment(file)
		if err == nil && uint64(len(scan.offsets)) >= entries && scan.end <= int64(full.IndexStart) {
			err = repairIndex(file, int64(full.IndexStart), scan.offsets[:entries])
		}
	}
	return errors.Join(err, file.Close())
}

// rotate lists the last file as full and adds the next one. The log does both after the append that
// fills a file. If a crash came in between, the log would open the full file as its last one, and
// then refuse every entry.
func (m *metaStore) rotate(full types.SegmentInfo) error {
	state := m.held.Log
	state.Segments = slices.Clone(state.Segments)
	state.Segments[len(state.Segments)-1] = full
	state.Segments = append(state.Segments, types.SegmentInfo{
		ID: state.NextSegmentID, BaseIndex: full.MaxIndex + 1, MinIndex: full.MaxIndex + 1,
		SizeLimit: full.SizeLimit, Codec: codecID, CreateTime: time.Now(),
	})
	state.NextSegmentID++
	return m.write(metaContent{Log: state, Stable: m.held.Stable})
}

// CommitState stores the list of files, each with the id of our codec; see segments.
func (m *metaStore) CommitState(state types.PersistentState) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	state.Segments = slices.Clone(state.Segments)
	for i := range state.Segments {
		state.Segments[i].Codec = codecID
	}
	return m.write(metaContent{Log: state, Stable: m.held.Stable})
}

// newest implements the method of logStore. The index of a full file begins behind the entries, so
// its place is the size of the entries.
func (m *metaStore) newest(bytes uint64) (first uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	files, held := m.held.Log.Segments, uint64(0)
	for i := len(files) - 1; i >= 0; i-- {
		if held += files[i].IndexStart; held >= bytes {
			return files[i].MinIndex
		}
	}
	return 0
}

func (m *metaStore) GetStable(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.held.Stable[string(key)]), nil
}

// SetStable stores a value. With a new term, it also deletes the candidate of the last vote. Raft
// writes the term and the candidate one after the other. After a crash between the two, the old
// candidate would get the vote in the new term, and its log would not be compared.
func (m *metaStore) SetStable(key, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	stable := maps.Clone(m.held.Stable)
	if stable == nil {
		stable = make(map[string][]byte)
	}
	stable[string(key)] = slices.Clone(value)
	if string(key) == keyVoteTerm {
		delete(stable, keyVoteCandidate)
	}
	return m.write(metaContent{Log: m.held.Log, Stable: stable})
}

// write replaces the file. If we crash before the rename, the old file is still complete. The
// content in memory is always the same as on disk.
func (m *metaStore) write(next metaContent) error {
	body, err := json.Marshal(next)
	if err != nil {
		return err
	}
	raw := binary.LittleEndian.AppendUint32([]byte(metaMagic), crc32.Checksum(body, castagnoli))
	if err := replacement.Write(filepath.Join(m.dir, metaName), append(raw, body...)); err != nil {
		return err
	}
	m.held = next
	return nil
}

func (m *metaStore) Close() error { return nil }

// replacement replaces the files beside the log. All versions use this suffix, so a temporary file
// that a crash has left is overwritten.
var replacement = durable.Replacement{TempSuffix: ".next"}
