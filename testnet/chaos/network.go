//go:build chaos

package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

// staleAfter is how long a node may be out of contact with the leader before its answers are marked
// stale. It is short, so that a fault of a few seconds exceeds it.
const staleAfter = 3 * time.Second

// network is a running test network: the node processes, their clients, and a Witness, which
// verifies the nodes' answers. One goroutine injects faults. The status pollers and the load
// generator use the network concurrently.
type network struct {
	*testnet.Processes
	dir            string
	writePause     time.Duration
	voters         int // planned number of voters
	witness        *Witness
	history        *History // reads and writes of the current run
	keyring        *token.Keyring
	clientsByNode  map[string]*client.Client // clients with the hub operator's identity
	nextCrashPoint map[string]string         // by node: the crash point to enable at its next start
	programs       map[string]string         // by node: a different binary to use at its next start
	authors        []*client.Author          // one per node; they sign and send the test's commands
	httpClient     *http.Client
	runsStarted    int

	mu              sync.Mutex
	faultChanges    map[string]int  // by node: how often failureExpected was set or cleared
	failureExpected map[string]bool // by node: whether it may fail to answer now
	pids            map[string]int
	logs            map[string]*nodeLog
	peaks           Peaks
	toleratedCrash  string // crash log lines with this prefix are not violations

	stop    context.CancelFunc
	pollers sync.WaitGroup
}

// networkOptions describes the network that a fault is tested on.
type networkOptions struct {
	nodes, voters int
	writePause    time.Duration // between a writer's commands; zero means writerPause
	tune          func(*config.Config)
	hosts         []string
	prepare       func(node string, cmd *exec.Cmd)

	institutions     []string // by node; nil means the hub, and then one member per node
	hasDefaultMaxAge bool     // instead of staleAfter
}

// startNetwork starts the nodes, and a status poller for each of them.
func startNetwork(ctx context.Context, program, dir string, opts networkOptions) (*network, error) {
	stale := config.Default().Stale
	if !opts.hasDefaultMaxAge {
		stale.MaxAge = staleAfter
	}
	tune := func(c *config.Config) {
		c.Stale.MaxAge = stale.MaxAge
		if opts.tune != nil {
			opts.tune(c)
		}
	}
	nextCrashPoint, programs := map[string]string{}, map[string]string{}
	prepare := func(name string, cmd *exec.Cmd) {
		cmd.Path = cmp.Or(programs[name], program)
		cmd.Args[0] = cmd.Path
		cmd.Env = append(os.Environ(), "GOTRACEBACK=all", "GOMEMLIMIT=512MiB", "RISKNET_CRASH_AT="+nextCrashPoint[name])
		if opts.prepare != nil {
			opts.prepare(name, cmd)
		}
	}
	startCtx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	p, err := testnet.Up(startCtx, testnet.Options{Dir: dir, Nodes: opts.nodes, Voters: opts.voters, Rules: industry.Source,
		Institutions: opts.institutions, Tune: tune, Hosts: opts.hosts, Prepare: prepare, Now: time.Now()})
	if err != nil {
		return nil, err
	}
	n := &network{Processes: p, dir: dir, writePause: cmp.Or(opts.writePause, writerPause), voters: opts.voters, nextCrashPoint: nextCrashPoint, programs: programs, witness: NewWitness(stale.MaxAgeWhenCutOff()), history: NewHistory(), clientsByNode: map[string]*client.Client{},
		faultChanges: map[string]int{}, failureExpected: map[string]bool{}, pids: map[string]int{}, logs: map[string]*nodeLog{}}
	if err := n.connect(ctx); err != nil {
		return nil, errors.Join(err, n.shutDown())
	}
	pollCtx, stop := context.WithCancel(context.Background())
	n.stop = stop
	for _, name := range n.names() {
		n.pollers.Go(func() { n.poll(pollCtx, name) })
	}
	return n, nil
}

// connect opens a client to each node. It also creates one author for each node, which signs and
// sends the commands of the load.
func (n *network) connect(ctx context.Context) error {
	hub, err := client.LoadProfile(n.Profiles["hub"])
	if err != nil {
		return err
	}
	for _, p := range n.Nodes {
		n.pids[p.Name] = p.PID
		n.logs[p.Name] = &nodeLog{path: filepath.Join(filepath.Dir(p.Config), "node.log")}
		if n.clientsByNode[p.Name], err = client.Dial(hub, p.API); err != nil {
			return err
		}
	}
	n.httpClient = &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{TLSClientConfig: n.clientsByNode["n1"].TLSConfig(), DisableKeepAlives: true}}
	if err := n.fetchKeys(ctx); err != nil {
		return err
	}
	for i := range n.Nodes {
		profile, err := client.LoadProfile(n.Profiles[n.Nodes[i].Institution])
		if err != nil {
			return err
		}
		c, err := client.Dial(profile, n.Nodes[i].API)
		if err != nil {
			return err
		}
		author, err := client.NewAuthor(ctx, c)
		if err != nil {
			return err
		}
		author.To = &shortTimeoutClient{c}
		n.authors = append(n.authors, author)
	}
	return nil
}

// shortTimeoutClient is a client with a shorter timeout for Submit, so that a writer soon moves on
// from a hanging node to the next node.
type shortTimeoutClient struct{ *client.Client }

// Submit makes one attempt to submit a command.
func (h *shortTimeoutClient) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
	defer cancel()
	return h.Client.Submit(ctx, in)
}

// fetchKeys fetches the network's keys for hashing identifiers into tokens.
func (n *network) fetchKeys(ctx context.Context) error {
	p := n.Nodes[0]
	conn, err := n.clientsByNode[p.Name].Conn(p.API)
	if err != nil {
		return err
	}
	in, err := apiv1.NewTokensClient(conn).Keyring(ctx, &apiv1.KeyringRequest{})
	if err != nil {
		return err
	}
	var keys []token.Key
	for _, k := range in.Keys {
		keys = append(keys, token.NewKey(risk.Epoch(k.Epoch), [32]byte(k.Secret)))
	}
	n.keyring, err = token.NewKeyring(keys...)
	return err
}

func (n *network) names() []string {
	var names []string
	for i := range n.Nodes {
		names = append(names, n.Nodes[i].Name)
	}
	return names
}

// shutDown stops the pollers and the nodes. It keeps the network's files.
func (n *network) shutDown() error {
	if n.stop != nil {
		n.stop()
	}
	n.pollers.Wait()
	for _, c := range n.clientsByNode {
		c.Close()
	}
	return n.Down()
}

// expectFailures marks nodes as targets of a fault. From now on, their failure to answer is not a
// violation.
func (n *network) expectFailures(names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range names {
		n.faultChanges[name]++
		n.failureExpected[name] = true
	}
}

// expectAnswers undoes expectFailures: the nodes must answer again.
func (n *network) expectAnswers(names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range names {
		n.faultChanges[name]++
		n.failureExpected[name] = false
	}
}

// tolerateCrash allows a process to log a crash message that begins with prefix.
func (n *network) tolerateCrash(prefix string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.toleratedCrash = prefix
}

func (n *network) isToleratedCrash(line string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.toleratedCrash != "" && strings.HasPrefix(line, n.toleratedCrash)
}

// faultState reports whether a node may fail now, and how often that has changed. If the count
// differs between two calls, a fault began or ended in between.
func (n *network) faultState(name string) (count int, failureExpected bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.faultChanges[name], n.failureExpected[name]
}

// kill sends SIGKILL to the nodes, all at once.
func (n *network) kill(names ...string) error {
	n.expectFailures(names...)
	errs := make([]error, len(names))
	var group sync.WaitGroup
	for i, name := range names {
		group.Go(func() { errs[i] = n.Kill(name) })
	}
	group.Wait()
	return errors.Join(errs...)
}

// startNodes starts stopped nodes and waits until they are ready. From then on, they must answer
// again.
func (n *network) startNodes(ctx context.Context, names ...string) error {
	for _, name := range names {
		if err := n.startProcess(name); err != nil {
			return err
		}
	}
	for _, name := range names {
		if err := n.awaitReady(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// startProcess starts a node's process. It first waits up to five seconds for the previous process
// to exit, because a killed process keeps its files open until its last thread has ended.
func (n *network) startProcess(name string) error {
	oldPID := n.pid(name)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = retryUntilOK(ctx, 5*time.Millisecond, func() error {
		if syscall.Kill(oldPID, 0) == nil {
			return fmt.Errorf("process %d is still running", oldPID)
		}
		return nil
	})
	n.mu.Lock()
	defer n.mu.Unlock()
	err := n.Start(name)
	if p, lookupErr := n.Node(name); lookupErr == nil {
		n.pids[name] = p.PID
	}
	return err
}

// setCrashPoint makes a node kill itself at the named place in the code after its next start.
func (n *network) setCrashPoint(name, point string) { n.nextCrashPoint[name] = point }

func (n *network) pid(name string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.pids[name]
}

// awaitReady waits until a node is ready. From then on, the node must answer again.
func (n *network) awaitReady(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, 60*time.Second)
	defer cancel()
	err := retryUntilOK(ctx, 50*time.Millisecond, func() error {
		status, err := n.nodeStatus(ctx, name)
		switch {
		case err != nil && !n.Runs(name):
			return fmt.Errorf("exited: %s", n.logs[name].lastLines())
		case err != nil:
			return err
		case !status.Ready:
			return errors.New("not ready")
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	n.expectAnswers(name)
	return nil
}

// nodeStatus asks a node for its own status.
func (n *network) nodeStatus(ctx context.Context, name string) (*apiv1.NodeStatusResponse, error) {
	p, err := n.Node(name)
	if err != nil {
		return nil, err
	}
	conn, err := n.clientsByNode[name].Conn(p.API)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
}

// leader waits until a node reports that it is the leader, and returns its name.
func (n *network) leader(ctx context.Context) (string, error) {
	var leader string
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	err := retryUntilOK(ctx, 50*time.Millisecond, func() error {
		for _, name := range n.names() {
			if status, err := n.nodeStatus(ctx, name); err == nil && status.Role == "leader" {
				leader = name
				return nil
			}
		}
		return errors.New("no node is the leader")
	})
	return leader, err
}

// retryUntilOK calls try at each interval, until try returns nil or ctx ends.
func retryUntilOK(ctx context.Context, interval time.Duration, try func() error) error {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		case <-ticker.C:
		}
	}
}

// nodeLog reads a node's log file. Only the node's poller may call newLines or access the reopens
// field. The other methods keep no state, so any goroutine may call them.
type nodeLog struct {
	path        string
	offset      int64
	partialLine string
	reopens     int // how often the node restarted itself within the same process
}

// newLines returns the complete lines that were logged since the last call.
func (l *nodeLog) newLines() []string {
	file, err := os.Open(l.path)
	if err != nil {
		return nil
	}
	defer file.Close()
	buffer := make([]byte, 1<<20)
	count, _ := file.ReadAt(buffer, l.offset)
	l.offset += int64(count)
	lines := strings.Split(l.partialLine+string(buffer[:count]), "\n")
	l.partialLine = lines[len(lines)-1]
	return lines[:len(lines)-1]
}

func (l *nodeLog) readAll() string {
	text, _ := os.ReadFile(l.path)
	return string(text)
}

// errorLine returns the last fatal error or panic in the log, or "" if there is none.
func (l *nodeLog) errorLine() string {
	found := ""
	for line := range strings.SplitSeq(l.readAll(), "\n") {
		if strings.HasPrefix(line, "risknet: ") || strings.HasPrefix(line, "fatal error: ") || strings.HasPrefix(line, "panic: ") {
			found = line
		}
	}
	return found
}

// lastLines returns the last three lines of the log, joined into one.
func (l *nodeLog) lastLines() string {
	lines := strings.Split(strings.TrimSpace(l.readAll()), "\n")
	return strings.Join(lines[max(0, len(lines)-3):], " / ")
}

// crashPointHits counts how often nodes killed themselves at each crash point.
func (n *network) crashPointHits() map[string]int {
	hits := map[string]int{}
	for _, name := range n.names() {
		for line := range strings.SplitSeq(n.logs[name].readAll(), "\n") {
			if _, point, found := strings.Cut(line, "crash point hit: "); found {
				hits[point]++
			}
		}
	}
	return hits
}

// diskMiB returns the disk space that the files below dir occupy.
func diskMiB(dir string) int {
	var sum int64
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // a deleted file uses no disk space
		}
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			sum += allocated(info)
		}
		return nil
	})
	return int(sum >> 20)
}

func namesExcept(names []string, excluded ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(excluded, name) })
}
