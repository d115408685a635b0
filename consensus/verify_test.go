package consensus

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/testkit/await"
)

// newDamagedLog creates a log with [newUsedLog], and flips a bit in the entry that contains the
// given text.
func newDamagedLog(t *testing.T, entry string) (dir string) {
	t.Helper()
	dir, _ = newUsedLog(t)
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		raw, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if at := bytes.Index(raw, []byte(entry)); at >= 0 {
			raw[at] ^= 1
			if err := os.WriteFile(name, raw, 0o600); err != nil {
				t.Fatal(err)
			}
			return dir
		}
	}
	t.Fatalf("no file has %q", entry)
	return ""
}

// startWithLog starts a server on the log in dir. Its state machine has applied the entries up to
// the given index.
func startWithLog(t *testing.T, dir string, at uint64) (*Replica, error) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	position := newPosition(at)
	position.Term = logEntry(at).Term
	return Start(Config{
		ID: "s1", Advertise: listener.Addr().String(), Dir: dir, Listener: listener,
		Dial:   func(context.Context, string) (net.Conn, error) { return nil, net.ErrClosed },
		Logger: slog.New(slog.DiscardHandler),
	}, &testMachine{state: testState{At: position}})
}

// Unapplied entries must be verified before raft reads them. The last applied entry must also be
// verified early, because it is used to compare the log with the state.
func TestDamageInNewEntriesIsFoundBeforeRaftStarts(t *testing.T) {
	for _, at := range []uint64{12, 39, 40} {
		r, err := startWithLog(t, newDamagedLog(t, "entry 40;"), at)
		if err == nil {
			_ = r.Stop()
		}
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), damageRemedy) {
			t.Errorf("with the state at entry %d: Start returned %v, want ErrDamaged with a remedy", at, err)
		}
	}
}

// Applied entries are verified while raft runs. If one of them is damaged, the server must still
// fail.
func TestDamageInOldEntriesIsFoundWhileRaftRuns(t *testing.T) {
	for _, entry := range []string{"entry 12;", "entry 30;", "entry 39;"} {
		r, err := startWithLog(t, newDamagedLog(t, entry), 40)
		if err != nil {
			t.Errorf("%q: %v", entry, err)
			continue
		}
		select {
		case err := <-r.Failed():
			if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), damageRemedy) {
				t.Errorf("%q: the server failed with %v, want ErrDamaged with a remedy", entry, err)
			}
		case <-time.After(await.Patience):
			t.Errorf("%q: the damage was not detected", entry)
		}
		if err := r.Stop(); err != nil {
			t.Errorf("%q: %v", entry, err)
		}
	}
}

// unreadableLog is a log on a disk that returns errors.
type unreadableLog struct{ logStore }

func (unreadableLog) GetLog(uint64, *raft.Log) error {
	return &os.PathError{Op: "read", Err: syscall.EIO}
}

// If a log is reported as damaged, its operator deletes it. But if only the disk fails, the log may
// be complete.
func TestDiskErrorIsNotReportedAsDamage(t *testing.T) {
	dir, _ := newUsedLog(t)
	log := openTestLog(t, dir)
	defer log.Close()
	r := &Replica{disk: newDisk(unreadableLog{log}, &Config{StallAfter: time.Hour, StallLimit: time.Hour}, func(err error) error { return err }, newSilentRaftLogger()),
		fsm: newFSMAdapter(&testMachine{}, newPosition(60))}
	r.verifyAppliedEntries(60)
	failed := r.fsm.firstErr.Load()
	if failed == nil {
		t.Fatal("nothing has failed")
	}
	if err := *failed; !errors.Is(err, ErrDisk) || errors.Is(err, ErrDamaged) || strings.Contains(err.Error(), damageRemedy) {
		t.Errorf("got error %v, want ErrDisk and no mention of damage", err)
	}
}

// During verification, raft may truncate the log or replace it with an image (a Raft snapshot). The
// deleted entries must not be reported as damage.
func TestTruncationDuringVerificationIsNoDamage(t *testing.T) {
	dir, _ := newUsedLog(t)
	log := openTestLog(t, dir)
	defer log.Close()
	r := &Replica{disk: newDisk(log, &Config{StallAfter: time.Hour, StallLimit: time.Hour}, func(err error) error { t.Error(err); return err }, newSilentRaftLogger()),
		fsm: newFSMAdapter(&testMachine{}, newPosition(60))}
	if err := log.DeleteRange(12, 50); err != nil {
		t.Fatal(err)
	}
	if _, err := verifyEntry(log, 40, 0); err != nil && !r.cutMeanwhile(40, err) { // cutMeanwhile: the entry was deleted
		t.Errorf("a deleted entry was reported as damage: %v", err)
	}
	r.verifyAppliedEntries(60)
	if err := log.DeleteRange(51, 64); err != nil {
		t.Fatal(err)
	}
	if _, err := verifyEntry(log, 60, 0); err == nil || !r.cutMeanwhile(60, err) {
		t.Errorf("after all entries were deleted: got %v, want an error for a deleted entry", err)
	}
	r.verifyAppliedEntries(60)
	if err := r.fsm.firstErr.Load(); err != nil {
		t.Error(*err)
	}
}
