package main

import (
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/ask"
)

// The table is the one that tests the three libraries. This host lowers no amount, so it approves all or nothing.
func TestHostCarriesOutEveryDuty(t *testing.T) {
	const amount = 200_000
	var cases []struct {
		Name, Settlement string
		Answers          []json.RawMessage
		Failed, Passed   int
	}
	n := startNetwork(t)
	text, err := os.ReadFile(filepath.Join(n.source, "examples", "testdata", "duties.json"))
	if err == nil {
		err = json.Unmarshal(text, &cases)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			h, terminal := startHost(t, nil)
			h.node = n.openMock(t, c.Answers[0])
			h.systems.verified.Store("000000000002", true)
			for _, authorized := range []int{c.Failed, c.Passed} {
				reference, response := terminal.pay(t, goodMerchant, amount)
				if (response.Code == approved) != (authorized == amount) {
					t.Errorf("payment %s got %s, but %d of %d fen may be authorized", reference, response.Code, authorized, amount)
				}
				if got := h.settlementAdvice(t, reference); response.Code == approved && got != c.Settlement {
					t.Errorf("payment %s has the settlement %q, want %q", reference, got, c.Settlement)
				}
			}
		})
	}
}

// openMock returns a client of a server that gives one answer to every check.
func (n *testNetwork) openMock(t *testing.T, answer []byte) *ask.Client {
	t.Helper()
	path := func(name string) string { return filepath.Join(n.dir, "net", name) }
	certificate, err := tls.LoadX509KeyPair(path("nodes/n2/tls.pem"), path("nodes/n2/tls.key"))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/Check") || string(answer) == "null" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write(answer)
	}))
	server.EnableHTTP2, server.TLS = true, &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: []string{"h2", "http/1.1"}}
	server.StartTLS()
	t.Cleanup(server.Close)
	client, err := ask.New(ask.Config{
		Nodes: []string{server.Listener.Addr().String()},
		CA:    path("ca.pem"), Certificate: path("profiles/member-1/tls.pem"), Key: path("profiles/member-1/tls.key"),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
