package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/encoding/protojson"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// echoServer is the baseline for the check benchmarks: a bare gRPC server that returns one fixed answer
// to every check. It uses the same TLS, messages and generated code as a node. Like a node, it runs
// in its own process.
type echoServer struct {
	listen, certFile, keyFile, caFile, answerFile string
	json                                          bool // serve JSON over HTTPS instead; see serveJSON
}

func echoFlags() *echoServer {
	e := &echoServer{}
	flag.StringVar(&e.listen, "echo", "", "run as the echo server at this address")
	flag.StringVar(&e.certFile, "cert", "", "certificate file of the echo server")
	flag.StringVar(&e.keyFile, "key", "", "private key file of the echo server")
	flag.StringVar(&e.caFile, "ca", "", "CA file that the echo server uses to verify clients")
	flag.StringVar(&e.answerFile, "answer", "", "file containing the echo server's fixed answer")
	flag.BoolVar(&e.json, "json", false, "make the echo server use JSON over HTTPS instead of gRPC")
	return e
}

func (e *echoServer) serve(ctx context.Context) error {
	cert, err := tls.LoadX509KeyPair(e.certFile, e.keyFile)
	if err != nil {
		return err
	}
	ca, err := os.ReadFile(e.caFile)
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	data, err := os.ReadFile(e.answerFile)
	if err != nil {
		return err
	}
	service := &echoService{answer: &apiv1.CheckResponse{}}
	if err := service.answer.UnmarshalVT(data); err != nil {
		return err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}
	if e.json {
		text, err := protojson.Marshal(service.answer)
		if err != nil {
			return err
		}
		return e.serveJSON(ctx, config, text)
	}
	listener, err := net.Listen("tcp", e.listen)
	if err != nil {
		return err
	}
	server := grpc.NewServer(grpc.ForceServerCodecV2(apiv1.Codec{}), grpc.Creds(credentials.NewTLS(config)))
	apiv1.RegisterChecksServer(server, service)
	defer context.AfterFunc(ctx, server.Stop)()
	return server.Serve(listener)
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

type echoService struct {
	apiv1.UnimplementedChecksServer
	answer *apiv1.CheckResponse
}

func (s *echoService) Check(context.Context, *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
	return s.answer, nil
}

func (s *echoService) CheckStream(stream grpc.BidiStreamingServer[apiv1.CheckBatchRequest, apiv1.CheckBatchResponse]) error {
	for {
		in, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		out := &apiv1.CheckBatchResponse{Checks: make([]*apiv1.CheckResponse, len(in.Checks))}
		for i := range out.Checks {
			out.Checks[i] = s.answer
		}
		if err := stream.Send(out); err != nil {
			return err
		}
	}
}

// startEcho starts a copy of this program as an echo server, and waits up to five seconds for it to
// listen. The server uses the first node's certificate and replays a real answer from that node.
func (n *network) startEcho(ctx context.Context, extraArgs ...string) (address string, stop func(), err error) {
	answer, err := n.sampleAnswer(ctx)
	if err != nil {
		return "", nil, err
	}
	file := n.path("answer")
	if err := os.WriteFile(file, answer, 0o600); err != nil {
		return "", nil, err
	}
	probe, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	address = probe.Addr().String()
	if err := probe.Close(); err != nil {
		return "", nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return "", nil, err
	}
	cmd := exec.Command(self, append([]string{"-echo", address, "-answer", file, "-ca", n.path("ca.pem"),
		"-cert", n.path("nodes", "n1", "tls.pem"), "-key", n.path("nodes", "n1", "tls.key")}, extraArgs...)...)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	stop = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	for range 100 {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			return address, stop, conn.Close()
		}
		time.Sleep(50 * time.Millisecond)
	}
	stop()
	return "", nil, fmt.Errorf("the echo server at %s failed to start", address)
}
