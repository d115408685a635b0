package consensus

import (
	"strings"

	"github.com/hashicorp/raft"
)

// Server is one server of the network.
type Server struct {
	ID      string
	Address string // host:port
	Voter   bool
}

// Stats has figures about a replica. They are read one after the other, so they may be from
// slightly different moments.
type Stats struct {
	ID       string
	Role     string // leader, follower, candidate or shutdown
	Ready    bool   // see Replica.Ready
	Term     uint64
	LeaderID string // empty if unknown

	First     uint64 // first entry of the log
	Last      uint64 // last entry of the log
	Committed uint64
	Applied   uint64

	InFlight int // number of proposals that wait for raft
	Servers  []Server

	ImagesSent     uint64 // completely
	ImagesReceived uint64 // completely, and installed
	ImagesRefused  uint64 // received completely, but not installed
	PrefaceRefused uint64 // number of connections that were meant for another server
	Stalls         uint64 // number of writes to the log that took longer than StallAfter
	Stalled        bool   // there is such a write now, so this server is disconnected
	Held           bool   // Config.Hold returns an error
}

// Stats returns the present figures.
func (r *Replica) Stats() Stats {
	leader, _ := r.Leader()
	first, _ := r.disk.FirstIndex() // zero after Stop
	stalled, stalls := r.disk.stalled()
	images := &r.fsm.counts
	return Stats{
		ID:        r.cfg.ID,
		Role:      strings.ToLower(r.raft.State().String()),
		Ready:     r.Ready(),
		Term:      r.raft.CurrentTerm(),
		LeaderID:  leader,
		First:     first,
		Last:      r.raft.LastIndex(),
		Committed: r.raft.CommitIndex(),
		Applied:   r.Applied(),
		InFlight:  len(r.proposalSlots),
		Servers:   r.Servers(),

		ImagesSent:     images.sent.Load(),
		ImagesReceived: images.installed.Load(),
		ImagesRefused:  images.refused.Load(),
		PrefaceRefused: r.trans.misdirectedCount.Load(),
		Stalls:         stalls,
		Stalled:        stalled,
		Held:           r.cfg.checkAcceptsData() != nil,
	}
}

// Servers returns the newest configuration that this server knows, even if it is not committed.
func (r *Replica) Servers() []Server {
	return servers(r.raft.GetConfiguration().Configuration())
}

func servers(conf raft.Configuration) []Server {
	out := make([]Server, len(conf.Servers))
	for i, s := range conf.Servers {
		out[i] = Server{ID: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter}
	}
	return out
}
