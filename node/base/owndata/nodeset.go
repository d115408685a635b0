package owndata

import (
	"sync"

	"github.com/risknet/risknet/risk"
)

// NodeSet is a set of nodes. It is safe for concurrent use. A nil NodeSet stays empty.
type NodeSet struct{ isMember sync.Map }

// Set adds or removes a node.
func (s *NodeSet) Set(node *risk.NodeRecord, isMember bool) {
	if s != nil {
		s.isMember.Store(node.Node, isMember)
	}
}

// Has reports whether a node is in the set.
func (s *NodeSet) Has(node *risk.NodeRecord) bool {
	if s == nil {
		return false
	}
	isMember, _ := s.isMember.Load(node.Node)
	return isMember == true
}
