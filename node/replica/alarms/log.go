package alarms

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// eventAlarmDuration is how long an alarm about an event stays raised, so that monitoring can pick
// it up.
const eventAlarmDuration = time.Hour

// alarmHistory records when each kind of alarm was last logged. It is kept when the process reopens
// the node, because the last alarm often explains why the node was reopened.
type alarmHistory struct {
	now      func() time.Time
	loggedAt []atomic.Int64 // Unix nanoseconds, indexed like kinds
}

// recordingHandler is a log handler that records the alarms logged through it.
type recordingHandler struct {
	slog.Handler
	history *alarmHistory
}

// RecordAlarms returns a logger that records alarms. If log already records alarms, it returns log itself.
func RecordAlarms(log *slog.Logger, now func() time.Time) *slog.Logger {
	if historyOf(log) != nil {
		return log
	}
	return slog.New(recordingHandler{log.Handler(), &alarmHistory{now: now, loggedAt: make([]atomic.Int64, len(kinds))}})
}

// historyOf returns a logger's alarmHistory, or nil if the logger does not record alarms.
func historyOf(log *slog.Logger) *alarmHistory {
	if log == nil {
		return nil
	}
	h, _ := log.Handler().(recordingHandler)
	return h.history
}

// Enabled always accepts warnings, whatever the log level, because some alarms are logged as
// warnings.
func (h recordingHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || h.Handler.Enabled(ctx, level)
}

// Handle implements [slog.Handler].
func (h recordingHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		h.history.recordLine(ctx, &r)
	}
	if !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements [slog.Handler].
func (h recordingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return recordingHandler{h.Handler.WithAttrs(attrs), h.history}
}

// WithGroup implements [slog.Handler].
func (h recordingHandler) WithGroup(name string) slog.Handler {
	return recordingHandler{h.Handler.WithGroup(name), h.history}
}

// recordLine updates loggedAt if r is an alarm.
func (a *alarmHistory) recordLine(ctx context.Context, r *slog.Record) {
	kind := alarmkind.OfRecord(ctx, r)
	if kind == alarmkind.None && r.Level >= slog.LevelError && r.Message == "alarm" {
		kind = alarmkind.Other
	}
	if i := indexOf(kind); i >= 0 {
		a.loggedAt[i].Store(a.now().UnixNano())
	}
}

// isRecent reports whether an alarm of this kind was logged within eventAlarmDuration.
func (a *alarmHistory) isRecent(kind int) bool {
	if a == nil {
		return false
	}
	loggedAt := a.loggedAt[kind].Load()
	return loggedAt != 0 && a.now().UnixNano()-loggedAt < int64(eventAlarmDuration)
}
