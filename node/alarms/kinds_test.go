package alarms

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// newRecordingLog returns a logger that records alarms, using *now as its clock.
func newRecordingLog(now *time.Time) (*slog.Logger, *alarmHistory) {
	log := RecordAlarms(slog.New(slog.DiscardHandler), func() time.Time { return *now })
	return log, historyOf(log)
}

func recentKinds(history *alarmHistory) (names []string) {
	for i, kind := range kinds {
		if history.isRecent(i) {
			names = append(names, kind.name)
		}
	}
	return names
}

func TestLoggedAlarmIsRaisedForAnHour(t *testing.T) {
	for _, c := range []struct {
		name string
		log  func(*slog.Logger)
		want []string
	}{
		{"an alarm", func(l *slog.Logger) {
			l.Error("alarm", "error", errors.New("the data directory cannot be trusted: the store is damaged: a table"))
		}, []string{"data_in_doubt"}},
		// "new_life" is the kind of alarm for a node that starts again with empty data.
		{"a warning", func(l *slog.Logger) { l.Warn("this node is rebuilt from the other nodes", "because", "a test") }, []string{"new_life"}},
		{"an alarm of a component", func(l *slog.Logger) {
			l.With("room", "consensus").WithGroup("disk").Error("the disk hangs: it is slow")
		}, []string{"disk_failing"}},
		{"an alarm of an unknown kind", func(l *slog.Logger) { l.Error("alarm", "error", errors.New("a new kind of trouble")) }, []string{otherKind}},
		{"an alarm with its own metric", func(l *slog.Logger) { l.Error("alarm", "error", errors.New("not ready: the view is 31s old")) }, []string{""}},
		{"an error that is not an alarm", func(l *slog.Logger) { l.Error("the health probe server has stopped", "error", errors.New("closed")) }, nil},
		{"an alarm's text in an info line", func(l *slog.Logger) { l.Info("alarm", "error", errors.New("the store is damaged")) }, nil},
	} {
		now := time.UnixMilli(1_750_000_000_000)
		log, history := newRecordingLog(&now)
		c.log(log)
		now = now.Add(59 * time.Minute)
		if got := recentKinds(history); !slices.Equal(got, c.want) {
			t.Errorf("%s: after 59 minutes: got %q, want %q", c.name, got, c.want)
		}
		if now = now.Add(time.Minute); len(recentKinds(history)) > 0 {
			t.Errorf("%s: after an hour: got %q, want none", c.name, recentKinds(history))
		}
	}
}

// Reopening a node within the same process must not lose earlier alarms.
func TestReopenedNodeKeepsTheLoggedAlarms(t *testing.T) {
	now := time.UnixMilli(1_750_000_000_000)
	log, history := newRecordingLog(&now)
	if reopened := RecordAlarms(log, time.Now); historyOf(reopened) != history {
		t.Error("the reopened node has lost its earlier alarms")
	}
}

// Alarms are recognized by phrases in log messages. This test fails if a message is reworded
// without updating kinds.
func TestAlarmPhrasesAppearInSource(t *testing.T) {
	var source strings.Builder
	for _, dir := range []string{"..", "../*", "../internal/*", "../../store", "../../consensus", "../../internal/identity", "../../check"} {
		files, err := filepath.Glob(dir + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") || filepath.Base(file) == "kinds.go" {
				continue
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			source.Write(text)
		}
	}
	for _, kind := range kinds {
		for _, phrase := range kind.phrases {
			if !strings.Contains(source.String(), phrase) {
				t.Errorf("%s: nothing logs %q", kind.name, phrase)
			}
		}
	}
}
