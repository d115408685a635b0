package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dgraph-io/badger/v4/table"

	"github.com/risknet/risknet/internal/testkit/await"
)

// startCompaction fills as many memtables as badger needs to begin a compaction. The database must
// have no tables yet. With failFirstTable, the first file of the compaction cannot be created.
func startCompaction(t *testing.T, gen *generation, failFirstTable bool) {
	t.Helper()
	flushes := gen.db.Opts().NumLevelZeroTables
	if failFirstTable {
		if err := os.Mkdir(table.NewFilename(uint64(flushes+1), gen.dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	lastMemTable := filepath.Join(gen.dir, fmt.Sprintf("%05d.mem", flushes+1))
	value := make([]byte, 512<<10)
	for i := 0; ; i++ {
		if _, err := os.Stat(lastMemTable); err == nil {
			return
		}
		txn := gen.db.NewTransactionAt(1, true)
		key := fmt.Appendf(nil, "~%d-%d", i%7, i) // the key ranges of all memtables overlap
		if err := errors.Join(txn.Set(key, value), txn.CommitAt(1, nil)); err != nil {
			t.Fatal(err)
		}
	}
}

func awaitLoss(t *testing.T, lostTables <-chan error) {
	t.Helper()
	await.Condition(t, "the loss is reported", func() bool { return len(lostTables) > 0 })
	if err := <-lostTables; !errors.Is(err, ErrDamaged) {
		t.Fatalf("the loss is reported as %v, want ErrDamaged", err)
	}
}

func TestStoreStopsWhenACompactionLosesATable(t *testing.T) {
	dir, log := t.TempDir(), newTestLog()
	s := openStore(t, dir, Options{})
	last := len(log.entries) - 1
	mustApply(t, s, log.entries[:last])
	gen, before := s.committed.Load().gen, s.Head()
	startCompaction(t, gen, true)
	awaitLoss(t, s.LostTables())

	if result := s.Apply(log.entries[last:])[0]; result.Err == nil || s.Head() != before {
		t.Errorf("after the loss, an entry was applied: %+v", result)
	}
	mustClose(t, s)
	files, _ := filepath.Glob(filepath.Join(gen.dir, "*"))
	if _, err := Open(dir, Options{Logger: discardLogger}); !errors.Is(err, ErrDamaged) {
		t.Errorf("the next Open returns %v, want ErrDamaged", err)
	}
	if kept, _ := filepath.Glob(filepath.Join(gen.dir, "*")); !slices.Equal(kept, files) {
		t.Errorf("the next Open has changed the files from %v to %v", files, kept)
	}
}

func TestJournalBeginsAnewWhenACompactionLosesATable(t *testing.T) {
	dir := t.TempDir()
	j := openTestJournal(t, dir, JournalOptions{})
	j.mustWrite(t, 1000, newPaymentNote(1, 2, 1000))
	startCompaction(t, j.journalDB, true)
	awaitLoss(t, j.LostTables())
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}

	j = openTestJournal(t, dir, JournalOptions{})
	j.mustWrite(t, 2000, newPaymentNote(2, 2, 2000))
	if notes := j.Stats().Notes; notes != 1 {
		t.Errorf("the journal counts %d notes, want only the new one", notes)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestCompleteCompactionIsNoLoss(t *testing.T) {
	dir, log := t.TempDir(), newTestLog()
	s := openStore(t, dir, Options{})
	gen := s.committed.Load().gen
	startCompaction(t, gen, false)
	await.Condition(t, "the compaction has replaced the tables", func() bool {
		tables := gen.db.Tables()
		return len(tables) > 0 && tables[0].Level > 0
	})
	mustApply(t, s, log.entries)
	mustClose(t, s)
	if len(s.LostTables()) > 0 {
		t.Errorf("a loss is reported: %v", <-s.LostTables())
	}
	mustClose(t, openStore(t, dir, Options{}))
}
