package testnet

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/internal/settings"
)

const stateFile = "testnet.json"

// maxStateFileBytes limits the size of stateFile. A network of MaxNodes nodes needs far less.
const maxStateFileBytes = 1 << 20

// Processes is a network in which each node is a separate process. It is saved in DIR/testnet.json,
// so that a later command can load it.
type Processes struct {
	Dir      string            `json:"-"`
	Network  string            `json:"network"`
	Nodes    []ProcessNode     `json:"nodes"`
	Profiles map[string]string `json:"profiles"`

	// Prepare, if set, may change the command that starts a node.
	Prepare func(node string, cmd *exec.Cmd) `json:"-"`
}

// ProcessNode is one node process.
type ProcessNode struct {
	Name        string `json:"name"`
	Institution string `json:"institution"`
	PID         int    `json:"pid"`
	Raft        string `json:"raft,omitempty"` // empty if an older version created the network
	API         string `json:"api"`
	HTTP        string `json:"http"`
	Resp        string `json:"resp"` // address for the Redis protocol (RESP); empty if disabled
	Data        string `json:"data"`
	Config      string `json:"config"`
}

// Up writes the files of a network, starts its nodes, and returns when all are ready. After an
// error, it stops the nodes that it has started.
func Up(ctx context.Context, o Options) (*Processes, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, err
	}
	var p *Processes
	err := withLock(o.Dir, func() error {
		plan, err := NewPlan(o) // fails if a concurrent Up came first
		if err != nil {
			return err
		}
		p = newProcesses(plan, o.Prepare)
		return p.startAll()
	})
	if p == nil {
		return nil, err
	}
	if err == nil {
		err = p.awaitAll(ctx, o.Voters)
	}
	if err != nil {
		if notReady, ok := errors.AsType[*notReadyError](err); ok {
			err = problem.Errorf("%s is not ready: %w; all nodes were stopped; see %s for details, then either remove %s or start the nodes with `risknet testnet restart --dir %s`",
				notReady.node, notReady.lastErr, notReady.logFile, p.Dir, p.Dir)
		}
		return nil, errors.Join(err, p.Down())
	}
	return p, nil
}

func newProcesses(plan *Plan, prepare func(node string, cmd *exec.Cmd)) *Processes {
	p := &Processes{Dir: plan.Dir, Network: plan.Network, Profiles: plan.Profiles, Prepare: prepare}
	for _, n := range plan.Nodes {
		p.Nodes = append(p.Nodes, newProcessNode(n))
	}
	return p
}

func newProcessNode(n PlannedNode) ProcessNode {
	return ProcessNode{Name: n.Name, Institution: n.Institution, API: n.API,
		HTTP: n.HTTP, Resp: n.Redis, Raft: n.Raft, Data: filepath.Join(n.Dir, "data"), Config: n.Config}
}

func (p *Processes) startAll() error {
	for i := range p.Nodes {
		if err := p.start(&p.Nodes[i]); err != nil {
			return err
		}
	}
	return nil
}

// awaitAll waits until all nodes are ready, and the network has the given number of voters.
func (p *Processes) awaitAll(ctx context.Context, voters int) error {
	for i := range p.Nodes {
		if err := p.awaitReady(ctx, &p.Nodes[i]); err != nil {
			return err
		}
	}
	profile, err := client.LoadProfile(p.Profiles[hubName])
	if err != nil {
		return err
	}
	c, err := client.Dial(profile, "")
	if err != nil {
		return err
	}
	defer c.Close()
	err = awaitVoters(ctx, c, voters)
	if fewVoters, ok := errors.AsType[*fewVotersError](err); ok {
		return p.missingVoterError(fewVoters)
	}
	return err
}

// missingVoterError returns an error about the first planned voter that is not a voter yet. It
// assumes that the plan lists the voters first.
func (p *Processes) missingVoterError(fewVoters *fewVotersError) error {
	n, lastErr := &p.Nodes[0], error(fewVoters)
	isNotVoter := func(n ProcessNode) bool { return !slices.Contains(fewVoters.have, n.Name) }
	if i := slices.IndexFunc(p.Nodes, isNotVoter); i >= 0 && fewVoters.statusErr == nil {
		n, lastErr = &p.Nodes[i], problem.Errorf("it is not a voter yet; %w", fewVoters)
	}
	return &notReadyError{node: n.Name, dir: p.Dir, logFile: n.logFile(), lastErr: lastErr}
}

// logFile returns the path of the node's log file.
func (n *ProcessNode) logFile() string { return filepath.Join(filepath.Dir(n.Config), "node.log") }

// Load loads the network that Up has saved in a directory.
func Load(dir string) (*Processes, error) {
	file := filepath.Join(dir, stateFile)
	text, err := settings.ReadFile(file, maxStateFileBytes)
	if err != nil {
		return nil, problem.Errorf("--dir: %w; start a network there with `risknet testnet up`", err)
	}
	p := &Processes{}
	if err := json.Unmarshal(text, p); err != nil || len(p.Nodes) == 0 || p.Profiles[hubName] == "" {
		return nil, problem.Errorf("--dir: %s is empty or damaged; stop any running nodes (find them with `pgrep -f %s`), remove the directory and start again with `risknet testnet up`", file, filepath.Join(dir, "nodes"))
	}
	p.Dir, err = filepath.Abs(dir)
	return p, err
}

func (p *Processes) save() error {
	text, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	temp := filepath.Join(p.Dir, stateFile+".new")
	if err := writePrivateFile(temp, append(text, '\n')); err != nil {
		return err
	}
	return os.Rename(temp, filepath.Join(p.Dir, stateFile))
}

// Node finds a node by name.
func (p *Processes) Node(name string) (*ProcessNode, error) {
	var names []string
	for i := range p.Nodes {
		if p.Nodes[i].Name == name {
			return &p.Nodes[i], nil
		}
		names = append(names, p.Nodes[i].Name)
	}
	return nil, problem.Errorf("--node: node %q not found; choose from %s", name, strings.Join(names, ", "))
}

// start runs `risknet node run` in a new session, so that the node outlives this process and its
// terminal. The node's output goes to node.log, next to its configuration file. The caller must hold the
// network's lock; see [Processes.update].
func (p *Processes) start(n *ProcessNode) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	log, err := os.OpenFile(n.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	n.awaitPorts()
	cmd := exec.Command(program, "node", "run", "--config", n.Config)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = newSession()
	if p.Prepare != nil {
		p.Prepare(n.Name, cmd)
	}
	if err := cmd.Start(); err != nil {
		return errors.Join(fmt.Errorf("start %s: %w", n.Name, err), log.Close())
	}
	n.PID = cmd.Process.Pid
	go func() { // logs the exit status, if the node exits before we do
		_ = cmd.Wait() // the status is read from ProcessState below
		fmt.Fprintf(log, "%s%d ended: %s\n", exitLinePrefix, cmd.ProcessState.Pid(), cmd.ProcessState)
		_ = log.Close() // an error would lose only that line
	}()
	return p.save()
}

// portWaitTimeout is how long start waits for a node's ports to become free.
const portWaitTimeout = time.Minute

// awaitPorts waits until the node's ports are free. While the node was down, another test network
// may have taken one of them. Such networks are usually short-lived. If a port stays in use, the
// node itself reports the error.
func (n *ProcessNode) awaitPorts() {
	for deadline := time.Now().Add(portWaitTimeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		taken := slices.ContainsFunc([]string{n.Raft, n.API, n.HTTP, n.Resp}, func(address string) bool {
			if address == "" {
				return false
			}
			listener, err := net.Listen("tcp", address)
			if err == nil {
				_ = listener.Close()
			}
			return errors.Is(err, syscall.EADDRINUSE)
		})
		if !taken {
			return
		}
	}
}

// exitLinePrefix begins the line with the exit status, which start appends to the node's log.
const exitLinePrefix = "process "

// awaitReady waits until the node has caught up and can answer checks. If the node exits, the error
// quotes the end of its log.
func (p *Processes) awaitReady(ctx context.Context, n *ProcessNode) error {
	probe, err := newProbe(p.Profiles[hubName], startProbeTimeout)
	if err != nil {
		return err
	}
	lastErr := errors.New("no response yet")
	for {
		err := probe.ready(ctx, n.HTTP)
		if err == nil || errors.Is(err, readiness.ErrNeedsOperator) {
			return nil
		}
		if ctx.Err() == nil {
			lastErr = err
		}
		if _, isOtherCA := errors.AsType[x509.UnknownAuthorityError](err); isOtherCA {
			return problem.Errorf("%s has a certificate that was not issued by this network's CA, so the other nodes reject it; restore its original certificate and key at the paths set in %s, then run: risknet testnet restart --dir %s --node %s", n.Name, n.Config, p.Dir, n.Name)
		}
		if p.hasExited(n) {
			return problem.Errorf("%s exited: %s; the full log is in %s", n.Name, lastLine(n.logFile()), n.logFile())
		}
		select {
		case <-ctx.Done():
			return &notReadyError{node: n.Name, dir: p.Dir, logFile: n.logFile(), lastErr: lastErr}
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// notReadyError means that the wait ended before a node was ready.
type notReadyError struct {
	node, dir, logFile string
	lastErr            error
}

func (e *notReadyError) Error() string {
	return fmt.Sprintf("%s is not ready: %v; the node is still running; check its state with `risknet testnet status --dir %s`, or see its log in %s", e.node, e.lastErr, e.dir, e.logFile)
}

func (e *notReadyError) Unwrap() error { return e.lastErr }

// lastLine returns the last line that a node wrote to its log, followed by its exit status if known.
func lastLine(file string) string {
	text, _ := os.ReadFile(file)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	last := lines[len(lines)-1]
	if len(lines) > 1 && strings.HasPrefix(last, exitLinePrefix) {
		last = lines[len(lines)-2] + " (" + last + ")"
	}
	return last
}

// isAlive reports whether a process exists and is not a zombie. It reads the state before it tests
// for existence. In the opposite order, a zombie that is reaped between the two steps would seem
// alive.
func isAlive(pid int) bool {
	state := processState(pid)
	return pid > 0 && state != "Z" && state != "X" && kill(pid, 0) == nil
}

func isPaused(pid int) bool { return processState(pid) == "T" }

// processState returns the letter for the process's state in /proc, or "" if it cannot be read.
func processState(pid int) string {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	_, after, _ := strings.Cut(string(stat), ") ")
	return after[:min(1, len(after))]
}

// isRunning reports whether the node's process is alive. It compares the command line, because
// another process may have reused the PID. If the command line is empty, as it briefly is during
// exec, only the PID is checked.
func (n *ProcessNode) isRunning() bool {
	if !isAlive(n.PID) {
		return false
	}
	cmdline, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", n.PID))
	if err != nil || len(cmdline) == 0 {
		return isAlive(n.PID)
	}
	return strings.Contains(string(cmdline), n.Config)
}

// Down stops all nodes with SIGTERM. A node that does not exit in time gets SIGKILL.
func (p *Processes) Down() error { return p.update(p.terminateAll) }

func (p *Processes) terminateAll() error {
	var errs []error
	for i := range p.Nodes {
		errs = append(errs, p.terminate(&p.Nodes[i], 15*time.Second))
	}
	return errors.Join(errs...)
}

// terminate sends SIGTERM to a node, and SIGKILL if the node has not exited after the timeout.
func (p *Processes) terminate(n *ProcessNode, timeout time.Duration) error {
	if !n.isRunning() {
		return nil
	}
	_ = kill(n.PID, sigContinue)
	_ = kill(n.PID, syscall.SIGTERM)
	if waitForExit(n.PID, timeout) {
		return nil
	}
	_ = kill(n.PID, syscall.SIGKILL)
	if !waitForExit(n.PID, 5*time.Second) {
		return fmt.Errorf("%s (process %d) did not exit after SIGKILL", n.Name, n.PID)
	}
	return nil
}

func waitForExit(pid int, timeout time.Duration) bool {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); <-time.After(10 * time.Millisecond) {
		if !isAlive(pid) {
			return true
		}
	}
	return !isAlive(pid)
}

// Kill stops a node with SIGKILL.
func (p *Processes) Kill(name string) error {
	n, err := p.signal(name, syscall.SIGKILL)
	if err == nil && !waitForExit(n.PID, 5*time.Second) {
		err = fmt.Errorf("%s (process %d) did not exit after SIGKILL", name, n.PID)
	}
	return err
}

// Pause suspends a node's process until Resume is called.
func (p *Processes) Pause(name string) error {
	_, err := p.signal(name, sigStop)
	return err
}

// Resume continues a paused node.
func (p *Processes) Resume(name string) error {
	_, err := p.signal(name, sigContinue)
	return err
}

func (p *Processes) signal(name string, s syscall.Signal) (*ProcessNode, error) {
	n, err := p.Node(name)
	if err != nil {
		return nil, err
	}
	if !n.isRunning() {
		return n, p.notRunningError(name)
	}
	return n, kill(n.PID, s)
}

// Start starts a stopped node. It does not wait until the node is ready.
func (p *Processes) Start(name string) error {
	return p.updateNode(name, func(n *ProcessNode) error {
		if n.isRunning() {
			return problem.Errorf("%s is already running as process %d", name, n.PID)
		}
		return p.start(n)
	})
}

// Stop shuts a node down cleanly.
func (p *Processes) Stop(name string) error {
	n, err := p.Node(name)
	if err != nil {
		return err
	}
	return p.terminate(n, 15*time.Second)
}

// Runs reports whether a node's process exists.
func (p *Processes) Runs(name string) bool {
	n, err := p.Node(name)
	return err == nil && n.isRunning()
}

func (p *Processes) notRunningError(name string) error {
	return problem.Errorf("%s is not running; start it with `risknet testnet restart --dir %s --node %s`", name, p.Dir, name)
}

// Restart stops a node if it is running, starts it, and returns when it is ready, or when only a person
// can make it ready; see [Processes.Status].
func (p *Processes) Restart(ctx context.Context, name string) error {
	var restarted *ProcessNode
	err := p.updateNode(name, func(n *ProcessNode) error {
		if err := p.terminate(n, 15*time.Second); err != nil {
			return err
		}
		restarted = n
		return p.start(n)
	})
	if err != nil {
		return err
	}
	return p.awaitReady(ctx, restarted)
}

// RestartAll restarts every node, and returns when all are ready. It also works after Down.
func (p *Processes) RestartAll(ctx context.Context) error {
	err := p.update(func() error {
		if err := p.terminateAll(); err != nil {
			return err
		}
		return p.startAll()
	})
	if err != nil {
		return err
	}
	return p.awaitAll(ctx, 1)
}

// Cut disconnects a node from the other nodes. Clients can still reach it.
func (p *Processes) Cut(name string) error { return p.injectFault(name, "cut") }

// Heal reconnects a node after Cut.
func (p *Processes) Heal(name string) error { return p.injectFault(name, "heal") }

// CrashAt makes a node kill itself when it reaches the named crash point for the n-th time from
// now. Only builds with the "faults" tag have crash points.
func (p *Processes) CrashAt(name, point string, n int) error {
	return p.injectFault(name, fmt.Sprintf("crash %s %d", point, n))
}

// injectFault sends a command to the node's fault control socket, and expects the reply "ok".
func (p *Processes) injectFault(name, command string) error {
	n, err := p.Node(name)
	if err != nil {
		return err
	}
	if err = n.sendFault(command); err != nil && !n.isRunning() { // a killed process may keep its socket for a moment
		return p.notRunningError(name)
	}
	return err
}

func (n *ProcessNode) sendFault(command string) error {
	conn, err := net.DialTimeout("unix", n.faultControl(), 2*time.Second)
	if err != nil {
		return fmt.Errorf("%s %s: %w", command, n.Name, err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
	if _, err := fmt.Fprintln(conn, command); err != nil {
		return fmt.Errorf("%s %s: %w", command, n.Name, err)
	}
	answer := make([]byte, 64)
	count, err := conn.Read(answer)
	if err != nil || strings.TrimSpace(string(answer[:count])) != "ok" {
		return fmt.Errorf("%s %s: unexpected reply %q from the node (read error: %v)", command, n.Name, answer[:count], err)
	}
	return nil
}
