package node

import (
	"context"
	"net"
	"runtime/debug"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/sys/system"
)

// Environment provides the clock, network and disk that a node uses. The zero value uses the real
// system; tests can substitute their own.
type Environment struct {
	Now    func() time.Time
	Listen func(address string) (net.Listener, error)
	Dial   consensus.Dialer
	Free   func(dir string) (bytes uint64, err error) // free space on dir's disk
	// Memory returns how many bytes of memory the node may use, or 0 if this is not known.
	Memory func() uint64
	// Synced is called after the state is synced to disk. It runs on the goroutine that waited for the sync.
	Synced func()
	// Counting is called when the node opens, with a function that counts the latest checks for the hour that
	// Now shows. A node does so every few seconds, which is too late if a demo moves Now faster.
	Counting func(save func() error)
	// Version is the version of the program, for its metrics. If it is empty, Go's build information is
	// used.
	Version string

	// descriptors returns the number of open file descriptors and their limit, or zeros if they are
	// not known. It is nil if Listen is substituted, because such connections may need no descriptors.
	descriptors func() (open, limit int)
	// refusals counts refused connections. The node shares it with the probe server, which outlasts it.
	refusals *prometheus.CounterVec
}

func (e Environment) withDefaults() Environment {
	if e.Now == nil {
		e.Now = time.Now
	}
	if e.Listen == nil {
		e.descriptors = system.CountDescriptors
		e.Listen = func(address string) (net.Listener, error) { return net.Listen("tcp", address) }
	}
	if e.Dial == nil {
		e.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			var d net.Dialer
			return d.DialContext(ctx, "tcp", address)
		}
	}
	if e.Free == nil {
		e.Free = system.FreeBytes
	}
	if e.Memory == nil {
		e.Memory = system.Memory
	}
	if e.refusals == nil {
		e.refusals = newRefusalCounter()
	}
	if e.Synced == nil {
		e.Synced = func() {}
	}
	if info, ok := debug.ReadBuildInfo(); ok && e.Version == "" {
		e.Version = info.Main.Version
	}
	return e
}
