// Package wallclock has the time with which the program dates commands, reads dates and judges
// deadlines. It is the time of the machine, except in a test network in which time has passed
// (`risknet testnet later`). Timeouts, measurements and certificates use package time instead.
package wallclock

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"
)

// offset is how far the clock of this process is ahead of the machine's, in nanoseconds.
var offset atomic.Int64

// Now returns the present time.
func Now() time.Time { return At(time.Now()) }

// At returns the time that this clock shows for a time of the machine, such as the time of a file.
func At(t time.Time) time.Time { return t.Add(time.Duration(offset.Load())) }

// Until returns the time that is left until t.
func Until(t time.Time) time.Duration { return t.Sub(Now()) }

// offsetFile is the file beside the profiles of a test network that says how far its clocks are ahead.
const offsetFile = "clock.ahead"

// ReadOffset returns how far the clock is ahead for the profiles in a directory. It is zero if time
// was never moved there.
func ReadOffset(profileDir string) (time.Duration, error) {
	path := filepath.Join(profileDir, offsetFile)
	if _, err := os.Stat(path); err != nil {
		return 0, nil //nolint:nilerr // if the directory cannot be read, the reader of the profile says so
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("profile: %w", err)
	}
	ahead, err := time.ParseDuration(strings.TrimSpace(string(text)))
	if err != nil || ahead < 0 {
		return 0, fmt.Errorf("profile: %s must have the time by which the test network is ahead, such as 25h; correct the file, or remove it if this is no test network", path)
	}
	return ahead, nil
}

// Advance sets the clock further ahead for the profiles in a directory.
func Advance(profileDir string, by time.Duration) error {
	ahead, err := ReadOffset(profileDir)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(profileDir, offsetFile), []byte((ahead+by).String()+"\n"), 0o600)
}

// Follow sets the clock of this process to the clock of the profiles in a directory.
func Follow(profileDir string) error {
	ahead, err := ReadOffset(profileDir)
	offset.Store(int64(ahead))
	return err
}
