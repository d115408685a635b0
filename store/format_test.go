package store

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// Binaries that support protocol 7 can read only storage format 5. Operators may downgrade to those
// binaries until the network switches to protocol 8. From then on, the state, snapshots and backups
// use format 6, so that the old binaries reject them.
func TestFormatChangesWithProtocol8(t *testing.T) {
	dir, log := t.TempDir(), newTestLogWithProtocol(7)
	s := openStore(t, dir, Options{})
	log.publish(log.acquirer, "", 1, 2, 3)
	mustApply(t, s, log.entries)
	verifyFormat(t, s, 5)
	mustClose(t, s)

	s = openStore(t, dir, Options{})
	defer mustClose(t, s)
	from := len(log.entries)
	log.propose(log.hub, &risk.RaiseProtocol{Version: 8}, nil, nil)
	mustApply(t, s, log.entries[from:])
	verifyFormat(t, s, 6)

	var archive bytes.Buffer
	if _, err := s.WriteArchive(ctx, &archive); err != nil {
		t.Fatal(err)
	}
	restored := filepath.Join(t.TempDir(), "restored")
	if _, err := ReadArchive(restored, &archive, Options{Logger: discardLogger}); err != nil {
		t.Fatal(err)
	}
	restoredStore := openStore(t, restored, Options{})
	defer mustClose(t, restoredStore)
	verifyFormat(t, restoredStore, 6)

	from = len(log.entries)
	log.publish(log.bank, "", 3, 4)
	mustApply(t, s, log.entries[from:])
	mustApply(t, restoredStore, log.entries[from:])
	if s.Head() != restoredStore.Head() {
		t.Errorf("heads differ: original %v, restored %v", s.Head(), restoredStore.Head())
	}
	verifyFormat(t, s, 6)
}

// verifyFormat checks the format version of the stored state and of a snapshot.
func verifyFormat(t *testing.T, s *Store, want byte) {
	t.Helper()
	err := s.queryNewest(func(_ *meta, txn *badger.Txn) error {
		raw, err := get(txn, []byte(keyMeta))
		if err == nil && raw[0] != want {
			t.Errorf("the state is stored in format %d, want %d", raw[0], want)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	// An image is a snapshot of the state.
	if got := imageOf(t, s)[len(imageMagic)+len(risk.Hash{})+4]; got != want {
		t.Errorf("a snapshot is in format %d, want %d", got, want)
	}
}
