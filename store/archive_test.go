package store

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/risk"
)

func archiveOf(t fataler, s *Store) ([]byte, ArchiveInfo) {
	t.Helper()
	var out bytes.Buffer
	info, err := s.WriteArchive(ctx, &out)
	if err != nil || info.Bytes != int64(out.Len()) {
		t.Fatalf("archive of %d bytes: %+v, %v", out.Len(), info, err)
	}
	return out.Bytes(), info
}

func TestArchiveRestoresTheState(t *testing.T) {
	log := newTestLog()
	publishManyLeaves(log, 300)
	log.publish(log.bank, "other", 2, 3)
	log.addEntry(Configuration, []byte("five nodes"))
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	archive, info := archiveOf(t, source)
	want := ArchiveInfo{Network: log.network, Name: "net", Size: source.Head().Size, Root: source.Head().Root,
		Index: log.index, Term: 1, Listings: source.Count(), Bytes: int64(len(archive))}
	if info != want {
		t.Errorf("wrote %+v, want %+v", info, want)
	}
	if got, err := ReadArchive(t.TempDir(), bytes.NewReader(archive), Options{Network: log.network, Logger: discardLogger}); err != nil || got != want {
		t.Errorf("verified %+v, %v; want %+v", got, err, want)
	}
	dir := filepath.Join(t.TempDir(), "state")
	if got, err := ReadArchive(dir, bytes.NewReader(archive), Options{Network: log.network, Logger: discardLogger}); err != nil || got != want {
		t.Fatalf("read %+v, %v; want %+v", got, err, want)
	}
	s := openStore(t, dir, Options{Network: log.network})
	defer s.Close()
	requireSameState(t, "the archive", s, source)
	requireSameLedger(t, s, source)
	verifyAll(t, s)
	from := len(log.entries)
	log.publish(log.acquirer, "and on", 4)
	for _, one := range []*Store{s, source} {
		mustApply(t, one, log.entries[from:])
	}
	requireSameState(t, "after the archive", s, source)
}

// A replica without the older part of the ledger makes an archive of the rest.
func TestArchiveReportsAnIncompleteLedger(t *testing.T) {
	log := newTestLog()
	publishManyLeaves(log, 3)
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	s := openFromSnapshotOf(t, t.TempDir(), source)
	defer s.Close()
	archive, info := archiveOf(t, s)
	dir := filepath.Join(t.TempDir(), "state")
	got, err := ReadArchive(dir, bytes.NewReader(archive), Options{Logger: discardLogger})
	if err != nil || got != info || info.LedgerFrom != source.Head().Size-1 {
		t.Fatalf("wrote %+v, read %+v, %v", info, got, err)
	}
	restored := openStore(t, dir, Options{})
	defer restored.Close()
	fetch(t, restored, source)
	requireSameLedger(t, restored, source)
}

func TestDamagedArchiveLeavesNoFiles(t *testing.T) {
	log := newTestLog()
	publishManyLeaves(log, 3)
	source := openStore(t, t.TempDir(), Options{})
	defer source.Close()
	mustApply(t, source, log.entries)
	archive, _ := archiveOf(t, source)
	dir := t.TempDir()
	refused := func(what string, archive []byte, o Options) {
		t.Helper()
		o.Logger = discardLogger
		_, err := ReadArchive(dir, bytes.NewReader(archive), o)
		left, err2 := os.ReadDir(dir)
		if err == nil || err2 != nil || len(left) > 0 {
			t.Fatalf("%s: %v; left is %v", what, err, left)
		}
	}
	step := max(1, len(archive)/40)
	for i := 0; i < len(archive); i += step {
		damaged := bytes.Clone(archive)
		damaged[i] ^= 1 << (i % 8)
		refused("a flipped bit", damaged, Options{})
		refused("a cut tail", archive[:i], Options{})
	}
	refused("a last byte that is missing", archive[:len(archive)-1], Options{})
	refused("more behind its end", append(bytes.Clone(archive), 0), Options{})
	refused("another network", archive, Options{Network: risk.Hash{1}})
	if err := os.WriteFile(filepath.Join(dir, "mine"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadArchive(dir, bytes.NewReader(archive), Options{Logger: discardLogger}); err == nil {
		t.Error("a directory that is not empty was taken")
	}
}

// failingWriter simulates a full disk.
type failingWriter struct{ left int }

var errFull = errors.New("no space left")

func (w *failingWriter) Write(p []byte) (int, error) {
	if w.left -= len(p); w.left < 0 {
		return 0, errFull
	}
	return len(p), nil
}

func TestArchiveReportsAWriteError(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	if _, err := s.WriteArchive(ctx, &bytes.Buffer{}); err == nil {
		t.Error("an archive of nothing was written")
	}
	mustApply(t, s, log.entries)
	if _, err := s.WriteArchive(ctx, &failingWriter{left: 100}); !errors.Is(err, errFull) {
		t.Errorf("to a full disk: %v", err)
	}
	if _, err := s.WriteArchive(cancelledContext(), &bytes.Buffer{}); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end: %v", err)
	}
	if left, err := filepath.Glob(filepath.Join(s.dir, imagesDir, "*")); err != nil || len(left) > 0 {
		t.Errorf("images were left: %v, %v", left, err)
	}
}
