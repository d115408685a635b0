package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/fault"
	"github.com/risknet/risknet/internal/durable"
)

// ReplaceState replaces the state in dir with the state that [ReadArchive] created in source.
// Neither state may be open. After a crash, dir contains either the complete old state or the
// complete new state.
func ReplaceState(dir, source string) error {
	s, sourceStore := &Store{dir: dir}, &Store{dir: source}
	oldName, err := s.currentStateName()
	if err != nil {
		return err
	}
	sourceName, err := sourceStore.currentStateName()
	if err != nil {
		return err
	}
	newName, err := stateNameAfter(oldName)
	if err != nil {
		return err
	}
	newPath := filepath.Join(dir, newName)
	if err := os.RemoveAll(newPath); err != nil { // left over from an attempt that crashed
		return err
	}
	if err := os.Rename(filepath.Join(source, sourceName), newPath); err != nil {
		return fmt.Errorf("replace the state: %w", err)
	}
	// If we crash here, the next start removes the new state.
	fault.Point("store: restore before CURRENT")
	if err := errors.Join(durable.SyncDir(dir), s.setCurrent(newName)); err != nil {
		return fmt.Errorf("replace the state: %w", err)
	}
	// If we crash here, the next start removes the old state.
	fault.Point("store: restore after CURRENT")
	return s.removeAllStatesExcept(newName)
}
