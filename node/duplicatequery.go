package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc/peer"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// If a machine is cloned, two processes run as the same node. Peers normally detect a clone when it
// opens a raft connection, but some clones never do, for example while they wait for the leader to
// add them. So a node that is not ready asks its peers whether they know of another process with
// its id.

// askPeersAboutClone asks all known peers whether this node is running twice, and raises an alarm
// if so.
//
// A peer must be able to tell a clone from a process that has since exited. So each response
// contains the peer's logical time, and the next request echoes it to prove that this process was
// still alive after that time. peerClocks holds the last time received from each peer.
func (r *recovery) askPeersAboutClone(ctx context.Context, peerClocks map[nodeAddress]uint64) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	var duplicateErr error
	for _, address := range r.peerDirectory.addresses() {
		mu.Lock()
		request := &apiv1.NodeStatusRequest{Node: r.id.String(), Process: r.process.String(), After: peerClocks[address]}
		mu.Unlock()
		wg.Go(func() {
			conn, err := r.peers.dial(address)
			if err != nil {
				return
			}
			resp, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, request)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if peerClocks[address] = resp.Moment; resp.Twice != "" { // alarm text, if this node runs twice
				duplicateErr = errors.New(resp.Twice)
			}
		})
	}
	wg.Wait()
	if lastErr := loadError(&r.cloneAlarm); duplicateErr != nil && (lastErr == nil || lastErr.Error() != duplicateErr.Error()) {
		r.log.Error("alarm", "error", duplicateErr)
	}
	r.cloneAlarm.Store(&duplicateErr)
}

// answerCloneQuery handles a request from askPeersAboutClone.
func (r *replication) answerCloneQuery(ctx context.Context, req *apiv1.NodeStatusRequest, resp *apiv1.NodeStatusResponse) {
	grpcPeer, ok := peer.FromContext(ctx)
	nodeIdentity, callerProcess := callerOf(ctx), parseProcess(req.Process)
	if !ok || nodeIdentity.Role != RoleNode || callerProcess == (process{}) {
		return
	}
	record := r.findPeerRecord(func(node *risk.NodeRecord) bool {
		return node.Node.String() == req.Node && node.Name == nodeIdentity.Name && node.Institution == nodeIdentity.Institution
	})
	if record == nil {
		return
	}
	isDuplicate := r.isDuplicateProcess(ctx, record, callerProcess, req.After, grpcPeer.Addr)
	c := &r.cloneDetector
	c.mu.Lock()
	defer c.mu.Unlock()
	if history := c.historyOf(record.Node); isDuplicate && history.duplicateAlarm != nil {
		resp.Twice = history.report(r.log).Error()
	}
	resp.Moment = c.nextLogicalTime()
}
