package node

import (
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/risk"
)

// nodesAtHead are the network's nodes at one head of the ledger.
type nodesAtHead struct {
	head  risk.Head
	nodes []*risk.NodeRecord
}

// newNodeReader returns a function that reads the nodes once for each head, because every outcome needs them.
// Its callers share the records.
func (n *Node) newNodeReader() func() ([]*risk.NodeRecord, error) {
	var last atomic.Pointer[nodesAtHead]
	return func() ([]*risk.NodeRecord, error) {
		known, head := last.Load(), n.store.Head()
		if known == nil || known.head != head {
			nodes, err := n.store.Nodes()
			if err != nil {
				return nil, err
			}
			known = &nodesAtHead{head, nodes}
			last.Store(known)
		}
		return slices.Clone(known.nodes), nil
	}
}
