package node

import (
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/internal/access/identity"
)

// refusalLogInterval is the least time between two log lines about one listener and cause.
const refusalLogInterval = time.Minute

func newRefusalCounter() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "risknet_connections_refused_total",
		Help: "Inbound connections that this node turned away or closed at a limit, by listener and cause. The log names the callers.",
	}, []string{"listener", "cause"})
}

// refusalRecorder counts and logs the connections that one listener turns away.
type refusalRecorder struct {
	listener string
	counter  *prometheus.CounterVec
	log      *slog.Logger
	now      func() time.Time

	mu       sync.Mutex
	loggedAt map[identity.RefusalCause]time.Time
	unlogged map[identity.RefusalCause]int
}

// watchRefusals records the refusals of a listener from package identity.
func watchRefusals(listener net.Listener, name string, env Environment, log *slog.Logger) {
	identity.WatchRefusals(listener, newRefusalRecorder(name, env, log).record)
}

func newRefusalRecorder(listener string, env Environment, log *slog.Logger) *refusalRecorder {
	for _, cause := range identity.RefusalCauses {
		env.refusals.WithLabelValues(listener, string(cause)) // an alert sees an increase only if the series began at 0
	}
	return &refusalRecorder{
		listener: listener, counter: env.refusals, log: log, now: env.Now,
		loggedAt: map[identity.RefusalCause]time.Time{}, unlogged: map[identity.RefusalCause]int{},
	}
}

func (r *refusalRecorder) record(refusal identity.Refusal) {
	r.counter.WithLabelValues(r.listener, string(refusal.Cause)).Inc()
	count := r.addUnlogged(refusal.Cause)
	if count == 0 {
		return
	}
	// A stranger controls the name and parts of the error, so their length is limited.
	r.log.Warn("refused connections", "listener", r.listener, "cause", string(refusal.Cause), "count", count,
		"from", fmt.Sprint(refusal.Address), "caller", fmt.Sprintf("%.200s", refusal.Caller), "error", fmt.Sprintf("%.300v", refusal.Err))
}

// addUnlogged adds a refusal. If a log line is due, it returns the refusals since the last line, and otherwise 0.
func (r *refusalRecorder) addUnlogged(cause identity.RefusalCause) (count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unlogged[cause]++
	now := r.now()
	if now.Sub(r.loggedAt[cause]).Abs() < refusalLogInterval {
		return 0
	}
	count = r.unlogged[cause]
	r.loggedAt[cause], r.unlogged[cause] = now, 0
	return count
}
