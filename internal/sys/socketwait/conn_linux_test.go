package socketwait

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

type wrappedConn struct{ net.Conn }

func (c wrappedConn) NetConn() net.Conn { return c.Conn }

func connect(t *testing.T) (client, server net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if server, err = Listen(l).Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return client, server
}

func TestWaitCountsFromTheKernelsReceipt(t *testing.T) {
	client, server := connect(t)
	ctx, buffer := NewContext(t.Context(), wrappedConn{server}), make([]byte, 1)
	// The kernel turns timestamps on in the background, and may deliver a packet after the write has returned.
	await.Condition(t, "a wait that began during the write", func() bool {
		beforeWrite := time.Now()
		_, _ = client.Write(buffer)
		afterWrite := time.Now()
		if _, err := server.Read(buffer); err != nil {
			t.Fatal(err)
		}
		atLeast := time.Since(afterWrite)
		waited, isKnown := Waited(ctx)
		return isKnown && atLeast <= waited && waited <= time.Since(beforeWrite)
	})
	if allocations := testing.AllocsPerRun(100, func() { _, _ = client.Write(buffer); _, _ = server.Read(buffer) }); allocations > 0 {
		t.Errorf("a read allocates %g times", allocations)
	}
	if _, isKnown := Waited(context.Background()); isKnown {
		t.Error("a context without a connection has a wait")
	}
}

func TestReadEndsAsForAnyConnection(t *testing.T) {
	client, server := connect(t)
	buffer := make([]byte, 1)
	_ = server.SetReadDeadline(time.Unix(1, 0))
	_, err := server.Read(buffer)
	if timeout, ok := errors.AsType[net.Error](err); !ok || !timeout.Timeout() || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("after the deadline: %v", err)
	}
	_, _ = server.SetReadDeadline(time.Time{}), client.Close()
	if _, err := server.Read(buffer); !errors.Is(err, io.EOF) {
		t.Errorf("after the peer has closed: %v", err)
	}
	_ = server.Close()
	if _, err := server.Read(buffer); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}
