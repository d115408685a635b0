package node

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/risknet/risknet/internal/durable"
)

// dataLockTimeout is how long lockData waits for the lock. A process that was just killed still holds
// the lock until all its threads have exited.
const dataLockTimeout = 2 * time.Second

// lockData locks a data directory, so that no second process can use it.
func lockData(data string) (*os.File, error) { return lockDataWithTimeout(dataLockTimeout, data) }

func lockDataWithTimeout(timeout time.Duration, data string) (*os.File, error) {
	lock, err := durable.Lock(data, timeout)
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("data: another process uses %s; stop that process first, or use a different directory", data)
	}
	if err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	return lock, nil
}
