package socketwait

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

func TestWriteWaitsForAFullSocket(t *testing.T) {
	client, server := connect(t)
	want := make([]byte, 8<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	received := make(chan []byte)
	go func() {
		got, _ := io.ReadAll(client)
		received <- got
	}()
	for _, part := range [][]byte{nil, want[:10], want[10:]} {
		if n, err := server.Write(part); n != len(part) || err != nil {
			t.Errorf("wrote %d of %d bytes: %v", n, len(part), err)
		}
	}
	_ = server.Close()
	if got := <-received; !bytes.Equal(got, want) {
		t.Errorf("the %d received bytes differ from the %d that were sent", len(got), len(want))
	}
}

func TestWriteEndsAsForAnyConnection(t *testing.T) {
	client, server := connect(t)
	data := []byte{1}
	if allocations := testing.AllocsPerRun(100, func() { _, _ = server.Write(data) }); allocations > 0 {
		t.Errorf("a write allocates %g times", allocations)
	}
	_ = server.SetWriteDeadline(time.Unix(1, 0))
	if n, err := server.Write(data); n != 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("after the deadline: %d, %v", n, err)
	}
	_, _ = server.SetWriteDeadline(time.Time{}), client.Close()
	await.Condition(t, "an error after the peer has closed", func() bool {
		_, err := server.Write(data)
		return err != nil
	})
	_ = server.Close()
	if n, err := server.Write(data); n != 0 || !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %d, %v", n, err)
	}
}
