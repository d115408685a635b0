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

// sendDuplicateQuery asks all known peers whether this node is running twice, and raises an alarm
// if so. Each response contains a reading of the peer's logical clock, called a moment. lastMoments
// holds the last one from each peer. The next request echoes it, to prove that this process was
// still alive after that moment.
func (r *recovery) sendDuplicateQuery(ctx context.Context, lastMoments map[nodeAddress]uint64) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	var duplicateErr error
	for _, address := range r.known.addresses() {
		mu.Lock()
		request := &apiv1.NodeStatusRequest{Node: r.id.String(), Process: r.process.String(), After: lastMoments[address]}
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
			if lastMoments[address] = resp.Moment; resp.Twice != "" { // Twice is the text of the alarm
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

// answerDuplicateQuery handles a request from sendDuplicateQuery.
func (r *replication) answerDuplicateQuery(ctx context.Context, req *apiv1.NodeStatusRequest, resp *apiv1.NodeStatusResponse) {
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
	if history := c.historyOf(record.Node); isDuplicate && history.duplicate != nil {
		resp.Twice = history.report(r.log).Error()
	}
	resp.Moment = c.nextMoment()
}
