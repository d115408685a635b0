package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	jsonClients   = 50 // same as in the "unary" benchmark
	jsonCheckPath = "/risknet.v1.Checks/Check"
)

// jsonTrial returns the benchmark for clients without gRPC. They send checks as JSON over HTTPS,
// with unhashed identifiers. The baseline is a bare server that reads the same requests and writes
// the same responses.
func (n *network) jsonTrial(o options) trial {
	r := row{name: "json", what: "JSON over HTTPS, raw identifiers, 50 callers", peer: "a bare HTTPS server", unit: "checks/s", minResult: 10_000}
	baselineAddress := ""
	t := newAlternatingTrial(r,
		func(ctx context.Context) (float64, error) { return n.measureJSON(ctx, o, baselineAddress) },
		func(ctx context.Context) (float64, error) { return n.measureJSON(ctx, o, n.nodes[0].HTTP) })
	t.prepare = func(ctx context.Context) (stop func(), err error) {
		baselineAddress, stop, err = n.startEcho(ctx, "-json")
		return stop, err
	}
	return t
}

// newJSONCheckBody returns the JSON body of a check whose subjects (identifiers) are not blacklisted. It
// contains as many subjects as the requests of the other benchmarks.
func newJSONCheckBody() []byte {
	kinds := []string{"device", "ip", "account", "phone", "merchant", "email"}
	values := []string{"nobody has this", "198.51.100.7", "6222020200112233440", "+8613800138000", "nobody sells this", "nobody@example.com"}
	var subjectsJSON []string
	for i := range subjectsPerCheck {
		subjectsJSON = append(subjectsJSON, fmt.Sprintf(`{"kind":%q,"role":"payee","value":%q}`, kinds[i], values[i]))
	}
	return fmt.Appendf(nil, `{"payment":{"amount":100,"currency":"CNY","phase":"in"},"subjects":[%s]}`, strings.Join(subjectsJSON, ","))
}

// measureJSON returns the number of checks per second that the server at address answers.
func (n *network) measureJSON(ctx context.Context, o options, address string) (float64, error) {
	config, err := n.hubTLS()
	if err != nil {
		return 0, err
	}
	transport := &http.Transport{TLSClientConfig: config, MaxIdleConnsPerHost: jsonClients}
	defer transport.CloseIdleConnections()
	httpClient, body := &http.Client{Transport: transport}, newJSONCheckBody()
	group, ctx := errgroup.WithContext(ctx)
	answerCounts := make([]int, jsonClients)
	started := time.Now()
	for i := range answerCounts {
		group.Go(func() error {
			for time.Since(started) < o.runDuration {
				if err := post(ctx, httpClient, "https://"+address+jsonCheckPath, body); err != nil {
					return err
				}
				answerCounts[i]++
			}
			return nil
		})
	}
	err = group.Wait()
	total := 0
	for _, count := range answerCounts {
		total += count
	}
	return float64(total) / time.Since(started).Seconds(), err
}

func post(ctx context.Context, httpClient *http.Client, url string, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := httpClient.Do(request)
	if err != nil {
		return err
	}
	responseBody, err := io.ReadAll(response.Body)
	_ = response.Body.Close() // already read in full
	if err == nil && !bytes.Contains(responseBody, []byte(`"advice"`)) {
		err = fmt.Errorf("%s: %s", response.Status, responseBody)
	}
	return err
}

// hubTLS returns the TLS configuration for calling a node as the institution "hub".
func (n *network) hubTLS() (*tls.Config, error) {
	cert, err := tls.LoadX509KeyPair(n.path("profiles", "hub", "tls.pem"), n.path("profiles", "hub", "tls.key"))
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(n.path("ca.pem"))
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}, RootCAs: pool}, nil
}

// serveJSON responds to every request with answer.
func (e *echoServer) serveJSON(ctx context.Context, config *tls.Config, answer []byte) error {
	server := &http.Server{Addr: e.listen, TLSConfig: config, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(answer)
	})}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.ListenAndServeTLS("", ""); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
