package store

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// applySmallCommands applies the given number of small commands in batches.
func applySmallCommands(t *testing.T, s *Store, log *testLog, commands int) {
	t.Helper()
	for i := range commands {
		log.publish(log.acquirer, "", i)
		if len(log.entries) >= 50 || i == commands-1 {
			mustApply(t, s, log.entries)
			log.entries = nil
		}
	}
}

// disablePacking stops the store from compressing ledger leaves, to imitate an older release.
func disablePacking(s *Store) {
	s.committed.Load().gen.packing = packing{hasBegun: true, nextTile: 1 << 40}
}

// countKeysUnder counts the stored keys that start with prefix.
func countKeysUnder(t *testing.T, s *Store, prefix byte) (n int) {
	t.Helper()
	err := s.queryNewest(func(_ *meta, txn *badger.Txn) error {
		return walk(txn, []byte{prefix}, func(*badger.Item) error { n++; return nil })
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// verifyLedger checks that the store returns exactly the given leaves and their tree hashes.
func verifyLedger(t *testing.T, s *Store, leaves [][]byte) {
	t.Helper()
	var edge ledger.Edge
	var hashes []ledger.Hash
	for i, want := range leaves {
		got, err := s.Leaf(uint64(i))
		if err != nil || !bytes.Equal(got, want) {
			t.Fatalf("leaf %d: got %x, %v; want %x", i, got, err, want)
		}
		hashes = edge.Append(hashes, ledger.LeafHash(want))
	}
	for i, want := range hashes {
		var got [1]ledger.Hash
		if err := s.Hashes([]uint64{uint64(i)}, got[:]); err != nil || got[0] != want {
			t.Fatalf("hash %d: got %x, %v; want %x", i, got[0], err, want)
		}
	}
	if head := s.Head(); head.Size != edge.Size() || ledger.Hash(head.Root) != edge.Root() {
		t.Errorf("got head %+v, want size %d and root %x", head, edge.Size(), edge.Root())
	}
	if _, err := s.VerifyAll(ctx); err != nil {
		t.Errorf("VerifyAll: %v", err)
	}
}

func readAllLeaves(t *testing.T, s *Store) (leaves [][]byte) {
	t.Helper()
	for i := range s.Head().Size {
		leaf, err := s.Leaf(i)
		if err != nil {
			t.Fatal(err)
		}
		leaves = append(leaves, leaf)
	}
	return leaves
}

func TestPackedLeavesAreTheSameBytes(t *testing.T) {
	unpackedStore, packedStore := openStore(t, t.TempDir(), Options{}), openStore(t, t.TempDir(), Options{})
	defer mustClose(t, unpackedStore)
	defer mustClose(t, packedStore)
	disablePacking(unpackedStore)
	log := newTestLog()
	for i := range 1500 {
		log.publish(log.acquirer, "", i)
	}
	for len(log.entries) > 0 {
		batch := log.entries[:min(50, len(log.entries))]
		mustApply(t, unpackedStore, batch)
		mustApply(t, packedStore, batch)
		log.entries = log.entries[len(batch):]
	}
	if n, plainCount := countKeysUnder(t, packedStore, prefixLeaf), countKeysUnder(t, unpackedStore, prefixLeaf); n > 3*ledger.TileWidth || plainCount != 1503 {
		t.Errorf("%d leaves of %d are not packed", n, plainCount)
	}
	verifyLedger(t, packedStore, readAllLeaves(t, unpackedStore))
	requireSameState(t, "packed", packedStore, unpackedStore)
}

func TestLeavesFromOlderReleaseArePackedLater(t *testing.T) {
	dir, log := t.TempDir(), newTestLog()
	s := openStore(t, dir, Options{})
	disablePacking(s)
	applySmallCommands(t, s, log, 1500)
	leaves := readAllLeaves(t, s)
	mustClose(t, s)

	s = openStore(t, dir, Options{})
	verifyLedger(t, s, leaves)
	applySmallCommands(t, s, log, 1)
	mustClose(t, s)
	s = openStore(t, dir, Options{})
	applySmallCommands(t, s, log, 1)
	defer mustClose(t, s)
	if n := countKeysUnder(t, s, prefixLeaf); n > 3*ledger.TileWidth {
		t.Errorf("%d leaves are not packed", n)
	}
	verifyLedger(t, s, append(leaves, readAllLeaves(t, s)[len(leaves):]...))
}

// Before protocol 5, an operator may downgrade to a release that cannot read packed leaves.
func TestNothingIsPackedBeforeProtocol5(t *testing.T) {
	s, log := openStore(t, t.TempDir(), Options{}), newTestLogWithProtocol(firstProtocolWithPacks-1)
	defer mustClose(t, s)
	applySmallCommands(t, s, log, 1300)
	if n := countKeysUnder(t, s, prefixPack); n > 0 {
		t.Errorf("%d tiles are packed under protocol %d", n, firstProtocolWithPacks-1)
	}
	log.propose(log.hub, &risk.RaiseProtocol{Version: firstProtocolWithPacks}, nil, nil)
	applySmallCommands(t, s, log, 1)
	applySmallCommands(t, s, log, 1)
	if n := countKeysUnder(t, s, prefixPack); n == 0 {
		t.Error("got no packs after the protocol upgrade, want at least one")
	}
}

// A backup contains the whole ledger, including packed leaves. The restored store packs them again.
func TestBackupIncludesPackedLeaves(t *testing.T) {
	s, log := openStore(t, t.TempDir(), Options{}), newTestLog()
	defer mustClose(t, s)
	applySmallCommands(t, s, log, 1300)
	leaves := readAllLeaves(t, s)

	var archive bytes.Buffer
	if _, err := s.WriteArchive(ctx, &archive); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "restored")
	if _, err := ReadArchive(dir, &archive, Options{Logger: discardLogger}); err != nil {
		t.Fatal(err)
	}
	restored := openStore(t, dir, Options{})
	defer mustClose(t, restored)
	verifyLedger(t, restored, leaves)
	applySmallCommands(t, restored, log, 1)
	if n := countKeysUnder(t, restored, prefixPack); n == 0 {
		t.Error("the restored leaves are not packed")
	}
	verifyLedger(t, restored, append(leaves, readAllLeaves(t, restored)[len(leaves):]...))
}

func TestDamagedPackIsFound(t *testing.T) {
	dir, log := t.TempDir(), newTestLog()
	s := openStore(t, dir, Options{})
	applySmallCommands(t, s, log, 1300)
	mustClose(t, s)
	for name, value := range map[string][]byte{"empty": {}, "not zstd": []byte("nothing"), "a bundle of empty leaves": CompressPack(make([]byte, 2*ledger.TileWidth))} {
		t.Run(name, func(t *testing.T) {
			copied := t.TempDir()
			if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			s := openStore(t, copied, Options{})
			defer mustClose(t, s)
			txn := s.committed.Load().gen.db.NewTransactionAt(s.Version(), true)
			defer txn.Discard()
			if err := txn.Set(numberedKey(prefixPack, 1), value); err != nil {
				t.Fatal(err)
			}
			if err := txn.CommitAt(s.Version(), nil); err != nil {
				t.Fatal(err)
			}
			if _, err := s.VerifyAll(ctx); err == nil {
				t.Error("VerifyAll accepted a damaged pack")
			}
		})
	}
}
