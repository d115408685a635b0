package store

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/sst"
)

// soundness is the state of the verification at a start. The checksums of all tables are verified
// once at each start, and nothing is applied before that. The reason is that badger answers "not
// found" for a damaged block, and a command would rely on this answer. But reading a large state
// takes seconds, and checks need not wait so long. So there are two steps.
//
// The first step comes before badger opens the tables. It verifies the parts that badger reads when
// it opens a table, because badger panics on its own goroutines if they are damaged. It also
// verifies the first block of each table, where a merge begins. And it verifies the whole table if
// the table has a link, a record of a small table, a position or a mark. If one of these were
// missing, nobody would notice.
//
// The second step runs after badger has opened the tables. It verifies the rest, which has only
// bulk data. A check knows from the link that this data must exist. So it reports damage if badger
// does not find it.
//
// Badger may merge a table before it was verified. The old table is deleted when the process ends,
// and the new one has right checksums, even if data is missing. So there is a file in the directory
// as long as there are unverified tables. If a start finds this file, it relies only on the digest
// of the state.
type soundness struct {
	ctx  context.Context // ends with the generation
	stop context.CancelFunc
	done chan struct{}
	err  error // valid after done is closed

	once   sync.Once // verifies the digest once after errMerged
	proved error
}

// unreadFile is in the directory of a state as long as there are tables that were not verified.
const unreadFile = "UNREAD"

// markUnread creates unreadFile if there are unverified tables. It returns true if the file already
// existed, because an earlier process has not verified all tables.
func markUnread(dir string, unread int) (before bool, err error) {
	path := filepath.Join(dir, unreadFile)
	if _, err := os.Stat(path); err == nil {
		return true, nil
	}
	if unread == 0 {
		return false, nil
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		return false, err
	}
	return false, durable.SyncDir(dir)
}

// allRead removes unreadFile. If we crash before that, the next start verifies the digest.
func (g *generation) allRead() { _ = os.Remove(filepath.Join(g.dir, unreadFile)) }

// tableRef is a table that is named in badger's manifest.
type tableRef struct {
	id          uint64
	path        string
	compression options.CompressionType
}

var (
	// errMerged means that badger has merged a table before it was verified.
	errMerged = errors.New("a table was merged into others before its checksums were verified")
	errEnded  = errors.New("the state was closed before all of it was verified")
)

// inParallel calls do for each table, on several processors.
func inParallel(tables []tableRef, do func(t *sst.Checker, ref tableRef) error) error {
	var group errgroup.Group
	next := atomic.Int64{}
	for range min(runtime.GOMAXPROCS(0), 4, len(tables)) {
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

func refsOf(dir string, manifest badger.Manifest) []tableRef {
	refs := make([]tableRef, 0, len(manifest.Tables))
	for id, one := range manifest.Tables {
		refs = append(refs, tableRef{id, table.NewFilename(id, dir), one.Compression})
	}
	return refs
}

func (r *tableRef) damaged(err error) error {
	return fmt.Errorf("%w: table %s: %w; %s", ErrDamaged, r.path, err, cure)
}

// prepare does the first step. It returns the tables for the second one. If endsAlone is true, the
// state is compared with a ledger anyway. Then prepare verifies only the parts that badger needs to
// open the tables, and there is no second step.
func prepare(dir string, options badger.Options, endsAlone bool) (rest []tableRef, err error) {
	manifest, err := readManifest(dir, options)
	if errors.Is(err, os.ErrNotExist) {
		return nil, checkNew(dir)
	}
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	err = inParallel(refsOf(dir, manifest), func(t *sst.Checker, ref tableRef) error {
		first, last, err := t.CheckEnds(ref.path, ref.compression)
		later := endsAlone || isBulk(first, last)
		if err == nil && !later {
			err = t.CheckAll(ref.path, ref.compression)
		}
		if err != nil {
			return ref.damaged(err)
		}
		if later && !endsAlone {
			mu.Lock()
			rest = append(rest, ref)
			mu.Unlock()
		}
		return nil
	})
	return rest, err
}

// examine starts the second step. Badger may merge and delete a table at any time, even if it is
// damaged. So all tables are kept on disk until they were verified. If a table is already gone,
// only the digest can show whether the state is valid.
func (g *generation) examine(rest []tableRef, unread bool) {
	s := &soundness{done: make(chan struct{})}
	s.ctx, s.stop = context.WithCancel(context.Background())
	g.soundness = s
	if len(rest) == 0 {
		if unread {
			s.err = errMerged
		}
		close(s.done)
		return
	}
	release := g.hold()
	there := map[uint64]bool{}
	for _, t := range g.db.Tables() {
		there[t.ID] = true
	}
	go func() {
		defer close(s.done)
		defer release()
		s.err = inParallel(rest, func(t *sst.Checker, ref tableRef) error {
			switch {
			case s.ctx.Err() != nil:
				return errEnded
			case !there[ref.id]:
				return errMerged
			}
			if err := t.CheckAll(ref.path, ref.compression); err != nil {
				return ref.damaged(err)
			}
			return nil
		})
		switch {
		case s.err == nil && unread:
			s.err = errMerged
		case s.err == nil:
			g.allRead()
		}
	}()
}

// hold keeps all current tables on disk, even after a merge. An open iterator has this effect.
func (g *generation) hold() (release func()) {
	txn := g.db.NewTransactionAt(math.MaxUint64, false)
	held := txn.NewIterator(badger.IteratorOptions{})
	return func() { held.Close(); txn.Discard() }
}

// sound waits until all tables of the start were verified, and returns the error if one was
// damaged.
func (g *generation) sound(ctx context.Context) error {
	select {
	case <-g.soundness.done:
		return g.soundness.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// end stops the verification, and waits until it has ended.
func (s *soundness) end() {
	if s != nil {
		s.stop()
		<-s.done
	}
}

// WaitForChecksums waits until the checksums of all tables of the start were verified. Nothing is applied
// before. The error is ErrDamaged, or says that the context or the store has ended meanwhile.
func (s *Store) WaitForChecksums(ctx context.Context) error {
	for {
		gen := s.committed.Load().gen
		err := gen.sound(ctx)
		if errors.Is(err, errMerged) {
			err = s.prove(gen)
		}
		if !errors.Is(err, errEnded) || s.committed.Load().gen == gen {
			return err
		}
	}
}

// prove verifies the newest state with its digest, if the checksums cannot show that the state of
// the start was valid. If an image replaces the state meanwhile, there is nothing more to verify.
func (s *Store) prove(gen *generation) error {
	of := gen.soundness
	of.once.Do(func() {
		_, of.proved = s.VerifyAll(of.ctx)
		switch {
		case of.proved == nil:
			gen.allRead()
		case of.ctx.Err() != nil && !errors.Is(of.proved, ErrDamaged):
			of.proved = errEnded
		}
	})
	return of.proved
}

// bulk has the prefixes of data that checks do not read, or whose absence they notice, because a
// link or the size of the ledger says that it must exist: listings, their bodies and due times,
// leaves, and hashes. This is nearly all of a large state.
var bulk = map[byte]bool{risk.TableListings: true, prefixBody: true, prefixDue: true, prefixLeaf: true, prefixHash: true, prefixPack: true}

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
