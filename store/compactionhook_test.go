package store

import (
	"sync/atomic"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

// The hook depends on the text of a debug message, which another version of badger may change.
func TestCompactionCallsHook(t *testing.T) {
	options := badgerOptions(t.TempDir(), MinMemTableBytes, discardLogger)
	var pauses atomic.Int32
	audit := newTableAudit(options.Dir, Options{Logger: discardLogger})
	hook := &compactionHook{Logger: options.Logger, audit: audit, pause: func() { pauses.Add(1) }}
	db, err := badger.Open(options.WithLogger(hook).WithCompactL0OnClose(true))
	if err != nil {
		t.Fatal(err)
	}
	hook.db.Store(db)
	if err := db.Update(func(txn *badger.Txn) error { return txn.Set([]byte("key"), []byte("value")) }); err != nil {
		t.Error(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if pauses.Load() == 0 {
		t.Errorf("a compaction logged no message that contains %q", tableMergedMessage)
	}
}
