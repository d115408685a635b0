package consensus

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// testLog captures log output.
type testLog struct {
	bytes.Buffer
	*raftLogger
	faults faultLog
}

func newTestLog() *testLog {
	l := &testLog{}
	l.raftLogger = newRaftLogger(slog.New(slog.NewJSONHandler(&l.Buffer, nil)).With("room", "consensus")) // "room" names the package that logs
	return l
}

// takeLines returns the lines logged since the last call, and fails the test if there are more than
// limit.
func (l *testLog) takeLines(t *testing.T, limit int) []string {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(l.String(), "\n"), "\n")
	if l.Len() == 0 {
		lines = nil
	}
	l.Reset()
	if len(lines) > limit {
		t.Errorf("got %d lines, want at most %d:\n%s", len(lines), limit, strings.Join(lines[:min(20, len(lines))], "\n"))
	}
	for _, line := range lines {
		if len(line) > 300 {
			t.Errorf("a line has %d characters: %s", len(line), line)
		}
	}
	return lines
}

// simulateCalls imitates raft for the duration d. It alternates between entries and heartbeats,
// about three calls a second, and logs each failure. Call number i returns result(i).
func (l *testLog) simulateCalls(d time.Duration, result func(i int) error) {
	for i := range int(d / (300 * time.Millisecond)) {
		kind := []callKind{entriesCall, heartbeatCall}[i%2]
		if err := l.faults.record(l.raftLogger, kind, "n3", "n3.payments.example:7001", result(i)); err != nil {
			l.Error("failed to heartbeat to", "peer", "127.0.0.1:7001", "backoff time", 300*time.Millisecond, "error", err)
		}
		time.Sleep(300 * time.Millisecond)
	}
}

var unreachableErrors = []error{io.EOF, os.ErrDeadlineExceeded,
	&net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)},
	fmt.Errorf("read: %w", os.NewSyscallError("read", syscall.ECONNRESET))}

// Without [faultLog], one unreachable node made the leader log 225 lines a minute.
func TestUnreachableNodeLogIsRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLog()
		l.simulateCalls(time.Minute, func(int) error { return nil })
		l.takeLines(t, 0)
		l.simulateCalls(time.Hour, func(i int) error { return unreachableErrors[i%len(unreachableErrors)] })
		lines := l.takeLines(t, 10)
		if len(lines) < 3 || !strings.Contains(lines[0], "check that it is running") || strings.Contains(lines[0], `"failures":`) || !strings.Contains(lines[1], `"failures":`) {
			t.Errorf("unexpected log:\n%s", strings.Join(lines, "\n"))
		}

		// The fault changes to a certificate error.
		l.simulateCalls(time.Minute, func(i int) error {
			if i%3 > 0 {
				return unreachableErrors[3]
			}
			return &tls.CertificateVerificationError{Err: errors.New("x509: certificate has expired or is not yet valid: current time 2026-12-23T10:00:00Z is after 2026-12-22T10:00:00Z, and " + strings.Repeat("so on ", 100))}
		})
		if lines := l.takeLines(t, 1); len(lines) != 1 || !strings.Contains(lines[0], "x509: certificate has e") || !strings.Contains(lines[0], "see docs/operate/certificates.md") {
			t.Errorf("after a refused certificate, got log lines %q", lines)
		}

		// The server is reachable again. It answers heartbeats but refuses entries.
		errDiskFull := errors.New("append: the disk of this node is nearly full")
		l.simulateCalls(time.Minute, func(i int) error { return map[bool]error{true: errDiskFull}[i%2 == 0] })
		lines = l.takeLines(t, 2)
		if len(lines) != 2 || !strings.Contains(lines[0], "can be reached again") || !strings.Contains(lines[1], "nearly full") {
			t.Errorf("after a full disk, got log lines %q", lines)
		}
	})
}

// The end of each outage is logged, and the next outage does not count as a repetition.
func TestEachOutageIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLog()
		for range 3 {
			l.simulateCalls(20*time.Minute, func(int) error { return unreachableErrors[0] })
			l.simulateCalls(20*time.Minute, func(int) error { return nil })
			lines := l.takeLines(t, 7)
			if len(lines) < 2 || !strings.Contains(lines[0], "cannot be reached") || !strings.Contains(lines[len(lines)-1], "can be reached again") || !strings.Contains(lines[len(lines)-1], `"after":"20m0s"`) {
				t.Errorf("unexpected log:\n%s", strings.Join(lines, "\n"))
			}
		}
		// The connection flaps.
		l.simulateCalls(time.Hour, func(i int) error { return map[bool]error{true: unreachableErrors[1]}[i/10%2 == 0] })
		l.takeLines(t, 30)
		l.simulateCalls(20*time.Minute, func(int) error { return nil })
		if lines := l.takeLines(t, 1); len(lines) > 0 && !strings.Contains(lines[0], "can be reached again") {
			t.Errorf("at the end got log lines %q", lines)
		}
		if l.faults.byKey[faultKey{"n3", anyCall}].lastMessage != "" {
			t.Error("the fault is still marked as logged after it ended")
		}
	})
}

// A server that is cut off starts an election every second.
func TestElectionLogIsRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newTestLog()
		for term := range 3600 {
			l.Warn("Election timeout reached, restarting election")
			l.Info("entering candidate state", "node", "Node at 127.0.0.1:19696 [Candidate]", "term", term+5)
			for _, address := range []raft.ServerAddress{"127.0.0.1:1", "127.0.0.1:2"} {
				err := l.faults.record(l.raftLogger, voteCall, raft.ServerID("at "+address), address, unreachableErrors[2])
				l.Error("failed to make requestVote RPC", "target", address, "error", err, "term", term+5)
			}
			time.Sleep(time.Second)
		}
		lines := l.takeLines(t, 40)
		if last := lines[len(lines)-1]; !strings.Contains(last, `"repeated":`) && !strings.Contains(last, `"failures":`) {
			t.Errorf("the last line has no number of repetitions: %s", last)
		}
		l.Error("failed to append to logs", "error", syscall.ENOSPC)
		l.Error("failed to append to logs", "error", syscall.EIO)
		if lines := l.takeLines(t, 2); len(lines) != 2 {
			t.Errorf("after two other faults, got log lines %q", lines)
		}
	})
}
