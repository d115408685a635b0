package client

import (
	"crypto/tls"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"google.golang.org/grpc/connectivity"
)

// Calls to nodes must ignore the proxy environment variables. Go reads them once per process and
// never proxies loopback, so the test uses a subprocess and a non-loopback local address.
func TestNodesAreNotCalledThroughWebProxy(t *testing.T) {
	nodeAddress := os.Getenv("RISKNET_TEST_OWN_ADDRESS")
	if nodeAddress == "" {
		callNodeWithProxySet(t)
		return
	}
	conn, err := DialNode(nodeAddress, &tls.Config{MinVersion: tls.VersionTLS13})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.Connect()
	for state := conn.GetState(); state != connectivity.TransientFailure; state = conn.GetState() {
		if !conn.WaitForStateChange(t.Context(), state) {
			t.Fatal("the client does not try to connect")
		}
	}
}

func callNodeWithProxySet(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	proxyUsed := make(chan struct{})
	go func() {
		if conn, err := proxy.Accept(); err == nil {
			conn.Close()
			close(proxyUsed)
		}
	}()
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "RISKNET_TEST_OWN_ADDRESS="+closedPort(t), "HTTPS_PROXY=http://"+proxy.Addr().String(), "NO_PROXY=")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	select {
	case <-proxyUsed:
		t.Error("the client calls a node through the proxy")
	case <-time.After(10 * time.Millisecond):
	}
}

// closedPort returns a closed port on a non-loopback local address.
func closedPort(t *testing.T) string {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range addresses {
		if ip, ok := address.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() && ip.IP.To4() != nil {
			l, err := net.Listen("tcp", net.JoinHostPort(ip.IP.String(), "0"))
			if err != nil {
				continue
			}
			defer l.Close()
			return l.Addr().String()
		}
	}
	t.Skip("this machine has no address but loopback")
	return ""
}
