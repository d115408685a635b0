//go:build upgrade

package main

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/testnet"
)

// legacySpellings are spellings of identifiers that v0.1.0 normalised differently.
var legacySpellings = []string{
	"email\tJohn.Smith@example.com", "email\tjose\u0301@example.org", "person\tname/ZHANG, San", "person\tname/买买提•艾力", "person\tHK/ID/A123456(3)",
	"company\tname/Example Trading Co., Ltd.", "wallet\tTRC-20:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", "wallet\ttron-mainnet:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE",
	"wallet\tton:UQDpgpu1dAvG4EYu34TjkvlA-YFvTEg91ZT1nyQYfCI6L1F7", "device\t38400000-8CF0-11BD-B23E-10B96E40000D", "device\t00-1A-2B-3C-4D-5E",
	"account\ticbkcnbjxxx/6222020000000000000", "url\twxp://f2f0AbCdEf",
	"wallet\tkplus:0812345678", "wallet\tk-plus:+66812345679", "wallet\ttng:60123456789", "wallet\tecny:0022000012345678", "wallet\tmy-new-pay:user-0815",
}

// upgradePrograms returns the newest release's program and the current one. No older release may run
// beside current nodes.
func upgradePrograms(t *testing.T) (oldProgram, newProgram string) {
	t.Helper()
	return releases.Newest().Program(t), releases.CurrentProgram(t)
}

// The network runs the newest release, except for one institution and its node, which run the
// current version. An identifier that one version blacklists must be found by the other.
func TestOldAndNewProgramsFindEachOthersListings(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	for _, c := range []struct{ name, reporterProgram, reporter, checkerProgram, checker string }{
		{"the release creates the listings", oldProgram, "member-2", newProgram, "member-1"},
		{"the current version creates the listings", newProgram, "member-1", oldProgram, "member-2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := startMixedNetwork(t, oldProgram, newProgram)
			var accepted []CheckedIdentifier
			for kind, values := range spellingsByKind(t) {
				for _, value := range n.importValues(c.reporterProgram, c.reporter, kind, values) {
					id := "P-" + strconv.Itoa(len(accepted)+1)
					accepted = append(accepted, CheckedIdentifier{Kind: kind, Text: value, TransactionID: id})
				}
			}
			n.wantEqualRoots(newProgram) // the checker's node has the listings
			for _, answer := range n.checkFile(c.checkerProgram, c.checker, accepted) {
				if !answer.Listed {
					t.Errorf("%s %q is not found: %+v", answer.Kind, answer.Text, answer)
				}
			}
			if len(accepted) < 300 {
				t.Errorf("only %d identifiers were listed, want at least 300", len(accepted))
			}
		})
	}
}

// spellingsByKind returns all test spellings.
func spellingsByKind(t *testing.T) map[string][]string {
	file, err := os.Open("spellings.tsv")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	byKind := map[string][]string{}
	for lines := bufio.NewScanner(file); lines.Scan(); {
		kind, quoted, _ := strings.Cut(lines.Text(), "\t")
		if value, err := strconv.Unquote(quoted); err == nil {
			byKind[kind] = append(byKind[kind], value)
		}
	}
	for _, line := range legacySpellings {
		kind, value, _ := strings.Cut(line, "\t")
		byKind[kind] = append(byKind[kind], value)
	}
	return byKind
}

// mixedNetwork is a test network in which each node runs either an earlier release or the current
// version.
type mixedNetwork struct {
	t     *testing.T
	dir   string
	nodes []testnet.ProcessNode
}

// startMixedNetwork starts a network with the old program, and then upgrades the second node.
func startMixedNetwork(t *testing.T, oldProgram, newProgram string) *mixedNetwork {
	n := startReleasedNetwork(t, oldProgram, "--nodes", "3")
	n.restartNode(1, newProgram)
	return n
}

// startReleasedNetwork starts a network with the old program and these flags.
func startReleasedNetwork(t *testing.T, oldProgram string, flags ...string) *mixedNetwork {
	n := &mixedNetwork{t: t, dir: filepath.Join(t.TempDir(), "net")}
	t.Cleanup(func() { _ = exec.Command(oldProgram, "testnet", "down", "--dir", n.dir).Run() })
	args := append([]string{"testnet", "up", "--dir", n.dir, "--timeout", await.Patience.String()}, flags...)
	if out, err := exec.Command(oldProgram, args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var network testnet.Processes
	text, err := os.ReadFile(filepath.Join(n.dir, "testnet.json"))
	if err == nil {
		err = json.Unmarshal(text, &network)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.nodes = network.Nodes
	return n
}

// restartNode restarts a node with a program, which upgrades it or rolls it back.
func (n *mixedNetwork) restartNode(i int, program string) {
	n.t.Helper()
	n.stopNode(i)
	n.startNode(i, program)
	n.awaitOutput("", program, "member-1", "cluster", "wait", "--timeout", "10s")
}

// upgradeAllAtOnce stops every node before it starts one, as an upgrade from an older release must.
func (n *mixedNetwork) upgradeAllAtOnce(newProgram string) {
	n.t.Helper()
	for i := range n.nodes {
		n.stopNode(i)
	}
	for i := range n.nodes {
		n.startNode(i, newProgram)
	}
	n.wantEqualRoots(newProgram)
}

func (n *mixedNetwork) startNode(i int, program string) {
	n.t.Helper()
	n.startProcess(i, exec.Command(program, "node", "run", "--config", n.nodes[i].Config))
}

// stopNode stops a node if it is still running.
func (n *mixedNetwork) stopNode(i int) {
	n.t.Helper()
	pid := n.nodes[i].PID
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
		n.t.Fatal(err)
	}
	// The node may not be our child process, so Wait cannot be used.
	await.Condition(n.t, "the node has stopped", func() bool { return syscall.Kill(pid, 0) != nil || hasExited(pid) })
}

func (n *mixedNetwork) startProcess(i int, cmd *exec.Cmd) {
	n.t.Helper()
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.nodes[i].PID = cmd.Process.Pid
	n.t.Cleanup(func() { _ = cmd.Process.Signal(syscall.SIGTERM); _ = cmd.Wait() })
}

// hasExited reports whether a process is gone or is a zombie.
func hasExited(pid int) bool {
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return err != nil || bytes.Contains(stat, []byte(") Z "))
}

func (n *mixedNetwork) command(program, profile string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, append([]string{"--profile", filepath.Join(n.dir, "profiles", profile+".yaml")}, args...)...)
	cmd.Dir = n.dir
	return cmd
}

func (n *mixedNetwork) run(program, profile string, args ...string) (string, error) {
	out, err := n.command(program, profile, args...).CombinedOutput()
	return string(out), err
}

// writeFile creates a file in the directory in which commands run.
func (n *mixedNetwork) writeFile(name, text string) {
	n.t.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
}

// importValues blacklists identifiers, and returns the ones that were accepted.
func (n *mixedNetwork) importValues(program, profile, kind string, values []string) (accepted []string) {
	var lines bytes.Buffer
	for _, value := range values {
		line, err := json.Marshal(map[string]string{"value": value})
		if err != nil {
			n.t.Fatal(err)
		}
		lines.Write(append(line, '\n'))
	}
	file, rejects := filepath.Join(n.dir, "list.ndjson"), filepath.Join(n.dir, "rejects.csv")
	_ = os.Remove(rejects)
	if err := os.WriteFile(file, lines.Bytes(), 0o600); err != nil {
		n.t.Fatal(err)
	}
	if out, err := n.run(program, profile, "list", "import", "--kind", kind, "--format", "ndjson", "--rejects", rejects, file); err != nil && !strings.Contains(out, "rejected") {
		n.t.Fatalf("%s: %v: %s", kind, err, out)
	}
	rejected := map[string]bool{}
	if text, err := os.ReadFile(rejects); err == nil {
		reader := csv.NewReader(bytes.NewReader(text))
		reader.FieldsPerRecord = -1
		rows, err := reader.ReadAll()
		if err != nil {
			n.t.Fatal(err)
		}
		for _, row := range rows {
			rejected[row[0]] = true
		}
	}
	for i, value := range values {
		if !rejected[strconv.Itoa(i+1)] {
			accepted = append(accepted, value)
		}
	}
	return accepted
}
