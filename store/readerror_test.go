package store

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/internal/testkit/unreadable"
)

func TestReadErrorKeepsTheJournal(t *testing.T) {
	dir, options := t.TempDir(), JournalOptions{Logger: slog.New(slog.DiscardHandler)}
	journal, err := OpenJournal(dir, options)
	if err != nil {
		t.Fatal(err)
	}
	if err := journal.Close(); err != nil {
		t.Fatal(err)
	}
	restore := unreadable.File(t, filepath.Join(dir, "MANIFEST"))
	if _, err := OpenJournal(dir, options); err == nil || errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want a read error", err)
	}
	restore()
}

func TestReadErrorStopsAJournalRestore(t *testing.T) {
	saved := filepath.Join(t.TempDir(), "saved")
	if err := os.Symlink(saved, saved); err != nil {
		t.Fatal(err)
	}
	options := JournalOptions{Logger: slog.New(slog.DiscardHandler)}
	if err := RestoreJournal(saved, filepath.Join(t.TempDir(), "journal"), options, 1, 1); err == nil {
		t.Error("a backup that cannot be listed is treated as empty")
	}
}
