package store

import (
	"strings"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/cores"
)

// Badger has no callback during a compaction except its logger. It holds no lock when it logs these
// messages. The first argument of each is the number of the compactor.
const (
	// tableMergedMessage follows each table, before its file is created. The second argument is the
	// number of keys.
	tableMergedMessage      = "LOG Compact. Added"
	compactionDoneMessage   = "Compaction for level: %d DONE"
	compactionFailedMessage = "LOG Compact FAILED"
)

// maxUnmergedTables is the number of tables in level 0 from which compactions are no longer paused.
// Badger starts a compaction at 5 tables, and blocks all writes at 15.
const maxUnmergedTables = 9

// compactionHook is a logger for badger that reports compactions to a tableAudit. It can also pause
// a compaction between two tables; see package compactiongate for the reason.
type compactionHook struct {
	badger.Logger
	audit *tableAudit
	pause func()                    // may be nil
	db    atomic.Pointer[badger.DB] // nil while the database is being opened
}

func (h *compactionHook) Debugf(format string, args ...any) {
	switch {
	case strings.Contains(format, tableMergedMessage):
		if compactor, ok := backgroundCompactor(args); ok {
			keys, _ := args[1].(uint64)
			h.audit.addTable(compactor, uint32(keys))
		}
		h.pauseIfPossible()
		cores.NoteWork()
	case strings.Contains(format, compactionDoneMessage):
		h.endCompaction(args, true)
	}
	h.Logger.Debugf(format, args...)
}

func (h *compactionHook) Warningf(format string, args ...any) {
	if strings.Contains(format, compactionFailedMessage) {
		h.endCompaction(args, false)
	}
	h.Logger.Warningf(format, args...)
}

func (h *compactionHook) endCompaction(args []any, succeeded bool) {
	if compactor, ok := backgroundCompactor(args); ok {
		h.audit.endCompaction(compactor, succeeded)
	}
}

// backgroundCompactor returns the compactor that a message names. It returns false for a compaction
// that a call such as DropPrefix has started, because badger does not log its end. The store makes
// no such calls.
func backgroundCompactor(args []any) (int, bool) {
	compactor, ok := args[0].(int)
	return compactor, ok && compactor < compactors
}

func (h *compactionHook) pauseIfPossible() {
	db := h.db.Load()
	if h.pause != nil && db != nil && db.Levels()[0].NumTables < maxUnmergedTables {
		h.pause()
	}
}
