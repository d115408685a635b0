package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/peer"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/risk"
)

// If a machine is cloned with its data and certificate, the same node runs twice. Peers connect
// only to the address in the node's membership record, so they cannot reach the clone. If the clone
// were elected, the leader would be unreachable.
//
// Therefore, when a node claims an address that differs from its record, we ask the node at the
// recorded address which raft address it uses. Unless it confirms the new address, we reject raft
// messages from the new address. processHistory finds clones that claim the same address.

// cloneDetector holds the state that is needed to detect cloned nodes.
type cloneDetector struct {
	mu            sync.Mutex
	addressChecks map[claimedAddress]*addressCheck
	runningChecks int // address checks in progress

	histories    map[risk.ID]*processHistory // by node
	logicalClock atomic.Uint64               // see nextLogicalTime
}

// claimedAddress is a raft server id and the unexpected address that the server claims.
type claimedAddress struct{ server, address string }

type addressCheck struct {
	isRunning     bool // a request to the recorded address is in flight
	finishedAt    time.Time
	lastMessageAt time.Time // time of the server's last message
	isAccepted    bool      // messages from this address are accepted
	refusal       error     // why messages are rejected
	isReported    bool      // the alarm was raised
}

const (
	cloneCheckInterval = 2 * time.Second
	cloneAlarmDuration = 30 * time.Second
	maxAddressClaims   = 64
	maxAddressChecks   = 8 // limits concurrent checks, since a peer can claim any address
)

var errAddressUnverified = errors.New("the peer's address differs from its recorded address, and the node at the recorded address has not answered yet")

// cloneError returns an error if a peer may be a clone, in which case its raft messages are
// rejected. It must not block.
func (r *replication) cloneError(peer consensus.Peer, server consensus.Server, address string) error {
	if server.Address != address {
		if err := r.addressError(server.ID, address); err != nil {
			return err
		}
	}
	return r.duplicateError(peer, server.ID)
}

// addressError returns an error if messages from a server's unexpected address must be rejected. It
// returns the cached result, and refreshes it in the background.
func (r *replication) addressError(server, address string) error {
	c := &r.cloneDetector
	c.mu.Lock()
	defer c.mu.Unlock()
	key := claimedAddress{server, address}
	check := c.addressChecks[key]
	if check == nil {
		if c.addressChecks == nil || len(c.addressChecks) >= maxAddressClaims {
			c.addressChecks = map[claimedAddress]*addressCheck{}
		}
		check = &addressCheck{refusal: errAddressUnverified}
		c.addressChecks[key] = check
	}
	now := time.Now()
	check.lastMessageAt = now
	if !check.isRunning && now.Sub(check.finishedAt) >= cloneCheckInterval && c.runningChecks < maxAddressChecks {
		check.isRunning = true
		c.runningChecks++
		go r.checkAddress(key, check)
	}
	if check.isAccepted {
		return nil
	}
	return check.refusal
}

func (r *replication) checkAddress(key claimedAddress, check *addressCheck) {
	refusal := r.verifyClaimedAddress(key)
	r.cloneDetector.mu.Lock()
	defer r.cloneDetector.mu.Unlock()
	r.cloneDetector.runningChecks--
	check.isRunning, check.finishedAt, check.isAccepted, check.refusal = false, time.Now(), refusal == nil, refusal
	if refusal != nil && !check.isReported {
		check.isReported = true
		r.log.Error("alarm", "error", refusal)
	}
}

// verifyClaimedAddress asks the node at the recorded address for its raft address, and returns an
// error unless it matches the claimed address. Older releases do not report their address, so their
// claims are accepted.
func (r *replication) verifyClaimedAddress(key claimedAddress) error {
	id, _, err := parseServerID(key.server)
	if err != nil {
		return err
	}
	nodes, err := r.store.Nodes()
	if err != nil {
		return err
	}
	index := slices.IndexFunc(nodes, func(r *risk.NodeRecord) bool { return r.Node == id })
	if index < 0 {
		return nil // raftPeer.SpeaksFor handles servers without a record
	}
	record := nodes[index]
	ctx, cancel := context.WithTimeout(context.Background(), nodeStatusTimeout)
	defer cancel()
	conn, err := r.peers.dial(addressOf(record))
	if err != nil {
		return err
	}
	resp, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
	switch {
	case err != nil:
		return alarmkind.Moved.Errorf("%s connects from the address %s, but does not answer at its recorded address, %s. The other nodes ignore it. If the node has moved, ask the hub to change its record (risknet node move --node %s)", record.Name, key.address, record.Raft, record.Name)
	case resp.Raft == "" || resp.Raft == key.address:
		return nil
	}
	return alarmkind.RunsTwice.Errorf("%s runs twice: at %s (its recorded address) and at %s. One is a copy of the other. Stop the process at %s and delete its data and anchor directories. The other nodes ignore that process", record.Name, resp.Raft, key.address, key.address)
}

// alarms returns the recent alarms about cloned nodes. If a clone was detected both by its address
// and by its process id, only the address alarm is returned.
func (c *cloneDetector) alarms() (raised []error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasAddressAlarm := map[risk.ID]bool{}
	for key, check := range c.addressChecks {
		if check.isReported && !check.isAccepted && time.Since(check.lastMessageAt) < cloneAlarmDuration {
			raised = append(raised, check.refusal)
			node, _, _ := parseServerID(key.server) // cannot fail, because raft knows the server
			hasAddressAlarm[node] = true
		}
	}
	for node, history := range c.histories {
		if history.isReported && !hasAddressAlarm[node] && time.Since(history.provenAt) < cloneAlarmDuration {
			raised = append(raised, history.duplicateAlarm)
		}
	}
	return raised
}

// If a machine is cloned, two processes run as the same node. The clone may even appear under the
// original's IP address, for example behind NAT. It can connect to peers, but connections from
// peers reach only the original. So when a process opens a raft connection, we call the address in
// that node's membership record, and compare the process that answers there with the caller.
//
// A mismatch alone proves nothing, because the node may have restarted while connections of the old
// process linger. But a process that was replaced by a restart never sends anything again. So if we
// see one process, then another, and then the first again, one of them is a clone. A cloneDetector
// keeps this history for each node.

// processHistory tracks the order in which the processes of one node were seen alive. A process is
// seen alive when it opens a connection or answers a request.
type processHistory struct {
	newest    process          // the process most recently seen alive
	lastAlive uint64           // latest logical time at which newest was seen
	earlier   map[process]bool // processes seen before newest

	recordedProcess   process    // the process that answers at the recorded address
	isRecordedGuessed bool       // the address did not respond, so recordedProcess is a guess
	askedAt           time.Time  // when the recorded address was last queried
	conns             []net.Conn // recent connections opened by the recorded process

	duplicateAlarm error     // the alarm, or nil
	provenAt       time.Time // when two processes last alternated
	isReported     bool      // the alarm was raised
}

const (
	maxEarlierProcesses = 64
	maxRecordedConns    = 16 // the per-peer limit of package consensus
	// cloneConnLifetime is how long a clone's connection stays open, so that the clone receives the
	// error. A later reconnection proves that the clone is still alive.
	cloneConnLifetime = time.Second
)

var errDuplicate = errors.New("a different process answers at this node's recorded address")

// nextLogicalTime advances a logical clock and returns its new value. Unlike wall-clock times, its
// values order events without ties.
func (c *cloneDetector) nextLogicalTime() uint64 { return c.logicalClock.Add(1) }

// recordAlive records that p was alive between the logical times began and ended. It reports
// whether p has reappeared after a different process was seen.
func (history *processHistory) recordAlive(p process, began, ended uint64) (hasReappeared bool) {
	if p == history.newest {
		history.lastAlive = ended
		return false
	}
	if began <= history.lastAlive {
		return false // the order of the two processes is unknown
	}
	if history.newest != (process{}) { // zero means an older release with no process id
		if len(history.earlier) >= maxEarlierProcesses {
			clear(history.earlier)
		}
		history.earlier[history.newest] = true
	}
	hasReappeared = history.earlier[p]
	history.newest, history.lastAlive = p, ended
	return hasReappeared
}

func (c *cloneDetector) historyOf(node risk.ID) *processHistory {
	if c.histories == nil {
		c.histories = map[risk.ID]*processHistory{}
	}
	if c.histories[node] == nil {
		c.histories[node] = &processHistory{earlier: map[process]bool{}}
	}
	return c.histories[node]
}

// isDuplicateCaller reports whether conn comes from a different process than the process at the
// node's recorded address. It may query that address. callerProcess is known to have been alive
// after the logical time aliveAfter.
func (r *replication) isDuplicateCaller(ctx context.Context, nodeIdentity identity.Identity, callerProcess process, aliveAfter uint64, conn *tls.Conn) bool {
	record := r.findPeerRecord(func(record *risk.NodeRecord) bool {
		return record.Name == nodeIdentity.Name && record.Institution == nodeIdentity.Institution
	})
	if record == nil {
		return false // raftPeer.SpeaksFor handles nodes without a record
	}
	if !r.isDuplicateProcess(ctx, record, callerProcess, aliveAfter, conn.RemoteAddr()) {
		r.cloneDetector.rememberConn(record.Node, conn.NetConn())
		return false
	}
	time.AfterFunc(cloneConnLifetime, func() { _ = conn.NetConn().Close() })
	return true
}

// rememberConn tracks a connection, so that it can be closed if a different process later answers
// at the recorded address.
func (c *cloneDetector) rememberConn(node risk.ID, conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	history := c.historyOf(node)
	if len(history.conns) >= maxRecordedConns {
		history.conns = slices.Delete(history.conns, 0, 1)
	}
	history.conns = append(history.conns, conn)
}

// findPeerRecord returns the first record of another node that satisfies matches, or nil.
func (r *replication) findPeerRecord(matches func(*risk.NodeRecord) bool) *risk.NodeRecord {
	nodes, err := r.store.Nodes()
	if err != nil {
		return nil // treated like a missing record
	}
	index := slices.IndexFunc(nodes, func(record *risk.NodeRecord) bool { return record.Node != r.id && matches(record) })
	if index < 0 {
		return nil
	}
	return nodes[index]
}

// isDuplicateProcess reports whether callerProcess differs from the process at the node's recorded
// address. callerProcess is known to have been alive after the logical time aliveAfter.
func (r *replication) isDuplicateProcess(ctx context.Context, record *risk.NodeRecord, callerProcess process, aliveAfter uint64, from net.Addr) (isDuplicate bool) {
	c := &r.cloneDetector
	c.mu.Lock()
	history := c.historyOf(record.Node)
	hasReappeared := history.recordAlive(callerProcess, aliveAfter, c.nextLogicalTime())
	isRecorded := history.recordedProcess == callerProcess
	c.mu.Unlock()
	if isRecorded {
		return false
	}
	recordedHasReappeared, err := r.queryRecordedProcess(ctx, record)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil && !history.earlier[callerProcess] {
		history.recordedProcess, history.isRecordedGuessed, history.askedAt = callerProcess, true, time.Now()
	}
	if history.recordedProcess == callerProcess {
		return false
	}
	if hasReappeared || recordedHasReappeared {
		history.provenAt = time.Now()
		if err == nil {
			history.setDuplicate(runsTwiceError(record, history.recordedProcess, callerProcess, from))
		}
	}
	return true
}

// queryRecordedProcess finds out which process answers at the recorded address. It reports whether
// that process has reappeared after a different process was seen.
func (r *replication) queryRecordedProcess(ctx context.Context, record *risk.NodeRecord) (hasReappeared bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	conn, err := r.peers.dial(addressOf(record))
	if err != nil {
		return false, err
	}
	c := &r.cloneDetector
	began := c.nextLogicalTime()
	resp, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
	if err != nil {
		return false, err
	}
	c.mu.Lock()
	history, responder := c.historyOf(record.Node), parseProcess(resp.Process)
	hasReappeared = history.recordAlive(responder, began, c.nextLogicalTime())
	delete(history.earlier, responder)
	var oldConns []net.Conn
	if history.recordedProcess != responder {
		oldConns, history.conns = history.conns, nil
	}
	history.recordedProcess, history.isRecordedGuessed = responder, false
	c.mu.Unlock()
	for _, conn := range oldConns {
		_ = conn.Close() // a live process will reconnect
	}
	return hasReappeared, nil
}

func (history *processHistory) setDuplicate(err error) {
	if history.duplicateAlarm == nil || history.duplicateAlarm.Error() != err.Error() {
		history.duplicateAlarm, history.isReported = err, false
	}
}

func runsTwiceError(record *risk.NodeRecord, recorded, second process, from net.Addr) error {
	host, _, err := net.SplitHostPort(from.String())
	if err != nil {
		host = from.String()
	}
	return alarmkind.RunsTwice.Errorf("%s runs twice: one process (started at %s) answers at the recorded address %s, and another (started at %s) connects from %s. One is a copy of the other. Stop the process started at %s and delete its data and anchor directories. The other nodes ignore that process",
		record.Name, recorded.startTime(), record.API, second.startTime(), host, second.startTime())
}

// duplicateError returns an error if the peer is a clone whose messages must be rejected.
func (r *replication) duplicateError(peer consensus.Peer, server string) error {
	node, _, err := parseServerID(server)
	if err != nil {
		return err
	}
	c := &r.cloneDetector
	c.mu.Lock()
	defer c.mu.Unlock()
	history := c.histories[node]
	if history == nil {
		return nil // older releases send no process id
	}
	if p, ok := peer.(raftPeer); !ok || !p.isDuplicate {
		r.retryRecordedProcess(history, node)
		return nil
	}
	return history.report(r.log)
}

// report returns the error for a suspected clone. If the clone is proven, it also raises the alarm.
func (history *processHistory) report(log *slog.Logger) error {
	if history.duplicateAlarm == nil {
		return errDuplicate
	}
	if !history.isReported {
		history.isReported = true
		log.Error("alarm", "error", history.duplicateAlarm)
	}
	return history.duplicateAlarm
}

// retryRecordedProcess repeats queryRecordedProcess in the background if the recorded address has
// not answered yet. The caller must hold cloneDetector.mu.
func (r *replication) retryRecordedProcess(history *processHistory, node risk.ID) {
	c := &r.cloneDetector
	if !history.isRecordedGuessed || time.Since(history.askedAt) < cloneCheckInterval || c.runningChecks >= maxAddressChecks {
		return
	}
	record := r.findPeerRecord(func(record *risk.NodeRecord) bool { return record.Node == node })
	if record == nil {
		return
	}
	history.askedAt = time.Now()
	c.runningChecks++
	go func() {
		_, _ = r.queryRecordedProcess(context.Background(), record) // a later call retries on failure
		c.mu.Lock()
		defer c.mu.Unlock()
		c.runningChecks--
	}()
}

// If a machine is cloned, two processes run as the same node. Peers normally detect a clone when it
// opens a raft connection, but some clones never do, for example while they wait for the leader to
// add them. So a node that is not ready asks its peers whether they know of another process with
// its id.

// askPeersAboutClone asks some peers whether this node is running twice, and raises an alarm
// if so.
//
// A peer must be able to tell a clone from a process that has since exited. So each response
// contains the peer's logical time, and the next request echoes it to prove that this process was
// still alive after that time. peerClocks holds the last time received from each peer.
func (r *recovery) askPeersAboutClone(ctx context.Context, peerClocks map[nodeAddress]uint64) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	var duplicateErr error
	for _, address := range r.peerDirectory.someAddresses() {
		mu.Lock()
		request := &apiv1.NodeStatusRequest{Node: r.id.String(), Process: r.process.String(), After: peerClocks[address]}
		mu.Unlock()
		wg.Go(func() {
			conn, err := r.peers.dial(address)
			if err != nil {
				return
			}
			resp, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, request)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if peerClocks[address] = resp.Moment; resp.Twice != "" { // alarm text, if this node runs twice
				duplicateErr = errors.New(resp.Twice)
			}
		})
	}
	wg.Wait()
	if lastErr := loadError(&r.cloneAlarm); duplicateErr != nil && (lastErr == nil || lastErr.Error() != duplicateErr.Error()) {
		r.log.Error("alarm", "error", duplicateErr)
	}
	r.cloneAlarm.Store(&duplicateErr)
}

// answerCloneQuery handles a request from askPeersAboutClone.
func (r *replication) answerCloneQuery(ctx context.Context, req *apiv1.NodeStatusRequest, resp *apiv1.NodeStatusResponse) {
	grpcPeer, ok := peer.FromContext(ctx)
	nodeIdentity, callerProcess := callerOf(ctx), parseProcess(req.Process)
	if !ok || nodeIdentity.Role != identity.RoleNode || callerProcess == (process{}) {
		return
	}
	record := r.findPeerRecord(func(node *risk.NodeRecord) bool {
		return node.Node.String() == req.Node && node.Name == nodeIdentity.Name && node.Institution == nodeIdentity.Institution
	})
	if record == nil {
		return
	}
	isDuplicate := r.isDuplicateProcess(ctx, record, callerProcess, req.After, grpcPeer.Addr)
	c := &r.cloneDetector
	c.mu.Lock()
	defer c.mu.Unlock()
	if history := c.historyOf(record.Node); isDuplicate && history.duplicateAlarm != nil {
		resp.Twice = history.report(r.log).Error()
	}
	resp.Moment = c.nextLogicalTime()
}

// process identifies one run of a node. A cloned machine has the same node id, keys and data as the
// original, but a different process.
type process struct {
	started int64  // Unix milliseconds
	number  uint64 // random
}

func newProcess(now time.Time) process { return process{now.UnixMilli(), rand.Uint64()} }

// String returns the wire format: the start time, a hyphen, and the number in hexadecimal.
func (p process) String() string { return fmt.Sprintf("%d-%016x", p.started, p.number) }

// parseProcess parses the output of String. It returns zero for any other input, including the
// empty string that older releases send.
func parseProcess(text string) process {
	started, number, _ := strings.Cut(text, "-")
	millis, err := strconv.ParseInt(started, 10, 64)
	if err != nil {
		return process{}
	}
	random, err := strconv.ParseUint(number, 16, 64)
	if err != nil {
		return process{}
	}
	return process{millis, random}
}

// startTime returns the start time in human-readable form.
func (p process) startTime() string {
	if p == (process{}) {
		return "an unknown time" // older releases do not send it
	}
	return time.UnixMilli(p.started).UTC().Format("2006-01-02 15:04:05 UTC")
}

// processProtocol is the prefix of an ALPN protocol name that identifies a process. A node that
// opens a raft connection offers this name in the TLS handshake, to tell the peer which process is
// calling. Older releases ignore the name.
const processProtocol = "risknet-process/"

func (p process) protocol() string { return processProtocol + p.String() }

// acceptProcessIDs makes a raft listener accept ALPN names that start with processProtocol.
func acceptProcessIDs(config *tls.Config) *tls.Config {
	getConfig := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		config, err := getConfig(hello)
		if err == nil {
			config.NextProtos = acceptedProtocols(hello.SupportedProtos)
		}
		return config, err
	}
	return config
}

func acceptedProtocols(protocols []string) []string {
	for _, p := range protocols {
		if strings.HasPrefix(p, processProtocol) {
			return []string{p}
		}
	}
	return nil
}

// peerProcess returns the process that opened a connection, or zero if it is unknown.
func peerProcess(state tls.ConnectionState) process {
	text, _ := strings.CutPrefix(state.NegotiatedProtocol, processProtocol)
	return parseProcess(text)
}
