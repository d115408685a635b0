package trustedtime

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
)

// storedState is the content of the file clock.json. Times are Unix milliseconds.
type storedState struct {
	Trusted int64 `json:"trusted_ms"`
	// Unconfirmed is a reading of the clock that will be trusted after RemainingMillis of running. It
	// is stored so that a node that never runs for a whole day still deletes old data.
	Unconfirmed     int64 `json:"unconfirmed_ms,omitempty"`
	RemainingMillis int64 `json:"remaining_ms,omitempty"`
}

func filePath(dir string) string { return filepath.Join(dir, "clock.json") }

// readFile returns the zero state if the file is missing or unreadable. A missing file is no error.
func readFile(path string) (storedState, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return storedState{}, nil
	}
	if err != nil {
		return storedState{}, err
	}
	var stored storedState
	if err := json.Unmarshal(data, &stored); err != nil {
		return storedState{}, fmt.Errorf("%s: %w", path, err)
	}
	return stored, nil
}

// writeFile replaces the file. If we crash here, the next start continues from an earlier time, which
// can only delay deleting.
func writeFile(path string, stored storedState) error {
	data, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	return durable.ReplaceFile(path, append(data, '\n'))
}

// hasData reports whether a node may have run in dir before. Every node creates subdirectories.
func hasData(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err != nil || slices.ContainsFunc(entries, fs.DirEntry.IsDir)
}

// Advance moves the trusted time of a stopped node forward, as if the node had run for duration. It is
// for test networks, whose clocks jump on purpose.
func Advance(dir string, duration time.Duration) error {
	stored, err := readFile(filePath(dir))
	if err != nil || stored.Trusted == 0 {
		return err
	}
	stored.Trusted += duration.Milliseconds()
	return writeFile(filePath(dir), stored)
}
