package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// clockOffsetFile returns the file that tests use to move a node's clock forward. It is next to the
// node's fault injection socket, faultControl, and is read at startup.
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
	offset, err := time.ParseDuration(strings.TrimSpace(string(text)))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", clockOffsetFile(faultControl), err)
	}
	return offset, nil
}

// AdvanceClock advances the clock of a test node by duration. The change takes effect when the node
// next starts. faultControl is the path of the node's fault injection socket.
func AdvanceClock(faultControl string, duration time.Duration) error {
	offset, err := readClockOffset(faultControl)
	if err != nil {
		return err
	}
	return SetClockOffset(faultControl, offset+duration)
}

// SetClockOffset is like [AdvanceClock], but replaces the current offset instead of adding to it.
func SetClockOffset(faultControl string, offset time.Duration) error {
	return os.WriteFile(clockOffsetFile(faultControl), []byte(offset.String()+"\n"), 0o600)
}

// applyClockOffset adds the saved offset to e.Now.
func (e *Environment) applyClockOffset(faultControl string) error {
	offset, err := readClockOffset(faultControl)
	if now := e.Now; offset != 0 {
		e.Now = func() time.Time { return now().Add(offset) }
	}
	return err
}
