package store

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/dgraph-io/badger/v4"
)

// lostTableMarker exists in the directory of a database that has lost a table. It is a directory,
// because creating one needs no file descriptor, and a lack of descriptors is the usual cause.
const lostTableMarker = "LOST"

// tableAudit notices when a compaction loses a table. If badger 4.9.6 cannot create one of the new
// tables, it drops the error, deletes the old tables and reports success (subcompact in levels.go).
//
// Badger logs the number of keys in each table that it builds. When the compaction ends, a new table
// with that many keys must have appeared. Another compaction cannot remove the new table unseen,
// because it logs its own tables first, and the audit lists the tables at each such message.
type tableAudit struct {
	dir    string
	log    *slog.Logger
	report chan<- error // receives the loss if it has room; may be nil

	mu       sync.Mutex
	ended    sync.Cond        // signaled when a compaction ends
	db       *badger.DB       // nil while the database is being opened
	built    map[int][]uint32 // by compactor: the key counts of its running compaction's tables
	known    map[uint64]bool  // ids of the tables at the last listing
	appeared map[uint32]int   // by key count: new tables that no compaction has claimed

	isReplacing bool  // old tables have vanished, and their compaction has not ended yet
	wasLate     bool  // a compaction ended before db was set, so it was not audited
	loss        error // the first loss
}

func newTableAudit(dir string, o Options) *tableAudit {
	a := &tableAudit{
		dir: dir, log: o.Logger, report: o.lostTables,
		built: map[int][]uint32{}, appeared: map[uint32]int{},
	}
	a.ended.L = &a.mu
	return a
}

// start is called when the database is open. It reports whether the audit has missed a compaction.
func (a *tableAudit) start(db *badger.DB) (wasLate bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.db = db
	a.listTables()
	return a.wasLate
}

// listTables records the tables that have appeared or vanished since the last call.
func (a *tableAudit) listTables() {
	if a.db == nil {
		return
	}
	current := make(map[uint64]bool, len(a.known))
	remaining := 0
	for _, table := range a.db.Tables() {
		current[table.ID] = true
		if a.known[table.ID] {
			remaining++
		} else {
			a.appeared[table.KeyCount]++
		}
	}
	if remaining < len(a.known) {
		a.isReplacing = true
	}
	a.known = current
}

// addTable records that a compactor has built a table in memory, and will now create its file.
func (a *tableAudit) addTable(compactor int, keys uint32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.listTables()
	if len(a.built) == 0 {
		clear(a.appeared) // no compaction was running, so these came from memtables
	}
	tables := a.built[compactor]
	if keys > 0 { // badger creates no file for an empty table
		tables = append(tables, keys)
	}
	a.built[compactor] = tables
}

// endCompaction verifies that all tables of a successful compaction have appeared. A compaction that
// has failed leaves the old tables in place.
func (a *tableAudit) endCompaction(compactor int, succeeded bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	defer a.ended.Broadcast()
	a.listTables()
	a.isReplacing = false
	tables := a.built[compactor]
	delete(a.built, compactor)
	if a.db == nil {
		a.wasLate = true
		return
	}
	if !succeeded {
		return
	}
	var lostKeys uint64
	for _, keys := range tables {
		if a.appeared[keys] == 0 {
			lostKeys += uint64(keys)
			continue
		}
		a.appeared[keys]--
	}
	if lostKeys > 0 && a.loss == nil {
		a.recordLoss(lostKeys)
	}
}

func (a *tableAudit) recordLoss(keys uint64) {
	a.loss = fmt.Errorf("%w: %d records in %s are lost, because a file could not be created during a compaction; "+
		"the usual causes are too few file descriptors, too little memory and a failing disk", ErrDamaged, keys, a.dir)
	// If we crash here, the loss is found by the next verification of the whole state.
	if err := os.Mkdir(filepath.Join(a.dir, lostTableMarker), 0o700); err != nil {
		a.log.Error("failed to mark the database as damaged", "error", err)
	}
	a.log.Error("alarm", "error", a.loss)
	select {
	case a.report <- a.loss:
	default:
	}
}

// verify returns an error if a table was lost, so that earlier reads may have missed records. If a
// compaction is replacing its tables right now, verify waits for its end.
func (a *tableAudit) verify() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.built) > 0 {
		a.listTables()
	}
	for a.isReplacing && len(a.built) > 0 {
		a.ended.Wait()
	}
	return a.loss
}

// verifyNoTableWasLost returns ErrDamaged if an earlier process has lost a table in dir.
func verifyNoTableWasLost(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, lostTableMarker)); err == nil {
		return fmt.Errorf("%w: records in %s were lost during a compaction; %s", ErrDamaged, dir, damageRemedy)
	}
	return nil
}

// LostTables returns a channel that delivers [ErrDamaged] as soon as the database has lost a table.
// The store then applies no more entries, and cannot be opened again.
func (s *Store) LostTables() <-chan error { return s.opts.lostTables }

// LostTables returns a channel that delivers [ErrDamaged] as soon as the database has lost a table.
// The next [OpenJournal] then starts a new journal.
func (j *Journal) LostTables() <-chan error { return j.lostTables }
