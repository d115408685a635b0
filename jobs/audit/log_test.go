package audit

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/store/ledger"
)

// busyNode responds with status 503 until a given time, like a node that is still fetching the
// older part of the ledger. After that it responds with the text "leaves".
type busyNode struct {
	retryAfter string
	until      time.Time
	requests   int
}

func (p *busyNode) RoundTrip(*http.Request) (*http.Response, error) {
	p.requests++
	r := &http.Response{StatusCode: http.StatusOK, Status: "200 OK", Header: http.Header{}, Body: io.NopCloser(strings.NewReader("leaves"))}
	if time.Now().Before(p.until) {
		r.StatusCode, r.Status = http.StatusServiceUnavailable, "503 Service Unavailable"
		r.Body = io.NopCloser(strings.NewReader("on its way"))
		if p.retryAfter != "" {
			r.Header.Set("Retry-After", p.retryAfter)
		}
	}
	return r, nil
}

func TestBusyNodeIsAskedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		retryAfter   string // the Retry-After header
		busyFor      time.Duration
		wantWait     time.Duration
		wantRequests int
		wantErr      bool
	}{
		"not busy":             {"", 0, 0, 1, false},
		"busy for a while":     {"1", 3500 * time.Millisecond, 4 * time.Second, 5, false},
		"busy for too long":    {"5", time.Hour, maxRetryWait, 7, true},
		"Retry-After too long": {"3600", time.Hour, 0, 1, true},
		"no Retry-After":       {"", time.Hour, 0, 1, true},
		"invalid Retry-After":  {"soon", time.Hour, 0, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				node := &busyNode{retryAfter: c.retryAfter, until: began.Add(c.busyFor)}
				log := &Log{address: "n1", http: &http.Client{Transport: node}}
				data, err := log.get(t.Context(), "tile/0/000", 100)
				if (err != nil) != c.wantErr || time.Since(began) != c.wantWait || node.requests != c.wantRequests {
					t.Errorf("got %q after %s and %d requests, error %v", data, time.Since(began), node.requests, err)
				}
			})
		})
	}
}

// A monitor keeps running while the network replaces its CA.
func TestLogUsesNewCA(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(out, "tile") }))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	log := &Log{address: strings.TrimPrefix(server.URL, "https://"), http: &http.Client{}}
	log.SetTLSConfig(&tls.Config{RootCAs: x509.NewCertPool()})
	defer log.Close()
	if data, err := log.get(t.Context(), "tile/0/000", 100); err == nil {
		t.Errorf("a certificate of an unknown CA was accepted; got %q", data)
	}
	log.SetTLSConfig(server.Client().Transport.(*http.Transport).TLSClientConfig)
	if data, err := log.get(t.Context(), "tile/0/000", 100); err != nil || string(data) != "tile" {
		t.Errorf("with the new CA: got %q, error %v", data, err)
	}
}

func TestWaitingForBusyNodeCanBeCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 7*time.Second)
		defer cancel()
		log := &Log{address: "n1", http: &http.Client{Transport: &busyNode{retryAfter: "5", until: began.Add(time.Hour)}}}
		_, err := log.get(ctx, "tile/0/000", 100)
		if err == nil || !strings.Contains(err.Error(), "on its way") || time.Since(began) != 7*time.Second {
			t.Errorf("returned after %s with %v, want the node's error after 7s", time.Since(began), err)
		}
	})
}

// failingTransport fails every request, like a network that is down.
type failingTransport struct{}

func (failingTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("no route")
}

// A tile is a block of hashes of the ledger's Merkle tree. If a tile cannot be fetched, the error
// must not be a BadTile, because that error accuses the node of serving false data.
func TestUnreadableTileAccusesNobody(t *testing.T) {
	log := &Log{address: "n1", http: &http.Client{Transport: failingTransport{}}, tiles: map[ledger.Tile][]byte{}}
	c := ledger.Checkpoint{Size: 300}
	_, err := log.leafHashes(t.Context(), c, tileOf(0, c.Size))
	if _, accused := errors.AsType[*BadTile](err); err == nil || accused {
		t.Errorf("got %T: %v", err, err)
	}
}

// The node responds with six bytes, which is too short for the tile. So the error is a BadTile.
func TestTileOfWrongLengthAccusesNode(t *testing.T) {
	log := &Log{address: "n1", http: &http.Client{Transport: &busyNode{}}, tiles: map[ledger.Tile][]byte{}}
	c := ledger.Checkpoint{Size: 300}
	_, err := log.leafHashes(t.Context(), c, tileOf(0, c.Size))
	if _, accused := errors.AsType[*BadTile](err); !accused {
		t.Errorf("got %T: %v", err, err)
	}
}
