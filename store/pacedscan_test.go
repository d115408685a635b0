package store

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/internal/testkit/await"
)

func pacedOnBusyNode(t *testing.T) context.Context {
	pacer := pace.New(func() bool { return false })
	return pacer.ScanWith(t.Context(), pacer.NoteCheck)
}

func TestPacedScansGiveTheSameResults(t *testing.T) {
	log := newTestLog()
	log.publishScattered("", 0, 500)
	dir := t.TempDir()
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	mustClose(t, s) // writes table files
	s = openStore(t, dir, Options{})
	defer s.Close()
	if got, err := s.VerifyAll(pacedOnBusyNode(t)); err != nil || got != verifyAll(t, s) {
		t.Errorf("VerifyAll: got %+v, %v", got, err)
	}
	if got, isKnown := s.CountInForce(pacedOnBusyNode(t), 0); got != 500 || !isKnown {
		t.Errorf("CountInForce: got %d, %t; want 500", got, isKnown)
	}
	want, wantErr := s.WriteArchive(t.Context(), io.Discard)
	got, err := s.WriteArchive(pacedOnBusyNode(t), io.Discard)
	if err := errors.Join(err, wantErr); err != nil || got.Bytes != want.Bytes {
		t.Errorf("WriteArchive: got %d bytes, %v; want %d", got.Bytes, err, want.Bytes)
	}
}

func TestHeavyWritesLowDiskAndARestoreEndThePacing(t *testing.T) {
	var diskErr error
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{Room: func(uint64) error { return diskErr }})
	defer s.Close()
	mustApply(t, s, log.entries)
	g := s.committed.Load().gen
	if g.mustHurry(0) {
		t.Error("a few writes ended the pacing")
	}
	if !g.mustHurry(1 - maxPacedWrites) {
		t.Error("the writes that exceeded the limit did not end the pacing")
	}
	diskErr = errors.New("the disk is full")
	if !g.mustHurry(0) {
		t.Error("a full disk did not end the pacing")
	}
	diskErr = nil
	err := g.pacedScan(pacedOnBusyNode(t), s.Version(), func(context.Context, *badger.Txn) error {
		if err := install(s, imageOf(t, s), s.Position()); err != nil {
			return err
		}
		await.Condition(t, "the restore ends the pacing", func() bool { return g.mustHurry(0) })
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
