package env

import (
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/risk"
)

// A risk.NodeRecord is the membership record of a node.

// FindHubNodes returns the reachable nodes of the hub, the institution that operates the network.
// The ledger does not record which nodes these are, so FindHubNodes calls probe for the nodes of
// all other institutions. probe must make a call that only a node of the hub accepts. If nodes of
// two institutions accept it, FindHubNodes returns an error, so that the caller sends nothing to
// either.
func FindHubNodes[Out any](e *Env, probe func(grpc.ClientConnInterface) (Out, error)) (hubNodes []*risk.NodeRecord, err error) {
	nodes, err := e.OtherNodes()
	if err != nil {
		return nil, err
	}
	nodes = slices.DeleteFunc(nodes, func(n *risk.NodeRecord) bool { return n.Institution == e.Institution() })
	_, errs := CallEach(e, nodes, probe)
	for i, node := range nodes {
		if errs[i] != nil {
			continue
		}
		if len(hubNodes) > 0 && hubNodes[0].Institution != node.Institution {
			return nil, status.Errorf(codes.FailedPrecondition, "nodes of %s and of %s both claim to belong to the hub; ask the hub which claim is true", hubNodes[0].Institution, node.Institution)
		}
		hubNodes = append(hubNodes, node)
	}
	return hubNodes, nil
}
