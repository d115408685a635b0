package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/risknet/risknet/internal/sys/fault"
)

// ErrVersionGone is returned if a version of the state is no longer kept. The caller should use a
// newer one.
var ErrVersionGone = errors.New("this version of the state is no longer available")

// generation is one badger database directory. Installing an image (a Raft snapshot) creates a new
// generation.
type generation struct {
	db  *badger.DB
	dir string

	// openMu is read-locked during a query, so that the database stays open. A query that arrives
	// while the database is closing fails immediately.
	openMu sync.RWMutex
	closed bool
	log    *slog.Logger

	versionAtOpen   uint64        // the state's version when it was opened
	chunkMu         sync.Mutex    // held while a chunk is added
	firstStoredLeaf atomic.Uint64 // the first leaf that this replica has

	syncedMu sync.Mutex // held while syncedFile is written
	synced   Position   // the position saved in syncedFile

	versions versions

	// These fields end the pacing of scans; see mustHurry.
	totalWrites  atomic.Int64 // keys written since the database was opened
	isClosing    atomic.Bool
	requireSpace func(bytes uint64) error

	packing  packing
	unpacked atomic.Pointer[unpackedTile] // the group of ledger leaves that was decompressed last

	verification *verification
	audit        *tableAudit
	choices      choiceCache
}

// compactors is the number of badger's compaction workers. We use the minimum that badger accepts,
// because each worker needs a lot of memory: it builds up to 13 tables at a time.
//
// Each table is built in a buffer, which holds the data both plain and compressed. A ledger leaf
// appears in it four times. Eight buffers stay allocated while there is work. All levels share
// them, so every buffer grows to fit the largest table. We therefore use one table size for all
// levels.
const compactors = 2

// tableBytes is the size of a table. Smaller tables would need more files, descriptors and memory
// mappings. Larger tables need more memory: at twice this size, a table's buffer is already bigger
// than a memtable's. With 24 MiB tables, compaction uses fewer goroutines and slows the node less,
// but importing ten million listings took 2.3 GB of memory. Tests use smaller tables.
var tableBytes int64 = 4 << 20

// badgerOptions returns the database options. Writes are not synced individually, because the Raft
// log can restore them after a crash. A block is verified each time it is read. Badger reports "not
// found" for a damaged block, so the absence of a required record indicates damage.
//
// Two of badger's defaults are kept on purpose. First, compression stays on. Without it, badger
// parses the end of a block before verifying the checksum, and panics if that part is damaged.
// Second, level 0 has five tables. Eight would make an import cheaper, but would double the cost of
// checking a listed token afterward.
//
// The base level is larger than badger's default of 10 MiB, which reduces the number of levels.
// Renewing a list changes keys throughout the state, and badger rewrites them once per level. One
// extra level accounted for a fifth of the cost of a renewal.
func badgerOptions(dir string, memTable int64, log *slog.Logger) badger.Options {
	o := badger.DefaultOptions(dir)
	o.TableSizeMultiplier = 1 // this option has no setter
	o.BaseTableSize = tableBytes
	return o.
		WithSyncWrites(false).
		WithDetectConflicts(false).
		WithNumVersionsToKeep(1).
		WithMemTableSize(memTable).
		WithNumCompactors(compactors).
		WithBaseLevelSize(64 << 20).
		WithValueThreshold(1 << 20).
		WithValueLogFileSize(16 << 20).
		WithBlockCacheSize(64 << 20).
		WithIndexCacheSize(64 << 20).
		WithChecksumVerificationMode(options.OnBlockRead).
		WithMetricsEnabled(false).
		WithLogger(badgerLog{log.With("room", "store")})
}

// openGeneration opens a database directory after verifying its critical tables. The other tables
// are verified in the background; see verification.
func openGeneration(dir string, o Options) (g *generation, err error) {
	g = &generation{dir: dir, log: o.Logger, audit: newTableAudit(dir, o), requireSpace: o.Room}
	defer g.recoverBadgerPanic(&err)
	if err := verifyNoTableWasLost(dir); err != nil {
		return nil, err
	}
	// An empty file left by SIGKILL can prevent badger from opening (badger#2207). The failed
	// attempt extends the file, so look for empty files first.
	empty := emptyFiles(dir)
	options := badgerOptions(dir, o.MemTableBytes, o.Logger)
	unverifiedTables, err := verifyBeforeOpen(dir, options, o.StateOnly)
	if err != nil {
		return nil, err
	}
	wasInterrupted, err := markUnverified(dir, len(unverifiedTables))
	if err != nil {
		return nil, err
	}
	hook := &compactionHook{Logger: options.Logger, audit: g.audit}
	if o.compactionGate != nil {
		hook.pause = o.compactionGate.Wait
	}
	options.Logger = hook
	db, err := badger.OpenManaged(options)
	if err != nil && len(empty) > 0 {
		o.Logger.Warn("removed empty files left by a crash", "files", len(empty), "dir", dir)
		for _, file := range empty {
			_ = os.Remove(file) // the second attempt to open reports errors
		}
		db, err = badger.OpenManaged(options)
	}
	if err != nil {
		return nil, openError(dir, err)
	}
	g.db = db
	hook.db.Store(db)
	missedCompaction := g.audit.start(db)
	g.startVerification(unverifiedTables, wasInterrupted || missedCompaction)
	return g, nil
}

func emptyFiles(dir string) []string {
	var empty []string
	for _, pattern := range []string{"*.mem", "*.vlog"} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern)) // the pattern is well-formed
		for _, file := range files {
			if info, err := os.Stat(file); err == nil && info.Size() == 0 {
				empty = append(empty, file)
			}
		}
	}
	return empty
}

// view runs a query at a version.
func (g *generation) view(version uint64, answer func(txn *badger.Txn) error) (err error) {
	defer g.recoverBadgerPanic(&err)
	if !g.openMu.TryRLock() {
		return ErrVersionGone
	}
	defer g.openMu.RUnlock()
	if g.closed || version < g.versions.oldest.Load() {
		return ErrVersionGone
	}
	txn := g.db.NewTransactionAt(version, false)
	defer txn.Discard()
	err = answer(txn)
	if version < g.versions.oldest.Load() {
		return ErrVersionGone // the version was discarded during the query
	}
	return err
}

// scan runs a long query. The version is kept until the query ends.
func (g *generation) scan(version uint64, answer func(txn *badger.Txn) error) error {
	return g.pacedScan(context.Background(), version, func(_ context.Context, txn *badger.Txn) error { return answer(txn) })
}

// recordVersion records a new version with its number of writes, and lets badger delete data that
// only older versions need.
func (g *generation) recordVersion(version uint64, writes int64) {
	g.totalWrites.Add(writes)
	if oldest := g.versions.keep(version, writes); oldest > 0 {
		g.db.SetDiscardTs(oldest - 1)
	}
}

// sync flushes all committed data to disk, and saves the position. Badger syncs only its active
// memtable, so older memtables are synced separately.
func (g *generation) sync(at Position) (err error) {
	if !g.openMu.TryRLock() {
		return ErrVersionGone
	}
	defer g.openMu.RUnlock()
	if g.closed {
		return ErrVersionGone
	}
	defer g.recoverBadgerPanic(&err)
	// If we crash here, the Raft log still has the unsynced data.
	fault.Point("store: before sync")
	if err := errors.Join(syncTables(g.dir), g.db.Sync()); err != nil {
		return err
	}
	// If we crash here, the saved position is older than the data on disk.
	fault.Point("store: after sync")
	return g.saveSynced(at)
}

// close waits for running queries, and then closes the database. Closing flushes badger's memtables
// to disk.
func (g *generation) close() (err error) {
	g.isClosing.Store(true)
	g.verification.end()
	g.openMu.Lock()
	defer g.openMu.Unlock()
	if g.closed {
		return nil
	}
	g.closed = true
	defer g.recoverBadgerPanic(&err)
	return g.db.Close()
}

// closeAt closes the directory, and saves the position that is on disk.
func (g *generation) closeAt(at Position) error {
	if err := g.close(); err != nil {
		return err
	}
	return g.saveSynced(at)
}

// get reads a value. It returns nil if there is none.
func get(txn *badger.Txn, key []byte) ([]byte, error) {
	item, err := txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return item.ValueCopy(nil)
}

// walk visits all keys with a prefix, in order. An item is valid only during its visit. Badger's
// iterators stop silently at a damaged block, so callers that need every key must count the keys;
// see walkLinks. Values are not prefetched, because that costs a goroutine per value, and all
// values are stored with their keys.
func walk(txn *badger.Txn, prefix []byte, visit func(item *badger.Item) error) error {
	it := txn.NewIterator(badger.IteratorOptions{Prefix: prefix})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		if err := visit(it.Item()); err != nil {
			return err
		}
	}
	return nil
}

// badgerLog forwards badger's messages to our logger.
type badgerLog struct{ log *slog.Logger }

func (l badgerLog) Errorf(format string, args ...any)   { l.log.Error(formatMessage(format, args)) }
func (l badgerLog) Warningf(format string, args ...any) { l.log.Warn(formatMessage(format, args)) }
func (l badgerLog) Infof(format string, args ...any)    { l.log.Debug(formatMessage(format, args)) }
func (l badgerLog) Debugf(format string, args ...any)   { l.log.Debug(formatMessage(format, args)) }

func formatMessage(format string, args []any) string {
	return strings.TrimSpace(fmt.Sprintf(format, args...))
}
