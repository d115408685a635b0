package audit

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// verifyOnce runs one audit, like `audit verify`.
func (l *testLedger) verifyOnce(o Options) (*Report, error) {
	l.t.Helper()
	o.Network = l.id
	r, report, err := verifyLedger(l.t.Context(), l.log(), o)
	if err == nil {
		err = r.Close()
	}
	return report, err
}

func TestAuditResumesFromSavedState(t *testing.T) {
	l, keepDir := newTestLedger(t), t.TempDir()
	l.reportMany(700, 1)
	first, err := l.verifyOnce(Options{Keep: keepDir})
	l.must(err)
	if first.Entries != 703 || first.Before != 0 { // Before: leaves verified earlier
		t.Errorf("first audit: got %d new and %d old leaves, want 703 and 0", first.Entries, first.Before)
	}
	for _, newLeaves := range []int{0, 1, 300} {
		l.reportMany(newLeaves, 1)
		clear(l.requestCounts)
		next, err := l.verifyOnce(Options{Keep: keepDir})
		l.must(err)
		if int(next.Entries) != newLeaves {
			t.Errorf("want %d new leaves, but the audit read %d", newLeaves, next.Entries)
		}
		if bundles := l.requestCounts["entries"]; bundles > 3 {
			t.Errorf("for %d new leaves, the audit requested %d bundles, want at most 3", newLeaves, bundles)
		}
		fullReport, err := l.verifyOnce(Options{Dir: t.TempDir()})
		l.must(err)
		if next.Root != fullReport.Root || next.Size != fullReport.Size || !next.Time.Equal(fullReport.Time) || next.SignedBy != fullReport.SignedBy {
			t.Errorf("got report %+v, want the full audit's report %+v", next, fullReport)
		}
	}
}

func TestInterruptedAuditContinues(t *testing.T) {
	l, keepDir := newTestLedger(t), t.TempDir()
	l.reportMany(900, 1)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	_, _, err := verifyLedger(ctx, l.log(), Options{Network: l.id, Keep: keepDir, Progress: func(done, _ uint64) {
		if done >= 512 {
			stop()
		}
	}})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("interrupted audit: got %v, want context.Canceled", err)
	}
	next, err := l.verifyOnce(Options{Keep: keepDir})
	l.must(err)
	if next.Before != 512 || next.Size != 903 {
		t.Errorf("the next audit covered leaves %d to %d, want 512 to 903", next.Before, next.Size)
	}
}

func TestAuditDetectsRewrittenHistory(t *testing.T) {
	l, keepDir := newTestLedger(t), t.TempDir()
	l.reportMany(300, 1)
	_, err := l.verifyOnce(Options{Keep: keepDir})
	l.must(err)
	other := newTestLedger(t) // another ledger of the same network and node
	if other.id != l.id {
		t.Fatal("the ledgers belong to different networks")
	}
	other.reportMany(200, 1)
	if _, err := other.verifyOnce(Options{Keep: keepDir}); err == nil || !strings.Contains(err.Error(), "203 leaves, but 303 were verified before") {
		t.Errorf("shorter ledger: got %v, want an error about its size", err)
	}
	other.reportMany(200, 1)
	if _, err := other.verifyOnce(Options{Keep: keepDir}); err == nil || !strings.Contains(err.Error(), "its history was changed") {
		t.Errorf("different ledger: got %v, want an error about changed history", err)
	}
	var sizes []uint64
	for _, name := range []string{checkpointFile, contradictionFile} {
		note, err := os.ReadFile(filepath.Join(keepDir, name))
		l.must(err)
		signed, err := l.log().openCheckpoint(note)
		l.must(err)
		sizes = append(sizes, signed.Size)
	}
	if sizes[0] != 303 || sizes[1] != 403 {
		t.Errorf("got checkpoint sizes %d, want [303 403]", sizes)
	}
	if _, err := l.verifyOnce(Options{Keep: keepDir}); err != nil {
		t.Errorf("the audit of the unchanged ledger fails: %v", err)
	}
}

// The fingerprint file holds the hash of the saved state. If it is missing, the audit verifies every
// record instead, so an unchanged state still passes.
func TestAuditDetectsTamperedState(t *testing.T) {
	forgedKey := publicKeyOf(privateKeyFromSeed(1))
	changes := map[string]struct {
		change func(t *testing.T, keepDir string)
		passes bool
	}{
		"a missing fingerprint": {func(t *testing.T, keepDir string) { removeFile(t, filepath.Join(keepDir, fingerprintFile)) }, true},
		"an added record":       {func(t *testing.T, keepDir string) { addForgedKey(t, keepDir, forgedKey) }, false},
		"an added record and a missing fingerprint": {func(t *testing.T, keepDir string) {
			addForgedKey(t, keepDir, forgedKey)
			removeFile(t, filepath.Join(keepDir, fingerprintFile))
		}, false},
	}
	for name, c := range changes {
		t.Run(name, func(t *testing.T) {
			l, keepDir := newTestLedger(t), t.TempDir()
			l.reportMany(100, 1)
			_, err := l.verifyOnce(Options{Keep: keepDir})
			l.must(err)
			c.change(t, keepDir)
			l.reportMany(10, 1)
			_, err = l.verifyOnce(Options{Keep: keepDir})
			_, isStateError := errors.AsType[*SavedStateError](err)
			if c.passes && err != nil || !c.passes && !isStateError {
				t.Errorf("audit after the change: unexpected result %v", err)
			}
			report, err := l.verifyOnce(Options{Keep: keepDir, Anew: true})
			if err != nil || report.Entries != 113 {
				t.Errorf("a full audit returned %+v, %v", report, err)
			}
		})
	}
}

func TestTwoAuditsCannotShareDirectory(t *testing.T) {
	l, keepDir := newTestLedger(t), t.TempDir()
	r, _, err := verifyLedger(t.Context(), l.log(), Options{Keep: keepDir})
	l.must(err)
	if _, err := l.verifyOnce(Options{Keep: keepDir}); err == nil || !strings.Contains(err.Error(), "in use by another audit") {
		t.Errorf("second audit: got %v, want an error that the directory is in use", err)
	}
	l.must(r.Close())
}

func removeFile(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

// addForgedKey adds a signing key for the member to a saved replica, as an attacker would to make
// forged commands pass.
func addForgedKey(t *testing.T, keepDir string, key risk.PublicKey) {
	t.Helper()
	db, err := badger.OpenManaged(badger.DefaultOptions(filepath.Join(keepDir, stateDirName, "state-1")).WithLogger(nil))
	if err != nil {
		t.Fatal(err)
	}
	txn := db.NewTransactionAt(1<<40, true)
	defer txn.Discard()
	id := key.ID()
	record := append(append([]byte{risk.TableKeys}, memberID[:]...), id[:]...)
	if err := errors.Join(txn.Set(record, []byte("a key")), txn.CommitAt(104, nil), db.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestPrefetchIsLimitedForLargeBundles(t *testing.T) {
	for _, c := range []struct{ bytes, wantBundles int64 }{{100 << 10, maxParallelFetches}, {1 << 20, maxParallelFetches}, {ledger.TileWidth * ledger.MaxEntry, 2}} {
		if n := maxParallelFetches / bundleWeight(c.bytes); n != c.wantBundles {
			t.Errorf("%d bundles of %d bytes are fetched at a time, want %d", n, c.bytes, c.wantBundles)
		}
	}
}
