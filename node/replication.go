package node

import (
	"cmp"
	"sync/atomic"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/replica/alarms"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// replication uses raft to put the commands of all nodes in a single order. Its methods are spread
// over these files:
//
//   - raft.go runs the raft replica on the store, through package statemachine.
//   - members.go keeps the raft configuration in line with the node records.
//   - raftpeer.go and clones.go verify that each server id is used only by its owner.
//   - commands.go and peers.go propose commands, or forward them to the leader.
//   - promise.go and resubmit.go propose a command again if raft dropped it after the client was
//     told that it had been accepted.
//   - importpace.go slows down imports while a follower lags.
//   - clocks.go compares the voters' clocks, and ledgertime.go guards the ledger's time.
//   - otherleader.go detects peers that follow a different leader.
type replication struct {
	*base
	recovery             *recovery
	disk                 *disk
	store                *store.Store
	checker              *check.Checker
	checkpoints          *checkpoints // holds this node's signing key
	secrets              []serving.TokenKey
	institutionLeftError func() error // fails if this node's institution has left the network

	raft      *consensus.Replica
	raftReady chan struct{} // closed when raft has started

	clocks         *clocks
	cloneDetector  cloneDetector
	announcedNodes announcedNodes // new nodes reported by peers
	importPace     importPace
	lastAlarms     alarms.LastAlarms

	clockSetBack  atomic.Bool   // the next command's timestamp may go backwards
	rejectedStamp atomic.Int64  // Unix milliseconds; zero once a leader has confirmed the data
	nodesChanged  chan struct{} // signaled when node records change
	dropped       chan struct{} // signaled when there are commands to resubmit
}

// newReplication requires an open store. Call startRaft to start replicating.
func newReplication(b *base, rec *recovery, d *disk, s *store.Store, checker *check.Checker, checkpoints *checkpoints, secrets []serving.TokenKey, membershipError func() error) *replication {
	r := &replication{base: b, recovery: rec, disk: d, store: s, checker: checker, checkpoints: checkpoints, secrets: secrets, institutionLeftError: membershipError,
		raftReady: make(chan struct{}), nodesChanged: make(chan struct{}, 1), dropped: make(chan struct{}, 1)}
	r.clocks = &clocks{base: b, voters: r.knownVoters}
	r.cloneDetector.logicalClock.Store(uint64(b.now().UnixNano())) // exceeds all values used before the restart
	return r
}

// head returns the ledger size and root hash that payment checks currently see.
func (r *replication) head() risk.Head { return r.checker.Load().Head }

// signalNodesChanged wakes up syncMembers after the node records change.
func (r *replication) signalNodesChanged() {
	select {
	case r.nodesChanged <- struct{}{}:
	default: // already signaled
	}
}

// unfitToLead returns an error if this node should not be the leader, because its clock is wrong or
// its institution has left the network.
func (r *replication) unfitToLead() error {
	if r.clocks.aheadNanos.Load() == 0 {
		return cmp.Or(r.clocks.contradictedJumpError(), r.institutionLeftError())
	}
	return loadError(&r.clocks.skewAlarm)
}

// alarms returns the replication problems that require an operator. An element may be nil.
func (r *replication) alarms() []error {
	raised := append(r.cloneDetector.alarms(), r.clocks.contradictedJumpError(), r.ledgerAheadError(), r.rejectedStampError())
	if !r.raft.Ready() {
		return raised
	}
	raised = append(raised, r.clocks.twoClocksAlarm()...)
	for _, text := range r.lastAlarms.Alarms() {
		raised = append(raised, alarmkind.LastWords.Errorf("%s", text))
	}
	return raised
}
