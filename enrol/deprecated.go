package enrol

import "github.com/risknet/risknet/node"

// This file keeps the names of earlier releases working.

// Deprecated: Use [JoinedNode].
type Entered = JoinedNode

// Deprecated: Use [CreateNetworkOptions].
type FoundOptions = CreateNetworkOptions

// Deprecated: Use [CreatedNetwork].
type Founded = CreatedNetwork

// Deprecated: Use [CreateNetwork].
func Found(o CreateNetworkOptions) (*CreatedNetwork, error) { return CreateNetwork(o) }

// Deprecated: Use [Hub.VerifyCA].
func (h *Hub) Vouches(ca *node.Authority, network string) error { return h.VerifyCA(ca, network) }
