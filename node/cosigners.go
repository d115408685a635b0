package node

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/risknet/risknet/risk"
)

// In each round, a node asks other nodes to cosign its latest checkpoint, which is the size and
// root hash of its ledger. A cosignature includes the signer's current time, so it can expose a
// leader that gave a command a false timestamp. Such a proof needs only two other institutions, so a
// node asks only a few peers per round, even in a large network.
const (
	// maxPeersPerRound is the number of peers asked per round. Peers are chosen round-robin in id
	// order, starting after the asking node, so the load is spread evenly.
	maxPeersPerRound = 8
	// maxVotersPerRound is the number of additional voters that a voter asks per round. Non-voters
	// ask no additional voters, so the load on voters does not grow with the network.
	maxVotersPerRound = 8
	// maxServedCosigners is the maximum number of cosignatures in a served checkpoint. The common
	// parser, golang.org/x/mod/sumdb/note, accepts at most 100 signatures, and this limit leaves
	// room for third parties to add theirs.
	maxServedCosigners = 60
)

// cosignersToAsk returns the nodes to ask in this round. Each node is given by its membership
// record, a risk.NodeRecord. A voter asks other voters first, so that a voter with a diverged ledger
// is detected before it becomes leader.
func (c *checkpoints) cosignersToAsk(nodes []*risk.NodeRecord) (cosigners []*risk.NodeRecord) {
	ring := slices.SortedFunc(slices.Values(nodes), func(a, b *risk.NodeRecord) int { return bytes.Compare(a.Node[:], b.Node[:]) })
	last := c.lastAsked
	if last.IsZero() {
		last = c.id
	}
	voters := filterVoters(ring)
	if slices.ContainsFunc(voters, func(r *risk.NodeRecord) bool { return r.Node == c.id }) {
		cosigners = nextInRing(last, c.remainingCandidates(nil, voters), maxVotersPerRound)
	}
	peers := nextInRing(last, c.remainingCandidates(cosigners, ring), maxPeersPerRound)
	if len(peers) > 0 {
		c.lastAsked = peers[len(peers)-1].Node
	}
	return append(cosigners, peers...)
}

// nextInRing returns up to limit nodes that follow last in id order, wrapping around at the end.
func nextInRing(last risk.ID, ring []*risk.NodeRecord, limit int) []*risk.NodeRecord {
	start, found := slices.BinarySearchFunc(ring, last, func(r *risk.NodeRecord, id risk.ID) int { return bytes.Compare(r.Node[:], id[:]) })
	if found {
		start++
	}
	return slices.Concat(ring[start:], ring[:start])[:min(limit, len(ring))]
}

func filterVoters(nodes []*risk.NodeRecord) []*risk.NodeRecord {
	return slices.DeleteFunc(slices.Clone(nodes), func(r *risk.NodeRecord) bool { return r.Suffrage != risk.Voter })
}

// remainingCandidates returns a copy of nodes that excludes this node and the nodes already
// selected.
func (c *checkpoints) remainingCandidates(selected, nodes []*risk.NodeRecord) []*risk.NodeRecord {
	return slices.DeleteFunc(slices.Clone(nodes), func(r *risk.NodeRecord) bool { return r.Node == c.id || slices.Contains(selected, r) })
}

// hasConflict reports whether any reply shows a ledger that differs from this node's. If so, the
// caller goes on to ask all voters, because a node stops signing checkpoints only if a majority of
// the voters contradicts it.
func hasConflict(replies []cosignerReply) bool {
	return slices.ContainsFunc(replies, func(r cosignerReply) bool { return r.conflict != nil })
}

// selectSignatureLines chooses the signature lines to serve: this node's own line, and up to
// maxServedCosigners others. It first picks the newest line of each institution, because a proof of
// a false timestamp needs signatures from several institutions. It fills any remaining places with
// the newest of the other lines.
func selectSignatureLines(lines map[risk.ID]cosignerLine, self risk.ID) map[risk.ID]cosignerLine {
	newest := slices.SortedFunc(maps.Keys(lines), func(a, b risk.ID) int {
		return cmp.Or(lines[b].at.Compare(lines[a].at), bytes.Compare(a[:], b[:]))
	})
	seenInstitutions := map[string]bool{}
	var preferred, remaining []risk.ID
	for _, id := range newest {
		switch institution := lines[id].institution; {
		case id == self:
		case seenInstitutions[institution]:
			remaining = append(remaining, id)
		default:
			seenInstitutions[institution] = true
			preferred = append(preferred, id)
		}
	}
	selected := map[risk.ID]cosignerLine{}
	if ownLine, ok := lines[self]; ok {
		selected[self] = ownLine
	}
	ordered := append(preferred, remaining...)
	for _, id := range ordered[:min(maxServedCosigners, len(ordered))] {
		selected[id] = lines[id]
	}
	return selected
}
