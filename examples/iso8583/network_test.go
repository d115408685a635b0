package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// waitTimeout is generous, to allow for a busy machine.
const waitTimeout = time.Minute

// testNetwork consists of one node of the institution "hub" and two nodes of "member-1". Each node
// is a separate process.
type testNetwork struct {
	t       *testing.T
	dir     string
	program string // path of the risknet binary
	source  string // directory of the risknet module
}

// startNetwork builds risknet from the module that go.mod selects, and starts a network.
func startNetwork(t *testing.T) *testNetwork {
	t.Helper()
	n := &testNetwork{t: t, dir: t.TempDir()}
	n.program = filepath.Join(n.dir, "risknet")
	n.source = strings.TrimSpace(n.output(exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/risknet/risknet")))
	n.output(exec.Command("go", "build", "-C", n.source, "-o", n.program, "./cmd/risknet"))
	t.Cleanup(func() { n.run("hub", "testnet", "down", "--dir", "net") })
	n.run("", "testnet", "up", "--dir", "net", "--institutions", "hub,member-1,member-1")
	return n
}

// run runs a risknet command with an institution's profile, and returns its output.
func (n *testNetwork) run(institution string, args ...string) string {
	n.t.Helper()
	command := exec.Command(n.program, args...)
	command.Dir = n.dir
	// Make an isolated node report stale data after two seconds instead of thirty.
	command.Env = append(os.Environ(), "RISKNET_NODE_STALE_MAX_AGE=2s")
	if institution != "" {
		command.Env = append(command.Env, "RISKNET_PROFILE="+filepath.Join(n.dir, "net", "profiles", institution+".yaml"))
	}
	return n.output(command)
}

// awaitExceptions waits until each node of an institution has copied that many exceptions.
func (n *testNetwork) awaitExceptions(institution string, count int) {
	n.t.Helper()
	var network struct {
		Nodes []struct{ Institution, API string }
	}
	text, err := os.ReadFile(filepath.Join(n.dir, "net", "testnet.json"))
	if err == nil {
		err = json.Unmarshal(text, &network)
	}
	if err != nil {
		n.t.Fatal(err)
	}
	giveUpAt := time.Now().Add(waitTimeout)
	for _, node := range network.Nodes {
		for node.Institution == institution {
			list := n.run(institution, "override", "list", "--endpoint", node.API, "-o", "json")
			if strings.Count(list, `"advice"`) == count {
				break
			}
			if time.Now().After(giveUpAt) {
				n.t.Fatalf("%s has not copied %d exceptions:\n%s", node.API, count, list)
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
}

func (n *testNetwork) output(command *exec.Cmd) string {
	n.t.Helper()
	out, err := command.CombinedOutput()
	if err != nil {
		n.t.Fatalf("%s: %v\n%s", strings.Join(command.Args, " "), err, out)
	}
	return string(out)
}

// reporter returns the id under which an institution submits reports.
func (n *testNetwork) reporter(institution string) string {
	n.t.Helper()
	text, err := os.ReadFile(filepath.Join(n.dir, "net", "profiles", institution+".yaml"))
	if err != nil {
		n.t.Fatal(err)
	}
	_, id, _ := strings.Cut(string(text), "\nreporter: ")
	id, _, _ = strings.Cut(id, "\n")
	return id
}
