package store

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"

	"github.com/dgraph-io/badger/v4"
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
	if c.RestoredAlerts > 0 {
		add("alerts-0", prefixRestoredAlert, c.FirstRestoredAlert, c.InitialAlert)
	}
	addAll("alerts", prefixAlert, c.FirstAlert, c.NextAlert)
	addAll("notes", prefixNote, c.FirstNote, c.NextNote)
	return chunks, nil
}

// WriteSince writes the records that have changed after a version of the journal.
func (c *JournalChunk) WriteSince(w io.Writer, version uint64) error {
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
