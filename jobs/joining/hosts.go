package joining

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// refuseForeignNames returns an error if the holder of a certificate could pose as another institution's node.
// Callers verify a node by its recorded host or by its name, and HAProxy accepts either in the hosts or in the
// common name. Inner addresses are not recorded, so they may repeat.
func refuseForeignNames(nodes []*apiv1.Node, grant Grant) error {
	if len(grant.Hosts) == 0 {
		return nil // no server can use the certificate
	}
	for _, n := range nodes {
		if n.Institution == grant.Institution {
			continue
		}
		for _, host := range grant.Hosts {
			if identifiesNode(host, n) {
				return problem.Errorf("host: %s belongs to the node %s of %s; ask for a request with the institution's own host", host, n.Name, n.Institution)
			}
		}
		if identifiesNode(grant.Name, n) {
			return problem.Errorf("name: %s identifies the node %s of %s; destroy the signed file, and use another name", grant.Name, n.Name, n.Institution)
		}
	}
	return nil
}

func identifiesNode(name string, n *apiv1.Node) bool {
	if identity.IsLoopbackHost(name) {
		return false
	}
	names := append(hostsOf(n.Raft, n.Api, n.Http), n.Name)
	return slices.ContainsFunc(names, func(taken string) bool { return identity.IsSameHost(name, taken) })
}
