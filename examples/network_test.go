//go:build examples

package examples

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// network consists of one node of the institution "hub" and two nodes of "member-1". Each node is a
// separate process. The tests control the network through the command line, as a user would.
type network struct {
	t          *testing.T
	dir        string // directory of this test; the network is in net/
	nodes      []node
	relays     []*relay // of n2's API and HTTP, then of n3's
	staleAfter string
}

// binDir holds the compiled risknet binary and the compiled Go example.
var binDir string

func TestMain(m *testing.M) {
	code := 1
	dir, err := os.MkdirTemp("", "examples")
	if err == nil {
		binDir = dir
		build := exec.Command("go", "build", "-o", binDir, "./cmd/risknet", "./examples/testdata/driver")
		build.Dir, build.Stdout, build.Stderr = "..", os.Stdout, os.Stderr
		err = build.Run()
	}
	if err == nil {
		err = buildGo(filepath.Join(dir, "go"))
	}
	if err == nil {
		err = findLibraries()
	}
	if err == nil {
		code = m.Run()
	} else {
		fmt.Println(err)
	}
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

type node struct{ Name, API, HTTP, Resp string }

// startNetwork makes an isolated node report stale data after two seconds instead of thirty.
func startNetwork(t *testing.T) *network {
	t.Helper()
	return startNetworkStaleAfter(t, "2s")
}

func startNetworkStaleAfter(t *testing.T, age string) *network {
	t.Helper()
	n := &network{t: t, dir: t.TempDir(), staleAfter: age}
	t.Cleanup(func() {
		if _, err := os.Stat(n.path("net", "testnet.json")); err == nil {
			down := exec.Command(filepath.Join(binDir, "risknet"), "testnet", "down", "--dir", "net") // t.Context is already cancelled
			down.Dir = n.dir
			n.output(down)
		}
	})
	n.run("testnet", "up", "--dir", "net", "--institutions", "hub,member-1,member-1")
	text, err := os.ReadFile(n.path("net", "testnet.json"))
	if err != nil {
		t.Fatal(err)
	}
	state := struct{ Nodes []node }{}
	if err := json.Unmarshal(text, &state); err != nil || len(state.Nodes) != 3 {
		t.Fatalf("%s: %v", text, err)
	}
	n.nodes = state.Nodes
	return n
}

// addRelays puts a TCP relay in front of the API and HTTP addresses of member-1's nodes, and stores
// the relays' addresses in n.nodes.
func (n *network) addRelays() {
	n.t.Helper()
	for i := range n.nodes[1:] {
		for _, address := range []*string{&n.nodes[1+i].API, &n.nodes[1+i].HTTP} {
			r, relayAddress := startRelay(n.t, *address)
			*address, n.relays = relayAddress, append(n.relays, r)
		}
	}
}

// dropConnections silently drops all relayed connections, like a router that restarts.
func (n *network) dropConnections() {
	for _, r := range n.relays {
		r.drop()
	}
}

// delay holds back each answer of n2 (0) or n3 (1).
func (n *network) delay(node int, d time.Duration) {
	n.relays[2*node].delay.Store(int64(d))
	n.relays[2*node+1].delay.Store(int64(d))
}

// testnet runs a command such as "testnet kill" for each of the nodes.
func (n *network) testnet(command string, nodes ...string) {
	n.t.Helper()
	for _, node := range nodes {
		n.run("testnet", command, "--dir", "net", "--node", node)
	}
}

func (n *network) path(parts ...string) string {
	return filepath.Join(append([]string{n.dir}, parts...)...)
}

// run runs a risknet command with the hub's profile.
func (n *network) run(args ...string) string {
	n.t.Helper()
	return n.runAs("hub", args...)
}

func (n *network) runAs(profile string, args ...string) string {
	n.t.Helper()
	cmd := exec.CommandContext(n.t.Context(), filepath.Join(binDir, "risknet"), args...)
	cmd.Dir = n.dir
	cmd.Env = append(os.Environ(), "RISKNET_PROFILE="+n.path("net", "profiles", profile+".yaml"), "RISKNET_NODE_STALE_MAX_AGE="+n.staleAfter)
	return n.output(cmd)
}

func (n *network) output(cmd *exec.Cmd) string {
	n.t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		n.t.Fatalf("%s: %v\n%s", strings.Join(cmd.Args, " "), err, out)
	}
	return string(out)
}

// issueCertificate writes a new certificate and key to the program's directory.
func (n *network) issueCertificate(program string) {
	n.t.Helper()
	n.run("ca", "issue", "--ca", "net/ca.pem", "--ca-key", "net/ca.key", "--role", "member", "--institution", "member-1", "--name", program, "--out", program)
	ca, err := os.ReadFile(n.path("net", "ca.pem"))
	if err == nil {
		err = os.WriteFile(n.path(program, "ca.pem"), ca, 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *network) certificate(program string) []byte {
	n.t.Helper()
	text, err := os.ReadFile(n.path(program, "tls.pem"))
	if err != nil {
		n.t.Fatal(err)
	}
	return text
}

func (n *network) revoke(certificate []byte) {
	n.t.Helper()
	if err := os.WriteFile(n.path("revoked.pem"), certificate, 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.run("ca", "revoke", "--certificate", "revoked.pem", "--yes")
}

// report blacklists an identifier on behalf of member-1.
func (n *network) report(kind, value string) {
	n.t.Helper()
	if err := os.WriteFile(n.path("list.txt"), []byte(value+"\n"), 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.runAs("member-1", "list", "import", "--kind", kind, "list.txt")
}

// replaceSetting replaces oldText with newText in a node's configuration file, and restarts the node.
func (n *network) replaceSetting(node, oldText, newText string) {
	n.t.Helper()
	file := n.path("net", "nodes", node, "node.yaml")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(text), oldText, newText, 1)), 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.run("testnet", "restart", "--dir", "net", "--node", node)
}

// reporter returns the id under which an institution submits reports.
func (n *network) reporter(profile string) string {
	n.t.Helper()
	text, err := os.ReadFile(n.path("net", "profiles", profile+".yaml"))
	if err != nil {
		n.t.Fatal(err)
	}
	_, id, _ := strings.Cut(string(text), "\nreporter: ")
	id, _, _ = strings.Cut(id, "\n")
	return id
}
