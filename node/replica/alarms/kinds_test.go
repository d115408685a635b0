package alarms

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// newRecordingLog returns a logger that records alarms, using *now as its clock.
func newRecordingLog(now *time.Time) (*slog.Logger, *alarmHistory) {
	log := RecordAlarms(slog.New(slog.DiscardHandler), func() time.Time { return *now })
	return log, historyOf(log)
}

func recentKinds(history *alarmHistory) (names []string) {
	for i, kind := range kinds {
		if history.isRecent(i) {
			names = append(names, string(kind.name))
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
			l.Error("alarm", "error", alarmkind.DataInDoubt.Errorf("in doubt: %w", alarmkind.StoreDamaged.Errorf("a table")))
		}, []string{"data_in_doubt"}},
		// "new_life" is the kind of alarm for a node that starts again with empty data.
		{"a warning", func(l *slog.Logger) { alarmkind.NewLife.Log(l, slog.LevelWarn, "rebuilt", "because", "a test") }, []string{"new_life"}},
		{"an alarm of a component", func(l *slog.Logger) {
			alarmkind.DiskFailing.Log(l.With("room", "consensus").WithGroup("disk"), slog.LevelError, "it is slow")
		}, []string{"disk_failing"}},
		{"an alarm of an unknown kind", func(l *slog.Logger) { l.Error("alarm", "error", errors.New("a new kind of trouble")) }, []string{"other"}},
		{"a phrase without a kind", func(l *slog.Logger) { l.Warn("a peer says", "error", errors.New("the store is damaged")) }, nil},
		{"an alarm with its own metric", func(l *slog.Logger) { l.Error("alarm", "error", alarmkind.NotReady.Errorf("the view is old")) }, []string{"not_ready"}},
		{"an error that is not an alarm", func(l *slog.Logger) { l.Error("the health probe server has stopped", "error", errors.New("closed")) }, nil},
		{"an alarm in an info line", func(l *slog.Logger) { l.Info("alarm", "error", alarmkind.StoreDamaged.Errorf("the store is damaged")) }, nil},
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

func TestKindDoesNotShowInTheLog(t *testing.T) {
	var out strings.Builder
	log := RecordAlarms(slog.New(slog.NewJSONHandler(&out, nil)), time.Now)
	alarmkind.NewLife.Log(log, slog.LevelWarn, "rebuilt", "error", alarmkind.DiskFull.Errorf("full"))
	if want := `"level":"WARN","msg":"rebuilt","error":"full"}` + "\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %q, want it to end with %q", &out, want)
	}
}

// Front ends recognize an alarm by its phrase, and the metric by its kind.
func TestEachKindIsRaisedWithItsPhrases(t *testing.T) {
	var source strings.Builder
	for _, dir := range []string{"../..", "../../*", "../../*/*", "../../../store", "../../../consensus", "../../../internal/access/identity", "../../../check"} {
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
		constant := regexp.MustCompile(`(?i)alarmkind\.` + strings.ReplaceAll(string(kind.name), "_", "") + `\b`)
		if !constant.MatchString(source.String()) {
			t.Errorf("nothing raises %s", kind.name)
		}
		for _, phrase := range kind.phrases {
			if !strings.Contains(source.String(), phrase) {
				t.Errorf("%s: nothing logs %q", kind.name, phrase)
			}
		}
	}
}
