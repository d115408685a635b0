package store

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/sst"
)

// verification tracks the verification of table checksums at startup. No entry is applied until all
// tables are verified, because badger reports "not found" for a damaged block, and a command would
// trust that result. However, reading a large state takes seconds, and payment checks should not
// wait that long. Verification therefore has two steps.
//
// The first step runs before badger opens the tables. It verifies the parts that badger reads on
// opening, because damage there causes a panic on badger's own goroutines. It also verifies the
// first block of each table, where a merge begins. Finally, it verifies in full any table that may
// contain data whose loss would go unnoticed: links, records of small tables, the position, or
// markers.
//
// The second step runs after badger has opened the tables. It verifies the remaining tables, which
// contain only bulk data. Payment checks can run meanwhile: they reach this data through links, so
// they detect if it is missing.
//
// Badger may merge a table before it is verified. The old table is deleted when the process ends,
// and the new one has valid checksums even if data is missing. A marker file therefore exists while
// any table is unverified. If the file is found at startup, the state is verified against its
// digest.
type verification struct {
	ctx  context.Context // canceled when the database closes
	stop context.CancelFunc
	done chan struct{}
	err  error // valid after done is closed

	once      sync.Once // verifies the digest once after errMergedUnverified
	digestErr error
}

// unverifiedFile exists in a state's directory while any table is unverified.
const unverifiedFile = "UNREAD"

// markUnverified creates unverifiedFile if there are unverified tables. It returns true if the file
// already existed, which means that an earlier process did not finish verifying.
func markUnverified(dir string, unverifiedTables int) (markerExisted bool, err error) {
	path := filepath.Join(dir, unverifiedFile)
	if _, err := os.Stat(path); err == nil {
		return true, nil
	}
	if unverifiedTables == 0 {
		return false, nil
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		return false, err
	}
	return false, durable.SyncDir(dir)
}

// markVerified removes unverifiedFile. If we crash before that, the next start verifies the digest.
func (g *generation) markVerified() { _ = os.Remove(filepath.Join(g.dir, unverifiedFile)) }

// tableRef is a table that is listed in badger's manifest.
type tableRef struct {
	id          uint64
	path        string
	compression options.CompressionType
}

var (
	// errMergedUnverified means that badger has merged a table before it was verified.
	errMergedUnverified = errors.New("a table was merged into others before its checksums were verified")
	errStateClosed      = errors.New("the state was closed before it was fully verified")
)

// inParallel calls do for each table, on several processors.
func inParallel(tables []tableRef, do func(t *sst.Checker, ref tableRef) error) error {
	var group errgroup.Group
	next := atomic.Int64{}
	for range min(cores.Count(), 4, len(tables)) {
		group.Go(func() error {
			var t sst.Checker
			for i := next.Add(1) - 1; i < int64(len(tables)); i = next.Add(1) - 1 {
				if err := do(&t, tables[i]); err != nil {
					next.Store(int64(len(tables)))
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

func manifestTables(dir string, manifest badger.Manifest) []tableRef {
	refs := make([]tableRef, 0, len(manifest.Tables))
	for id, one := range manifest.Tables {
		refs = append(refs, tableRef{id, table.NewFilename(id, dir), one.Compression})
	}
	return refs
}

func (r *tableRef) damaged(err error) error {
	return damagedUnlessUnavailable(fmt.Errorf("table %s: %w", r.path, err))
}

// verifyBeforeOpen performs the first step, and returns the tables left for the second. If endsOnly
// is true, it verifies only the parts that badger needs to open the tables, and leaves no second
// step. That is enough for a state that will be compared with a ledger.
func verifyBeforeOpen(dir string, options badger.Options, endsOnly bool) (rest []tableRef, err error) {
	manifest, err := readManifest(dir, options)
	if errors.Is(err, os.ErrNotExist) {
		return nil, checkNoDatabaseFiles(dir)
	}
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	err = inParallel(manifestTables(dir, manifest), func(t *sst.Checker, ref tableRef) error {
		first, last, err := t.CheckEnds(ref.path, ref.compression)
		later := endsOnly || isBulk(first, last)
		if err == nil && !later {
			err = t.CheckAll(ref.path, ref.compression)
		}
		if err != nil {
			return ref.damaged(err)
		}
		if later && !endsOnly {
			mu.Lock()
			rest = append(rest, ref)
			mu.Unlock()
		}
		return nil
	})
	return rest, err
}

// startVerification starts the second step. Badger may merge and delete a table at any time, even a
// damaged one, so all tables are pinned on disk until they are verified. If a table is already
// gone, only the digest can show whether the state is valid.
func (g *generation) startVerification(rest []tableRef, markerExisted bool) {
	s := &verification{done: make(chan struct{})}
	s.ctx, s.stop = context.WithCancel(context.Background())
	g.verification = s
	if len(rest) == 0 {
		if markerExisted {
			s.err = errMergedUnverified
		}
		close(s.done)
		return
	}
	release := g.pinTables()
	exists := map[uint64]bool{}
	for _, t := range g.db.Tables() {
		exists[t.ID] = true
	}
	go func() {
		defer close(s.done)
		defer release()
		s.err = inParallel(rest, func(t *sst.Checker, ref tableRef) error {
			switch {
			case s.ctx.Err() != nil:
				return errStateClosed
			case !exists[ref.id]:
				return errMergedUnverified
			}
			if err := t.CheckAll(ref.path, ref.compression); err != nil {
				return ref.damaged(err)
			}
			return nil
		})
		switch {
		case s.err == nil && markerExisted:
			s.err = errMergedUnverified
		case s.err == nil:
			g.markVerified()
		}
	}()
}

// pinTables keeps all current tables on disk, even after a merge, by holding an iterator open.
func (g *generation) pinTables() (release func()) {
	txn := g.db.NewTransactionAt(math.MaxUint64, false)
	held := txn.NewIterator(badger.IteratorOptions{})
	return func() { held.Close(); txn.Discard() }
}

// waitVerified waits for the second step to finish, and returns its error.
func (g *generation) waitVerified(ctx context.Context) error {
	select {
	case <-g.verification.done:
		return g.verification.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// end stops the verification, and waits until it has ended.
func (s *verification) end() {
	if s != nil {
		s.stop()
		<-s.done
	}
}

// WaitForChecksums waits until all tables that existed at startup have been verified. No entry is
// applied until then. It returns ErrDamaged if it finds damage, or another error if ctx is done or
// the store is closed first.
func (s *Store) WaitForChecksums(ctx context.Context) error {
	for {
		gen := s.committed.Load().gen
		err := gen.waitVerified(ctx)
		if errors.Is(err, errMergedUnverified) {
			err = s.verifyByDigest(gen)
		}
		if !errors.Is(err, errStateClosed) || s.committed.Load().gen == gen {
			return err
		}
	}
}

// verifyByDigest verifies the newest state against its digest. It is used when the checksums cannot
// show that the state was valid at startup. If an image replaces the state meanwhile, there is
// nothing more to verify.
func (s *Store) verifyByDigest(gen *generation) error {
	v := gen.verification
	v.once.Do(func() {
		_, v.digestErr = s.VerifyAll(v.ctx)
		switch {
		case v.digestErr == nil:
			gen.markVerified()
		case v.ctx.Err() != nil && !errors.Is(v.digestErr, ErrDamaged):
			v.digestErr = errStateClosed
		}
	})
	return v.digestErr
}

// bulk holds the key prefixes of listings, bodies, due times, leaves and hashes, which make up
// nearly all of a large state. Payment checks either do not read this data, or can tell from a link
// or the ledger's size that it is missing.
var bulk = map[byte]bool{risk.TableListings: true, prefixBody: true, prefixDueTime: true, prefixLeaf: true, prefixHash: true, prefixPack: true}

// isBulk reports whether all keys between two keys have a prefix in bulk.
func isBulk(smallest, biggest []byte) bool {
	if len(smallest) == 0 || len(biggest) == 0 {
		return false
	}
	for prefix := int(smallest[0]); prefix <= int(biggest[0]); prefix++ {
		if !bulk[byte(prefix)] {
			return false
		}
	}
	return true
}
