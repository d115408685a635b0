package audit

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// trustChain collects the signed commands that prove which key belongs to which node. The network's id
// is the hash of the founding command. That command lists the keys of the hub (the network's
// operator), and the hub signs each node's record.
//
// The chain also keeps outdated records, because a signature with a node's old key is still
// evidence.
type trustChain struct {
	keys    []SignedHeader
	hub     risk.ID
	records []nodeRecord
	// hubKeysReplaced is true once the voting nodes have approved new keys for the hub. Commands
	// signed with the new keys are useless as evidence: an outsider has only the network's id, and
	// so cannot tell which nodes were entitled to approve the keys.
	hubKeysReplaced bool
}

type nodeRecord struct {
	*risk.NodeRecord
	signed           SignedHeader
	afterReplacement bool // added after the hub's keys were replaced
}

func (c *trustChain) add(command *risk.Command, signed SignedHeader) {
	switch p := command.Params.(type) {
	case *risk.FoundNetwork:
		*c = trustChain{keys: []SignedHeader{signed}, hub: command.Author}
	case *risk.ReplaceHubKeys:
		c.hubKeysReplaced = true
	case *risk.AddKey:
		if p.Reporter == c.hub && !c.hubKeysReplaced {
			c.keys = append(c.keys, signed)
		}
	case *risk.NodeRecord:
		sameNodeAndKey := func(r nodeRecord) bool {
			return r.Node == p.Node && r.LogKey == p.LogKey && r.Institution == p.Institution
		}
		if c.hubKeysReplaced && slices.ContainsFunc(c.records, func(r nodeRecord) bool { return sameNodeAndKey(r) && r.Name == p.Name }) {
			return // keep the older record, which outsiders can verify
		}
		c.records = append(slices.DeleteFunc(c.records, sameNodeAndKey), nodeRecord{p, signed, c.hubKeysReplaced})
	}
}

// nodes returns the records of all past and present nodes, one for each key.
func (c *trustChain) nodes() []*risk.NodeRecord {
	nodes := make([]*risk.NodeRecord, len(c.records))
	for i, r := range c.records {
		nodes[i] = r.NodeRecord
	}
	return nodes
}

// institution returns the institution that runs a node, or "" if the node is unknown.
func (c *trustChain) institution(node risk.ID) (institution string) {
	for _, r := range c.records {
		if r.Node == node {
			institution = r.Institution
		}
	}
	return institution
}

// completeEvidence adds to e the commands that an outsider needs to verify e, given the network's id.
// It includes only the nodes that the evidence depends on, and removes the signatures of all other
// nodes. This keeps the evidence small in a network of any size.
//
// leaf is the content of a ledger entry that is too large for the evidence file, or nil.
func (c *trustChain) completeEvidence(e *Evidence, network risk.Hash, leaf []byte) error {
	e.Network, e.Keys = network.String(), c.keys
	hub, err := verifyHubKeys(c.keys, network)
	if err != nil {
		return err
	}
	records := slices.DeleteFunc(slices.Clone(c.records), func(r nodeRecord) bool { return r.afterReplacement })
	verifier := &evidenceVerifier{Evidence: e, origin: hub.founding.Origin, nodes: (&trustChain{records: records}).nodes(), leaf: leaf}
	if _, err := verifier.verifyEvidence(); err != nil {
		if len(records) < len(c.records) {
			return problem.Errorf("some node records were added after the hub's keys were replaced, so outsiders cannot verify them; without them the evidence is invalid: %w", err)
		}
		return err
	}
	for _, r := range records {
		if verifier.involvedNodes[r.NodeRecord] {
			e.Nodes = append(e.Nodes, r.signed)
		}
	}
	for i, head := range e.Heads {
		e.Heads[i] = keepSignaturesOf(head, verifier.origin, verifier.involvedNodes)
	}
	e.Keys = minimalKeys(e, network)
	return nil
}

// keepSignaturesOf returns the signed checkpoint in note with only the cosignatures of the given
// nodes. It also keeps the main signature, whose key is named after the ledger's origin.
func keepSignaturesOf(note, origin string, nodes map[*risk.NodeRecord]bool) string {
	text, lines, ok := strings.Cut(note, "\n\n")
	if !ok {
		return note
	}
	var kept strings.Builder
	kept.WriteString(text + "\n\n")
	for line := range strings.Lines(lines) {
		name, _, _ := strings.Cut(strings.TrimPrefix(line, "— "), " ")
		keep := name == origin
		for n := range nodes {
			keep = keep || name == cosignerName(origin, n)
		}
		if keep {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

// minimalKeys returns e.Keys without the commands that are not needed to verify the node records in
// e. It always keeps the first command, which founded the network.
func minimalKeys(e *Evidence, network risk.Hash) []SignedHeader {
	keys := slices.Clone(e.Keys)
	for i := len(keys) - 1; i > 0; i-- {
		without := slices.Delete(slices.Clone(keys), i, i+1)
		trial := *e
		trial.Keys = without
		if _, err := newEvidenceVerifier(&trial, network); err == nil {
			keys = without
		}
	}
	return keys
}
