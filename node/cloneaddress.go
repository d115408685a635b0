package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// If a machine is cloned with its data and certificate, the same node runs twice. Peers connect
// only to the address in the node's membership record, so they cannot reach the clone. If the clone
// were elected, the leader would be unreachable.
//
// Therefore, when a node claims an address that differs from its record, we ask the node at the
// recorded address which raft address it uses. Unless it confirms the new address, we reject raft
// messages from the new address. See cloneprocess.go for clones that claim the same address.

// cloneDetector holds the state that is needed to detect cloned nodes.
type cloneDetector struct {
	mu            sync.Mutex
	addressChecks map[claimedAddress]*addressCheck
	runningChecks int // address checks in progress

	histories    map[risk.ID]*processHistory // by node; see cloneprocess.go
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
		return fmt.Errorf("%s connects from the address %s, but does not answer at its recorded address, %s. The other nodes ignore it. If the node has moved, ask the hub to change its record (risknet node move --node %s)", record.Name, key.address, record.Raft, record.Name)
	case resp.Raft == "" || resp.Raft == key.address:
		return nil
	}
	return fmt.Errorf("%s runs twice: at %s (its recorded address) and at %s. One is a copy of the other. Stop the process at %s and delete its data and anchor directories. The other nodes ignore that process", record.Name, resp.Raft, key.address, key.address)
}

// alarms returns the recent alarms about cloned nodes. If a clone was detected both by its address
// and by its process id, only the address alarm is returned.
func (c *cloneDetector) alarms() (messages []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasAddressAlarm := map[risk.ID]bool{}
	for key, check := range c.addressChecks {
		if check.isReported && !check.isAccepted && time.Since(check.lastMessageAt) < cloneAlarmDuration {
			messages = append(messages, check.refusal.Error())
			node, _, _ := parseServerID(key.server) // cannot fail, because raft knows the server
			hasAddressAlarm[node] = true
		}
	}
	for node, history := range c.histories {
		if history.isReported && !hasAddressAlarm[node] && time.Since(history.provenAt) < cloneAlarmDuration {
			messages = append(messages, history.duplicateAlarm.Error())
		}
	}
	return messages
}
