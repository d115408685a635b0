package consensus

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestLateTransferDoesNotDeposeTheNewLeader(t *testing.T) {
	withFaultyLinks(t, func(t *testing.T, n *network, l *links) {
		n.editConfig = func(c *Config) {
			l.connect(c)
			c.Vouch = n.confirmByFollower
		}
		n.startVoters(3)
		old := n.leader()
		n.replaceLeader()
		leader := n.leader(withoutServer(n.servers, old)...)
		term := leader.Stats().Term

		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(old.ID), Addr: []byte(old.Address)}
		request := &raft.TimeoutNowRequest{RPCHeader: header}
		err := old.trans.TimeoutNow(raft.ServerID(leader.ID), raft.ServerAddress(leader.Address), request, new(raft.TimeoutNowResponse))
		n.sleep(time.Second)
		if now := n.leader().Stats().Term; err == nil || now != term {
			t.Errorf("the transfer returned %v, and has cost %d terms", err, now-term)
		}
	})
}

// See hashicorp/raft#696.
func TestRepeatedTransfersToAServerThatIsDownBlockNoProposal(t *testing.T) {
	withFaultyLinks(t, func(t *testing.T, n *network, _ *links) {
		n.startVoters(3)
		leader := n.leader()
		down := withoutServer(n.servers, leader)[0]
		down.gate.Cut()
		n.sleep(time.Second)
		n.publish(leader, "before")
		n.sleep(time.Second)
		for range 3 {
			if err := leader.handOver([]Server{down.Server}, 0); err == nil {
				t.Fatal("a server that is down has taken over")
			}
			n.sleep(time.Second)
		}
		n.publish(leader, "after")

		down.gate.Heal()
		n.waitUntilAllEqual(n.servers...)
		n.waitUntil("the server that is back takes over", func() bool { return leader.handOver([]Server{down.Server}, 0) == nil })
		n.leader(down)
	})
}

// The second transfer starts at the instant when the first times out. Each round has another goroutine order.
func TestTransferAtTheTimeoutOfAnotherBlocksNoProposal(t *testing.T) {
	for range 10 {
		withFaultyLinks(t, func(t *testing.T, n *network, _ *links) {
			n.startVoters(3)
			leader := n.leader()
			down := withoutServer(n.servers, leader)[0]
			down.gate.Cut()
			n.sleep(time.Second)
			n.publish(leader, "before")
			n.sleep(time.Second)
			for range 2 {
				go func() { _ = leader.transferToFirst([]Server{down.Server}) }()
				time.Sleep(leader.raft.ReloadableConfig().ElectionTimeout)
			}
			n.sleep(time.Second)
			n.publish(leader, "after")
		})
	}
}

// TransferLeadership hands leadership to the other voter with the longest log. It returns when this
// server no longer leads.
func (r *Replica) TransferLeadership(ctx context.Context) error {
	if r.raft.State() != raft.Leader {
		return ErrNotLeader
	}
	err := r.await(ctx, func() error { return r.transferToFirst(r.successors()) })
	if err != nil {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}
