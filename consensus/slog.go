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

	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// levelTrace is below slog's lowest named level, so raft's trace messages appear only if the log
// level is set numerically.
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
	output      *slog.Logger
	name        string
	impliedArgs []any
	repeats     *repeatFilter
}

var _ hclog.Logger = (*raftLogger)(nil)

func newRaftLogger(out *slog.Logger) *raftLogger {
	return &raftLogger{output: out, repeats: &repeatFilter{}}
}

func (l *raftLogger) Log(level hclog.Level, msg string, args ...any) {
	ctx := context.Background()
	slogLevel := slogLevels[level]
	if connectionErrors[msg] && hasClosedConnError(args) || isAlreadyLogged(msg, args) {
		slogLevel = min(slogLevel, slog.LevelDebug)
	}
	if !l.output.Enabled(ctx, slogLevel) {
		return
	}
	args = expandFormats(args)
	if slogLevel > slog.LevelDebug {
		var allowed bool
		if args, allowed = l.limitRepeats(msg, args); !allowed {
			return
		}
	}
	l.output.Log(ctx, slogLevel, msg, args...)
}

// alarm is like Error, and raises an alarm of this kind.
func (l *raftLogger) alarm(kind alarmkind.Kind, msg string, args ...any) {
	if args, allowed := l.limitRepeats(msg, args); allowed {
		kind.Log(l.output, slog.LevelError, msg, args...)
	}
}

// limitRepeats reports whether a line may be logged, and adds how often it was skipped to its args.
func (l *raftLogger) limitRepeats(msg string, args []any) ([]any, bool) {
	allowed, skipped := l.repeats.allow(msg, args)
	if skipped > 0 {
		args = append(args, "repeated", skipped)
	}
	return args, allowed
}

// connectionErrors holds raft's log messages about failed incoming connections. A peer closes
// several connections during a normal shutdown, so Log demotes these messages to debug level if the
// connection was simply closed.
var connectionErrors = map[string]bool{
	"failed to decode incoming command": true,
	"failed to flush response":          true,
}

// isAlreadyLogged reports whether a raft log line repeats a failure that faultLog has already
// logged. The message "failed to contact" always counts as a repeat, because it is only a
// consequence of such failures.
func isAlreadyLogged(msg string, args []any) bool {
	for _, arg := range args {
		err, ok := arg.(error)
		if ok && errors.As(err, &quietError{}) {
			return true
		}
	}
	return msg == "failed to contact"
}

// hasClosedConnError reports whether args contains an error caused by a closed connection.
func hasClosedConnError(args []any) bool {
	for _, arg := range args {
		err, ok := arg.(error)
		if ok && (errors.Is(err, net.ErrClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe) ||
			errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)) {
			return true
		}
	}
	return false
}

// expandFormats returns a copy of args with each hclog.Format value rendered as a string.
func expandFormats(args []any) []any {
	out := make([]any, len(args))
	for i, arg := range args {
		if f, ok := arg.(hclog.Format); ok && len(f) > 0 {
			arg = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
		out[i] = arg
	}
	return out
}

func (l *raftLogger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l *raftLogger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l *raftLogger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l *raftLogger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l *raftLogger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l *raftLogger) enabled(level hclog.Level) bool {
	return l.output.Enabled(context.Background(), slogLevels[level])
}

func (l *raftLogger) IsTrace() bool { return l.enabled(hclog.Trace) }
func (l *raftLogger) IsDebug() bool { return l.enabled(hclog.Debug) }
func (l *raftLogger) IsInfo() bool  { return l.enabled(hclog.Info) }
func (l *raftLogger) IsWarn() bool  { return l.enabled(hclog.Warn) }
func (l *raftLogger) IsError() bool { return l.enabled(hclog.Error) }

func (l *raftLogger) ImpliedArgs() []any { return l.impliedArgs }
func (l *raftLogger) Name() string       { return l.name }

func (l *raftLogger) With(args ...any) hclog.Logger {
	with := append(append([]any{}, l.impliedArgs...), args...)
	return &raftLogger{output: l.output.With(expandFormats(args)...), name: l.name, impliedArgs: with, repeats: l.repeats}
}

func (l *raftLogger) Named(name string) hclog.Logger {
	if l.name != "" {
		name = l.name + "." + name
	}
	return l.ResetNamed(name)
}

func (l *raftLogger) ResetNamed(name string) hclog.Logger {
	return &raftLogger{output: l.output, name: name, impliedArgs: l.impliedArgs, repeats: l.repeats}
}

// SetLevel does nothing, because the slog handler controls the level.
func (l *raftLogger) SetLevel(hclog.Level) {}

func (l *raftLogger) GetLevel() hclog.Level {
	for level := hclog.Trace; level < hclog.Off; level++ {
		if l.enabled(level) {
			return level
		}
	}
	return hclog.Off
}

func (l *raftLogger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return slog.NewLogLogger(l.output.Handler(), slog.LevelInfo)
}

func (l *raftLogger) StandardWriter(opts *hclog.StandardLoggerOptions) io.Writer {
	return l.StandardLogger(opts).Writer()
}
