package serving

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/socketwait"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/serving/connect"
	"github.com/risknet/risknet/node/serving/keepalive"
	"github.com/risknet/risknet/risk"
)

const pausedServerVariable = "RISKNET_TEST_PAUSED_SERVER"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// serveUntilEndOfInput prints its gRPC, JSON and Redis addresses, and then the transaction id of each recorded check.
func serveUntilEndOfInput(t *testing.T) {
	f := newFixture(t, func(config *Config, _ *check.Config) {
		config.Record = func(_ *identity.Identity, q *check.Query, _ *risk.Verdict) { fmt.Println(q.Payment.TransactionID) }
	})
	ctx, stop := context.WithCancel(t.Context())
	var servers sync.WaitGroup
	defer servers.Wait()
	defer stop()
	servers.Go(func() { f.WatchPauses(ctx) })
	await.Condition(t, "the first heartbeat", func() bool { return f.shedder.pauses.lastHeartbeat.Load() != 0 })
	listen := func() net.Listener { return must(net.Listen("tcp", "127.0.0.1:0")) }
	grpcPort, jsonPort, redisPort := listen(), listen(), listen()

	grpcServer := grpc.NewServer(append(f.ServerOptions(), grpc.WaitForHandlers(true))...)
	f.Register(grpcServer)
	servers.Go(func() { _ = grpcServer.Serve(grpcPort) })
	defer grpcServer.Stop()

	handler := connect.New(connect.Config{Arrive: f.AdmitCall, Codec: apiv1.Codec{}, MaxBytes: 1 << 20,
		AuthInfo: func(state tls.ConnectionState) credentials.AuthInfo { return credentials.TLSInfo{State: state} }})
	f.Register(handler)
	withCertificate := httptest.NewTLSServer(nil)
	defer withCertificate.Close()
	jsonServer := &http.Server{Handler: handler, ConnContext: socketwait.NewContext, ReadTimeout: time.Minute, WriteTimeout: time.Minute, IdleTimeout: time.Minute}
	route := keepalive.Route{Paths: []string{apiv1.Checks_Check_FullMethodName, apiv1.Checks_CheckBatch_FullMethodName}, Handler: handler, MaxBodyBytes: 1 << 10}
	servers.Go(func() {
		_ = keepalive.Serve(jsonServer, tls.NewListener(socketwait.Listen(jsonPort), withCertificate.TLS), route)
	})
	defer jsonServer.Close()

	servers.Go(func() { _ = f.redis().Serve(ctx, redisPort) })
	fmt.Println(grpcPort.Addr(), jsonPort.Addr(), redisPort.Addr())
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// testCaller makes checks on one connection. send and leave return once the kernel has their bytes.
type testCaller struct {
	send    func(transactionID string)
	receive func() error
	leave   func()
}

func jsonCaller(t *testing.T, address, path, format string) testCaller {
	conn := must(tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true}))
	t.Cleanup(func() { _ = conn.Close() })
	in := bufio.NewReader(conn)
	return testCaller{
		send: func(id string) {
			body := fmt.Sprintf(format, `{"payment":{"transactionId":"`+id+`"},"subjects":[{"kind":"phone","value":"13800138000"}]}`)
			must(fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: n1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body))
		},
		receive: func() error {
			response := must(http.ReadResponse(in, nil))
			defer response.Body.Close()
			return requireAdvice(string(must(io.ReadAll(response.Body))))
		},
		leave: func() { _ = conn.Close() },
	}
}

func redisCaller(t *testing.T, address string) testCaller {
	conn := must(net.Dial("tcp", address))
	t.Cleanup(func() { _ = conn.Close() })
	in := bufio.NewReader(conn)
	return testCaller{
		send: func(id string) {
			must(io.WriteString(conn, encodeCommand("RISK.CHECK", "phone=13800138000", "transaction_id="+id)))
		},
		receive: func() error {
			line := must(in.ReadString('\n'))
			if line[0] == '$' {
				line = must(in.ReadString('\n'))
			}
			return requireAdvice(line)
		},
		leave: func() { _ = conn.Close() },
	}
}

func requireAdvice(response string) error {
	if !strings.Contains(response, `"advice"`) {
		return fmt.Errorf("got %s", response)
	}
	return nil
}

// recordingConn remembers the bytes that were written.
type recordingConn struct {
	net.Conn
	mu      sync.Mutex
	written []byte
}

func (c *recordingConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.written = append(c.written, p...)
	return c.Conn.Write(p)
}

func (c *recordingConn) awaitWritten(t *testing.T, text string) {
	await.Condition(t, fmt.Sprintf("the bytes %q", text), func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return bytes.Contains(c.written, []byte(text))
	})
}

// grpcCaller leaves by cancelling its call. Its connection stays open.
func grpcCaller(t *testing.T, address, method string) testCaller {
	const resetStreamFrame = "\x00\x00\x04\x03\x00"
	socket := &recordingConn{Conn: must(net.Dial("tcp", address))}
	conn := must(grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return socket, nil })))
	t.Cleanup(func() { _ = conn.Close() })
	ctx, cancel := context.WithCancel(t.Context())
	isStream := method == apiv1.Checks_CheckStream_FullMethodName
	var stream grpc.ClientStream
	return testCaller{
		send: func(id string) {
			if stream == nil || !isStream {
				stream = must(conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: isStream, ServerStreams: isStream}, method))
			}
			one := &apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: id}, Subjects: []*apiv1.Subject{{Kind: "phone", Value: "13800138000"}}}
			var request any = one
			if method != apiv1.Checks_Check_FullMethodName {
				request = &apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{one}}
			}
			_ = stream.SendMsg(request) // RecvMsg returns the error
			socket.awaitWritten(t, id)
		},
		receive: func() error {
			if method == apiv1.Checks_Check_FullMethodName {
				return stream.RecvMsg(&apiv1.CheckResponse{})
			}
			return stream.RecvMsg(&apiv1.CheckBatchResponse{})
		},
		leave: func() {
			cancel()
			socket.awaitWritten(t, resetStreamFrame)
		},
	}
}

// Two callers for each protocol send a check to a stopped process. One leaves, and the other waits.
func TestPausedNodeCountsOnlyTheChecksOfWaitingCallers(t *testing.T) {
	if os.Getenv(pausedServerVariable) != "" {
		serveUntilEndOfInput(t)
		return
	}
	server := exec.CommandContext(await.Context(t), os.Args[0], "-test.run=^"+t.Name()+"$")
	server.Env, server.Stderr = append(os.Environ(), pausedServerVariable+"=1"), os.Stderr
	input, output := must(server.StdinPipe()), bufio.NewReader(must(server.StdoutPipe()))
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = server.Process.Kill(), server.Wait() })
	var grpcAddress, jsonAddress, redisAddress string
	must(fmt.Fscanln(output, &grpcAddress, &jsonAddress, &redisAddress))
	callers := map[string]testCaller{} // by the transaction id of the late check
	for _, prefix := range []string{"left-", "waiting-"} {
		callers[prefix+"json"] = jsonCaller(t, jsonAddress, apiv1.Checks_Check_FullMethodName, "%s")
		callers[prefix+"json-batch"] = jsonCaller(t, jsonAddress, apiv1.Checks_CheckBatch_FullMethodName, `{"checks":[%s]}`)
		callers[prefix+"grpc"] = grpcCaller(t, grpcAddress, apiv1.Checks_Check_FullMethodName)
		callers[prefix+"grpc-batch"] = grpcCaller(t, grpcAddress, apiv1.Checks_CheckBatch_FullMethodName)
		callers[prefix+"grpc-stream"] = grpcCaller(t, grpcAddress, apiv1.Checks_CheckStream_FullMethodName)
		callers[prefix+"redis"] = redisCaller(t, redisAddress)
	}
	for id, caller := range callers {
		caller.send("first")
		if err := caller.receive(); err != nil {
			t.Fatalf("%s, before the pause: %v", id, err)
		}
	}

	_ = server.Process.Signal(syscall.SIGSTOP)
	must(syscall.Wait4(server.Process.Pid, nil, syscall.WUNTRACED, nil))
	for id, caller := range callers {
		caller.send(id)
		if strings.HasPrefix(id, "left-") {
			caller.leave()
		}
	}
	time.Sleep(minPause) // this is the pause
	_ = server.Process.Signal(syscall.SIGCONT)

	for id, caller := range callers {
		if strings.HasPrefix(id, "left-") {
			continue
		}
		if err := caller.receive(); err != nil {
			t.Errorf("%s: %v", id, err)
		}
	}
	_ = input.Close()
	recorded := string(must(io.ReadAll(output)))
	for id := range callers {
		if got, want := strings.Contains(recorded, id+"\n"), strings.HasPrefix(id, "waiting-"); got != want {
			t.Errorf("%s: recorded is %t, want %t", id, got, want)
		}
	}
}

func TestSocketIsExaminedOnlyAfterAPause(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	client := must(net.Dial("tcp", listener.Addr().String()))
	defer client.Close()
	server := must(listener.Accept())
	defer server.Close()
	ctx := socketwait.NewContext(t.Context(), server)
	_ = client.(*net.TCPConn).CloseWrite() // as "nc -N" does, which still reads the response
	await.Condition(t, "the close", func() bool { return socketwait.IsClosedByPeer(ctx) })

	shedder, now := newTestShedder(t), int64(time.Hour)
	shedder.pauses.recordHeartbeat(now)
	if allocations := testing.AllocsPerRun(10, func() {
		if err := shedder.requireCaller(ctx, now+int64(minPause)-1); err != nil {
			t.Errorf("without a pause: %v", err)
		}
	}); allocations > 0 {
		t.Errorf("a check allocates %g times", allocations)
	}
	const pause = 5 * time.Second
	now += int64(pause)
	if shedder.requireCaller(ctx, now) == nil {
		t.Error("a check that runs before the first heartbeat after a pause was accepted")
	}
	for elapsed := heartbeatInterval; elapsed < 2*pause; elapsed += heartbeatInterval {
		shedder.pauses.recordHeartbeat(now + int64(elapsed))
		if err := shedder.requireCaller(ctx, now+int64(elapsed)); (err != nil) != (elapsed < pause+time.Second) {
			t.Fatalf("%s after the pause: got %v", elapsed, err)
		}
	}
}
