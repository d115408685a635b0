package node

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"

	"github.com/risknet/risknet/internal/identity"
)

// probes serves liveness and readiness probes for programs on this machine. The probes require no
// certificate, so the responses do not reveal why a node is not ready. The server also runs while
// the node is opening or reopening. Otherwise a service manager would kill a process that is still
// loading its data.
type probes struct {
	server http.Server
	ready  atomic.Pointer[func() error]
	done   chan struct{} // closed when the server has stopped
}

// maxProbes is the maximum number of open connections. Beyond it, the oldest connection is closed.
const maxProbes = 64

var errNotOpen = errors.New("not ready: the node is not open")

func notOpen() error { return errNotOpen }

// openProbes starts the server, unless address is empty.
func openProbes(address string, env Environment, log *slog.Logger) (*probes, error) {
	p := &probes{done: make(chan struct{})}
	p.setReady(notOpen)
	if address == "" {
		close(p.done)
		return p, nil
	}
	listener, err := env.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("listen.probe: %w; use an address of this machine with a free port", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", p.readyz)
	p.server.Handler = mux
	p.server.ReadTimeout, p.server.WriteTimeout = identity.HandshakeTimeout, identity.HandshakeTimeout
	p.server.MaxHeaderBytes = 4 << 10
	p.server.ErrorLog = slog.NewLogLogger(log.Handler(), slog.LevelDebug)
	p.server.SetKeepAlivesEnabled(false)
	go func() {
		defer close(p.done)
		if err := p.server.Serve(new(identity.Credentials).Listen(listener, maxProbes)); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the health probe server has stopped", "error", err)
		}
	}()
	return p, nil
}

// setReady sets the function that decides whether the node is ready.
func (p *probes) setReady(ready func() error) { p.ready.Store(&ready) }

func (p *probes) readyz(w http.ResponseWriter, _ *http.Request) {
	if (*p.ready.Load())() != nil {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

func (p *probes) close() {
	_ = p.server.Close()
	<-p.done
}
