package consensus

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/risknet/risknet/internal/testkit/await"
)

// tcpServer is a replica with sockets and a log on disk, as in production.
type tcpServer struct {
	Server
	dir     string
	machine *testMachine
	*Replica
}

func (s *tcpServer) start(t *testing.T) {
	t.Helper()
	listenAddress := or(s.Address, "127.0.0.1:0") // a new server gets any free port
	listener, err := net.Listen("tcp", listenAddress)
	if err != nil {
		t.Fatal(err)
	}
	s.Address = listener.Addr().String()
	var dialer net.Dialer
	cfg := Config{
		ID: s.ID, Advertise: s.Address, Dir: s.dir,
		Listener: listener,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		},
		Logger:    slog.New(slog.DiscardHandler),
		Heartbeat: 200 * time.Millisecond, Election: 200 * time.Millisecond, Lease: 100 * time.Millisecond,
		SnapshotThreshold: 50, SnapshotInterval: 20 * time.Millisecond, TrailingLogs: 20,
	}
	if s.Replica, err = Start(cfg, s.machine); err != nil {
		t.Fatal(err)
	}
}

func (s *tcpServer) publish(t *testing.T, count int) {
	t.Helper()
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() {
			text := fmt.Sprint(i)
			if _, _, err := s.Propose(t.Context(), func(at int64) []byte { return payload(at, text) }); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
}

func TestRealSocketsAndLogOnDisk(t *testing.T) {
	defer goleak.VerifyNone(t)
	var servers []*tcpServer
	var want []Server
	for i := range 3 {
		s := &tcpServer{Server: Server{ID: fmt.Sprint("s", i+1), Voter: true}, dir: t.TempDir(), machine: &testMachine{}}
		s.start(t)
		servers, want = append(servers, s), append(want, s.Server)
	}
	first := servers[0]
	if err := first.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	await.Condition(t, "the first server is the leader", first.Ready)
	// The other servers start late, when the log is already truncated.
	first.publish(t, 200)
	await.Condition(t, "the log is truncated", func() bool { return first.Stats().First > 100 })
	await.Condition(t, "all are voters", func() bool { return first.Reconcile(t.Context(), want) == nil })
	first.publish(t, 200)
	allHaveEntries := func(count int) func() bool {
		return func() bool {
			for _, s := range servers {
				if len(s.machine.texts()) != count || fmt.Sprint(s.machine.entries()) != fmt.Sprint(first.machine.entries()) {
					return false
				}
			}
			return true
		}
	}
	await.Condition(t, "all hold the same", allHaveEntries(400))
	if first.machine.countOpenedImages() == 0 {
		t.Error("the leader sent no image (Raft snapshot)")
	}

	// One server comes back with its own log after a power failure.
	last := servers[2]
	if err := last.Stop(); err != nil {
		t.Fatal(err)
	}
	last.machine = last.machine.crash()
	last.start(t)
	await.Condition(t, "it has everything again", allHaveEntries(400))

	for _, s := range servers {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	}
	if err := first.Stop(); err != nil {
		t.Errorf("a second Stop returned %v", err)
	}
}

// BenchmarkPropose measures proposals to a single voter with its log on disk.
func BenchmarkPropose(b *testing.B) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	r, err := Start(Config{
		ID: "s1", Advertise: listener.Addr().String(), Dir: b.TempDir(), Listener: listener,
		Dial:   func(context.Context, string) (net.Conn, error) { return nil, net.ErrClosed },
		Logger: slog.New(slog.DiscardHandler),
	}, &testMachine{})
	if err != nil {
		b.Fatal(err)
	}
	defer r.Stop()
	if err := r.Bootstrap(); err != nil {
		b.Fatal(err)
	}
	for !r.Ready() {
		<-r.Changes()
	}
	b.SetParallelism(32)
	b.ResetTimer()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, _, err := r.Propose(b.Context(), func(at int64) []byte { return payload(at, "x") }); err != nil {
				b.Error(err)
			}
		}
	})
}
