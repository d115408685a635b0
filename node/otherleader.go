package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// A network that has lost most of its voters can be recovered from one node. Afterwards, nodes that
// were down may restart with their old data. If they form a majority of the old voters, they elect
// a second leader, and two networks run under the same name. To detect this, each node periodically
// asks the voters which leader they follow. The replies also help to explain why a node has no
// leader.

var (
	errTwoNetworks = alarmkind.TwoNetworks.Errorf("two networks run under one name")
	// errLeaderUnconfirmed means that too few known voters confirm the other leader.
	errLeaderUnconfirmed = alarmkind.LeaderUnconfirmed.Errorf("too few of the voters that this node knows confirm it")
)

const (
	leaderCheckInterval = 3 * time.Second
	leaderConfirmations = 4 // consecutive equal results before an alarm
)

// followedLeader is the leader that this node follows, and its raft term.
type followedLeader struct {
	leader string // empty if there is none
	term   uint64
}

// confirmedLeader returns the leader that this node follows, and reports whether a majority has just
// confirmed it.
func (r *replication) confirmedLeader(ctx context.Context) (followedLeader, bool) {
	stats := r.raft.Stats()
	_, _, err := r.readIndex(ctx, 0)
	return followedLeader{stats.LeaderID, stats.Term}, err == nil && stats.LeaderID != ""
}

// watchLeaders periodically compares this node's leader with the voters' leader. It raises an alarm
// for as long as they differ.
func (r *replication) watchLeaders(ctx context.Context) error {
	alarm := &r.recovery.otherLeader
	lastText, sameResults := "", 0
	for env.Pause(ctx, leaderCheckInterval) {
		conflict, text := r.compareLeaders(ctx), ""
		if conflict != nil {
			text = conflict.Error()
		}
		if sameResults++; text != lastText {
			lastText, sameResults = text, 1
		}
		lastAlarm := loadError(alarm)
		if sameResults >= leaderConfirmations || conflict == nil && !errors.Is(lastAlarm, errTwoNetworks) {
			if conflict != nil && (lastAlarm == nil || lastAlarm.Error() != text) {
				r.log.Error("alarm", "error", conflict)
			}
			alarm.Store(&conflict)
		}
		if errors.Is(loadError(alarm), errTwoNetworks) {
			r.checker.MarkViewComplete(time.Time{}) // makes all answers stale
		}
	}
	return nil
}

// compareLeaders returns an error if some voter follows a different leader than this node. To rule
// out an ordinary election, it confirms this node's leader with a majority both before and after
// asking. Within one network, two leaders cannot have a majority at the same time.
func (r *replication) compareLeaders(ctx context.Context) error {
	before, isConfirmed := r.confirmedLeader(ctx)
	otherLeader := r.findOtherLeader(ctx, before.leader)
	if otherLeader == "" {
		return nil
	}
	after, isStillConfirmed := r.confirmedLeader(ctx)
	switch {
	case after != before:
		return nil
	case isConfirmed && isStillConfirmed:
		names := []string{r.nodeName(before.leader), r.nodeName(otherLeader)}
		slices.Sort(names)
		return fmt.Errorf("%w: %s lead at the same time, each with a majority. Each network is missing the other's commands, so every answer is at least as strict as stale.advice. Choose which network to keep. Stop all nodes of the other network, run `risknet node rejoin --config node.yaml --yes` on each of them, and restart them",
			errTwoNetworks, strings.Join(names, " and "))
	case before.leader == "" && r.isLeftOut(otherLeader):
		return fmt.Errorf("this node is not part of the network now: %s is the leader, but %w; %s",
			r.nodeName(otherLeader), errLeaderUnconfirmed, adviceForTooFewVoters(true))
	}
	return nil
}

// findOtherLeader returns a leader other than ownLeader that some voter follows and that a majority
// has just confirmed. It returns "" if there is none.
func (r *replication) findOtherLeader(ctx context.Context, ownLeader string) (leader string) {
	evidence, _ := gatherWitnessReplies(ctx, r.peers, r.id, r.recovery.peerDirectory.voterAddresses())
	for _, resp := range evidence {
		if resp.Ready && resp.Leader != "" && resp.Leader != ownLeader && (leader == "" || cmp.Less(resp.Leader, leader)) {
			leader = resp.Leader
		}
	}
	return leader
}

// isLeftOut reports whether the network was recovered without this node. It assumes so if leader is
// not in this node's raft configuration. It returns false if this node has commands that the
// network lacks, because that case has its own alarm.
func (r *replication) isLeftOut(leader string) bool {
	servers := r.raft.Servers()
	isServer := func(id string) bool {
		return slices.ContainsFunc(servers, func(s consensus.Server) bool { return s.ID == id })
	}
	return isServer(r.recovery.self.raftServerID()) && !isServer(leader) && loadError(&r.recovery.aheadOfNetworkAlarm) == nil
}

// nodeName returns the node name for a raft server id, or the id itself if the node is unknown.
func (r *replication) nodeName(server string) string {
	id, _, err := parseServerID(server)
	if err == nil && id == r.id {
		return r.cfg.Name
	}
	if record := r.findPeerRecord(func(n *risk.NodeRecord) bool { return n.Node == id }); err == nil && record != nil {
		return record.Name
	}
	return server
}
