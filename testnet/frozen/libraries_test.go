//go:build upgrade

package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// All nodes run the current version at the newest protocol. The command and the libraries are the release's.
func TestReleasedClientsWorkAgainstCurrentNodes(t *testing.T) {
	t.Parallel()
	installed.Require(t, "javac", "mvn", "python3")
	oldProgram, newProgram := upgradePrograms(t)
	drivers := buildDrivers(t, releases.Newest().Source(t))
	n := startSiblings(t, oldProgram)
	n.upgradeAllAtOnce(newProgram)
	n.raiseProtocol(newProgram, int(risk.ProtocolVersion))

	const listedMerchant, listedIP = "0102/4711", "203.0.113.7"
	n.writeFile("merchants.txt", listedMerchant+"\n")
	n.writeFile("ips.txt", listedIP+"\n")
	n.wantResult(oldProgram, "hub", "", "list", "import", "--kind", "merchant", "--code", "12", "merchants.txt")
	n.wantResult(oldProgram, "hub", "", "list", "import", "--kind", "ip", "ips.txt")
	const version ownControlsVersion = 1
	n.replaceOwnControls(oldProgram, upgraded, version)
	n.wantOwnControls(oldProgram, version)
	n.wantEqualRoots(oldProgram)

	for language, command := range drivers {
		d := n.startDriver(oldProgram, language, command)
		d.want("check", "0102/unlisted", "allow allow answered false")
		d.want("check", version.greyMerchant(), "limit limit answered false")
		d.want("check", version.deniedMerchant(), "deny deny answered false")
		d.want("refund", "0102/unlisted", "allow allow answered false")
		d.want("identify", listedIP, "step_up allow")
		payment := d.want("check", listedMerchant, "step_up step_up answered false")
		d.want("outcome", payment, "recorded")
		n.awaitOutput(payment, oldProgram, "member-1", "decision", "list", "--outcome", "charged_back", "-o", "json")
	}
	n.wantResult(oldProgram, "hub", "", "list", "lift", "--kind", "merchant", "--reason", "withdrawn", "--yes", listedMerchant)
	n.awaitOutput(`"listed":false`, oldProgram, "member-1", "check", "--subject", "merchant="+listedMerchant, "-o", "json")
	n.wantResult(oldProgram, "hub", "", "status")
}

// buildDrivers builds a release's libraries with the programs of its examples/testdata/driver. It returns
// the command for each language.
func buildDrivers(t *testing.T, source string) map[string][]string {
	t.Helper()
	const build = `
		go build -trimpath -buildvcs=false -o driver ./examples/testdata/driver
		mvn --batch-mode --quiet --file sdk/java/client/pom.xml -DoutputDirectory="$PWD/lib" \
			org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
		javac -encoding UTF-8 -cp 'lib/*' -d classes examples/testdata/driver/Driver.java \
			$(find sdk/java/client/src/main/java -name '*.java')`
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", build)
	cmd.Dir = source
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the libraries: %v\n%s", err, out)
	}
	path := func(name string) string { return filepath.Join(source, name) }
	return map[string][]string{
		"go":     {path("driver")},
		"java":   {"java", "-cp", path("lib/*") + ":" + path("classes"), "Driver"},
		"python": {"env", "PYTHONPATH=" + path("sdk/python"), "python3", path("examples/testdata/driver/driver.py")},
	}
}

// driver is a program that calls a library for each line "ID VERB ARGUMENT", and prints "ID REPLY".
// The reply to a check begins with the action, the advice, the status and whether the answer is stale.
type driver struct {
	t        *testing.T
	language string
	input    io.Writer
	output   *bufio.Scanner
	calls    int
}

// startDriver gives a driver its own certificate, and the addresses of member-1's nodes.
func (n *mixedNetwork) startDriver(program, language string, command []string) *driver {
	t := n.t
	t.Helper()
	n.wantResult(program, "hub", "", "ca", "issue", "--ca", "ca.pem", "--ca-key", "ca.key", "--role", "member",
		"--institution", "member-1", "--name", language, "--out", language)
	if err := os.Link(filepath.Join(n.dir, "ca.pem"), filepath.Join(n.dir, language, "ca.pem")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(await.Context(t), command[0], command[1:]...)
	cmd.Args = append(cmd.Args, "enforce", language, n.nodes[upgraded].HTTP, n.nodes[old].HTTP)
	cmd.Dir, cmd.Stderr = n.dir, t.Output()
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the context ends the driver
	d := &driver{t: t, language: language, input: input, output: bufio.NewScanner(output)}
	d.awaitReply("open")
	return d
}

// want makes a call, and expects a reply with this beginning. It returns the call's transaction id.
func (d *driver) want(verb, argument, want string) string {
	d.t.Helper()
	d.calls++
	id := fmt.Sprintf("%s-call-%d", d.language, d.calls)
	if _, err := fmt.Fprintln(d.input, id, verb, argument); err != nil {
		d.t.Fatal(err)
	}
	if reply := d.awaitReply(id); !strings.HasPrefix(reply, want) {
		d.t.Errorf("%s: %s %s: got %q, want %q", d.language, verb, argument, reply, want)
	}
	return id
}

func (d *driver) awaitReply(id string) string {
	d.t.Helper()
	for d.output.Scan() {
		if first, reply, _ := strings.Cut(d.output.Text(), " "); first == id {
			return reply
		}
		d.t.Logf("%s: %s", d.language, d.output.Text())
	}
	d.t.Fatalf("the driver for %s has ended without a reply to %s", d.language, id)
	return ""
}
