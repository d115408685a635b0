package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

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
func (r *replication) isDuplicateCaller(ctx context.Context, nodeIdentity Identity, callerProcess process, aliveAfter uint64, conn *tls.Conn) bool {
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
	return fmt.Errorf("%s runs twice: one process (started at %s) answers at the recorded address %s, and another (started at %s) connects from %s. One is a copy of the other. Stop the process started at %s and delete its data and anchor directories. The other nodes ignore that process",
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
