//go:build examples

package examples

import (
	"bufio"
	"os"
	"os/exec"
	"slices"
	"testing"
)

// watcher collects the output of a program that runs until the test ends.
type watcher struct{ lines chan string }

// watch starts a program in the test's directory.
func (n *network) watch(t *testing.T, command ...string) *watcher {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = n.dir, os.Stderr
	cmd.Env = environmentWithBadProxy() // the program must bypass the proxy to reach a node
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	w := &watcher{lines: make(chan string, 1000)}
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			w.lines <- lines.Text()
		}
	}()
	return w
}

// waitForLine waits until the program prints the given line.
func (w *watcher) waitForLine(t *testing.T, want string) {
	t.Helper()
	timeout := timeoutSignal()
	for seen := []string{}; !slices.Contains(seen, want); {
		select {
		case line := <-w.lines:
			seen = append(seen, line)
		case <-timeout:
			t.Fatalf("got lines %q, want %q", seen, want)
		}
	}
}
