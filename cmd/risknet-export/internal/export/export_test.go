package export

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

// world is both the nodes and the target. Each node has three decisions, and gives one a page.
type world struct {
	*testing.T
	path string

	mu        sync.Mutex
	nodes     map[string]string
	nodeErrs  map[string]error
	commitErr error
	isStalled bool
	written   []string
	committed []string
}

func newWorld(t *testing.T) *world {
	return &world{T: t, path: filepath.Join(t.TempDir(), "position.json"), nodes: map[string]string{"n1": "a", "n2": "b"}}
}

func (w *world) change(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *world) Nodes(context.Context) (nodes map[string]string, _ error) {
	w.change(func() { nodes = maps.Clone(w.nodes) })
	return nodes, nil
}

func (w *world) Read(_ context.Context, address, cursor string) (page *apiv1.ReadFeedResponse, err error) {
	w.change(func() { err = w.nodeErrs[address] })
	next, _ := strconv.Atoi(cursor)
	now := time.Now().UnixMilli()
	page = &apiv1.ReadFeedResponse{Cursor: cursor, NowMs: now, CompleteUntilMs: now}
	if next < 3 {
		page.Decisions = []*apiv1.Decision{{Id: fmt.Sprint(address, next)}}
		page.Cursor, page.More, page.CompleteUntilMs = strconv.Itoa(next+1), true, 1
	}
	return page, err
}

func (w *world) Write(_ context.Context, batch rows.Batch) error {
	for _, d := range batch.Decisions {
		w.change(func() { w.written = append(w.written, d.ID) })
	}
	return nil
}

func (w *world) Commit(ctx context.Context) (err error) {
	var isStalled bool
	w.change(func() { err, isStalled = w.commitErr, w.isStalled })
	if isStalled {
		<-ctx.Done()
		return ctx.Err()
	}
	w.change(func() {
		if err == nil {
			w.committed = append(w.committed, w.written...)
		}
		w.written = nil
	})
	return err
}

func (w *world) config(untilNow bool) Config {
	positions, err := OpenPositions(w.path)
	if err != nil {
		w.Fatal(err)
	}
	return Config{
		Source: w, Target: w, Positions: positions, Metrics: NewMetrics(positions),
		Log: slog.New(slog.DiscardHandler), Every: time.Minute, UntilNow: untilNow,
	}
}

func (w *world) wantCommitted(want string) {
	w.Helper()
	w.change(func() {
		if got := strings.Join(slices.Sorted(slices.Values(w.committed)), " "); got != want {
			w.Errorf("the target has %q, want %q", got, want)
		}
	})
}

func scrape(m *Metrics) string {
	registry, response := prometheus.NewRegistry(), httptest.NewRecorder()
	registry.MustRegister(m)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/", nil))
	return response.Body.String()
}

func TestPositionIsSavedOnlyAfterTheTargetHasTheRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.commitErr = errors.New("full")
		if _, err := Run(t.Context(), w.config(true)); !errors.Is(err, w.commitErr) {
			t.Errorf("got %v", err)
		}
		w.commitErr = nil
		for _, want := range []int{6, 0} {
			if result, err := Run(t.Context(), w.config(true)); err != nil || result.Decisions != want {
				t.Errorf("got %+v, %v; want %d decisions", result, err, want)
			}
		}
		w.wantCommitted("a0 a1 a2 b0 b1 b2")
	})
}

func TestNightlyJobEndsThoughANodeOrTheTargetIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.nodeErrs = map[string]error{"b": errors.New("down")}
		if _, err := Run(t.Context(), w.config(true)); err == nil || err.Error() != "node n2: down" {
			t.Errorf("got %v", err)
		}
		w.wantCommitted("a0 a1 a2")
		w.nodeErrs, w.isStalled = nil, true
		if _, err := Run(t.Context(), w.config(true)); !errors.Is(err, errTargetStalls) {
			t.Errorf("got %v", err)
		}
	})
}

func TestServiceFollowsTheNodesOfTheMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		config := w.config(false)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _, _ = Run(ctx, config) })
		<-time.After(5 * time.Second)
		w.wantCommitted("a0 a1 a2 b0 b1 b2")

		w.change(func() {
			w.nodes, w.nodeErrs = map[string]string{"n1": "a", "n3": "c"}, map[string]error{"a": errors.New("down")}
		})
		<-time.After(time.Hour - 5*time.Second)
		synctest.Wait()
		w.wantCommitted("a0 a1 a2 b0 b1 b2 c0 c1 c2")
		metrics := scrape(config.Metrics)
		for _, want := range []string{`lag_seconds{node="n1"} 359`, `gaps_total{cause="node_left",node="n2"} 1`} {
			if !strings.Contains(metrics, want) || strings.Contains(metrics, `lag_seconds{node="n2"}`) {
				t.Errorf("got %s, want %s", metrics, want)
			}
		}
		stop()
		running.Wait()
		if metrics := scrape(w.config(false).Metrics); !strings.Contains(metrics, `last_gap_timestamp_seconds{cause="node_left"`) {
			t.Errorf("got %s after a restart, want the gap", metrics)
		}
	})
}
