package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// A test can set the clock of a node ahead. The difference is in a file next to the socket with which tests control the
// node's faults. The node reads this file when it starts.

func clockOffsetFile(faultControl string) string { return faultControl + ".ahead" }

func readClockOffset(faultControl string) (time.Duration, error) {
	if faultControl == "" {
		return 0, nil
	}
	text, err := os.ReadFile(clockOffsetFile(faultControl))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	ahead, err := time.ParseDuration(strings.TrimSpace(string(text)))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", clockOffsetFile(faultControl), err)
	}
	return ahead, nil
}

// SetAhead sets the clock of a node in a test network ahead by a duration. The change takes effect at the node's next
// start. faultControl is the path of the node's fault control socket.
func SetAhead(faultControl string, duration time.Duration) error {
	ahead, err := readClockOffset(faultControl)
	if err != nil {
		return err
	}
	return ResetAhead(faultControl, ahead+duration)
}

// ResetAhead is [SetAhead], but counts from the clock of the machine, whatever was set before.
func ResetAhead(faultControl string, ahead time.Duration) error {
	return os.WriteFile(clockOffsetFile(faultControl), []byte(ahead.String()+"\n"), 0o600)
}

// applyClockOffset sets the clock of an environment ahead by the difference in the file.
func (e *Environment) applyClockOffset(faultControl string) error {
	ahead, err := readClockOffset(faultControl)
	if now := e.Now; ahead != 0 {
		e.Now = func() time.Time { return now().Add(ahead) }
	}
	return err
}
