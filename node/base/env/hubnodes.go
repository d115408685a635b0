package env

import (
	"slices"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// FindHubNodes returns the reachable nodes of the hub, the institution that operates the network.
// The ledger does not record which nodes these are, so FindHubNodes probes the nodes of all other
// institutions. The probe function must make a call that only hub nodes accept. If nodes from two
// institutions accept the call, FindHubNodes returns an error, so that the caller sends nothing to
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
			return nil, rpcerror.Errorf(problem.WrongState, "both %s and %s have nodes that claim to belong to the hub; ask the hub which nodes are genuine", hubNodes[0].Institution, node.Institution)
		}
		hubNodes = append(hubNodes, node)
	}
	return hubNodes, nil
}
