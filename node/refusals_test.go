package node

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/config"
)

func countRefusals(t *testing.T, env Environment, listener string, cause identity.RefusalCause) float64 {
	t.Helper()
	var value dto.Metric
	if err := env.refusals.WithLabelValues(listener, string(cause)).Write(&value); err != nil {
		t.Fatal(err)
	}
	return value.GetCounter().GetValue()
}

func TestRefusalsAreAllCountedButLoggedOnceAMinute(t *testing.T) {
	now := time.Unix(1_790_000_000, 0)
	env := Environment{Now: func() time.Time { return now }}.withDefaults()
	var log strings.Builder
	recorder := newRefusalRecorder("http", env, slog.New(slog.NewTextHandler(&log, nil)))
	for range 100 {
		recorder.record(identity.Refusal{Cause: identity.RefusedExpired, Caller: "checkout", Err: io.EOF})
		now = now.Add(time.Second)
	}
	long := strings.Repeat("x", 10_000)
	recorder.record(identity.Refusal{Cause: identity.RefusedUntrusted, Caller: long, Err: errors.New(long)})
	got := regexp.MustCompile(`cause=\w+ count=\d+`).FindAllString(log.String(), -1)
	want := []string{"cause=expired count=1", "cause=expired count=60", "cause=untrusted count=1"}
	if !slices.Equal(got, want) || !strings.Contains(log.String(), "caller=checkout") || log.Len() > 2_000 {
		t.Errorf("got the log\n%s\nwant short lines with %q", &log, want)
	}
	if count := countRefusals(t, env, "http", identity.RefusedExpired); count != 100 {
		t.Errorf("counted %v refusals, want 100", count)
	}
}

func TestServersReportRefusals(t *testing.T) {
	n := newStoppedNode(t)
	n.cfg, n.health, n.closing = config.Default(), newHealth(), make(chan struct{})
	n.env = n.env.withDefaults()
	n.metrics = n.newMetrics()
	for name, server := range map[string]struct {
		listener *net.Listener
		serve    func(context.Context) error
	}{
		"api":   {&n.listeners.api, n.serveAPI},
		"http":  {&n.listeners.http, n.serveHTTP},
		"redis": {&n.listeners.redis, n.serveRedis},
	} {
		tcp, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		*server.listener = n.creds.Listen(tcp, 8)
		watchRefusals(*server.listener, name, n.env, n.log)
		conn := openIdleConnections(t, tcp.Addr().String(), 1)[0]
		if _, err := io.WriteString(conn, "GET /livez HTTP/1.1\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			_ = server.serve(t.Context())
		}()
		t.Cleanup(func() { <-done })
		await.Condition(t, name+" counts the caller", func() bool { return countRefusals(t, n.env, name, identity.RefusedNotTLS) == 1 })
	}
}
