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
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

// After a network was recovered, nodes that were down can start again with their old data. If they are a majority of
// the old voters, they elect a second leader, and two networks run under the same name. To notice this, each node
// regularly asks the voters which leader they follow. If a node has no leader, it also finds out the reason in this
// way.

var (
	errTwoNetworks = errors.New("two networks run under one name")
	errUnconfirmed = errors.New("too few of the voters that this node knows confirm it") // it is the leader
)

const (
	leaderInterval      = 3 * time.Second
	leaderConfirmations = 4 // comparisons in a row with the same result
)

// followedLeader has the leader that this node follows, and the term (number of the election) of this leader.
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

// watchLeaders regularly compares this node's leader with the leader of the other nodes. If they differ, it raises an
// alarm until they are the same again.
func (r *replication) watchLeaders(ctx context.Context) error {
	alarm := &r.recovery.otherLeader
	lastText, results := "", 0
	for env.Pause(ctx, leaderInterval) {
		conflict, text := r.compareLeaders(ctx), ""
		if conflict != nil {
			text = conflict.Error()
		}
		if results++; text != lastText {
			lastText, results = text, 1
		}
		lastAlarm := loadError(alarm)
		if results >= leaderConfirmations || conflict == nil && !errors.Is(lastAlarm, errTwoNetworks) {
			if conflict != nil && (lastAlarm == nil || lastAlarm.Error() != text) {
				r.log.Error("alarm", "error", conflict)
			}
			alarm.Store(&conflict)
		}
		if errors.Is(loadError(alarm), errTwoNetworks) {
			r.checker.SetFresh(time.Time{}) // makes all answers stale
		}
	}
	return nil
}

// compareLeaders returns an error if voters follow another leader than this node. A new election in the same network
// is no error. So compareLeaders verifies before and after the comparison that a majority confirms this node's leader.
// In a single network, two leaders cannot both have a majority at the same time.
func (r *replication) compareLeaders(ctx context.Context) error {
	before, isConfirmed := r.confirmedLeader(ctx)
	other := r.leaderOfOthers(ctx, before.leader)
	if other == "" {
		return nil
	}
	after, isStillConfirmed := r.confirmedLeader(ctx)
	switch {
	case after != before:
		return nil
	case isConfirmed && isStillConfirmed:
		names := []string{r.nameOf(before.leader), r.nameOf(other)}
		slices.Sort(names)
		return fmt.Errorf("%w: %s lead at the same time, each with a majority. Each network lacks the commands of the other, so checks carry the stale advice. Choose the network that continues. Stop all nodes of the other one, run `risknet node rejoin --config node.yaml --yes` on each of them, and start them",
			errTwoNetworks, strings.Join(names, " and "))
	case before.leader == "" && r.isLeftOut(other):
		return fmt.Errorf("this node is not part of the network now: %s leads, and %w; %s",
			r.nameOf(other), errUnconfirmed, adviceForTooFewVoters(true))
	}
	return nil
}

// leaderOfOthers returns a leader other than ownLeader that any voter follows, if a majority has just confirmed this
// leader. It returns an empty string if there is none.
func (r *replication) leaderOfOthers(ctx context.Context, ownLeader string) (leader string) {
	voters := slices.DeleteFunc(slices.Clone(r.recovery.known.newest()), func(p knownPeer) bool { return !p.Voter })
	evidence, _ := gatherEvidence(ctx, r.peers, r.id, addressesOf(voters))
	for _, answer := range evidence {
		if answer.Ready && answer.Leader != "" && answer.Leader != ownLeader && (leader == "" || cmp.Less(answer.Leader, leader)) {
			leader = answer.Leader
		}
	}
	return leader
}

// isLeftOut reports whether the network was recovered without this node. If so, the leader is a server that this node
// does not know. It returns false if this node is ahead (see ahead.go), because there is another alarm for that.
func (r *replication) isLeftOut(leader string) bool {
	servers := r.raft.Servers()
	isServer := func(id string) bool {
		return slices.ContainsFunc(servers, func(s consensus.Server) bool { return s.ID == id })
	}
	return isServer(r.recovery.self.server()) && !isServer(leader) && loadError(&r.recovery.ahead) == nil
}

// nameOf returns the name of the node that uses a server id.
func (r *replication) nameOf(server string) string {
	id, _, err := splitServer(server)
	if err == nil && id == r.id {
		return r.cfg.Name
	}
	if record := r.recordOf(func(n *risk.PutNode) bool { return n.Node == id }); err == nil && record != nil {
		return record.Name
	}
	return server
}
