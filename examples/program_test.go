//go:build examples

package examples

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// example describes how to run an example program.
type example struct {
	name         string
	command      []string // interpreter and script, without the script's arguments
	grpc         bool     // the example calls the node over gRPC, not HTTP
	requirements []string // required executables and files
	environment  []string
	nodes        int // number of nodes to query; zero means two
}

var examples = []example{
	{name: "go", command: []string{"go"}},
	{name: "python", command: []string{"python3", "check.py"}, requirements: []string{"python3"}},
	{name: "node", command: []string{"node", "check.mjs"}, grpc: true, requirements: []string{"node", "node/node_modules/@grpc/grpc-js"}},
	{name: "java", command: []string{"java", quickJVM, "Check.java"}, requirements: []string{"javac", javaJars}},
	{name: "curl", command: []string{"bash", "check.sh"}, requirements: []string{"bash", "curl", "jq"}},
}

// commandLine returns the command and its arguments.
func (e example) commandLine(t *testing.T, n *network) (args []string) {
	t.Helper()
	args = slices.Clone(e.command)
	switch last := len(args) - 1; {
	case e.name == "go":
		args[0] = filepath.Join(binDir, "go")
	case !filepath.IsAbs(args[last]):
		args[last] = filepath.Join(n.copyExample(t, e.name), args[last])
	}
	args = append(args, e.name) // certificate directory
	for _, node := range n.nodes[1 : 1+cmp.Or(e.nodes, 2)] {
		if e.grpc {
			args = append(args, node.API)
		} else {
			args = append(args, node.HTTP)
		}
	}
	return args
}

// program is a running example.
type program struct {
	example
	stdin        io.Writer
	lines        chan string
	paymentsSent int
}

func (n *network) start(t *testing.T, e example) *program {
	t.Helper()
	n.issueCertificate(e.name)
	return n.launch(t, e, e.commandLine(t, n))
}

// launch starts a program, which runs until the network's test ends.
func (n *network) launch(t *testing.T, e example, args []string) *program {
	t.Helper()
	cmd := exec.Command(args[0], args[1:]...) // the program ends when its input is closed
	cmd.Dir = n.dir
	cmd.Env = append(environmentWithBadProxy(), e.environment...)
	outputReader, outputWriter := io.Pipe()
	cmd.Stdout, cmd.Stderr = outputWriter, outputWriter
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	p, exited := &program{example: e, stdin: stdin, lines: make(chan string, 1000)}, make(chan error, 1)
	go func() {
		exited <- cmd.Wait()
		_ = outputWriter.Close()
	}()
	go func() {
		defer close(p.lines)
		for lines := bufio.NewScanner(outputReader); lines.Scan(); {
			p.lines <- lines.Text()
		}
	}()
	n.t.Cleanup(func() {
		_ = stdin.Close()
		timeout := time.AfterFunc(waitTimeout, func() { _ = cmd.Process.Kill() })
		defer timeout.Stop()
		for range p.lines { // drop the remaining output
		}
		if err := <-exited; err != nil {
			n.t.Errorf("%s did not exit cleanly after its input was closed: %v", e.name, err)
		}
	})
	return p
}

// environmentWithBadProxy returns an environment with an unreachable HTTP proxy. The examples must
// bypass the proxy when they call a node.
func environmentWithBadProxy() []string {
	const proxy = "http://127.0.0.1:1"
	return append(os.Environ(), "https_proxy="+proxy, "HTTPS_PROXY="+proxy, "all_proxy="+proxy, "no_proxy=", "NO_PROXY=")
}

// waitTimeout is generous, to allow for a busy machine. Most answers take milliseconds.
const waitTimeout = time.Minute

func timeoutSignal() <-chan time.Time { return time.After(waitTimeout) }

// sendPayment sends one payment to the program and returns the program's output. The last line is
// the verdict.
func (p *program) sendPayment(t *testing.T, merchant string) (lines []string) {
	t.Helper()
	p.paymentsSent++
	transaction := p.transactionID()
	if _, err := fmt.Fprintf(p.stdin, "%s 9900 %s\n", transaction, merchant); err != nil {
		t.Fatal(err)
	}
	timeout := timeoutSignal()
	for {
		select {
		case line, open := <-p.lines:
			if !open {
				t.Fatalf("the program has ended: %s", strings.Join(lines, "\n"))
			}
			if verdict, ok := strings.CutPrefix(line, transaction+": "); ok {
				return append(lines, verdict)
			}
			lines = append(lines, line)
		case <-timeout:
			t.Fatalf("no verdict about %s: %s", transaction, strings.Join(lines, "\n"))
		}
	}
}

// transactionID returns the transaction id of the program's last payment.
func (p *program) transactionID() string { return fmt.Sprintf("%s-%d", p.name, p.paymentsSent) }

// waitForVerdict sends payments until the program prints the expected verdict, and returns all
// output up to that point. Retries are needed because a payment may time out on a busy machine.
func (p *program) waitForVerdict(t *testing.T, merchant, verdict string) string {
	t.Helper()
	var output []string
	pattern := regexp.MustCompile("^" + verdict + "$")
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); <-ticker.C {
		lines := p.sendPayment(t, merchant)
		output = append(output, lines...)
		if pattern.MatchString(lines[len(lines)-1]) {
			return strings.Join(output, "\n")
		}
	}
	t.Fatalf("want verdict %q; the last lines were:\n%s", verdict, strings.Join(output[max(0, len(output)-5):], "\n"))
	return ""
}
