package node

import (
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// nodeRecords indexes the network's membership records by certificate identity.
type nodeRecords struct {
	nodes map[identity.Identity][]risk.ID
	self  *risk.NodeRecord // this node's record, or nil
}

// loadRecords reloads the node records from the store. It is called whenever a record changes.
func (a *access) loadRecords() error {
	records, err := a.store.Nodes()
	if err != nil {
		return err
	}
	r := &nodeRecords{nodes: map[identity.Identity][]risk.ID{}}
	for _, record := range records {
		peer := knownPeerOf(record)
		id := peer.identity(a.creds.Identity.Network)
		r.nodes[id] = append(r.nodes[id], record.Node)
		if record.Node == a.id {
			r.self = record
			a.creds.SetHosts(hostsOf(record))
		}
	}
	a.records.Store(r)
	return nil
}

// ownRecord returns the record of this node, or nil if there is none.
func (a *access) ownRecord() *risk.NodeRecord {
	if r := a.records.Load(); r != nil {
		return r.self
	}
	return nil
}

// lookupNodeIDs returns the ids of the nodes with the given identity. known is false if no records
// are loaded yet.
func (a *access) lookupNodeIDs(nodeIdentity identity.Identity) (ids []risk.ID, known bool) {
	r := a.records.Load()
	if r == nil || len(r.nodes) == 0 {
		return nil, false
	}
	return r.nodes[nodeIdentity], true
}

// requireRecord returns an error if the calling node is not a member of the network. A node that
// has no records yet accepts all callers, because it has no data to protect.
func (a *access) requireRecord(caller identity.Identity) error {
	if ids, isKnown := a.lookupNodeIDs(caller); isKnown && len(ids) == 0 {
		return fmt.Errorf("node %s (%s) has no membership record", caller.Name, caller.Institution)
	}
	return nil
}

// requireOwnID returns an error unless nodeID, taken from a request, is the caller's own id.
func (a *access) requireOwnID(caller identity.Identity, nodeID string) error {
	ids, known := a.lookupNodeIDs(caller)
	if known && !slices.ContainsFunc(ids, func(id risk.ID) bool { return id.String() == nodeID }) {
		return status.Errorf(codes.PermissionDenied, "node: id %s does not belong to node %s (%s); a node may ask only about itself", nodeID, caller.Name, caller.Institution)
	}
	return nil
}
