package node

import (
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
)

// openTestProbes starts a probe server on a free port, and returns the server and its address.
func openTestProbes(t *testing.T) (*probes, string) {
	t.Helper()
	var address string
	env := Environment{Listen: func(string) (net.Listener, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err == nil {
			address = l.Addr().String()
		}
		return l, err
	}}
	p, err := openProbes("127.0.0.1:7005", env.withDefaults(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.close)
	return p, address
}

// probe sends a request and returns the status code and body.
func probe(t *testing.T, method, url string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func TestProbesRevealNoDetails(t *testing.T) {
	p, address := openTestProbes(t)
	for _, tc := range []struct {
		name       string
		ready      func() error
		wantStatus int
		wantText   string
	}{
		{"the node is not open yet", notOpen, 503, "not ready\n"},
		{"the node is ready", func() error { return nil }, 200, "ok\n"},
		{"the node has no contact with the network", func() error { return errors.New("not ready: n2 at 10.0.0.2 is the only one that answers") }, 503, "not ready\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p.setReady(tc.ready)
			if status, text := probe(t, "GET", "http://"+address+"/readyz"); status != tc.wantStatus || text != tc.wantText {
				t.Errorf("/readyz: got %d %q", status, text)
			}
			if status, text := probe(t, "GET", "http://"+address+"/livez"); status != 200 || text != "ok\n" {
				t.Errorf("/livez: got %d %q, want 200 ok", status, text)
			}
		})
	}
	for _, path := range []string{"/", "/metrics", "/checkpoint", "/readyz/", "/openapi.json"} {
		if status, _ := probe(t, "GET", "http://"+address+path); status != 404 {
			t.Errorf("%s: got %d, want 404", path, status)
		}
	}
	if status, _ := probe(t, "POST", "http://"+address+"/livez"); status != 405 {
		t.Errorf("POST: got %d, want 405", status)
	}
}

// Idle connections must not block the probes, or a service manager would kill the node.
func TestProbeIsAnsweredDespiteIdleConnections(t *testing.T) {
	_, address := openTestProbes(t)
	openIdleConnections(t, address, 2*maxProbes)
	if status, _ := probe(t, "GET", "http://"+address+"/livez"); status != 200 {
		t.Errorf("/livez: got %d, want 200", status)
	}
}
