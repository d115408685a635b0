package node

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Behind NAT, the recorded address legitimately differs from the listen address. compareAddresses
// must fail only if the node really is unreachable at the recorded address.
func TestWrongRecordedAddressIsReported(t *testing.T) {
	n := newStoppedNode(t)
	n.env = Environment{}.withDefaults()
	var err error
	if n.checker, err = check.New(check.Config{Now: n.now}); err != nil {
		t.Fatal(err)
	}
	reachable := listenWithCertificate(t, n.creds)
	closedListener, err := net.Listen("tcp", "127.0.0.1:0")
	if err = errors.Join(err, closedListener.Close()); err != nil {
		t.Fatal(err)
	}
	unreachable := closedListener.Addr().String()
	for name, tc := range map[string]struct {
		listen, recorded string
		uptime           time.Duration
		wantError        bool
	}{
		"the node listens at the recorded address":                                  {unreachable, unreachable, time.Hour, false},
		"the node listens at another port":                                          {"127.0.0.1:2", unreachable, 0, true},
		"the node listens at another port, behind NAT":                              {"127.0.0.1:2", reachable, time.Hour, false},
		"the node listens at all addresses, and has just started":                   {"0.0.0.0:1", unreachable, time.Second, false},
		"the node listens at all addresses, but has not become ready for an hour":   {"0.0.0.0:1", unreachable, time.Hour, true},
		"the node listens at all addresses, and is reached at the recorded address": {"0.0.0.0:1", reachable, time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			n.cfg.Listen = config.Listen{Raft: tc.listen, API: "a:1", HTTP: "a:2"}
			record := &risk.NodeRecord{Name: "n1", Institution: "member", Raft: tc.recorded, API: "a:1", HTTP: "a:2"}
			err := n.recovery.compareAddresses(t.Context(), record, tc.uptime, n.ready)
			if (err != nil) != tc.wantError || err != nil && !strings.Contains(err.Error(), "listen.raft is "+tc.listen+", but other nodes expect this node at "+tc.recorded) {
				t.Errorf("got %v, wantError=%v", err, tc.wantError)
			}
		})
	}
}

// listenWithCertificate starts a TLS listener with a node's certificate, and returns its address.
func listenWithCertificate(t *testing.T, creds *identity.Credentials) string {
	t.Helper()
	l, err := tls.Listen("tcp", "127.0.0.1:0", creds.ServerTLS(apiListener))
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.Copy(io.Discard, conn) // performs the handshake
			_ = conn.Close()
		}
	}()
	t.Cleanup(func() { l.Close(); <-done })
	return l.Addr().String()
}
