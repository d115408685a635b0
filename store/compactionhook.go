package store

import (
	"strings"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
)

// tableMergedMessage is part of the debug message that each compacting goroutine logs after each
// table. Badger has no other callback during a compaction, and holds no lock at that point.
const tableMergedMessage = "LOG Compact. Added"

// maxUnmergedTables is the number of tables in level 0 from which compactions are no longer paused.
// Badger starts a compaction at 5 tables, and blocks all writes at 15.
const maxUnmergedTables = 9

// compactionHook is a logger for badger that can pause a compaction between two tables. See
// package compactiongate for the reason.
type compactionHook struct {
	badger.Logger
	pause func()
	db    atomic.Pointer[badger.DB] // nil while the database is being opened
}

func (h *compactionHook) Debugf(format string, args ...any) {
	h.Logger.Debugf(format, args...)
	if !strings.Contains(format, tableMergedMessage) {
		return
	}
	if db := h.db.Load(); db != nil && db.Levels()[0].NumTables < maxUnmergedTables {
		h.pause()
	}
}
