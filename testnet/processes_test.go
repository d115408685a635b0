//go:build guides

package testnet

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// Once isRunning has returned false, a caller may start a replacement. So the result must stay
// false, even if the old process is reaped in the middle of a call.
func TestEndedProcessIsNotRunning(t *testing.T) {
	for range 100 {
		cmd := exec.Command("true")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		n := &ProcessNode{PID: cmd.Process.Pid, Config: "true"}
		reaped := make(chan error, 1)
		go func() { reaped <- cmd.Wait() }()
		for n.isRunning() {
		}
		for isReaped := false; !isReaped; {
			select {
			case err := <-reaped:
				if isReaped = true; err != nil {
					t.Fatal(err)
				}
			default:
			}
			if n.isRunning() {
				t.Fatalf("process %d is reported as running after it ended", n.PID)
			}
		}
	}
}

// expiredContext returns a context whose deadline has passed.
func expiredContext(t *testing.T) context.Context {
	ctx, cancel := context.WithDeadline(t.Context(), time.Now().Add(-time.Second))
	t.Cleanup(cancel)
	return ctx
}

func TestTimeoutErrorNamesLogFile(t *testing.T) {
	net := start(t, 1, 1)
	p := &Processes{Dir: net.Plan.Dir, Profiles: net.Plan.Profiles}
	for _, n := range net.Plan.Nodes {
		p.Nodes = append(p.Nodes, ProcessNode{Name: n.Name, API: n.API, HTTP: n.HTTP, Config: n.Config, PID: os.Getpid()})
	}
	fewVoters := &fewVotersError{have: []string{"n1"}, want: 2}
	noStatusErr := &fewVotersError{statusErr: errors.New("no answer"), want: 2}
	twoNodes := &Processes{Dir: p.Dir, Nodes: append(slices.Clone(p.Nodes), ProcessNode{Name: "n2", Config: "nodes/n2/node.yaml"})}
	_, addErr := p.Add(expiredContext(t), false)
	for name, test := range map[string]struct {
		err  error
		want []string
	}{
		"timeout while a node joins": {addErr, []string{"the new node is not running yet", "testnet add --dir", "n1/node.log"}},
		"node is not ready":          {p.awaitReady(expiredContext(t), &p.Nodes[0]), []string{"n1 is not ready", "n1/node.log"}},
		"node is not a voter yet":    {twoNodes.missingVoterError(fewVoters), []string{"n2 is not ready: it is not a voter yet; 1 of 2", "n2/node.log"}},
		"status request fails":       {twoNodes.missingVoterError(noStatusErr), []string{"n1 is not ready: failed to get", "no answer", "n1/node.log"}},
		"timeout before any status":  {awaitVoters(expiredContext(t), net.client(hubName, ""), 2), []string{"the list of voters", "no node has answered yet"}},
	} {
		for _, want := range test.want {
			if test.err == nil || !strings.Contains(test.err.Error(), want) || strings.Contains(test.err.Error(), "context deadline") {
				t.Errorf("%s: %v; want %q", name, test.err, want)
			}
		}
	}
}

// The error names the address of the silent node and the time limit.
func TestErrorSaysThatNodeDoesNotAnswer(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	address := silent.Addr().String()
	p := &probe{http: &http.Client{Timeout: time.Millisecond}}
	if err := p.ready(t.Context(), address); err == nil || err.Error() != "no response from "+address+" within 1ms" {
		t.Error(err)
	}
}

// While a node was down, another test network has taken its port. The node must wait until the port
// is free.
func TestNodeWaitsForItsPorts(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free := make(chan struct{})
	go func() {
		(&ProcessNode{Raft: taken.Addr().String()}).awaitPorts()
		close(free)
	}()
	select {
	case <-free:
		t.Error("the node does not wait")
	case <-time.After(300 * time.Millisecond):
	}
	_ = taken.Close()
	<-free
}
