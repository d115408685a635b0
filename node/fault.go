package node

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/sys/fault"
)

// serveFaults executes the commands that a test sends to the fault control socket. A command is one
// line: "cut", "heal" or "crash NAME N".
func (b *base) serveFaults(ctx context.Context) error {
	if b.cfg.FaultControl == "" {
		<-ctx.Done()
		return nil
	}
	_ = os.Remove(b.cfg.FaultControl)
	listener, err := net.Listen("unix", b.cfg.FaultControl)
	if err != nil {
		return fmt.Errorf("fault_control: %w; the socket path must be at most 107 bytes long, and its directory must be writable", err)
	}
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	b.log.Warn("fault control is open: this is a test network", "socket", b.cfg.FaultControl)
	for {
		conn, err := listener.Accept()
		if err != nil {
			return ignoreIfDone(ctx, err)
		}
		_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
		line, _ := bufio.NewReader(conn).ReadString('\n')
		fmt.Fprintln(conn, b.runFaultCommand(strings.TrimSpace(line)))
		conn.Close()
	}
}

// runFaultCommand executes one command from the fault control socket, and returns the response.
func (b *base) runFaultCommand(line string) string {
	switch point, crash := strings.CutPrefix(line, "crash "); {
	case line == "cut":
		b.setCut(true)
	case line == "heal":
		b.setCut(false)
	case crash:
		return armCrash(point)
	default:
		return "use cut, heal or crash NAME N"
	}
	return "ok"
}

// armCrash parses "NAME N" and makes the process crash the Nth time it reaches the crash point NAME.
// NAME may contain spaces.
func armCrash(text string) string {
	space := strings.LastIndexByte(text, ' ')
	if space < 0 {
		return "crash: specify a crash point and a count N; the node crashes the Nth time it reaches that point (example: `crash store: after commit 1`, where the point is \"store: after commit\")"
	}
	count, err := strconv.Atoi(text[space+1:])
	if err != nil || count < 1 {
		return fmt.Sprintf("crash: %q is not a valid number of times; use 1 or more", text[space+1:])
	}
	if !fault.Arm(text[:space], count) {
		return "this build has no crash points"
	}
	return "ok"
}

// setCut disconnects this node from the other nodes, or connects it again. While it is disconnected,
// raft and calls between nodes fail, but clients still reach the node.
func (b *base) setCut(cut bool) {
	if cut {
		b.gate.Cut()
	} else {
		b.gate.Heal()
	}
	b.log.Warn("fault control", "cut", cut)
}

// ignoreIfDone returns nil if ctx is done, and err otherwise. Closing the listener at shutdown causes
// an expected error.
func ignoreIfDone(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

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
