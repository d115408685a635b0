//go:build guides

package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/store/sst"
)

// damageFirstBlock damages the first block of a table.
func damageFirstBlock(t *testing.T, path string) { damageAt(t, path, 64) }

// damageMiddleBlock damages a block that is neither the first nor the last.
func damageMiddleBlock(t *testing.T, path string) {
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	damageAt(t, path, info.Size()/2)
}

func damageAt(t *testing.T, path string, at int64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err == nil {
		_, err = f.WriteAt([]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}, at)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}

// A damaged table of bodies or leaves is found shortly after the start. Until then the node answers
// checks, but applies nothing.
func TestNothingIsAppliedToADamagedTable(t *testing.T) {
	dir := t.TempDir()
	log, verifiedLater, _ := createManyTables(t, dir)
	damageMiddleBlock(t, verifiedLater[0].path)
	s := openStore(t, dir, Options{})
	at := s.Position()
	log.publish(log.acquirer, "later", 3)
	for _, r := range s.Apply(log.entries[len(log.entries)-1:]) {
		if !errors.Is(r.Err, ErrDamaged) {
			t.Errorf("applied: %v", r.Err)
		}
	}
	if err := s.WaitForChecksums(ctx); !errors.Is(err, ErrDamaged) || s.Position().Index != at.Index {
		t.Errorf("got index %d, want %d and ErrDamaged (error: %v)", s.Position().Index, at.Index, err)
	}
	if _, err := s.OpenImage(ctx.Err); !errors.Is(err, ErrDamaged) {
		t.Errorf("an image of it: %v", err)
	}
	mustClose(t, s)
}

// If a table of links is damaged, a check could miss a listing without an error. So these tables
// are read before the first check.
func TestDamagedTableOfLinksStopsTheStart(t *testing.T) {
	dir := t.TempDir()
	_, _, verifiedFirst := createManyTables(t, dir)
	for _, ref := range verifiedFirst {
		sound, err := os.ReadFile(ref.path)
		if err != nil {
			t.Fatal(err)
		}
		damageFirstBlock(t, ref.path)
		if s, err := Open(dir, Options{Logger: discardLogger}); err == nil {
			mustClose(t, s)
			t.Errorf("Open accepted the damaged table %s", filepath.Base(ref.path))
		} else if !errors.Is(err, ErrDamaged) {
			t.Errorf("table %s: %v", filepath.Base(ref.path), err)
		}
		if err := os.WriteFile(ref.path, sound, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	mustClose(t, openStore(t, dir, Options{}))
}

// If badger starts to merge tables at an unreadable block, it also loses the following tables, such
// as the index of listings. So Open reads the first block of each table.
func TestTableWithADamagedFirstBlockStopsTheStart(t *testing.T) {
	dir := t.TempDir()
	_, verifiedLater, _ := createManyTables(t, dir)
	damageFirstBlock(t, verifiedLater[0].path)
	if s, err := Open(dir, Options{Logger: discardLogger}); err == nil {
		mustClose(t, s)
		t.Error("Open accepted the damaged table")
	} else if !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}

// Badger removes a table after a merge, even if it was damaged. So the store keeps each table until
// it has read it.
func TestMergedTableIsKeptUntilItWasRead(t *testing.T) {
	dir := t.TempDir()
	createManyTables(t, dir)
	s := openStore(t, dir, Options{})
	if err := s.WaitForChecksums(ctx); err != nil {
		t.Fatal(err)
	}
	gen := s.committed.Load().gen
	before := tablesIn(t, dir)
	release := gen.pinTables()
	mergeTables(t, gen.db)
	for _, path := range before {
		var file sst.Checker
		if err := file.CheckAll(path, gen.db.Opts().Compression); err != nil {
			t.Errorf("table %s: %v", filepath.Base(path), err)
		}
	}
	release()
	mustClose(t, s)
}

// Badger may merge and delete a table before the store has verified its checksums. Lost records can
// then be detected only by recomputing the state's digest.
func TestDigestShowsLossesOfAnEarlyMerge(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		dir := t.TempDir()
		_, verifiedLater, _ := createManyTables(t, dir)
		s := openStore(t, dir, Options{})
		if err := s.WaitForChecksums(ctx); err != nil {
			t.Fatal(err)
		}
		gen := s.committed.Load().gen
		if damaged {
			damageMiddleBlock(t, verifiedLater[0].path)
		}
		mergeTables(t, gen.db)
		gen.startVerification([]tableRef{{id: 1 << 40}}, false)
		if err := gen.waitVerified(ctx); !errors.Is(err, errMergedUnverified) {
			t.Errorf("a table that is gone: %v", err)
		}
		if err := s.WaitForChecksums(ctx); errors.Is(err, ErrDamaged) != damaged {
			t.Errorf("damaged is %v: %v", damaged, err)
		}
		mustClose(t, s)
	}
}

// If a process ended before it had read all tables, badger may have merged a damaged one. The next
// process finds intact tables, so it must compare the digest.
func TestDigestShowsLossesOfAnEarlierProcess(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		dir := t.TempDir()
		createManyTables(t, dir)
		s := openStore(t, dir, Options{})
		gen := s.committed.Load().gen
		if err := s.WaitForChecksums(ctx); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(gen.dir, unverifiedFile)); !errors.Is(err, os.ErrNotExist) {
			t.Fatalf("all tables are verified, but unverifiedFile remains: %v", err)
		}
		if damaged { // imitate a merge that lost a key in a damaged block
			deleteDueKey(t, gen)
		}
		mustClose(t, s)
		if err := os.WriteFile(filepath.Join(gen.dir, unverifiedFile), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		s = openStore(t, dir, Options{})
		if err := s.WaitForChecksums(ctx); errors.Is(err, ErrDamaged) != damaged || !damaged && err != nil {
			t.Errorf("damaged is %v: %v", damaged, err)
		}
		if _, err := os.Stat(filepath.Join(gen.dir, unverifiedFile)); (err == nil) != damaged {
			t.Errorf("damaged is %v, but Stat of unverifiedFile returned %v", damaged, err)
		}
		mustClose(t, s)
	}
}

// deleteDueKey deletes a key of the index of due times, without the store's knowledge.
func deleteDueKey(t *testing.T, gen *generation) {
	t.Helper()
	version := gen.db.MaxVersion()
	txn := gen.db.NewTransactionAt(version, true)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefixDueTime}})
	it.Rewind()
	key := it.Item().KeyCopy(nil)
	it.Close()
	if err := txn.Delete(key); err != nil {
		t.Fatal(err)
	}
	if err := txn.CommitAt(version, nil); err != nil {
		t.Fatal(err)
	}
}

// If an image replaces a state while its tables are read, the node must not stop.
func TestReplacingTheStateAbandonsItsVerification(t *testing.T) {
	small := newTestLog()
	small.publish(small.acquirer, "", 1)
	image, at := makeImage(t, small)
	dir := t.TempDir()
	mustClose(t, openStore(t, dir, Options{}))
	if err := os.WriteFile(filepath.Join(dir, "state-1", unverifiedFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s := openStore(t, dir, Options{})
	defer mustClose(t, s)
	old := s.committed.Load().gen
	if err := old.waitVerified(ctx); !errors.Is(err, errMergedUnverified) {
		t.Fatalf("setup: got %v, want errMergedUnverified", err)
	}
	if err := install(s, image, at); err != nil {
		t.Fatal(err)
	}
	old.verification.end() // as closing the old state eventually does
	if err := s.verifyByDigest(old); !errors.Is(err, errStateClosed) {
		t.Errorf("of the old state: %v", err)
	}
	if err := s.WaitForChecksums(ctx); err != nil {
		t.Errorf("of the new one: %v", err)
	}
}
