package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"syscall"

	"github.com/hashicorp/go-hclog"
)

// levelTrace is below slog's lowest named level. So raft's traces are logged only if the level is
// set by number.
const levelTrace = slog.LevelDebug - 4

var slogLevels = map[hclog.Level]slog.Level{
	hclog.NoLevel: slog.LevelInfo,
	hclog.Trace:   levelTrace,
	hclog.Debug:   slog.LevelDebug,
	hclog.Info:    slog.LevelInfo,
	hclog.Warn:    slog.LevelWarn,
	hclog.Error:   slog.LevelError,
}

// raftLogger passes raft's log lines to our logger.
type raftLogger struct {
	to      *slog.Logger
	name    string
	with    []any
	repeats *repeatFilter
}

var _ hclog.Logger = (*raftLogger)(nil)

func newRaftLogger(to *slog.Logger) *raftLogger { return &raftLogger{to: to, repeats: &repeatFilter{}} }

func (b *raftLogger) Log(level hclog.Level, msg string, args ...any) {
	ctx := context.Background()
	l := slogLevels[level]
	if connectionErrors[msg] && isClosed(args) || isLogged(msg, args) {
		l = min(l, slog.LevelDebug)
	}
	if !b.to.Enabled(ctx, l) {
		return
	}
	args = readable(args)
	if l > slog.LevelDebug {
		allowed, skipped := b.repeats.allow(msg, args)
		if !allowed {
			return
		}
		if skipped > 0 {
			args = append(args, "repeated", skipped)
		}
	}
	b.to.Log(ctx, l, msg, args...)
}

// connectionErrors are raft's errors about a connection that it serves. A peer that stops normally
// closes several connections, and that is no error here.
var connectionErrors = map[string]bool{
	"failed to decode incoming command": true,
	"failed to flush response":          true,
}

// isLogged recognises raft's lines about faults that faultLog has logged. "failed to contact"
// follows from them: a leader counts the servers that have not answered lately.
func isLogged(msg string, args []any) bool {
	for _, arg := range args {
		err, ok := arg.(error)
		if ok && errors.As(err, &quietError{}) {
			return true
		}
	}
	return msg == "failed to contact"
}

// isClosed reports whether the arguments have an error that means that one side has closed a
// connection.
func isClosed(args []any) bool {
	for _, arg := range args {
		err, ok := arg.(error)
		if ok && (errors.Is(err, net.ErrClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe) ||
			errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)) {
			return true
		}
	}
	return false
}

// readable formats the values that raft leaves for the logger to format.
func readable(args []any) []any {
	out := make([]any, len(args))
	for i, arg := range args {
		if f, ok := arg.(hclog.Format); ok && len(f) > 0 {
			arg = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
		out[i] = arg
	}
	return out
}

func (b *raftLogger) Trace(msg string, args ...any) { b.Log(hclog.Trace, msg, args...) }
func (b *raftLogger) Debug(msg string, args ...any) { b.Log(hclog.Debug, msg, args...) }
func (b *raftLogger) Info(msg string, args ...any)  { b.Log(hclog.Info, msg, args...) }
func (b *raftLogger) Warn(msg string, args ...any)  { b.Log(hclog.Warn, msg, args...) }
func (b *raftLogger) Error(msg string, args ...any) { b.Log(hclog.Error, msg, args...) }

func (b *raftLogger) enabled(level hclog.Level) bool {
	return b.to.Enabled(context.Background(), slogLevels[level])
}

func (b *raftLogger) IsTrace() bool { return b.enabled(hclog.Trace) }
func (b *raftLogger) IsDebug() bool { return b.enabled(hclog.Debug) }
func (b *raftLogger) IsInfo() bool  { return b.enabled(hclog.Info) }
func (b *raftLogger) IsWarn() bool  { return b.enabled(hclog.Warn) }
func (b *raftLogger) IsError() bool { return b.enabled(hclog.Error) }

func (b *raftLogger) ImpliedArgs() []any { return b.with }
func (b *raftLogger) Name() string       { return b.name }

func (b *raftLogger) With(args ...any) hclog.Logger {
	with := append(append([]any{}, b.with...), args...)
	return &raftLogger{to: b.to.With(readable(args)...), name: b.name, with: with, repeats: b.repeats}
}

func (b *raftLogger) Named(name string) hclog.Logger {
	if b.name != "" {
		name = b.name + "." + name
	}
	return b.ResetNamed(name)
}

func (b *raftLogger) ResetNamed(name string) hclog.Logger {
	return &raftLogger{to: b.to, name: name, with: b.with, repeats: b.repeats}
}

// SetLevel does nothing, because the slog handler has the level.
func (b *raftLogger) SetLevel(hclog.Level) {}

func (b *raftLogger) GetLevel() hclog.Level {
	for level := hclog.Trace; level < hclog.Off; level++ {
		if b.enabled(level) {
			return level
		}
	}
	return hclog.Off
}

func (b *raftLogger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return slog.NewLogLogger(b.to.Handler(), slog.LevelInfo)
}

func (b *raftLogger) StandardWriter(opts *hclog.StandardLoggerOptions) io.Writer {
	return b.StandardLogger(opts).Writer()
}
