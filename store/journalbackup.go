package store

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/durable"
)

// JournalChunk is a range of a journal's notes or alerts, for a backup. A later backup needs only the
// records that have changed since.
//
// A chunk is written as a sequence of records. Each has a key of 9 bytes, the length of the value as a
// varint, and the value. A later record replaces an earlier one with the same key.
type JournalChunk struct {
	Name string
	// Identity changes when the chunk loses its oldest records, so that backups lose them too.
	Identity string
	// Version is the version of the journal. It rises with each change.
	Version uint64

	journal  *Journal
	prefix   byte
	from, to uint64
}

// journalChunkRecords is the range of numbers in one chunk.
const journalChunkRecords = 1 << 14

// The chunk forgottenChunk has one record, whose number is [Journal.Forgotten]. Its value has the two times of
// [Journal.WatchedSince], in 8 bytes each. Before protocol 14, it had no value.
const forgottenChunk, prefixForgotten, watchedSinceBytes = "forgotten-0", 'f', 16

// Chunks returns the chunks of all notes and alerts, oldest first.
func (j *Journal) Chunks() (chunks []JournalChunk, err error) {
	j.mu.Lock()
	c, version := j.counts.Load(), j.version.Load()
	j.mu.Unlock()
	// After a crash of the machine, versions that were not synced would be used again.
	if err := j.sync(); err != nil {
		return nil, fmt.Errorf("sync the journal: %w", err)
	}
	add := func(name string, prefix byte, from, to uint64) {
		identity := fmt.Sprintf("%d-%d-%d", c.InitialAlert, c.RestoredAt, from)
		chunks = append(chunks, JournalChunk{name, identity, version, j, prefix, from, to})
	}
	addAll := func(name string, prefix byte, first, next uint64) {
		for from := first; from < next; {
			index := from / journalChunkRecords
			to := (index + 1) * journalChunkRecords
			add(fmt.Sprintf("%s-%020d", name, index), prefix, from, to)
			from = to
		}
	}
	if c.Forgotten != 0 { // even without notes, the backup must say that its logged checks can be examined
		add(forgottenChunk, prefixForgotten, uint64(c.Forgotten), 0)
	}
	if c.RestoredAlerts > 0 {
		add("alerts-0", prefixRestoredAlert, c.FirstRestoredAlert, c.InitialAlert)
	}
	addAll("alerts", prefixAlert, c.FirstAlert, c.NextAlert)
	addAll("notes", prefixNote, c.FirstNote, c.NextNote)
	return chunks, nil
}

// WriteSince writes the records that have changed after a version of the journal.
func (c *JournalChunk) WriteSince(w io.Writer, version uint64) error {
	if c.prefix == prefixForgotten {
		own, copies := c.journal.WatchedSince()
		record := binary.BigEndian.AppendUint64(append(numberedKey(c.prefix, c.from), watchedSinceBytes), uint64(own))
		_, err := w.Write(binary.BigEndian.AppendUint64(record, uint64(copies)))
		return err
	}
	var data []byte // w may be slow, and must not keep the journal from closing
	err := c.journal.journalDB.view(c.journal.version.Load(), func(txn *badger.Txn) error {
		return eachJournalRecord(txn, c.prefix, c.from, version, func(number uint64, value []byte) bool {
			if number >= c.to {
				return false
			}
			data = append(data, numberedKey(c.prefix, number)...)
			data = append(binary.AppendUvarint(data, uint64(len(value))), value...)
			return true
		})
	})
	if err == nil {
		_, err = w.Write(data)
	}
	return err
}

// eachJournalRecord calls visit with the records of a prefix from a number on, until visit returns false.
// It skips the records that have not changed after sinceVersion.
func eachJournalRecord(
	txn *badger.Txn, prefix byte, from, sinceVersion uint64, visit func(number uint64, value []byte) bool,
) error {
	records := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefix}, SinceTs: sinceVersion})
	defer records.Close()
	var value []byte
	for records.Seek(numberedKey(prefix, from)); records.Valid(); records.Next() {
		var err error
		if value, err = records.Item().ValueCopy(value); err != nil {
			return err
		}
		if !visit(binary.BigEndian.Uint64(records.Item().Key()[1:]), value) {
			break
		}
	}
	return nil
}

// Restored alerts keep their numbers, so that a reader's cursor stays valid. These numbers are far below
// those of the journal's own alerts, which must have no gaps. So restored alerts have their own prefix.

// restoredAlerts returns up to limit restored alerts that follow the cursor.
func (j *Journal) restoredAlerts(after uint64, limit int) (list []Alert, err error) {
	if c := j.counts.Load(); c.RestoredAlerts == 0 || after >= c.InitialAlert {
		return nil, nil
	}
	err = j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error {
		return eachJournalRecord(txn, prefixRestoredAlert, after+1, 0, func(_ uint64, value []byte) bool {
			var a Alert
			if len(list) < limit && json.Unmarshal(value, &a) == nil {
				list = append(list, a)
			}
			return len(list) < limit
		})
	})
	return list, err
}

// expireRestoredAlerts removes the restored alerts that were made before a time.
func (t *journalTxn) expireRestoredAlerts(before int64) error {
	c := &t.counts
	if c.RestoredAlerts == 0 || c.OldestRestoredAlert >= before {
		return nil
	}
	var expired []uint64
	err := eachJournalRecord(t.txn, prefixRestoredAlert, c.FirstRestoredAlert, 0, func(number uint64, value []byte) bool {
		var a Alert
		_ = json.Unmarshal(value, &a) // an unreadable alert has no time, and so expires
		c.FirstRestoredAlert, c.OldestRestoredAlert = number, min(a.At, c.RestoredAt)
		if c.OldestRestoredAlert >= before || t.removed+len(expired) >= 2*maxWrites {
			return false
		}
		expired = append(expired, number)
		return true
	})
	for _, number := range expired {
		if err == nil {
			err = t.remove(numberedKey(prefixRestoredAlert, number))
		}
	}
	c.RestoredAlerts -= min(c.RestoredAlerts, uint64(len(expired)))
	return err
}

// RestoreJournal merges a backup into the closed journal in dir. savedDir has one file for each
// [JournalChunk], under its name. Records that are too old at deletionTime are left out. Both times are
// Unix milliseconds. If RestoreJournal is interrupted, call it again.
//
// Notes expire in the order of their numbers, so it writes a new journal, with all notes ordered by time.
func RestoreJournal(savedDir, dir string, o JournalOptions, now, deletionTime int64) error {
	merged, old := dir+".restored", dir+".old"
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		// After a crash between the two renames below, old is the only complete local journal.
		if err := os.Rename(old, dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := errors.Join(os.RemoveAll(merged), os.RemoveAll(old)); err != nil {
		return err
	}
	m := &journalMerge{savedDir: savedDir, now: now, deletionTime: deletionTime}
	if err := m.write(dir, merged, o); err != nil {
		return errors.Join(err, os.RemoveAll(merged))
	}
	if err := os.Rename(dir, old); err != nil {
		return err
	}
	if err := os.Rename(merged, dir); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(filepath.Dir(dir)), os.RemoveAll(old))
}

func (m *journalMerge) write(dir, mergedDir string, o JournalOptions) (err error) {
	local, err := OpenJournal(dir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, local.Close()) }()
	merged, err := OpenJournal(mergedDir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, merged.sync(), merged.Close()) }()
	m.local, m.merged = local, merged
	if err := m.mergeAlerts(); err != nil {
		return err
	}
	return m.mergeNotes()
}

// journalMerge writes the records of a backup and of a local journal into a new journal.
type journalMerge struct {
	savedDir          string
	local, merged     *Journal
	now, deletionTime int64
	err               error // of an iterator
}

// decodeJournalChunk returns the last value of each number in a chunk.
func decodeJournalChunk(data []byte) (map[uint64][]byte, error) {
	const keyBytes = 9
	values := map[uint64][]byte{}
	for len(data) > 0 {
		size, sizeBytes := binary.Uvarint(data[min(keyBytes, len(data)):])
		if sizeBytes <= 0 || size > uint64(len(data)-keyBytes-sizeBytes) {
			return nil, errors.New("a record of the journal is incomplete")
		}
		number, rest := binary.BigEndian.Uint64(data[1:]), data[keyBytes+sizeBytes:]
		values[number], data = rest[:size], rest[size:]
	}
	return values, nil
}

// saved yields the records of the chunks whose names have a prefix, by rising numbers.
func (m *journalMerge) saved(name string) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		files, err := durable.GlobDir(m.savedDir, name+"-*")
		if err != nil {
			m.err = err
			return
		}
		for _, file := range files {
			data, err := os.ReadFile(filepath.Join(m.savedDir, file))
			var values map[uint64][]byte
			if err == nil {
				values, err = decodeJournalChunk(data)
			}
			if err != nil {
				m.err = fmt.Errorf("%s: %w", file, err)
				return
			}
			for _, number := range slices.Sorted(maps.Keys(values)) {
				if !yield(number, values[number]) {
					return
				}
			}
		}
	}
}

// stored yields the local records of a prefix, by rising numbers.
func (m *journalMerge) stored(prefix byte) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		err := m.local.journalDB.view(m.local.version.Load(), func(txn *badger.Txn) error {
			return eachJournalRecord(txn, prefix, 0, 0, func(number uint64, value []byte) bool {
				return yield(number, slices.Clone(value))
			})
		})
		m.err = errors.Join(m.err, err)
	}
}

func (m *journalMerge) mergeAlerts() error {
	local := m.local.counts.Load()
	counts := journalCounts{
		FirstAlert: local.FirstAlert, NextAlert: local.NextAlert, InitialAlert: local.InitialAlert,
		Rules: local.Rules, Newest: local.Newest, RestoredAt: max(m.now, local.RestoredAt+1),
		Forgotten: local.Forgotten,
		Cursor:    0, // the restored checks must be examined
	}
	for forgotten, times := range m.saved("forgotten") {
		counts.Forgotten = int64(forgotten)
		if len(times) == watchedSinceBytes {
			counts.OwnSince, counts.CopiesSince = int64(binary.BigEndian.Uint64(times)), int64(binary.BigEndian.Uint64(times[8:]))
		}
	}
	restored := maps.Collect(m.saved("alerts"))
	maps.Insert(restored, m.stored(prefixRestoredAlert))
	maps.DeleteFunc(restored, func(number uint64, value []byte) bool {
		var a Alert
		// The local journal has all alerts from InitialAlert on, unless they have expired.
		return number >= local.InitialAlert || json.Unmarshal(value, &a) != nil || a.At < m.deletionTime-m.local.opts.Keep
	})
	counts.RestoredAlerts = uint64(len(restored))
	if err := m.merged.update(func(t *journalTxn) error {
		t.counts = counts
		return nil
	}); err != nil {
		return err
	}
	own := maps.Collect(m.stored(prefixAlert))
	return errors.Join(m.err, m.writeAlerts(prefixRestoredAlert, restored), m.writeAlerts(prefixAlert, own))
}

func (m *journalMerge) writeAlerts(prefix byte, alerts map[uint64][]byte) error {
	for numbers := range slices.Chunk(slices.Sorted(maps.Keys(alerts)), maxWrites) {
		err := m.merged.update(func(t *journalTxn) (err error) {
			for _, number := range numbers {
				err = errors.Join(err, t.set(numberedKey(prefix, number), alerts[number]))
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// notes decodes records. It skips the notes that are unreadable or too old.
func (m *journalMerge) notes(records iter.Seq2[uint64, []byte]) iter.Seq[*PaymentNote] {
	return func(yield func(*PaymentNote) bool) {
		for _, value := range records {
			if n, err := decodeNote(value); err == nil && n.At >= m.deletionTime-m.local.opts.Keep && !yield(n) {
				return
			}
		}
	}
}

// notesPerWrite is the number of notes that a merge holds in memory.
const notesPerWrite = 512

func (m *journalMerge) mergeNotes() error {
	type checkID struct {
		at       int64
		identity PaymentKey
	}
	isLocal := map[checkID]bool{}
	for n := range m.notes(m.stored(prefixNote)) {
		isLocal[checkID{n.At, n.Identity()}] = true
	}
	var batch []*PaymentNote
	add := func(n *PaymentNote) {
		if batch = append(batch, n); len(batch) == notesPerWrite && m.err == nil {
			m.err, batch = m.merged.Write(batch, m.deletionTime), nil
		}
	}
	nextLocal, stop := iter.Pull(m.notes(m.stored(prefixNote)))
	defer stop()
	local, hasLocal := nextLocal()
	for saved := range m.notes(m.saved("notes")) {
		for ; hasLocal && local.At <= saved.At; local, hasLocal = nextLocal() {
			add(local)
		}
		if !isLocal[checkID{saved.At, saved.Identity()}] {
			add(saved)
		}
	}
	for ; hasLocal; local, hasLocal = nextLocal() {
		add(local)
	}
	return errors.Join(m.err, m.merged.Write(batch, m.deletionTime))
}
