package testnet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	replaying "github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/node/base/config"
)

const figuresInEnglish = `
   frauds stopped, of 1,900  false positives, of 20,914
                        900                         200  each institution knows only its own reports
                      1,000                         600  risknet: the institutions share their reports
`

const figuresInChinese = `
   拦截欺诈（共 1,900 笔）  误拦正常交易（共 20,914 笔）
                       900                           200  各机构只凭自己报送的名单
                     1,000                           600  risknet：各机构共享名单
`

// cancelingWriter cancels a context when its output contains text.
type cancelingWriter struct {
	text    string
	cancel  context.CancelFunc
	written bytes.Buffer
}

func (w *cancelingWriter) Write(p []byte) (int, error) {
	if w.written.Write(p); strings.Contains(string(p), w.text) {
		w.cancel()
	}
	return len(p), nil
}

func TestDemoLeavesNoFilesWhenInterrupted(t *testing.T) {
	for _, step := range []struct {
		firstText string
		chinese   bool
		stay      bool
	}{{"\n1. ", false, true}, {"eight weeks", false, true}, {"\n6. ", false, false}, {"\n9. ", true, false}} {
		t.Run(strings.TrimSpace(step.firstText), func(t *testing.T) {
			dir, err := os.MkdirTemp("", "demo") // short, because socket paths have a length limit
			if err != nil {
				t.Fatal(err)
			}
			defer os.RemoveAll(dir)
			t.Setenv("TMPDIR", dir)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			out := &cancelingWriter{text: step.firstText, cancel: cancel}
			demo := &Demo{Nodes: 3, Out: out, Log: slog.New(slog.DiscardHandler), Chinese: step.chinese, Stay: step.stay}
			if err := demo.Run(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("got error %v, want context.Canceled; output:\n%s", err, out.written.String())
			}
			if leftovers, err := os.ReadDir(dir); err != nil || len(leftovers) > 0 {
				t.Errorf("the demo left the files %v (%v)", leftovers, err)
			}
			wantOneLanguage(t, out.written.String(), step.chinese)
		})
	}
}

// wantOneLanguage fails for each line of output that is in the wrong language or contains a
// formatting error.
func wantOneLanguage(t *testing.T, output string, chinese bool) {
	t.Helper()
	for line := range strings.Lines(output) {
		hasHan := strings.ContainsFunc(line, func(r rune) bool { return unicode.Is(unicode.Han, r) })
		if strings.TrimSpace(line) != "" && hasHan != chinese || strings.Contains(line, "%!") {
			t.Errorf("wrong language or formatting error in line %q", line)
		}
	}
}

func TestDemoExplainsItsFigures(t *testing.T) {
	result := &replaying.Result{Frauds: map[uint8]int{1: 1900}, Policies: map[string]*replaying.Tally{}}
	for i, name := range []string{replaying.Alone, replaying.SharedOne, replaying.SharedTwo, replaying.Default, replaying.DefaultUnshared} {
		result.Policies[name] = &replaying.Tally{Frauds: map[uint8]int{1: 1300 - 100*i}, Stopped: 1800 - 400*i}
	}
	for chinese, want := range map[bool]string{false: figuresInEnglish, true: figuresInChinese} {
		var out bytes.Buffer
		d := &Demo{Out: &out, Chinese: chinese}
		d.printComparison(result, 22814)
		if !strings.Contains(out.String(), want) {
			t.Errorf("got\n%s--- want\n%s", out.String(), want)
		}
		wantOneLanguage(t, strings.ReplaceAll(out.String(), want, ""), chinese)
	}
}

var (
	awaitedText = explain.Textf("n1 to be ready", "n1 就绪")
	statusText  = explain.Textf("nobody leads", "尚无主节点")
)

// A stub function stands in for the network. Each poll calls it to get the current state.
func TestWaitTimesOutOnlyWithoutProgress(t *testing.T) {
	changingNetwork := func(n int) (string, error) { return fmt.Sprint("size ", n/200), nil }
	idleNetwork := func(int) (string, error) { return "size 7", nil }
	failingNetwork := func(n int) (string, error) {
		if n > 20 {
			return "", errors.New("n2 has exited: disk full")
		}
		return "size 7", nil
	}
	for name, test := range map[string]struct {
		network      func(checks int) (string, error)
		workDuration time.Duration
		maxWait      time.Duration // the wait must end by then
		want         string        // the error; empty for none
	}{
		"slow work, with a change every three minutes": {changingNetwork, 5 * time.Hour, 5 * time.Hour, ""},
		"slow work without any change":                 {idleNetwork, 5 * time.Hour, 6 * time.Minute, "gave up waiting for n1 to be ready: nothing has changed for 5m0s, nobody leads"},
		"a node has exited":                            {failingNetwork, 5 * time.Hour, time.Minute, "n2 has exited: disk full"},
		"slow work that does not need the network":     {nil, 5 * time.Hour, 5 * time.Hour, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &Demo{Out: io.Discard, begin: time.Now(), lastMessageAt: time.Now()}
				var progress progressCheck
				if checks := 0; test.network != nil {
					progress = func() (string, explain.Text, error) {
						checks++
						state, err := test.network(checks)
						return state, statusText, err
					}
				}
				err := d.runWithProgress(t.Context(), awaitedText, progress, func(ctx context.Context) error {
					select {
					case <-ctx.Done():
						return ctx.Err()
					case <-time.After(test.workDuration):
						return nil
					}
				})
				if elapsed := time.Since(d.begin); elapsed > test.maxWait {
					t.Errorf("the wait took too long: %s", elapsed)
				}
				if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
					t.Errorf("got %v, want %q", err, test.want)
				}
			})
		})
	}
}

func TestLongWaitPrintsMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		d := &Demo{Out: &out, begin: time.Now(), lastMessageAt: time.Now()}
		ctx, cancel := context.WithTimeout(t.Context(), 11500*time.Millisecond)
		defer cancel()
		progress := func() (string, explain.Text, error) { return "size 7", statusText, nil }
		err := d.runWithProgress(ctx, awaitedText, progress, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
		if err == nil || out.String() != "   still waiting for n1 to be ready, nobody leads (10.0s)\n" {
			t.Errorf("got output %q and error %v", out.String(), err)
		}
	})
}

func TestElectionTimeoutIsLongerOnSlowMachine(t *testing.T) {
	defaultTimeout := config.Default().Raft.Heartbeat
	for startDuration, want := range map[time.Duration]time.Duration{
		20 * time.Millisecond: defaultTimeout, time.Second / 10: defaultTimeout, time.Second / 2: 2500 * time.Millisecond, time.Minute: maxElectionTimeout,
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &Demo{begin: time.Now().Add(-startDuration)}
			first, second := config.Default(), config.Default()
			d.setTimeouts(&first)
			d.begin = d.begin.Add(-time.Minute)
			d.setTimeouts(&second)
			if first.Raft != second.Raft || first.Raft.Heartbeat != want || first.Raft.Lease >= want {
				t.Errorf("after %s: %+v and %+v", startDuration, first.Raft, second.Raft)
			}
		})
	}
}
