package store

import (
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

	"github.com/risknet/risknet/fault"
)

// ErrVersionGone is returned if a version of the state is no longer kept. The caller should use a
// newer one.
var ErrVersionGone = errors.New("this version of the state is not kept any more")

// generation is one badger directory. Each image that is installed begins a new one.
type generation struct {
	db  *badger.DB
	dir string

	// use is locked for reading during a query, so that the directory is not closed meanwhile. A
	// query that comes while the directory is being closed fails at once and does not wait.
	use    sync.RWMutex
	closed bool
	log    *slog.Logger

	base uint64        // the version at the start of this process
	past sync.Mutex    // held while a chunk is added
	from atomic.Uint64 // the first leaf that this replica has

	mark   sync.Mutex // held while syncedFile is written
	synced Position   // the position in this file

	versions versions

	packing  packing
	unpacked atomic.Pointer[unpacked] // the tile that was unpacked last

	soundness *soundness
	choices   choiceCache
}

// compactors is the lowest number that badger accepts, because each needs much memory. A compactor
// has up to 13 tables in the works. It builds a table in a buffer that has the table twice, plain
// and compressed, and a leaf even four times. Eight buffers are kept as long as there is work. They
// are used for tables of every level in turn, so each grows to the size that the largest table
// needs. For the same reason, tables are as large in the deepest level as in the first.
const compactors = 2

// tableBytes is the size of a table. Each table needs a file, a descriptor and a mapping, so
// smaller ones would cost more. With tables of twice the size, their buffer would be larger than
// that of a table in memory. With 24 MiB, badger would merge them in fewer goroutines and disturb
// the node less, but an import of ten million took a node to 2.3 GB. Tests use smaller tables.
var tableBytes int64 = 4 << 20

// badgerOptions returns the options for a state that raft's log can complete after a crash. So
// writes are not synced one by one. A block is verified each time it is read. Badger answers "not
// found" for a damaged block, so a missing record is damage if it must exist.
//
// Two defaults of badger are kept on purpose. Compression stays on, because in an uncompressed
// block badger reads the end before it verifies the checksum, and panics if the end is damaged. The
// first level has five tables. With eight, an import would be cheaper, but the check of a listed
// token after an import would cost twice as much.
//
// The next level is larger than badger's 10 MiB. A list that is renewed changes keys all over the
// state, and badger merges them once more for each level. One level more took a fifth of the cost
// of a renewal.
func badgerOptions(dir string, memTable int64, log *slog.Logger) badger.Options {
	o := badger.DefaultOptions(dir)
	o.TableSizeMultiplier = 1 // badger has no function for it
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

// openGeneration opens a directory after the first step of its verification. sound waits for the
// second; see soundness.
func openGeneration(dir string, o Options) (g *generation, err error) {
	g = &generation{dir: dir, log: o.Logger}
	defer g.caught(&err)
	// After SIGKILL, an empty file can stop badger (badger#2207). Badger then makes the file
	// longer, so empty files have to be found before.
	empty := emptyFiles(dir)
	options := badgerOptions(dir, o.MemTableBytes, o.Logger)
	rest, err := prepare(dir, options, o.StateOnly)
	if err != nil {
		return nil, err
	}
	unread, err := markUnread(dir, len(rest))
	if err != nil {
		return nil, err
	}
	db, err := badger.OpenManaged(options)
	if err != nil && len(empty) > 0 {
		o.Logger.Warn("removed empty files that a crash left", "files", len(empty), "dir", dir)
		for _, file := range empty {
			_ = os.Remove(file) // the second attempt to open reports errors
		}
		db, err = badger.OpenManaged(options)
	}
	if err != nil {
		return nil, openError(dir, err)
	}
	g.db = db
	g.examine(rest, unread)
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
	defer g.caught(&err)
	if !g.use.TryRLock() {
		return ErrVersionGone
	}
	defer g.use.RUnlock()
	if g.closed || version < g.versions.oldest.Load() {
		return ErrVersionGone
	}
	txn := g.db.NewTransactionAt(version, false)
	defer txn.Discard()
	err = answer(txn)
	if version < g.versions.oldest.Load() {
		return ErrVersionGone // the version was given up during the query
	}
	return err
}

// scan runs a query that takes long. The version is kept until the query ends.
func (g *generation) scan(version uint64, answer func(txn *badger.Txn) error) error {
	release, err := g.versions.pin(version)
	if err != nil {
		return err
	}
	defer release()
	return g.view(version, answer)
}

// keep records a new version with its number of writes, and lets badger delete data that only older
// versions need.
func (g *generation) keep(version uint64, writes int64) {
	if oldest := g.versions.keep(version, writes); oldest > 0 {
		g.db.SetDiscardTs(oldest - 1)
	}
}

// sync returns when everything that was committed before is on disk, and saves the position. Badger
// syncs only the table to which it writes, and not older ones that are still being written to files
// of their own.
func (g *generation) sync(at Position) (err error) {
	if !g.use.TryRLock() {
		return ErrVersionGone
	}
	defer g.use.RUnlock()
	if g.closed {
		return ErrVersionGone
	}
	defer g.caught(&err)
	// If we crash here, raft still has all of it.
	fault.Point("store: before sync")
	if err := errors.Join(syncTables(g.dir), g.db.Sync()); err != nil {
		return err
	}
	// If we crash here, the saved position is older than the data on disk.
	fault.Point("store: after sync")
	return g.note(at)
}

// close waits until the running queries have ended. Badger then writes its data in memory to a
// table and syncs it.
func (g *generation) close() (err error) {
	g.soundness.end()
	g.use.Lock()
	defer g.use.Unlock()
	if g.closed {
		return nil
	}
	g.closed = true
	defer g.caught(&err)
	return g.db.Close()
}

// closeAt closes the directory, and saves the position that is on disk.
func (g *generation) closeAt(at Position) error {
	if err := g.close(); err != nil {
		return err
	}
	return g.note(at)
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

// walk visits all keys with a prefix in order. An item is valid until the next one. If a block is
// damaged, badger's iterators end there without an error, so callers that need every key must count
// them; see walkLinks. Values are not prefetched, because that costs a goroutine for each value,
// and all values are stored with their keys.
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

// badgerLog passes badger's messages on to our log.
type badgerLog struct{ log *slog.Logger }

func (l badgerLog) Errorf(format string, args ...any)   { l.log.Error(sentence(format, args)) }
func (l badgerLog) Warningf(format string, args ...any) { l.log.Warn(sentence(format, args)) }
func (l badgerLog) Infof(format string, args ...any)    { l.log.Debug(sentence(format, args)) }
func (l badgerLog) Debugf(format string, args ...any)   { l.log.Debug(sentence(format, args)) }

func sentence(format string, args []any) string {
	return strings.TrimSpace(fmt.Sprintf(format, args...))
}
