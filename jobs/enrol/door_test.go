package enrol

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
)

// connectSilently opens a connection and sends nothing.
func connectSilently(t *testing.T, dial func(ctx context.Context, address string) (net.Conn, error), address string) net.Conn {
	t.Helper()
	conn, err := dial(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// joinTimed joins, and returns the time until the operator was asked.
func joinTimed(t *testing.T, d *testHub, listener *memoryListener) (waited time.Duration, err error) {
	o, began := d.joinOptions(), time.Now()
	o.Dial, o.Waiting = listener.dial, func(Terms, risk.PublicKey) { waited = time.Since(began) }
	_, err = Join(t.Context(), o)
	return waited, err
}

func TestSilentConnectionsDoNotBlockAJoiner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newMemoryListener()
		d := openInvitation(t, func(o *Offer) { o.Listener, o.Advertise = listener, "127.0.0.1:1" })
		for range maxSessions - 1 {
			connectSilently(t, listener.dial, "")
		}
		if waited, err := joinTimed(t, d, listener); err != nil || waited != 0 {
			t.Errorf("met after %s: %v", waited, err)
		}
		<-d.done
	})
}

func TestJoinerWaitsForAFreeConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newMemoryListener()
		d := openInvitation(t, func(o *Offer) { o.Listener, o.Advertise = listener, "127.0.0.1:1" })
		for range maxSessions {
			connectSilently(t, listener.dial, "")
		}
		if waited, err := joinTimed(t, d, listener); err != nil || waited != proofTimeout {
			t.Errorf("met after %s: %v", waited, err)
		}
		<-d.done
	})
}

// Connections without a valid message do not count as attempts, and cause few notices.
func TestNoticesAboutFailedConnectionsAreRare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newMemoryListener()
		d := openInvitation(t, func(o *Offer) { o.Listener, o.Advertise = listener, "127.0.0.1:1" })
		for range 8 * maxSessions { // sixteen in ten seconds: 80 s until the last is gone
			connectSilently(t, listener.dial, "")
		}
		<-d.done
		if !errors.Is(d.err, ErrExpired) {
			t.Errorf("ended with %v", d.err)
		}
		if n := len(d.notices); n != 2 {
			t.Fatalf("%d notices in 80 s, want 2", n)
		}
		<-d.notices
		if last := <-d.notices; !strings.Contains(last.Error(), "earlier connections failed") {
			t.Errorf("the second notice does not count the connections before it: %v", last)
		}
	})
}

// The operator may take minutes. Other joiners can connect meanwhile, and the operator is asked about them afterwards.
func TestConnectionsAreAcceptedWhileTheOperatorDecides(t *testing.T) {
	asked, answer := make(chan struct{}, 2), make(chan error)
	d := openInvitation(t, func(o *Offer) {
		o.Approve = func(context.Context, Request) error { asked <- struct{}{}; return <-answer }
	})
	first := d.authenticatedJoiner()
	first.sendRequest(csrFor("n6"), nil)
	<-asked                           // the operator decides about the first joiner
	second := d.authenticatedJoiner() // has exchanged proofs meanwhile
	second.sendRequest(csrFor("n6"), nil)
	first.conn.Close()
	answer <- nil // has no effect, because the first joiner has disconnected
	<-d.notices
	answer <- nil
	if err := expectStatus(second.conn, statusApproved); err != nil {
		t.Errorf("the second: %v", err)
	}
}

func TestEndOfAnInvitationClosesAllConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener, began := newMemoryListener(), time.Now()
		d := openInvitation(t, func(o *Offer) { o.Listener, o.Advertise, o.TTL = listener, "127.0.0.1:1", 5*time.Second })
		first, last := connectSilently(t, listener.dial, ""), connectSilently(t, listener.dial, "")
		if err := tls.Client(last, inviterTLS(d.invitation.Token().CA)).HandshakeContext(t.Context()); err != nil {
			t.Fatal(err) // one connection is silent after its TLS handshake
		}
		<-d.done
		if open := time.Since(began); !errors.Is(d.err, ErrExpired) || open != 5*time.Second {
			t.Errorf("ended after %s with %v", open, d.err)
		}
		for _, conn := range []net.Conn{first, last} {
			if _, err := conn.Read(make([]byte, 1)); err == nil {
				t.Error("a connection is still open")
			}
		}
		if len(d.notices) != 0 {
			t.Errorf("the end of the invitation causes a notice: %v", <-d.notices)
		}
	})
}
