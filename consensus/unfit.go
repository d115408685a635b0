package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// handOverInterval is how often an unfit leader tries to transfer leadership.
const handOverInterval = time.Second

var errSlowDisk = errors.New("the disk is slow")

// checkAcceptsData returns an error while Config.Hold stops this server from accepting new data.
func (c *Config) checkAcceptsData() error {
	if c.Hold == nil {
		return nil
	}
	if err := c.Hold(); err != nil {
		return fmt.Errorf("%w: %w", ErrHeld, err)
	}
	return nil
}

// unfit returns an error if this server should not be the leader. An unfit server may still accept
// entries from another leader.
func (c *Config) unfit() error {
	if err := c.checkAcceptsData(); err != nil || c.Unfit == nil {
		return err
	}
	if err := c.Unfit(); err != nil {
		return fmt.Errorf("%w: %w", ErrHeld, err)
	}
	return nil
}

// handOverLoop transfers leadership whenever this server is the leader and is unfit or has a slow
// disk. It tries each voter in turn, because the most up-to-date voter may be unfit too.
func (r *Replica) handOverLoop() {
	ticker := time.NewTicker(handOverInterval)
	defer ticker.Stop()
	for turn := 0; ; turn++ {
		reason := error(nil)
		var appendTime time.Duration
		select {
		case <-ticker.C:
			if r.isRejectedByVoters() {
				r.disconnectToForceElection()
			}
			reason = r.cfg.unfit()
		case appendTime = <-r.disk.slow:
			reason = errSlowDisk
		case <-r.raftStopped:
			return
		}
		if reason == nil || r.raft.State() != raft.Leader {
			turn = -1
			continue
		}
		candidates := r.successors()
		if reason == errSlowDisk {
			candidates = r.keepFaster(candidates, appendTime)
			if len(candidates) == 0 {
				r.cfg.Logger.Warn("the disk is slow, but no other voter is faster", "append", appendTime)
				continue
			}
		}
		if turn == 0 || reason == errSlowDisk {
			r.cfg.Logger.Warn("transferring leadership because this server is unfit to lead", "reason", reason)
		}
		if err := r.handOver(candidates, turn); err != nil {
			r.cfg.Logger.Debug("failed to transfer leadership", "error", err)
		}
	}
}

// keepFaster returns the servers that store entries in less than half of appendTime. An election on
// slow disks takes many seconds, so a smaller gain is not worth it.
func (r *Replica) keepFaster(servers []Server, appendTime time.Duration) []Server {
	term := r.raft.CurrentTerm()
	return slices.DeleteFunc(servers, func(s Server) bool {
		return !r.peers.storesFasterThan(s.ID, term, appendTime/2)
	})
}

// isRejectedByVoters reports whether this server is the leader and so many voters reject its
// entries that nothing can be committed. This can happen if the leader's clock was briefly ahead.
// The voters still receive heartbeats, so they would never elect a new leader on their own.
func (r *Replica) isRejectedByVoters() bool {
	if r.raft.State() != raft.Leader {
		return false
	}
	voters, others := 0, []string(nil)
	for _, s := range r.Servers() {
		if !s.Voter {
			continue
		}
		voters++
		if s.ID != r.cfg.ID {
			others = append(others, s.ID)
		}
	}
	return voters-r.peers.countRefusing(others, rejectionWindow) < voters/2+1
}

// rejectionWindow is how long a voter is considered to be rejecting entries after its last
// rejection. Raft resends rejected entries several times a second at first, and later every few
// seconds.
const rejectionWindow = 5 * time.Second

// disconnectToForceElection disconnects this server long enough for the other voters to elect a new
// leader. A normal leadership transfer is impossible, because those voters have rejected this
// server's last entry. The new leader overwrites that entry.
func (r *Replica) disconnectToForceElection() {
	r.cfg.Logger.Warn("other voters are rejecting this server's entries; disconnecting temporarily so that they can elect a new leader")
	r.trans.stepDownGate.Cut()
	defer r.trans.stepDownGate.Heal()
	select {
	case <-time.After(6 * r.cfg.Election):
	case <-r.raftStopped:
	}
}

func (r *Replica) handOver(candidates []Server, turn int) error {
	if len(candidates) == 0 {
		return errNoSuccessor
	}
	first := turn % len(candidates)
	inTurn := slices.Concat(candidates[first:], candidates[:first])
	ctx, cancel := context.WithTimeout(context.Background(), 2*r.cfg.Election)
	defer cancel()
	return r.await(ctx, func() error { return r.transferToFirst(inTurn) })
}
