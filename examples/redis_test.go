//go:build examples

package examples

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/installed"
)

const (
	redisScripts = "testdata/redis/"
	listedIP     = "203.0.113.9"
	unlistedIP   = "198.51.100.1"
)

// redisClient is a program that prints one line for each lookup: a name, and then the answer or
// "throws" and a message.
type redisClient struct {
	name     string
	command  []string // takes a URL, and the directory of a certificate if the URL needs one
	requires string   // a file or a program that .ci/languages installs
	lookups  string   // the names of its lines
}

func redisClients(t *testing.T, n *network) []redisClient {
	t.Helper()
	scripts, err := filepath.Abs(redisScripts)
	if err != nil {
		t.Fatal(err)
	}
	const single, all = "unreadable unlisted listed", "unreadable unlisted listed many transaction check"
	libraries := filepath.Join(scripts, "lib")
	installed.Require(t, "javac", libraries)
	n.output(exec.CommandContext(t.Context(), "javac", "-J"+quickJVM, "-cp", libraries+"/*", "-d", n.path("classes"), filepath.Join(scripts, "Clients.java")))
	java := []string{"java", quickJVM, "-cp", libraries + "/*:" + n.path("classes"), "Clients"}
	php := []string{"php", filepath.Join(scripts, "phpredis.php")}
	return []redisClient{
		{"node-redis", []string{"node", filepath.Join(scripts, "node-redis.mjs")}, redisScripts + "node_modules/redis", all},
		{"ioredis", []string{"node", filepath.Join(scripts, "ioredis.mjs")}, redisScripts + "node_modules/ioredis", all},
		{"redis-py", []string{"/usr/bin/python3", filepath.Join(scripts, "redis-py.py")}, "/usr/lib/python3/dist-packages/redis", all},
		{"phpredis", php, "php", single + " many transaction pipeline unsupported check overlong"},
		{"Jedis", slices.Concat(java, []string{"jedis"}), "java", single + " many transaction"},
		{"Lettuce", slices.Concat(java, []string{"lettuce"}), "java", single + " many"},
		{"Redisson", slices.Concat(java, []string{"redisson"}), "java", single},
		{"Spring", slices.Concat(java, []string{"spring"}), "java", single + " many"},
		{"Java serializers", slices.Concat(java, []string{"serializers"}), "java", ""},
		{"PHP serializers", slices.Concat(php, []string{"serializers"}), "php", ""},
	}
}

// run returns the lines that the client prints to stdout.
func (c redisClient) run(t *testing.T, n *network, args ...string) []string {
	t.Helper()
	installed.Require(t, c.command[0], c.requires)
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), c.command[0], slices.Concat(c.command[1:], args)...)
	cmd.Dir, cmd.Stderr = n.dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", args, err, out, &stderr)
	}
	t.Logf("%s\n%s", args, out)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

// wantAnswers runs the client. patterns has a regular expression for each name of a lookup.
func (c redisClient) wantAnswers(t *testing.T, n *network, patterns map[string]string, args ...string) {
	t.Helper()
	lines, lookups := c.run(t, n, args...), strings.Fields(c.lookups)
	if len(lines) != len(lookups) {
		t.Fatalf("got %d lines, want %s", len(lines), lookups)
	}
	for i, name := range lookups {
		if want := "^" + name + " " + patterns[name] + "$"; !regexp.MustCompile(want).MatchString(lines[i]) {
			t.Errorf("got %q, want %s", lines[i], want)
		}
	}
}

// wantNoMiss runs a client that serializes listed values. Each must be found, or be refused with the
// setting to change.
func (c redisClient) wantNoMiss(t *testing.T, n *network, url string) {
	t.Helper()
	want := regexp.MustCompile(`^\S+ (1|throws BAD(VALUE|COMMAND) .*(StringCodec|SERIALIZER_NONE).*)$`)
	for _, line := range c.run(t, n, url) {
		if !want.MatchString(line) {
			t.Errorf("got %q, want %s", line, want)
		}
	}
}

// A program that queries a Redis set should need only a new address to query a node. Each client
// connects with its default settings, plus TLS if the node requires it. It must never take an error
// for "not listed".
func TestRedisClientsAnswerRightOrThrow(t *testing.T) {
	n := startNetwork(t)
	n.report("ip", listedIP)
	n.report("person", "name/张三")
	n.report("merchant", "0102/4711")
	n.report("device", "dev-1\n3f2b8c1e-5d4a-4e6f-9a7b-0c1d2e3f4a5b\n设备一\n13800138000")
	n.issueCertificate("teller")
	n.output(exec.CommandContext(t.Context(), "openssl", "pkcs12", "-export", "-passout", "pass:changeit",
		"-in", n.path("teller", "tls.pem"), "-inkey", n.path("teller", "tls.key"), "-out", n.path("teller", "tls.p12")))
	n.replaceSetting("n3", "plain: true", "plain: false")
	clients, plainURL := redisClients(t, n), "redis://"+n.nodes[1].Resp
	waitForRedisAnswer(t, n.nodes[1].Resp, "INFO", "role:master") // the restart may have caused an election

	want := map[string]string{"listed": "1", "unlisted": "0", "many": "1 0", "transaction": "1 0", "pipeline": "1 0", "check": "step_up",
		"unreadable": "throws BADVALUE bad_field: ip: .*", "unsupported": "throws BADCOMMAND unknown command .*", "overlong": "throws BADCOMMAND .*"}
	for _, client := range clients {
		t.Run(client.name, func(t *testing.T) {
			if client.lookups == "" {
				client.wantNoMiss(t, n, plainURL)
				return
			}
			client.wantAnswers(t, n, want, plainURL)
			client.wantAnswers(t, n, want, "rediss://"+n.nodes[2].Resp, "teller")
		})
	}

	n.run("testnet", "cut", "--dir", "net", "--node", "n2")
	waitForRedisAnswer(t, n.nodes[1].Resp, "INFO", "role:slave")
	for _, name := range []string{"unlisted", "many", "transaction", "pipeline"} {
		want[name] = "throws .*this node has lost touch.*"
	}
	for _, client := range clients {
		if client.lookups != "" {
			t.Run(client.name+" out of touch", func(t *testing.T) { client.wantAnswers(t, n, want, plainURL) })
		}
	}
}

func TestHAProxyPrefersNodesInTouchAndFallsBack(t *testing.T) {
	installed.Require(t, "haproxy")
	n := startNetwork(t)
	n.report("ip", listedIP)
	n.replaceSetting("n2", "plain: true", "plain: false")
	n.replaceSetting("n3", "plain: true", "plain: false")
	proxy := n.startHAProxy()
	wantOnly := func(node string) {
		t.Helper()
		waitUntil(t, "ten connections in a row to reach "+node, func() bool {
			return !slices.ContainsFunc(make([]int, 10), func(int) bool {
				answer := askRedis(proxy, "INFO\r\nSISMEMBER risk:ip "+unlistedIP)
				return !strings.Contains(answer, "risknet_node:"+node) || !strings.Contains(answer, "\r\n:0\r\n")
			})
		})
	}

	pooled := connectToNode(t, proxy, "n2")
	n.run("testnet", "cut", "--dir", "net", "--node", "n2")
	wantClosed(t, pooled)
	wantOnly("n3")

	pooled = connectToNode(t, proxy, "n3")
	n.run("testnet", "cut", "--dir", "net", "--node", "n3")
	wantClosed(t, pooled)
	waitForRedisAnswer(t, proxy, "SISMEMBER risk:ip "+unlistedIP, "-MASTERDOWN ")
	waitForRedisAnswer(t, proxy, "SISMEMBER risk:ip "+listedIP, ":1\r\n")
	waitForRedisAnswer(t, proxy, "RISK.CHECK payer.ip="+unlistedIP, `"stale":true`)

	pooled = connectToNode(t, proxy, "n2")
	n.run("testnet", "heal", "--dir", "net", "--node", "n3")
	wantClosed(t, pooled)
	wantOnly("n3")
}

// startHAProxy starts HAProxy with the configuration in docs/integrate/redis.md, and returns its
// address.
func (n *network) startHAProxy() string {
	n.t.Helper()
	page, err := os.ReadFile("../docs/integrate/redis.md")
	if err != nil {
		n.t.Fatal(err)
	}
	_, config, _ := strings.Cut(string(page), "```haproxy\n")
	config, _, _ = strings.Cut(config, "```")
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		n.t.Fatal(err)
	}
	address := free.Addr().String()
	_ = free.Close()
	config = strings.NewReplacer("127.0.0.1:6379", address, "10.0.0.7:6379", n.nodes[1].Resp, "10.0.0.8:6379", n.nodes[2].Resp).Replace(config)
	if strings.Contains(config, ":6379 ") {
		n.t.Fatalf("the page has an address that this test does not replace:\n%s", config)
	}
	if err := os.WriteFile(n.path("haproxy.cfg"), []byte(config), 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.issueCertificate("teller")
	cmd := exec.CommandContext(n.t.Context(), "sh", "-c", "cat teller/tls.pem teller/tls.key > teller.pem && cp teller/ca.pem . && exec haproxy -db -f haproxy.cfg")
	cmd.Dir, cmd.Stderr = n.dir, n.t.Output()
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context kills it
	return address
}

// askRedis sends inline commands on a new connection, and returns the answers or an error's text.
func askRedis(address, commands string) string {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(waitTimeout))
	_, _ = fmt.Fprintf(conn, "%s\r\nQUIT\r\n", commands)
	answers, _ := io.ReadAll(conn)
	return string(answers)
}

func waitForRedisAnswer(t *testing.T, address, command, want string) {
	t.Helper()
	waitUntil(t, want+" in answer to "+command, func() bool { return strings.Contains(askRedis(address, command), want) })
}

// connectToNode returns a connection that the proxy has passed to the given node.
func connectToNode(t *testing.T, proxy, node string) (conn net.Conn) {
	t.Helper()
	waitUntil(t, "a connection to "+node, func() bool {
		var err error
		if conn, err = net.Dial("tcp", proxy); err != nil {
			return false
		}
		_ = conn.SetDeadline(time.Now().Add(waitTimeout))
		_, _ = fmt.Fprint(conn, "INFO\r\n")
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if name, ok := strings.CutPrefix(lines.Text(), "risknet_node:"); ok && name == node {
				return true
			} else if ok {
				break
			}
		}
		_ = conn.Close()
		return false
	})
	return conn
}

// wantClosed waits until the proxy closes conn.
func wantClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	defer conn.Close()
	if _, err := io.Copy(io.Discard, conn); os.IsTimeout(err) {
		t.Fatal("the proxy keeps a connection to a node that it should avoid")
	}
}

func waitUntil(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	for timeout := timeoutSignal(); !isDone(); {
		select {
		case <-timeout:
			t.Fatalf("timed out waiting for %s", what)
		case <-time.After(100 * time.Millisecond):
		}
	}
}
