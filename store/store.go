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

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/compactiongate"
	"github.com/risknet/risknet/store/lthash"
)

// Options configure a store.
type Options struct {
	// Network is the id of the expected network. A state that belongs to another network is
	// rejected. Zero accepts any network.
	Network risk.Hash
	Logger  *slog.Logger
	// OnCut is called after the commit of each transaction, on the goroutine that applies entries.
	// It may be nil.
	OnCut func(TransactionChanges)
	// Lacks reports whether a token had no indexed listing at a version, which saves a disk read
	// for each new subject. An implementation can track this through OnCut and OnRestore. It must
	// return true only if it is certain, because package risk then treats the subject as new. Lacks
	// must be safe for concurrent use. It may be nil.
	Lacks func(version uint64, k Key) bool
	// Sum returns the checksum of a token's links (index entries) at a version, or false if it is
	// unknown. An implementation computes it from the deltas in [TransactionChanges]. Sum saves a
	// disk read per subject when a list is resubmitted. It may be nil.
	Sum func(version uint64, k Key) (sum uint16, known bool)
	// OnRestore is called after an image has replaced the state, before Install returns. Readers of
	// the old state still work at that time. It may be nil.
	OnRestore func() error

	// MemTableBytes is how much data badger collects in memory before it writes a table. Zero means
	// 24 MiB. Badger then builds each table in a 60 MiB buffer, which a larger value would double.
	// With a smaller value, down to 18 MiB, a small node starts faster and its state is copied
	// faster. Values below MinMemTableBytes are rejected.
	MemTableBytes int64

	// StateOnly is for an auditor who replays the ledger day by day. The store then keeps only the
	// right edge of the ledger's tree, so it does not grow with the age of the network. Open does
	// not verify all data, but [Store.Replay] detects damage by comparing the state's digest with
	// each leaf. Such a store cannot provide leaves, hashes, images or archives.
	StateOnly bool

	// Room returns an error if the disk lacks space for the given number of bytes. It is called
	// before and during the writing, receiving and loading of an image. If Room is nil, disk space
	// is not checked.
	Room func(bytes uint64) error

	compactionGate *compactiongate.Gate // set by Open; if nil, compactions are never paused
	lostTables     chan error           // set by Open; see Store.LostTables

	alter func(key, record []byte) []byte // lets tests change a record before it is written
}

// Store holds the state of one replica.
type Store struct {
	dir       string
	opts      Options
	committed atomic.Pointer[meta] // the committed state
	err       atomic.Pointer[error]

	replayed atomic.Bool // built by a replay, so bodies may be missing

	backgroundTasks sync.WaitGroup // background goroutines, for which Close waits
	closingSignal   chan struct{}  // closed when the store closes
	closing         sync.Once

	hasher            *lthash.Hasher            // only for the goroutine that applies entries
	links             map[risk.ListingKey]*link // of the current transaction; the map is reused
	lastModifiedLinks map[risk.Token]*link      // reused like links
	earliestDueTimes  [dueSlots]int64           // lower bounds of the next due times; see dueSlot
	inForceChanges    []inForceChange           // of the current transaction; the memory is reused

	inForce inForceCounter
}

const currentFile = "CURRENT"

// Open opens the state in a directory, or creates an empty one.
func Open(dir string, o Options) (*Store, error) {
	if err := o.setDefaults(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	o.compactionGate = &compactiongate.Gate{}
	o.lostTables = make(chan error, 1)
	s := &Store{dir: dir, opts: o, hasher: lthash.NewHasher(), closingSignal: make(chan struct{})}
	name, err := s.currentStateName()
	if err != nil {
		return nil, err
	}
	if err := s.removeAllStatesExcept(name); err != nil {
		return nil, err
	}
	gen, err := openGeneration(filepath.Join(dir, name), o)
	if err != nil {
		return nil, err
	}
	m, err := s.load(gen)
	if err != nil {
		return nil, errors.Join(err, gen.close())
	}
	s.setState(m)
	return s, nil
}

// load reads the state from a database. It fails if the state has lost synced data, or belongs to
// another network.
func (s *Store) load(gen *generation) (m *meta, err error) {
	defer gen.recoverBadgerPanic(&err)
	if m, err = loadMeta(gen); err != nil {
		return nil, err
	}
	if err := checkSynced(m); err != nil {
		return nil, err
	}
	return m, s.checkNetwork(m)
}

// setDefaults fills in unset options, and validates the rest.
func (o *Options) setDefaults() error {
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.OnCut == nil {
		o.OnCut = func(TransactionChanges) {}
	}
	if o.Lacks == nil {
		o.Lacks = func(uint64, Key) bool { return false }
	}
	if o.OnRestore == nil {
		o.OnRestore = func() error { return nil }
	}
	if o.Room == nil {
		o.Room = func(uint64) error { return nil }
	}
	if o.MemTableBytes == 0 {
		o.MemTableBytes = 24 << 20
	}
	if o.MemTableBytes < MinMemTableBytes {
		return fmt.Errorf("a memtable size of %d bytes is too small for a large command; use at least %d", o.MemTableBytes, MinMemTableBytes)
	}
	o.MemTableBytes = max(o.MemTableBytes, memTableFloor)
	return nil
}

// MinMemTableBytes is the smallest value that [Options.MemTableBytes] accepts. Accepted values
// below memTableFloor are raised to that size.
const MinMemTableBytes = 10 << 20

// memTableFloor is enough for a chunk of the ledger. It is also enough for the worst-case command,
// which revises 512 listings with the largest bodies that fit in one entry, and keeps all their
// earlier bodies.
const memTableFloor = 18 << 20

// currentStateName returns the name of the directory that contains the state. It creates the first
// such directory if there is none.
func (s *Store) currentStateName() (string, error) {
	text, err := os.ReadFile(filepath.Join(s.dir, currentFile))
	if errors.Is(err, os.ErrNotExist) {
		return s.createFirstState()
	}
	if err != nil {
		return "", err
	}
	name := strings.TrimSpace(string(text))
	if !strings.HasPrefix(name, "state-") || filepath.Base(name) != name {
		return "", fmt.Errorf("%w: file %s in %s contains the invalid name %q; %s", ErrDamaged, currentFile, s.dir, name, damageRemedy)
	}
	if _, err := os.Stat(filepath.Join(s.dir, name)); err != nil {
		return "", fmt.Errorf("%w: file %s in %s refers to %s, which is missing; %s", ErrDamaged, currentFile, s.dir, name, damageRemedy)
	}
	return name, nil
}

// createFirstState creates the first state, for use when the CURRENT file is missing. It fails if a
// state already exists, because guessing the current one could delete the right data.
func (s *Store) createFirstState() (string, error) {
	const name = "state-1"
	existing, err := filepath.Glob(filepath.Join(s.dir, "state-*", "*"))
	if err != nil {
		return "", err
	}
	if len(existing) > 0 {
		return "", fmt.Errorf("%w: %s contains a state, but the file %s is missing; %s", ErrDamaged, s.dir, currentFile, damageRemedy)
	}
	if err := os.MkdirAll(filepath.Join(s.dir, name), 0o700); err != nil {
		return "", err
	}
	// If we crash here, the next start finds an empty directory and reuses it.
	return name, s.setCurrent(name)
}

// setCurrent changes the name in CURRENT. After a crash, the file has the old name or the new one.
func (s *Store) setCurrent(name string) error {
	current := durable.Replacement{OnWritten: func() {
		// If we crash here, the old name stays, and the next start removes the new state.
		fault.Point("store: CURRENT.new written")
	}}
	return current.Write(filepath.Join(s.dir, currentFile), []byte(name+"\n"))
}

// Sweep removes files left by an earlier process: outgoing and incoming images, and all states
// except the current one. The state must not be open.
func Sweep(dir string) error {
	s := &Store{dir: dir}
	if _, err := os.Stat(filepath.Join(dir, currentFile)); err == nil {
		if name, err := s.currentStateName(); err == nil {
			return s.removeAllStatesExcept(name)
		}
	}
	// The current state is unknown, so keep all states. The next Open reports the problem.
	return errors.Join(os.RemoveAll(filepath.Join(dir, imagesDir)), os.RemoveAll(filepath.Join(dir, stagingDir)))
}

// removeAllStatesExcept removes images that were sent or received, and all states except one.
func (s *Store) removeAllStatesExcept(keep string) error {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := e.Name()
		if name != keep && (strings.HasPrefix(name, "state-") || name == stagingDir || name == imagesDir) {
			if err := os.RemoveAll(filepath.Join(s.dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func loadMeta(gen *generation) (*meta, error) {
	m := &meta{}
	txn := gen.db.NewTransactionAt(^uint64(0), false)
	defer txn.Discard()
	raw, err := get(txn, []byte(keyMeta))
	if err != nil {
		return nil, err
	}
	if raw != nil {
		if m, err = decodeMeta(raw); err != nil {
			return nil, err
		}
	}
	m.setHead()
	m.gen = gen
	from, err := findFirstStoredLeaf(m, txn)
	if err != nil {
		return nil, err
	}
	gen.firstStoredLeaf.Store(from)
	gen.versionAtOpen = m.version()
	return m, errors.Join(checkNoLostTxn(m, txn), m.loadSmall(txn))
}

// loadSmall reads the small tables into memory.
func (m *meta) loadSmall(txn *badger.Txn) error {
	m.smallTables = map[byte]map[string][]byte{}
	n := uint64(0)
	for _, table := range tables {
		if !isCachedTable(table) {
			continue
		}
		records := map[string][]byte{}
		err := walk(txn, []byte{table}, func(item *badger.Item) error {
			value, err := item.ValueCopy(nil)
			records[string(item.KeyCopy(nil))] = value
			return err
		})
		if err != nil {
			return err
		}
		n += uint64(len(records))
		m.smallTables[table] = records
	}
	if n != m.smallTableRecords {
		return fmt.Errorf("%w: %d of %d records of institutions, keys, nodes and rules can be read; %s", ErrDamaged, n, m.smallTableRecords, damageRemedy)
	}
	return nil
}

func (s *Store) checkNetwork(m *meta) error {
	net, err := risk.LoadNetwork(&reader{meta: m})
	if err != nil {
		return fmt.Errorf("%w: invalid network record: %w", ErrDamaged, err)
	}
	if net != nil && net.Protocol > risk.ProtocolVersion {
		return &risk.TooOldError{Version: net.Protocol}
	}
	if net != nil && !s.opts.Network.IsZero() && net.ID != s.opts.Network {
		return fmt.Errorf("%s contains the state of network %s, not %s; specify another data directory or the correct network", s.dir, net.ID, s.opts.Network)
	}
	return nil
}

// setState makes m the current state.
func (s *Store) setState(m *meta) {
	m.gen.versions.begin(m.version())
	s.earliestDueTimes = [dueSlots]int64{}
	s.committed.Store(m)
	s.inForce.reset()
}

// queryNewest runs a query at the newest version. If an image replaces the state meanwhile, it runs
// the query again.
func (s *Store) queryNewest(query func(m *meta, txn *badger.Txn) error) error {
	return s.retryOnNewest(func(m *meta) error {
		return m.gen.view(m.version(), func(txn *badger.Txn) error { return query(m, txn) })
	})
}

// scanNewest is like queryNewest, but for a long query. The version is kept until the query ends,
// so the query never runs twice.
func (s *Store) scanNewest(query func(m *meta, txn *badger.Txn) error) error {
	return s.retryOnNewest(func(m *meta) error {
		return m.gen.scan(m.version(), func(txn *badger.Txn) error { return query(m, txn) })
	})
}

func (s *Store) retryOnNewest(query func(m *meta) error) error {
	for {
		m := s.committed.Load()
		if err := query(m); !errors.Is(err, ErrVersionGone) || s.committed.Load() == m {
			return err
		}
	}
}

// Err returns the error that stopped the store from applying entries, or nil if it has not stopped.
func (s *Store) Err() error {
	if err := s.err.Load(); err != nil {
		return *err
	}
	return nil
}

func (s *Store) fail(err error) error {
	s.err.CompareAndSwap(nil, &err)
	return s.Err()
}

// Sync flushes all applied entries to disk.
func (s *Store) Sync() error {
	return s.retryOnNewest(func(m *meta) error { return m.gen.sync(m.position) })
}

// Close closes the state. Nothing may be applied afterwards.
func (s *Store) Close() error {
	s.closing.Do(func() {
		s.inForce.mu.Lock() // so that CountInForce starts no scan afterwards
		defer s.inForce.mu.Unlock()
		close(s.closingSignal)
	})
	m := s.committed.Load()
	err := m.gen.closeAt(m.position)
	s.backgroundTasks.Wait()
	return err
}

// Position returns the position of the state in the log.
func (s *Store) Position() Position { return s.committed.Load().position }

// LastAt returns the latest time stamp of a command since the network's time was last reset.
func (s *Store) LastAt() int64 { return s.committed.Load().latestTimestamp }

// Version returns the newest version of the state, for a [Reader].
func (s *Store) Version() uint64 { return s.committed.Load().version() }

// Head returns the size and the root of the ledger.
func (s *Store) Head() risk.Head { return s.committed.Load().head }

// LedgerFrom returns the first leaf that this replica has. An image has only the last leaf, and
// [Store.AddChunk] adds earlier ones.
func (s *Store) LedgerFrom() uint64 { return s.committed.Load().gen.firstStoredLeaf.Load() }

// Digest returns the digest of the state. The next leaf has the same digest if its command changes
// nothing.
func (s *Store) Digest() risk.Hash { return s.committed.Load().lanes.Digest() }

// Count returns the number of listings in the state, including ended ones.
func (s *Store) Count() uint64 { return s.committed.Load().listings }
