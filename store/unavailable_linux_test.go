package store

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

// withFreeDescriptors calls do while the process can open only the given number of further files.
func withFreeDescriptors(t *testing.T, free int, do func()) {
	t.Helper()
	var before syscall.Rlimit
	open, err := os.ReadDir("/proc/self/fd")
	if err := errors.Join(err, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before)); err != nil {
		t.Fatal(err)
	}
	lowered := syscall.Rlimit{Cur: uint64(len(open) - 1 + free), Max: before.Max} // ReadDir has counted its own
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &lowered); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
			t.Fatal(err)
		}
	}()
	do()
}

// A journal that seems damaged is deleted, and the state is opened by the same code.
func TestLackOfDescriptorsIsNoDamage(t *testing.T) {
	dir := t.TempDir()
	j := openTestJournal(t, dir, JournalOptions{})
	j.mustWrite(t, 1000, newPaymentNote(1, 2, 1000))
	options := j.opts
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	// The test ends at the first failure. With still fewer descriptors, badger would end the process.
	for free := 20; ; free-- {
		var err error
		withFreeDescriptors(t, free, func() { j, err = openJournal(dir, options) })
		if errors.Is(err, ErrDamaged) {
			t.Fatalf("with %d free descriptors: %v", free, err)
		}
		if err != nil {
			break
		}
		if err := j.Close(); err != nil {
			t.Fatal(err)
		}
	}
	j = openTestJournal(t, dir, options)
	if notes := j.Stats().Notes; notes != 1 {
		t.Errorf("the journal has %d notes, want 1", notes)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
}
