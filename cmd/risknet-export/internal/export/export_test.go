package export

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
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

// world is both the nodes and the target. Each node has three decisions, and gives one a page. The node n1 is
// at the address a, n2 at b, and n3 at c.
type world struct {
	*testing.T
	path string

	mu        sync.Mutex
	nodes     map[string]string
	nodeErrs  map[string]error
	copied    map[string]int    // how many of a node's decisions the other nodes have
	outcomes  map[string]string // the decision of an outcome on a node's first page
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

func (w *world) Nodes(context.Context) (nodes []*apiv1.Node, _ error) {
	w.change(func() {
		for name, address := range w.nodes {
			nodes = append(nodes, &apiv1.Node{Name: name, Api: address, Id: strings.Repeat(address, 32)})
		}
	})
	return nodes, nil
}

var addresses = map[string]string{"n1": "a", "n2": "b", "n3": "c"}

// decisionID ends with the node's address and the number.
func decisionID(node string, number int) string {
	return fmt.Sprint(strings.Repeat("0", 12), strings.Repeat(addresses[node], 19), number)
}

func (w *world) Read(_ context.Context, address string, req *apiv1.ReadFeedRequest) (*apiv1.ReadFeedResponse, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.nodeErrs[address]; err != nil {
		return nil, err
	}
	next, _ := strconv.Atoi(req.Cursor)
	now, stored := time.Now().UnixMilli(), w.copied[req.Origin]
	page := &apiv1.ReadFeedResponse{Node: req.Origin, Cursor: req.Cursor, NowMs: now, CompleteUntilMs: 1}
	for name := range addresses {
		if addresses[name] != address && w.copied[name] > 0 {
			page.Origins = append(page.Origins, name)
		} else if addresses[name] == address && req.Origin == "" {
			page.Node, page.CompleteUntilMs, stored = name, now, 3
		}
	}
	if next < stored {
		page.Decisions = []*apiv1.Decision{{Id: decisionID(page.Node, next), Node: page.Node}}
		page.Cursor, page.More, page.CompleteUntilMs = strconv.Itoa(next+1), true, 1
	}
	if id := w.outcomes[page.Node]; id != "" && next == 0 {
		page.Outcomes = []*apiv1.FeedOutcome{{Outcome: &apiv1.PaymentOutcome{DecisionId: id}}}
	}
	return page, nil
}

func (w *world) Write(_ context.Context, batch rows.Batch) error {
	for _, d := range batch.Decisions {
		w.change(func() { w.written = append(w.written, d.ID[len(d.ID)-2:]) })
	}
	for _, o := range batch.Outcomes {
		w.change(func() { w.written = append(w.written, o.DecisionID[len(o.DecisionID)-2:]+"@"+o.Node) })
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
