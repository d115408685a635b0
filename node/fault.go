package node

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/fault"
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
		return fmt.Errorf("fault_control: %w; the path of a socket has at most 107 bytes, in a directory that this user may write", err)
	}
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	b.log.Warn("fault control is open: this is a test network", "socket", b.cfg.FaultControl)
	for {
		conn, err := listener.Accept()
		if err != nil {
			return ignoreAfter(ctx, err)
		}
		_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
		line, _ := bufio.NewReader(conn).ReadString('\n')
		fmt.Fprintln(conn, b.takeFault(strings.TrimSpace(line)))
		conn.Close()
	}
}

// takeFault executes a line of the fault control socket, and returns the answer.
func (b *base) takeFault(line string) string {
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

// armCrash reads "NAME N", where the name may have spaces. The process ends when it passes that crash
// point for the N-th time.
func armCrash(text string) string {
	space := strings.LastIndexByte(text, ' ')
	if space < 0 {
		return "crash: name a point and a count N, to crash when the point is reached for the Nth time, such as: crash store: cut committed 1"
	}
	skipped, err := strconv.Atoi(text[space+1:])
	if err != nil || skipped < 1 {
		return fmt.Sprintf("crash: %q is not a valid number of times; count from 1", text[space+1:])
	}
	if !fault.Arm(text[:space], skipped) {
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

// ignoreAfter drops the error of a listener that was closed because the context has ended.
func ignoreAfter(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}
