package node

import (
	"sync/atomic"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/node/alarms"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// replication brings the commands of all nodes into one order, with raft:
//
//   - raft.go: runs the raft replica on the store, through package statemachine
//   - members.go, serverchanges.go: make the servers of raft match the node records
//   - raftpeer.go, copies.go, twice.go: verify that each server id is used by the right node, and only once
//   - commands.go, peers.go: propose a command if this node is the leader, or forward the command to the leader
//   - promise.go, resubmit.go: propose a promised command again if it was removed from the log
//   - importpace.go: delays imports while a follower lags
//   - clocks.go: compares the voters' clocks
//   - otherleader.go: finds out whether other nodes follow another leader
type replication struct {
	*base
	recovery    *recovery
	disk        *disk
	store       *store.Store
	checker     *check.Checker
	checkpoints *checkpoints // has the key for signing promises
	secrets     []TokenKey
	barredError func() error // returns an error if this node's institution must not lead

	raft      *consensus.Replica
	raftReady chan struct{} // closed when raft has started

	clocks     *clocks
	copies     copies
	learned    learned
	importPace importPace
	lastAlarms alarms.LastAlarms

	clockSetBack atomic.Bool   // the next command can get an earlier time
	nodesChanged chan struct{} // has a value if the node records have changed
	dropped      chan struct{} // has a value if there are commands to resubmit
}

// newReplication is called when the store is open. startRaft must be called later.
func newReplication(b *base, rec *recovery, d *disk, s *store.Store, view *check.Checker, checkpoints *checkpoints, secrets []TokenKey, barredError func() error) *replication {
	r := &replication{base: b, recovery: rec, disk: d, store: s, checker: view, checkpoints: checkpoints, secrets: secrets, barredError: barredError,
		raftReady: make(chan struct{}), nodesChanged: make(chan struct{}, 1), dropped: make(chan struct{}, 1)}
	r.clocks = &clocks{base: b, voters: r.knownVoters}
	r.copies.moments.Store(uint64(b.now().UnixNano())) // higher than all moments of the last process
	return r
}

// head returns the size and the root hash of the ledger that checks use now.
func (r *replication) head() risk.Head { return r.checker.Load().Head }

// signalNodesChanged is called when node records have changed. It makes syncMembers compare raft's
// servers with them.
func (r *replication) signalNodesChanged() {
	select {
	case r.nodesChanged <- struct{}{}:
	default: // there is a signal already
	}
}

// unfitToLead returns an error if this node should not be the leader, because its clock is wrong or its institution
// must not lead.
func (r *replication) unfitToLead() error {
	if r.clocks.aheadNanos.Load() == 0 {
		return r.barredError()
	}
	return loadError(&r.clocks.wrong)
}

// alarms returns the problems of this part of the node that a person has to solve.
func (r *replication) alarms() (list []string) {
	list = r.copies.alarms()
	if r.raft.Ready() {
		list = append(list, r.clocks.twoClocksAlarm()...)
		list = append(list, r.lastAlarms.Alarms()...)
	}
	return list
}
