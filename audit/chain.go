package audit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// chain collects the hub's commands that lead to the nodes' keys. Records that are
// no longer in force stay: what a node signed under one of them it has signed.
type chain struct {
	keys    []SignedHeader
	hub     risk.ID
	records []nodeRecord
	// replaced means that the nodes gave the hub new keys. Commands with these keys do not follow
	// from the network's id, because an outsider cannot tell which nodes had a vote. So evidence
	// cannot use them.
	replaced bool
}

type nodeRecord struct {
	*risk.NodeRecord
	signed SignedHeader
	later  bool // later than the replacement of the hub's keys
}

func (c *chain) take(command *risk.Command, signed SignedHeader) {
	switch p := command.Params.(type) {
	case *risk.FoundNetwork:
		*c = chain{keys: []SignedHeader{signed}, hub: command.Author}
	case *risk.ReplaceHubKeys:
		c.replaced = true
	case *risk.AddKey:
		if p.Reporter == c.hub && !c.replaced {
			c.keys = append(c.keys, signed)
		}
	case *risk.NodeRecord:
		same := func(r nodeRecord) bool {
			return r.Node == p.Node && r.LogKey == p.LogKey && r.Institution == p.Institution
		}
		if c.replaced && slices.ContainsFunc(c.records, func(r nodeRecord) bool { return same(r) && r.Name == p.Name }) {
			return // outsiders can verify the older record
		}
		c.records = append(slices.DeleteFunc(c.records, same), nodeRecord{p, signed, c.replaced})
	}
}

// nodes gives all nodes that there ever were, one for each key.
func (c *chain) nodes() []*risk.NodeRecord {
	nodes := make([]*risk.NodeRecord, len(c.records))
	for i, r := range c.records {
		nodes[i] = r.NodeRecord
	}
	return nodes
}

// institution gives whose a node is, empty if there never was one.
func (c *chain) institution(node risk.ID) (of string) {
	for _, r := range c.records {
		if r.Node == node {
			of = r.Institution
		}
	}
	return of
}

// complete adds to evidence what leads from the network's id to the nodes on whose
// word it stands, and takes out what it does not stand on: it is to be small in a
// network of any size.
func (c *chain) complete(e *Evidence, network risk.Hash, leaf []byte) error {
	e.Network, e.Keys = network.String(), c.keys
	hub, err := hubOf(c.keys, network)
	if err != nil {
		return err
	}
	records := slices.DeleteFunc(slices.Clone(c.records), func(r nodeRecord) bool { return r.later })
	all := &court{Evidence: e, origin: hub.founding.Origin, nodes: (&chain{records: records}).nodes(), leaf: leaf}
	if _, err := all.judge(); err != nil {
		if len(records) < len(c.records) {
			return fmt.Errorf("outsiders cannot verify nodes that were added after the hub's keys were replaced, and the evidence fails without these nodes: %w", err)
		}
		return err
	}
	for _, r := range records {
		if all.heard[r.NodeRecord] {
			e.Nodes = append(e.Nodes, r.signed)
		}
	}
	for i, head := range e.Heads {
		e.Heads[i] = onlyLinesOf(head, all.origin, all.heard)
	}
	e.Keys = leastKeys(e, network)
	return nil
}

// onlyLinesOf takes the lines of other nodes out of a checkpoint's note. The plain
// signature has the origin for its name, and stays.
func onlyLinesOf(note, origin string, nodes map[*risk.NodeRecord]bool) string {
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

// leastKeys leaves out each of the hub's keys without which the rest still leads to
// the nodes.
func leastKeys(e *Evidence, network risk.Hash) []SignedHeader {
	keys := slices.Clone(e.Keys)
	for i := len(keys) - 1; i > 0; i-- {
		without := slices.Delete(slices.Clone(keys), i, i+1)
		one := *e
		one.Keys = without
		if _, err := newCourt(&one, network); err == nil {
			keys = without
		}
	}
	return keys
}
