// Package wallclock provides the time for timestamps, dates and business deadlines. It is the
// system time, except in a test network whose clock was advanced with `risknet testnet later`.
// Timeouts, measurements and certificates use package time instead.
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

// Now returns the current time.
func Now() time.Time { return At(time.Now()) }

// At converts a system time, such as a file's modification time, to this clock.
func At(t time.Time) time.Time { return t.Add(time.Duration(offset.Load())) }

// Until returns the time that is left until t.
func Until(t time.Time) time.Duration { return t.Sub(Now()) }

// offsetFile is the name of the file that stores a test network's clock offset. It is in the same
// directory as the network's profiles (client configuration files).
const offsetFile = "clock.ahead"

// ReadOffset returns the clock offset stored in a profile directory, or zero if there is none.
func ReadOffset(profileDir string) (time.Duration, error) {
	path := filepath.Join(profileDir, offsetFile)
	if _, err := os.Stat(path); err != nil {
		return 0, nil //nolint:nilerr // loading the profile reports an unreadable directory
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("profile: %w", err)
	}
	ahead, err := time.ParseDuration(strings.TrimSpace(string(text)))
	if err != nil || ahead < 0 {
		return 0, fmt.Errorf("profile: %s must contain the test network's clock offset, such as 25h; correct the file, or remove it if this is not a test network", path)
	}
	return ahead, nil
}

// Advance increases the clock offset stored in a profile directory.
func Advance(profileDir string, d time.Duration) error {
	ahead, err := ReadOffset(profileDir)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(profileDir, offsetFile), []byte((ahead+d).String()+"\n"), 0o600)
}

// Follow applies the clock offset stored in a profile directory to this process.
func Follow(profileDir string) error {
	ahead, err := ReadOffset(profileDir)
	offset.Store(int64(ahead))
	return err
}
