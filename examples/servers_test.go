//go:build examples

package examples

import (
	"bytes"
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// startMock serves what no node would, with the certificate in a folder of the network.
func (n *network) startMock(folder string, handler http.HandlerFunc) (address string) {
	certificate, err := tls.LoadX509KeyPair(n.path("net", folder, "tls.pem"), n.path("net", folder, "tls.key"))
	must(n.t, err)
	server := httptest.NewUnstartedServer(handler)
	server.EnableHTTP2 = true
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: []string{"h2", "http/1.1"}}
	server.StartTLS()
	n.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// unknownAdvice answers like a later version, in JSON and gRPC.
func unknownAdvice() http.HandlerFunc {
	grpcServer := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		return stream.SendMsg(&apiv1.CheckResponse{Advice: "quarantine", ResponseCode: "05", DecisionId: "d1"})
	}))
	return func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("Content-Type"), "grpc") {
			grpcServer.ServeHTTP(w, r)
			return
		}
		_, _ = io.WriteString(w, `{"advice": "quarantine", "responseCode": "05", "decisionId": "d1", "newField": {}}`)
	}
}

// markedAnswers answers like a node with a braked rule, which cannot reach its sibling. The merchant
// of a check can choose another response.
func markedAnswers(w http.ResponseWriter, r *http.Request) {
	request, _ := io.ReadAll(r.Body)
	status, response := http.StatusOK, `{"advice": "observe", "networkAdvice": "allow", "ownRules": "ab12",
		"brakedRules": ["own/score"], "shadow": ["own/new"], "reasons": [{"rule": "own_controls_old", "advice": "allow", "own": true}]}`
	switch {
	case bytes.Contains(request, []byte("0102/stale")):
		response = `{"advice": "step_up", "stale": true}`
	case bytes.Contains(request, []byte("0102/refused")), bytes.Contains(request, []byte(`"refund"`)): // as v0.4.0 does
		status, response = http.StatusBadRequest, `{"code": "invalid_argument", "message": "wrong"}`
	case bytes.Contains(request, []byte("0102/unavailable")):
		status, response = http.StatusServiceUnavailable, `{"code": "unavailable", "message": "starting"}`
	}
	w.WriteHeader(status)
	_, _ = io.WriteString(w, response)
}

// issueServerCertificate writes a certificate of member-1 that is no node's into net/server.
func (n *network) issueServerCertificate() {
	n.run("ca", "issue", "--ca", "net/ca.pem", "--ca-key", "net/ca.key", "--role", "member", "--institution", "member-1",
		"--name", "desk", "--host", "127.0.0.1", "--out", "net/server")
}

// startDesk runs a desk for the programs java and python.
func (n *network) startDesk() (address string) {
	n.issueServerCertificate()
	address = freeAddress(n.t)
	settings := `profile: net/profiles/member-1.yaml
tls: {certificate: net/server/tls.pem, key: net/server/tls.key}
programs:
  listen: ` + address + `
  allow: [{name: java, daily_limit: 100}, {name: python, daily_limit: 100}]
`
	must(n.t, os.WriteFile(n.path("desk.yaml"), []byte(settings), 0o600))
	n.serve(n.t, address, filepath.Join(binDir, "risknet"), "desk", "run", "--config", "desk.yaml")
	return address
}

// serve runs a server until the test ends, and waits for its port.
func (n *network) serve(t *testing.T, address string, args ...string) {
	t.Helper()
	var output bytes.Buffer
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = n.dir, &output, &output
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		if t.Failed() {
			t.Log(&output)
		}
	})
	eventually(t, func() (string, bool) {
		conn, err := net.Dial("tcp", address)
		return "no server", err == nil && conn.Close() == nil
	})
}

func freeAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	return listener.Addr().String()
}

// answerChecks returns a handler that is ready for every probe, and passes the body of each check to answer.
func answerChecks(answer func(w http.ResponseWriter, r *http.Request, body string)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if strings.HasSuffix(r.URL.Path, "/Check") {
			answer(w, r, string(body))
			return
		}
		_, _ = io.WriteString(w, `{"ready": true, "results": [{"decisions": 1}]}`)
	}
}
