package node

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// Status returns the status of this node.
func (n *Node) Status() *apiv1.NodeStatusResponse {
	view, stats, position := n.checker.Load(), n.replication.raft.Stats(), n.store.Position()
	digest := n.store.Digest()
	epochs, commitments := n.tokenKeyCommitments()
	// An exception is the institution's custom advice for one identifier. The status reports how
	// many exceptions are not yet hashed with the newest key, and whether this node has yet to fetch
	// the exceptions from the institution's other nodes.
	//
	// Departure is "suspended" or "exited" if the institution has left the network.
	return &apiv1.NodeStatusResponse{
		Name: n.cfg.Name, Id: n.id.String(), Role: roleOf(&stats),
		Size: view.Head.Size, Root: view.Head.Root[:], Digest: digest[:],
		Applied: position.Index, Committed: stats.Committed, AgeMs: n.checker.Age().Milliseconds(),
		Listings: n.store.Count(), RulesVersion: view.ProgramVersion, Leader: stats.LeaderID,
		Ready: n.ready() == nil, Server: n.recovery.self.raftServerID(), LedgerFrom: n.store.LedgerFrom(),
		TokenEpochs: epochs, Term: stats.Term, CertificateExpiresAtMs: n.creds.Expires().UnixMilli(),
		ExceptionsLeftBehind: n.features.exceptions.CountWithoutNewestToken(n.keys.Current().Epochs()), AppliesProtocol: risk.ProtocolVersion,
		ExceptionsAlone:  n.features.exceptions.OutdatedAlarm() != nil,
		TokenCommitments: commitments, ReporterMissing: n.cfg.Reporter == "", Departure: n.institution.departure(),
		Alarms: n.alarms(), Raft: n.cfg.Listen.Raft, Process: n.process.String(),
	}
}

func roleOf(stats *consensus.Stats) string {
	switch {
	case stats.Role == "leader":
		return "leader"
	case isVoter(stats):
		return "voter"
	default:
		return "follower"
	}
}

func isVoter(stats *consensus.Stats) bool {
	return slices.ContainsFunc(stats.Servers, func(s consensus.Server) bool { return s.ID == stats.ID && s.Voter })
}
